//! Keeps the sender's topics and partitions in line with the cluster's metadata.

use crate::base::ids::{NodeId, TopicId};
use crate::context::Context;
use crate::producer::keeper::{Keeper, Notice};
use crate::producer::partition::Partition;
use crate::producer::record::{PartitionId, Target};
use crate::producer::sender::Sender;

impl Sender<'_> {
    /// Returns `true` if a topic's partition count may have expired.
    pub(crate) fn may_be_old(&self, cx: &Context<'_>, topic: TopicId) -> bool {
        // The clock stands still while the driver has nothing to do.
        self.is_idle() || !cx.brokers.is_connected() || cx.topics.is_expired(topic, cx.now())
    }

    /// Checks the age of the partition counts for which records wait, now that the driver has told the time. Returns `true` if
    /// some records may get their partitions.
    pub(crate) fn review_metadata(&mut self, cx: &mut Context<'_>) -> bool {
        let mut has_released = false;
        for id in self.topics.ids() {
            let Some(topic) = self.topics.get_mut(id) else { continue };
            has_released |= topic
                .check_age(|| cx.topics.is_expired(id, cx.now()), cx.now() + self.settings.linger);
            if let Some(due_at) = topic.refresh_at() {
                let is_due = cx.now() >= due_at
                    || self.is_flushing
                    || topic.deferred_size() >= self.settings.batch_size;
                if is_due || cx.brokers.is_connected() {
                    cx.topics.invalidate(id);
                }
            }
        }
        has_released
    }

    /// Notes the leader of a partition.
    ///
    /// If several slots have the index, they take turns, since they would fence each other. The others stay without a leader.
    pub(crate) fn set_leader(
        &mut self,
        keeper: &mut dyn Keeper,
        cx: &mut Context<'_>,
        topic: TopicId,
        index: i32,
        leader: Option<NodeId>,
    ) {
        let precedence = |(_, slot): &(_, &Partition)| {
            (slot.has_attempt(), slot.has_records(), slot.is_closed())
        };
        let Some((first, _)) =
            self.partitions.at(topic, Target::Index(index)).max_by_key(precedence)
        else {
            return;
        };
        let mut previous = None;
        while let Some(id) = self.partitions.next_at(topic, index, previous) {
            previous = Some(id);
            self.change_leader(keeper, cx, id, leader.filter(|_| id == first));
            if id != first && self.partitions.get(id).is_some_and(|slot| !slot.has_attempt()) {
                keeper.handle(self, cx, id, Notice::SequenceSpent);
            }
        }
    }

    fn change_leader(
        &mut self,
        keeper: &mut dyn Keeper,
        cx: &mut Context<'_>,
        id: PartitionId,
        leader: Option<NodeId>,
    ) {
        if self.partitions.get_mut(id).is_some_and(|partition| partition.set_leader(leader)) {
            keeper.handle(self, cx, id, Notice::Interrupted);
        }
    }

    pub(crate) fn set_leader_epoch(&mut self, topic: TopicId, index: i32, epoch: i32) {
        let mut previous = None;
        while let Some(id) = self.partitions.next_at(topic, index, previous)
            && let Some(partition) = self.partitions.get_mut(id)
        {
            partition.set_leader_epoch(epoch);
            previous = Some(id);
        }
    }

    /// Returns the leader epoch of a partition, or -1.
    pub(crate) fn leader_epoch(&self, topic: TopicId, index: i32) -> i32 {
        self.partitions
            .at(topic, Target::Index(index))
            .next()
            .map_or(-1, |(_, partition)| partition.leader_epoch())
    }

    pub(crate) fn forget_leader_epochs(&mut self, topic: TopicId) {
        let mut previous = None;
        while let Some(id) = self.partitions.next_in(topic, previous)
            && let Some(partition) = self.partitions.get_mut(id)
        {
            partition.set_leader_epoch(-1);
            previous = Some(id);
        }
    }

    /// Returns the leader for a slot that is about to be added, if the metadata has it and no other slot has the index.
    pub(crate) fn leader_of_new(
        &self,
        cx: &Context<'_>,
        topic: TopicId,
        index: i32,
    ) -> Option<NodeId> {
        let is_first = self.partitions.at(topic, Target::Index(index)).next().is_none();
        cx.topics.leader(topic, index, cx.now()).filter(|_| is_first)
    }

    /// Returns `true` if a partition of another topic than `topic` has this leader.
    pub(crate) fn shares_broker(&self, cx: &Context<'_>, topic: TopicId, node: NodeId) -> bool {
        let mut others = cx.topics.all_ids().filter(|other| *other != topic);
        others.any(|other| {
            self.partitions.in_topic(other).any(|(_, partition)| partition.leader() == Some(node))
        })
    }

    /// Ends a Metadata response for a topic with `count` partitions, which is 0 after an error. `sticky` is the partition that was
    /// drawn for records without a key, and its leader.
    pub(crate) fn handle_metadata(
        &mut self,
        keeper: &mut dyn Keeper,
        cx: &mut Context<'_>,
        topic: TopicId,
        count: i32,
        sticky: Option<(i32, NodeId)>,
    ) {
        if count > 0 && self.topics.get_mut(topic).is_some_and(|topic| topic.handle_refreshed()) {
            // The records have lingered already.
            self.flush(cx);
        }
        let takes_turns =
            self.partitions.in_topic(topic).any(|(_, partition)| partition.is_closed());
        let mut previous = None;
        while let Some(id) = self.partitions.next_in(topic, previous)
            && let Some(partition) = self.partitions.get_mut(id)
        {
            previous = Some(id);
            partition.note_count(count, count != cx.topics.partition_count(topic));
            if let Some(topic) = self.topics.get_mut(topic) {
                topic.note_index(partition.index(), count);
            }
            let (index, leader) = match (partition.target(), sticky) {
                _ if count <= 0 => continue,
                // A topic that was recreated, or one of another cluster, can have fewer partitions.
                (Target::Index(index), _) if index >= count && partition.may_redirect() => {
                    cx.resolve(partition.scope());
                    self.partitions.redirect(id, index % count);
                    self.leave_log(keeper, cx, id);
                    continue;
                }
                // If there was no room for the leaders, the next refresh finds this one.
                (Target::Hash(hash), _) => {
                    (hash % count, cx.topics.listed_leader(topic, hash % count))
                }
                (Target::Any, Some((index, leader))) => (index, Some(leader)),
                _ => continue,
            };
            partition.set_leader(leader.filter(|_| !takes_turns));
            // The broker does not check this epoch.
            partition.set_leader_epoch(-1);
            self.partitions.set_target(id, Target::Index(index));
            keeper.handle(self, cx, id, Notice::Resolved);
        }
    }

    /// Gives up the leader and the offset of a partition whose log is gone.
    pub(crate) fn leave_log(
        &mut self,
        keeper: &mut dyn Keeper,
        cx: &mut Context<'_>,
        id: PartitionId,
    ) {
        let Some(partition) = self.partitions.get_mut(id) else { return };
        partition.set_leader(None);
        partition.set_leader_epoch(-1);
        partition.set_log_offset(0);
        keeper.handle(self, cx, id, Notice::LogReplaced);
    }

    /// Notes that the connection to a broker has closed, so that it is no longer known which records it has.
    pub(crate) fn handle_disconnect(
        &mut self,
        keeper: &mut dyn Keeper,
        cx: &mut Context<'_>,
        node: Option<NodeId>,
    ) {
        for id in self.partitions.ids() {
            if let Some(partition) =
                self.partitions.get_mut(id).filter(|partition| partition.leader() == node)
            {
                partition.end_turn();
                keeper.handle(self, cx, id, Notice::Interrupted);
            }
        }
    }

    /// Forgets that a broker leads partitions, since it cannot be reached.
    pub(crate) fn forget_broker(
        &mut self,
        keeper: &mut dyn Keeper,
        cx: &mut Context<'_>,
        node: Option<NodeId>,
    ) {
        for id in self.partitions.ids() {
            let Some(partition) =
                self.partitions.get_mut(id).filter(|partition| partition.leader() == node)
            else {
                continue;
            };
            if node.is_some() && partition.has_records() {
                // The cluster may name the same leader again.
                partition.count_failure(cx);
            }
            cx.topics.invalidate(partition.topic());
            self.change_leader(keeper, cx, id, None);
            keeper.handle(self, cx, id, Notice::Unreachable);
        }
    }

    /// Gives up the producer id and all leaders, since the cluster was replaced.
    pub(crate) fn forget_cluster(&mut self, keeper: &mut dyn Keeper, cx: &mut Context<'_>) {
        self.identity.renounce();
        self.partitions.ids().for_each(|id| self.leave_log(keeper, cx, id));
    }

    /// Returns `true` if the last attempt of a partition has failed, and its records wait for the next one.
    pub(crate) fn is_failing(&self, topic: TopicId, index: i32) -> bool {
        self.partitions.at(topic, Target::Index(index)).any(|(_, partition)| {
            partition.has_records() && (partition.failures() > 0 || partition.leader().is_none())
        })
    }

    pub(crate) fn needs_broker(&self, node: NodeId) -> bool {
        self.partitions
            .values()
            .any(|partition| partition.leader() == Some(node) && partition.has_records())
    }

    pub(crate) fn needs_topic(&self, topic: TopicId) -> bool {
        self.topic(topic).has_topic_tickets() || self.busy_in(topic).next().is_some()
    }

    /// Returns a partition with records that a topic of `count` partitions does not have.
    pub(crate) fn missing_partition(&self, topic: TopicId, count: i32) -> Option<i32> {
        self.busy_in(topic).map(Partition::index).find(|index| *index >= count)
    }

    /// Returns `true` if a partition of a topic has records, and no leader.
    pub(crate) fn lacks_leader(&self, topic: TopicId) -> bool {
        self.busy_in(topic).any(|partition| partition.leader().is_none())
    }

    /// Returns the partitions of a topic that have records.
    fn busy_in(&self, topic: TopicId) -> impl Iterator<Item = &Partition> {
        self.partitions
            .in_topic(topic)
            .map(|(_, partition)| partition)
            .filter(|partition| partition.has_records())
    }
}
