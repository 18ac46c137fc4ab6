//! The partitions that the consumer reads.

use crate::base::ids::{NodeId, TopicId, ValueKey};
use crate::base::slots::{SlotId, SlotMemory, Slots};
use crate::base::time::Time;
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::status::problems::Scope;
use core::num::NonZeroI64;
use kafka_codec::record::BatchHeader;

/// The offset of a partition that begins with the next new record, until ListOffsets has resolved it.
pub(super) const LATEST: i64 = -1;

/// The offset of a partition that begins with its oldest record, until ListOffsets has resolved it.
pub(super) const EARLIEST: i64 = -2;

/// The number of refused commits after which a revoked partition is given up, so that the rebalance can end.
const FINAL_COMMIT_ATTEMPTS: u8 = 6;

/// A partition that the consumer reads.
#[derive(Clone, Copy)]
pub(crate) struct AssignedPartition {
    id: AssignmentId,
    topic: TopicId,
    index: i32,
    pub(super) ownership: Ownership,
    pub(super) leader: Option<NodeId>,
    /// The broker to fetch from: the leader, or an in-sync follower.
    pub(super) read_replica: Option<NodeId>,

    pub(super) state: FetchState,
    /// The offset of the next record for the program, or [`LATEST`] or [`EARLIEST`].
    pub(super) position: i64,
    /// The offset after the batches that have arrived.
    pub(super) fetched: i64,
    /// The end of the backoff.
    pub(super) retry_at: Time,
    /// The number of consecutive failures.
    pub(super) failures: u8,
    /// The number of times that the next batch has arrived corrupt.
    pub(super) corruptions: u8,

    /// The offset of a record that the program has, and has not processed yet.
    pub(super) unprocessed: Option<Offset>,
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
}

/// The consumer's claim to a partition. Without a group, it is always `Owned`.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Ownership {
    Owned,
    /// An assignment is arriving, and has not named the partition yet.
    Unconfirmed,
    /// Another member gets the partition once the program has processed its last record, or at the deadline.
    Revoked {
        deadline: Time,
    },
}

/// The request that a partition needs next.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum FetchState {
    /// Fetch, or ListOffsets while the position is [`LATEST`] or [`EARLIEST`].
    Ready,
    /// OffsetFetch, for the group's committed offset.
    AwaitingCommitted,
    /// The position was out of range. ListOffsets shows whether it is after the end of the log.
    CheckingLogEnd,
    /// It was not. ListOffsets shows whether it is before the start of the log.
    CheckingLogStart,
}

impl AssignedPartition {
    pub(crate) fn id(&self) -> AssignmentId {
        self.id
    }

    pub(crate) fn topic(&self) -> TopicId {
        self.topic
    }

    pub(crate) fn index(&self) -> i32 {
        self.index
    }

    pub(crate) fn is_revoked(&self) -> bool {
        matches!(self.ownership, Ownership::Revoked { .. })
    }

    pub(crate) fn awaits_committed(&self) -> bool {
        self.state == FetchState::AwaitingCommitted && !self.is_revoked()
    }

    pub(crate) fn committing(&self) -> Option<i64> {
        self.committing.map(Offset::get)
    }

    /// Returns the offset to commit. After a restart, the program gets a record again that it has not processed.
    pub(super) fn processed(&self) -> i64 {
        // After a corrupt batch, the position goes back.
        self.unprocessed.map_or(self.position, |offset| offset.get().min(self.position))
    }

    /// Returns the time at which the offset is committed to the group, if it has to be.
    pub(crate) fn group_commit_at(&self) -> Option<Time> {
        let is_wanted = if self.is_revoked() {
            self.commit_failures < FINAL_COMMIT_ATTEMPTS
        } else {
            self.wants_commit
        };
        let offset = self.processed();
        (is_wanted && offset >= 0 && offset != self.committed).then_some(self.next_commit_at)
    }

    /// Returns the time at which a revoked partition is given up, once there is nothing to commit.
    pub(crate) fn release_at(&self) -> Option<Time> {
        let Ownership::Revoked { deadline } = self.ownership else { return None };
        let time = if self.processed() == self.position { 0 } else { deadline };
        self.group_commit_at().is_none().then_some(time)
    }

    /// Returns the broker for the next request.
    pub(super) fn broker(&self) -> Option<NodeId> {
        // Only the leader serves ListOffsets.
        if self.offset_query().is_some() { self.leader } else { self.read_replica }
    }

    pub(super) fn uses(&self, node: Option<NodeId>) -> bool {
        self.leader == node || self.read_replica == node
    }

    /// Returns the offset to fetch next, or [`LATEST`] or [`EARLIEST`].
    pub(super) fn fetch_offset(&self) -> i64 {
        self.position.max(self.fetched)
    }

