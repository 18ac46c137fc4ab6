//! Writes a Produce request with all batches of a broker that are ready and fit.

use crate::base::ids::{ConnectionId, NodeId, TopicId};
use crate::base::slots::SlotId;
use crate::base::wakers::Interest;
use crate::cluster::profile::PRODUCE_WITH_IDS;
use crate::connection::MAX_IN_FLIGHT;
use crate::connection::request::{Api, RequestWriter};
use crate::context::Context;
use crate::producer::checkpoint::Event;
use crate::producer::flights::RequestId;
use crate::producer::partition::Partition;
use crate::producer::record::PartitionId;
use crate::producer::response::ProduceRequest;
use crate::producer::sender::Batches;
use crate::producer::timestamp::{MAX_RECORD_OVERHEAD, Stamper};
use crate::producer::{Producer, REQUEST_OVERHEAD};
use crate::status::cause::{Cause, Limit};
use core::num::NonZeroU32;
use kafka_codec::api::produce::{self, PartitionProduceData, ProduceResponse, TopicProduceData};
use kafka_codec::compose;
use kafka_codec::pinned::{self, Nullable, StrBytes};
use kafka_codec::record::{BATCH_HEADER_LEN, BatchBuilder, BatchOptions};

const ACKS_ALL: i16 = -1;

/// The room that a flexible request needs after its batch: for three counts of tagged fields, and for a longer length.
const FLEXIBLE_TRAILER: usize = 6;

/// Bounds on the size of a request's body without topics, of a topic without its name, and of a partition without its batch.
const BODY_OVERHEAD: usize = 16 + FLEXIBLE_TRAILER;
const TOPIC_OVERHEAD: usize = 20;
const PARTITION_OVERHEAD: usize = 10;

static PRODUCE: Api<produce::ProduceRequest<'_>, 3, 8> = api();
/// Another cluster, or a topic that was recreated, refuses a topic id. So this needs no metadata from the same connection.
static PRODUCE_BY_ID: Api<produce::ProduceRequest<'_>, PRODUCE_WITH_IDS> = api();

const fn api<const FIRST: u8, const LAST: u8>() -> Api<produce::ProduceRequest<'static>, FIRST, LAST>
{
    Api::new().throttle(ProduceResponse::throttle_time_ms.id())
}

