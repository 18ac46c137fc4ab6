//! Counts what became of records.

use crate::producer::record::Ticket;
use crate::status::report::Reason;

/// The numbers of records in each outcome, and the last refusals.
#[derive(Default)]
pub(super) struct Ledger {
    pub(super) accepted: u64,
    pub(super) stored: u64,
    pub(super) delivered: u64,
    pub(super) refused: u64,
    refusals: [Option<(Ticket, Reason)>; 4],
}

impl Ledger {
    /// Counts a record as refused. Its reason replaces the oldest one that is remembered.
    pub(super) fn refuse(&mut self, ticket: Ticket, reason: Reason) {
        self.refusals[self.refused as usize % self.refusals.len()] = Some((ticket, reason));
        self.refused += 1;
    }

    pub(super) fn refusal(&self, ticket: Ticket) -> Option<Reason> {
        let mut refusals = self.refusals.iter().flatten();
        refusals.find(|(refused, _)| *refused == ticket).map(|(_, reason)| *reason)
    }
}
