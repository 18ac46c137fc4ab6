//! Finds out which of the producer's records a leader has.
//!
//! A broker forgets producers, and then stores a batch twice, without an error. So a batch in doubt is sent again only after
//! all of the requests in [`Step`]. A partition's first batch needs the first two: they find the offset from which a later
//! search begins, and show whether a copy of the store has used the producer id.

use crate::base::ids::NodeId;
use crate::base::time::Time;
use crate::connection::request::{Api, RequestWriter};
use crate::connection::response::Response;
use crate::context::Context;
use crate::persist::scanner::Scanner;
use crate::producer::Producer;
use crate::producer::checkpoint::{Doubt, Verdict};
use crate::producer::identity::ProducerEpoch;
use crate::producer::partition::Partition;
use crate::producer::record::PartitionId;
use crate::status::cause::Cause;
use core::cmp::Ordering;
use kafka_codec::api::describe_producers::{
    DescribeProducersRequest, DescribeProducersResponse, PartitionResponse, ProducerState,
    TopicRequest,
};
use kafka_codec::api::fetch::{
    FetchPartition, FetchRequest, FetchResponse, FetchTopic, PartitionData,
};
use kafka_codec::api::list_offsets::{
    ListOffsetsPartition, ListOffsetsPartitionResponse, ListOffsetsRequest, ListOffsetsResponse,
    ListOffsetsTopic,
};
use kafka_codec::pinned::StrBytes;
use kafka_codec::{ApiKey, ErrorCode, EventKind, compose};

/// The number of bytes that a scan fetches at once.
const SCAN_BYTES: i32 = 64 * 1024;

/// The time between two checks of the high watermark.
const REPLICATION_POLL: Time = 50;

/// The number of records in a log from which only the last batch is confirmed, if the leader knows its time.
const MAX_CONFIRMING_SCAN: i64 = 10_000;

const READ_UNCOMMITTED: i8 = 0;

// Replica ids. For the second, a broker also counts records that are not replicated yet.
const CONSUMER: i32 = -1;
const DEBUGGING_CONSUMER: i32 = -2;

/// Each Kafka with DescribeProducers has this version of ListOffsets. Redpanda has not, and ignores the replica id.
const KAFKA_2_8_LIST_OFFSETS: u8 = 6;

static LIST_OFFSETS: Api<ListOffsetsRequest<'_>, 2, 5> = Api::new()
    .throttle(ListOffsetsResponse::throttle_time_ms.id())
    .error(ListOffsetsPartitionResponse::error_code.id());

static DESCRIBE_PRODUCERS: Api<DescribeProducersRequest<'_>, 0> = Api::new()
    .throttle(DescribeProducersResponse::throttle_time_ms.id())
    .error(PartitionResponse::error_code.id());

static FETCH: Api<FetchRequest<'_>, 4, 10> =
    Api::new().throttle(FetchResponse::throttle_time_ms.id()).error(PartitionData::error_code.id());

/// The recovery on one connection. It deals with one partition at a time.
#[derive(Default)]
pub(crate) struct Recovery {
    /// `true` if a recovery has begun on this connection.
    has_begun: bool,
    partition: Option<PartitionId>,
    check_id: u8,
    step: Step,
    /// The result of DescribeProducers, if it lists the producer.
    described: Option<Verdict>,
    /// The time of the producer's last batch, or -1.
    last_timestamp: i64,
    log_end: i64,
    /// `true` if `log_end` includes the records that are not replicated yet.
    sees_unreplicated: bool,
    scanner: Scanner,
}

/// The next request, in their usual order.
#[derive(Clone, Copy, Default, PartialEq)]
enum Step {
    /// Ask for the high watermark. Only the leader tells it.
    #[default]
    ConfirmLeader,
    /// Ask for the producer's last sequence number.
    DescribeProducers,
    /// Ask for the end of the log, with the records that are not replicated yet.
    FindLogEnd,
    /// Ask for the high watermark, until it has reached that end.
    AwaitReplication,
    /// Ask for the offset at the time of the producer's last batch.
    FindLastBatch,
    /// If the leader has forgotten the producer, or what it says has to be confirmed, read the batches after the last one known
    /// to be acknowledged.
    Scan,
    /// If those were deleted, ask for the first one that is left.
    FindLogStart,
}

/// A request of the recovery in flight, and what its response has said so far.
#[derive(Default)]
pub(crate) struct RecoveryRequest {
    /// The result of ListOffsets, or the offset that Fetch asks for.
    offset: i64,
    /// `true` if DescribeProducers is at this client's producer id.
    is_own_producer: bool,
    producer_epoch: i16,
}

