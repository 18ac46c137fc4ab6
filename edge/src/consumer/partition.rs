//! A partition that the consumer reads.
//!
//! Its state has five parts, and only the module of a part and its submodules can touch its fields:
//!
//! - the [`claim`] says whether the consumer owns the partition, and what the program knows of that;
//! - the [`position`] is the next record for the program, or the step in finding it;
//! - the [`commit`] is the offset that the store or the group has, and the one that it should get;
//! - the [`route`] is the broker to ask, and the [`attempt`] is the request in flight and the failures before it.
//!
//! The program commits if it has called `subscribe`. A *follower* is a handle of the deprecated `follow`, for which the client commits.
//!
//! # A rebalance
//! 1. A partition that the new assignment names again keeps its position and its commit. A classic member revokes all its
//!    partitions before it rejoins, so there, no partition does.
//! 2. Any other partition is *revoked*. Its records are no longer fetched, and the unread ones are dropped. So its position stays
//!    where the program is. A rebalance never commits that position: only the program's commit does, or a follower's next poll.
//! 3. A commit that is under way goes on. The partition is given up after six refusals of it. Errors about the coordinator or the
//!    member's epoch do not count.
//! 4. While the program has uncommitted records or an uncommitted seek in it, the partition blocks the rebalance. That ends when a
//!    commit has covered all of them, when a poll after `Event::Revoked` finds no further event, when the member leaves, or
//!    `max.poll.interval.ms` after the rebalance has begun.
//! 5. The consumer gives the partition up, and forgets its position. If anything in it is uncommitted then, the program's next commit
//!    fails, and `Event::Lost` takes the place of an `Event::Revoked` that is still due. Otherwise a partition that the program still
//!    uses is *released*: it keeps its slot until the program has polled past `Event::Revoked`, unless a new partition needs that.
//! 6. Its next owner begins at the group's offset, also if that is this consumer. If it returns while it is released, the
//!    offsets that the program names at `Event::Revoked` are only checked, since another member may have committed later ones.
//!
//! A member that is fenced, or whose session has expired, gives all partitions up as in step 5, but at once and without releasing any.

mod attempt;
mod claim;
mod commit;
mod position;
mod route;

use crate::base::ids::TopicId;
use crate::base::slots::SlotId;
use crate::consumer::handover::Handover;
use crate::consumer::partition::attempt::Attempt;
use crate::consumer::partition::claim::Claim;
use crate::consumer::partition::commit::Commit;
use crate::consumer::partition::position::Position;
use crate::consumer::partition::route::Route;
use crate::consumer::start::StartAt;
use crate::status::problems::Scope;

/// The index of a key's partition, until the number of partitions is known.
pub(super) const UNKNOWN_INDEX: i32 = -1;

/// A partition that the consumer reads.
#[derive(Clone, Copy)]
pub(crate) struct AssignedPartition {
    id: AssignmentId,
    topic: TopicId,
    index: i32,
    claim: Claim,
    position: Position,
    commit: Commit,
    route: Route,
    attempt: Attempt,
    /// The other partition of a key that has moved.
    handover: Option<Handover>,
}

/// The party that decides which offsets of a subscription are committed.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Commits {
    /// The client commits the records that count as processed.
    Automatic,
    /// The program commits.
    Manual,
}

/// The requests that a partition's broker gets.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Kind {
    Fetch,
    ListOffsets,
    OffsetForLeaderEpoch,
}

impl AssignedPartition {
    pub(super) fn new(
        id: AssignmentId,
        topic: TopicId,
        index: i32,
        start: StartAt,
        commits: Commits,
    ) -> Self {
        Self {
            id,
            topic,
            index,
            claim: Claim::new(commits == Commits::Manual),
            position: Position::new(start),
            commit: Commit::default(),
            route: Route::UNKNOWN,
            attempt: Attempt::default(),
            handover: None,
        }
    }

    pub(crate) fn id(&self) -> AssignmentId {
        self.id
    }

    pub(crate) fn topic(&self) -> TopicId {
        self.topic
    }

    pub(crate) fn index(&self) -> i32 {
        self.index
    }

    pub(super) fn scope(&self) -> Scope {
        Scope::Fetch(self.topic, self.index)
    }

    pub(crate) fn handover(&self) -> Option<Handover> {
        self.handover
    }

    pub(super) fn set_handover(&mut self, handover: Option<Handover>) {
        self.handover = handover;
    }

    /// Panics in debug builds if the parts contradict each other.
    pub(super) fn assert_invariants(&self) {
        debug_assert!(self.position().is_none_or(|next| next >= 0), "an offset is negative");
        debug_assert!(
            !self.awaits_group_offset()
                || self.requested_by().is_none()
                    && self.has_nothing_to_lose()
                    && !self.needs_commit(),
            "a partition is read or committed before the group's offset is known"
        );
        debug_assert!(
            self.commits() == Commits::Automatic
                || self.position().is_none()
                || self.commit_limit().is_some(),
            "a position could be committed without the program"
        );
        debug_assert!(
            !self.is_released() || self.has_nothing_to_lose(),
            "a partition was released with uncommitted records"
        );
        debug_assert!(
            !self.is_leaving() || !self.will_stay_announced(),
            "the program is not going to learn of a revocation"
        );
    }
}

/// Identifies a partition for as long as it stays assigned. A later one in the same slot has another id.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct AssignmentId {
    pub(super) slot: AssignmentSlot,
    pub(super) generation: u16,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) struct AssignmentSlot(u16);

impl SlotId for AssignmentSlot {
    fn from_slot(slot: u16) -> Self {
        Self(slot)
    }

    fn slot(self) -> u16 {
        self.0
    }
}

impl AssignmentId {
    pub(super) fn pack(self) -> i32 {
        i32::from(self.generation) << 16 | i32::from(self.slot.0)
    }

    pub(super) fn unpack(packed: i32) -> Self {
        Self { slot: AssignmentSlot(packed as u16), generation: (packed >> 16) as u16 }
    }
}
