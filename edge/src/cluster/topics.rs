//! The topics that the client uses, and the age of their metadata.

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::{NodeId, TopicId};
use crate::base::index::{Index, IndexMemory};
use crate::base::managed::ManagedSlice;
use crate::base::slots::{SlotId, SlotMemory, Slots};
use crate::base::strings::{StringRef, Strings};
use crate::base::time::Time;
use crate::cluster::leaders::{Leaders, Row};
use crate::status::cause::Limit;
use kafka_codec::Uuid;

/// The time for which other connections leave a refresh to the one that has begun it.
const REFRESH_CLAIM: Time = 1_000;

/// The number of leaders for which drivers provide room, for each partition slot.
pub(crate) const LEADERS_PER_SLOT: usize = 4;

/// The topics that the program, its store or its group have named.
pub(crate) struct Topics<'d> {
    slots: Slots<'d, TopicId, Topic>,
    by_name: Index<'d, TopicId>,
    leaders: Leaders<'d>,
    /// The topic with the id [`TopicId::SPARE`].
    spare: Option<Topic>,
    /// The topic that the program has named last.
    recent: TopicId,
    /// Changes whenever a topic is added or removed.
    version: u16,
    /// Changes whenever a broker describes a topic.
    refreshes: u32,
    /// The earliest time at which any refresh that has failed is repeated.
    retries_at: Time,
}

/// The memory of [`Topics`].
pub(crate) struct TopicMemory<'d> {
    pub(crate) slots: SlotMemory<'d, Topic>,
    pub(crate) index: IndexMemory<'d>,
    /// Room for the leaders of partitions, whether they are in use or not.
    pub(crate) leaders: ManagedSlice<'d, Option<NodeId>>,
}

/// The metadata of a topic.
#[derive(Clone, Copy, Default)]
pub(crate) struct Topic {
    name: StringRef,
    /// `true` if only the store has named it. No other topic is ever removed.
    is_lent: bool,
    /// The id, which differs from that of an earlier topic with this name.
    uuid: Uuid,
    /// The number of partitions, or 0 until it is known.
    partition_count: i32,
    leaders: Row,
    is_stale: bool,
    /// `true` if the last Metadata request has named it.
    is_asked: bool,
    /// The earliest time for the next refresh.
    refresh_at: Time,
    /// The time at which the number of partitions may be out of date.
    expires_at: Time,
    /// The number of consecutive refreshes that lacked a leader.
    failures: u8,
    refusal: Option<Refusal>,
    /// The broker that has to be asked for the next refresh, since another one is in doubt.
    informant: Option<NodeId>,
    /// `true` if that broker is only a *witness*: nothing speaks against the last response, which it is asked to confirm.
    is_witness: bool,
    /// The number of brokers in a row that have named a leader, and an earlier state of the topic than the client knows.
    outdated_brokers: u8,
    /// `true` if the metadata is from the store, and no broker has confirmed it since.
    is_recalled: bool,
}

/// The reason why the cluster does not describe a topic.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Refusal {
    Missing,
    Forbidden,
}

/// The XOR of the four words of a topic id. It is part of the store format.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) struct TopicTag(u32);

impl TopicTag {
    /// The id is not known, or the cluster has none.
    pub(crate) const NONE: Self = Self(0);

    pub(crate) fn pack(self) -> u32 {
        self.0
    }

    pub(crate) fn unpack(number: u32) -> Self {
        Self(number)
    }
}

#[cfg(feature = "std")]
impl TopicMemory<'static> {
    /// Allocates the memory for a client with these numbers of slots.
    pub(crate) fn allocate(topics: usize, partitions: usize) -> Self {
        use crate::base::index::Link;
        use crate::base::slots::Slot;
        Self {
            slots: vec![Slot::Free; topics].into(),
            index: vec![Link::NONE; topics].into(),
            leaders: vec![None; LEADERS_PER_SLOT * partitions].into(),
        }
    }
}

impl Topic {
    fn new(name: StringRef, is_lent: bool) -> Self {
        Self { name, is_lent, is_stale: true, ..Self::default() }
    }
}