/// Writes the request with the next batch of each chosen partition. Returns `true` if it names the topics by their ids.
// A pointer, so that programs without a store do not link the second encoder.
pub(crate) type WriteBatches = fn(&mut Producer<'_>, &Context<'_>, &mut RequestWriter<'_>) -> bool;

pub(crate) const BY_NAME: WriteBatches = |producer, cx, out| {
    producer.write_batches(cx, &PRODUCE, out);
    false
};

/// Falls back to the names if the broker or a topic is too old.
pub(crate) const BY_ID: WriteBatches = |producer, cx, out| {
    let lacks_id =
        |known: &Partition| known.chosen_at.is_some() && !cx.topics.has_uuid(known.topic);
    if producer.partitions.values().any(lacks_id) || out.version(&PRODUCE_BY_ID).is_none() {
        return BY_NAME(producer, cx, out);
    }
    producer.write_batches(cx, &PRODUCE_BY_ID, out);
    true
};

/// The producer's state of one connection.
pub(crate) struct Lane {
    /// The id of the last request.
    request: RequestId,
    /// The slot of the partition that comes first in the next one.
    next_slot: u16,
}

impl Lane {
    pub(crate) fn new(connection: ConnectionId) -> Self {
        Self { request: RequestId { connection, serial: 0 }, next_slot: 0 }
    }
}

impl Producer<'_> {
    /// Writes the next request for a broker, if a batch is due.
    pub(crate) fn poll_produce(
        &mut self,
        cx: &mut Context<'_>,
        node: NodeId,
        batches: Batches,
        lane: &mut Lane,
        write: WriteBatches,
        out: &mut RequestWriter<'_>,
    ) -> Option<ProduceRequest> {
        if !self.poll_ready(cx, node, batches) {
            return None;
        }
        self.choose_batches(cx, node, batches, lane, out.capacity())?;
        let is_by_id = write(self, cx, out);
        lane.request.serial = lane.request.serial.wrapping_add(1);
        let sizes = self.partitions.ids().filter_map(|id| self.launch(cx, id, lane.request));
        let (count, size) = sizes.fold((0, 0), |(count, sum), size| (count + 1, sum + size));
        cx.wake(Interest::Status);
        (count > 0).then(|| ProduceRequest::new(cx, lane.request, count, size, is_by_id))
    }

    /// Chooses the partitions for a request with `room` for its body. Returns `None` if there are none.
    ///
    /// A retry has to end where the first attempt did. So a batch is cut short only if its request has no other.
    fn choose_batches(
        &mut self,
        cx: &Context<'_>,
        node: NodeId,
        batches: Batches,
        lane: &mut Lane,
        room: usize,
    ) -> Option<()> {
        let room = room.min(self.settings.request_size);
        let (mut size, mut scratch, mut last_topic) = (BODY_OVERHEAD, 0, None);
        // Partitions take turns, so that a busy one starves no other.
        for id in self.partitions.ids_from(PartitionId::from_slot(lane.next_slot)) {
            let Some(partition) = self.partitions.get(id).filter(|known| {
                self.is_open(cx, known, node, batches)
                    && self.is_numbered(known)
                    && known.retry_at <= cx.now()
                    && known.flights.admits(lane.request.connection)
            }) else {
                continue;
            };
            let (topic, len) = (partition.topic, self.longest_batch(partition));
            size += PARTITION_OVERHEAD + len;
            if last_topic != Some(topic) {
                size += TOPIC_OVERHEAD + cx.topic_name(topic).len();
            }
            scratch = scratch.max(self.settings.compression.room_for(len) - len);
            if (size + scratch > room || size > self.pace.limit() as usize) && last_topic.is_some()
            {
                break;
            }
            (last_topic, lane.next_slot) = (Some(topic), id.slot() + 1);
            let Partition { chosen_at, queue, .. } = self.partitions.get_mut(id)?;
            *chosen_at = NonZeroU32::new(queue.unsent_size()).map(|size| (queue.sent(), size));
        }
        last_topic.map(drop)
    }

    /// Returns a bound on the size of a partition's next batch before compression, if there is enough room.
    fn longest_batch(&self, partition: &Partition) -> usize {
        let queue = &partition.queue;
        let count = partition.batch_len();
        let size = match queue.sent() + count < queue.len() {
            true => queue.unsent_sizes(&self.buffer).take(count as usize).sum(),
            false => queue.unsent_size(),
        };
        let all = size as usize + count as usize * MAX_RECORD_OVERHEAD;
        // The first record goes, however large it is.
        let first = queue.unsent().and_then(|position| self.buffer.get(position));
        let full = first.map_or(0, |entry| entry.len).max(self.batch_size(partition)) as usize;
        BATCH_HEADER_LEN + all.min(full + MAX_RECORD_OVERHEAD)
    }

    /// Returns the size at which the next batch of a partition is full. One whose records are fixed already cannot follow the pace.
    fn batch_size(&self, partition: &Partition) -> u32 {
        let is_fixed = partition.permit.numbered() > 0 || partition.queue.is_retry();
        partition.batch_size.min(if is_fixed { u32::MAX } else { self.pace.limit() })
    }

    /// Returns the number of a partition's records to reserve for its next batch.
    ///
    /// They follow the pace. If other partitions have enough for all requests in flight, they take half of one, since larger batches
    /// could leave half of each request empty.
    pub(super) fn records_to_reserve(&self, cx: &Context<'_>, partition: &Partition) -> u32 {
        let (settings, queue, pace) =
            (&self.settings, &partition.queue, self.pace.limit() as usize);
        let is_crowded = self.loaded_size()
            >= partition.loaded_size() + (MAX_IN_FLIGHT - 1) * settings.request_size;
        if !is_crowded && queue.size() as usize <= pace {
            return queue.len();
        }
        let overhead = REQUEST_OVERHEAD
            + TOPIC_OVERHEAD
            + settings.client_id_len
            + cx.topic_name(partition.topic).len();
        // One batch at a time needs room for its compressed copy.
        let half = settings.request_size / (1 + settings.compression.room_for(1));
        let mut room = pace.min(if is_crowded { half } else { usize::MAX }).checked_sub(overhead);
        let fitting = queue.unsent_sizes(&self.buffer).take_while(|size| {
            room = room.and_then(|room| room.checked_sub(*size as usize + MAX_RECORD_OVERHEAD));
            room.is_some()
        });
        (fitting.count() as u32).max(1)
    }

    /// Returns a bound on the room that the next request for a broker needs for its first batch, besides its names.
    pub(crate) fn longest_request(&self, node: Option<NodeId>) -> usize {
        let at_broker = self.partitions.values().filter(|known| known.leader == node);
        let longest = at_broker.map(|known| self.longest_batch(known)).max();
        REQUEST_OVERHEAD + self.settings.compression.room_for(longest.unwrap_or(BATCH_HEADER_LEN))
    }

    fn write_batches<const FIRST: u8, const LAST: u8>(
        &mut self,
        cx: &Context<'_>,
        api: &'static Api<produce::ProduceRequest<'static>, FIRST, LAST>,
        out: &mut RequestWriter<'_>,
    ) {
        let trailer = if FIRST < PRODUCE_WITH_IDS { 0 } else { FLEXIBLE_TRAILER };
        let topic_data = pinned::from_fn(|topics| {
            for topic in cx.topics.all_ids() {
                let mut next = self.next_chosen(topic, None);
                if next.is_none() {
                    continue;
                }
                let partition_data = pinned::from_fn(|partitions| {
                    while let Some((id, index)) = next {
                        let batch = pinned::in_place(|room| {
                            let len = room.len().saturating_sub(trailer);
                            Ok(room
                                .get_mut(..len)
                                .and_then(|room| self.build_batch(cx, id, room))
                                .unwrap_or(0))
                        });
                        partitions.push(compose!(PartitionProduceData {
                            index,
                            records: Nullable(Some(batch))
                        }));
                        next = self.next_chosen(topic, Some(id));
                    }
                });
                let (name, topic_id) = (StrBytes(cx.topic_name(topic)), cx.topics.uuid(topic));
                topics.push(compose!(TopicProduceData { name, topic_id, partition_data }));
            }
        });
        let timeout_ms = cx.timing.replication_timeout();
        out.write(
            cx,
            api,
            compose!(produce::ProduceRequest { acks: ACKS_ALL, timeout_ms, topic_data }),
        );
    }

    /// Returns the chosen partition of a topic after `previous`, and its index.
    #[inline(never)]
    fn next_chosen(
        &self,
        topic: TopicId,
        mut previous: Option<PartitionId>,
    ) -> Option<(PartitionId, i32)> {
        loop {
            let id = self.next_in(topic, previous)?;
            if let Some(partition) =
                self.partitions.get(id).filter(|known| known.chosen_at.is_some())
            {
                return Some((id, partition.index()));
            }
            previous = Some(id);
        }
    }

    /// Builds the next batch of a partition at the start of `room`, and returns its size.
    #[inline(never)]
    fn build_batch(&mut self, cx: &Context<'_>, id: PartitionId, room: &mut [u8]) -> Option<usize> {
        let batch_size = self.batch_size(self.partitions.get(id)?);
        // In a store, consecutive sequence numbers stand for consecutive records.
        let skips_invalid = !self.is_durable();
        let partition = self.partitions.get_mut(id)?;
        if !partition.producer.is_valid() {
            (partition.producer, partition.sequence) = (self.identity.current(), 0);
        }
        let allowed = partition.batch_len();
        let compression = self.settings.compression;
        let limit = compression.limit(room.len()).min(batch_size as usize);
        let mut stamper = Stamper::new(cx.clock.unix_time(), limit);
        let options = BatchOptions {
            base_sequence: partition.next_sequence(),
            ..BatchOptions::idempotent(partition.producer.id, partition.producer.epoch)
        };
        let mut batch = BatchBuilder::new(&mut *room, options).ok()?;
        partition.queue.take_batch(
            &mut self.buffer,
            allowed,
            skips_invalid,
            |timestamp, record| stamper.append(&mut batch, timestamp, record),
        );
        partition.note_batch(cx, stamper.age());
        let len = batch.finish();
        Some(compression.apply(room, len))
    }

    /// Counts the batch of a partition as in flight, and returns the size of its records. Returns `None` if the request has none.
    fn launch(&mut self, cx: &mut Context<'_>, id: PartitionId, request: RequestId) -> Option<u32> {
        let partition = self.partitions.get_mut(id)?;
        let (sent, unsent_size) = partition.chosen_at.take()?;
        let count = partition.queue.sent() - sent;
        if count == 0 {
            // The record was accepted or stored when the buffer was larger. It waits, and other partitions go on.
            cx.raise(partition.scope(), Cause::Limit(Limit::RequestBuffer));
            self.back_off(cx, id);
            return None;
        }
        partition.apply(Event::Launched);
        partition.flights.push(request, count);

        (partition.has_had_turn, partition.linger_until) = (true, None);
        Some(unsent_size.get() - partition.queue.unsent_size())
    }
}
