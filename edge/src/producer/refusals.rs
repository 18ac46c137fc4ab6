//! Remembers which records were refused.

use crate::base::managed::ManagedSlice;
use crate::status::report::{Outcome, RefusalCause};

/// The refused records of this run, as sorted ranges of their numbers. A host's table grows. If that of a device is full, two
/// ranges merge: if possible two that differ only in their cause, and otherwise the oldest, whose outcome becomes unknown.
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
    cause: RefusalCause,
    /// `true` if some of them may have been delivered.
    is_mixed: bool,
}

impl Refusal {
    /// An unused range. It is all zeros.
    pub(crate) const NONE: Self =
        Self { start: 0, end: 0, cause: RefusalCause::TooLarge, is_mixed: false };

    /// Returns `true` if no outcome is lost if this range merges with the next.
    fn adjoins(&self, next: &Self) -> bool {
        self.end == next.start
            && (self.cause.reason(), self.is_mixed) == (next.cause.reason(), next.is_mixed)
    }
}

impl<'d> Refusals<'d> {
    pub(super) fn new(ranges: ManagedSlice<'d, Refusal>) -> Self {
        Self { ranges, len: 0 }
    }

    /// Returns the outcome of a record that is complete.
    pub(super) fn outcome(&self, number: u64) -> Outcome {
        match self.find(number) {
            None => Outcome::Delivered,
            Some(range) if range.is_mixed => Outcome::Unknown,
            Some(range) => Outcome::Refused(range.cause.reason()),
        }
    }

    /// Returns the cause for which a record was refused, or `None` if no range has it.
    pub(super) fn cause(&self, number: u64) -> Option<RefusalCause> {
        self.find(number)
            .map(|range| if range.is_mixed { RefusalCause::Unknown } else { range.cause })
    }

    /// Adds a record. Its outcome is unknown if it `may_be_written`.
    pub(super) fn insert(&mut self, number: u64, cause: RefusalCause, may_be_written: bool) {
        if self.find(number).is_some() {
            return;
        }
        #[cfg(feature = "std")]
        if let ManagedSlice::Owned(ranges) = &mut self.ranges {
            ranges.resize(self.len + 2, Refusal::NONE);
        }
        let index = self.position(number);
        let mut moved = Refusal { start: number, end: number + 1, cause, is_mixed: may_be_written };
        self.len += 1;
        for range in self.ranges.get_mut(index..self.len).unwrap_or_default() {
            core::mem::swap(range, &mut moved);
        }
        for first in [index, index.saturating_sub(1)] {
            if self.adjoining(first).is_some_and(|(range, next)| range.cause == next.cause) {
                self.merge(first);
            }
        }
        if self.len == self.ranges.len() {
            // Programs ask about recent records.
            self.merge((0..self.len).find(|first| self.adjoining(*first).is_some()).unwrap_or(0));
        }
    }

    fn find(&self, number: u64) -> Option<&Refusal> {
        self.used().get(self.position(number)).filter(|range| range.start <= number)
    }

    /// Returns the range at the index `first` and the next, if they can merge without the loss of an outcome.
    fn adjoining(&self, first: usize) -> Option<(&Refusal, &Refusal)> {
        let [range, next] = self.used().get(first..)?.first_chunk()?;
        range.adjoins(next).then_some((range, next))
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
        if range.cause != next.cause {
            range.cause = RefusalCause::Unknown;
        }
        range.end = next.end;
        self.len -= 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_outcome_and_a_cause_are_right_or_on_a_full_device_unknown() {
        for seed in 0..300 {
            let (mut random, mut memory) = (fastrand::Rng::with_seed(seed), [Refusal::NONE; 5]);
            let (mut device, mut host) =
                (Refusals::new(memory.as_mut_slice().into()), Refusals::new(vec![].into()));
            let (mut truth, mut numbers, mut has_overflowed) =
                ([Outcome::Delivered; 30], Vec::from_iter(0..30), false);
            let mut causes = [None; 30];
            random.shuffle(&mut numbers);
            for number in numbers {
                let cause = match random.u8(..8) {
                    0 => RefusalCause::TooLarge,
                    1 => RefusalCause::Invalid,
                    _ => RefusalCause::Dropped,
                };
                (truth[number], causes[number]) = (Outcome::Refused(cause.reason()), Some(cause));
                device.insert(number as u64, cause, false);
                host.insert(number as u64, cause, false);
                has_overflowed |= truth
                    .chunk_by(PartialEq::eq)
                    .filter(|run| run[0] != Outcome::Delivered)
                    .count()
                    > 4;
                for (number, expected) in (0..).zip(truth) {
                    assert_eq!(host.outcome(number), expected, "seed {seed}");
                    let cause = causes[number as usize];
                    assert_eq!(host.cause(number), cause, "seed {seed}");
                    assert!([cause, Some(RefusalCause::Unknown)].contains(&device.cause(number)));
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
