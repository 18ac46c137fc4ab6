//! Finds out which of the producer's records a leader has.
//!
//! With a store, this is necessary after each start, on each new connection, and after a batch that the broker did not expect:
//! a broker forgets producers, and then stores a batch twice, without an error. [`Step`] lists the requests.

use crate::base::ids::NodeId;
use crate::base::time::Time;
use crate::connection::request::{Api, RequestWriter};
use crate::connection::response::Response;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::partition::Partition;
use crate::producer::record::PartitionId;
use crate::status::cause::Cause;
use kafka_codec::api::describe_producers::{
    DescribeProducersResponse, PartitionResponse, ProducerState,
};
use kafka_codec::api::fetch::{FetchResponse, PartitionData};
use kafka_codec::api::list_offsets::{ListOffsetsPartitionResponse, ListOffsetsResponse};
use kafka_codec::record::{BATCH_HEADER_LEN, BatchHeader};
use kafka_codec::{ErrorCode, EventKind, Message};

/// The number of bytes that a scan fetches at once.
const SCAN_BYTES: i32 = 64 * 1024;

/// The time between two checks of the high watermark.
const REPLICATION_POLL: Time = 50;

/// The time after which recovery begins again if a request was refused.
const RETRY_BACKOFF: Time = 100;

/// The number of bytes of a batch header that the batch's length counts.
const COUNTED_HEADER_LEN: u32 = BATCH_HEADER_LEN as u32 - 12;

const READ_UNCOMMITTED: i8 = 0;

// Replica ids. For the second, a broker also counts records that are not replicated yet.
const CONSUMER: i32 = -1;
const DEBUGGING_CONSUMER: i32 = -2;

static LIST_OFFSETS: Api = Api::new(&ListOffsetsResponse::SCHEMA, 4, 5)
    .throttle(ListOffsetsResponse::throttle_time_ms.id())
    .error(ListOffsetsPartitionResponse::error_code.id());

static DESCRIBE_PRODUCERS: Api = Api::new(&DescribeProducersResponse::SCHEMA, 0, 0)
    .throttle(DescribeProducersResponse::throttle_time_ms.id())
    .error(PartitionResponse::error_code.id());

static FETCH: Api = Api::new(&FetchResponse::SCHEMA, 9, 10)
    .throttle(FetchResponse::throttle_time_ms.id())
    .error(PartitionData::error_code.id());

/// The recovery on one connection. It deals with one partition at a time.
#[derive(Default)]
pub(crate) struct Recovery {
    partition: Option<PartitionId>,
    step: Step,
    /// The number after the last record that the leader has, as far as it is known.
    found: Option<u64>,
    log_end: i64,
    /// The offset of the next batch to scan.
    scan_offset: i64,
    scanner: HeaderScanner,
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
    /// If the leader has forgotten the producer, read the headers of the batches after the last one known to be acknowledged.
    Scan,
    /// If those were deleted, ask for the first one that is left.
    FindLogStart,
}

/// A request of the recovery in flight, and what its response has said so far.
#[derive(Default)]
pub(crate) struct RecoveryRequest {
    /// The result of ListOffsets.
    offset: i64,
    /// `true` if DescribeProducers is at this client's producer id.
    is_own_producer: bool,
    producer_epoch: i16,
}

impl Recovery {
    /// Writes the next request, if a partition that `node` leads needs recovery.
    pub(crate) fn poll_request(
        &mut self,
        cx: &mut Context<'_>,
        producer: &mut Producer<'_>,
        node: NodeId,
        out: &mut RequestWriter<'_>,
    ) -> Option<RecoveryRequest> {
        let partitions = producer.partitions();
        let is_pending = |known: &Partition| known.needs_recovery_at(node);
        if !self.partition.and_then(|id| partitions.get(id)).is_some_and(is_pending) {
            *self = Self { partition: partitions.position(is_pending), ..Self::default() };
        }
        let id = self.partition?;
        let partition = partitions.get(id).filter(|known| known.retry_at() <= cx.now())?;
        let (topic, index) = (cx.topic_name(partition.topic()), partition.index());
        match self.step {
            Step::DescribeProducers if out.version(&DESCRIBE_PRODUCERS).is_none() => {
                self.partition = None;
                producer.resume_unverified(cx, id);
                return None;
            }
            Step::DescribeProducers => {
                out.begin(cx, &DESCRIBE_PRODUCERS)
                    .array(1)
                    .string(topic)
                    .array(1)
                    .i32(index)
                    .end()
                    .end();
            }
            Step::Scan => {
                // A batch that the last response has cut comes again.
                self.scanner = HeaderScanner::default();
                let (max_wait_ms, min_bytes, session_id, session_epoch) = (0, 0, 0, -1);
                let (current_leader_epoch, log_start_offset) = (-1, -1);
                out.begin(cx, &FETCH).i32(CONSUMER).i32(max_wait_ms).i32(min_bytes).i32(SCAN_BYTES);
                out.i8(READ_UNCOMMITTED).i32(session_id).i32(session_epoch);
                out.array(1).string(topic).array(1).i32(index).i32(current_leader_epoch);
                // No topics are forgotten.
                out.i64(self.scan_offset).i64(log_start_offset).i32(SCAN_BYTES).array(0);
            }
            step => {
                let (latest, earliest) = (-1, -2);
                let replica_id =
                    if step == Step::FindLogEnd { DEBUGGING_CONSUMER } else { CONSUMER };
                out.begin(cx, &LIST_OFFSETS).i32(replica_id).i8(READ_UNCOMMITTED);
                out.array(1).string(topic).array(1).i32(index).i32(partition.leader_epoch());
                out.i64(if step == Step::FindLogStart { earliest } else { latest });
            }
        }
        Some(RecoveryRequest::default())
    }

