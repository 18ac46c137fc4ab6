//! Moves the position as the program reads and seeks, and as batches arrive.

use crate::consumer::lineage::Lineage;
use crate::consumer::offset::{Bookmark, Offset};
use crate::consumer::partition::position::{Cursor, Phase, Target};
use crate::consumer::partition::{AssignedPartition, Kind};
use crate::consumer::start::StartAt;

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

    pub(super) fn move_to(&mut self, bookmark: Bookmark, start: StartAt) {
        let start = match bookmark {
            Bookmark::Offset(offset) => return self.read_from(offset),
            Bookmark::Newest => StartAt::Newest,
            Bookmark::Oldest => StartAt::Oldest,
            Bookmark::SubscriptionStart => start,
        };
        self.position.phase = Phase::Locating(Target { start, is_seek: false });
    }

    pub(super) fn read_from(&mut self, next: i64) {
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

    /// Returns to `offset`, since the records from there on were in a corrupt batch.
    pub(crate) fn repeat_from(&mut self, offset: i64) {
        self.position.update(|cursor| cursor.next = offset.min(cursor.next));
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
