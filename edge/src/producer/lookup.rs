//! Finds partitions and backlogs by their keys, so that the work for a record does not grow with their number.

use crate::base::ids::TopicId;
use crate::base::slots::SlotId;
use crate::context::Context;
use crate::producer::Producer;

use crate::producer::partition::Partition;
use crate::producer::record::{PartitionId, Target};

impl Producer<'_> {
    pub(super) fn insert_partition(&mut self, id: PartitionId, partition: Partition) {
        if let Some(backlog) = self.backlogs.get_mut(partition.checkpoint.backlog()) {
            backlog.add_slot();
        }
        self.partitions.insert(id, partition);
        self.file_partition(id);
    }

    /// Notes that the topic or the target of a partition has changed.
    #[inline(never)]
    pub(super) fn file_partition(&mut self, id: PartitionId) {
        let Some(&Partition { topic, target, is_closed, ref checkpoint, .. }) =
            self.partitions.get(id)
        else {
            return;
        };
        if let Some(backlog) = self.backlogs.get_mut(checkpoint.backlog()).filter(|_| is_closed) {
            backlog.note_redirection();
        }
        self.indexes.partitions_by_topic.set(id, topic.slot().into());
        self.indexes.partitions_by_target.set(id, hash(topic, target));
    }

    /// Returns the partitions of a topic.
    pub(crate) fn partitions_in(&self, topic: TopicId) -> Partitions<'_> {
        Partitions { producer: self, topic, target: None, previous: None }
    }

    /// Returns the slots with a target. There are several only while one has records that were redirected or migrated.
    pub(crate) fn partitions_at(&self, topic: TopicId, target: Target) -> Partitions<'_> {
        Partitions { target: Some(target), ..self.partitions_in(topic) }
    }

    /// Returns the partition of a topic after `previous`, or its first one. Callers may change all but its topic in between.
    pub(super) fn next_in(
        &self,
        topic: TopicId,
        previous: Option<PartitionId>,
    ) -> Option<PartitionId> {
        Some(Partitions { previous, ..self.partitions_in(topic) }.next()?.0)
    }

    /// Does the same for the slots that have the partition `index`, which callers must not change either.
    pub(super) fn next_at(
        &self,
        topic: TopicId,
        index: i32,
        previous: Option<PartitionId>,
    ) -> Option<PartitionId> {
        Some(Partitions { previous, ..self.partitions_at(topic, Target::Index(index)) }.next()?.0)
    }

    /// Returns the topics that have a partition that `matches`. Requests list their partitions by topic.
    pub(crate) fn topics_with(
        &self,
        cx: &Context<'_>,
        matches: impl Fn(PartitionId, &Partition) -> bool,
    ) -> impl Iterator<Item = TopicId> {
        let topics = cx.topics.all_ids();
        topics.filter(move |topic| self.partitions_in(*topic).any(|(id, known)| matches(id, known)))
    }
}

/// The partitions of a topic, or those with one target.
pub(crate) struct Partitions<'p> {
    producer: &'p Producer<'p>,
    topic: TopicId,
    target: Option<Target>,
    previous: Option<PartitionId>,
}

impl<'p> Iterator for Partitions<'p> {
    type Item = (PartitionId, &'p Partition);

    #[inline(never)]
    fn next(&mut self) -> Option<Self::Item> {
        let Producer { indexes, partitions, .. } = self.producer;
        let (index, hash) = match self.target {
            Some(target) => (&indexes.partitions_by_target, hash(self.topic, target)),
            None => (&indexes.partitions_by_topic, self.topic.slot().into()),
        };
        loop {
            let id = index.after(hash, self.previous)?;
            self.previous = Some(id);
            let matches = |known: &&Partition| {
                known.topic == self.topic && self.target.is_none_or(|target| target == known.target)
            };
            if let Some(partition) = partitions.get(id).filter(matches) {
                return Some((id, partition));
            }
        }
    }
}

/// Gives the partitions of a topic consecutive buckets, and scatters the topics by Fibonacci hashing.
fn hash(topic: TopicId, target: Target) -> u32 {
    (u32::from(topic.slot()).wrapping_mul(0x9e37_79b9) >> 16).wrapping_add_signed(target.pack())
}
