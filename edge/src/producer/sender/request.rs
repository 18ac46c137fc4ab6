//! Writes a Produce request with all batches of a broker that are ready and fit.

use crate::base::ids::{ConnectionId, NodeId, TopicId};
use crate::base::slots::SlotId;
use crate::base::wakers::Interest;
use crate::cluster::profile::PRODUCE_WITH_IDS;
use crate::connection::request::{Api, RequestWriter};
use crate::context::Context;
use crate::producer::flights::RequestId;
use crate::producer::keeper::{Keeper, Notice};
use crate::producer::partition::Partition;
use crate::producer::record::PartitionId;
use crate::producer::sender::Sender;
use crate::producer::sender::readiness::{Batches, TOPIC_OVERHEAD};
use crate::producer::sender::response::ProduceRequest;
use crate::status::cause::{Cause, Limit};
use kafka_codec::api::produce::{self, PartitionProduceData, ProduceResponse, TopicProduceData};
use kafka_codec::compose;
use kafka_codec::pinned::{self, Nullable, StrBytes};

const ACKS_ALL: i16 = -1;

/// The room that a flexible request needs after its batch: for three counts of tagged fields, and for a longer length.
const FLEXIBLE_TRAILER: usize = 6;

/// Bounds on the size of a request's body without topics, and of a partition without its batch.
const BODY_OVERHEAD: usize = 16 + FLEXIBLE_TRAILER;
const PARTITION_OVERHEAD: usize = 10;

static PRODUCE: Api<produce::ProduceRequest<'_>, 3, 8> = api();
/// Another cluster, or a topic that was recreated, refuses a topic id. So this needs no metadata from the same connection.
static PRODUCE_BY_ID: Api<produce::ProduceRequest<'_>, PRODUCE_WITH_IDS> = api();

const fn api<const FIRST: u8, const LAST: u8>() -> Api<produce::ProduceRequest<'static>, FIRST, LAST>
{
    Api::new().throttle(ProduceResponse::throttle_time_ms.id())
}

/// Writes the request with the next batch of each chosen partition. Returns `true` if it names the topics by their ids.
// A pointer, so that only programs that use the second encoder link it.
pub(crate) type WriteBatches = fn(&mut Sender<'_>, &Context<'_>, &mut RequestWriter<'_>) -> bool;

pub(crate) const BY_NAME: WriteBatches = |sender, cx, out| {
    write_batches(sender, cx, &PRODUCE, out);
    false
};

/// Falls back to the names if the broker or a topic is too old.
pub(crate) const BY_ID: WriteBatches = |sender, cx, out| {
    let lacks_id =
        |partition: &Partition| partition.is_chosen() && !cx.topics.has_uuid(partition.topic());
    if sender.partitions.values().any(lacks_id) || out.version(&PRODUCE_BY_ID).is_none() {
        return BY_NAME(sender, cx, out);
    }
    write_batches(sender, cx, &PRODUCE_BY_ID, out);
    true
};

/// The Produce requests of one connection.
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

    /// Writes the next request with these `batches` for the broker `node`, if one is due.
    pub(crate) fn poll_request(
        &mut self,
        sender: &mut Sender<'_>,
        keeper: &mut dyn Keeper,
        cx: &mut Context<'_>,
        (node, batches): (NodeId, Batches),
        write: WriteBatches,
        out: &mut RequestWriter<'_>,
    ) -> Option<ProduceRequest> {
        if !sender.poll_ready(keeper, cx, node, batches)
            || !self.choose_batches(sender, cx, node, batches, out.capacity())
        {
            return None;
        }
        let is_by_id = write(sender, cx, out);
        self.request.serial = self.request.serial.wrapping_add(1);
        let (mut count, mut total) = (0, 0);
        for id in sender.partitions.ids() {
            let Some(partition) = sender.partitions.get_mut(id) else { continue };
            match partition.launch(self.request) {
                None => {}
                Some(0) => {
                    // The record was accepted when the buffer was larger. It waits, and other partitions go on.
                    cx.raise(partition.scope(), Cause::Limit(Limit::RequestBuffer));
                    partition.back_off(cx);
                }
                Some(size) => {
                    (count, total) = (count + 1, total + size);
                    keeper.handle(sender, cx, id, Notice::Launched);
                }
            }
        }
        cx.wake(Interest::Status);
        (count > 0).then(|| ProduceRequest::new(cx, self.request, count, total, is_by_id))
    }

    /// Chooses the partitions for a request with `room` for its body. Returns `false` if there are none.
    ///
    /// A retry has to end where the first attempt did. So a batch is cut short only if its request has no other.
    fn choose_batches(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &Context<'_>,
        node: NodeId,
        batches: Batches,
        room: usize,
    ) -> bool {
        let (room, pace) = (room.min(sender.settings.request_size), sender.pace.limit());
        let (mut size, mut scratch, mut last_topic) = (BODY_OVERHEAD, 0, None);
        // Partitions take turns, so that a busy one starves no other.
        for id in sender.partitions.ids_from(PartitionId::from_slot(self.next_slot)) {
            let Some(partition) = sender.partitions.get(id).filter(|partition| {
                batches.include(partition, Some(node))
                    && partition.is_open(cx)
                    && sender.is_numbered(partition)
                    && partition.retry_at() <= cx.now()
                    && partition.admits(self.request.connection)
            }) else {
                continue;
            };
            let (topic, len) = (partition.topic(), partition.longest_batch(&sender.buffer, pace));
            size += PARTITION_OVERHEAD + len;
            if last_topic != Some(topic) {
                size += TOPIC_OVERHEAD + cx.topic_name(topic).len();
            }
            scratch = scratch.max(sender.settings.compression.room_for(len) - len);
            if (size + scratch > room || size > pace as usize) && last_topic.is_some() {
                break;
            }
            (last_topic, self.next_slot) = (Some(topic), id.slot() + 1);
            if let Some(partition) = sender.partitions.get_mut(id) {
                partition.choose();
            }
        }
        last_topic.is_some()
    }
}

