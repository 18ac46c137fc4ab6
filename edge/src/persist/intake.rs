//! Turns new records into the entries that the store takes.

use crate::persist::entry;
use crate::persist::journal::Journal;
use crate::status::report::RefusalCause;

impl Journal<'_, '_> {
    /// Returns the number of the next record to push, and `true` if an entry has room for it.
    pub(super) fn unpushed(&self) -> Option<(u64, bool)> {
        let record = self.outbox.intake().next_record(self.outbox.catalog(), self.sender)?;
        Some((record.number, entry::encode(&record, &mut []) <= self.state.max_entry))
    }

    pub(super) fn refuse_oversized(&mut self) -> bool {
        let is_oversized = self.unpushed().is_some_and(|(_, fits)| !fits);
        if is_oversized {
            let (intake, catalog) = self.outbox.intake_mut();
            intake.refuse_next(catalog, self.sender, self.cx, RefusalCause::TooLarge);
        }
        is_oversized
    }

    /// Writes the entry for a push, and returns its size.
    pub(crate) fn write_entry(&self, out: &mut [u8]) -> usize {
        let len = self
            .outbox
            .intake()
            .next_record(self.outbox.catalog(), self.sender)
            .map(|record| entry::encode(&record, out));
        len.filter(|len| *len <= out.len()).unwrap_or(0)
    }

    /// Appends that entry and those that may follow it to `entries`, until they have `limit` bytes. `ends` gets the end of each.
    #[cfg(feature = "std")]
    pub(crate) fn copy_entries(&self, entries: &mut Vec<u8>, ends: &mut Vec<usize>, limit: usize) {
        for record in self.outbox.intake().next_records(self.outbox.catalog(), self.sender) {
            let (start, len) = (entries.len(), entry::encode(&record, &mut []));
            if start >= limit || len > self.state.max_entry {
                break;
            }
            entries.resize(start + len, 0);
            entry::encode(&record, entries.get_mut(start..).unwrap_or_default());
            ends.push(start + len);
        }
    }
}