    pub(crate) fn handle_response(
        &mut self,
        cx: &mut Context<'_>,
        producer: &mut Producer<'_>,
        request: &mut RecoveryRequest,
        response: Response<'_>,
    ) {
        let Some(id) = self.partition else { return };
        let Some(partition) = producer.partitions().get(id) else { return };
        match response {
            Response::Field(field) => self.handle_field(producer.id(), partition, request, field),
            Response::Complete(ErrorCode::None) => self.advance(cx, producer, id, request.offset),
            Response::Complete(ErrorCode::OffsetOutOfRange) if self.step == Step::Scan => {
                self.step = Step::FindLogStart
            }
            Response::Complete(ErrorCode::TopicAuthorizationFailed) => {
                self.partition = None;
                producer.resume_unverified(cx, id);
            }
            Response::Complete(error) => {
                self.partition = None;
                cx.topics.invalidate(partition.topic());
                cx.raise(partition.scope(), Cause::Refused(error));
                producer.postpone(id, cx.now() + RETRY_BACKOFF);
            }
            Response::Lost => {}
        }
    }

    /// Forgets the progress. It is valid only on one connection.
    pub(crate) fn handle_disconnect(&mut self) {
        self.partition = None;
    }

    fn handle_field(
        &mut self,
        producer_id: Option<i64>,
        partition: &Partition,
        request: &mut RecoveryRequest,
        field: &EventKind<'_>,
    ) {
        match *field {
            EventKind::I64(ListOffsetsPartitionResponse::offset, offset) => request.offset = offset,
            EventKind::I64(ProducerState::producer_id, id) => {
                request.is_own_producer = Some(id) == producer_id
            }
            EventKind::I32(ProducerState::producer_epoch, epoch) => {
                request.producer_epoch = epoch as i16
            }
            EventKind::I32(ProducerState::last_sequence, last) if request.is_own_producer => {
                self.found = partition.number_after(request.producer_epoch, last);
            }
            EventKind::Records(_, chunk) => {
                let mut bytes = chunk.bytes;
                while let Some(header) = self.scanner.next(&mut bytes) {
                    self.scan_offset = header.last_offset().saturating_add(1);
                    if Some(header.producer_id) == producer_id && header.base_sequence >= 0 {
                        let last =
                            header.base_sequence.wrapping_add(header.last_offset_delta) & i32::MAX;
                        self.found =
                            self.found.max(partition.number_after(header.producer_epoch, last));
                    }
                }
            }
            _ => {}
        }
    }

    /// Goes to the next step after a response without an error. `offset` is the result of ListOffsets.
    fn advance(
        &mut self,
        cx: &mut Context<'_>,
        producer: &mut Producer<'_>,
        id: PartitionId,
        offset: i64,
    ) {
        let Some(acknowledged) = producer.partitions().get(id).map(Partition::log_offset) else {
            return;
        };
        match self.step {
            Step::ConfirmLeader => {
                producer.observe_log_end(cx, id, offset);
                self.step = Step::DescribeProducers;
            }
            Step::DescribeProducers => self.step = Step::FindLogEnd,
            Step::FindLogEnd => (self.log_end, self.step) = (offset, Step::AwaitReplication),
            Step::AwaitReplication if offset < self.log_end => {
                producer.postpone(id, cx.now() + REPLICATION_POLL)
            }
            Step::AwaitReplication if self.found.is_none() && acknowledged < self.log_end => {
                (self.scan_offset, self.step) = (acknowledged, Step::Scan);
            }
            Step::FindLogStart => (self.scan_offset, self.step) = (offset, Step::Scan),
            Step::Scan if self.scan_offset < self.log_end => {}
            Step::AwaitReplication | Step::Scan => {
                self.partition = None;
                producer.resume(cx, id, self.found);
            }
        }
    }
}

/// Picks the batch headers out of records that arrive in chunks.
#[derive(Default)]
struct HeaderScanner {
    header: heapless::Vec<u8, BATCH_HEADER_LEN>,
    /// The number of bytes before the next header.
    skip: u32,
}

impl HeaderScanner {
    /// Consumes `bytes` up to the end of the next header, and returns it if it is complete.
    fn next(&mut self, bytes: &mut &[u8]) -> Option<BatchHeader> {
        self.skip -= bytes.split_off(..bytes.len().min(self.skip as usize))?.len() as u32;
        let missing = BATCH_HEADER_LEN - self.header.len();
        self.header.extend_from_slice(bytes.split_off(..bytes.len().min(missing))?).ok()?;
        let header = BatchHeader::read(self.header.first_chunk()?);
        self.header.clear();
        self.skip = (header.batch_length as u32).saturating_sub(COUNTED_HEADER_LEN);
        Some(header)
    }
}
