//! The position in a partition, and the steps that find it and check that it is still one in the same log.
//!
//! A topic that was recreated has another id. A log can only be truncated by a new leader, which has another epoch, and tells
//! where the earlier ones end (KIP-320).

use crate::base::wakers::Interest;
use crate::cluster::topics::TopicTag;
use crate::consumer::lineage::Lineage;
use crate::consumer::offset::{Bookmark, Offset};
use crate::consumer::partition::{AssignedPartition, Kind};
use crate::consumer::subscription::StartAt;
use crate::context::Context;
use crate::status::cause::Cause;
use crate::status::problems::Scope;
use kafka_codec::ErrorCode;

#[derive(Clone, Copy)]
pub(super) struct Position {
    phase: Phase,
    /// The log to which the offsets belong.
    lineage: Lineage,
}

#[derive(Clone, Copy)]
enum Phase {
    /// OffsetFetch asks for the group's offset. If there is none, the partition begins at the target.
    AwaitingGroupOffset(Target),
    /// ListOffsets asks for an end of the log. For an offset or a time, that is the newest end, so that no record can arrive unseen
    /// after the search.
    Locating(Target),
    /// ListOffsets asks whether a record has the target's time, or a later one. If none has, reading begins at the end of the log,
    /// unless a failure has made that unknown again.
    SearchingTime(Target, Option<Offset>),
    Reading(Cursor),
}

/// A position whose offset is not known yet.
#[derive(Clone, Copy)]
#[repr(Rust, packed(4))]
struct Target {
    start: StartAt,
    /// `true` if the program has moved there, and `false` if the partition starts there.
    is_seek: bool,
}

#[derive(Clone, Copy)]
#[repr(Rust, packed(4))]
struct Cursor {
    /// The offset of the next record for the program.
    next: i64,
    /// The offset after the batches that have arrived.
    fetched: i64,
    /// The offset up to which a broker has last said that there are committed records.
    end: Option<Offset>,
    /// `true` if the client has kept fetching since then.
    has_current_end: bool,
    check: Option<RangeCheck>,
}

/// The question that ListOffsets answers after a broker has called the position out of range.
#[derive(Clone, Copy)]
enum RangeCheck {
    IsAfterEnd,
    IsBeforeStart,
}

impl Position {
    pub(super) fn new(start: StartAt) -> Self {
        Self { phase: Phase::Locating(Target { start, is_seek: false }), lineage: Lineage::UNKNOWN }
    }

    fn cursor(&self) -> Option<&Cursor> {
        if let Phase::Reading(cursor) = &self.phase { Some(cursor) } else { None }
    }

    fn target(&self) -> Option<Target> {
        match self.phase {
            Phase::AwaitingGroupOffset(target)
            | Phase::Locating(target)
            | Phase::SearchingTime(target, _) => Some(target),
            Phase::Reading(_) => None,
        }
    }

    /// Calls `change` if the offset is known.
    fn update(&mut self, change: impl FnOnce(&mut Cursor)) {
        if let Phase::Reading(cursor) = &mut self.phase {
            change(cursor);
        }
    }
}

/// The position, and the moves of the program.
impl AssignedPartition {
    /// Returns the offset of the next record for the program, once it is known.
    pub(crate) fn position(&self) -> Option<i64> {
        self.position.cursor().map(|cursor| cursor.next)
    }

    pub(in crate::consumer) fn bookmark(&self) -> Bookmark {
        match self.position.target() {
            Some(target) => Bookmark::of(target.start),
            None => Bookmark::Offset(self.position().unwrap_or(0)),
        }
    }

    pub(crate) fn lineage(&self) -> Lineage {
        self.position.lineage
    }

    /// Returns `true` until the offset of the program's seek is known.
    pub(crate) fn is_seeking(&self) -> bool {
        self.position.target().is_some_and(|target| target.is_seek)
    }

