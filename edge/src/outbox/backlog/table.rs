//! Finds backlogs by their topic or their key, so that the work for a record does not grow with their number.

use crate::base::ids::{BacklogId, TopicId, ValueKey};
use crate::base::index::{Index, IndexMemory};
use crate::base::slots::{SlotId, SlotMemory, Slots};
use crate::outbox::backlog::{Backlog, BacklogSnapshot, Origin};
use crate::outbox::saved::Saved;
use core::ops::Deref;

/// The table of backlogs. Only it changes their topics and keys, so its indexes are always right.
pub(crate) struct Backlogs<'d> {
    slots: Slots<'d, BacklogId, Backlog>,
    by_topic: Index<'d, BacklogId>,
    by_key: Index<'d, BacklogId>,
}

impl<'d> Deref for Backlogs<'d> {
    type Target = Slots<'d, BacklogId, Backlog>;

    fn deref(&self) -> &Self::Target {
        &self.slots
    }
}

impl<'d> Backlogs<'d> {
    pub(crate) fn new(
        slots: SlotMemory<'d, Backlog>,
        [by_topic, by_key]: [IndexMemory<'d>; 2],
    ) -> Self {
        Self {
            slots: Slots::new(slots),
            by_topic: Index::new(by_topic),
            by_key: Index::new(by_key),
        }
    }

    pub(crate) fn get_mut(&mut self, id: BacklogId) -> Option<&mut Backlog> {
        self.slots.get_mut(id)
    }

    pub(crate) fn values_mut(&mut self) -> impl Iterator<Item = &mut Backlog> {
        self.slots.values_mut()
    }

    /// Adds a backlog. Returns `false` if no slot is free.
    pub(crate) fn add(&mut self, backlog: Backlog) -> bool {
        let Some(id) = self.slots.vacancy() else { return false };
        self.slots.insert(id, backlog);
        self.file(id);
        true
    }

    pub(crate) fn remove(&mut self, id: BacklogId) {
        self.slots.remove(id);
    }

    pub(crate) fn clear(&mut self) {
        self.slots.clear();
    }

    pub(crate) fn limit(&mut self, capacity: u16) {
        self.slots.limit(capacity);
    }

    /// Connects a backlog to a topic in memory, whose metadata it has yet to see.
    pub(crate) fn set_topic(&mut self, id: BacklogId, topic: TopicId) {
        if let Some(backlog) = self.slots.get_mut(id) {
            (backlog.topic, backlog.candidate) = (topic, None);
            self.file(id);
        }
    }

    /// Returns the value of a backlog, which is about to be saved under `key`.
    pub(crate) fn snapshot(&mut self, id: BacklogId, key: ValueKey) -> Option<BacklogSnapshot> {
        let backlog = self.slots.get_mut(id)?;
        (backlog.key, backlog.saved) = (Some(key), Saved::Unsynced);
        let Backlog { origin, cursor, floor, routing, .. } = *backlog;
        self.file(id);
        Some(BacklogSnapshot { origin, cursor, floor, routing })
    }

    /// Returns the backlogs of a topic. There are several only if some are inherited or discarded.
    pub(crate) fn in_topic(&self, topic: TopicId) -> impl Iterator<Item = (BacklogId, &Backlog)> {
        let candidates = self.by_topic.candidates(topic.slot().into());
        candidates
            .filter_map(|id| Some((id, self.slots.get(id)?)))
            .filter(move |(_, backlog)| backlog.topic == topic)
    }

    /// Returns the backlog that takes the new records of a topic.
    pub(crate) fn own(&self, topic: TopicId) -> Option<BacklogId> {
        self.in_topic(topic).find(|(_, backlog)| backlog.origin == Origin::Own).map(|(id, _)| id)
    }

    /// Returns the backlog whose value has this key in the store.
    pub(crate) fn with_key(&self, key: ValueKey) -> Option<BacklogId> {
        let mut candidates = self.by_key.candidates(key.get().into());
        candidates.find(|id| self.slots.get(*id).is_some_and(|backlog| backlog.key == Some(key)))
    }

    #[inline(never)]
    fn file(&mut self, id: BacklogId) {
        let Some(&Backlog { topic, key, .. }) = self.slots.get(id) else { return };
        self.by_topic.set(id, topic.slot().into());
        self.by_key.set(id, key.map_or(0, ValueKey::get).into());
    }
}
