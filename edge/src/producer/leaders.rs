//! Keeps the producer's partitions in line with the cluster's metadata.

use crate::base::ids::{NodeId, TopicId};
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::checkpoint::Event;
use crate::producer::partition::Partition;
use crate::producer::record::Target;

/// Draws the partition for records without a key from a Metadata response, by reservoir sampling. It prefers those at a
/// broker that the producer needs for another topic.
#[derive(Default)]
pub(crate) struct StickyChoice {
    chosen: Option<(i32, NodeId)>,
    candidates: u32,
    /// `true` if the candidates are at such brokers.
    is_shared: bool,
}

impl StickyChoice {
    pub(crate) fn offer(
        &mut self,
        cx: &mut Context<'_>,
        index: i32,
        leader: NodeId,
        is_shared: bool,
    ) {
        if is_shared && !self.is_shared {
            (self.is_shared, self.candidates) = (true, 0);
        }
        if is_shared == self.is_shared {
            self.candidates += 1;
            if cx.random.below(self.candidates) == 0 {
                self.chosen = Some((index, leader));
            }
        }
    }
}

impl Producer<'_> {
    /// Notes the leader of a partition. Returns `true` if the partition could get the records without a key.
    ///
    /// If several slots have the index, they take turns, since they would fence each other. The others stay without a leader.
    pub(crate) fn set_leader(
        &mut self,
        topic: TopicId,
        index: i32,
        leader: Option<NodeId>,
    ) -> bool {
        let precedence =
            |known: &Partition| (known.has_attempt(), known.has_records(), known.is_closed);
        let slots = self.partitions_at(topic, Target::Index(index));
        let Some((first, _)) = slots.max_by_key(|(_, known)| precedence(known)) else {
            return true;
        };
        let mut previous = None;
        while let Some(id) = self.next_at(topic, index, previous)
            && let Some(partition) = self.partitions.get_mut(id)
        {
            previous = Some(id);
            partition.set_leader(leader.filter(|_| id == first));
            partition.is_new = false;
            if id != first && !partition.has_attempt() {
                partition.drop_producer(&mut self.identity);
            }
        }
        self.is_durable()
            || self.partitions_at(topic, Target::Index(index)).all(|(_, known)| known.is_closed)
    }

    /// Returns the leader for a slot that is about to be added, if the metadata has it and no other slot has the index.
    pub(super) fn leader_of_new(
        &self,
        cx: &Context<'_>,
        topic: TopicId,
        index: i32,
    ) -> Option<NodeId> {
        let is_first = self.partitions_at(topic, Target::Index(index)).next().is_none();
        cx.topics.leader(topic, index, cx.now()).filter(|_| is_first)
    }

    /// Returns `true` if the records of another topic than `topic` go to a broker.
    pub(crate) fn shares_broker(&self, cx: &Context<'_>, topic: TopicId, node: NodeId) -> bool {
        let mut others = cx.topics.all_ids().filter(|other| *other != topic);
        others.any(|other| self.partitions_in(other).any(|(_, known)| known.leader == Some(node)))
            || self.backlogs.values().any(|known| {
                let is_new = known.topic() != topic && known.routing().sticky < 0;
                is_new && known.candidate().is_some_and(|(_, leader)| leader == node)
            })
    }

    /// Has the partitions for records without a key drawn, now that the producer id sets this device apart from others.
    pub(crate) fn redraw_sticky(&self, cx: &mut Context<'_>) {
        let topics = cx.topics.all_ids();
        topics
            .filter(|topic| self.lacks_leader(*topic))
            .for_each(|topic| cx.topics.invalidate(topic));
    }

    pub(crate) fn set_leader_epoch(&mut self, topic: TopicId, index: i32, epoch: i32) {
        let mut previous = None;
        while let Some(id) = self.next_at(topic, index, previous)
            && let Some(partition) = self.partitions.get_mut(id)
        {
            (partition.leader_epoch, previous) = (epoch, Some(id));
        }
    }

    /// Ends a Metadata response for a topic with `count` partitions, which is 0 after an error.
    pub(crate) fn handle_metadata(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        count: i32,
        sticky: &StickyChoice,
    ) {
        // Otherwise, all devices with the default seed would draw the same one.
        let chosen = sticky.chosen.filter(|_| cx.random.is_distinct() || count == 1);
        for backlog in self.backlogs.values_mut().filter(|known| known.topic() == topic) {
            backlog.set_candidate(chosen.filter(|(index, _)| (0..count).contains(index)));
        }
        if count > 0 {
            self.handle_refreshed(cx, topic);
        }
        let takes_turns = self.partitions_in(topic).any(|(_, known)| known.is_closed);
        let mut previous = None;
        while let Some(id) = self.next_in(topic, previous)
            && let Some(partition) = self.partitions.get_mut(id)
        {
            previous = Some(id);
            partition.is_new &= partition.index() < count;
            if count > 0 && count != cx.topics.partition_count(topic) {
                // After an outage, it would look stuck, and stored records would keep the old number of partitions.
                partition.failures = partition.failures.min(1);
            }
            if let Some(topic) = self.topics.get_mut(topic) {
                topic.note_index(partition.index(), count);
            }
            match (partition.target, chosen) {
                _ if count <= 0 => continue,
                // A topic that was recreated, or one of another cluster, can have fewer partitions.
                (Target::Index(index), _) if index >= count && partition.may_redirect() => {
                    cx.resolve(partition.scope());
                    (partition.target, partition.is_closed, partition.is_sticky) =
                        (Target::Index(index % count), true, false);
                    self.file_partition(id);
                    self.abandon_attempt(cx, id);
                    continue;
                }
                (Target::Hash(_), _) => {
                    partition.target = partition.target.resolve(count);
                    // If there was no room for the leaders, the next refresh finds it.
                    partition.leader =
                        cx.topics.listed_leader(topic, partition.index()).filter(|_| !takes_turns);
                }
                (Target::Any, Some((index, leader))) => {
                    (partition.target, partition.leader) =
                        (Target::Index(index), Some(leader).filter(|_| !takes_turns));
                }
                _ => continue,
            }
            // The broker does not check this epoch.
            partition.leader_epoch = -1;
            partition.apply(Event::Resolved);
            self.file_partition(id);
        }
    }

    /// Notes that the connection to a broker has closed, so that it is no longer known which records it has.
    pub(crate) fn handle_disconnect(&mut self, node: Option<NodeId>) {
        for partition in self.partitions.values_mut().filter(|known| known.leader == node) {
            partition.apply(Event::Interrupted);
            partition.has_had_turn = false;
        }
    }

    /// Forgets that a broker leads partitions, since it cannot be reached.
    pub(crate) fn forget_broker(&mut self, cx: &mut Context<'_>, node: Option<NodeId>) {
        for partition in self.partitions.values_mut().filter(|known| known.leader == node) {
            partition.set_leader(None);
            partition.is_new = false;
            if node.is_some() && partition.has_records() {
                // The cluster may name the same leader again.
                partition.failures = partition.failures.saturating_add(1);
                partition.retry_at = cx.retry_at(partition.failures);
            }
            cx.topics.invalidate(partition.topic);
            // Records that get no partition during an outage get the right one after it.
            if let Some(backlog) = self.backlogs.get_mut(partition.checkpoint.backlog()) {
                backlog.set_candidate(None);
            }
        }
        cx.wake(Interest::Store);
    }

    /// Gives up the producer id and all leaders, since the cluster was replaced.
    pub(crate) fn forget_cluster(&mut self, cx: &mut Context<'_>) {
        self.identity.renounce();
        self.backlogs.values_mut().for_each(|backlog| backlog.set_candidate(None));
        self.partitions.ids().for_each(|id| self.abandon_attempt(cx, id));
    }

    /// Returns `true` if the last attempt of a partition has failed, and its records wait for the next one.
    pub(crate) fn is_failing(&self, topic: TopicId, index: i32) -> bool {
        self.partitions_at(topic, Target::Index(index))
            .any(|(_, known)| known.has_records() && (known.failures > 0 || known.leader.is_none()))
    }

    pub(crate) fn needs_broker(&self, node: NodeId) -> bool {
        self.partitions.values().any(|known| known.leader == Some(node) && known.has_records())
    }

    pub(crate) fn needs_topic(&self, topic: TopicId) -> bool {
        self.topic(topic).has_topic_tickets()
            || self.backlogs.in_topic(topic).any(|(_, known)| known.unassigned() > 0)
            || self.partitions_in(topic).any(|(_, known)| known.has_records())
    }

    /// Returns a partition with records that a topic of `count` partitions does not have.
    pub(crate) fn missing_partition(&self, topic: TopicId, count: i32) -> Option<i32> {
        let partitions = self.partitions_in(topic).filter(|(_, known)| known.has_records());
        partitions.map(|(_, known)| known.index()).find(|index| *index >= count)
    }

    /// Returns `true` if records of a topic have no leader.
    pub(crate) fn lacks_leader(&self, topic: TopicId) -> bool {
        self.backlogs.in_topic(topic).any(|(_, known)| known.candidate().is_none())
            || self
                .partitions_in(topic)
                .any(|(_, known)| known.has_records() && known.leader.is_none())
    }
}

impl Partition {
    /// Returns `true` if the records may go to another index.
    fn may_redirect(&self) -> bool {
        self.flights.is_empty() && !(self.is_pinned && self.has_records())
    }
}