impl<'d> Topics<'d> {
    pub(crate) fn new(memory: TopicMemory<'d>) -> Self {
        Self {
            slots: Slots::new(memory.slots),
            by_name: Index::new(memory.index),
            leaders: Leaders::new(memory.leaders),
            spare: None,
            recent: TopicId::NONE,
            version: 0,
            refreshes: 0,
            retries_at: 0,
        }
    }

    pub(crate) fn ids(&self) -> impl Iterator<Item = TopicId> + use<> {
        self.slots.ids()
    }

    /// Returns the same ids, and then [`TopicId::SPARE`].
    pub(crate) fn all_ids(&self) -> impl Iterator<Item = TopicId> + use<> {
        // `chain` would take much more flash.
        let end = self.slots.ids().len() as u16;
        (0..end + 1)
            .map(move |slot| if slot < end { TopicId::from_slot(slot) } else { TopicId::SPARE })
    }

    /// Returns the topic with this name, and adds it if it is new.
    pub(crate) fn intern(
        &mut self,
        strings: &mut Strings<'_>,
        name: &[u8],
    ) -> Result<TopicId, Limit> {
        if self.is_recent(strings, name) {
            return Ok(self.recent);
        }
        let id = self.find_or_add(strings, name, None)?;
        self.recent = id;
        if let Some(topic) = self.get_mut(id) {
            topic.is_lent = false;
        }
        Ok(id)
    }

    /// Returns `true` if the program has named this topic last. Most records go to the same topic as the one before.
    pub(crate) fn is_recent(&self, strings: &Strings<'_>, name: &[u8]) -> bool {
        self.slots.get(self.recent).is_some_and(|topic| strings.get(topic.name) == name)
    }

    /// Returns the topic with this name for the store. A new one can be removed again, and may take the spare slot.
    pub(crate) fn lend(
        &mut self,
        strings: &mut Strings<'_>,
        name: &[u8],
    ) -> Result<TopicId, Limit> {
        self.find_or_add(strings, name, self.spare.is_none().then_some(TopicId::SPARE))
    }

    fn find_or_add(
        &mut self,
        strings: &mut Strings<'_>,
        name: &[u8],
        spare: Option<TopicId>,
    ) -> Result<TopicId, Limit> {
        let hash = Fingerprint::of(name).pack() as u32;
        let has_name =
            |id: &TopicId| self.slots.get(*id).is_some_and(|topic| strings.get(topic.name) == name);
        if let Some(known) = self.by_name.candidates(hash).find(has_name) {
            return Ok(known);
        }
        let id = self.slots.vacancy().or(spare).ok_or(Limit::Topics)?;
        let topic = Topic::new(strings.add_removable(name).ok_or(Limit::TopicNames)?, true);
        match id {
            TopicId::SPARE => self.spare = Some(topic),
            _ => {
                self.slots.insert(id, topic);
                self.by_name.set(id, hash);
            }
        }
        self.version = self.version.wrapping_add(1);
        Ok(id)
    }

    /// Returns the topic whose name has this hash, unless it is in the spare slot.
    pub(crate) fn find(&self, strings: &Strings<'_>, name: Fingerprint) -> Option<TopicId> {
        let mut candidates = self.by_name.candidates(name.pack() as u32);
        candidates.find(|id| self.has_name(strings, *id, name))
    }

    /// Returns the topic that a response names. For a moment, a topic can be in the spare slot too, which then has its records.
    pub(crate) fn named(&self, strings: &Strings<'_>, name: Fingerprint) -> Option<TopicId> {
        Some(TopicId::SPARE)
            .filter(|id| self.has_name(strings, *id, name))
            .or_else(|| self.find(strings, name))
    }

    fn has_name(&self, strings: &Strings<'_>, id: TopicId, name: Fingerprint) -> bool {
        self.get(id).is_some_and(|topic| Fingerprint::of(strings.get(topic.name)) == name)
    }

