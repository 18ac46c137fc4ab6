//! Keeps the metadata of the partitions in use in the store, so that the next start needs no request for it.
//!
//! These hints give way to all other values.

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::{Endpoint, TopicId, ValueKey};
use crate::persist::budget::Demand;
use crate::persist::hint::Hint;
use crate::persist::hints::{MAX_HINTS, StoredHint, Whereabouts, shape};
use crate::persist::journal::Journal;
use crate::persist::operation::{Item, StoreOp};
use crate::persist::value::{self, Value, ValueBuffer};

/// The number of producer slots above which they get no hints. Partitions may then take turns, and each turn would be a write.
const MAX_PRODUCED: usize = 4;
/// The number of hints that one run saves. On a device that stays up, further changes would only wear the flash out.
const MAX_SAVES: u8 = 24;
/// The size of a hint after millions of records, without its host name.
const HINT_LEN: usize = 80;

impl Journal<'_, '_> {
    /// Returns the hash that the hints of a topic have.
    pub(super) fn scope_of(&self, topic: TopicId) -> Fingerprint {
        let entries = self.cx.brokers.bootstrap(&self.cx.strings);
        let hash =
            entries.fold(self.cx.cluster.id(), |hash, entry| hash.extend(entry).extend(b","));
        hash.extend(self.cx.topic_name(topic))
    }

    /// Returns the partitions that should have hints.
    fn hinted(&self) -> impl Iterator<Item = Whereabouts> {
        let produced = self.sender.partitions().values().filter_map(|partition| {
            let (topic, index, leader_epoch) =
                (partition.topic(), partition.index(), partition.leader_epoch());
            Some(Whereabouts {
                topic,
                index,
                is_consumed: false,
                node: partition.leader()?,
                leader_epoch,
            })
        });
        // Without a subscription, a constant 0 lets the optimizer remove the code for consumed partitions.
        let most = self.consumer.used_assignment().map_or(0, |_| MAX_HINTS);
        let consumed = self.consumer.assignment().partitions().filter_map(|partition| {
            let (node, leader_epoch) = (partition.read_replica()?, partition.leader_epoch());
            Some(Whereabouts {
                topic: partition.topic(),
                index: partition.index(),
                is_consumed: true,
                node,
                leader_epoch,
            })
        });
        let slots = self.sender.partitions().len();
        let produced_count = if slots <= MAX_PRODUCED { slots } else { 0 };
        // A topic needs no request only if all of its consumed partitions have hints.
        let has_room = most > 0
            && self.consumer.assignment().partitions().nth(MAX_HINTS - produced_count).is_none();
        produced.take(produced_count).chain(consumed.take(if has_room { most } else { 0 }))
    }

    /// Returns the hint for a partition and the host name of its broker, if they are known.
    fn hint_for(&self, partition: Whereabouts) -> Option<(Hint, &[u8])> {
        let (Whereabouts { topic, index, is_consumed, node, leader_epoch }, cx) =
            (partition, &*self.cx);
        let (host, port) = cx.brokers.address(&cx.strings, Endpoint::Broker(node))?;
        let age =
            (cx.now() + cx.timing.metadata_max_age()).saturating_sub(cx.topics.expires_at(topic));
        let hint = Hint {
            scope: self.scope_of(topic),
            index,
            is_consumed,
            topic_id: cx.topics.uuid(topic),
            partition_count: cx.topics.partition_count(topic),
            node,
            port,
            // Only consumers need it.
            leader_epoch: if is_consumed { leader_epoch } else { -1 },
            profile: cx.brokers.profile(node),
            refreshed_at: cx.clock.trusted_seconds().saturating_sub((age / 1_000) as u32),
        };
        (0..hint.partition_count).contains(&index).then_some((hint, host))
    }

    /// Returns the slot for a hint: its own, a free one, or one of a partition that is not in use.
    fn slot_for(&self, hint: &Hint) -> Option<usize> {
        let stored = &self.state.hints.stored;
        let is_used = |stored: &StoredHint| {
            self.hinted()
                .filter_map(|other| self.hint_for(other))
                .any(|(other, _)| stored.is_about(&other))
        };
        let find = |matches: &dyn Fn(&StoredHint) -> bool| {
            stored.iter().position(|slot| slot.as_ref().is_some_and(matches))
        };
        find(&|stored| stored.is_about(hint))
            .or_else(|| stored.iter().position(Option::is_none))
            .or_else(|| find(&|stored| !is_used(stored)))
    }

