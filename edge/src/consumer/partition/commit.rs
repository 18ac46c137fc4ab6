//! The offset that the store or the group has for a partition, and the one that it should get.

use crate::base::ids::ValueKey;
use crate::base::time::Time;
use crate::base::wakers::Interest;
use crate::consumer::offset::{Bookmark, Offset};
use crate::consumer::partition::{AssignedPartition, Commits};
use crate::context::Context;
use crate::status::cause::Cause;
use crate::status::problems::Scope;
use kafka_codec::ErrorCode;

/// The number of refused commits after which a revoked partition is given up, so that the rebalance can end.
const FINAL_COMMIT_ATTEMPTS: u8 = 6;

#[derive(Clone, Copy, Default)]
#[repr(Rust, packed(4))]
pub(super) struct Commit {
    /// With manual commits, this is the offset to commit: the one that the program has last named, or else the one at which reading
    /// began. With automatic ones, it is that of the oldest record that a follower holds, which no commit passes.
    limit: Option<Offset>,
    /// The offset after the last record that the program got, or the position after a seek or a step back.
    polled_end: Option<Offset>,
    /// The encoded [`Bookmark`] that the store or the group has.
    committed: Option<Offset>,
    /// The encoded [`Bookmark`] that is on its way there.
    committing: Option<Offset>,
    /// The earliest time at which the client commits again by itself: after a refusal, or after an automatic commit to a store.
    next_at: Time,
    /// The key of the offset in a store.
    key: Option<ValueKey>,
    /// `true` if a commit is due.
    is_wanted: bool,
    /// The number of consecutive commits that the group has refused.
    failures: u8,
}

impl Commit {
    /// Notes what the store or the group has.
    pub(super) fn restore(&mut self, bookmark: Bookmark) {
        self.committed = Offset::new(bookmark.encode());
    }

    /// Returns `true` if a restart would continue at `bookmark`. A start at the newest record is worth a commit only as an offset.
    fn has(&self, bookmark: Bookmark) -> bool {
        self.committed.map_or(Bookmark::Newest.encode(), Offset::get) == bookmark.encode()
    }
}

/// The program's progress.
impl AssignedPartition {
    /// Returns the offset that the store or the group has, if it has one.
    pub(crate) fn committed(&self) -> Option<i64> {
        Bookmark::decode(self.commit.committed?.get()).offset()
    }

    pub(crate) fn commit_limit(&self) -> Option<i64> {
        self.commit.limit.map(Offset::get)
    }

    /// Sets the offset that the program commits, or that of the oldest record that a follower holds.
    pub(crate) fn set_commit_limit(&mut self, offset: Option<i64>) {
        self.commit.limit = offset.and_then(Offset::new);
    }

    pub(crate) fn lower_commit_limit(&mut self, offset: i64) {
        self.set_commit_limit(Some(self.commit_limit().map_or(offset, |limit| limit.min(offset))));
    }

    /// Notes that the program has got the record at `offset`, or its beginning.
    pub(crate) fn handle_polled(&mut self, offset: i64) {
        self.commit.polled_end = Offset::new(offset.saturating_add(1));
    }

    fn polled_end(&self) -> Option<i64> {
        self.commit.polled_end.map(Offset::get)
    }

    /// Notes that the position is about to become `offset`. A manual commit does not follow it by itself.
    pub(super) fn prepare_move(&mut self, offset: i64) {
        if self.is_seeking() || self.polled_end() > Some(offset) {
            self.commit.polled_end = Offset::new(offset);
        }
        if self.commits() == Commits::Manual {
            self.commit.limit = self.commit.limit.or(Offset::new(offset));
        }
    }

    /// Notes that what was committed belongs to another log, which parts from the current one at `bookmark`.
    pub(super) fn void_commit(&mut self, bookmark: Bookmark) {
        if self.commits() == Commits::Manual && self.commit_limit() >= bookmark.offset() {
            self.commit.limit = None;
        }
        (self.commit.committed, self.commit.committing, self.commit.is_wanted) = (None, None, true);
    }

    /// Returns what a commit saves. After a restart, the program gets each record again that it has not processed.
    fn bookmark_to_commit(&self) -> Bookmark {
        match (self.commit_limit(), self.bookmark()) {
            (Some(limit), _) if self.commits() == Commits::Manual => Bookmark::Offset(limit),
            // The target is not stored. Until it is an offset, a restart goes back to the last commit, and skips nothing.
            _ if self.is_seeking() => self.committed().map_or(Bookmark::Oldest, Bookmark::Offset),
            // After a corrupt batch, the position goes back.
            (Some(limit), Bookmark::Offset(position)) => Bookmark::Offset(limit.min(position)),
            (_, position) => position,
        }
    }

    /// Returns `true` if a follower works on a record.
    pub(super) fn has_held_record(&self) -> bool {
        self.bookmark_to_commit() != self.bookmark() && !self.is_seeking()
    }

    /// Returns `true` if there is an offset to commit, and the store or the group may have another one.
    pub(crate) fn needs_commit(&self) -> bool {
        let offset = self.bookmark_to_commit().offset();
        offset.is_some() && (offset != self.committed() || offset != self.committing().or(offset))
    }

    /// Returns `true` if the program has got a record, or skipped one by a seek, that a restart would bring again.
    pub(crate) fn has_uncommitted_records(&self) -> bool {
        self.polled_end() > self.committed()
    }

