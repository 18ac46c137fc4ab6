//! Decides which partitions the consumer reads, and from which brokers.

use crate::base::ids::{NodeId, TopicId};
use crate::base::time::Time;
use crate::base::wakers::Interest;
use crate::consumer::partition::{
    AssignedPartition, Commits, EARLIEST, FetchState, Notice, Ownership, UNKNOWN_INDEX,
};
use crate::consumer::subscription::{Choice, Loss, Start, StartAt, Subscription};
use crate::consumer::{Consumer, OffsetStore};
use crate::context::Context;
use crate::status::cause::{Cause, Limit, SelectionFault};
use crate::status::problems::Scope;
use kafka_codec::ErrorCode;

impl Consumer<'_> {
    /// Subscribes to all partitions of a topic, with automatic commits. Returns `false` if the consumer is subscribed to them already.
    pub(crate) fn follow(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        start: Start,
    ) -> Result<bool, Cause> {
        match self.subscriptions.get(topic).map(|known| (known.choice, known.commits)) {
            Some((_, Commits::Manual)) => return Err(Cause::Selection(SelectionFault::InUse)),
            Some((Choice::All, _)) => return Ok(false),
            Some(_) => return Err(Cause::Selection(SelectionFault::Conflict)),
            None => {}
        }
        self.subscriptions
            .insert(topic, Subscription::new(Choice::All, StartAt::of(start), Commits::Automatic));
        cx.topics.invalidate(topic);
        Ok(true)
    }

    /// Assigns the chosen partitions of a subscribed topic, which has at least `count`, unless a group does that.
    ///
    /// If all are chosen and there are too few slots from the start, the program gets no records of the topic. If partitions are
    /// added later, it continues without those.
    pub(crate) fn assign_topic(&mut self, cx: &mut Context<'_>, topic: TopicId, count: i32) {
        let (may_assign, is_in_doubt) = (self.may_assign(topic), self.contradicts_hint(cx, topic));
        let Some(subscription) = self.subscriptions.get_mut(topic) else { return };
        // This runs before each Fetch request, so the program learns of a partition before its records.
        subscription.events_from = 0;
        if is_in_doubt {
            return;
        }
        if let Choice::Key { count: known, .. } = &mut subscription.choice {
            if !cx.topics.is_recalled(topic) || may_assign && *known == 0 {
                *known = count.max(*known);
            } else if count > *known {
                // The hint can be of an earlier topic with more partitions, so only a broker moves the key.
                cx.topics.invalidate(topic);
            }
            return self.review_choice(cx, topic);
        }
        if !may_assign || count <= subscription.partition_count.unwrap_or(0) {
            return;
        }
        if subscription.choice == Choice::All {
            for index in 0..count {
                if self.partitions.find_mut(topic, index).is_some() {
                    continue;
                }
                let Some(partition) = self.add_partition(cx, topic, index) else { return };
                partition.wants_commit = true;
            }
        } else {
            self.partitions.update(topic, |known| known.wants_commit |= known.key.is_none());
        }
        if let Some(subscription) = self.subscriptions.get_mut(topic) {
            subscription.partition_count = Some(count);
        }
    }

    fn add_partition(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        index: i32,
    ) -> Option<&mut AssignedPartition> {
        let subscription = self.subscriptions.get_mut(topic)?;
        let position = subscription.initial_position(index);
        let Some(partition) = self.partitions.add(topic, index, position, subscription.commits)
        else {
            subscription.lacks_slots |= !cx.problems.contains(Scope::Assign(topic));
            cx.raise(Scope::Assign(topic), Cause::Limit(Limit::ConsumerPartitions));
            return None;
        };
        cx.topics.invalidate(topic);
        Some(partition)
    }

    /// Begins an assignment by the group. [`assign`](Self::assign) names its partitions.
    pub(crate) fn begin_assignment(&mut self, cx: &mut Context<'_>) {
        self.topics().for_each(|topic| cx.resolve(Scope::Assign(topic)));
        for partition in self.partitions.values_mut().filter(|known| !known.is_revoked()) {
            partition.ownership = Ownership::Unconfirmed;
        }
    }

    /// Keeps or adds a partition of the group's assignment. Returns `true` if it was added.
    pub(crate) fn assign(&mut self, cx: &mut Context<'_>, topic: TopicId, index: i32) -> bool {
        if let Some(known) = self.partitions.find_mut(topic, index) {
            if known.ownership == Ownership::Unconfirmed {
                known.ownership = Ownership::Owned;
            }
            return false;
        }
        let Some(partition) = self.add_partition(cx, topic, index) else { return false };
        partition.state = FetchState::AwaitingCommitted;
        true
    }

    /// Revokes the partitions that the assignment has not named.
    pub(crate) fn end_assignment(&mut self, cx: &mut Context<'_>) {
        if !self.has_revoked() {
            self.grace_ends_at = cx.now() + self.max_poll_interval();
        }
        for partition in self.partitions.values_mut() {
            if partition.ownership == Ownership::Unconfirmed {
                partition.ownership = Ownership::Revoked;
                (partition.commit_failures, partition.next_commit_at) = (0, 0);
                partition.announce_revocation(cx);
            }
        }
        self.subscriptions.values_mut().for_each(|subscription| subscription.events_from = 0);
    }

    pub(crate) fn revoke_all(&mut self, cx: &mut Context<'_>) {
        self.begin_assignment(cx);
        self.end_assignment(cx);
    }

    /// Stops waiting for the program to finish its records of revoked partitions. Their next owners get these again.
    pub(crate) fn end_grace(&mut self) {
        self.grace_ends_at = 0;
    }

    pub(crate) fn has_revoked(&self) -> bool {
        self.partitions().any(AssignedPartition::is_revoked)
    }

    /// Returns the time at which a partition needs the coordinator: for a commit, or to be given up after its last one.
    pub(crate) fn coordinator_due_at(&self, partition: &AssignedPartition) -> Option<Time> {
        partition.group_commit_at().or(release_at(partition, self.grace_ends_at))
    }

    /// Gives up the revoked partitions whose time has come.
    pub(crate) fn release_revoked(&mut self, cx: &mut Context<'_>) {
        let (now, grace_ends_at) = (cx.now(), self.grace_ends_at);
        let is_due = |known: &AssignedPartition| {
            release_at(known, grace_ends_at).is_some_and(|time| time <= now)
        };
        self.note_losses(&is_due);
        self.partitions.remove_if(cx, is_due);
    }

    /// Gives up all partitions without a commit, since other members have them already.
    pub(crate) fn release_all(&mut self, cx: &mut Context<'_>) {
        self.note_losses(&|_| true);
        self.partitions.remove_if(cx, |_| true);
    }

    /// Notes what the program loses with the partitions that match.
    fn note_losses(&mut self, matches: &dyn Fn(&AssignedPartition) -> bool) {
        let has_place = self.offset_store != Some(OffsetStore::Nowhere);
        for partition in self.partitions.values().filter(|known| matches(known)) {
            let Some(subscription) = self.subscriptions.get_mut(partition.topic()) else {
                continue;
            };
            if has_place && (partition.has_moved() || partition.has_uncommitted_records()) {
                subscription.loss = Loss::Unreported;
            }
            subscription.has_lost_partitions |=
                matches!(partition.notice, Some(Notice::Assigned | Notice::Revoking));
        }
    }

    /// Gives up all positions, since the cluster was replaced.
    pub(crate) fn forget_cluster(&mut self, cx: &mut Context<'_>) {
        self.note_losses(&|_| true);
        let choice_of =
            |topic| self.subscriptions.get(topic).map(|known| (known.choice, known.start));
        self.partitions.remove_if(cx, |known| {
            matches!(choice_of(known.topic()), None | Some((Choice::All, _)))
        });
        // The slots are the only record of which partitions are chosen.
        for rank in self.partitions.ranks() {
            if let Some(old) = self.partitions.at(rank)
                && let Some((choice, start)) = choice_of(old.topic())
            {
                let index = if choice == Choice::Listed { old.index() } else { UNKNOWN_INDEX };
                self.partitions.replace(cx, old.id(), index, start.position());
            }
        }
        for topic in self.subscriptions.ids() {
            self.drop_records(cx, topic);
            cx.resolve(Scope::Assign(topic));
        }
        for subscription in self.subscriptions.values_mut() {
            (subscription.partition_count, subscription.fewest_partitions) = (None, i32::MAX);
            if let Choice::Key { count, .. } = &mut subscription.choice {
                *count = 0;
            }
        }
    }

    pub(crate) fn set_leader(&mut self, topic: TopicId, index: i32, leader: Option<NodeId>) {
        if let Some(partition) = self.partitions.find_mut(topic, index) {
            (partition.leader, partition.read_replica) = (leader, leader);
            partition.followers = [None; 2];
        }
    }

    pub(crate) fn set_leader_epoch(&mut self, topic: TopicId, index: i32, epoch: i32) {
        if let Some(partition) = self.partitions.find_mut(topic, index)
            && partition.leader_epoch != epoch
        {
            // The response to a request in flight would be taken for one of this epoch.
            (partition.leader_epoch, partition.requested_by) = (epoch, None);
            // An election explains why a follower has refused a request.
            partition.leader_requests = 0;
        }
    }

    /// Notes an in-sync replica of a partition, and reads from it if it `is_connected` and no follower has refused lately.
    pub(crate) fn add_replica(
        &mut self,
        topic: TopicId,
        index: i32,
        node: NodeId,
        is_connected: bool,
    ) {
        let Some(partition) = self.partitions.find_mut(topic, index) else { return };
        if is_connected && partition.leader_requests == 0 {
            partition.read_replica = Some(node);
        }
        if partition.leader != Some(node)
            && let Some(free) = partition.followers.iter_mut().find(|slot| slot.is_none())
        {
            *free = Some(node);
        }
    }

    /// Reads from the broker that the only connection has reached, wherever that is known to be in sync.
    // Inlining this takes more flash.
    #[inline(never)]
    pub(crate) fn prefer_replica(&mut self, node: NodeId) {
        let may_move =
            |known: &AssignedPartition| known.leader.is_some() && known.leader_requests == 0;
        for partition in self.partitions.values_mut().filter(|known| may_move(known)) {
            if partition.leader == Some(node) || partition.followers.contains(&Some(node)) {
                partition.read_replica = Some(node);
            }
        }
    }

    /// Stops using a broker, since it cannot be reached.
    pub(crate) fn forget_broker(&mut self, cx: &mut Context<'_>, node: Option<NodeId>) {
        for partition in
            self.partitions.values_mut().filter(|known| node.is_some() && known.uses(node))
        {
            (partition.leader, partition.read_replica) = (None, None);
            partition.back_off(cx);
        }
    }

    /// Returns `true` if the next request of a partition goes to a broker.
    pub(crate) fn has_work_at(&self, node: NodeId) -> bool {
        self.partitions().any(|known| known.broker() == Some(node))
    }

    pub(crate) fn needs_broker(&self, node: NodeId) -> bool {
        self.partitions().any(|known| known.uses(Some(node)))
    }

    /// Ends a Metadata response for a topic with `count` partitions. A topic that was recreated can have fewer than before.
    pub(crate) fn handle_metadata(&mut self, cx: &mut Context<'_>, topic: TopicId, count: i32) {
        let Some(subscription) = self.subscriptions.get_mut(topic) else { return };
        subscription.fewest_partitions = subscription.fewest_partitions.min(count);
        if let Choice::Key { count: known, .. } = &mut subscription.choice {
            *known = count;
        }
        for rank in self.partitions.first_rank(topic, count)..self.partitions.ranks_of(topic).end {
            let Some(partition) = self.partitions.at_mut(rank) else { continue };
            // It keeps its slot and its position, in case that the metadata is stale.
            (partition.leader, partition.read_replica, partition.end) = (None, None, None);
            if subscription.choice != Choice::Listed {
                cx.resolve(partition.scope());
                continue;
            }
            cx.raise(partition.scope(), Cause::Refused(ErrorCode::UnknownTopicOrPartition));
            if partition.position < 0 && partition.position != EARLIEST {
                // All records that it gets are new.
                partition.restart(EARLIEST);
            }
        }
        // The topic may be caught up now.
        cx.wake(Interest::Progress);
    }

    /// Returns `true` if a subscription waits for its topic's number of partitions, and makes no request until then.
    pub(crate) fn is_unassigned(&self, topic: TopicId) -> bool {
        self.subscriptions.get(topic).is_some_and(|known| known.partition_count.is_none())
    }

    /// Returns `true` if one of the `count` partitions of a topic has no leader, or one that the group or the program has named.
    pub(crate) fn lacks_leader(&self, topic: TopicId, count: i32) -> bool {
        let is_named = self.offset_store == Some(OffsetStore::Group)
            || self.subscriptions.get(topic).is_some_and(|known| known.choice == Choice::Listed);
        (self.partitions.of(topic))
            .any(|known| known.leader.is_none() && (is_named || known.index() < count))
    }
}

/// Returns the time at which a revoked partition is given up, once there is nothing to commit.
fn release_at(partition: &AssignedPartition, grace_ends_at: Time) -> Option<Time> {
    let time = if partition.is_in_use() { grace_ends_at } else { 0 };
    (partition.is_revoked() && partition.group_commit_at().is_none()).then_some(time)
}
