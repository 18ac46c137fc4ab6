//! The records of this run that the store has lost.

use crate::status::report::{Outcome, Reason};
use core::ops::Range;

/// The records of this run that the store has lost. If there are too many ranges, one more covers the rest.
#[derive(Clone, Default)]
pub(super) struct LostRanges {
    exact: [Range<u64>; 4],
    rest: Range<u64>,
}

impl LostRanges {
    pub(super) fn add(&mut self, new: Range<u64>) {
        let can_take =
            |old: &&mut Range<u64>| old.is_empty() || old.start <= new.end && new.start <= old.end;
        let old = self.exact.iter_mut().find(can_take).unwrap_or(&mut self.rest);
        *old = if old.is_empty() { new } else { old.start.min(new.start)..old.end.max(new.end) };
    }

    /// Returns the number of records in the exact ranges.
    pub(super) fn count(&self) -> u64 {
        self.exact.iter().map(|range| range.end - range.start).sum()
    }

    /// Returns a bit for each exact range that is new, or has grown.
    pub(super) fn changes_since(&self, old: &Self) -> u8 {
        let pairs = self.exact.iter().zip(&old.exact).rev();
        pairs.fold(0, |bits, (new, old)| bits << 1 | u8::from(new != old))
    }

    /// Returns the outcome of a record that no broker has refused, once it is complete. `vague` has a bit for each exact range
    /// whose records may not all be lost.
    pub(super) fn outcome(&self, number: u64, vague: u8) -> Outcome {
        match self.exact.iter().position(|range| range.contains(&number)) {
            Some(index) if vague >> index & 1 == 0 => Outcome::Refused(Reason::Invalid),
            None if !self.rest.contains(&number) => Outcome::Delivered,
            _ => Outcome::Unknown,
        }
    }
}