    /// Returns `true` if a seek or a commit has not taken effect in the store or the group yet.
    pub(crate) fn has_uncommitted_move(&self) -> bool {
        let is_before_commit = self.polled_end().is_some()
            && self.position() < self.committed()
            && !self.has_unfinished_record();
        self.is_seeking() || is_before_commit || self.committed().is_some() && self.needs_commit()
    }

    /// Returns `true` if the position stays at a long record until its end. A commit can include that record earlier.
    fn has_unfinished_record(&self) -> bool {
        self.polled_end() > self.position()
    }

    /// Returns `true` if the program would lose nothing with the partition: no record, no seek, and no rest of a long record.
    pub(super) fn has_nothing_to_lose(&self) -> bool {
        !self.has_uncommitted_records()
            && !self.has_uncommitted_move()
            && !self.has_unfinished_record()
    }

    /// Returns `true` if all polled records are before `offset`, and all records before it are committed.
    pub(crate) fn is_redundant_commit(&self, offset: i64) -> bool {
        (self.polled_end()..=self.committed()).contains(&Some(offset))
    }

    /// Makes a commit due. Returns `false` if it was already.
    pub(crate) fn request_commit(&mut self) -> bool {
        !core::mem::replace(&mut self.commit.is_wanted, true)
    }

    /// Returns the number that is being committed. For the group, it is always an offset.
    pub(crate) fn committing(&self) -> Option<i64> {
        self.commit.committing.map(Offset::get)
    }
}

/// Commits to a store.
impl AssignedPartition {
    pub(crate) fn key(&self) -> Option<ValueKey> {
        self.commit.key
    }

    pub(crate) fn set_key(&mut self, key: Option<ValueKey>) {
        self.commit.key = key;
    }

    /// Makes a commit due if there is progress, unless the last one was less than `interval` ago.
    pub(crate) fn auto_commit_to_store(&mut self, cx: &mut Context<'_>, interval: Time) {
        if cx.now() >= self.commit.next_at && !self.commit.has(self.bookmark_to_commit()) {
            (self.commit.is_wanted, self.commit.next_at) = (true, cx.now() + interval);
            cx.wake(Interest::Store);
        }
    }

    /// Has the position saved. Returns `true` once the store has it, and is not saving the partition.
    pub(crate) fn poll_saved(&mut self) -> bool {
        self.commit.is_wanted |= !self.commit.has(self.bookmark());
        !self.commit.is_wanted && self.commit.committing.is_none()
    }

    pub(crate) fn wants_store_commit(&self) -> bool {
        self.commit.is_wanted && self.commit.committing.is_none()
    }

    pub(crate) fn begin_store_commit(&mut self, key: ValueKey) {
        self.commit.committing = Offset::new(self.bookmark_to_commit().encode());
        (self.commit.is_wanted, self.commit.key) = (false, Some(key));
    }

    /// Notes that the store has synced what it has saved.
    pub(crate) fn end_store_commit(&mut self) {
        if self.commit.key.is_some() && self.commit.committing.is_some() {
            self.commit.committed = self.commit.committing.take();
            self.commit.is_wanted &= !self.commit.has(self.bookmark_to_commit());
        }
    }
}

/// Commits to a group.
impl AssignedPartition {
    pub(crate) fn is_commit_refused(&self) -> bool {
        self.commit.failures > 0
    }

    /// Gives a revoked partition its own attempts to commit, without the backoff of earlier ones.
    pub(super) fn begin_final_commit(&mut self) {
        (self.commit.failures, self.commit.next_at) = (0, 0);
    }

    /// Returns `true` until the group has refused the commit of a revoked partition too often.
    pub(super) fn has_final_attempts(&self) -> bool {
        self.commit.failures < FINAL_COMMIT_ATTEMPTS
    }

    /// Returns the time at which the offset is committed to the group, if it has to be.
    pub(crate) fn group_commit_at(&self) -> Option<Time> {
        let Commit { is_wanted, next_at, .. } = self.commit;
        let is_due = if self.is_revoked() { self.has_final_attempts() } else { is_wanted };
        (is_due && self.needs_commit()).then_some(next_at)
    }

    /// Notes whether the next OffsetCommit request has the partition.
    pub(crate) fn begin_group_commit(&mut self, is_chosen: bool) {
        self.commit.committing =
            Offset::new(self.bookmark_to_commit().encode()).filter(|_| is_chosen);
    }

    /// Acts on the result of a commit, or returns `None` if none is under way. One that was refused is repeated after a backoff,
    /// which heartbeats do not wait for.
    pub(crate) fn end_group_commit(
        &mut self,
        cx: &mut Context<'_>,
        error: ErrorCode,
    ) -> Option<()> {
        let (offset, scope) =
            (self.commit.committing.take()?, Scope::Commit(self.topic, self.index));
        if self.committed().is_none() {
            // No record is read before the start is committed.
            self.set_refusal(error);
        }
        let commit = &mut self.commit;
        if error == ErrorCode::None {
            (commit.committed, commit.is_wanted, commit.failures) = (Some(offset), false, 0);
            cx.resolve(scope);
            cx.wake(Interest::Progress);
        } else {
            commit.failures = commit.failures.saturating_add(1);
            // Without jitter, the partitions of a request stay together.
            commit.next_at = cx.now() + Time::from(cx.timing.backoff(commit.failures));
            cx.raise(scope, Cause::Refused(error));
        }
        Some(())
    }
}
