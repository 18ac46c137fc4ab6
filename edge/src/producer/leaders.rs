//! Keeps the producer's partitions in line with the cluster's metadata.

use crate::base::ids::{NodeId, TopicId};
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::partition::{Partition, Pipeline, Saved};
use crate::producer::record::Target;

/// Draws the partition for records without a key from a Metadata response, by reservoir sampling. It prefers those that the
/// connected broker leads.
#[derive(Default)]
pub(crate) struct StickyChoice {
    chosen: Option<(i32, NodeId)>,
    candidates: u32,
    /// `true` if the connected broker leads the candidates.
    is_local: bool,
}

impl StickyChoice {
    pub(crate) fn offer(
        &mut self,
        cx: &mut Context<'_>,
        index: i32,
        leader: NodeId,
        is_local: bool,
    ) {
        if is_local && !self.is_local {
            (self.is_local, self.candidates) = (true, 0);
        }
        if is_local == self.is_local {
            self.candidates += 1;
            if cx.random.below(self.candidates) == 0 {
                self.chosen = Some((index, leader));
            }
        }
    }
}

impl Producer<'_> {
    fn find_mut(&mut self, topic: TopicId, index: i32) -> Option<&mut Partition> {
        self.partitions
            .values_mut()
            .find(|known| known.topic == topic && known.target == Target::Index(index))
    }

    /// Notes the leader of a partition. Returns `false` if the partition has no slot.
    pub(crate) fn set_leader(
        &mut self,
        topic: TopicId,
        index: i32,
        leader: Option<NodeId>,
    ) -> bool {
        let Some(partition) = self.find_mut(topic, index) else { return false };
        if partition.leader != leader {
            (partition.leader, partition.is_recovered) = (leader, false);
            // The new leader gets no batches before the old one has responded. Otherwise, it could refuse one that follows
            // them, and the client would not know where they end.
            if partition.in_flight > 0 && !partition.is_draining() {
                partition.pipeline = Pipeline::Draining;
            }
        }
        true
    }

    pub(crate) fn set_leader_epoch(&mut self, topic: TopicId, index: i32, epoch: i32) {
        if let Some(partition) = self.find_mut(topic, index) {
            partition.leader_epoch = epoch;
        }
    }

    /// Ends a Metadata response for a topic with `count` partitions: a partition that has no index yet gets one.
    pub(crate) fn handle_metadata(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        count: i32,
        sticky: &StickyChoice,
    ) {
        // The store can have records for partitions that had no leader.
        self.backlog.has_spilled |= self.is_durable();
        let needs_index = |known: &&mut Partition| match known.target {
            _ if known.topic != topic || count <= 0 => false,
            // A topic that was recreated can have fewer partitions.
            Target::Index(index) => known.is_sticky && index >= count && known.in_flight == 0,
            Target::Any | Target::Hash(_) => true,
        };
        let Some(partition) = self.partitions.values_mut().find(needs_index) else { return };
        cx.resolve(partition.scope());
        (partition.target, partition.leader) = match (partition.target, sticky.chosen) {
            // The next refresh finds its leader.
            (Target::Hash(_), _) => (partition.target.resolve(count), None),
            (_, Some((index, leader))) => (Target::Index(index), Some(leader)),
            (_, None) => return,
        };
        // The broker does not check this epoch.
        partition.leader_epoch = -1;
        (partition.is_recovered, partition.saved) = (false, Saved::Invalid);
    }

    /// Notes that the connection to a broker has closed, so that it is no longer known which records it has.
    pub(crate) fn handle_disconnect(&mut self, node: Option<NodeId>) {
        for partition in self.partitions.values_mut().filter(|known| known.leader == node) {
            partition.is_recovered = false;
        }
    }

    /// Forgets that a broker leads partitions, since it cannot be reached.
    pub(crate) fn forget_broker(&mut self, cx: &mut Context<'_>, node: Option<NodeId>) {
        for partition in self.partitions.values_mut().filter(|known| known.leader == node) {
            partition.leader = None;
            cx.topics.invalidate(partition.topic);
        }
    }

    pub(crate) fn needs_broker(&self, node: NodeId) -> bool {
        self.partitions.values().any(|known| known.leader == Some(node) && known.has_records())
    }

    pub(crate) fn needs_topic(&self, topic: TopicId) -> bool {
        self.unpartitioned(topic).outstanding > 0
            || self.partitions.values().any(|known| known.topic == topic && known.has_records())
    }

    /// Returns a partition with records that a topic of `count` partitions does not have.
    pub(crate) fn missing_partition(&self, topic: TopicId, count: i32) -> Option<i32> {
        let partitions =
            self.partitions.values().filter(|known| known.topic == topic && known.has_records());
        partitions.map(Partition::index).find(|index| *index >= count)
    }

    /// Returns `true` if a partition of a topic has no leader, or has records for one whose address is unknown.
    pub(crate) fn lacks_leader(&self, cx: &Context<'_>, topic: TopicId) -> bool {
        let mut partitions = self.partitions.values().filter(|known| known.topic == topic);
        partitions.any(|known| {
            known.leader.is_none() || known.has_records() && !cx.has_address(known.leader)
        })
    }
}
