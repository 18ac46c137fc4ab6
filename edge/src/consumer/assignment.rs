//! Decides which partitions the consumer reads.
//!
//! [`position`] finds where it continues in them, [`offsets`] tracks their commits, and [`ends`] tells how far they are read.
//! [`key`] follows the partition of a key, [`events`] tells the program of changes, and [`obstacles`] of problems.

mod ends;
pub(crate) mod events;
mod key;
mod obstacles;
pub(crate) mod offsets;
mod position;

use crate::base::ids::TopicId;
use crate::base::slots::{SlotMemory, Slots};
use crate::base::time::Time;
use crate::base::wakers::Interest;
use crate::consumer::partition::{
    AssignedPartition, Commits, EARLIEST, FetchState, Notice, Ownership, UNKNOWN_INDEX,
};
use crate::consumer::selection::{Partitions, Selection};
use crate::consumer::settings::{ConsumerSettings, OffsetStore};
use crate::consumer::subscription::{Choice, Loss, Start, StartAt, Subscription};
use crate::consumer::table::AssignedPartitions;
use crate::context::Context;
use crate::status::cause::{Cause, Limit, SelectionFault};
use crate::status::problems::Scope;
use kafka_codec::{ErrorCode, Uuid};

/// The subscriptions, and the partitions that the consumer reads for them.
pub(crate) struct Assignment<'d> {
    pub(super) subscriptions: Slots<'d, TopicId, Subscription>,
    pub(super) partitions: AssignedPartitions<'d>,
    /// `None` until it is known whether there is a store.
    offset_store: Option<OffsetStore>,
    max_wait: u32,
    commit_interval: u16,
    max_poll_interval: u32,
    /// The time at which revoked partitions are given up, even if the program has not finished their records.
    grace_ends_at: Time,
    /// The time at which the newest Fetch request was sent that has had a response.
    ends_asked_at: Time,
    /// The rank of the partition whose offset the store has saved last, until it has synced.
    saved_rank: u16,
    /// `true` if the store may have offsets of partitions that their subscription has not chosen.
    has_unchosen_offsets: bool,
    /// Counts how often the program has moved a position or changed its partitions.
    changes: u8,
    /// Follows the partition of a key. A pointer, so that it is linked only if the program selects partitions.
    key_reviewer: Option<fn(&mut Assignment<'_>, &mut Context<'_>, TopicId, has_holds: bool)>,
}

impl<'d> Assignment<'d> {
    pub(super) fn new(
        settings: &ConsumerSettings,
        subscriptions: SlotMemory<'d, Subscription>,
        partitions: SlotMemory<'d, AssignedPartition>,
    ) -> Self {
        Self {
            subscriptions: Slots::new(subscriptions),
            partitions: AssignedPartitions::new(partitions),
            offset_store: None,
            max_wait: settings.max_wait,
            commit_interval: settings.commit_interval,
            max_poll_interval: settings.max_poll_interval,
            grace_ends_at: 0,
            ends_asked_at: 0,
            saved_rank: 0,
            has_unchosen_offsets: false,
            changes: 0,
            key_reviewer: None,
        }
    }

    pub(super) fn offset_store(&self) -> Option<OffsetStore> {
        self.offset_store
    }

    /// Starts the consumer, unless it has started already.
    pub(crate) fn start(&mut self, offset_store: OffsetStore) {
        self.offset_store.get_or_insert(offset_store);
    }

    pub(crate) fn is_started(&self) -> bool {
        self.offset_store.is_some()
    }

    pub(crate) fn uses_group(&self) -> bool {
        self.offset_store == Some(OffsetStore::Group)
    }

    pub(crate) fn max_wait(&self) -> Time {
        self.max_wait.into()
    }

    pub(crate) fn max_poll_interval(&self) -> Time {
        self.max_poll_interval.into()
    }

    pub(crate) fn is_subscribed(&self, topic: TopicId) -> bool {
        self.subscriptions.get(topic).is_some()
    }

    /// Returns `true` if the consumer chooses the partitions of a topic itself, and knows their stored offsets.
    pub(super) fn may_assign(&self, topic: TopicId) -> bool {
        self.offset_store == Some(OffsetStore::Nowhere)
            || self.subscriptions.get(topic).is_some_and(|known| known.is_restored)
    }

    pub(crate) fn topics(&self) -> impl Iterator<Item = TopicId> {
        self.subscriptions.iter().map(|(topic, _)| topic)
    }