    pub(crate) fn awaits_group_offset(&self) -> bool {
        matches!(self.position.phase, Phase::AwaitingGroupOffset(_)) && !self.is_revoked()
    }

    /// Asks the group for its offset, before anything else. The partition must be new.
    pub(crate) fn await_group_offset(&mut self, start: StartAt) {
        self.position.phase = Phase::AwaitingGroupOffset(Target { start, is_seek: false });
    }

    /// Begins at the partition's start, since the group has no offset.
    pub(crate) fn begin_without_commit(&mut self) {
        if let Phase::AwaitingGroupOffset(target) = self.position.phase {
            self.position.phase = Phase::Locating(target);
        }
    }

    /// Continues at what the store or the group has. `start` is that of the subscription.
    pub(crate) fn resume(&mut self, committed: i64, lineage: Lineage, start: StartAt) {
        let bookmark = Bookmark::decode(committed);
        self.move_to(bookmark, start);
        self.position.lineage = lineage;
        self.commit.restore(bookmark);
    }

    /// Continues at another record. The caller drops the topic's buffered records.
    pub(crate) fn seek(&mut self, start: StartAt) {
        self.position.phase = Phase::Locating(Target { start, is_seek: true });
        self.forget_corruptions();
    }

    /// Continues at an offset that was valid before. The caller drops the topic's buffered records.
    pub(crate) fn rewind(&mut self, offset: i64) {
        self.read_from(offset);
        self.leave_request();
    }

    /// Notes that the program has had all of the record at `offset`.
    pub(crate) fn pass_record(&mut self, offset: i64) {
        self.position.update(|cursor| cursor.next = offset.saturating_add(1));
    }

    /// Moves past batches without records for the program, such as transaction markers. It must have taken all before them.
    pub(crate) fn pass_skipped(&mut self) {
        self.position.update(|cursor| cursor.next = cursor.next.max(cursor.fetched));
    }

    fn move_to(&mut self, bookmark: Bookmark, start: StartAt) {
        let start = match bookmark {
            Bookmark::Offset(offset) => return self.read_from(offset),
            Bookmark::Newest => StartAt::Newest,
            Bookmark::Oldest => StartAt::Oldest,
            Bookmark::SubscriptionStart => start,
        };
        self.position.phase = Phase::Locating(Target { start, is_seek: false });
    }

    fn read_from(&mut self, next: i64) {
        self.prepare_move(next);
        let cursor = Cursor { next, fetched: next, end: None, has_current_end: false, check: None };
        self.position.phase = Phase::Reading(cursor);
    }
}

/// The batches that have arrived, and the end of the log.
impl AssignedPartition {
    /// Returns the offset to fetch next, once it is known.
    pub(crate) fn fetch_offset(&self) -> Option<i64> {
        self.position.cursor().map(|cursor| cursor.next.max(cursor.fetched))
    }

    /// Returns `true` if the record at `offset` has arrived.
    pub(crate) fn has_fetched(&self, offset: i64) -> bool {
        self.position.cursor().is_some_and(|cursor| cursor.fetched > offset)
    }

    /// Notes that the batches before the offset `end` have arrived.
    pub(crate) fn handle_fetched(&mut self, end: i64) {
        self.position.update(|cursor| cursor.fetched = end.max(cursor.fetched));
        self.set_had_turn(true);
    }

    /// Fetches the batches from `offset` on again. A request in flight may have asked for those after them.
    pub(crate) fn refetch(&mut self, offset: i64) {
        self.position.update(|cursor| cursor.fetched = offset.max(0).min(cursor.fetched));
        self.leave_request();
    }

    /// Gives the program the records of a corrupt batch again, also if it restarts now.
    pub(crate) fn repeat_batch(&mut self) {
        self.position.update(|cursor| cursor.next = cursor.fetched);
        self.request_commit();
    }

    /// Returns the end of the log, as a broker has last named it.
    pub(crate) fn end(&self) -> Option<i64> {
        match self.position.phase {
            Phase::Reading(Cursor { end, .. }) | Phase::SearchingTime(_, end) => Some(end?.get()),
            _ => None,
        }
    }