    /// Returns the bytes that the stored hints take, besides that in `slot`.
    fn hint_bytes(&self, slot: Option<usize>) -> usize {
        let others =
            self.state.hints.stored.iter().enumerate().filter(|(index, _)| Some(*index) != slot);
        others
            .filter_map(|(_, stored)| *stored)
            .map(|stored| self.hint_size(stored.host_len.into()))
            .sum()
    }

    fn hint_size(&self, host_len: usize) -> usize {
        self.state.budget.overhead() + HINT_LEN + host_len
    }

    fn has_room_for_hints(&self, demand: &Demand, bytes: usize) -> bool {
        // Other values can take all keys.
        demand.partitions <= usize::from(self.state.max_key / 8)
            && self.state.budget.has_spare(demand, bytes)
    }

    /// Returns `true` if a broker has described the topic of a hint, and it has changed since.
    fn is_outdated(&self, hint: &StoredHint) -> bool {
        let topics = &self.cx.topics;
        topics.ids().any(|topic| {
            let count = topics.partition_count(topic);
            count > 0
                && !topics.is_recalled(topic)
                && hint.shape != shape(topics.uuid(topic), count)
                && hint.scope == self.scope_of(topic).pack() as u32
        })
    }

    /// Frees the key of a hint if it would mislead the next start, or other values need its room.
    pub(super) fn next_hint_removal(&mut self, demand: &Demand) -> Option<StoreOp> {
        let bytes = self.hint_bytes(None);
        let lacks_room = bytes > 0 && !self.has_room_for_hints(demand, bytes);
        let refreshes = self.cx.topics.refreshes();
        let has_to_go = |hint: StoredHint| {
            lacks_room || self.state.hints.checked_at != refreshes && self.is_outdated(&hint)
        };
        let Some(slot) =
            self.state.hints.stored.iter().position(|slot| slot.is_some_and(has_to_go))
        else {
            self.state.hints.checked_at = refreshes;
            return None;
        };
        let hint = self.state.hints.stored.get_mut(slot)?.take()?;
        Some(StoreOp::Save(Item::Evicted, Some(hint.key)))
    }

    /// Saves a hint that is new or has changed.
    pub(super) fn next_hint_save(&self, demand: &Demand) -> Option<StoreOp> {
        let hints = &self.state.hints;
        if hints.saves >= MAX_SAVES
            || self.cx.cluster.id().is_empty()
            || self.consumer.assignment().uses_group()
        {
            return None;
        }
        self.hinted().filter(|partition| !self.cx.topics.is_recalled(partition.topic)).find_map(
            |partition| {
                let (hint, host) = self.hint_for(partition)?;
                let slot = self.slot_for(&hint)?;
                let old = *hints.stored.get(slot)?;
                let is_current =
                    old.is_some_and(|old| old.digest == hint.digest(host) && !old.is_expired);
                let fits = || {
                    let bytes = self.hint_bytes(Some(slot)) + self.hint_size(host.len());
                    Value::Hint(hint).len(self.outbox.totals(), host.len()) <= self.state.max_value
                        && self.has_room_for_hints(demand, bytes)
                };
                (!is_current && fits())
                    .then_some(StoreOp::Save(Item::Hint(partition), old.map(|old| old.key)))
            },
        )
    }

    /// Returns the hint that is saved under `key`, and puts its host name into `out`. Returns `None` if it is no longer known.
    pub(super) fn snapshot_hint(
        &mut self,
        partition: Whereabouts,
        key: ValueKey,
        out: &mut ValueBuffer,
    ) -> Option<(Value, usize)> {
        let hints = &mut self.state.hints;
        hints.saves = hints.saves.saturating_add(1);
        hints.stored.iter_mut().for_each(|slot| _ = slot.take_if(|old| old.key == key));
        let (hint, host) = self.hint_for(partition)?;
        let value = Some(Value::Hint(hint))
            .filter(|value| value.len(self.outbox.totals(), host.len()) <= self.state.max_value)?;
        let (stored, host_len) = (StoredHint::new(key, &hint, host), value::put_name(host, out));
        *self.state.hints.stored.iter_mut().find(|slot| slot.is_none())? = Some(stored);
        Some((value, host_len))
    }
}
