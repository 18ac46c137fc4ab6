//! Chooses the partition of a record in memory, and finds a slot for it.

use crate::base::ids::TopicId;
use crate::context::Context;
use crate::producer::accumulator::{Accumulator, Choice, assign, defer};
use crate::producer::entry::{Position, State};
use crate::producer::partition::Partition;
use crate::producer::record::{PartitionId, Target};
use crate::producer::sender::Sender;

/// While a record waits for a partition slot, later records of its topic still get other partitions. This is how far a pass looks ahead.
const LOOKAHEAD: u8 = u8::MAX;

impl Accumulator {
    /// Gives partitions to the records that have none, as far as that is possible now.
    pub(crate) fn assign_unpartitioned(&mut self, sender: &mut Sender<'_>, cx: &mut Context<'_>) {
        if !self.is_active {
            return;
        }
        // The number of topics that may have a record to assign.
        let mut left = 0;
        for id in sender.topics().ids() {
            let Some(topic) = sender.topic_mut(id) else { continue };
            let can_assign =
                topic.unpartitioned() > 0 && topic.is_current() && !cx.topics.is_refused(id);
            topic.set_lookahead(if can_assign { LOOKAHEAD } else { 0 });
            left += u32::from(can_assign);
        }
        let mut next = sender.buffer().oldest();
        while let Some(position) = next.filter(|_| left > 0)
            && let Some(entry) = sender.buffer().get(position)
        {
            next = sender.buffer().following(position);
            let State::Unpartitioned { topic: id, target } = entry.state else { continue };
            let lookahead @ 1.. = sender.topic(id).lookahead() else { continue };
            let choice = match self.choose_partition(sender, cx, id, target, lookahead == LOOKAHEAD)
            {
                // Compaction needs each queue in the order of the buffer, so the newer records have to complete first.
                Choice::Slot(slot) if has_newer_record(sender, slot, position) => Choice::Unknown,
                choice => choice,
            };
            let Some(topic) = sender.topic_mut(id) else { continue };
            match choice {
                Choice::Slot(partition) => {
                    topic.remove_unpartitioned(entry.len);
                    assign(sender, cx, position, target, partition);
                }
                // No slot becomes free in this pass, so only records of other partitions overtake this one.
                Choice::NoSlot => topic.set_lookahead(topic.lookahead().saturating_sub(1)),
                Choice::Unknown => topic.set_lookahead(0),
            }
            let topic = sender.topic(id);
            left -= u32::from(topic.lookahead() == 0 || topic.unpartitioned() == 0);
        }
    }

    /// Returns the partition of a record. `may_add` is `false` if the topic is known to get no further slot.
    pub(super) fn choose_partition(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        topic: TopicId,
        target: Target,
        may_add: bool,
    ) -> Choice {
        let (state, count) = (sender.topic(topic), cx.topics.partition_count(topic));
        let partitions = sender.partitions();
        // The records of partitions that are gone go first, so that none of their keys overtakes them.
        let is_displaced = |(_, slot): (_, &Partition)| {
            slot.has_records()
                && (slot.is_closed() || count > 0 && slot.index() >= count && !slot.is_pinned())
        };
        if !self.is_active
            || !state.is_current()
            || state.has_shrunk() && partitions.in_topic(topic).any(is_displaced)
        {
            return Choice::Unknown;
        }
        if target == Target::Any {
            return self.sticky_partition(sender, cx, topic).map_or(Choice::NoSlot, Choice::Slot);
        }
        let target = target.resolve(count);
        if let Some(id) = partitions.open_at(topic, target) {
            return Choice::Slot(id);
        }
        if let Some(id) = partitions.open_at(topic, Target::Any) {
            sender.partitions_mut().set_target(id, target);
            cx.topics.invalidate(topic);
            return Choice::Slot(id);
        }
        // Until the number of partitions is known, two slots could turn out to be the same partition.
        let may_collide =
            |(_, slot): (_, &Partition)| !(slot.target().is_resolved() && target.is_resolved());
        if count == 0 && partitions.in_topic(topic).any(may_collide) {
            return Choice::Unknown;
        }
        let added = may_add.then(|| self.add_partition(sender, cx, topic, target));
        added.flatten().map_or(Choice::NoSlot, Choice::Slot)
    }

