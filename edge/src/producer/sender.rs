//! Writes the producer's requests, and reads their responses.

use crate::base::ids::NodeId;
use crate::base::slots::SlotId;
use crate::base::time::{NEVER, Time};
use crate::base::wakers::Interest;
use crate::cluster::profile::PRODUCE_WITH_IDS;
use crate::connection::request::{Api, RequestWriter};
use crate::connection::response::Response;
use crate::context::Context;
use crate::producer::checkpoint::{Doubt, Verdict};
use crate::producer::delivery::precedes_append;
use crate::producer::identity::ProducerEpoch;
use crate::producer::partition::{Partition, Pipeline};
use crate::producer::record::PartitionId;
use crate::producer::timestamp::{MAX_RECORD_OVERHEAD, Stamper};
use crate::producer::{Producer, REQUEST_OVERHEAD};
use crate::schedule::Schedule;
use crate::status::cause::{Cause, Limit};
use crate::status::problems::Scope;
use core::ops::Range;
use kafka_codec::api::init_producer_id::{InitProducerIdRequest, InitProducerIdResponse};
use kafka_codec::api::produce::{
    self, PartitionProduceData, PartitionProduceResponse, ProduceResponse, TopicProduceData,
};
use kafka_codec::pinned::{self, Nullable, StrBytes};
use kafka_codec::record::{BATCH_HEADER_LEN, BatchBuilder, BatchOptions};
use kafka_codec::{ErrorCode, EventKind, compose};

const ACKS_ALL: i16 = -1;

/// The room that a flexible request needs after its batch: for three counts of tagged fields, and for a longer length.
const FLEXIBLE_TRAILER: usize = 6;

static INIT_PRODUCER_ID: Api<InitProducerIdRequest<'_>, 0, 1> = Api::new()
    .throttle(InitProducerIdResponse::throttle_time_ms.id())
    .error(InitProducerIdResponse::error_code.id());

static PRODUCE: Api<produce::ProduceRequest<'_>, 3, 8> = api();
/// Another cluster, or a topic that was recreated, refuses a topic id. So this needs no metadata from the same connection.
static PRODUCE_BY_ID: Api<produce::ProduceRequest<'_>, PRODUCE_WITH_IDS> = api();

const fn api<const FIRST: u8, const LAST: u8>() -> Api<produce::ProduceRequest<'static>, FIRST, LAST>
{
    Api::new()
        .throttle(ProduceResponse::throttle_time_ms.id())
        .error(PartitionProduceResponse::error_code.id())
}

/// Writes the request with the next batch of a partition. Returns `true` if it names the topic by its id.
// A pointer, so that programs without a store do not link the second encoder.
pub(crate) type WriteBatch =
    fn(&mut Producer<'_>, &Context<'_>, PartitionId, &mut RequestWriter<'_>) -> bool;

pub(crate) const BY_NAME: WriteBatch = |producer, cx, id, out| {
    producer.write_batch(cx, id, &PRODUCE, out);
    false
};

/// Falls back to the name if the broker or the topic is too old.
pub(crate) const BY_ID: WriteBatch = |producer, cx, id, out| {
    let has_id = producer.partitions.get(id).is_some_and(|known| cx.topics.has_uuid(known.topic));
    if !has_id || out.version(&PRODUCE_BY_ID).is_none() {
        return BY_NAME(producer, cx, id, out);
    }
    producer.write_batch(cx, id, &PRODUCE_BY_ID, out);
    true
};

/// The batches that a connection may send.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Batches {
    All,
    /// One for each partition that has had none. Then the connection moves to another broker.
    FirstOfTurn,
}

impl Batches {
    fn include(self, partition: &Partition) -> bool {
        self == Self::All || !partition.has_had_turn
    }
}

/// An InitProducerId request in flight.
pub(crate) struct ProducerIdRequest {
    id: Option<i64>,
}

/// A Produce request in flight. It has one batch.
pub(crate) struct ProduceRequest {
    partition: PartitionId,
    /// The numbers of the records in the batch.
    records: Range<u64>,
    /// The partition's doubt before this batch.
    earlier_doubt: Doubt,
    is_by_id: bool,
    /// `true` if the broker has closed the connection without reading the request.
    is_unread: bool,

    /// The offset of the batch, once the response has named the partition.
    base_offset: Option<i64>,
    /// The broker's timestamp of the batch, or -1.
    log_append_time: i64,
    /// The Unix time at which the batch was sent, or -1.
    sent_at: i64,
}

