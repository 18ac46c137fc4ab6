//! Keeps the reserve of a store for topics with few waiting records.
//!
//! Any topic can turn out to be missing or forbidden after an outage. If its records had filled the store, no other topic could
//! send, since a store frees the room between waiting records only if that is large.

use crate::base::ids::TopicId;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::rejection::PATIENCE;

/// The number of stored records up to which a topic may use the reserve.
const FEW: u64 = 8;

impl Producer<'_> {
    pub(crate) fn set_store_nearly_full(&mut self, is_nearly_full: bool) {
        self.spool.is_nearly_full = is_nearly_full;
    }

    /// Returns `true` if the store has only its reserve left, and other topics may need that.
    pub(crate) fn has_used_reserve(&self, topic: TopicId) -> bool {
        self.spool.is_nearly_full
            && self.own_backlog(topic).is_some_and(|id| self.pending(id) >= FEW)
            && (self.topics.iter().any(|(id, _)| id != topic)
                || self.backlogs.values().any(|known| known.topic != topic))
    }

    /// Returns `true` if the next record to push has to stay out of the reserve.
    pub(crate) fn is_held_back(&self) -> bool {
        self.unpushed().is_some_and(|(topic, ..)| self.has_used_reserve(topic))
    }

    /// Returns `true` if that record has to be refused, since the cluster rejects it, and other topics would have to wait for it.
    pub(super) fn gives_way(&self, cx: &Context<'_>) -> bool {
        let is_rejected = |(topic, target, _)| self.rejections_of(cx, topic, target) >= PATIENCE;
        self.is_held_back() && self.unpushed().is_some_and(is_rejected)
    }
}