impl Recovery {
    /// Writes the next request, if a partition that `node` leads needs recovery. Each turn has at least one recovery, but
    /// no further one begins in overtime.
    pub(crate) fn poll_request(
        &mut self,
        cx: &mut Context<'_>,
        producer: &mut Producer<'_>,
        node: NodeId,
        is_overtime: bool,
        out: &mut RequestWriter<'_>,
    ) -> Option<RecoveryRequest> {
        let partitions = producer.partitions();
        let is_pending = |known: &Partition| known.recovers_at() == Some(node);
        if !self.pending(producer).is_some_and(is_pending) {
            if is_overtime && self.has_begun {
                return None;
            }
            let (id, partition) = partitions
                .iter()
                .filter(|(_, known)| is_pending(known) && known.retry_at() <= cx.now())
                // One that keeps failing must not take each turn.
                .min_by_key(|(_, known)| known.retry_at())?;
            *self = Self {
                partition: Some(id),
                check_id: partition.check_id(),
                has_begun: true,
                ..Self::default()
            };
        }
        let id = self.partition?;
        let partition = partitions.get(id).filter(|known| known.retry_at() <= cx.now())?;
        let (topic, index) = (StrBytes(cx.topic_name(partition.topic())), partition.index());
        match self.step {
            Step::DescribeProducers if out.version(&DESCRIBE_PRODUCERS).is_none() => {
                self.give_up(cx, producer, id);
                return None;
            }
            Step::DescribeProducers => {
                let topics = [compose!(TopicRequest { name: topic, partition_indexes: [index] })];
                out.write(cx, &DESCRIBE_PRODUCERS, compose!(DescribeProducersRequest { topics }));
            }
            Step::Scan => {
                let partitions = [compose!(FetchPartition {
                    partition: index,
                    fetch_offset: self.scanner.offset,
                    partition_max_bytes: SCAN_BYTES,
                })];
                let request = compose!(FetchRequest {
                    max_bytes: SCAN_BYTES,
                    isolation_level: READ_UNCOMMITTED,
                    topics: [compose!(FetchTopic { topic, partitions })],
                });
                out.write(cx, &FETCH, request);
            }
            step => {
                let (latest, earliest) = (-1, -2);
                let replica_id =
                    if step == Step::FindLogEnd { DEBUGGING_CONSUMER } else { CONSUMER };
                let partitions = [compose!(ListOffsetsPartition {
                    partition_index: index,
                    current_leader_epoch: partition.leader_epoch(),
                    timestamp: match step {
                        Step::FindLogStart => earliest,
                        Step::FindLastBatch => self.last_timestamp,
                        _ => latest,
                    },
                })];
                let request = compose!(ListOffsetsRequest {
                    replica_id,
                    isolation_level: READ_UNCOMMITTED,
                    topics: [compose!(ListOffsetsTopic { name: topic, partitions })],
                });
                out.write(cx, &LIST_OFFSETS, request);
                self.sees_unreplicated = out.supports(ApiKey::LIST_OFFSETS, KAFKA_2_8_LIST_OFFSETS);
            }
        }
        Some(RecoveryRequest { offset: self.scanner.offset, ..RecoveryRequest::default() })
    }

    pub(crate) fn handle_response(
        &mut self,
        cx: &mut Context<'_>,
        producer: &mut Producer<'_>,
        request: &mut RecoveryRequest,
        response: Response<'_>,
    ) {
        let Some(id) = self.partition else { return };
        if !matches!(response, Response::Field(_)) {
            self.scanner.end_response(producer, id);
        }
        let Some(partition) = self.pending(producer) else { return };
        match response {
            Response::Field(EventKind::Records(_, chunk)) => {
                _ = self.scanner.scan(producer, id, chunk.bytes)
            }
            Response::Field(field) => {
                self.handle_field(producer.producer_of(partition), partition, request, field)
            }
            Response::Complete(ErrorCode::None) => {
                if let Some(verdict) = self.advance(cx, producer, id, request.offset) {
                    self.partition = None;
                    producer.handle_verdict(cx, id, verdict);
                }
            }
            Response::Complete(ErrorCode::OffsetOutOfRange) if self.step == Step::Scan => {
                self.step = Step::FindLogStart
            }
            Response::Complete(ErrorCode::TopicAuthorizationFailed) => {
                self.give_up(cx, producer, id)
            }
            Response::Complete(error) => {
                self.partition = None;
                cx.topics.invalidate(partition.topic());
                cx.raise(partition.scope(), Cause::Refused(error));
                producer.back_off(cx, id);
            }
            Response::Lost => {}
        }
    }

    /// Forgets the progress. It is valid only on one connection.
    pub(crate) fn handle_disconnect(&mut self) {
        (self.partition, self.has_begun) = (None, false);
    }

    /// Returns the partition, unless its recovery has been overtaken.
    fn pending<'p>(&self, producer: &'p Producer<'_>) -> Option<&'p Partition> {
        producer
            .partitions()
            .get(self.partition?)
            .filter(|known| known.recovers_at().is_some() && known.check_id() == self.check_id)
    }

    fn give_up(&mut self, cx: &mut Context<'_>, producer: &mut Producer<'_>, id: PartitionId) {
        self.partition = None;
        producer.handle_recovery_denied(cx, id);
    }

