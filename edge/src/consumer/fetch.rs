//! Writes Fetch and ListOffsets requests, and reads their responses.

use crate::base::ids::{ConnectionId, NodeId, TopicId};
use crate::base::time::{NEVER, Time};
use crate::base::wakers::Interest;
use crate::connection::request::{Api, RequestWriter};
use crate::connection::response::Response;
use crate::consumer::partition::{AssignedPartition, AssignmentId, EARLIEST, FetchState};
use crate::consumer::{Consumer, OffsetStore};
use crate::context::Context;
use crate::schedule::Schedule;
use crate::status::cause::Cause;
use crate::status::problems::Scope;
use kafka_codec::api::fetch::{
    self, AbortedTransaction, FetchPartition, FetchResponse, FetchTopic, PartitionData,
};
use kafka_codec::api::list_offsets::{
    self, ListOffsetsPartition, ListOffsetsPartitionResponse, ListOffsetsResponse, ListOffsetsTopic,
};
use kafka_codec::pinned::{self, StrBytes};
use kafka_codec::{ErrorCode, EventKind, compose};

/// The version of Fetch from which in-sync followers serve consumers too (KIP-392).
pub(crate) const FETCH_FROM_FOLLOWER: u8 = 11;

/// The size of a partition in a Fetch request. In ListOffsets, it is smaller.
const PARTITION_LEN: usize = 28;

const READ_COMMITTED: i8 = 1;

static LIST_OFFSETS: Api<list_offsets::ListOffsetsRequest<'_>, 4, 5> =
    Api::new().throttle(ListOffsetsResponse::throttle_time_ms.id());

/// Brokers send batches of Zstandard from version 10 on.
static FETCH: Api<fetch::FetchRequest<'_>, 9, FETCH_FROM_FOLLOWER> =
    Api::new().throttle(FetchResponse::throttle_time_ms.id()).error(FetchResponse::error_code.id());

/// A request of the consumer in flight. It is about one topic.
pub(crate) enum ConsumerRequest {
    ListOffsets(ListOffsetsRequest),
    Fetch(FetchRequest),
}

pub(crate) struct ListOffsetsRequest {
    topic: TopicId,
    /// The partition that the response is at.
    partition: Option<AssignmentId>,
}

pub(crate) struct FetchRequest {
    connection: ConnectionId,
    node: NodeId,
    topic: TopicId,
    /// The partition that the response is at.
    partition: Option<AssignmentId>,
    /// The number of bytes of its records that have not arrived yet.
    records_left: u32,
    /// The producer of the aborted transaction that the response is at.
    aborted_producer: i64,
}

/// The time for which a broker may wait for records. It serves no other request of the connection meanwhile.
#[derive(Clone, Copy)]
pub(crate) struct MaxWait {
    /// If the request has all partitions that the broker serves.
    pub(crate) complete: Time,
    /// If other partitions wait for the next request.
    pub(crate) partial: Time,
}