    /// Returns the end of the log if the client has kept fetching since it was named.
    pub(crate) fn current_end(&self) -> Option<i64> {
        self.position.cursor().filter(|cursor| cursor.has_current_end).and(self.end())
    }

    /// Returns `true` if all batches up to the end of the log have arrived.
    pub(crate) fn is_at_end(&self) -> bool {
        self.current_end().is_some_and(|end| self.fetch_offset() >= Some(end))
            && self.next_request() == Kind::Fetch
    }

    pub(crate) fn set_end(&mut self, end: i64) {
        self.position
            .update(|cursor| (cursor.end, cursor.has_current_end) = (Offset::new(end), true));
    }

    /// Treats the fetch offset as the end of the log, since compaction can remove all batches before the real one.
    pub(crate) fn lower_end(&mut self) {
        let offset = self.fetch_offset().and_then(Offset::new);
        self.position.update(|cursor| cursor.end = cursor.end.and(offset));
    }

    /// Notes that the client has stopped fetching.
    pub(crate) fn expire_end(&mut self) {
        self.position.update(|cursor| cursor.has_current_end = false);
    }

    pub(crate) fn forget_end(&mut self) {
        if let Phase::Reading(Cursor { end, .. }) | Phase::SearchingTime(_, end) =
            &mut self.position.phase
        {
            *end = None;
        }
    }
}

/// The lookups, and changes of the log. A function that returns a number of records has found a gap, of which the program has to
/// learn. The number is 0 if it is not known.
impl AssignedPartition {
    pub(in crate::consumer) fn next_request(&self) -> Kind {
        if self.needs_validation() {
            Kind::OffsetForLeaderEpoch
        } else if self.timestamp_to_list().is_some() {
            Kind::ListOffsets
        } else {
            Kind::Fetch
        }
    }

    /// Returns the timestamp for ListOffsets, if that has to come before the next Fetch.
    pub(crate) fn timestamp_to_list(&self) -> Option<i64> {
        let end = match self.position.phase {
            Phase::AwaitingGroupOffset(_) | Phase::Reading(Cursor { check: None, .. }) => {
                return None;
            }
            Phase::SearchingTime(Target { start: StartAt::Time(time), .. }, _) => {
                return Some(time);
            }
            Phase::Locating(Target { start: StartAt::Oldest, .. })
            | Phase::Reading(Cursor { check: Some(RangeCheck::IsBeforeStart), .. }) => {
                Bookmark::Oldest
            }
            _ => Bookmark::Newest,
        };
        Some(end.encode())
    }

    /// Returns `true` if a negative offset in a ListOffsets response is an answer: no record is as late as the time.
    pub(crate) fn is_searching_time(&self) -> bool {
        matches!(self.position.phase, Phase::SearchingTime(..))
    }

    /// Finds out why a broker has called the position out of range.
    pub(super) fn check_range(&mut self) {
        self.position.update(|cursor| cursor.check = Some(RangeCheck::IsAfterEnd));
    }