    /// Returns the partition that gets the records of a topic without a key.
    fn sticky_partition(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        topic: TopicId,
    ) -> Option<PartitionId> {
        let slots = || sender.partitions().in_topic(topic);
        let sticky = slots().find(|(_, slot)| slot.is_sticky());
        let Some((id, _)) = sticky.or_else(|| slots().find(|(_, slot)| !slot.is_closed())) else {
            return self.add_partition(sender, cx, topic, Target::Any);
        };
        sender.partition_mut(id)?.make_sticky();
        Some(id)
    }

    pub(crate) fn add_partition(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        topic: TopicId,
        target: Target,
    ) -> Option<PartitionId> {
        let Some(id) = sender.partitions().vacancy().or_else(|| self.reclaim_slot(sender, topic))
        else {
            sender.handle_lack_of_slots(cx);
            return None;
        };
        // Numbers continue in a slot, so that old tickets stay complete.
        let first = sender.partitions().get(id).map_or(0, |old| old.completed() + old.waiting());
        let mut partition = sender.new_partition(topic, target, first);
        partition.set_leader(sender.leader_of_new(cx, topic, partition.index()));
        if partition.leader().is_none() {
            cx.topics.invalidate(topic);
        }
        sender.partitions_mut().insert(id, partition);
        Some(id)
    }

    /// Returns the slot of another partition for one of `topic`. Partitions that fail cannot take all slots from other topics.
    fn reclaim_slot(&mut self, sender: &mut Sender<'_>, topic: TopicId) -> Option<PartitionId> {
        let partitions = sender.partitions();
        let slots_of = |topic| partitions.in_topic(topic).map(|(_, slot)| slot);
        let has_none = slots_of(topic).next().is_none();
        let is_failing = || slots_of(topic).any(|slot| slot.keeps_failing() && slot.has_records());
        let is_only_slot = |slot: &Partition| slots_of(slot.topic()).nth(1).is_none();
        let is_free = |slot: &Partition| slot.is_idle() && !(is_only_slot(slot) && is_failing());
        let is_unused = |slot: &Partition| slot.leader().is_none() || !slot.producer().is_valid();
        let may_wait = |slot: &Partition| {
            (slot.failures() > 0 || is_unused(slot)) && slot.is_unwritten() && !slot.is_closed()
        };
        // The search goes on where the last one has ended, since the slots before that have just been taken.
        let mut in_turn = partitions.ids_from(self.last_reclaimed);
        let id = in_turn
            .find(|id| partitions.get(*id).is_some_and(|slot| is_free(slot) && !slot.is_sticky()))
            .or_else(|| {
                partitions.position(|slot| {
                    is_free(slot) && slots_of(topic).all(|own| own.is_idle() || own.keeps_failing())
                })
            })
            .or_else(|| {
                partitions.position(|slot| {
                    has_none && may_wait(slot) && !slot.is_sticky() && !is_only_slot(slot)
                })
            })?;
        self.last_reclaimed = id;
        unassign(sender, id);
        // If the new partition had a slot before, its sequence numbers are forgotten. In a new epoch, they begin at 0.
        sender.identity_mut().bump();
        Some(id)
    }
}

/// Lets the records of a partition wait for another slot.
fn unassign(sender: &mut Sender<'_>, id: PartitionId) {
    let Some(partition) = sender.partitions().get(id) else { return };
    let target = match partition.target() {
        // Like the keys, this finds a partition even if the topic shrinks.
        Target::Index(index @ 1..) if !partition.is_pinned() => Target::Hash(index),
        target => target,
    };
    let (topic, mut next) = (partition.topic(), partition.queue().first());
    while let Some(position) = next {
        next = sender.buffer().get(position).and_then(|entry| entry.next());
        defer(sender, position, topic, target);
        // A pass that is under way has left some of them behind.
        if let Some(topic) = sender.topic_mut(topic) {
            topic.set_lookahead(0);
        }
    }
}

/// Returns `true` if a partition has queued a record that was accepted after the one at `position`.
fn has_newer_record(sender: &Sender<'_>, id: PartitionId, position: Position) -> bool {
    let last = sender.partitions().get(id).and_then(|partition| partition.queue().last());
    last.is_some_and(|last| sender.buffer().is_older(position, last))
}
