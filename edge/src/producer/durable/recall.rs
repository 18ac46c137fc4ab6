//! Routes stored records by the metadata of the last run.

use crate::base::ids::{BacklogId, NodeId, TopicId};
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::record::Target;
use crate::producer::spool::StoredRecord;

impl Producer<'_> {
    /// Takes the leader that a partition had in the last run, when its topic had `count` partitions.
    pub(crate) fn recall_leader(&mut self, topic: TopicId, count: i32, index: i32, leader: NodeId) {
        self.set_leader(topic, index, Some(leader));
        // With another count, the routing is newer than the hint, or about to change.
        for backlog in self
            .backlogs
            .values_mut()
            .filter(|known| known.topic() == topic && known.routing().count == count)
        {
            backlog.set_candidate(Some((index, leader)));
        }
    }

    /// Returns `true` if records wait, and all of them are from this run.
    pub(crate) fn has_only_new_records(&self) -> bool {
        !self.is_idle() && self.spool.totals.completed() >= self.outcomes.first()
    }

    /// Returns `true` if a record may go to the partition `index`, although its topic may have grown since the last run.
    ///
    /// A new record that follows the last ones into their partition goes ahead, and the metadata is refreshed after it. Other
    /// records with a key wait for that.
    pub(super) fn poll_routable(
        &mut self,
        cx: &mut Context<'_>,
        record: &StoredRecord<'_>,
        id: BacklogId,
        index: i32,
    ) -> bool {
        let Some(topic) = self.topic_of(id).filter(|topic| cx.topics.is_recalled(*topic)) else {
            return true;
        };
        let is_expired = cx.topics.is_expired(topic, cx.now());
        if !matches!(record.target, Some(Target::Hash(_)))
            || !is_expired && cx.clock.trusted_seconds() != 0
        {
            return true;
        }
        let goes_ahead = record.number >= self.outcomes.first()
            && self.partitions_of(id).all(|known| known.index() == index);
        if is_expired || !goes_ahead {
            cx.topics.invalidate(topic);
        }
        if !goes_ahead && let Some(backlog) = self.backlogs.get_mut(id) {
            backlog.set_candidate(None);
        }
        goes_ahead
    }
}
