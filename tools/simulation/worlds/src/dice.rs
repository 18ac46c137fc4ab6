//! Random choices.

use std::ops::RangeInclusive;
use std::time::Duration;

/// A generator for one part of a seed. Each part has its own, so that disabling a feature changes little else.
pub struct Dice(fastrand::Rng);

impl Dice {
    pub fn new(seed: u64, part: &str) -> Self {
        let salt = u64::from(murmur2::murmur2(part.as_bytes(), 0)) << 32;
        Self(fastrand::Rng::with_seed(seed ^ salt).fork())
    }

    pub fn percent(&mut self, chance: usize) -> bool {
        self.below(100) < chance
    }

    pub fn below(&mut self, end: usize) -> usize {
        self.0.u64(..end as u64) as usize
    }

    pub fn pick<T: Clone>(&mut self, items: &[T]) -> T {
        items[self.below(items.len())].clone()
    }

    /// Returns a number whose logarithm is uniform, or sometimes the largest one.
    pub fn size(&mut self, range: RangeInclusive<usize>) -> usize {
        let (low, high) = range.into_inner();
        let ratio = (high + 1) as f64 / low as f64;
        ((low as f64 * ratio.powf(self.0.f64() * 1.02)) as usize).min(high)
    }

    pub fn millis(&mut self, range: RangeInclusive<usize>) -> Duration {
        Duration::from_millis(self.size(range) as u64)
    }

    pub fn seconds(&mut self, range: RangeInclusive<usize>) -> Duration {
        self.millis(range.start() * 1_000..=range.end() * 1_000)
    }

    /// Appends letters to `text` until it has `len` bytes.
    pub fn pad(&mut self, mut text: String, len: usize) -> String {
        text.extend((text.len()..len).map(|_| self.0.lowercase()));
        text
    }
}
