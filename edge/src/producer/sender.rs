//! Writes the producer's requests, and reads their responses.

use crate::base::ids::NodeId;
use crate::base::slots::SlotId;
use crate::base::time::{NEVER, Time};
use crate::base::wakers::Interest;
use crate::connection::request::{Api, RequestWriter};
use crate::connection::response::Response;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::checkpoint::{Check, Checkpoint, Doubt, Saved};
use crate::producer::identity::ProducerEpoch;
use crate::producer::partition::{Partition, Pipeline};
use crate::producer::record::PartitionId;
use crate::producer::timestamp::Stamper;
use crate::schedule::Schedule;
use crate::status::cause::{Cause, Limit};
use crate::status::problems::Scope;
use core::ops::Range;
use kafka_codec::api::init_producer_id::{InitProducerIdRequest, InitProducerIdResponse};
use kafka_codec::api::produce::{
    self, PartitionProduceData, PartitionProduceResponse, ProduceResponse, TopicProduceData,
};
use kafka_codec::pinned::{self, Nullable, StrBytes};
use kafka_codec::record::{BatchBuilder, BatchOptions};
use kafka_codec::{ErrorCode, EventKind, compose};

const ACKS_ALL: i16 = -1;

static INIT_PRODUCER_ID: Api<InitProducerIdRequest<'_>, 0, 1> = Api::new()
    .throttle(InitProducerIdResponse::throttle_time_ms.id())
    .error(InitProducerIdResponse::error_code.id());

static PRODUCE: Api<produce::ProduceRequest<'_>, 3, 8> = Api::new()
    .throttle(ProduceResponse::throttle_time_ms.id())
    .error(PartitionProduceResponse::error_code.id());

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

    /// The offset of the batch, once the response has named the partition.
    base_offset: Option<i64>,
    /// The broker's timestamp of the batch, or -1.
    log_append_time: i64,
}

impl ProduceRequest {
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
                partition.linger_until.get_or_insert(now + self.settings.linger);
            }
        }
    }

    /// Requests a producer id, if records need one.
    pub(crate) fn poll_producer_id(
        &self,
        cx: &Context<'_>,
        out: &mut RequestWriter<'_>,
    ) -> Option<ProducerIdRequest> {
        if self.identity.current.is_valid()
            || self.is_idle()
            || !self.is_started()
            || cx.now() < self.identity.retry_at
        {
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
                self.identity.set(ProducerEpoch { id: request.id.unwrap_or(-1), epoch: 0 });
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
        out: &mut RequestWriter<'_>,
    ) -> Option<ProduceRequest> {
        // Partitions take turns, so that a busy one starves no other.
        let mut ids = self.partitions.ids_from(PartitionId::from_slot(*next_slot));
        let id = ids.find(|id| self.poll_due(cx, *id, node, batches))?;
        *next_slot = id.slot() + 1;
        let partition = self.partitions.get(id)?;
        let first = partition.next_to_send();
        let (name, index) = (StrBytes(cx.topic_name(partition.topic)), partition.index());
        let batch = pinned::in_place(|room| Ok(self.build_batch(cx, id, room).unwrap_or(0)));
        let partition_data =
            [compose!(PartitionProduceData { index, records: Nullable(Some(batch)) })];
        let request = compose!(produce::ProduceRequest {
            acks: ACKS_ALL,
            timeout_ms: cx.timing.replication_timeout(),
            topic_data: [compose!(TopicProduceData { name, partition_data })],
        });
        out.write(cx, &PRODUCE, request);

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

            base_offset: None,
            log_append_time: -1,
        })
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
            let Checkpoint { check, saved, .. } = partition.checkpoint;
            partition.in_flight == 0 && check == Check::Passed && saved == Saved::Current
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
                if error == ErrorCode::TopicAuthorizationFailed
                    && self.is_durable()
                    && let Some(partition) = self.partitions.get_mut(request.partition)
                {
                    // This attempt is not in the log, so it gives recovery nothing to look for.
                    partition.checkpoint.doubt = request.earlier_doubt;
                }
                self.handle_batch_result(
                    cx,
                    request.partition,
                    request.records.clone(),
                    request.result(error),
                );
            }
            Response::Lost => self.handle_batch_lost(cx, request.partition),
        }
    }
}
