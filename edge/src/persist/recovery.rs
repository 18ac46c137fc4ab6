//! Finds out which of the producer's records a leader has.
//!
//! A broker forgets producers, and then stores a batch twice, without an error. So a batch in doubt is sent again only after
//! the requests in [`Step`]. A partition's first batch only needs the offset from which a later search begins.

use crate::base::ids::NodeId;
use crate::base::time::Time;
use crate::connection::request::{Api, RequestWriter};
use crate::connection::response::Response;
use crate::context::Context;
use crate::persist::scanner::Scanner;
use crate::producer::Producer;
use crate::producer::checkpoint::{Doubt, Listing, Search, Verdict};
use crate::producer::identity::ProducerEpoch;
use crate::producer::partition::Partition;
use crate::producer::record::PartitionId;
use crate::status::cause::Cause;
use core::cmp::Ordering;
use core::ops::RangeInclusive;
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

/// The time after which the store saves the progress of a scan again. It doubles, since a wake may end at any moment.
const SAVE_INTERVAL: RangeInclusive<u16> = 50..=1_000;
/// The number of producers from which their list may not arrive within a short wake. It then has 1 KB.
const LONG_LISTING: u16 = 25;
/// The average number of interrupted scans after which the list is asked for again. The offset stands in for a random number.
const SCANS_PER_LISTING: i64 = 5;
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
    /// Tells the recoveries on a connection apart, since one can end while its requests are in flight.
    serial: u8,
    /// The next request to send.
    step: Step,
    /// `true` if the log is read without asking for the list of producers.
    skips_listing: bool,
    /// The result of DescribeProducers, if it lists the producer.
    described: Option<Verdict>,
    /// The time of the producer's last batch, or -1.
    last_timestamp: i64,
    log_end: i64,
    /// `true` if `log_end` includes the records that are not replicated yet.
    sees_unreplicated: bool,
    /// The offset at which the scan ends.
    scan_end: i64,
    scanner: Scanner,
    next_save_at: Time,
    save_interval: u16,
}

/// The requests, in their usual order. A broker serves them in order, so the first four are pipelined.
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
    /// If no batch is in doubt, only ask for the high watermark.
    Locate,
}

/// A request of the recovery in flight, and what its response has said so far.
#[derive(Default)]
pub(crate) struct RecoveryRequest {
    serial: u8,
    step: Step,
    /// The number of producers that DescribeProducers has listed.
    listed: u16,
    /// The result of ListOffsets, or the offset that Fetch asks for.
    offset: i64,
    /// `true` if DescribeProducers is at this client's producer id.
    is_own_producer: bool,
    producer_epoch: i16,
}