    /// Returns [`LATEST`] or [`EARLIEST`] if ListOffsets has to resolve it before the next Fetch.
    pub(super) fn offset_query(&self) -> Option<i64> {
        match self.state {
            FetchState::Ready => Some(self.fetch_offset()).filter(|offset| *offset < 0),
            FetchState::AwaitingCommitted => None,
            FetchState::CheckingLogEnd => Some(LATEST),
            FetchState::CheckingLogStart => Some(EARLIEST),
        }
    }

    pub(super) fn seek(&mut self, offset: i64) {
        (self.position, self.fetched) = (offset, offset);
    }

    /// Pauses after a failure, and has the leader looked up.
    pub(super) fn back_off(&mut self, cx: &mut Context<'_>) {
        self.failures = self.failures.saturating_add(1);
        self.retry_at = cx.retry_at(self.failures);
        cx.topics.invalidate(self.topic);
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
    slot: AssignmentSlot,
    generation: u16,
}

#[derive(Clone, Copy, PartialEq)]
struct AssignmentSlot(u16);

impl SlotId for AssignmentSlot {
    fn from_slot(slot: u16) -> Self {
        Self(slot)
    }

    fn slot(self) -> u16 {
        self.0
    }
}

impl AssignmentId {
    /// Marks a buffered batch with its partition. The mark replaces the leader epoch, which the checksum does not cover.
    pub(super) fn mark(self, header: &mut BatchHeader) {
        header.partition_leader_epoch = i32::from(self.generation) << 16 | i32::from(self.slot.0);
    }

    pub(super) fn of_batch(header: &BatchHeader) -> Self {
        let mark = header.partition_leader_epoch;
        Self { slot: AssignmentSlot(mark as u16), generation: (mark >> 16) as u16 }
    }
}

/// The table of assigned partitions.
pub(super) struct AssignedPartitions<'d> {
    slots: Slots<'d, AssignmentSlot, AssignedPartition>,
    generation: u16,
}

impl<'d> AssignedPartitions<'d> {
    pub(super) fn new(memory: SlotMemory<'d, AssignedPartition>) -> Self {
        Self { slots: Slots::new(memory), generation: 0 }
    }

    /// Adds a partition that is read from `position` on. Returns `None` if there is no slot.
    pub(super) fn add(
        &mut self,
        topic: TopicId,
        index: i32,
        position: i64,
    ) -> Option<&mut AssignedPartition> {
        let slot = self.slots.vacancy()?;
        self.generation = self.generation.wrapping_add(1);
        let partition = AssignedPartition {
            id: AssignmentId { slot, generation: self.generation },
            topic,
            index,
            ownership: Ownership::Owned,
            leader: None,
            read_replica: None,
            state: FetchState::Ready,
            position,
            fetched: position,
            retry_at: 0,
            failures: 0,
            corruptions: 0,
            unprocessed: None,
            committed: -1,
            committing: None,
            wants_commit: false,
            key: None,
            commit_failures: 0,
            next_commit_at: 0,
        };
        self.slots.insert(slot, partition);
        self.slots.get_mut(slot)
    }

    pub(super) fn remove_if(
        &mut self,
        cx: &mut Context<'_>,
        matches: impl Fn(&AssignedPartition) -> bool,
    ) {
        for slot in self.slots.ids() {
            if let Some(partition) = self.slots.get(slot).filter(|known| matches(known)) {
                cx.resolve(Scope::Fetch(partition.topic, partition.index));
                // Tasks may wait for its commit, or behind its records.
                cx.wake(Interest::Progress);
                self.slots.remove(slot);
            }
        }
    }

    pub(super) fn limit(&mut self, capacity: u16) {
        self.slots.limit(capacity);
    }

    pub(super) fn capacity(&self) -> usize {
        self.slots.capacity()
    }

    /// Returns the number of slots up to the last one that has been used.
    pub(super) fn slot_count(&self) -> usize {
        self.slots.ids().len()
    }

    pub(super) fn get_mut(&mut self, id: AssignmentId) -> Option<&mut AssignedPartition> {
        self.slots.get_mut(id.slot).filter(|known| known.id == id)
    }

    pub(super) fn find_mut(
        &mut self,
        topic: TopicId,
        index: i32,
    ) -> Option<&mut AssignedPartition> {
        self.values_mut().find(|known| known.topic == topic && known.index == index)
    }

    pub(super) fn values(&self) -> impl Iterator<Item = &AssignedPartition> {
        self.slots.values()
    }

    pub(super) fn values_mut(&mut self) -> impl Iterator<Item = &mut AssignedPartition> {
        self.slots.values_mut()
    }

    /// Returns all partitions, beginning at the slot `first` and wrapping around.
    pub(super) fn values_from(&self, first: u16) -> impl Iterator<Item = &AssignedPartition> {
        let (first, count) = (usize::from(first), self.slot_count());
        (first..first + count)
            .filter_map(move |slot| self.slots.get(AssignmentSlot((slot % count.max(1)) as u16)))
    }
}
