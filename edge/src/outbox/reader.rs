//! Follows a pass through the store: skips repeated records, finds gaps, and looks up the owner of each record.

use crate::outbox::catalog::{Catalog, Owner};
use crate::outbox::format1::{self, Repeats};
use crate::outbox::record::StoredRecord;
use crate::producer::sender::Sender;
use core::ops::Range;

/// The position of a pass through the store.
pub(super) struct Reader {
    /// The number that the next record should have.
    expected: u64,
    /// `true` if the store has skipped damage since the last record.
    follows_damage: bool,
    repeats: Repeats,
}

/// A record that a pass has met.
pub(super) struct Visit<'e, 'r> {
    pub(super) record: &'e StoredRecord<'r>,
    /// The numbers before the record that damage may have taken.
    pub(super) gap: Range<u64>,
    /// `true` if the totals do not count the record as stored, since no sync has followed its push.
    pub(super) is_uncounted: bool,
    /// `None` if the record is complete.
    pub(super) owner: Option<Owner>,
}

impl Reader {
    /// Begins with the record that has the number `first`.
    pub(super) fn new(first: u64) -> Self {
        Self { expected: first, follows_damage: false, repeats: Repeats::default() }
    }

    /// Returns the number after that of the last record.
    pub(super) fn expected(&self) -> u64 {
        self.expected
    }

    /// Takes the next entry, which is `None` if it is damaged. Returns `None` if the pass has to skip it.
    ///
    /// A gap before `compacted_end` is taken for compaction, unless the store has reported damage there.
    pub(super) fn next<'e, 'r>(
        &mut self,
        catalog: &Catalog<'_>,
        sender: &Sender<'_>,
        entry: Option<&'e StoredRecord<'r>>,
        compacted_end: u64,
    ) -> Option<Visit<'e, 'r>> {
        let gap_start = self.gap_start(compacted_end);
        self.follows_damage = entry.is_none();
        let record = entry?;
        let (gap, is_uncounted) = match record.target {
            None if self.repeats.includes(record) => return None,
            None => (0..0, false),
            Some(_) if record.number < self.expected => return None,
            Some(_) => {
                self.expected = record.number + 1;
                (gap_start..record.number, record.number >= catalog.totals().stored)
            }
        };
        Some(Visit { record, gap, is_uncounted, owner: owner(catalog, sender, record) })
    }

    /// Returns the first number of a gap after the last record.
    pub(super) fn gap_start(&self, compacted_end: u64) -> u64 {
        if self.follows_damage { self.expected } else { self.expected.max(compacted_end) }
    }
}

/// Returns the owner of a record, or `None` if it is complete.
pub(super) fn owner(
    catalog: &Catalog<'_>,
    sender: &Sender<'_>,
    record: &StoredRecord<'_>,
) -> Option<Owner> {
    match record.target {
        Some(target) => {
            catalog.owner(sender, catalog.backlogs().with_key(record.owner)?, target, record.number)
        }
        None => format1::owner(catalog, record).map(Owner::Partition),
    }
}