impl RecoveryRequest {
    /// Returns `true` if the next request of the recovery does not depend on the response.
    pub(crate) fn allows_pipelining(&self) -> bool {
        matches!(self.step, Step::ConfirmLeader | Step::DescribeProducers | Step::FindLogEnd)
    }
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
                serial: self.serial.wrapping_add(1),
                step: if partition.doubt() == Doubt::None {
                    Step::Locate
                } else {
                    Step::ConfirmLeader
                },
                sees_unreplicated: out.supports(ApiKey::LIST_OFFSETS, KAFKA_2_8_LIST_OFFSETS),
                ..Self::default()
            };
            self.skips_listing = match partition.search().listing {
                Listing::Wanted => false,
                Listing::Interrupted => self.sees_unreplicated && partition.doubt() == Doubt::Sent,
                Listing::Lacking => true,
            };
        }
        let id = self.partition?;
        let partition = partitions.get(id).filter(|known| known.retry_at() <= cx.now())?;
        let (topic, index) = (StrBytes(cx.topic_name(partition.topic())), partition.index());
        match self.step {
            Step::ConfirmLeader if out.version(&DESCRIBE_PRODUCERS).is_none() => {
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
            }
        }
        let (serial, step, offset) = (self.serial, self.step, self.scanner.offset);
        self.step = match step {
            Step::ConfirmLeader if !self.skips_listing => Step::DescribeProducers,
            Step::ConfirmLeader | Step::DescribeProducers => Step::FindLogEnd,
            Step::FindLogEnd => Step::AwaitReplication,
            step => step,
        };
        Some(RecoveryRequest { serial, step, offset, ..RecoveryRequest::default() })
    }

    pub(crate) fn handle_response(
        &mut self,
        cx: &mut Context<'_>,
        producer: &mut Producer<'_>,
        request: &mut RecoveryRequest,
        response: Response<'_>,
    ) {
        let Some(id) = self.partition.filter(|_| request.serial == self.serial) else { return };
        if !matches!(response, Response::Field(_)) {
            self.scanner.end_response(producer, id);
        }
        let Some(partition) = self.pending(producer) else { return };
        match response {
            Response::Field(EventKind::Records(_, chunk)) => {
                self.scanner.scan(producer, id, chunk.bytes);
                self.note_progress(cx, producer, id);
                // The rest of the response may take longer than the device stays awake.
                if let Some(verdict) = self.early_verdict(producer, id) {
                    self.partition = None;
                    producer.handle_verdict(cx, id, verdict);
                }
            }
            Response::Field(EventKind::I32(ProducerState::coordinator_epoch, _)) => {
                request.listed = request.listed.saturating_add(1);
                if request.listed == LONG_LISTING {
                    set_listing(cx, producer, id, Listing::Interrupted);
                }
            }
            Response::Field(field) => {
                self.handle_field(producer.producer_of(partition), partition, request, field)
            }
            Response::Complete(ErrorCode::None) => {
                if let Some(verdict) = self.advance(cx, producer, id, request) {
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

    /// Forgets what the leader has said. The checkpoint keeps the progress of a scan.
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
        producer.handle_verdict(cx, id, Verdict::UNKNOWN);
    }

    /// Keeps the progress of a scan that has found nothing so far.
    fn note_progress(
        &mut self,
        cx: &mut Context<'_>,
        producer: &mut Producer<'_>,
        id: PartitionId,
    ) -> Option<()> {
        let search = producer
            .partitions()
            .get(id)
            .filter(|_| self.described.is_none() && self.scanner.count() == 0)?
            .search();
        // Now and then the list gets another chance, since it may have broken off by accident.
        let listing = match search.listing {
            Listing::Lacking => Listing::Lacking,
            _ if self.scanner.offset % SCANS_PER_LISTING == 0 => Listing::Wanted,
            _ => Listing::Interrupted,
        };
        producer.set_search(
            id,
            self.scanner.offset,
            Search { end: self.scan_end, has_hole: self.scanner.has_hole, listing },
        );
        if cx.now() >= self.next_save_at {
            self.save_interval =
                (2 * self.save_interval).max(*SAVE_INTERVAL.start()).min(*SAVE_INTERVAL.end());
            self.next_save_at = cx.now() + Time::from(self.save_interval);
            producer.save_search(cx, id);
        }
        Some(())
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
        request: &RecoveryRequest,
    ) -> Option<Verdict> {
        let (partition, offset) = (producer.partitions().get(id)?, request.offset);
        match request.step {
            Step::Locate => {
                producer.observe_log_end(id, offset);
                return Some(Verdict::Has { count: 0, is_exact: true });
            }
            Step::ConfirmLeader => {}
            Step::DescribeProducers => {
                let listing =
                    if self.described.is_some() { Listing::Wanted } else { Listing::Lacking };
                let search = Search { listing, ..partition.search() };
                producer.set_search(id, partition.log_offset(), search);
            }
            Step::FindLogEnd => self.log_end = offset,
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
                (self.scanner.offset, self.scanner.has_hole) = (self.scan_end, true);
                return self.end_scan(partition);
            }
        }
        None
    }

    /// Returns the result if it needs no search.
    fn begin_scan(&mut self, partition: &Partition) -> Option<Verdict> {
        let (start, search) = (partition.log_offset(), partition.search());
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
        (self.scanner.offset, self.scanner.has_hole) =
            (start, search.has_hole || (1..start).contains(&self.log_end));
        self.scan_end = if search.end > 0 { search.end.min(self.log_end) } else { self.log_end };
        self.end_scan(partition)
    }

    /// Returns `true` if the `count` records that the leader has described are surely the stored ones, and replicated.
    fn is_confirmed(&self, partition: &Partition, count: u32) -> bool {
        partition.doubt() != Doubt::Migrated
            && self.sees_unreplicated
            && self.log_end >= partition.log_offset().saturating_add(count.into())
    }

    /// Returns the result if no further batch in the log can change it.
    fn early_verdict(&mut self, producer: &Producer<'_>, id: PartitionId) -> Option<Verdict> {
        let partition =
            producer.partitions().get(id).filter(|known| known.doubt() == Doubt::Sent)?;
        let is_absent = self.scanner.offset >= self.scan_end && !self.scanner.has_hole;
        (is_absent || self.scanner.count() > 0).then(|| self.end_scan(partition))?
    }

    /// Returns the result if the search is complete.
    fn end_scan(&mut self, partition: &Partition) -> Option<Verdict> {
        let (most, is_described) = match self.described {
            Some(Verdict::Has { count, .. }) => (count, true),
            _ => (partition.reserved(), false),
        };
        let (found, doubt) = (self.scanner.count(), partition.doubt());
        // A partition sends its next batch only after the store has the last acknowledgement.
        let has_last_batch = found > 0 && doubt == Doubt::Sent && !is_described;
        match found.cmp(&most) {
            Ordering::Greater => Some(Verdict::Foreign),
            Ordering::Equal => Some(self.scanner.verdict(doubt, true)),
            Ordering::Less if has_last_batch => Some(self.scanner.verdict(doubt, true)),
            Ordering::Less if self.scanner.offset < self.scan_end => None,
            Ordering::Less
                if self.scanner.has_hole
                    && self.skips_listing
                    && partition.search().listing != Listing::Lacking =>
            {
                // Only the leader's list can still tell.
                (self.step, self.skips_listing) = (Step::ConfirmLeader, false);
                None
            }
            Ordering::Less => {
                Some(self.scanner.verdict(doubt, !self.scanner.has_hole && !is_described))
            }
        }
    }
}

/// Has the store save the state of the list of producers.
fn set_listing(
    cx: &mut Context<'_>,
    producer: &mut Producer<'_>,
    id: PartitionId,
    listing: Listing,
) {
    let Some(partition) = producer.partitions().get(id) else { return };
    producer.set_search(id, partition.log_offset(), Search { listing, ..partition.search() });
    producer.save_search(cx, id);
}
