//! Drains the records that store format 1 has left.
//!
//! Its entries name their partition instead of a backlog, and each partition numbers its own. They get a checkpoint with
//! [`Source::Format1`](crate::outbox::checkpoint::snapshot::Source), and are then sent like any others. The format has no cluster id,
//! so its producer id may belong to somebody else: records in the log count only if a [`Comparison`] finds them equal.
//!
//! The only entry point is `store::format1`, which creates those checkpoints. It leaves the entries in place, since a full store has no
//! room to rewrite them. A client without such a checkpoint has neither that source nor `Doubt::Migrated`.

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::ValueKey;
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::outbox::catalog::Catalog;
use crate::outbox::checkpoint::findings::Verdict;
use crate::outbox::checkpoint::{Checkpoint, Event, State};
use crate::outbox::record::StoredRecord;
use crate::producer::record::PartitionId;
use crate::producer::sender::Sender;
use core::ops::{ControlFlow, Range};

/// Returns `true` while entries of format 1 are needed.
pub(super) fn has_old_entries(catalog: &Catalog<'_>) -> bool {
    catalog.checkpoints().values().any(Checkpoint::is_format_1)
}

/// Returns the number from which the store has to be read for the records from `first` on, and for all of those `checkpoints`.
pub(super) fn first_to_read<'c>(
    mut checkpoints: impl Iterator<Item = &'c Checkpoint>,
    first: u64,
) -> u64 {
    // The store does not know the numbers of entries of format 1.
    if checkpoints.any(Checkpoint::is_format_1) { 0 } else { first }
}

/// Returns `true` if entries of format 1 are missing before a record. Those of a partition have consecutive numbers.
pub(super) fn follows_gap(checkpoint: &Checkpoint, record: &StoredRecord<'_>) -> bool {
    checkpoint.is_format_1() && record.number > checkpoint.progress().next()
}

/// Returns the partition of an entry of format 1, or `None` if its record is complete.
pub(super) fn owner(catalog: &Catalog<'_>, record: &StoredRecord<'_>) -> Option<PartitionId> {
    catalog.checkpoints().position(|checkpoint| {
        checkpoint.key() == Some(record.owner)
            && checkpoint.is_format_1()
            && record.number >= checkpoint.progress().reported()
    })
}

/// Finds the entries of format 1 that were pushed again after a failure.
#[derive(Default)]
pub(super) struct Repeats(Option<(ValueKey, u64)>);

impl Repeats {
    /// Takes the next entry of format 1. Returns `true` if it repeats the last one.
    pub(super) fn includes(&mut self, record: &StoredRecord<'_>) -> bool {
        let name = (record.owner, record.number);
        self.0.replace(name) == Some(name)
    }
}

/// A pass through the store that computes the digest of the records whose sequence numbers the log has.
pub(crate) struct Comparison {
    partition: PartitionId,
    key: Option<ValueKey>,
    /// The records that are left.
    numbers: Range<u64>,
    digest: Fingerprint,
}

impl Comparison {
    /// Returns the comparison that a verdict waits for, if there is one.
    pub(crate) fn next(catalog: &Catalog<'_>) -> Option<Self> {
        catalog.checkpoints().iter().find_map(|(partition, checkpoint)| {
            let State::Decided(_, Verdict::HasIfEqual { first, count, .. }) = *checkpoint.state()
            else {
                return None;
            };
            let done = checkpoint.progress().done();
            let numbers = done + u64::from(first)..done + u64::from(count);
            Some(Self { partition, key: checkpoint.key(), numbers, digest: Fingerprint::default() })
        })
    }

    /// Takes an entry, which is `None` if it is damaged. Breaks after the last record.
    pub(crate) fn visit(&mut self, entry: Option<&StoredRecord<'_>>) -> ControlFlow<()> {
        if let Some(record) =
            entry.filter(|record| record.target.is_none() && Some(record.owner) == self.key)
            && record.number == self.numbers.start
        {
            self.digest = self.digest.extend(record.bytes);
            self.numbers.start += 1;
        }
        if self.numbers.is_empty() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }

    /// Replaces the verdict with one that has no condition.
    pub(crate) fn end(
        &self,
        catalog: &mut Catalog<'_>,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
    ) {
        let id = self.partition;
        let Some(checkpoint) = catalog.checkpoints().get(id) else { return };
        let State::Decided(_, Verdict::HasIfEqual { count, digest, is_exact, .. }) =
            *checkpoint.state()
        else {
            return;
        };
        let is_equal = self.numbers.is_empty() && self.digest.pack() as u32 == digest;
        if is_equal && is_exact {
            // The later records were never sent, so it does not matter if some of them are missing.
            if checkpoint.reservation().missing() > 0 {
                catalog.inventory_mut().request_census();
            }
            catalog.apply(sender, id, Event::Shorten { count, end: self.numbers.end });
        }
        let verdict = if is_equal { Verdict::Has { count, is_exact } } else { Verdict::UNKNOWN };
        catalog.apply(sender, id, Event::Concluded(verdict));
        cx.wake(Interest::Store);
    }
}
