//! Pseudo-random numbers, for jitter and for the choice of partitions.

use crate::base::time::Time;

/// The seed of a program that has set none.
pub(crate) const DEFAULT_SEED: u32 = 1;

/// A xorshift generator. It repeats after 2^32 - 1 numbers.
pub(crate) struct Random {
    state: u32,
    /// `false` as long as other devices may draw the same numbers.
    is_distinct: bool,
}

impl Random {
    pub(crate) const fn new(seed: u32) -> Self {
        // Spreads neighbouring seeds, such as serial numbers.
        Self { state: seed.wrapping_mul(0x9e37_79b9) | 1, is_distinct: seed != DEFAULT_SEED }
    }

    /// Mixes in a number that no other device has.
    pub(crate) fn mix(&mut self, unique: u64) {
        // Each bit of the state depends on all of the number's.
        let spread = |bits: u64| (bits ^ bits >> 32).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        self.state = (spread(spread(unique) ^ u64::from(self.state)) >> 32) as u32 | 1;
        self.is_distinct = true;
    }

    pub(crate) fn is_distinct(&self) -> bool {
        self.is_distinct
    }

    /// Returns a number below `end`, or 0 if there is none.
    pub(crate) fn below(&mut self, end: u32) -> u32 {
        self.state ^= self.state << 13;
        self.state ^= self.state >> 17;
        self.state ^= self.state << 5;
        self.state % end.max(1)
    }

    /// Returns a time between half of `longest` and all of it.
    pub(crate) fn jitter(&mut self, longest: u32) -> Time {
        (longest / 2 + self.below(longest / 2)).into()
    }
}

/// Returns the backoff without jitter, in milliseconds. It doubles from 0.1 to 10 seconds.
pub(crate) fn longest_backoff(failures: u8) -> u32 {
    (50 << failures.min(8)).min(10_000)
}
