//! Gives the parts the metadata of the last run, before the first connection.
//!
//! If a hint names a silent address, and the power goes before the timeout, no run would ever try another. So a run uses the hints
//! only if the next one can tell that they have failed: by a new record that still waits, or else by a mark in the store.

use crate::base::ids::{TopicId, ValueKey};
use crate::base::random::Random;
use crate::base::time::Time;
use crate::base::wakers::Interest;
use crate::cluster::address::Address;
use crate::outbox::inventory::Totals;
use crate::outbox::snapshot::Part;
use crate::persist::hint::Hint;
use crate::persist::hints::Phase;
use crate::persist::journal::Journal;
use crate::persist::operation::{Item, StoreOp};
use crate::persist::value::{self, Value};
use crate::status::problems::Scope;

/// The number of records after which metadata has expired, if the time is not known.
const RECORDS_PER_REFRESH: u64 = 16;
/// The number of records after which an older broker is asked for its versions again, since it may have been upgraded.
const RECORDS_PER_NEGOTIATION: u64 = 256;

impl Journal<'_, '_> {
    /// Returns `true` if a connection may open. Otherwise, the store reads the hints first.
    pub(crate) fn poll_recalled(&mut self) -> bool {
        let (hints, totals) = (&mut self.state.hints, self.outbox.totals());
        if !core::mem::replace(&mut hints.has_seeded_turn, true) && totals.delivered > 0 {
            // The client's random numbers are the same at each start.
            let mut random = Random::new(self.cx.clock.trusted_seconds());
            random.mix(totals.stored ^ totals.delivered << 32);
            self.cx.brokers.seed_turn(random.below(u32::MAX));
        }
        if hints.phase == Phase::Unread {
            // A group needs more versions than a hint has.
            let is_usable = !hints.is_distrusted
                && !self.consumer.assignment().uses_group()
                && !self.cx.problems.contains(Scope::Store);
            hints.phase = if is_usable { Phase::Wanted } else { Phase::Over };
            self.cx.wake(Interest::Store);
        }
        hints.phase == Phase::Over
    }

    /// Notes that a connection has reached the cluster, or has failed soon enough for this run to try others.
    pub(crate) fn trust_hints(&mut self) {
        if core::mem::take(&mut self.state.hints.is_distrusted) {
            self.outbox.save_identity(self.cx);
        }
    }

    /// Loads the next hint of a topic in memory.
    pub(super) fn next_recall(&mut self) -> Option<StoreOp> {
        if self.state.hints.phase != Phase::Wanted {
            return None;
        }
        for topic in self.cx.topics.ids() {
            let scope = self.scope_of(topic).pack() as u32;
            let mut stored = self.state.hints.stored.iter().flatten();
            if let Some(hint) = stored.find(|hint| hint.scope == scope && !hint.is_read) {
                return Some(StoreOp::LoadHint(topic, hint.key));
            }
        }
        self.end_recall()
    }

    pub(crate) fn handle_hint(&mut self, topic: TopicId, key: ValueKey, value: &[u8]) {
        let is_expired = match Value::decode(value) {
            Some(Value::Hint(hint)) if hint.scope == self.scope_of(topic) => {
                self.apply_hint(topic, &hint, value)
            }
            _ => true,
        };
        for stored in
            self.state.hints.stored.iter_mut().flatten().filter(|stored| stored.key == key)
        {
            (stored.is_read, stored.is_expired) = (true, is_expired);
        }
    }

