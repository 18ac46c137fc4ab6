//! Keeps the reserve of a store, and some memory on the way to it, for topics with few waiting records.
//!
//! Any topic can turn out to be missing or forbidden after an outage. If its records had filled the store, no other topic could
//! send, since a store frees the room between waiting records only if that is large.

use crate::base::ids::{BacklogId, TopicId, ValueKey};
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::partition::Partition;
use crate::producer::record::Target;
use crate::producer::rejection::{PATIENCE, is_missing};

/// The number of stored records up to which a topic may use the reserve.
const RECORDS_IN_RESERVE: u64 = 8;

impl Producer<'_> {
    pub(crate) fn set_store_nearly_full(&mut self, is_nearly_full: bool) {
        // Dropping records makes room for any topic.
        self.spool.is_nearly_full = is_nearly_full && !self.settings.drops_oldest;
    }

    /// Notes for later runs that the next record has found no room. Returns the backlog to save, unless that is known already, or
    /// acknowledgements are about to make room.
    pub(crate) fn mark_store_full(&mut self) -> Option<(BacklogId, ValueKey)> {
        let id = self.backlogs.own(self.unpushed()?.0)?;
        if self.is_marked_full() || self.is_draining_store() {
            return None;
        }
        self.spool.totals.full_mark = self.spool.totals.mark();
        Some((id, self.backlogs.get(id)?.key()?))
    }

    /// Returns `true` if no record was stored or has completed since the store was full.
    fn is_marked_full(&self) -> bool {
        self.spool.totals.full_mark == self.spool.totals.mark()
    }

    /// Returns `true` if new records have to wait in memory. `has_failed` is `true` if the last push has found no room.
    pub(crate) fn is_store_full(&self, cx: &Context<'_>, has_failed: bool) -> bool {
        has_failed && self.spool.unpushed.is_some()
            || self.is_held_back(cx)
            || self.is_marked_full()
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
        let Some(backlog) = self.backlogs.own(topic).filter(|_| self.spool.is_nearly_full) else {
            return false;
        };
        let is_missing = |target| is_missing(cx, topic, target);
        let missing = self
            .partitions_of(backlog)
            .filter(|known| is_missing(known.target) && !is_missing(target));
        let excused: u64 = missing.map(|known| known.appended - known.completed).sum();
        let has_other = self.topics.iter().any(|(id, _)| id != topic)
            || self.backlogs.values().any(|known| known.topic() != topic);
        has_other && self.pending(backlog) - excused >= RECORDS_IN_RESERVE
    }

    /// Returns `true` if the next record to push has to stay out of the reserve.
    pub(crate) fn is_held_back(&self, cx: &Context<'_>) -> bool {
        self.unpushed().is_some_and(|(topic, target, _)| {
            self.has_used_reserve(cx, topic, target) && !self.clears_way(cx, topic, target)
        })
    }

    /// Returns `true` if the next record to push may use the reserve after all, since a topic with few records waits behind it.
    /// Records are stored in order. The reserve comes back, since the cluster is taking the topic's records.
    fn clears_way(&self, cx: &Context<'_>, topic: TopicId, target: Target) -> bool {
        let is_flowing = |known: &Partition| {
            known.topic == topic
                && known.completed > 0
                && known.failures == 0
                && known.leader.is_some()
        };
        self.rejections_of(cx, topic, target) == 0
            && self.partitions.values().any(is_flowing)
            && self.topics.iter().any(|(id, known)| {
                known.unpartitioned() > 0 && id != topic && self.has_few_records(id)
            })
    }

    fn has_few_records(&self, topic: TopicId) -> bool {
        let stored = self.backlogs.own(topic).map_or(0, |id| self.pending(id));
        stored + u64::from(self.topic(topic).unpartitioned()) < RECORDS_IN_RESERVE
    }

    /// Returns `true` if a new entry of `size` bytes may wait in memory for the store.
    ///
    /// Such entries take up to half of the buffer, whose last eighth is for topics with few records. Other topics also leave that
    /// half to loaded records, unless they must not wait for the cluster.
    pub(crate) fn has_intake_room(&self, topic: TopicId, size: usize) -> bool {
        let (buffer, half) = (&self.buffer, self.buffer.capacity() / 8 * 4);
        let needed = buffer.used() + size;
        if needed <= half - half / 8 || !self.is_durable() {
            return needed <= half;
        }
        let unpushed = self.spool.unpushed_size as usize + size;
        needed <= half && unpushed <= half - half / 8
            || unpushed <= half && (self.settings.drops_oldest || self.has_few_records(topic))
    }

    /// Returns `true` if the next record to push has to be refused, since the cluster rejects it, and other topics would have to wait for it.
    pub(super) fn gives_way(&self, cx: &Context<'_>) -> bool {
        let is_rejected = |(topic, target, _)| self.rejections_of(cx, topic, target) >= PATIENCE;
        self.is_held_back(cx) && self.unpushed().is_some_and(is_rejected)
    }
}