impl ProduceRequest {
    /// Notes that the request has followed a login that failed.
    pub(crate) fn set_unread(&mut self) {
        self.is_unread = true;
    }

    /// Returns the offset of the batch if the broker has it, given the error code of the complete response.
    pub(crate) fn result(&self, error: ErrorCode) -> Result<i64, ErrorCode> {
        let offset = self.base_offset.ok_or(ErrorCode::UnknownServerError)?;
        match error {
            ErrorCode::None | ErrorCode::DuplicateSequenceNumber => Ok(offset),
            error => Err(error),
        }
    }
}

impl Producer<'_> {
    pub(crate) fn schedule(&self, cx: &Context<'_>, schedule: &mut Schedule) {
        self.schedule_refreshes(cx, schedule);
        if !cx.random.is_distinct() && self.needs_id() {
            // Records without a key get no leader before that.
            schedule.add(cx, None, self.identity.retry_at);
        }
        for partition in self.partitions.values().filter(|known| known.has_records()) {
            let time = match partition.queue.has_unsent() && partition.leader.is_some() {
                true => self.batch_due_at(partition),
                false if partition.retry_at > cx.now() => partition.retry_at,
                false => NEVER,
            };
            // Any broker can give a producer id, and refuse it.
            schedule.add(cx, partition.leader.filter(|_| self.identity.failures == 0), time);
        }
    }

    fn batch_due_at(&self, partition: &Partition) -> Time {
        partition
            .batch_due_at(self.is_flushing, self.settings.request_size)
            .max(self.identity.retry_at)
    }

    /// Returns the time of the next request for a broker, if there are records to send to it.
    pub(crate) fn next_request_at(&self, node: Option<NodeId>, batches: Batches) -> Option<Time> {
        let partitions = self.partitions.values().filter(|known| {
            known.leader == node && known.queue.has_unsent() && batches.include(known)
        });
        partitions.map(|known| self.batch_due_at(known)).min()
    }

    /// Lets the batches with a known leader begin to linger, so that no connection opens or moves for them before they are
    /// due. Those for the `connected` broker begin once they could be sent.
    pub(crate) fn begin_linger(&mut self, now: Time, connected: Option<NodeId>) {
        for partition in self.partitions.values_mut() {
            if partition.queue.has_unsent()
                && partition.leader.is_some()
                && partition.leader != connected
            {
                // Records of an earlier run have waited long enough.
                let oldest = partition.queue.first().and_then(|first| self.buffer.number(first));
                let is_old = oldest.is_some_and(|number| number < self.spool.first);
                partition.linger_until.get_or_insert(if is_old {
                    now
                } else {
                    now + self.settings.linger
                });
            }
        }
    }

    pub(crate) fn needs_id(&self) -> bool {
        !self.identity.current.is_valid() && !self.is_idle() && self.is_started()
    }

    /// Returns a bound on the size of the next request for a broker, besides its names.
    pub(crate) fn longest_request(&self, node: Option<NodeId>) -> usize {
        let at_broker = self.partitions.values().filter(|known| known.leader == node);
        let sizes = at_broker.map(|known| {
            known.queue.size() as usize + known.queue.len() as usize * MAX_RECORD_OVERHEAD
        });
        REQUEST_OVERHEAD
            + self.settings.compression.room_for(sizes.max().unwrap_or(0) + BATCH_HEADER_LEN)
    }

    /// Requests a producer id, if records need one.
    pub(crate) fn poll_producer_id(
        &self,
        cx: &Context<'_>,
        out: &mut RequestWriter<'_>,
    ) -> Option<ProducerIdRequest> {
        if !self.needs_id() || cx.now() < self.identity.retry_at {
            return None;
        }
        out.write(
            cx,
            &INIT_PRODUCER_ID,
            compose!(InitProducerIdRequest { transactional_id: None }),
        );
        Some(ProducerIdRequest { id: None })
    }

    pub(crate) fn handle_producer_id(
        &mut self,
        cx: &mut Context<'_>,
        request: &mut ProducerIdRequest,
        response: Response<'_>,
    ) {
        match response {
            Response::Field(&EventKind::I64(InitProducerIdResponse::producer_id, id @ 0..)) => {
                request.id = Some(id)
            }
            Response::Field(_) | Response::Lost => {}
            // Another connection has asked too.
            Response::Complete(_) if self.identity.current.is_valid() => {}
            Response::Complete(ErrorCode::None) if request.id.is_some() => {
                let id = request.id.unwrap_or(-1);
                self.identity.set(ProducerEpoch { id, epoch: 0 });
                cx.random.mix(id as u64);
                self.redraw_sticky(cx);
                cx.wake(Interest::Network);
                cx.resolve(Scope::ProducerId);
                cx.wake(Interest::Store);
            }
            Response::Complete(error) => {
                self.identity.failures = self.identity.failures.saturating_add(1);
                self.identity.retry_at = cx.retry_at(self.identity.failures);
                cx.raise(Scope::ProducerId, Cause::Refused(error));
            }
        }
    }

    /// Writes the next batch for a broker, if one is due. The search begins at `next_slot`, which each connection keeps.
    pub(crate) fn poll_produce(
        &mut self,
        cx: &mut Context<'_>,
        node: NodeId,
        batches: Batches,
        next_slot: &mut u16,
        write: WriteBatch,
        out: &mut RequestWriter<'_>,
    ) -> Option<ProduceRequest> {
        // Partitions take turns, so that a busy one starves no other.
        let mut ids = self.partitions.ids_from(PartitionId::from_slot(*next_slot));
        let id = ids.find(|id| self.poll_due(cx, *id, node, batches))?;
        *next_slot = id.slot() + 1;
        let first = self.partitions.get(id)?.next_to_send();
        let is_by_id = write(self, cx, id, out);

        let partition = self.partitions.get_mut(id)?;
        let end = partition.next_to_send();
        if end == first {
            // The record was accepted or stored when the buffer was larger. It waits, and other partitions go on.
            cx.raise(partition.scope(), Cause::Limit(Limit::RequestBuffer));
            self.back_off(cx, id);
            return None;
        }
        partition.in_flight += 1;
        partition.has_had_turn = true;
        let earlier_doubt = core::mem::replace(&mut partition.checkpoint.doubt, Doubt::Sent);
        partition.linger_until = None;
        cx.wake(Interest::Status);
        Some(ProduceRequest {
            partition: id,
            records: first..end,
            earlier_doubt,
            is_by_id,
            is_unread: false,
            base_offset: None,
            log_append_time: -1,
            sent_at: cx.clock.unix_time().unwrap_or(-1),
        })
    }

    fn write_batch<const FIRST: u8, const LAST: u8>(
        &mut self,
        cx: &Context<'_>,
        id: PartitionId,
        api: &'static Api<produce::ProduceRequest<'static>, FIRST, LAST>,
        out: &mut RequestWriter<'_>,
    ) {
        let Some((topic, index)) =
            self.partitions.get(id).map(|known| (known.topic, known.index()))
        else {
            return;
        };
        let (name, topic_id) = (StrBytes(cx.topic_name(topic)), cx.topics.uuid(topic));
        let batch = pinned::in_place(|room| {
            let len = room.len().saturating_sub(if FIRST < PRODUCE_WITH_IDS {
                0
            } else {
                FLEXIBLE_TRAILER
            });
            Ok(room.get_mut(..len).and_then(|room| self.build_batch(cx, id, room)).unwrap_or(0))
        });
        let partition_data =
            [compose!(PartitionProduceData { index, records: Nullable(Some(batch)) })];
        let request = compose!(produce::ProduceRequest {
            acks: ACKS_ALL,
            timeout_ms: cx.timing.replication_timeout(),
            topic_data: [compose!(TopicProduceData { name, topic_id, partition_data })],
        });
        out.write(cx, api, request);
    }

    /// Has the store prepare the batches for a broker that are due. Returns `true` if one can be sent now.
    pub(crate) fn poll_ready(&mut self, cx: &mut Context<'_>, node: NodeId) -> bool {
        self.partitions.ids().filter(|id| self.poll_due(cx, *id, node, Batches::All)).count() > 0
    }

    /// Returns `true` if a partition has a batch for a broker now. Linger begins once nothing else holds the batch back.
    #[inline(never)]
    fn poll_due(
        &mut self,
        cx: &mut Context<'_>,
        id: PartitionId,
        node: NodeId,
        batches: Batches,
    ) -> bool {
        let is_durable = self.is_durable();
        let Some(partition) = self.partitions.get_mut(id) else { return false };
        if !partition.queue.has_unsent()
            || partition.leader != Some(node)
            || !batches.include(partition)
        {
            return false;
        }
        let is_open = match partition.pipeline {
            Pipeline::Open => true,
            Pipeline::InDoubt => partition.queue.is_retry(),
            Pipeline::Draining | Pipeline::Renumbering | Pipeline::Restarting => false,
        };
        let is_safe = if is_durable {
            partition.is_cleared()
        } else {
            // A broker that does not know the producer accepts any batch as the first one, so the first must be acknowledged
            // before others follow. It can forget a producer whose records have no timestamp at any moment. After a failure, the
            // next one is likely too, and would waste the batches behind it.
            partition.in_flight == 0
                || partition.failures == 0
                    && cx.clock.unix_time().is_some()
                    && cx.now() < partition.remembered_until
        };
        if !is_open || !is_safe {
            return false;
        }
        partition.linger_until.get_or_insert(cx.now() + self.settings.linger);
        if cx.now() < partition.batch_due_at(self.is_flushing, self.settings.request_size) {
            return false;
        }
        if is_durable && partition.checkpoint.reserved == 0 {
            if !core::mem::replace(&mut partition.checkpoint.wants_reservation, true) {
                cx.wake(Interest::Store);
            }
            return false;
        }
        if !partition.producer.is_valid() {
            (partition.producer, partition.sequence) = (self.identity.current, 0);
        }
        partition.producer.is_valid()
    }

    /// Builds the next batch of a partition at the start of `room`, and returns its size.
    #[inline(never)]
    fn build_batch(&mut self, cx: &Context<'_>, id: PartitionId, room: &mut [u8]) -> Option<usize> {
        let is_durable = self.is_durable();
        let partition = self.partitions.get_mut(id)?;
        let mut allowed = 0..if is_durable { partition.checkpoint.reserved } else { u32::MAX };
        let compression = self.settings.compression;
        let limit = compression.limit(room.len()).min(partition.batch_size as usize);
        let mut stamper = Stamper::new(cx.clock.unix_time(), limit);
        let options = BatchOptions {
            base_sequence: partition.next_sequence(),
            ..BatchOptions::idempotent(partition.producer.id, partition.producer.epoch)
        };
        let mut batch = BatchBuilder::new(&mut *room, options).ok()?;
        partition.queue.take_batch(&mut self.buffer, |timestamp, record| {
            allowed.next().is_some() && stamper.append(&mut batch, timestamp, record)
        });
        partition.note_batch(cx, stamper.age());
        let len = batch.finish();
        Some(compression.apply(room, len))
    }

    pub(crate) fn handle_produce(
        &mut self,
        cx: &mut Context<'_>,
        request: &mut ProduceRequest,
        response: Response<'_>,
    ) {
        match response {
            Response::Field(field) => match *field {
                EventKind::I64(PartitionProduceResponse::base_offset, offset) => {
                    request.base_offset = Some(offset)
                }
                EventKind::I64(PartitionProduceResponse::log_append_time_ms, time) => {
                    request.log_append_time = time
                }
                _ => {}
            },
            Response::Complete(error) => {
                // For a retry, a broker returns the batch's own timestamp, which may be any time.
                if request.log_append_time > 0
                    && !self.has_own_timestamp(request.partition, &request.records)
                {
                    cx.clock.observe_unix_time(request.log_append_time);
                }
                let has_no_offset = request.base_offset.is_some_and(|offset| offset < 0);
                if self.is_durable() && has_no_offset && precedes_append(error, request.is_by_id) {
                    self.retract_attempt(request.partition, request.earlier_doubt);
                }
                let (id, mut result) = (request.partition, request.result(error));
                let is_new =
                    result.is_ok() && self.is_durable() && request.earlier_doubt == Doubt::None;
                let is_foreign =
                    is_new && self.is_taken_for_copy(id, request.log_append_time, request.sent_at);
                if is_foreign {
                    result = Err(ErrorCode::DuplicateSequenceNumber);
                }
                self.handle_batch_result(cx, id, request.records.clone(), result);
                if is_foreign {
                    self.handle_verdict(cx, id, Verdict::Foreign);
                }
            }
            Response::Lost => {
                if request.is_unread {
                    self.retract_attempt(request.partition, request.earlier_doubt);
                }
                self.handle_batch_lost(cx, request.partition)
            }
        }
    }
}
