//! Tracks which offsets have to be committed, and which ones the store or the group has.

use crate::base::ids::{TopicId, ValueKey};

use crate::base::time::Time;
use crate::base::wakers::Interest;
use crate::consumer::partition::{AssignedPartition, AssignmentId, FetchState, Lineage, Offset};
use crate::consumer::{Consumer, OffsetStore};
use crate::context::Context;
use crate::status::cause::Cause;
use crate::status::problems::Scope;
use kafka_codec::ErrorCode;

impl Consumer<'_> {
    /// Has the positions in a topic committed. Returns `true` once they are.
    pub(crate) fn poll_committed(&mut self, cx: &mut Context<'_>, topic: TopicId) -> bool {
        if matches!(self.offset_store, None | Some(OffsetStore::Nowhere)) {
            return true;
        }
        let mut is_committed = true;
        for partition in self.partitions.values_mut().filter(|known| known.topic() == topic) {
            if partition.position >= 0 && partition.committed != partition.position {
                (partition.wants_commit, is_committed) = (true, false);
            }
        }
        if !is_committed {
            cx.wake(Interest::Store);
            cx.wake(Interest::Network);
        }
        is_committed
    }

    /// Has the offsets of all processed records committed. Returns `true` once they are.
    pub(crate) fn poll_processed(&mut self, cx: &mut Context<'_>) -> bool {
        let has_place = !matches!(self.offset_store, None | Some(OffsetStore::Nowhere));
        let mut is_committed = true;
        for partition in self.partitions.values_mut() {
            if has_place
                && partition.processed() >= 0
                && partition.committed != partition.processed()
            {
                is_committed = false;
                if !core::mem::replace(&mut partition.wants_commit, true) {
                    cx.wake(Interest::Store);
                    cx.wake(Interest::Network);
                }
            }
        }
        is_committed
    }

    pub(crate) fn is_settled(&self) -> bool {
        true
    } // MERGE

    /// Has the store save the offsets that have changed, unless it has done so lately.
    pub(crate) fn auto_commit_to_store(&mut self, cx: &mut Context<'_>) {
        if self.offset_store != Some(OffsetStore::Store) {
            return;
        }
        for partition in self.partitions.values_mut() {
            if cx.now() >= partition.next_commit_at && partition.committed != partition.processed()
            {
                partition.wants_commit = true;
                partition.next_commit_at = cx.now() + self.settings.commit_interval;
                cx.wake(Interest::Store);
            }
        }
    }

    /// Returns the partitions whose offsets the store has to save.
    fn store_commits(&self) -> impl Iterator<Item = &AssignedPartition> {
        let uses_store = self.offset_store == Some(OffsetStore::Store);
        self.partitions()
            .filter(move |known| uses_store && known.wants_commit && known.committing.is_none())
    }

    /// Returns a partition whose stored offset has to be replaced, and its key.
    pub(crate) fn next_changed_offset(&self) -> Option<(AssignmentId, ValueKey)> {
        self.store_commits().find_map(|known| Some((known.id(), known.key?)))
    }

    /// Returns a partition whose offset has to be saved for the first time.
    pub(crate) fn next_unstored_offset(&self) -> Option<AssignmentId> {
        self.store_commits().find(|known| known.key.is_none()).map(AssignedPartition::id)
    }

    /// Returns the number of partitions that have a value in the store.
    pub(crate) fn stored_offsets(&self) -> usize {
        self.partitions().filter(|known| known.key.is_some()).count()
    }

    pub(crate) fn topic_of(&self, id: AssignmentId) -> Option<TopicId> {
        self.partitions().find(|known| known.id() == id).map(AssignedPartition::topic)
    }

    /// Returns a partition with the offset for the store in [`AssignedPartition::committing`].
    pub(crate) fn begin_store_commit(
        &mut self,
        id: AssignmentId,
        key: ValueKey,
    ) -> Option<&AssignedPartition> {
        let partition = self.partitions.get_mut(id)?;
        (partition.committing, partition.wants_commit, partition.key) =
            (Offset::new(partition.processed()), false, Some(key));
        Some(partition)
    }

    /// Notes that the store has synced the offsets that it has saved.
    pub(crate) fn end_store_commits(&mut self) {
        for partition in self.partitions.values_mut().filter(|known| known.key.is_some()) {
            if let Some(offset) = partition.committing.take().map(Offset::get) {
                partition.committed = offset;
                partition.wants_commit &= offset != partition.processed();
            }
        }
    }

    /// Lowers the number of partitions that the consumer can read.
    pub(crate) fn limit(&mut self, max_partitions: u16) {
        self.partitions.limit(max_partitions);
    }

    pub(crate) fn capacity(&self) -> usize {
        self.partitions.capacity()
    }

    /// Returns a subscribed topic whose offsets have to be loaded from the store. Those of other topics take no memory.
    pub(crate) fn next_unrestored(&self) -> Option<TopicId> {
        self.offset_store.filter(|store| *store == OffsetStore::Store)?;
        self.subscriptions.position(|known| !known.is_restored)
    }

    /// Restores a partition. If there is no slot, the assignment reports that.
    pub(crate) fn restore_partition(
        &mut self,
        topic: TopicId,
        index: i32,
        offset: i64,
        lineage: Lineage,
        key: ValueKey,
    ) {
        if self.partitions.find_mut(topic, index).is_none()
            && let Some(partition) = self.partitions.add(topic, index, offset)
        {
            (partition.committed, partition.lineage, partition.key) = (offset, lineage, Some(key));
        }
    }

    pub(crate) fn end_restore(&mut self, topic: TopicId) {
        if let Some(subscription) = self.subscriptions.get_mut(topic) {
            subscription.is_restored = true;
        }
    }

    /// Has the group learn the offsets that have changed.
    pub(crate) fn auto_commit_to_group(&mut self) {
        for partition in self.partitions.values_mut() {
            partition.wants_commit |= partition.position != partition.committed;
        }
    }

    /// Chooses up to `limit(topic)` partitions of one topic for an OffsetCommit request, and returns the topic. Only these have an
    /// offset in [`AssignedPartition::committing`].
    pub(crate) fn begin_group_commit(
        &mut self,
        now: Time,
        limit: impl FnOnce(TopicId) -> usize,
    ) -> Option<TopicId> {
        let is_due =
            |known: &AssignedPartition| known.group_commit_at().is_some_and(|time| time <= now);
        let topic = self.partitions().find(|known| is_due(known))?.topic();
        let (mut count, limit) = (0, limit(topic));
        for partition in self.partitions.values_mut() {
            let is_chosen = is_due(partition) && partition.topic() == topic && count < limit;
            count += usize::from(is_chosen);
            partition.committing = Offset::new(partition.processed()).filter(|_| is_chosen);
        }
        Some(topic)
    }

    /// Acts on the result of a commit. One that was refused is repeated after a backoff, which heartbeats do not wait for.
    pub(crate) fn end_group_commit(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        index: i32,
        error: ErrorCode,
    ) {
        let Some(partition) = self.partitions.find_mut(topic, index) else { return };
        let Some(offset) = partition.committing.take().map(Offset::get) else { return };
        if error != ErrorCode::None {
            partition.commit_failures = partition.commit_failures.saturating_add(1);
            // Without jitter, the partitions of a request stay together.
            partition.next_commit_at =
                cx.now() + Time::from(cx.timing.backoff(partition.commit_failures));
            return cx.raise(Scope::Commit(topic, index), Cause::Refused(error));
        }
        (partition.committed, partition.wants_commit) = (offset, false);
        partition.commit_failures = 0;
        cx.resolve(Scope::Commit(topic, index));
        cx.wake(Interest::Progress);
    }

    /// Begins to read a partition at the group's committed offset. If that is negative, it begins at the subscription's start.
    pub(crate) fn set_committed(
        &mut self,
        topic: TopicId,
        index: i32,
        offset: i64,
        lineage: Lineage,
    ) {
        let Some(partition) = self.partitions.find_mut(topic, index) else { return };
        partition.state = FetchState::Ready;
        if offset >= 0 {
            partition.seek(offset);
            (partition.committed, partition.lineage) = (offset, lineage);
        }
    }
}
