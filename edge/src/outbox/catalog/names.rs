//! Finds topics for backlogs.
//!
//! A topic that only the store knows, such as one of an earlier firmware, borrows a slot until its records are delivered or the
//! program needs the slot.

use crate::base::ids::{BacklogId, TopicId, ValueKey};
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::outbox::backlog::Origin;
use crate::outbox::catalog::Catalog;
use crate::outbox::checkpoint::Event;
use crate::producer::sender::Sender;
use crate::status::cause::Cause;
use crate::status::problems::Scope;

impl Catalog<'_> {
    /// Connects backlogs to the topics in memory. Returns one that needs its name from the store.
    pub(crate) fn poll_unnamed(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
    ) -> Option<(BacklogId, ValueKey)> {
        let (version, mut unnamed) = (cx.topics.version(), None);
        for id in self.backlogs.ids() {
            let Some(backlog) =
                self.backlogs.get(id).filter(|backlog| backlog.needs_lookup(version))
            else {
                continue;
            };
            match cx.topics.find(&cx.strings, backlog.name()) {
                Some(topic) => self.set_topic(sender, cx, id, topic),
                None if self.lacks_topic(sender, id) => {
                    // Other backlogs may be waiting for its partition slots.
                    if unnamed.is_none()
                        || self.partitions_of(sender, id).any(|partition| partition.has_records())
                    {
                        unnamed = Some(id).zip(backlog.key());
                    }
                }
                None => self.backlogs.get_mut(id)?.note_lookup(version),
            }
        }
        unnamed
    }

    fn lacks_topic(&self, sender: &Sender<'_>, id: BacklogId) -> bool {
        self.backlogs.get(id).is_some_and(|backlog| {
            backlog.topic() == TopicId::NONE && backlog.origin() != Origin::Held
        }) && self.pending(sender, id) > 0
    }

    /// Borrows a slot for the topic of a backlog. If there is none, the backlog waits until the table of topics changes.
    pub(crate) fn handle_name(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        id: BacklogId,
        name: &[u8],
    ) {
        match cx.topics.lend(&mut cx.strings, name) {
            Ok(topic) => self.set_topic(sender, cx, id, topic),
            Err(limit) => cx.raise(Scope::StoredTopics, Cause::Limit(limit)),
        }
        if let Some(backlog) = self.backlogs.get_mut(id) {
            backlog.note_lookup(cx.topics.version());
        }
    }

    fn set_topic(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        backlog: BacklogId,
        topic: TopicId,
    ) {
        self.backlogs.set_topic(backlog, topic);
        for id in self.checkpoints.ids() {
            if self.checkpoints.get(id).is_some_and(|checkpoint| checkpoint.backlog() == backlog) {
                sender.partitions_mut().set_topic(id, topic);
                if sender.partition_mut(id).is_some_and(|partition| partition.set_leader(None)) {
                    self.apply(sender, id, Event::Interrupted);
                }
            }
        }
        cx.topics.invalidate(topic);
        cx.wake(Interest::Network);
        if !self.backlogs.ids().any(|id| self.lacks_topic(sender, id)) {
            cx.resolve(Scope::StoredTopics);
        }
    }

    /// Frees a borrowed slot whose records are delivered. Returns `false` if there is none.
    pub(crate) fn return_unneeded_topic(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
    ) -> bool {
        let is_needed = |topic| {
            self.backlogs
                .iter()
                .any(|(id, backlog)| backlog.topic() == topic && self.pending(sender, id) > 0)
        };
        let unneeded = cx.topics.lent().find(|topic| !is_needed(*topic));
        unneeded.map(|topic| self.return_topic(sender, cx, topic)).is_some()
    }

    /// Frees a borrowed slot for the program. Returns `false` if there is none.
    pub(crate) fn return_any_topic(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
    ) -> bool {
        let Some(topic) = cx.topics.lent().find(|topic| *topic != TopicId::SPARE) else {
            return false;
        };
        self.return_topic(sender, cx, topic);
        // The backlog may have a better claim to the spare slot.
        self.return_topic(sender, cx, TopicId::SPARE);
        true
    }

    fn return_topic(&mut self, sender: &mut Sender<'_>, cx: &mut Context<'_>, topic: TopicId) {
        while let Some(id) = self.backlogs.position(|backlog| backlog.topic() == topic) {
            self.set_topic(sender, cx, id, TopicId::NONE);
        }
        cx.remove_topic(topic);
        cx.wake(Interest::Room);
        cx.wake(Interest::Store);
    }
}
