//! The addresses that segments take.

use std::collections::BTreeMap;
use std::ops::Range;

/// A union of ranges, whose size depends only on the number of gaps between them.
#[derive(Default)]
pub(super) struct Occupancy {
    /// The number of ranges that start at an address minus those that end there, unless it is 0. Ranges are counted because the
    /// lost segments of a truncated file overlap.
    edges: BTreeMap<u64, i64>,
}

impl Occupancy {
    pub(super) fn add(&mut self, range: Range<u64>) {
        self.count(range, 1);
    }

    /// Removes a range that was added.
    pub(super) fn remove(&mut self, range: Range<u64>) {
        self.count(range, -1);
    }

    fn count(&mut self, range: Range<u64>, change: i64) {
        for (address, change) in [(range.start, change), (range.end, -change)] {
            let count = self.edges.entry(address).or_default();
            *count += change;
            if *count == 0 {
                self.edges.remove(&address);
            }
        }
    }

    /// Returns the occupied addresses in order, with adjacent ranges merged.
    pub(super) fn ranges(&self) -> impl Iterator<Item = Range<u64>> {
        let mut edges = self.edges.iter();
        std::iter::from_fn(move || {
            let (&start, &(mut depth)) = edges.next()?;
            let (&end, _) = edges.find(|(_, change)| {
                depth += **change;
                depth == 0
            })?;
            Some(start..end)
        })
    }

    /// Returns the address after the last occupied one, or 0.
    pub(super) fn end(&self) -> u64 {
        self.edges.last_key_value().map_or(0, |(address, _)| *address)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn adjacent_ranges_merge_and_overlapping_ones_stay_occupied() {
        let mut occupancy = Occupancy::default();
        [0..10, 10..20, 30..40, 30..35, 38..50].into_iter().for_each(|range| occupancy.add(range));
        assert_eq!(Vec::from_iter(occupancy.ranges()), [0..20, 30..50]);
        assert_eq!(occupancy.end(), 50);
        [0..10, 30..40].into_iter().for_each(|range| occupancy.remove(range));
        assert_eq!(Vec::from_iter(occupancy.ranges()), [10..20, 30..35, 38..50]);
    }
}
