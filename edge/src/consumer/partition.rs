//! A partition that the consumer reads.

use crate::base::ids::{ConnectionId, NodeId, TopicId, ValueKey};
use crate::base::slots::SlotId;
use crate::base::time::Time;
use crate::cluster::topics::TopicTag;
use crate::consumer::handover::Handover;
use crate::consumer::lineage::Lineage;
use crate::context::Context;
use crate::status::cause::Cause;
use crate::status::problems::Scope;
use core::num::NonZeroI64;
use kafka_codec::ErrorCode;

/// The offset of a partition that begins with the next new record, until ListOffsets has resolved it.
pub(super) const LATEST: i64 = -1;

/// The offset of a partition that begins with its oldest record, until ListOffsets has resolved it.
pub(super) const EARLIEST: i64 = -2;

/// The offset of a partition that begins at an offset or a time that the program has named, until ListOffsets has resolved it.
pub(super) const REQUESTED: i64 = -3;

/// The index of a key's partition, until the number of partitions is known.
pub(super) const UNKNOWN_INDEX: i32 = -1;

/// The number of requests that go to the leader after a follower has refused one. Then followers get another try, since the
/// error may have passed. Requests are counted instead of time, so that the leader gets its turn however slow the link is.
const LEADER_REQUESTS: u8 = 64;

/// A partition that the consumer reads.
#[derive(Clone, Copy)]
pub(crate) struct AssignedPartition {
    id: AssignmentId,
    topic: TopicId,
    index: i32,
    /// The entry of the table's sorted list that this slot holds. It is not about this partition.
    pub(super) list_entry: AssignmentSlot,
    pub(super) ownership: Ownership,
    /// `None` with automatic commits, since followers get no events.
    pub(super) notice: Option<Notice>,
    pub(super) leader: Option<NodeId>,
    /// The broker to fetch from: the leader, or an in-sync follower.
    pub(super) read_replica: Option<NodeId>,
    /// In-sync followers to which a single connection can take the partition along.
    pub(super) followers: [Option<NodeId>; 2],
    /// The number of requests that must go to the leader before a follower gets one again.
    pub(super) leader_requests: u8,
    /// The epoch of the leader, or -1 if the cluster has none.
    pub(super) leader_epoch: i32,
    /// The log to which the offsets belong.
    pub(super) lineage: Lineage,
    /// The connection whose request in flight has the partition. Only its response counts.
    pub(super) requested_by: Option<ConnectionId>,
    /// `false` if that request leaves the partition out, since its fetch session has it.
    pub(super) is_listed: bool,
    /// `true` if the partition has had its chance in the current round through those of its broker.
    pub(super) has_had_turn: bool,
    /// `true` if a broker has more records than its last response had room for, so that the next request need not wait for the program.
    pub(super) reads_ahead: bool,

    pub(super) state: FetchState,
    /// The offset of the next record for the program, or [`LATEST`], [`EARLIEST`] or [`REQUESTED`].
    pub(super) position: i64,
    /// The offset after the batches that have arrived.
    pub(super) fetched: i64,
    /// The offset up to which a broker has last said that there are committed records.
    pub(super) end: Option<Offset>,
    /// `true` if the client has kept fetching since then.
    pub(super) has_current_end: bool,
    /// The offset or the time that the program seeks, or 0 for an end of the log, until ListOffsets has resolved it.
    pub(super) sought: Option<Offset>,
    /// `true` if that is a time.
    pub(super) seeks_time: bool,
    /// The end of the backoff.
    pub(super) retry_at: Time,
    /// The number of consecutive failures.
    pub(super) failures: u8,
    /// The error code with which the leader refuses to serve the partition, or the group to commit its start. Otherwise 0.
    pub(super) refusal: i16,
    /// The number of times that the next batch has arrived corrupt.
    pub(super) corruptions: u8,

    /// The offset that no commit passes. With automatic commits, it is that of the oldest record that a follower holds. With manual
    /// ones, it is the offset that the program has last committed, or else the one at which reading began.
    pub(super) commit_limit: Option<Offset>,
    /// The offset of the last record that the program got, or the one before the position after a seek or a step back.
    pub(super) last_polled: Option<Offset>,
    /// The position after a restart. It is negative until an offset is committed.
    pub(super) committed: i64,
    /// The offset that is being committed.
    pub(super) committing: Option<Offset>,
    pub(super) wants_commit: bool,
    /// The key of the offset in a store.
    pub(super) key: Option<ValueKey>,
    /// The number of consecutive commits that the group has refused.
    pub(super) commit_failures: u8,
    /// The earliest time at which the client commits again by itself: after a refusal, or after an automatic commit to a store.
    pub(super) next_commit_at: Time,

    /// The other partition of a key that has moved.
    pub(super) handover: Option<Handover>,
}