    /// Returns the topic with this id.
    pub(crate) fn with_uuid(&self, uuid: Uuid) -> Option<TopicId> {
        let has_uuid = |topic: &Topic| topic.uuid == uuid;
        self.spare
            .filter(has_uuid)
            .map(|_| TopicId::SPARE)
            .or_else(|| self.slots.position(has_uuid))
    }

    /// Returns the topics that only the store has named.
    pub(crate) fn lent(&self) -> impl Iterator<Item = TopicId> {
        self.iter().filter(|(_, topic)| topic.is_lent).map(|(id, _)| id)
    }

    pub(crate) fn remove(&mut self, strings: &mut Strings<'_>, id: TopicId) {
        let Some(&Topic { name, .. }) = self.get(id) else { return };
        match id {
            TopicId::SPARE => self.spare = None,
            _ => self.slots.remove(id),
        }
        strings.remove(name, self.values_mut().map(|topic| &mut topic.name));
        self.version = self.version.wrapping_add(1);
    }

    /// Forgets all metadata.
    pub(crate) fn reset(&mut self) {
        for topic in self.values_mut() {
            *topic = Topic::new(topic.name, topic.is_lent);
        }
        self.leaders.clear();
    }

    pub(crate) fn refreshes(&self) -> u32 {
        self.refreshes
    }

    pub(crate) fn version(&self) -> u16 {
        self.version
    }

    #[inline(never)]
    fn get(&self, id: TopicId) -> Option<&Topic> {
        if id == TopicId::SPARE { self.spare.as_ref() } else { self.slots.get(id) }
    }

    #[inline(never)]
    fn get_mut(&mut self, id: TopicId) -> Option<&mut Topic> {
        if id == TopicId::SPARE { self.spare.as_mut() } else { self.slots.get_mut(id) }
    }

    fn iter(&self) -> impl Iterator<Item = (TopicId, &Topic)> {
        self.all_ids().filter_map(|id| Some((id, self.get(id)?)))
    }

    fn values_mut(&mut self) -> impl Iterator<Item = &mut Topic> {
        self.slots.values_mut().chain(&mut self.spare)
    }

    pub(crate) fn name(&self, id: TopicId) -> StringRef {
        self.get(id).map(|topic| topic.name).unwrap_or_default()
    }

    pub(crate) fn uuid(&self, id: TopicId) -> Uuid {
        self.get(id).map(|topic| topic.uuid).unwrap_or_default()
    }

    pub(crate) fn tag(&self, id: TopicId) -> TopicTag {
        let bits = u128::from_be_bytes(self.uuid(id).0);
        TopicTag((bits ^ bits >> 32 ^ bits >> 64 ^ bits >> 96) as u32)
    }

    pub(crate) fn has_uuid(&self, id: TopicId) -> bool {
        self.uuid(id) != Uuid::ZERO
    }

    /// Notes the id of a topic. One that is missing or hidden has none, and keeps its last one. Returns `true` if the id is new.
    pub(crate) fn set_uuid(&mut self, id: TopicId, uuid: Uuid) -> bool {
        let topic = self.get_mut(id).filter(|_| uuid != Uuid::ZERO);
        topic.is_some_and(|topic| core::mem::replace(&mut topic.uuid, uuid) != uuid)
    }

    /// Returns the number of partitions, or 0 until it is known.
    pub(crate) fn partition_count(&self, id: TopicId) -> i32 {
        self.get(id).map_or(0, |topic| topic.partition_count)
    }

    pub(crate) fn set_partition_count(&mut self, id: TopicId, count: i32, expires_at: Time) {
        if let Some(topic) = self.get_mut(id) {
            (topic.partition_count, topic.expires_at) = (count, expires_at);
            (topic.refusal, topic.is_recalled) = (None, false);
        }
        self.refreshes = self.refreshes.wrapping_add(1);
    }

    /// Begins the list of a topic's `count` leaders, which [`set_leader`](Self::set_leader) takes if there is room.
    pub(crate) fn begin_leaders(&mut self, id: TopicId, count: u32) {
        let Some(old) = self.get(id).map(|topic| topic.leaders) else { return };
        let row = self.leaders.replace(old, count);
        if let Some(topic) = self.get_mut(id) {
            topic.leaders = row;
        }
    }

