//! Deals with stored records that are not simply sent: those of a topic that the program no longer uses, and those that a cloned
//! store has from another device.

use crate::base::fingerprint::Fingerprint;
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::outbox::backlog::{Backlog, Origin};
use crate::outbox::{Inheritance, Outbox};
use crate::producer::sender::Sender;
use crate::status::cause::Cause;
use crate::status::problems::Scope;

impl Outbox<'_> {
    /// Begins to discard the records of a topic, or returns `false` if the program uses it. Returns `None` until the store is loaded.
    pub(crate) fn begin_discard(
        &mut self,
        sender: &Sender<'_>,
        cx: &mut Context<'_>,
        topic: &str,
    ) -> Option<bool> {
        let name = Fingerprint::of(topic.as_bytes());
        // The tickets of its records would read as delivered.
        if cx
            .topics
            .find(&cx.strings, name)
            .is_some_and(|id| cx.topics.lent().all(|lent| lent != id))
        {
            return Some(false);
        } else if !sender.is_started() {
            return None;
        }
        for backlog in
            self.catalog.backlogs_mut().values_mut().filter(|backlog| backlog.name() == name)
        {
            if backlog.discard() {
                cx.wake(Interest::Store);
            }
        }
        Some(true)
    }

    /// Returns `true` until all discarded records are gone.
    pub(crate) fn is_discarding(&self, sender: &Sender<'_>) -> bool {
        // The program learns of the records once the store has synced that.
        self.catalog.backlogs().values().any(Backlog::is_discarded)
            || sender.outcomes().refused() < self.catalog.totals().undelivered()
    }

    /// Takes the next step in retiring a discarded backlog. Returns `false` if there is none, or if it has to wait for a response.
    pub(super) fn advance_discard(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
    ) -> bool {
        let catalog = &mut self.catalog;
        let due = catalog.backlogs().iter().find(|(id, backlog)| {
            backlog.is_discarded()
                && catalog.partitions_of(sender, *id).all(|partition| !partition.is_in_flight())
        });
        let Some((backlog, _)) = due else { return false };
        // The checkpoint is saved with the count before it retires, so that a power cut does not count its batch twice.
        if let Some(id) = catalog.checkpoints().position(|checkpoint| {
            checkpoint.backlog() == backlog && checkpoint.has_uncounted_doubt()
        }) {
            catalog.count_as_uncertain(sender, cx, id, 0);
            return true;
        }
        for (id, _) in
            catalog.checkpoints().iter().filter(|(_, checkpoint)| checkpoint.backlog() == backlog)
        {
            if let Some((partition, buffer)) = sender.queue_mut(id) {
                partition.unqueue_after(buffer, 0);
            }
        }
        catalog.retire_backlog(sender, backlog);
        true
    }

    /// Gives up the producer ids of a store that belongs to another device, and holds its records.
    pub(crate) fn disown(&mut self, sender: &mut Sender<'_>, cx: &mut Context<'_>) {
        self.drop_all_sequences(sender, cx);
        for id in self.catalog.backlogs().ids() {
            if self.catalog.pending(sender, id) == 0 {
                // Clones should not all keep the same partition for records without a key.
                self.catalog.retire_backlog(sender, id);
            } else if let Some(backlog) = self.catalog.backlog_mut(id) {
                backlog.set_origin(Origin::Held);
            }
        }
    }

    /// Returns the number of held records, and raises or resolves their problem.
    pub(super) fn review_held(&self, sender: &Sender<'_>, cx: &mut Context<'_>) -> u64 {
        let held =
            self.catalog.backlogs().iter().filter(|(_, backlog)| backlog.origin() == Origin::Held);
        let count = held.map(|(id, _)| self.catalog.pending(sender, id)).sum();
        match count {
            0 => cx.resolve(Scope::Inheritance),
            _ => cx.raise(Scope::Inheritance, Cause::InheritedRecords),
        }
        count
    }

    pub(crate) fn decide_inheritance(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        decision: Inheritance,
    ) {
        self.inheritance = Some(decision);
        sender.outcomes_mut().set_decided(true);
        cx.wake(Interest::Store);
    }

    /// Carries out the program's decision for one backlog. Returns `false` if none is left.
    pub(super) fn settle_inheritance(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
    ) -> bool {
        let Some(decision) = self.inheritance else { return false };
        let backlogs = self.catalog.backlogs();
        let Some((id, held)) =
            backlogs.iter().find(|(_, backlog)| backlog.origin() == Origin::Held)
        else {
            self.inheritance = None;
            sender.outcomes_mut().set_decided(false);
            return false;
        };
        let has_own = backlogs
            .values()
            .any(|other| other.name() == held.name() && other.origin() == Origin::Own);
        match decision {
            Inheritance::Discard => self.catalog.retire_backlog(sender, id),
            Inheritance::Send => {
                // The other device may send them too.
                let count = self.catalog.pending(sender, id);
                self.catalog.risk_duplicates(sender, cx, count);
                if let Some(backlog) = self.catalog.backlog_mut(id) {
                    backlog.set_origin(if has_own { Origin::Released } else { Origin::Own });
                }
            }
        }
        true
    }
}
