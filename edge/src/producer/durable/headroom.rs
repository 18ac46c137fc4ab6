//! Keeps the reserve of a store for topics with few waiting records.
//!
//! Any topic can turn out to be missing or forbidden after an outage. If its records had filled the store, no other topic could
//! send, since a store frees the room between waiting records only if that is large.

use crate::base::ids::TopicId;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::record::Target;
use crate::producer::rejection::{PATIENCE, is_missing};

/// The number of stored records up to which a topic may use the reserve.
const RECORDS_IN_RESERVE: u64 = 8;

impl Producer<'_> {
    pub(crate) fn set_store_nearly_full(&mut self, is_nearly_full: bool) {
        self.spool.is_nearly_full = is_nearly_full;
    }

    /// Returns `true` if the store has only its reserve left, and a record has to leave that to other topics.
    ///
    /// The records of missing partitions count only against further ones, so that they do not stop their own topic.
    pub(crate) fn has_used_reserve(
        &self,
        cx: &Context<'_>,
        topic: TopicId,
        target: Target,
    ) -> bool {
        let Some(backlog) = self.own_backlog(topic).filter(|_| self.spool.is_nearly_full) else {
            return false;
        };
        let is_missing = |target| is_missing(cx, topic, target);
        let missing = self
            .partitions_of(backlog)
            .filter(|known| is_missing(known.target) && !is_missing(target));
        let excused: u64 = missing.map(|known| known.appended - known.completed).sum();
        let has_other = self.topics.iter().any(|(id, _)| id != topic)
            || self.backlogs.values().any(|known| known.topic != topic);
        has_other && self.pending(backlog) - excused >= RECORDS_IN_RESERVE
    }

    /// Returns `true` if the next record to push has to stay out of the reserve.
    pub(crate) fn is_held_back(&self, cx: &Context<'_>) -> bool {
        self.unpushed().is_some_and(|(topic, target, _)| self.has_used_reserve(cx, topic, target))
    }

    /// Returns `true` if the next record to push has to be refused, since the cluster rejects it, and other topics would have to wait for it.
    pub(super) fn gives_way(&self, cx: &Context<'_>) -> bool {
        let is_rejected = |(topic, target, _)| self.rejections_of(cx, topic, target) >= PATIENCE;
        self.is_held_back(cx) && self.unpushed().is_some_and(is_rejected)
    }
}