/// The consumer's claim to a partition. Without a group, it is always `Owned`.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Ownership {
    Owned,
    /// An assignment is arriving, and has not named the partition yet.
    Unconfirmed,
    /// Another member gets the partition once the program has finished its records, or its time for that is over.
    Revoked,
    /// The consumer has given the partition up, with all its records committed. It has a slot only until the program knows that.
    Released,
}

/// The program's knowledge of a partition.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Notice {
    Unannounced,
    Assigned,
    /// `Event::Revoked` is due.
    Revoking,
    /// That event is due for a partition that the consumer has given up and got again. `Event::Assigned` follows it.
    Returned,
    /// The program has got that event, and may commit.
    Revoked,
    /// It has polled again, which gives the partition up.
    Done,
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

/// The step that a partition is at in finding its position.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum FetchState {
    /// Fetch, or ListOffsets while the position is negative.
    Ready,
    /// OffsetFetch, for the group's committed offset.
    AwaitingCommitted,
    /// The position was out of range. ListOffsets shows whether it is after the end of the log.
    CheckingLogEnd,
    /// It was not. ListOffsets shows whether it is before the start of the log.
    CheckingLogStart,
    /// The end of the log is known. ListOffsets shows whether a record has the requested time, or a later one.
    SearchingTime,
}

