//! Finds partitions by their topic or their target, so that the work for a record does not grow with their number.

use crate::base::ids::TopicId;
use crate::base::index::{Index, IndexMemory};
use crate::base::slots::{SlotId, SlotMemory, Slots};
use crate::producer::partition::Partition;
use crate::producer::record::{PartitionId, Target};
use core::ops::Deref;

/// The table of partitions. Only it changes their topics and targets, so its indexes are always right.
pub(crate) struct Partitions<'d> {
    slots: Slots<'d, PartitionId, Partition>,
    by_topic: Index<'d, PartitionId>,
    by_target: Index<'d, PartitionId>,
}

impl<'d> Deref for Partitions<'d> {
    type Target = Slots<'d, PartitionId, Partition>;

    fn deref(&self) -> &Self::Target {
        &self.slots
    }
}

impl<'d> Partitions<'d> {
    pub(crate) fn new(
        slots: SlotMemory<'d, Partition>,
        [by_topic, by_target]: [IndexMemory<'d>; 2],
    ) -> Self {
        Self {
            slots: Slots::new(slots),
            by_topic: Index::new(by_topic),
            by_target: Index::new(by_target),
        }
    }

    /// Lets the table grow to `capacity` slots. It must be empty.
    #[cfg(feature = "std")]
    pub(crate) fn allow_growth(&mut self, capacity: u16) {
        self.slots.allow_growth(capacity);
        let index =
            || Index::new(vec![crate::base::index::Link::NONE; self.slots.capacity()].into());
        (self.by_topic, self.by_target) = (index(), index());
    }

    pub(crate) fn get_mut(&mut self, id: PartitionId) -> Option<&mut Partition> {
        self.slots.get_mut(id)
    }

    pub(crate) fn values_mut(&mut self) -> impl Iterator<Item = &mut Partition> {
        self.slots.values_mut()
    }

    pub(crate) fn insert(&mut self, id: PartitionId, partition: Partition) {
        self.slots.insert(id, partition);
        self.file(id);
    }

    /// Frees a slot. None of its records may be queued.
    pub(crate) fn remove(&mut self, id: PartitionId) {
        debug_assert!(
            self.get(id).is_some_and(|partition| partition.queue.is_empty()),
            "records stay in the buffer"
        );
        self.slots.remove(id);
    }

    pub(crate) fn clear(&mut self) {
        self.slots.clear();
    }

    pub(crate) fn limit(&mut self, capacity: u16) {
        self.slots.limit(capacity);
    }

    pub(crate) fn set_topic(&mut self, id: PartitionId, topic: TopicId) {
        if let Some(partition) = self.slots.get_mut(id) {
            partition.topic = topic;
            self.file(id);
        }
    }

    pub(crate) fn set_target(&mut self, id: PartitionId, target: Target) {
        if let Some(partition) = self.slots.get_mut(id) {
            partition.target = target;
            self.file(id);
        }
    }

    /// Sends the records of a slot to the partition `index`, since their own is gone. The slot takes no further ones.
    pub(crate) fn redirect(&mut self, id: PartitionId, index: i32) {
        if let Some(partition) = self.slots.get_mut(id) {
            (partition.is_closed, partition.is_sticky) = (true, false);
            self.set_target(id, Target::Index(index));
        }
    }

    /// Returns the partitions of a topic.
    pub(crate) fn in_topic(&self, topic: TopicId) -> Matches<'_> {
        Matches { table: self, topic, target: None, previous: None }
    }

    /// Returns the slots with a target. There are several only while a closed one has records.
    pub(crate) fn at(&self, topic: TopicId, target: Target) -> Matches<'_> {
        Matches { target: Some(target), ..self.in_topic(topic) }
    }

    /// Returns the slot that takes new records with this target.
    pub(crate) fn open_at(&self, topic: TopicId, target: Target) -> Option<PartitionId> {
        self.at(topic, target).find(|(_, partition)| !partition.is_closed).map(|(id, _)| id)
    }

    /// Returns the partition of a topic after `previous`, or its first one. Callers may change all but its topic in between.
    pub(crate) fn next_in(
        &self,
        topic: TopicId,
        previous: Option<PartitionId>,
    ) -> Option<PartitionId> {
        Some(Matches { previous, ..self.in_topic(topic) }.next()?.0)
    }

    /// Returns the slot for the partition `index` after `previous`, or its first one. Callers may change all but its topic and
    /// its index in between.
    pub(crate) fn next_at(
        &self,
        topic: TopicId,
        index: i32,
        previous: Option<PartitionId>,
    ) -> Option<PartitionId> {
        Some(Matches { previous, ..self.at(topic, Target::Index(index)) }.next()?.0)
    }

    #[inline(never)]
    fn file(&mut self, id: PartitionId) {
        let Some(&Partition { topic, target, .. }) = self.slots.get(id) else { return };
        self.by_topic.set(id, topic.slot().into());
        self.by_target.set(id, hash(topic, target));
    }
}

/// The partitions of a topic, or those with one target.
pub(crate) struct Matches<'p> {
    table: &'p Partitions<'p>,
    topic: TopicId,
    target: Option<Target>,
    previous: Option<PartitionId>,
}

impl<'p> Iterator for Matches<'p> {
    type Item = (PartitionId, &'p Partition);

    #[inline(never)]
    fn next(&mut self) -> Option<Self::Item> {
        let (index, hash) = match self.target {
            Some(target) => (&self.table.by_target, hash(self.topic, target)),
            None => (&self.table.by_topic, self.topic.slot().into()),
        };
        loop {
            let id = index.after(hash, self.previous)?;
            self.previous = Some(id);
            let matches = |partition: &&Partition| {
                partition.topic == self.topic
                    && self.target.is_none_or(|target| target == partition.target)
            };
            if let Some(partition) = self.table.slots.get(id).filter(matches) {
                return Some((id, partition));
            }
        }
    }
}

/// Gives the partitions of a topic consecutive buckets, and scatters the topics by Fibonacci hashing.
fn hash(topic: TopicId, target: Target) -> u32 {
    (u32::from(topic.slot()).wrapping_mul(0x9e37_79b9) >> 16).wrapping_add_signed(target.pack())
}