    /// Passes a hint on. Returns `true` if it has expired.
    fn apply_hint(&mut self, topic: TopicId, hint: &Hint, value: &[u8]) -> bool {
        let mut then = Totals::default();
        value::merge_totals(value, &mut then);
        let keeps_profile = hint.profile.produces_by_id()
            || then.stored / RECORDS_PER_NEGOTIATION
                == self.outbox.totals().stored / RECORDS_PER_NEGOTIATION;
        let (mut expires_at, topics) = (self.expiry_of(hint, &then), &mut self.cx.topics);
        let (is_expired, is_first) = (expires_at == 0, topics.partition_count(topic) == 0);
        if !is_first {
            if (topics.uuid(topic), topics.partition_count(topic))
                != (hint.topic_id, hint.partition_count)
            {
                // One of the topic's hints is left over from before it changed.
                topics.invalidate(topic);
                return true;
            }
            expires_at = expires_at.max(topics.expires_at(topic));
        }
        // An older broker takes a topic's name for that of any topic, so the metadata has to come first.
        let is_stale = !hint.profile.produces_by_id() || !is_first && topics.expects_refresh(topic);
        topics.recall(topic, hint.topic_id, hint.partition_count, expires_at);
        if is_stale {
            topics.invalidate(topic);
        }

        let mut address = Address::default();
        address.push_host(value::name_of(value));
        address.set_port(hint.port.into());
        self.cx.brokers.recall(hint.node, &address);
        if keeps_profile {
            self.cx.brokers.set_profile(hint.node, hint.profile);
        }
        if !hint.is_consumed {
            self.outbox.recall_leader(
                self.sender,
                self.cx,
                topic,
                hint.partition_count,
                hint.index,
                hint.node,
            );
        } else if let Some(assignment) = self.consumer.used_assignment_mut()
            && let Some(partition) = assignment.partition_mut(topic, hint.index)
        {
            partition.set_leader(Some(hint.node));
            partition.set_leader_epoch(hint.leader_epoch);
            partition.forget_replaced_leader();
        }
        is_expired || !keeps_profile
    }

    /// Returns the time at which the metadata in a hint expires, or 0 if it has. It was saved with the totals `then`.
    fn expiry_of(&self, hint: &Hint, then: &Totals) -> Time {
        let (now, max_age) = (self.cx.clock.trusted_seconds(), self.cx.timing.metadata_max_age());
        let left = if now != 0 && hint.refreshed_at != 0 {
            now.checked_sub(hint.refreshed_at)
                .map_or(0, |age| max_age.saturating_sub(Time::from(age) * 1_000))
        } else {
            let records = self.outbox.totals().stored.saturating_sub(then.stored);
            // Stored records stand in for the time, so a run without any has to refresh.
            if records < RECORDS_PER_REFRESH && !self.sender.is_idle() { max_age } else { 0 }
        };
        if left == 0 { 0 } else { self.cx.now() + left }
    }

    /// Returns the operation that marks the hints, if that is needed.
    fn end_recall(&mut self) -> Option<StoreOp> {
        let mut is_used = false;
        for topic in self.cx.topics.ids() {
            let (is_recalled, count) =
                (self.cx.topics.is_recalled(topic), self.cx.topics.partition_count(topic));
            if is_recalled
                && (self.sender.lacks_leader(topic)
                    || self.outbox.lacks_leader(topic)
                    || self.consumer.used_assignment().is_some_and(|assignment| {
                        assignment.lacks_leader(topic, count) || assignment.is_unassigned(topic)
                    }))
            {
                self.cx.topics.invalidate(topic);
            }
            is_used |= is_recalled;
        }
        self.cx.brokers.draw_turn();
        self.state.hints.phase = Phase::Read;
        if is_used && !self.outbox.has_only_new_records(self.sender) {
            self.state.hints.is_distrusted = true;
            self.outbox.save_identity(self.cx);
            return Some(StoreOp::Save(Item::Producer(Part::Identity), self.state.identity_key));
        }
        None
    }

    /// Lets the connections open at the end of a round of the store, if it has read the hints or has failed.
    pub(super) fn release_connections(&mut self, has_failed: bool) {
        let phase = &mut self.state.hints.phase;
        if *phase == Phase::Read || *phase == Phase::Wanted && has_failed {
            *phase = Phase::Over;
            self.cx.wake(Interest::Network);
        }
    }
}
