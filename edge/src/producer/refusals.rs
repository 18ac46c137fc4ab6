//! Remembers which records were refused.

use crate::base::managed::ManagedSlice;
use crate::status::report::{Outcome, Reason};

/// The refused records of this run, as sorted ranges of their numbers. A host's table grows. If that of a device is full, the two
/// oldest merge into one whose records have an unknown outcome.
pub(super) struct Refusals<'d> {
    /// The last one is always free, for the next insertion.
    ranges: ManagedSlice<'d, Refusal>,
    len: usize,
}

/// The records from `start` up to `end`.
#[derive(Clone, Copy)]
pub(crate) struct Refusal {
    start: u64,
    end: u64,
    reason: Reason,
    /// `true` if some of them may have been delivered.
    is_mixed: bool,
}

impl Refusal {
    /// An unused range. It is all zeros.
    pub(crate) const NONE: Self =
        Self { start: 0, end: 0, reason: Reason::TooLarge, is_mixed: false };

    /// Returns `true` if no outcome is lost if this range merges with the next.
    fn adjoins(&self, next: &Self) -> bool {
        self.end == next.start && (self.reason, self.is_mixed) == (next.reason, next.is_mixed)
    }
}

impl<'d> Refusals<'d> {
    pub(super) fn new(ranges: ManagedSlice<'d, Refusal>) -> Self {
        Self { ranges, len: 0 }
    }

    /// Returns the outcome of a record that is complete.
    pub(super) fn outcome(&self, number: u64) -> Outcome {
        match self.used().get(self.position(number)).filter(|range| range.start <= number) {
            None => Outcome::Delivered,
            Some(range) if range.is_mixed => Outcome::Unknown,
            Some(range) => Outcome::Refused(range.reason),
        }
    }

    pub(super) fn add(&mut self, number: u64, reason: Reason) {
        self.insert(number, reason, false);
    }

    /// Adds a record. Its outcome is unknown if it `may_be_written`.
    pub(super) fn insert(&mut self, number: u64, reason: Reason, may_be_written: bool) {
        if self.outcome(number) != Outcome::Delivered {
            return;
        }
        #[cfg(feature = "std")]
        if let ManagedSlice::Owned(ranges) = &mut self.ranges {
            ranges.resize(self.len + 2, Refusal::NONE);
        }
        let index = self.position(number);
        let mut moved =
            Refusal { start: number, end: number + 1, reason, is_mixed: may_be_written };
        self.len += 1;
        for range in self.ranges.get_mut(index..self.len).unwrap_or_default() {
            core::mem::swap(range, &mut moved);
        }
        for first in [index, index.saturating_sub(1)] {
            if matches!(self.used().get(first..), Some([range, next, ..]) if range.adjoins(next)) {
                self.merge(first);
            }
        }
        if self.len == self.ranges.len() {
            // Programs ask about recent records.
            self.merge(0);
        }
    }

    fn used(&self) -> &[Refusal] {
        self.ranges.get(..self.len).unwrap_or_default()
    }

    /// Returns the index of the first range that ends after a record.
    fn position(&self, number: u64) -> usize {
        self.used().partition_point(|range| range.end <= number)
    }

    /// Merges the range at the index `first` with the next.
    fn merge(&mut self, first: usize) {
        let Some([range, later @ ..]) = self.ranges.get_mut(first..self.len) else { return };
        let mut next = Refusal::NONE;
        later.iter_mut().rev().for_each(|range| core::mem::swap(range, &mut next));
        range.is_mixed |= !range.adjoins(&next);
        range.end = next.end;
        self.len -= 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outcome_is_right_or_on_a_full_device_unknown() {
        for seed in 0..300 {
            let (mut random, mut memory) = (fastrand::Rng::with_seed(seed), [Refusal::NONE; 5]);
            let (mut device, mut host) =
                (Refusals::new(memory.as_mut_slice().into()), Refusals::new(vec![].into()));
            let (mut truth, mut numbers, mut has_overflowed) =
                ([Outcome::Delivered; 30], Vec::from_iter(0..30), false);
            random.shuffle(&mut numbers);
            for number in numbers {
                let reason = if random.u8(..8) == 0 { Reason::Invalid } else { Reason::TooLarge };
                truth[number] = Outcome::Refused(reason);
                device.add(number as u64, reason);
                host.add(number as u64, reason);
                has_overflowed |= truth
                    .chunk_by(PartialEq::eq)
                    .filter(|run| run[0] != Outcome::Delivered)
                    .count()
                    > 4;
                for (number, expected) in (0..).zip(truth) {
                    assert_eq!(host.outcome(number), expected, "seed {seed}");
                    let outcome = device.outcome(number);
                    assert!(
                        outcome == expected || has_overflowed && outcome == Outcome::Unknown,
                        "seed {seed}"
                    );
                }
            }
        }
    }
}