    pub(crate) fn set_leader(&mut self, id: TopicId, index: i32, leader: Option<NodeId>) {
        let row = self.get(id).map(|topic| topic.leaders).unwrap_or_default();
        self.leaders.set(row, index, leader);
    }

    /// Returns the leader that the last Metadata response has named for a partition, if there was room for it.
    pub(crate) fn listed_leader(&self, id: TopicId, index: i32) -> Option<NodeId> {
        self.leaders.get(self.get(id)?.leaders, index)
    }

    /// Returns that leader, unless the metadata is stale or too old.
    pub(crate) fn leader(&self, id: TopicId, index: i32, now: Time) -> Option<NodeId> {
        let topic = self.get(id).filter(|topic| !topic.is_stale && now < topic.expires_at)?;
        self.leaders.get(topic.leaders, index)
    }

    /// Takes the metadata that the store has.
    pub(crate) fn recall(&mut self, id: TopicId, uuid: Uuid, count: i32, expires_at: Time) {
        if let Some(topic) = self.get_mut(id) {
            *topic = Topic {
                uuid,
                partition_count: count,
                expires_at,
                is_stale: false,
                is_recalled: true,
                ..*topic
            };
        }
    }

    pub(crate) fn is_recalled(&self, id: TopicId) -> bool {
        self.get(id).is_some_and(|topic| topic.is_recalled)
    }

    pub(crate) fn expires_at(&self, id: TopicId) -> Time {
        self.get(id).map_or(0, |topic| topic.expires_at)
    }

    /// Marks the metadata of a topic as stale. It is refreshed as soon as a part needs the topic.
    pub(crate) fn invalidate(&mut self, id: TopicId) {
        if let Some(topic) = self.get_mut(id) {
            topic.is_stale = true;
        }
    }

    /// Marks the metadata of all topics as stale, and has it refreshed at `informant`, if there is one.
    pub(crate) fn invalidate_all(&mut self, informant: Option<NodeId>) {
        for topic in self.values_mut() {
            *topic = Topic {
                is_stale: true,
                informant,
                is_witness: false,
                outdated_brokers: 0,
                ..*topic
            };
        }
    }

    /// Returns the broker that has to be asked for the next refresh of a topic, unless any will do.
    pub(crate) fn informant(&self, id: TopicId) -> Option<NodeId> {
        self.get(id)?.informant
    }

    /// Returns `true` if a topic may be refreshed at a broker, which is `None` if it is not identified.
    pub(crate) fn may_ask(&self, id: TopicId, node: Option<NodeId>) -> bool {
        self.informant(id).is_none_or(|informant| node == Some(informant))
    }

    /// Has a refresh repeated at `informant`, if there is one. `is_outdated` is `true` if the last response counts among the
    /// [`outdated_brokers`](Self::outdated_brokers).
    pub(crate) fn set_informant(
        &mut self,
        id: TopicId,
        informant: Option<NodeId>,
        is_outdated: bool,
    ) {
        if let Some(topic) = self.get_mut(id) {
            topic.is_stale |= informant.is_some();
            topic.informant = informant;
            topic.is_witness = false;
            topic.outdated_brokers =
                if is_outdated { topic.outdated_brokers.saturating_add(1) } else { 0 };
        }
    }

    /// Has a refresh confirmed by `witness`, if there is one.
    pub(crate) fn set_witness(&mut self, id: TopicId, witness: Option<NodeId>) {
        self.set_informant(id, witness, false);
        if let Some(topic) = self.get_mut(id) {
            topic.is_witness = true;
        }
    }

    /// Returns `true` if a broker has to be asked for metadata, but only as a witness.
    pub(crate) fn is_only_witness(&self, node: NodeId) -> bool {
        let asking = self.iter().filter(|(_, topic)| topic.informant == Some(node));
        asking.map(|(_, topic)| topic.is_witness).min() == Some(true)
    }

