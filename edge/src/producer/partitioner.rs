//! Chooses the partition of a record, and finds a slot for it, if there is no store.

use crate::base::ids::TopicId;
use crate::context::Context;
use crate::producer::entry::{Entry, State};
use crate::producer::partition::Partition;
use crate::producer::record::{PartitionId, Target};
use crate::producer::{Mode, Producer};

/// The partition of a record.
pub(super) enum Choice {
    Slot(PartitionId),
    /// It needs a slot, and all are busy.
    NoSlot,
    /// It cannot be known yet.
    Unknown,
}

impl Producer<'_> {
    /// Returns the partition of a record. `may_add` is `false` if the topic is known to get no further slot.
    pub(super) fn choose_partition(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        target: Target,
        may_add: bool,
    ) -> Choice {
        let (state, count) = (self.topic(topic), cx.topics.partition_count(topic));
        // The records of partitions that are gone go first, so that none of their keys overtakes them.
        let is_displaced = |(_, known): (_, &Partition)| {
            known.has_records()
                && (known.is_closed || count > 0 && known.index() >= count && !known.is_pinned)
        };
        if self.mode != Mode::Volatile
            || !state.is_current()
            || state.has_shrunk() && self.partitions_in(topic).any(is_displaced)
        {
            return Choice::Unknown;
        }
        if target == Target::Any {
            return self.sticky_partition(cx, topic).map_or(Choice::NoSlot, Choice::Slot);
        }
        let target = target.resolve(count);
        if let Some(id) = self.open_partition(topic, target) {
            return Choice::Slot(id);
        }
        if let Some(id) = self.open_partition(topic, Target::Any)
            && let Some(known) = self.partitions.get_mut(id)
        {
            known.target = target;
            self.file_partition(id);
            cx.topics.invalidate(topic);
            return Choice::Slot(id);
        }
        // Until the number of partitions is known, two slots could turn out to be the same partition.
        let may_collide =
            |(_, known): (_, &Partition)| !(known.target.is_resolved() && target.is_resolved());
        if count == 0 && self.partitions_in(topic).any(may_collide) {
            return Choice::Unknown;
        }
        let added = may_add.then(|| self.add_partition(cx, topic, target));
        added.flatten().map_or(Choice::NoSlot, Choice::Slot)
    }

    /// Returns the slot that takes new records with this target.
    pub(super) fn open_partition(&self, topic: TopicId, target: Target) -> Option<PartitionId> {
        self.partitions_at(topic, target).find(|(_, known)| !known.is_closed).map(|(id, _)| id)
    }

    /// Returns the partition that gets the records of a topic without a key.
    fn sticky_partition(&mut self, cx: &mut Context<'_>, topic: TopicId) -> Option<PartitionId> {
        let sticky = self.partitions_in(topic).find(|(_, known)| known.is_sticky);
        let Some((id, _)) =
            sticky.or_else(|| self.partitions_in(topic).find(|(_, known)| !known.is_closed))
        else {
            return self.add_partition(cx, topic, Target::Any);
        };
        if let Some(known) = self.partitions.get_mut(id) {
            known.is_sticky = true;
        }
        Some(id)
    }

    pub(super) fn add_partition(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        target: Target,
    ) -> Option<PartitionId> {
        let Some(id) = self.partitions.vacancy().or_else(|| self.reclaim_slot(topic)) else {
            self.handle_lack_of_slots(cx);
            return None;
        };
        // Numbers continue in a slot, so that old tickets stay complete.
        let first = self.partitions.get(id).map_or(0, |old| old.appended);
        let mut partition = Partition::new(topic, target, first, self.settings.batch_size);
        partition.leader = self.leader_of_new(cx, topic, partition.index());
        if partition.leader.is_none() {
            cx.topics.invalidate(topic);
        }
        self.insert_partition(id, partition);
        Some(id)
    }

    /// Lets no batch linger, since a record waits for its slot.
    pub(super) fn handle_lack_of_slots(&mut self, cx: &mut Context<'_>) {
        #[cfg(feature = "std")]
        self.warn_of_slots();
        self.flush(cx);
    }

    /// Returns the slot of another partition for one of `topic`. Partitions that fail cannot take all slots from other topics.
    fn reclaim_slot(&mut self, topic: TopicId) -> Option<PartitionId> {
        let slots_of = |topic| self.partitions_in(topic).map(|(_, known)| known);
        let has_none = slots_of(topic).next().is_none();
        let is_failing =
            || slots_of(topic).any(|known| known.keeps_failing() && known.has_records());
        let is_only_slot = |known: &Partition| slots_of(known.topic).nth(1).is_none();
        let is_free = |known: &Partition| known.is_idle() && !(is_only_slot(known) && is_failing());
        let is_unused = |known: &Partition| known.leader.is_none() || !known.producer.is_valid();
        let may_wait = |known: &Partition| {
            (known.failures > 0 || is_unused(known)) && known.is_unwritten() && !known.is_closed
        };
        // The search goes on where the last one has ended, since the slots before that have just been taken.
        let mut in_turn = self.partitions.ids_from(self.last_reclaimed);
        let id = in_turn
            .find(|id| {
                self.partitions.get(*id).is_some_and(|known| is_free(known) && !known.is_sticky)
            })
            .or_else(|| {
                self.partitions.position(|known| {
                    is_free(known)
                        && slots_of(topic).all(|own| own.is_idle() || own.keeps_failing())
                })
            })
            .or_else(|| {
                self.partitions.position(|known| {
                    has_none && may_wait(known) && !known.is_sticky && !is_only_slot(known)
                })
            })?;
        self.last_reclaimed = id;
        self.unassign(id)?;
        // If the new partition had a slot before, its sequence numbers are forgotten. In a new epoch, they begin at 0.
        self.identity.bump();
        Some(id)
    }

    /// Lets the records of a partition wait for another slot.
    fn unassign(&mut self, id: PartitionId) -> Option<()> {
        let partition = self.partitions.get(id)?;
        let target = match partition.target {
            // Like the keys, this finds a partition even if the topic shrinks.
            Target::Index(index @ 1..) if !partition.is_pinned => Target::Hash(index),
            target => target,
        };
        let mut next = partition.queue.first();
        while let Some(position) = next {
            let (old, topic) = (self.buffer.get(position)?, self.topics.get_mut(partition.topic)?);
            if !old.has_topic_ticket {
                topic.add_topic_ticket();
            }
            topic.add_unpartitioned(old.len);
            // A pass that is under way has left some of them behind.
            topic.set_lookahead(0);
            let state = State::Unpartitioned { topic: partition.topic, target };
            self.buffer
                .set(position, Entry { state, has_topic_ticket: true, ends_batch: false, ..old });
            next = old.next();
        }
        Some(())
    }
}
