//! The counts and outcomes of records, as far as the program may know them.

use crate::base::managed::ManagedSlice;
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::producer::refusals::{Refusal, Refusals};
use crate::status::report::{Outcome, RefusalCause};

/// The counts of records, and the causes of refusals. Records are numbered in the order in which they were accepted.
pub(crate) struct Outcomes<'d> {
    /// The number of the first record of this run. A ticket's index counts from there.
    first: u64,
    accepted: u64,
    delivered: u64,
    refused: u64,
    /// The number of records that are not sent until the program has decided on them.
    held: u64,
    /// `true` from that decision until it is carried out.
    is_decided: bool,
    /// `true` once a batch in doubt had to be sent again, or would have to be.
    may_duplicate: bool,
    refusals: Refusals<'d>,
}

impl<'d> Outcomes<'d> {
    pub(super) fn new(refusals: ManagedSlice<'d, Refusal>) -> Self {
        Self {
            first: 0,
            accepted: 0,
            delivered: 0,
            refused: 0,
            held: 0,
            is_decided: false,
            may_duplicate: false,
            refusals: Refusals::new(refusals),
        }
    }

    /// Lets the records of this run follow the `count` records of earlier runs.
    pub(crate) fn continue_after(&mut self, count: u64) {
        self.first = count;
        self.accepted += count;
    }

    pub(crate) fn first(&self) -> u64 {
        self.first
    }

    pub(crate) fn accepted(&self) -> u64 {
        self.accepted
    }

    /// Returns the number of records that the program has sent since the start.
    pub(crate) fn accepted_in_run(&self) -> u64 {
        self.accepted - self.first
    }

    pub(crate) fn delivered(&self) -> u64 {
        self.delivered
    }

    pub(crate) fn refused(&self) -> u64 {
        self.refused
    }

    pub(crate) fn held(&self) -> u64 {
        self.held
    }

    /// Returns `true` if all records are delivered, refused or held.
    pub(crate) fn is_idle(&self) -> bool {
        self.accepted <= self.delivered + self.refused + if self.is_decided { 0 } else { self.held }
    }

    pub(super) fn count_accepted(&mut self) {
        self.accepted += 1;
    }

    pub(super) fn count_completed(&mut self, delivered: u32, refused: u32) {
        self.delivered += u64::from(delivered);
        self.refused += u64::from(refused);
    }

    /// Replaces the counts with those of a keeper that counts records itself.
    pub(crate) fn publish(&mut self, delivered: u64, refused: u64, held: u64) {
        (self.delivered, self.refused, self.held) = (delivered, refused, held);
    }

    pub(crate) fn set_decided(&mut self, is_decided: bool) {
        self.is_decided = is_decided;
    }

    pub(crate) fn may_duplicate(&self) -> bool {
        self.may_duplicate
    }

    /// Lowers the promise to "at least once" for the rest of the run.
    pub(crate) fn weaken_promise(&mut self, cx: &mut Context<'_>) {
        self.may_duplicate = true;
        cx.wake(Interest::Status);
    }

    /// Notes why the record with this number is refused. Its outcome is unknown if it `may_be_written`.
    pub(crate) fn note_refusal(&mut self, number: u64, cause: RefusalCause, may_be_written: bool) {
        self.refusals.insert(number, cause, may_be_written);
    }

    /// Returns the outcome of a complete record, by the index of its ticket.
    pub(crate) fn outcome(&self, index: u64) -> Outcome {
        self.refusals.outcome(self.first + index)
    }

    /// Returns the noted cause of a refusal, by the index of the record's ticket.
    pub(crate) fn refusal_cause(&self, index: u64) -> Option<RefusalCause> {
        self.refusals.cause(self.first + index)
    }
}
