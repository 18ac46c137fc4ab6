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

    /// Returns the outcome of a record that no broker has refused, once it is complete.
    pub(super) fn outcome(&self, number: u64) -> Outcome {
        if self.exact.iter().any(|range| range.contains(&number)) {
            Outcome::Refused(Reason::Invalid)
        } else if self.rest.contains(&number) {
            Outcome::Unknown
        } else {
            Outcome::Delivered
        }
    }
}
