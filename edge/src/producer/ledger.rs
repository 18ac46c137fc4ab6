//! Counts what became of records.

use crate::base::ids::TopicId;
use crate::producer::record::PartitionId;
use crate::status::report::Reason;

/// The numbers of records in each outcome, as the program may know them, and the last refusals.
#[derive(Default)]
pub(super) struct Ledger {
    pub(super) accepted: u64,
    pub(super) stored: u64,
    pub(super) delivered: u64,
    pub(super) refused: u64,
    /// The number of inherited records that wait for the program's decision.
    pub(super) held: u64,
    refusals: [Option<(Subject, Reason)>; 4],
    next_refusal: u8,
}

/// The record that a refusal is about.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Subject {
    /// The one with this number in its partition.
    Queued(PartitionId, u64),
    /// One of those of a topic that had no partition when they were appended.
    Topic(TopicId),
    /// The one with this number in the store.
    Stored(u64),
}

impl Ledger {
    /// Remembers a refusal in place of the oldest one.
    pub(super) fn remember_refusal(&mut self, subject: Subject, reason: Reason) {
        self.refusals[usize::from(self.next_refusal) % self.refusals.len()] =
            Some((subject, reason));
        self.next_refusal = self.next_refusal.wrapping_add(1);
    }

    pub(super) fn refusal(&self, subject: Subject) -> Option<Reason> {
        let mut refusals = self.refusals.iter().flatten();
        refusals.find(|(refused, _)| *refused == subject).map(|(_, reason)| *reason)
    }
}
