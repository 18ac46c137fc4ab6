//! Lets the program move in its partitions, change them, and see how far it is behind.

use crate::base::ids::TopicId;
use crate::base::wakers::Interest;
use crate::consumer::Consumer;
use crate::consumer::partition::{AssignedPartition, FetchState, Offset, Ownership};
use crate::consumer::reader::Reader;
use crate::consumer::subscription::{Choice, StartAt};
use crate::context::Context;
use crate::status::cause::{Cause, Limit, SelectionFault};
use crate::status::problems::Scope;

const NOT_ASSIGNED: Cause = Cause::Selection(SelectionFault::NotAssigned);

impl Consumer<'_> {
    /// Continues at another record of a partition. Returns `None` until it is known whether the consumer reads the partition, and
    /// from which committed offset.
    pub(crate) fn poll_seek(
        &mut self,
        cx: &mut Context<'_>,
        reader: &Reader,
        index: i32,
        target: StartAt,
    ) -> Option<Result<(), Cause>> {
        let Some(topic) = reader.topic() else { return Some(Err(NOT_ASSIGNED)) };
        if index < 0 || target.is_negative() {
            return Some(Err(Cause::Selection(SelectionFault::Negative)));
        }
        let Some(partition) = self.owned(topic, index) else {
            return if cx.problems.contains(Scope::Assign(topic)) {
                Some(Err(Cause::Limit(Limit::ConsumerPartitions)))
            } else {
                let is_known = self.is_assigned(cx, topic) && !cx.topics.expects_refresh(topic);
                is_known.then_some(Err(NOT_ASSIGNED))
            };
        };
        if partition.awaits_committed() || !self.uses_group() && !self.may_assign(topic) {
            return None;
        }
        self.interrupt(cx, reader, topic);
        self.drop_records(cx, topic);
        // Records that are on their way could fill the buffer, and hold up the lookup of the offset.
        self.partitions.update(topic, |partition| partition.requested_by = None);
        let partition = self.partitions.find_mut(topic, index)?;
        partition.seek(target.position());
        let value =
            if let StartAt::Offset(value) | StartAt::Time(value) = target { value } else { 0 };
        (partition.sought, partition.seeks_time) =
            (Offset::new(value), matches!(target, StartAt::Time(_)));
        (partition.state, partition.corruptions) = (FetchState::Ready, 0);
        Some(Ok(()))
    }

    /// Reads these partitions of a topic from now on. Returns `None` until a store has told the offsets of the current ones.
    pub(crate) fn poll_assign(
        &mut self,
        cx: &mut Context<'_>,
        reader: &Reader,
        indexes: &[i32],
    ) -> Option<Result<(), Cause>> {
        let Some(topic) = reader.topic() else { return Some(Err(NOT_ASSIGNED)) };
        let subscription = self.subscriptions.get(topic)?;
        let (position, commits) = (subscription.start.position(), subscription.commits);
        if matches!(subscription.choice, Choice::Key { .. }) {
            return Some(Err(Cause::Selection(SelectionFault::Conflict)));
        } else if indexes.len()
            > self.partitions.vacancies() + self.partitions.ranks_of(topic).len()
        {
            return Some(Err(Cause::Limit(Limit::ConsumerPartitions)));
        } else if !self.may_assign(topic) {
            return None;
        }
        self.interrupt(cx, reader, topic);
        self.partitions.update(topic, |partition| partition.ownership = Ownership::Unconfirmed);
        for &index in indexes {
            if let Some(kept) = self.partitions.find_mut(topic, index) {
                kept.ownership = Ownership::Owned;
            }
        }
        let is_left = |known: &AssignedPartition| known.ownership == Ownership::Unconfirmed;
        self.has_unchosen_offsets |=
            self.partitions.of(topic).any(|known| is_left(known) && known.key.is_some());
        self.partitions.remove_if(cx, is_left);
        for &index in indexes {
            if self.partitions.find(topic, index).is_none()
                && let Some(added) = self.partitions.add(topic, index, position, commits)
            {
                added.wants_commit = true;
                cx.topics.invalidate(topic);
            }
        }
        self.subscriptions.get_mut(topic)?.choice = Choice::Listed;
        cx.resolve(Scope::Assign(topic));
        cx.wake(Interest::Store);
        Some(Ok(()))
    }

    /// Ends the program's last record of a topic, and a Fetch request that waits, since other records are wanted now.
    fn interrupt(&mut self, cx: &mut Context<'_>, reader: &Reader, topic: TopicId) {
        self.mark_processed(cx, reader);
        if let Some(subscription) = self.subscriptions.get_mut(topic) {
            subscription.is_paused = false;
        }
        self.changes = self.changes.wrapping_add(1);
        cx.wake(Interest::Network);
    }

    /// Returns a number that changes whenever the program wants other records.
    pub(crate) fn work_counter(&self) -> u32 {
        self.topics().count() as u32 + u32::from(self.changes)
    }

    /// Returns the lowest partition of a topic that the consumer reads, from `index` on.
    pub(crate) fn next_partition(&self, topic: TopicId, index: i32) -> Option<i32> {
        let ranks = self.partitions.first_rank(topic, index)..self.partitions.ranks_of(topic).end;
        let mut partitions = ranks.filter_map(|rank| self.partitions.at(rank));
        partitions.find(|known| !known.is_revoked()).map(AssignedPartition::index)
    }

    /// Returns the offset from which the program gets the records of a partition, once that is known.
    pub(crate) fn position(&self, topic: TopicId, index: i32) -> Option<i64> {
        self.position_in(self.owned(topic, index)?)
    }

    /// Returns the number of offsets from the position in a partition to its end, if both are known.
    pub(crate) fn partition_lag(&self, topic: TopicId, index: i32) -> Option<u64> {
        self.lag_in(self.owned(topic, index)?)
    }

    /// Returns the sum for the partitions of a topic, if it is known for all.
    pub(crate) fn lag(&self, cx: &Context<'_>, topic: TopicId) -> Option<u64> {
        let subscription = self.subscriptions.get(topic).filter(|_| self.is_assigned(cx, topic))?;
        let count = cx.topics.partition_count(topic);
        let mut read = (self.partitions.of(topic))
            .filter(|known| !known.is_revoked() && !subscription.is_gone(known.index(), count));
        read.try_fold(0_u64, |sum, known| Some(sum.saturating_add(self.lag_in(known)?)))
    }

    fn owned(&self, topic: TopicId, index: i32) -> Option<&AssignedPartition> {
        self.partitions.find(topic, index).filter(|known| !known.is_revoked())
    }

    fn position_in(&self, partition: &AssignedPartition) -> Option<i64> {
        // Batches without records for the program, such as transaction markers, are passed once it has read all before them.
        let is_drained = self.subscriptions.get(partition.topic())?.is_drained();
        let position = if is_drained { partition.fetch_offset() } else { partition.position };
        (position >= 0).then_some(position)
    }

    fn lag_in(&self, partition: &AssignedPartition) -> Option<u64> {
        Some(partition.end?.get().saturating_sub(self.position_in(partition)?).max(0) as u64)
    }
}