    fn handle_field(
        &mut self,
        own: ProducerEpoch,
        partition: &Partition,
        request: &mut RecoveryRequest,
        field: &EventKind<'_>,
    ) {
        match *field {
            EventKind::I64(ListOffsetsPartitionResponse::offset, offset) => request.offset = offset,
            EventKind::I64(ProducerState::producer_id, id) => {
                request.is_own_producer = id == own.id
            }
            _ if !request.is_own_producer => {}
            EventKind::I32(ProducerState::producer_epoch, epoch) => {
                request.producer_epoch = epoch as i16
            }
            EventKind::I32(ProducerState::last_sequence, last @ 0..) => {
                self.described = Some(
                    match (
                        request.producer_epoch.cmp(&own.epoch),
                        u32::try_from(partition.distance_to(last) + 1),
                    ) {
                        (Ordering::Less, _) => Verdict::Has { count: 0, is_exact: true },
                        (Ordering::Equal, Ok(count)) if count <= partition.reserved() => {
                            Verdict::Has { count, is_exact: true }
                        }
                        (Ordering::Equal, Err(_)) => Verdict::Behind,
                        _ => Verdict::Foreign,
                    },
                );
            }
            EventKind::I64(ProducerState::last_timestamp, timestamp) => {
                self.last_timestamp = timestamp
            }
            _ => {}
        }
    }

    /// Goes to the next step after a response without an error, or returns the result.
    fn advance(
        &mut self,
        cx: &mut Context<'_>,
        producer: &mut Producer<'_>,
        id: PartitionId,
        offset: i64,
    ) -> Option<Verdict> {
        let partition = producer.partitions().get(id)?;
        match self.step {
            Step::ConfirmLeader => {
                producer.observe_log_end(id, offset);
                self.step = Step::DescribeProducers;
            }
            Step::DescribeProducers if partition.doubt() == Doubt::None => {
                return Some(match self.described {
                    Some(Verdict::Has { count: 1.., .. }) => Verdict::Foreign,
                    described => described.unwrap_or(Verdict::Has { count: 0, is_exact: true }),
                });
            }
            Step::DescribeProducers => self.step = Step::FindLogEnd,
            Step::FindLogEnd => (self.log_end, self.step) = (offset, Step::AwaitReplication),
            Step::AwaitReplication if offset < self.log_end => {
                producer.postpone(id, cx.now() + REPLICATION_POLL)
            }
            Step::AwaitReplication => return self.begin_scan(partition),
            Step::FindLastBatch => {
                (self.scanner.offset, self.step) = (offset.max(self.scanner.offset), Step::Scan)
            }
            Step::FindLogStart if offset > self.scanner.offset => {
                (self.scanner.offset, self.scanner.has_hole, self.step) =
                    (offset, true, Step::Scan);
                return self.end_scan(partition);
            }
            Step::Scan if self.scanner.offset > offset => return self.end_scan(partition),
            // The rest of the log was truncated or compacted away.
            Step::FindLogStart | Step::Scan => {
                (self.scanner.offset, self.scanner.has_hole) = (self.log_end, true);
                return self.end_scan(partition);
            }
        }
        None
    }

    /// Returns the result if it needs no search.
    fn begin_scan(&mut self, partition: &Partition) -> Option<Verdict> {
        let start = partition.log_offset();
        self.step = match self.described {
            Some(Verdict::Has { count: count @ 1.., .. })
                if !self.is_confirmed(partition, count) =>
            {
                let is_far = self.log_end.saturating_sub(start) > MAX_CONFIRMING_SCAN
                    && self.last_timestamp >= 0;
                if is_far { Step::FindLastBatch } else { Step::Scan }
            }
            Some(verdict) => return Some(verdict),
            None => Step::Scan,
        };
        // A log that ends before the start was truncated or recreated, and can have the batch anywhere.
        (self.scanner.offset, self.scanner.has_hole) = (start, (1..start).contains(&self.log_end));
        self.end_scan(partition)
    }

    /// Returns `true` if the `count` records that the leader has described are surely the stored ones, and replicated.
    fn is_confirmed(&self, partition: &Partition, count: u32) -> bool {
        partition.doubt() != Doubt::Migrated
            && self.sees_unreplicated
            && self.log_end >= partition.log_offset().saturating_add(count.into())
    }

    /// Returns the result if the search is complete.
    fn end_scan(&self, partition: &Partition) -> Option<Verdict> {
        let (most, is_described) = match self.described {
            Some(Verdict::Has { count, .. }) => (count, true),
            _ => (partition.reserved(), false),
        };
        match self.scanner.count().cmp(&most) {
            Ordering::Greater => Some(Verdict::Foreign),
            Ordering::Equal => Some(self.scanner.verdict(partition.doubt(), true)),
            Ordering::Less if self.scanner.offset < self.log_end => None,
            Ordering::Less => Some(
                self.scanner.verdict(partition.doubt(), !self.scanner.has_hole && !is_described),
            ),
        }
    }
}