impl Consumer<'_> {
    pub(crate) fn schedule(&self, cx: &Context<'_>, schedule: &mut Schedule) {
        if !self.wants_records() {
            return;
        }
        for partition in self.partitions().filter(|known| self.is_fetchable(known)) {
            let broker = partition.broker();
            schedule.add(cx, broker, if broker.is_some() { partition.retry_at } else { NEVER });
        }
    }

    /// Returns `true` if the program has read all that has arrived. Before that, more would block the connection.
    fn wants_records(&self) -> bool {
        self.buffer.is_empty() && self.buffer.capacity() > 0
    }

    fn is_fetchable(&self, partition: &AssignedPartition) -> bool {
        let subscription = self.subscriptions.get(partition.topic());
        let is_assigned = match self.offset_store {
            Some(OffsetStore::Group) => !partition.is_revoked() && !partition.awaits_committed(),
            _ => subscription.is_some_and(|subscription| subscription.partition_count.is_some()),
        };
        // The initial position is committed before any record is read. Otherwise, a restart could choose a later one.
        // A group that refuses commits is reported, and does not stop the reading.
        let is_anchored = partition.committed >= 0
            || partition.commit_failures > 0
            || self.offset_store == Some(OffsetStore::Nowhere);
        is_assigned && (is_anchored || partition.offset_query().is_some())
    }

    /// Returns the fetchable partitions of a broker. Each request begins with another one, at random, since it is about one
    /// topic, and the response can be full before the last partition.
    fn partitions_at(&self, node: NodeId) -> impl Iterator<Item = &AssignedPartition> {
        let partitions = self.partitions.values_from(self.first_slot);
        partitions.filter(move |known| {
            known.broker() == Some(node) && self.may_arrive(known.id()) && self.is_fetchable(known)
        })
    }

    /// Asks a broker for records, or first for the offsets at which they begin.
    pub(crate) fn poll_request(
        &mut self,
        cx: &mut Context<'_>,
        connection: ConnectionId,
        node: NodeId,
        max_wait: MaxWait,
        out: &mut RequestWriter<'_>,
    ) -> Option<ConsumerRequest> {
        if !self.wants_records() {
            return None;
        }
        let due = || self.partitions_at(node).filter(|known| known.retry_at <= cx.now());
        if let Some(first) = due().find(|known| known.offset_query().is_some()) {
            let topic = first.topic();
            write_list_offsets(cx, topic, due(), out);
            return Some(ConsumerRequest::ListOffsets(ListOffsetsRequest {
                topic,
                partition: None,
            }));
        }
        let topic = due().next()?.topic();
        self.write_fetch(cx, node, topic, max_wait, out);
        self.first_slot = cx.random.below(self.partitions.slot_count() as u32) as u16;
        Some(ConsumerRequest::Fetch(FetchRequest {
            connection,
            node,
            topic,
            partition: None,
            records_left: 0,
            aborted_producer: -1,
        }))
    }

    fn write_fetch(
        &self,
        cx: &Context<'_>,
        node: NodeId,
        topic: TopicId,
        max_wait: MaxWait,
        out: &mut RequestWriter<'_>,
    ) {
        let is_due =
            |known: &&AssignedPartition| known.topic() == topic && known.retry_at <= cx.now();
        let (limit, mut all) = (max_partitions(out), self.partitions_at(node).enumerate());
        let is_complete = all.all(|(index, known)| index < limit && is_due(&known));
        let wait = if is_complete { max_wait.complete } else { max_wait.partial };
        let due = self.partitions_at(node).filter(is_due).take(limit);
        let max_bytes = self.buffer.capacity() as i32;
        let partitions = pinned::from_iter(due.map(|partition| {
            compose!(FetchPartition {
                partition: partition.index(),
                fetch_offset: partition.fetch_offset(),
                partition_max_bytes: max_bytes,
            })
        }));
        let request = compose!(fetch::FetchRequest {
            max_wait_ms: wait as i32,
            min_bytes: 1,
            max_bytes,
            isolation_level: READ_COMMITTED,
            topics: [compose!(FetchTopic { topic: StrBytes(cx.topic_name(topic)), partitions })],
        });
        out.write(cx, &FETCH, request);
    }

    /// Returns the number of bytes of a response that the consumer can take now.
    pub(crate) fn poll_room(&mut self, cx: &mut Context<'_>, request: &ConsumerRequest) -> usize {
        let ConsumerRequest::Fetch(request) = request else { return usize::MAX };
        if *self.buffer_user.get_or_insert(request.connection) != request.connection {
            return 0;
        }
        self.open_batch(cx, request.partition, request.records_left as usize);
        self.buffer.room()
    }

    pub(crate) fn handle_response(
        &mut self,
        cx: &mut Context<'_>,
        request: &mut ConsumerRequest,
        response: Response<'_>,
    ) {
        match (request, response) {
            (ConsumerRequest::ListOffsets(request), Response::Field(field)) => {
                self.handle_offsets_field(cx, request, field)
            }
            (ConsumerRequest::ListOffsets(_), _) => {}
            (ConsumerRequest::Fetch(request), Response::Field(field)) => {
                self.handle_fetch_field(cx, request, field)
            }
            (ConsumerRequest::Fetch(request), Response::Complete(error)) => {
                for partition in self.partitions.values_mut().filter(|_| error != ErrorCode::None) {
                    if partition.broker() == Some(request.node)
                        && partition.topic() == request.topic
                    {
                        handle_error_code(cx, partition, error);
                    }
                }
                self.buffer_user = None;
                cx.wake(Interest::Network);
            }
            (ConsumerRequest::Fetch(request), Response::Lost) => {
                if self.buffer_user.take_if(|user| *user == request.connection).is_some() {
                    self.abandon_batch();
                }
            }
        }
    }

    fn handle_fetch_field(
        &mut self,
        cx: &mut Context<'_>,
        request: &mut FetchRequest,
        field: &EventKind<'_>,
    ) {
        match *field {
            EventKind::I32(PartitionData::partition_index, index) => {
                request.partition =
                    self.partitions.find_mut(request.topic, index).map(|known| known.id());
                self.buffer.forget_aborted();
            }
            EventKind::I16(PartitionData::error_code, code) => {
                if let Some(partition) =
                    request.partition.and_then(|id| self.partitions.get_mut(id))
                {
                    handle_error_code(cx, partition, ErrorCode::from_code(code));
                }
            }
            EventKind::I64(AbortedTransaction::producer_id, id) => request.aborted_producer = id,
            EventKind::I64(AbortedTransaction::first_offset, offset) => {
                self.buffer.add_aborted(request.aborted_producer, offset)
            }
            EventKind::Records(PartitionData::records, chunk) => {
                request.records_left = chunk.left;
                self.handle_records(cx, request.partition, chunk);
            }
            _ => {}
        }
    }

    fn handle_offsets_field(
        &mut self,
        cx: &mut Context<'_>,
        request: &mut ListOffsetsRequest,
        field: &EventKind<'_>,
    ) {
        if let EventKind::I32(ListOffsetsPartitionResponse::partition_index, index) = *field {
            request.partition =
                self.partitions.find_mut(request.topic, index).map(|known| known.id());
        }
        let Some(partition) = request.partition.and_then(|id| self.partitions.get_mut(id)) else {
            return;
        };
        match *field {
            EventKind::I16(ListOffsetsPartitionResponse::error_code, code) => {
                handle_error_code(cx, partition, ErrorCode::from_code(code))
            }
            EventKind::I64(ListOffsetsPartitionResponse::offset, offset @ 0..) => {
                if let Some(missed) = reset_position(cx, partition, offset) {
                    self.add_missed(cx, request.topic, missed);
                }
            }
            _ => {}
        }
    }
}

