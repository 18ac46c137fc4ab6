//! Discards the stored records of a topic that the program no longer uses.

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::BacklogId;
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::producer::Producer;

impl Producer<'_> {
    /// Begins to discard the records of a topic, or returns `false` if the program uses it. Returns `None` until the store is loaded.
    pub(crate) fn begin_discard(&mut self, cx: &mut Context<'_>, topic: &str) -> Option<bool> {
        let name = Fingerprint::of(topic.as_bytes());
        // The tickets of its records would read as delivered.
        if cx
            .topics
            .find(&cx.strings, name)
            .is_some_and(|id| cx.topics.lent().all(|lent| lent != id))
        {
            return Some(false);
        } else if !self.is_started() {
            return None;
        }
        for backlog in self.backlogs.values_mut().filter(|known| known.name() == name) {
            if backlog.discard() {
                cx.wake(Interest::Store);
            }
        }
        Some(true)
    }

    /// Returns `true` until all discarded records are gone.
    pub(crate) fn is_discarding(&self) -> bool {
        // The ledger counts the records once the store has synced that.
        let totals = &self.spool.totals;
        self.backlogs.values().any(|known| known.is_discarded())
            || self.outcomes.refused() < totals.refused + totals.lost + totals.discarded
    }

    /// Retires a discarded backlog. Returns `None` if there is none, or if it has to wait for a response.
    pub(super) fn advance_discard(&mut self) -> Option<()> {
        let is_due = |id: &BacklogId| {
            self.backlogs.get(*id).is_some_and(|known| known.is_discarded())
                && self.partitions_of(*id).all(|known| known.flights.is_empty())
        };
        let id = self.backlogs.ids().find(is_due)?;
        for partition in
            self.partitions.values_mut().filter(|known| known.checkpoint.backlog() == id)
        {
            while partition.queue.pop(&mut self.buffer).is_some() {}
        }
        self.spool.lacks_room = false;
        self.retire_backlog(id);
        Some(())
    }
}