impl AssignedPartition {
    pub(super) fn new(
        id: AssignmentId,
        topic: TopicId,
        index: i32,
        position: i64,
        commits: Commits,
    ) -> Self {
        Self {
            id,
            topic,
            index,
            list_entry: id.slot,
            ownership: Ownership::Owned,
            notice: (commits == Commits::Manual).then_some(Notice::Unannounced),
            leader: None,
            read_replica: None,
            followers: [None; 2],
            leader_requests: 0,
            leader_epoch: -1,
            lineage: Lineage::UNKNOWN,
            requested_by: None,
            is_listed: false,
            has_had_turn: false,
            reads_ahead: false,
            state: FetchState::Ready,
            position,
            fetched: position,
            end: None,
            has_current_end: false,
            sought: None,
            seeks_time: false,
            retry_at: 0,
            failures: 0,
            refusal: 0,
            corruptions: 0,
            commit_limit: Offset::new(position)
                .filter(|_| commits == Commits::Manual && position >= 0),
            last_polled: None,
            committed: -1,
            committing: None,
            wants_commit: false,
            key: None,
            commit_failures: 0,
            next_commit_at: 0,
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

    pub(super) fn commits(&self) -> Commits {
        if self.notice.is_some() { Commits::Manual } else { Commits::Automatic }
    }

    pub(crate) fn is_revoked(&self) -> bool {
        self.ownership == Ownership::Revoked
    }

    pub(super) fn is_released(&self) -> bool {
        self.ownership == Ownership::Released
    }

    pub(crate) fn awaits_committed(&self) -> bool {
        self.state == FetchState::AwaitingCommitted && !self.is_revoked()
    }

    pub(crate) fn committing(&self) -> Option<i64> {
        self.committing.map(Offset::get)
    }

    pub(crate) fn lineage(&self) -> Lineage {
        self.lineage
    }

    /// Returns the broker to fetch from, and the leader epoch.
    pub(crate) fn source(&self) -> Option<(NodeId, i32)> {
        Some((self.read_replica?, self.leader_epoch))
    }

    /// Returns `true` if the next request goes to a broker, and looks an offset up.
    pub(crate) fn needs_lookup_at(&self, node: NodeId) -> bool {
        self.leader == Some(node) && self.next_request() != Kind::Fetch
    }

    pub(crate) fn handover(&self) -> Option<Handover> {
        self.handover
    }

    /// Returns `true` if all batches up to the end of the log have arrived.
    pub(super) fn is_at_end(&self) -> bool {
        self.position >= 0
            && self.has_current_end
            && self.end.is_some_and(|end| self.fetch_offset() >= end.get())
            && self.next_request() == Kind::Fetch
    }

    /// Returns the broker for the next request.
    pub(super) fn broker(&self) -> Option<NodeId> {
        if self.next_request() == Kind::Fetch { self.read_replica } else { self.leader }
    }

    pub(super) fn next_request(&self) -> Kind {
        if self.needs_validation() {
            Kind::OffsetForLeaderEpoch
        } else if self.offset_query().is_some() {
            Kind::ListOffsets
        } else {
            Kind::Fetch
        }
    }

    /// Returns `true` if the leader has changed since the position was valid, so that the log may have been truncated.
    fn needs_validation(&self) -> bool {
        let (valid, current) = (self.lineage.leader_epoch, self.leader_epoch);
        // With the same topic id, a lower epoch is only stale metadata. Without ids, it shows that the topic was recreated.
        let has_changed =
            current > valid || current < valid && self.lineage.topic == TopicTag::NONE;
        has_changed && valid >= 0 && current >= 0 && self.fetch_offset() > 0
    }

    /// Notes that the position is valid with the current leader.
    pub(super) fn confirm_epoch(&mut self) {
        let keeps_higher = self.lineage.topic != TopicTag::NONE && self.fetch_offset() > 0;
        if self.leader_epoch > self.lineage.leader_epoch || !keeps_higher {
            self.lineage.leader_epoch = self.leader_epoch;
        }
    }

    pub(super) fn uses(&self, node: Option<NodeId>) -> bool {
        self.leader == node || self.read_replica == node
    }

    /// Returns the offset to fetch next. It is negative until ListOffsets has resolved it.
    pub(super) fn fetch_offset(&self) -> i64 {
        self.position.max(self.fetched)
    }

    /// Returns [`LATEST`], [`EARLIEST`] or [`REQUESTED`] if ListOffsets has to resolve it before the next Fetch.
    pub(super) fn offset_query(&self) -> Option<i64> {
        match self.state {
            // The end comes first, so that no record can arrive unseen between the search for a time and this.
            FetchState::Ready if self.position == REQUESTED => Some(LATEST),
            FetchState::SearchingTime => Some(REQUESTED),
            FetchState::Ready => Some(self.fetch_offset()).filter(|offset| *offset < 0),
            FetchState::AwaitingCommitted => None,
            FetchState::CheckingLogEnd => Some(LATEST),
            FetchState::CheckingLogStart => Some(EARLIEST),
        }
    }

    pub(super) fn seek(&mut self, offset: i64) {
        (self.position, self.fetched, self.end) = (offset, offset, None);
        let was_sought = self.sought.take_if(|_| offset != REQUESTED).is_some();
        if offset < 0 {
            return;
        }
        if was_sought || self.last_polled.is_some_and(|last| last.get() >= offset) {
            self.last_polled = Offset::new(offset - 1);
        }
        if self.commits() == Commits::Manual {
            self.commit_limit = self.commit_limit.or(Offset::new(offset));
        }
    }

    /// Continues at an offset that was valid before. The caller drops the topic's buffered records.
    pub(super) fn rewind(&mut self, offset: i64) {
        self.seek(offset);
        (self.state, self.requested_by) = (FetchState::Ready, None);
    }

    /// Notes that the batches before the offset `end` have arrived.
    pub(super) fn handle_fetched(&mut self, end: i64) {
        (self.fetched, self.has_had_turn) = (self.fetched.max(end), true);
    }

    /// Goes back to an offset in the current leader's log. What was committed belongs to another one.
    pub(super) fn restart(&mut self, offset: i64) {
        if self.commits() == Commits::Manual {
            self.commit_limit = self.commit_limit.filter(|limit| limit.get() < offset);
        }
        self.rewind(offset);
        (self.committed, self.committing, self.wants_commit) = (-1, None, true);
        self.lineage.leader_epoch = self.leader_epoch;
    }

    pub(super) fn scope(&self) -> Scope {
        Scope::Fetch(self.topic, self.index)
    }

    /// Notes that a Fetch response has no error for the partition.
    pub(super) fn succeed(&mut self, cx: &mut Context<'_>) {
        cx.resolve(self.scope());
        // The corrupt batch can follow again.
        (self.failures, self.refusal) = (self.corruptions, 0);
    }

    /// Ends the partition's part in a request with an error.
    pub(super) fn fail(&mut self, cx: &mut Context<'_>, error: ErrorCode) {
        if self.broker() == self.leader {
            self.refusal = error.code();
            cx.raise(self.scope(), Cause::Refused(error));
        } else {
            // The followers of some services serve no consumers. An error is a problem only if the leader has it too.
            (self.read_replica, self.leader_requests) = (self.leader, LEADER_REQUESTS);
        }
        if error == ErrorCode::OffsetOutOfRange && self.fetch_offset() >= 0 {
            self.state = FetchState::CheckingLogEnd;
        }
        (self.requested_by, self.has_had_turn) = (None, true);
        match error {
            ErrorCode::TopicAuthorizationFailed => self.pause(cx),
            _ => self.back_off(cx),
        }
    }

    /// Pauses after a failure, and has the leader looked up.
    pub(super) fn back_off(&mut self, cx: &mut Context<'_>) {
        self.pause(cx);
        cx.topics.invalidate(self.topic);
    }

    fn pause(&mut self, cx: &mut Context<'_>) {
        (self.failures, self.end) = (self.failures.saturating_add(1), None);
        // Without jitter, the partitions of a request stay together.
        self.retry_at = cx.now() + Time::from(cx.timing.backoff(self.failures));
    }
}

/// An offset whose `Option` takes 8 bytes instead of 16. That saves 128 bytes of the default `Memory`.
#[derive(Clone, Copy)]
pub(super) struct Offset(NonZeroI64);

impl Offset {
    /// Returns `None` only for `i64::MIN`, which is no offset.
    pub(super) fn new(offset: i64) -> Option<Self> {
        NonZeroI64::new(offset ^ i64::MIN).map(Self)
    }

    pub(super) fn get(self) -> i64 {
        self.0.get() ^ i64::MIN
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
