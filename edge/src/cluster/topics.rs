//! The topics that the client uses, and the age of their metadata.

use crate::base::ids::TopicId;
use crate::base::random::Random;
use crate::base::slots::{SlotMemory, Slots};
use crate::base::strings::{StringRef, Strings};
use crate::base::time::Time;
use crate::status::cause::Limit;
use kafka_codec::Uuid;

/// The age at which metadata expires, so that new partitions are found (`metadata.max.age.ms`).
const MAX_AGE: Time = 5 * 60_000;

/// The time for which other connections leave a refresh to the one that has begun it.
const REFRESH_CLAIM: Time = 1_000;

/// The topics that the program, its store or its group have named.
pub(crate) struct Topics<'d>(Slots<'d, TopicId, Topic>);

/// The metadata of a topic.
#[derive(Clone, Copy)]
pub(crate) struct Topic {
    name: StringRef,
    /// The id, which differs from that of an earlier topic with this name.
    uuid: Uuid,
    /// The number of partitions, or 0 until it is known.
    partition_count: i32,
    is_stale: bool,
    /// The earliest time for the next refresh.
    refresh_at: Time,
    /// The number of consecutive refreshes that lacked a leader.
    failures: u8,
}

impl<'d> Topics<'d> {
    pub(crate) fn new(memory: SlotMemory<'d, Topic>) -> Self {
        Self(Slots::new(memory))
    }

    pub(crate) fn ids(&self) -> impl Iterator<Item = TopicId> + use<> {
        self.0.ids()
    }

    /// Returns the topic with this name, and adds it if it is new.
    pub(crate) fn intern(
        &mut self,
        strings: &mut Strings<'_>,
        name: &[u8],
    ) -> Result<TopicId, Limit> {
        if let Some(known) = self.0.position(|topic| strings.get(topic.name) == name) {
            return Ok(known);
        }
        let id = self.0.vacancy().ok_or(Limit::Topics)?;
        let topic = Topic {
            name: strings.add(name).ok_or(Limit::TopicNames)?,
            uuid: Uuid::default(),
            partition_count: 0,
            is_stale: true,
            refresh_at: 0,
            failures: 0,
        };
        self.0.insert(id, topic);
        Ok(id)
    }

    pub(crate) fn name(&self, id: TopicId) -> StringRef {
        self.0.get(id).map(|topic| topic.name).unwrap_or_default()
    }

    pub(crate) fn uuid(&self, id: TopicId) -> Uuid {
        self.0.get(id).map(|topic| topic.uuid).unwrap_or_default()
    }

    pub(crate) fn set_uuid(&mut self, id: TopicId, uuid: Uuid) {
        if let Some(topic) = self.0.get_mut(id) {
            topic.uuid = uuid;
        }
    }

    /// Returns the number of partitions, or 0 until it is known.
    pub(crate) fn partition_count(&self, id: TopicId) -> i32 {
        self.0.get(id).map_or(0, |topic| topic.partition_count)
    }

    pub(crate) fn set_partition_count(&mut self, id: TopicId, count: i32) {
        if let Some(topic) = self.0.get_mut(id) {
            topic.partition_count = count;
        }
    }

    /// Marks the metadata of a topic as stale. It is refreshed as soon as a part needs the topic.
    pub(crate) fn invalidate(&mut self, id: TopicId) {
        if let Some(topic) = self.0.get_mut(id) {
            topic.is_stale = true;
        }
    }

    pub(crate) fn invalidate_if_expired(&mut self, id: TopicId, now: Time) {
        if let Some(topic) = self.0.get_mut(id) {
            topic.is_stale |= now >= topic.refresh_at + MAX_AGE;
        }
    }

    /// Returns the topics with stale metadata, and the times at which it may be refreshed.
    pub(crate) fn stale(&self) -> impl Iterator<Item = (TopicId, Time)> {
        self.0.iter().filter(|(_, topic)| topic.is_stale).map(|(id, topic)| (id, topic.refresh_at))
    }

    pub(crate) fn begin_refresh(&mut self, id: TopicId, now: Time) {
        if let Some(topic) = self.0.get_mut(id) {
            topic.refresh_at = now + REFRESH_CLAIM;
        }
    }

    /// Ends a refresh. Unless it named all leaders that are needed, another one follows after a backoff.
    pub(crate) fn end_refresh(
        &mut self,
        id: TopicId,
        is_complete: bool,
        now: Time,
        random: &mut Random,
    ) {
        if let Some(topic) = self.0.get_mut(id) {
            topic.is_stale = !is_complete;
            topic.failures = if is_complete { 0 } else { topic.failures.saturating_add(1) };
            topic.refresh_at = now + random.backoff(topic.failures);
        }
    }
}
