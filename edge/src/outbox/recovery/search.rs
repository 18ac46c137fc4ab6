//! Reads the log of one partition, if the answers of its leader do not settle a batch in doubt.

use crate::base::ids::NodeId;
use crate::base::time::Time;
use crate::connection::request::{Api, RequestWriter};
use crate::connection::response::Response;
use crate::context::Context;
use crate::outbox::checkpoint::Doubt;
use crate::outbox::checkpoint::findings::{
    Described, Findings, Listing, Question, Search, Verdict,
};
use crate::outbox::recovery::offsets::{self, CONSUMER, EARLIEST, READ_UNCOMMITTED};
use crate::outbox::recovery::scanner::Scanner;
use crate::outbox::recovery::subjects::Subjects;
use crate::outbox::stored_partition::StoredPartition;
use crate::producer::record::PartitionId;
use crate::status::cause::Cause;
use core::cmp::Ordering;
use core::ops::{ControlFlow, RangeInclusive};
use kafka_codec::api::fetch::{
    FetchPartition, FetchRequest, FetchResponse, FetchTopic, PartitionData,
};
use kafka_codec::api::list_offsets::ListOffsetsPartitionResponse;
use kafka_codec::pinned::StrBytes;
use kafka_codec::{ErrorCode, EventKind, compose};

/// The number of bytes that a scan fetches at once.
const SCAN_BYTES: i32 = 64 * 1024;

/// The time after which the store saves the progress of a scan again. It doubles, since a wake may end at any moment.
const SAVE_INTERVAL: RangeInclusive<u16> = 50..=1_000;
/// The average number of interrupted scans after which the list is asked for again. The offset stands in for a random number.
const SCANS_PER_LISTING: i64 = 5;

/// The time for which a scan waits for a quota after it has advanced. By default, a broker measures rates over 11 seconds.
///
/// A broker never serves a batch that exceeds the quota for that whole window. A scan that has not advanced on its connection does not
/// wait at all, since a device with short wakes would never reach the end of the wait.
const QUOTA_WAIT: Time = 30_000;

/// The number of records in a log from which only the last batch is confirmed, if the leader knows its time.
const MAX_CONFIRMING_SCAN: i64 = 10_000;

static FETCH: Api<FetchRequest<'_>, 4, 10> =
    Api::new().throttle(FetchResponse::throttle_time_ms.id());

/// The search through the log of a partition.
pub(super) struct LogSearch {
    id: PartitionId,
    step: Step,
    /// The offset at which the scan ends.
    scan_end: i64,
    scanner: Scanner,
    next_save_at: Time,
    save_interval: u16,
    /// The time from which a throttled response ends the scan.
    quota_deadline: Time,
}

/// The next request.
#[derive(Clone, Copy, PartialEq)]
enum Step {
    /// No request is needed, since the DescribeProducers response decides the verdict.
    Trust(Described),
    /// Ask for the offset at the time of the producer's last batch.
    FindLastBatch,
    Scan,
    /// If the batches to read were deleted, ask for the first one that is left.
    FindLogStart,
}

/// A request of a search in flight, and what its response has said so far.
pub(super) struct SearchRequest {
    /// The result of ListOffsets, or the offset that Fetch asks for.
    offset: i64,
    error: i16,
    /// `true` if a Fetch request has exceeded a quota.
    is_throttled: bool,
}

impl LogSearch {
    /// Prepares the search after an inquiry. `sees_unreplicated` is `true` if the end of the log includes records that are not
    /// replicated yet.
    pub(super) fn new(
        id: PartitionId,
        partition: StoredPartition<'_>,
        sees_unreplicated: bool,
    ) -> Self {
        let (start, search) = (partition.log_offset(), partition.search());
        let Findings { described, last_timestamp, log_end, .. } = partition.findings();
        // The records that the leader has described are then surely the stored ones, and replicated.
        let is_confirmed = |count: u32| {
            partition.doubt() != Doubt::Migrated
                && sees_unreplicated
                && log_end >= start.saturating_add(count.into())
        };
        let step = match described {
            Some(Described::Has(count @ 1..)) if !is_confirmed(count) => {
                let is_far =
                    log_end.saturating_sub(start) > MAX_CONFIRMING_SCAN && last_timestamp >= 0;
                if is_far { Step::FindLastBatch } else { Step::Scan }
            }
            Some(described) => Step::Trust(described),
            None => Step::Scan,
        };
        let mut scanner = Scanner::default();
        // A log that ends before the start was truncated or recreated, and can have the batch anywhere. A truncation goes
        // unnoticed if the log has grown past the start again, since the store has no leader epoch for that offset.
        (scanner.offset, scanner.has_hole) =
            (start, search.has_hole || (1..start).contains(&log_end));
        let scan_end = if search.end > 0 { search.end.min(log_end) } else { log_end };
        Self { id, step, scan_end, scanner, next_save_at: 0, save_interval: 0, quota_deadline: 0 }
    }

