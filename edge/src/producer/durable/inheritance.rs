//! Holds the records that a cloned store has from another device.

use crate::base::wakers::Interest;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::backlog::Origin;

use crate::producer::spool::Inheritance;
use crate::status::cause::Cause;
use crate::status::problems::Scope;

impl Producer<'_> {
    /// Gives up the producer ids of a store that belongs to another device, and holds its records.
    pub(crate) fn disown(&mut self) {
        self.identity.renounce();
        self.partitions
            .values_mut()
            .for_each(|partition| partition.drop_producer(&mut self.identity));
        for id in self.backlogs.ids() {
            if self.pending(id) == 0 {
                // Clones should not all keep the same partition for records without a key.
                self.retire_backlog(id);
            } else if let Some(backlog) = self.backlogs.get_mut(id) {
                backlog.set_origin(Origin::Held);
            }
        }
    }

    /// Updates the number of held records, and their problem.
    pub(super) fn report_held(&self, cx: &mut Context<'_>) -> u64 {
        let held = self.backlogs.iter().filter(|(_, known)| known.origin() == Origin::Held);
        let held = held.map(|(id, _)| self.pending(id)).sum();
        match held {
            0 => cx.resolve(Scope::Inheritance),
            _ => cx.raise(Scope::Inheritance, Cause::InheritedRecords),
        }
        held
    }

    pub(crate) fn decide_inheritance(&mut self, cx: &mut Context<'_>, decision: Inheritance) {
        self.spool.inheritance = Some(decision);
        self.outcomes.set_decided(true);
        cx.wake(Interest::Store);
    }

    /// Carries out the program's decision for one backlog. Returns `false` if none is left.
    pub(super) fn settle_inheritance(&mut self, cx: &mut Context<'_>) -> bool {
        let Some(decision) = self.spool.inheritance else { return false };
        let Some((id, held)) =
            self.backlogs.iter().find(|(_, known)| known.origin() == Origin::Held)
        else {
            self.spool.inheritance = None;
            self.outcomes.set_decided(false);
            return false;
        };
        let has_own = self
            .backlogs
            .values()
            .any(|known| known.name() == held.name() && known.origin() == Origin::Own);
        match decision {
            Inheritance::Discard => self.retire_backlog(id),
            Inheritance::Send => {
                // The other device may send them too.
                self.risk_duplicates(cx, self.pending(id));
                if let Some(backlog) = self.backlogs.get_mut(id) {
                    backlog.set_origin(if has_own { Origin::Released } else { Origin::Own });
                }
            }
        }
        true
    }
}
