//! Finds topics for backlogs.
//!
//! A topic that only the store knows, such as one of an earlier firmware, borrows a slot until its records are delivered or the
//! program needs the slot.

use crate::base::ids::{BacklogId, TopicId, ValueKey};
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::backlog::Origin;
use crate::status::cause::Cause;
use crate::status::problems::Scope;

impl Producer<'_> {
    /// Connects backlogs to the topics in memory. Returns one that needs its name from the store.
    pub(crate) fn poll_unnamed(&mut self, cx: &mut Context<'_>) -> Option<(BacklogId, ValueKey)> {
        let (version, mut unnamed) = (cx.topics.version(), None);
        for id in self.backlogs.ids() {
            let Some(backlog) = self.backlogs.get(id).filter(|known| known.needs_lookup(version))
            else {
                continue;
            };
            let (name, key) = (backlog.name(), backlog.key());
            match cx.topics.find(&cx.strings, name) {
                Some(topic) => self.set_topic(cx, id, topic),
                None if self.lacks_topic(id) => {
                    // Others may be waiting for its partition slots.
                    if unnamed.is_none() || self.has_assigned(id) {
                        unnamed = Some(id).zip(key);
                    }
                }
                None => self.backlogs.get_mut(id)?.note_lookup(version),
            }
        }
        unnamed
    }

    fn lacks_topic(&self, id: BacklogId) -> bool {
        self.backlogs
            .get(id)
            .is_some_and(|known| known.topic() == TopicId::NONE && known.origin() != Origin::Held)
            && self.pending(id) > 0
    }

    fn has_assigned(&self, id: BacklogId) -> bool {
        self.partitions_of(id).any(|known| known.has_records())
    }

    /// Borrows a slot for the topic of a backlog. If there is none, it waits until the table of topics changes.
    pub(crate) fn handle_name(&mut self, cx: &mut Context<'_>, id: BacklogId, name: &[u8]) {
        match cx.topics.lend(&mut cx.strings, name) {
            Ok(topic) => self.set_topic(cx, id, topic),
            Err(limit) => cx.raise(Scope::StoredTopics, Cause::Limit(limit)),
        }
        if let Some(backlog) = self.backlogs.get_mut(id) {
            backlog.note_lookup(cx.topics.version());
        }
    }

    fn set_topic(&mut self, cx: &mut Context<'_>, id: BacklogId, topic: TopicId) {
        self.backlogs.set_topic(id, topic);
        for slot in self.partitions.ids() {
            if let Some(partition) =
                self.partitions.get_mut(slot).filter(|known| known.checkpoint.backlog() == id)
            {
                (partition.topic, partition.is_new) = (topic, false);
                partition.set_leader(None);
                self.file_partition(slot);
            }
        }
        cx.topics.invalidate(topic);
        cx.wake(Interest::Network);
        if !self.backlogs.ids().any(|id| self.lacks_topic(id)) {
            cx.resolve(Scope::StoredTopics);
        }
    }

    /// Frees a borrowed slot whose records are delivered. Returns `false` if there is none.
    pub(super) fn return_unneeded_topic(&mut self, cx: &mut Context<'_>) -> bool {
        let is_needed = |topic| {
            self.backlogs.iter().any(|(id, known)| known.topic() == topic && self.pending(id) > 0)
        };
        let unneeded = cx.topics.lent().find(|topic| !is_needed(*topic));
        unneeded.map(|topic| self.return_topic(cx, topic)).is_some()
    }

    /// Frees a borrowed slot for the program. Returns `false` if there is none.
    pub(crate) fn return_any_topic(&mut self, cx: &mut Context<'_>) -> bool {
        let Some(topic) = cx.topics.lent().find(|topic| *topic != TopicId::SPARE) else {
            return false;
        };
        self.return_topic(cx, topic);
        // The backlog may have a better claim to the spare slot.
        self.return_topic(cx, TopicId::SPARE);
        true
    }

    fn return_topic(&mut self, cx: &mut Context<'_>, topic: TopicId) {
        while let Some(id) = self.backlogs.position(|known| known.topic() == topic) {
            self.set_topic(cx, id, TopicId::NONE);
        }
        cx.remove_topic(topic);
        cx.wake(Interest::Room);
        cx.wake(Interest::Store);
    }
}