    /// Takes the offset of a ListOffsets response.
    pub(crate) fn handle_listed_offset(
        &mut self,
        cx: &mut Context<'_>,
        offset: i64,
    ) -> Option<u64> {
        let (current, mut missed) = (self.fetch_offset().unwrap_or(0), None);
        match &mut self.position.phase {
            Phase::Reading(Cursor { check: check @ Some(RangeCheck::IsAfterEnd), .. }) => {
                if offset < current {
                    // Neither a topic id nor an epoch has told where the logs part. The program gets all records that there are.
                    return self.handle_other_log(cx, Bookmark::Oldest, Cause::LogTruncated);
                }
                *check = Some(RangeCheck::IsBeforeStart);
                return None;
            }
            // If the position is not before the start either, the broker was mistaken.
            Phase::Reading(_) => {
                missed = (offset > current).then(|| offset.abs_diff(current));
                self.read_from(offset.max(current));
            }
            &mut Phase::Locating(target @ Target { start: StartAt::Time(_), .. }) => {
                self.position.phase = Phase::SearchingTime(target, Offset::new(offset));
                return None;
            }
            &mut Phase::Locating(Target { start: StartAt::Offset(start), .. }) => {
                if start > offset {
                    let cause = Cause::Refused(ErrorCode::OffsetOutOfRange);
                    cx.raise(Scope::Decode(self.topic, self.index), cause);
                }
                self.read_from(start.min(offset));
            }
            &mut Phase::SearchingTime(target, end) if offset < 0 => match end {
                Some(end) => self.read_from(end.get()),
                None => self.position.phase = Phase::Locating(target),
            },
            _ => self.read_from(offset),
        }
        self.request_commit();
        cx.wake(Interest::Progress);
        cx.wake(Interest::Store);
        missed
    }

    /// Returns `true` if the leader has changed since the position was valid, so that the log may have been truncated.
    fn needs_validation(&self) -> bool {
        let (valid, current) = (self.lineage().leader_epoch, self.leader_epoch());
        // With the same topic id, a lower epoch is only stale metadata. Without ids, it shows that the topic was recreated.
        let has_changed =
            current > valid || current < valid && self.lineage().topic == TopicTag::NONE;
        has_changed && valid >= 0 && current >= 0 && self.fetch_offset() > Some(0)
    }

    /// Notes that the position is valid with the current leader.
    pub(crate) fn confirm_epoch(&mut self) {
        let keeps_higher = self.lineage().topic != TopicTag::NONE && self.fetch_offset() > Some(0);
        if self.leader_epoch() > self.lineage().leader_epoch || !keeps_higher {
            self.position.lineage.leader_epoch = self.leader_epoch();
        }
    }

    /// Takes the offset up to which the leader's log is the one that was read. It is negative if the leader does not know that.
    pub(crate) fn handle_epoch_end(&mut self, cx: &mut Context<'_>, end: i64) -> Option<u64> {
        if self.leader_epoch() < self.lineage().leader_epoch {
            return self.handle_other_log(cx, Bookmark::Offset(0), Cause::TopicRecreated);
        } else if end >= 0 && Some(end) < self.position() {
            return self.handle_other_log(cx, Bookmark::Offset(end), Cause::LogTruncated);
        }
        self.confirm_epoch();
        if end >= 0 {
            self.refetch(end);
        }
        None
    }

    /// Notes the tag of the topic's id. Returns `true` if the position was in a topic with another one.
    pub(crate) fn retag(&mut self, tag: TopicTag) -> bool {
        let old = core::mem::replace(&mut self.position.lineage.topic, tag);
        old != tag
            && old != TopicTag::NONE
            && !matches!(self.position.phase, Phase::AwaitingGroupOffset(_))
    }

    /// Goes back, since the records from `bookmark` on were replaced.
    pub(in crate::consumer) fn handle_other_log(
        &mut self,
        cx: &mut Context<'_>,
        bookmark: Bookmark,
        cause: Cause,
    ) -> Option<u64> {
        self.restart(bookmark);
        cx.raise(Scope::Decode(self.topic, self.index), cause);
        cx.wake(Interest::Store);
        cx.wake(Interest::Network);
        Some(0)
    }

    /// Notes that the topic lacks the partition. If it has no offset yet, all records that it gets later are new.
    pub(crate) fn handle_missing(&mut self) {
        if matches!(self.bookmark(), Bookmark::Newest | Bookmark::SubscriptionStart) {
            self.restart(Bookmark::Oldest);
        }
    }

    /// Begins again in the current leader's log.
    fn restart(&mut self, bookmark: Bookmark) {
        self.void_commit(bookmark);
        self.move_to(bookmark, StartAt::Oldest);
        self.leave_request();
        self.position.lineage.leader_epoch = self.leader_epoch();
    }
}