    /// Returns the partition, unless its recovery at the broker `node` has been overtaken.
    pub(super) fn partition<'p>(
        &self,
        subjects: &'p Subjects<'_, '_>,
        node: Option<NodeId>,
    ) -> Option<StoredPartition<'p>> {
        let is_pending = |partition: &StoredPartition<'_>| {
            partition.recovers_at() == node && partition.findings().question == Question::Log
        };
        subjects.get(self.id).filter(is_pending).filter(|_| node.is_some())
    }

    pub(super) fn write(
        &self,
        cx: &Context<'_>,
        subjects: &Subjects<'_, '_>,
        out: &mut RequestWriter<'_>,
    ) -> Option<SearchRequest> {
        let (partition, offset) = (subjects.get(self.id)?, self.scanner.offset);
        let timestamp = match self.step {
            Step::FindLastBatch => Some(partition.findings().last_timestamp),
            Step::FindLogStart => Some(EARLIEST),
            Step::Scan | Step::Trust(_) => None,
        };
        if let Some(timestamp) = timestamp {
            offsets::list(cx, subjects, &|id, _| id == self.id, CONSUMER, timestamp, out);
        } else {
            let partitions = [compose!(FetchPartition {
                partition: partition.index(),
                fetch_offset: offset,
                partition_max_bytes: SCAN_BYTES
            })];
            let topic = StrBytes(cx.topic_name(partition.topic()));
            let request = compose!(FetchRequest {
                max_bytes: SCAN_BYTES,
                isolation_level: READ_UNCOMMITTED,
                topics: [compose!(FetchTopic { topic, partitions })]
            });
            out.write(cx, &FETCH, request);
        }
        Some(SearchRequest { offset, error: 0, is_throttled: false })
    }

    /// Breaks once the search is over.
    pub(super) fn handle_response(
        &mut self,
        cx: &mut Context<'_>,
        subjects: &mut Subjects<'_, '_>,
        node: Option<NodeId>,
        request: &mut SearchRequest,
        response: Response<'_>,
    ) -> ControlFlow<()> {
        if !matches!(response, Response::Field(_)) {
            self.scanner.end_response(subjects, self.id);
        }
        if self.partition(subjects, node).is_none() {
            return ControlFlow::Continue(());
        }
        match (response, ErrorCode::from_code(request.error)) {
            (Response::Field(EventKind::Records(_, chunk)), _) => {
                self.scanner.scan(subjects, self.id, chunk.bytes);
                self.note_progress(cx, subjects);
                // The rest of the response may take longer than the device stays awake.
                if self.is_decided(subjects) {
                    return self.try_conclude(cx, subjects);
                }
            }
            (
                Response::Field(&EventKind::I16(
                    PartitionData::error_code | ListOffsetsPartitionResponse::error_code,
                    code,
                )),
                _,
            ) => request.error = code,
            (Response::Field(&EventKind::I64(ListOffsetsPartitionResponse::offset, offset)), _) => {
                request.offset = offset
            }
            (Response::Field(&EventKind::I32(FetchResponse::throttle_time_ms, 1..)), _) => {
                request.is_throttled = true
            }
            (Response::Field(_) | Response::Lost, _) => {}
            (Response::Complete(_), ErrorCode::None) => {
                return self.advance(cx, subjects, request);
            }
            (Response::Complete(_), ErrorCode::OffsetOutOfRange) if self.step == Step::Scan => {
                self.step = Step::FindLogStart
            }
            (Response::Complete(_), error) => {
                fail(cx, subjects, self.id, error);
                return ControlFlow::Break(());
            }
        }
        ControlFlow::Continue(())
    }

    /// Keeps the progress of a scan that has found nothing so far.
    fn note_progress(
        &mut self,
        cx: &mut Context<'_>,
        subjects: &mut Subjects<'_, '_>,
    ) -> Option<()> {
        let is_fruitless = |partition: &StoredPartition<'_>| {
            partition.findings().described.is_none() && self.scanner.count() == 0
        };
        let partition = subjects.get(self.id).filter(is_fruitless)?;
        if self.scanner.offset > partition.log_offset() {
            self.quota_deadline = cx.now() + QUOTA_WAIT;
        }
        // Now and then the list gets another chance, since it may have broken off by accident.
        let listing = match partition.search().listing {
            Listing::Lacking => Listing::Lacking,
            _ if self.scanner.offset % SCANS_PER_LISTING == 0 => Listing::Wanted,
            _ => Listing::Unfinished,
        };
        subjects.set_log_offset(self.id, self.scanner.offset);
        subjects.set_search(
            self.id,
            Search { end: self.scan_end, has_hole: self.scanner.has_hole, listing },
        );
        if cx.now() >= self.next_save_at {
            self.save_interval =
                (2 * self.save_interval).max(*SAVE_INTERVAL.start()).min(*SAVE_INTERVAL.end());
            self.next_save_at = cx.now() + Time::from(self.save_interval);
            subjects.save_search(cx, self.id);
        }
        Some(())
    }

    /// Returns `true` if no further batch in the log can change the result.
    fn is_decided(&self, subjects: &Subjects<'_, '_>) -> bool {
        let is_absent = self.scanner.offset >= self.scan_end && !self.scanner.has_hole;
        subjects.get(self.id).is_some_and(|partition| partition.doubt() == Doubt::Unacknowledged)
            && (is_absent || self.scanner.count() > 0)
    }

    /// Goes to the next step after a response without an error.
    fn advance(
        &mut self,
        cx: &mut Context<'_>,
        subjects: &mut Subjects<'_, '_>,
        request: &SearchRequest,
    ) -> ControlFlow<()> {
        let (scanner, offset) = (&mut self.scanner, request.offset);
        match core::mem::replace(&mut self.step, Step::Scan) {
            Step::FindLastBatch => {
                scanner.offset = offset.max(scanner.offset);
                return ControlFlow::Continue(());
            }
            Step::FindLogStart if offset > scanner.offset => {
                (scanner.offset, scanner.has_hole) = (offset, true)
            }
            Step::Scan if scanner.offset > offset => {}
            // Kafka leaves the records out of a throttled response, so the same offset is fetched again after the pause.
            Step::Scan if request.is_throttled && cx.now() < self.quota_deadline => {}
            // The rest of the log was truncated or compacted away, or the quota is too low to read it.
            _ => (scanner.offset, scanner.has_hole) = (self.scan_end, true),
        }
        self.try_conclude(cx, subjects)
    }

    /// Ends the search if it is complete, and breaks in that case.
    pub(super) fn try_conclude(
        &self,
        cx: &mut Context<'_>,
        subjects: &mut Subjects<'_, '_>,
    ) -> ControlFlow<()> {
        let Some(partition) = subjects.get(self.id) else {
            return ControlFlow::Break(());
        };
        let (findings, search, scanner) = (partition.findings(), partition.search(), &self.scanner);
        let (most, is_described) = match findings.described {
            Some(Described::Has(count)) => (count, true),
            _ => (partition.reserved(), false),
        };
        let (found, doubt) = (scanner.count(), partition.doubt());
        // A partition sends its next batch only after the store has the last acknowledgement.
        let has_last_batch = found > 0 && doubt == Doubt::Unacknowledged && !is_described;
        let verdict = match (self.step, found.cmp(&most)) {
            (Step::Trust(described), _) => described.into(),
            (_, Ordering::Greater) => Verdict::Foreign,
            (_, Ordering::Equal) => scanner.verdict(doubt, true),
            _ if has_last_batch => scanner.verdict(doubt, true),
            _ if scanner.offset < self.scan_end => return ControlFlow::Continue(()),
            _ if scanner.has_hole
                && findings.skips_listing
                && search.listing != Listing::Lacking =>
            {
                // Only the leader's list can still tell.
                subjects.set_search(self.id, Search { listing: Listing::Wanted, ..search });
                subjects.set_findings(self.id, Findings::default());
                return ControlFlow::Break(());
            }
            _ => scanner.verdict(doubt, !scanner.has_hole && !is_described),
        };
        subjects.handle_verdict(cx, self.id, verdict);
        ControlFlow::Break(())
    }
}

/// Ends the recovery of a partition after an error. It is repeated, unless the client may not read the topic.
pub(super) fn fail(
    cx: &mut Context<'_>,
    subjects: &mut Subjects<'_, '_>,
    id: PartitionId,
    error: ErrorCode,
) {
    let Some(partition) = subjects.get(id) else { return };
    if error == ErrorCode::TopicAuthorizationFailed {
        return subjects.handle_verdict(cx, id, Verdict::UNKNOWN);
    }
    cx.topics.invalidate(partition.topic());
    cx.raise(partition.scope(), Cause::Refused(error));
    subjects.set_findings(id, Findings::default());
    subjects.back_off(cx, id);
}