fn write_batches<const FIRST: u8, const LAST: u8>(
    sender: &mut Sender<'_>,
    cx: &Context<'_>,
    api: &'static Api<produce::ProduceRequest<'static>, FIRST, LAST>,
    out: &mut RequestWriter<'_>,
) {
    let trailer = if FIRST < PRODUCE_WITH_IDS { 0 } else { FLEXIBLE_TRAILER };
    let topic_data = pinned::from_fn(|topics| {
        for topic in cx.topics.all_ids() {
            let mut next = next_chosen(sender, topic, None);
            if next.is_none() {
                continue;
            }
            let partition_data = pinned::from_fn(|partitions| {
                while let Some((id, index)) = next {
                    let batch = pinned::in_place(|room| {
                        let len = room.len().saturating_sub(trailer);
                        Ok(room
                            .get_mut(..len)
                            .and_then(|room| build_batch(sender, cx, id, room))
                            .unwrap_or(0))
                    });
                    partitions.push(compose!(PartitionProduceData {
                        index,
                        records: Nullable(Some(batch))
                    }));
                    next = next_chosen(sender, topic, Some(id));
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
    sender: &Sender<'_>,
    topic: TopicId,
    mut previous: Option<PartitionId>,
) -> Option<(PartitionId, i32)> {
    loop {
        let id = sender.partitions.next_in(topic, previous)?;
        if let Some(partition) = sender.partitions.get(id).filter(|partition| partition.is_chosen())
        {
            return Some((id, partition.index()));
        }
        previous = Some(id);
    }
}

/// Builds and compresses the next batch of a partition at the start of `room`, and returns its size.
#[inline(never)]
fn build_batch(
    sender: &mut Sender<'_>,
    cx: &Context<'_>,
    id: PartitionId,
    room: &mut [u8],
) -> Option<usize> {
    let (compression, current) = (sender.settings.compression, sender.identity.current());
    let limits = (sender.pace.limit(), compression.limit(room.len()));
    let len = sender.partitions.get_mut(id)?.build_batch(
        cx,
        &mut sender.buffer,
        current,
        limits,
        room,
    )?;
    Some(compression.apply(room, len))
}