    /// Asks `next` instead of a broker that cannot be reached, and that may be the only one to know better. A witness is not replaced,
    /// since a firewall may hide all other brokers.
    pub(crate) fn replace_informant(&mut self, node: NodeId, next: Option<NodeId>) {
        for topic in self.values_mut().filter(|topic| topic.informant == Some(node)) {
            topic.informant = next.filter(|_| !topic.is_witness);
            topic.outdated_brokers = 0;
        }
    }

    /// Returns the number of brokers in a row that have named a leader, and an earlier state of the topic than the client knows.
    pub(crate) fn outdated_brokers(&self, id: TopicId) -> u8 {
        self.get(id).map_or(0, |topic| topic.outdated_brokers)
    }

    pub(crate) fn is_expired(&self, id: TopicId, now: Time) -> bool {
        self.get(id).is_some_and(|topic| now >= topic.expires_at)
    }

    /// Returns the number of consecutive refreshes that have failed.
    pub(crate) fn failures(&self, id: TopicId) -> u8 {
        self.get(id).map_or(0, |topic| topic.failures)
    }

    /// Returns `true` if the cluster does not have a topic, or hides it.
    pub(crate) fn is_refused(&self, id: TopicId) -> bool {
        self.refusal(id).is_some()
    }

    pub(crate) fn refusal(&self, id: TopicId) -> Option<Refusal> {
        self.get(id)?.refusal
    }

    /// Returns the topics with stale metadata, and the times at which it may be refreshed.
    pub(crate) fn stale(&self) -> impl Iterator<Item = (TopicId, Time)> {
        self.iter()
            .filter(|(_, topic)| topic.is_stale)
            .map(|(id, topic)| (id, self.refresh_time(topic)))
    }

    fn refresh_time(&self, topic: &Topic) -> Time {
        topic.refresh_at.max(if topic.failures > 0 { self.retries_at } else { 0 })
    }

    /// Returns `true` if the metadata of a topic is stale, and no refresh has failed yet.
    pub(crate) fn expects_refresh(&self, id: TopicId) -> bool {
        self.get(id).is_some_and(|topic| topic.is_stale && topic.failures == 0)
    }

    /// Begins a Metadata request without topics.
    pub(crate) fn begin_request(&mut self) {
        self.values_mut().for_each(|topic| topic.is_asked = false);
    }

    /// Adds a topic to that request.
    pub(crate) fn begin_refresh(&mut self, id: TopicId, now: Time) {
        if let Some(topic) = self.get_mut(id) {
            (topic.refresh_at, topic.is_asked) = (now + REFRESH_CLAIM, true);
        }
    }

    /// Returns the topics of that request.
    pub(crate) fn asked(&self) -> impl Iterator<Item = TopicId> {
        self.iter().filter(|(_, topic)| topic.is_asked).map(|(id, _)| id)
    }

    /// Returns `true` if the refresh of a topic is due.
    pub(crate) fn is_due(&self, id: TopicId, now: Time) -> bool {
        self.get(id).is_some_and(|topic| topic.is_stale && self.refresh_time(topic) <= now)
    }

    /// Returns the needed topic whose refresh has been due for the longest time.
    pub(crate) fn next_refresh(
        &self,
        now: Time,
        is_needed: impl Fn(TopicId) -> bool,
    ) -> Option<TopicId> {
        let due = self.stale().filter(|(id, time)| *time <= now && is_needed(*id));
        due.map(|(id, _)| id).min_by_key(|id| self.get(*id).map_or(0, |topic| topic.refresh_at))
    }

    /// Ends a refresh, which is the last of consecutive `failures` if there are any. The next one is not before `next_at`.
    pub(crate) fn end_refresh(
        &mut self,
        id: TopicId,
        failures: u8,
        refusal: Option<Refusal>,
        next_at: Time,
    ) {
        if let Some(topic) = self.get_mut(id) {
            *topic =
                Topic { is_stale: failures > 0, failures, refusal, refresh_at: next_at, ..*topic };
        }
    }

    /// Holds back all refreshes that have failed, so that they leave time for other requests on a slow link.
    pub(crate) fn pause_retries(&mut self, until: Time) {
        self.retries_at = until;
    }
}