/// Returns the number of partitions in a request. They leave most of the buffer for the header and the names.
fn max_partitions(out: &RequestWriter<'_>) -> usize {
    (out.capacity() / 4 / PARTITION_LEN).max(8)
}

fn write_list_offsets<'p>(
    cx: &Context<'_>,
    topic: TopicId,
    partitions: impl Iterator<Item = &'p AssignedPartition>,
    out: &mut RequestWriter<'_>,
) {
    let queries = partitions.filter(|known| known.topic() == topic).filter_map(|partition| {
        let timestamp = partition.offset_query()?;
        Some(compose!(ListOffsetsPartition { partition_index: partition.index(), timestamp }))
    });
    let partitions = pinned::from_iter(queries.take(max_partitions(out)));
    let request = compose!(list_offsets::ListOffsetsRequest {
        replica_id: -1,
        isolation_level: READ_COMMITTED,
        topics: [compose!(ListOffsetsTopic { name: StrBytes(cx.topic_name(topic)), partitions })],
    });
    out.write(cx, &LIST_OFFSETS, request);
}

/// Acts on the result of ListOffsets. If the program misses records, returns their number, or 0 if that is unknown.
fn reset_position(
    cx: &mut Context<'_>,
    partition: &mut AssignedPartition,
    offset: i64,
) -> Option<u64> {
    let current = partition.fetch_offset();
    let (position, missed) = match partition.state {
        // The topic was recreated, or the cluster has lost records. The program gets all that there are.
        FetchState::CheckingLogEnd if offset < current => (EARLIEST, Some(0)),
        FetchState::CheckingLogEnd => {
            partition.state = FetchState::CheckingLogStart;
            return None;
        }
        FetchState::CheckingLogStart if offset > current => {
            (offset, Some(offset.abs_diff(current)))
        }
        // The broker was mistaken.
        FetchState::CheckingLogStart => (current, None),
        FetchState::Ready | FetchState::AwaitingCommitted => (offset, None),
    };
    (partition.state, partition.wants_commit) = (FetchState::Ready, true);
    partition.seek(position);
    cx.wake(Interest::Store);
    missed
}

fn handle_error_code(cx: &mut Context<'_>, partition: &mut AssignedPartition, error: ErrorCode) {
    let scope = Scope::Fetch(partition.topic(), partition.index());
    if error == ErrorCode::None {
        cx.resolve(scope);
        // The corrupt batch can follow again.
        partition.failures = partition.corruptions;
        return;
    }
    if error == ErrorCode::OffsetOutOfRange {
        partition.state = FetchState::CheckingLogEnd;
    }
    partition.back_off(cx);
    cx.raise(scope, Cause::Refused(error));
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::consumer::ConsumerSettings;
    use kafka_codec::record::{BatchBuilder, BatchHeader, BatchOptions};

    #[test]
    fn aborted_transactions_are_remembered_until_the_next_partition() {
        let options = BatchOptions { producer_id: 7, transactional: true, ..Default::default() };
        let mut bytes = [0; 100];
        BatchBuilder::new(&mut bytes, options).unwrap().finish();
        let batch = BatchHeader::read(bytes.first_chunk().unwrap());

        let mut cx = Context::for_test();
        let settings = ConsumerSettings {
            buffer_size: 200,
            max_wait: 0,
            commit_interval: 0,
            decompressor: Default::default(),
        };
        let mut consumer = Consumer::new(settings, vec![].into(), vec![].into());
        consumer.set_memory(vec![0; 200].into());
        let mut request = FetchRequest {
            connection: ConnectionId::new(0),
            node: NodeId::new(1).unwrap(),
            topic: cx.intern_topic(b"readings").unwrap(),
            partition: None,
            records_left: 0,
            aborted_producer: -1,
        };
        for (field, is_aborted) in [
            (EventKind::I64(AbortedTransaction::producer_id, 7), false),
            (EventKind::I64(AbortedTransaction::first_offset, -1), true),
            (EventKind::I32(PartitionData::partition_index, 1), false),
        ] {
            consumer.handle_fetch_field(&mut cx, &mut request, &field);
            assert_eq!(consumer.buffer.is_aborted(&batch), Some(is_aborted));
        }
    }
}
