//! Finds long matches, for compressors whose output must be small. `repeats` finds shorter ones in less
//! time.

use super::prefix::common_length;
use super::repeats::Repeat;
use crate::tuning::{SEARCH_BITS, SEARCH_WAYS};

/// The bytes that are hashed, which is also the minimum length of a match.
const HASHED: usize = 4;
/// A match of this length is used without looking for a longer one at the next byte.
const LONG: usize = 32;
/// After this number of bytes without a match, only every second byte is looked up, then every third, and so on.
const UNMATCHED: usize = 256;
/// The most bytes that are skipped at once. With larger steps, the search would miss the matches after a long run of random bytes.
const MAX_STEP: usize = 16;

/// For each hash, the positions at which it occurred last, starting with the latest. As in `repeats`, the low
/// 16 bits are enough.
pub(super) type Table = [[u16; SEARCH_WAYS]; 1 << SEARCH_BITS];

/// An iterator that splits its input into literals and matches.
pub(super) struct Search<'a, 't> {
    input: &'a [u8],
    /// The position in the input after the last match.
    position: usize,
    max_distance: u16,
    table: &'t mut Table,
}

#[derive(Clone, Copy, Default)]
struct Match {
    length: usize,
    distance: u16,
}

impl<'a, 't> Search<'a, 't> {
    pub(super) fn new(input: &'a [u8], max_distance: u16, table: &'t mut Table) -> Self {
        Self { input, position: 0, max_distance, table }
    }

    /// Returns the entries for the hash at a position.
    fn ways(&mut self, position: usize) -> Option<&mut [u16; SEARCH_WAYS]> {
        let hash =
            word(self.input, position)?.wrapping_mul(0x9e37_79b1) >> (u32::BITS - SEARCH_BITS);
        self.table.get_mut(hash as usize)
    }

    /// Adds a position to the table. Returns the entries that were there before.
    fn add(&mut self, position: usize) -> Option<[u16; SEARCH_WAYS]> {
        let ways = self.ways(position)?;
        let before = *ways;
        let mut new = position as u16;
        for way in ways {
            core::mem::swap(way, &mut new);
        }
        Some(before)
    }

    tuned! {
        /// Returns the longest match at a position, which is shorter than [`HASHED`] if there is none, and adds the position to the
        /// table. Returns `None` at the end of the input.
        fn longest(&mut self, position: usize) -> Option<Match> {
            let ways = self.add(position)?;
            let rest = self.input.get(position..)?;
            let farthest = position.min(self.max_distance.into());
            let mut best = Match { length: HASHED - 1, distance: 0 };
            for way in ways {
                let distance = (position as u16).wrapping_sub(way);
                // The remaining entries are older still.
                if !(1..=farthest).contains(&distance.into()) {
                    break;
                }
                let earlier = self.input.get(position - usize::from(distance)..)?;
                // A longer match has the byte after the best one. Comparing a word rules out more entries than that byte would.
                let from = best.length + 1 - HASHED;
                let Some(wanted) = word(rest, from) else { break };
                if word(earlier, from) == Some(wanted) {
                    let length = common_length(rest, earlier);
                    if length > best.length {
                        best = Match { length, distance };
                    }
                }
            }
            Some(best)
        }
    }
}

/// Returns the [`HASHED`] bytes at the index `from`.
#[inline]
fn word(bytes: &[u8], from: usize) -> Option<u32> {
    bytes.get(from..from + HASHED)?.first_chunk().map(|word| u32::from_le_bytes(*word))
}

impl<'a> Iterator for Search<'a, '_> {
    type Item = Repeat<'a>;

    fn next(&mut self) -> Option<Repeat<'a>> {
        let mut at = self.position;
        let mut found = self.longest(at)?;
        loop {
            if found.length >= LONG {
                break;
            }
            // A match that starts a byte later may be longer.
            let next = self.longest(at + 1).unwrap_or_default();
            if found.length >= HASHED && next.length <= found.length {
                break;
            }
            if at + 1 >= self.input.len() {
                return None;
            }
            (at, found) = (at + 1, next);
            // Growing steps save time on input that cannot be compressed.
            let step = MAX_STEP.min((at - self.position) / UNMATCHED);
            if step > 0 && found.length < HASHED {
                at += step;
                found = self.longest(at)?;
            }
        }
        let (input, literals) = (self.input.get(self.position..)?, at - self.position);
        self.position = at + found.length;
        for position in at + 2..self.position {
            self.add(position);
        }
        Some(Repeat { input, literals, length: found.length, distance: found.distance })
    }
}
