//! Decides what happens once cleaning up makes no more room in a store: records are dropped, or it is noted as full.

use crate::outbox::eviction::Eviction;
use crate::outbox::snapshot::Part;
use crate::persist::journal::{DropHooks, Dropping, Journal};
use crate::persist::operation::{Item, Pass, StoreOp};

/// Only [`Options::drop_oldest`](crate::Options::drop_oldest) names this, so other programs contain none of that code.
pub(crate) static DROP_OLDEST: DropHooks = DropHooks {
    next_op: |journal| {
        let state = &mut *journal.state;
        // Records can go from between others only if the store compacts, which an attempt shows.
        let Some(compacts) = state.compacts else { return Some(StoreOp::Compact) };
        let is_strict = match state.dropping {
            Dropping::Longest => !compacts,
            Dropping::Oldest => true,
            Dropping::Nothing => return None,
        };
        let begun = Eviction::begin(journal.outbox.catalog(), journal.sender, is_strict);
        state.dropping = match (&begun, is_strict) {
            (None, _) => Dropping::Nothing,
            (_, true) => Dropping::Oldest,
            (_, false) => Dropping::Longest,
        };
        begun.map(|(pass, start)| StoreOp::Read(Pass::Eviction(pass), start))
    },
    visit: |journal, pass, record| {
        let flow = pass.visit(journal.outbox.catalog_mut(), journal.sender, journal.cx, record);
        // This is saved first, also if the pass fails.
        journal.state.saving =
            pass.unsaved().map(|(id, key)| (Item::Producer(Part::Backlog(id)), key));
        flow
    },
    end: |journal, pass| {
        journal.state.dropping = match journal.state.dropping {
            _ if pass.end(journal.outbox.catalog_mut(), journal.sender, journal.cx) => {
                Dropping::Longest
            }
            Dropping::Longest => Dropping::Oldest,
            Dropping::Oldest | Dropping::Nothing => Dropping::Nothing,
        };
    },
};

impl Journal<'_, '_> {
    /// Returns the next operation if a record waits for room in the store.
    pub(super) fn next_overflow(&mut self) -> Option<StoreOp> {
        if !self.has_no_room()
            || self.outbox.intake().next_record(self.outbox.catalog(), self.sender).is_none()
        {
            return None;
        }
        let was_dropping = self.is_dropping();
        if let Some(op) = self.state.drop_hooks.and_then(|hooks| (hooks.next_op)(self)) {
            return Some(op);
        }
        // Stored records may use more memory once nothing can be dropped.
        let read = (was_dropping && !self.is_dropping()).then(|| self.next_read()).flatten();
        read.or_else(|| {
            let (intake, catalog) = self.outbox.intake_mut();
            let (id, key) = intake.mark_full(catalog, self.sender)?;
            Some(StoreOp::Save(Item::Producer(Part::Backlog(id)), Some(key)))
        })
    }

    /// Returns `true` if dropping records may make room, now or after a response. Loaded records then leave memory for new ones.
    pub(super) fn is_dropping(&self) -> bool {
        self.state.drop_hooks.is_some()
            && (self.state.dropping != Dropping::Nothing || self.sender.awaits_response())
    }
}
