//! Pseudo-random numbers, for jitter and for the choice of partitions.

use crate::base::time::Time;

/// A xorshift generator. It repeats after 2^32 - 1 numbers.
pub(crate) struct Random(u32);

impl Random {
    pub(crate) const fn new(seed: u32) -> Self {
        // Spreads neighbouring seeds, such as serial numbers.
        Self(seed.wrapping_mul(0x9e37_79b9) | 1)
    }

    /// Returns a number below `end`, or 0 if there is none.
    pub(crate) fn below(&mut self, end: u32) -> u32 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 17;
        self.0 ^= self.0 << 5;
        self.0 % end.max(1)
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