    /// Returns the subscribed topic with this id. The search begins at the `last` one, since responses keep the order of requests.
    pub(crate) fn topic_with_id(
        &self,
        cx: &Context<'_>,
        id: Uuid,
        last: TopicId,
    ) -> Option<TopicId> {
        let mut topics = self.subscriptions.ids_from(last);
        topics.find(|topic| cx.topics.uuid(*topic) == id && self.is_subscribed(*topic))
    }

    /// Returns all partitions, sorted by their topics and indexes.
    pub(crate) fn partitions(&self) -> impl Iterator<Item = &AssignedPartition> {
        self.partitions.values()
    }

    pub(crate) fn partitions_of(&self, topic: TopicId) -> impl Iterator<Item = &AssignedPartition> {
        self.partitions.of(topic)
    }

    /// Notes that the program has moved a position or changed its partitions.
    pub(super) fn note_change(&mut self) {
        self.changes = self.changes.wrapping_add(1);
    }

    /// Returns a number that changes whenever the program wants other records.
    pub(crate) fn work_counter(&self) -> u32 {
        self.topics().count() as u32 + u32::from(self.changes)
    }

    /// Returns the partitions, for questions about their brokers.
    pub(crate) fn routes(&self) -> &AssignedPartitions<'d> {
        &self.partitions
    }

    pub(crate) fn routes_mut(&mut self) -> &mut AssignedPartitions<'d> {
        &mut self.partitions
    }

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

    /// Subscribes to the chosen partitions of a topic, which take their slots at once. Returns `false` if the consumer is subscribed
    /// to them already. `hash_of` is the producer's hash of keys.
    pub(crate) fn select(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        selection: &Selection<'_>,
        commits: Commits,
        is_member: bool,
        hash_of: fn(&[u8]) -> i32,
    ) -> Result<bool, Cause> {
        selection.check(is_member).map_err(Cause::Selection)?;
        let (choice, indexes) = match selection.partitions {
            Partitions::All => (Choice::All, [].as_slice()),
            Partitions::Listed(list) => (Choice::Listed, list),
            Partitions::OfKey(key) => {
                (Choice::Key { hash: hash_of(key), count: 0 }, [UNKNOWN_INDEX].as_slice())
            }
        };
        if let Some(known) = self.subscriptions.get(topic) {
            let is_same = match (known.choice, choice) {
                (Choice::Key { hash: old, .. }, Choice::Key { hash: new, .. }) => old == new,
                (Choice::Listed, Choice::Listed) => self.has_exactly(topic, indexes),
                (old, new) => old == new,
            };
            return if known.commits != commits {
                Err(Cause::Selection(SelectionFault::InUse))
            } else if is_same {
                Ok(false)
            } else {
                Err(Cause::Selection(SelectionFault::Conflict))
            };
        }
        // The other subscriptions of a member may give their slots up.
        let slots =
            if is_member { self.partitions.capacity() } else { self.partitions.vacancies() };
        if commits == Commits::Manual && slots == 0 {
            return Err(Cause::Limit(Limit::ConsumerPartitions));
        }
        for &index in indexes {
            if self.partitions.find_mut(topic, index).is_none()
                && self.partitions.add(topic, index, selection.start.position(), commits).is_none()
            {
                self.partitions.remove_if(cx, |known| known.topic() == topic);
                return Err(Cause::Limit(Limit::ConsumerPartitions));
            }
        }
        self.key_reviewer =
            Some(|assignment, cx, topic, has_holds| assignment.review_key(cx, topic, has_holds));
        self.subscriptions.insert(topic, Subscription::new(choice, selection.start, commits));
        cx.topics.invalidate(topic);
        Ok(true)
    }

    /// Returns `true` if these partitions of a topic have slots, and no others.
    fn has_exactly(&self, topic: TopicId, indexes: &[i32]) -> bool {
        indexes.iter().all(|index| self.partitions.find(topic, *index).is_some())
            && self.partitions.of(topic).all(|known| indexes.contains(&known.index()))
    }

    /// Assigns the chosen partitions of a subscribed topic, which has at least `count`, unless a group does that.
    ///
    /// If all are chosen and there are too few slots from the start, the program gets no records of the topic. If partitions are
    /// added later, it continues without those.
    pub(super) fn assign_topic(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        count: i32,
        has_holds: bool,
    ) {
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
            return self.review_choice(cx, topic, has_holds);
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

    /// Replaces the partitions of a subscribed topic with these, for which there must be slots.
    pub(super) fn assign_listed(&mut self, cx: &mut Context<'_>, topic: TopicId, indexes: &[i32]) {
        let Some(subscription) = self.subscriptions.get_mut(topic) else { return };
        (subscription.choice, subscription.lacks_slots) = (Choice::Listed, false);
        let (position, commits) = (subscription.start.position(), subscription.commits);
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
        cx.resolve(Scope::Assign(topic));
        cx.wake(Interest::Store);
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
        self.add_from_group(cx, topic, index).is_some()
    }

    /// Adds a partition, if need be in the slot of a released one.
    fn add_from_group(&mut self, cx: &mut Context<'_>, topic: TopicId, index: i32) -> Option<()> {
        let partition = if let Some(old) = self.partitions.find_entry(topic, index) {
            let (id, is_untold) = (old.id(), old.notice == Some(Notice::Revoking));
            let position = self.subscriptions.get(topic)?.initial_position(index);
            let new = self.partitions.replace(cx, id, index, position)?;
            new.notice = Some(if is_untold { Notice::Returned } else { Notice::Unannounced });
            new
        } else {
            if self.partitions.vacancies() == 0 {
                self.give_up(cx, &AssignedPartition::is_released);
            }
            self.add_partition(cx, topic, index)?
        };
        partition.state = FetchState::AwaitingCommitted;
        Some(())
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
        for partition in self.partitions.values_mut() {
            if is_due(partition) && partition.is_in_use() && !partition.holds_rebalance_up() {
                partition.ownership = Ownership::Released;
                cx.resolve(partition.scope());
                cx.resolve(Scope::Revoke(partition.topic()));
            }
        }
        self.give_up(cx, &is_due);
    }

    /// Raises a problem for each topic whose revoked partitions wait for the program's commit.
    pub(crate) fn report_holdups(&self, cx: &mut Context<'_>) {
        let held = self.partitions().filter(|known| known.holds_rebalance_up());
        for partition in held.filter(|known| known.commits() == Commits::Manual) {
            cx.raise(Scope::Revoke(partition.topic()), Cause::RebalanceHeldUp);
        }
    }

    /// Gives up all partitions without a commit, since other members have them already.
    pub(crate) fn release_all(&mut self, cx: &mut Context<'_>) {
        self.give_up(cx, &|_| true);
    }

    fn give_up(&mut self, cx: &mut Context<'_>, matches: &dyn Fn(&AssignedPartition) -> bool) {
        self.note_losses(cx, matches);
        self.partitions.remove_if(cx, matches);
    }

    /// Notes what the program loses with the partitions that match.
    fn note_losses(&mut self, cx: &mut Context<'_>, matches: &dyn Fn(&AssignedPartition) -> bool) {
        let has_place = self.offset_store != Some(OffsetStore::Nowhere);
        let entries = self.partitions.ranks().filter_map(|rank| self.partitions.entry_at(rank));
        for partition in entries.filter(|known| matches(known)) {
            if partition.is_revoked() {
                cx.resolve(Scope::Revoke(partition.topic()));
            }
            let Some(subscription) = self.subscriptions.get_mut(partition.topic()) else {
                continue;
            };
            if has_place && (partition.has_moved() || partition.has_uncommitted_records()) {
                subscription.loss = Loss::Unreported;
            }
            subscription.has_lost_partitions |= matches!(
                partition.notice,
                Some(Notice::Assigned | Notice::Revoking | Notice::Returned)
            );
        }
    }

    /// Gives up all positions, since the cluster was replaced.
    pub(super) fn forget_cluster(&mut self, cx: &mut Context<'_>) {
        self.note_losses(cx, &|_| true);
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
            cx.resolve(Scope::Assign(topic));
        }
        for subscription in self.subscriptions.values_mut() {
            (subscription.partition_count, subscription.fewest_partitions) = (None, i32::MAX);
            if let Choice::Key { count, .. } = &mut subscription.choice {
                *count = 0;
            }
        }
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

impl AssignedPartition {
    /// Returns `true` if the partition is revoked, and the program has work in it that it may still commit.
    fn holds_rebalance_up(&self) -> bool {
        self.is_revoked()
            && self.is_in_use()
            && (self.commits() == Commits::Automatic || !self.is_committed())
    }
}

/// Returns the time at which a revoked partition is given up, once there is nothing to commit.
fn release_at(partition: &AssignedPartition, grace_ends_at: Time) -> Option<Time> {
    let time = if partition.holds_rebalance_up() { grace_ends_at } else { 0 };
    (partition.is_revoked() && partition.group_commit_at().is_none()).then_some(time)
}
