//! Finds matches for Zstandard.
//!
//! Each position has three candidates: the distance of the previous match, which takes the fewest bits to encode,
//! the last occurrence of its first 8 bytes, and the last occurrence of its first 5.

use super::super::prefix::common_length;
use crate::tuning::ZSTD_HASHES;
use core::mem;

/// The base-2 logarithm of the window, which is the reference implementation's default of 2 MB.
pub(super) const WINDOW_BITS: u32 = 21;
/// The minimum length of a match.
pub(super) const MIN_MATCH: usize = 4;
const MAX_MATCH: usize = u16::MAX as usize;

/// The numbers of bytes that the two tables hash. With 4 or 6 for short matches, the output is larger.
const SHORT: usize = 5;
const LONG: usize = 8;
/// A match of this length is used without looking for a longer one.
const GOOD: usize = 32;
/// The number of additional literals that a longer match may cost.
const MAX_DELAY: usize = 2;
/// The step of the search grows by one for every `UNMATCHED` bytes without a match. This saves time on input that
/// cannot be compressed.
const UNMATCHED: usize = 128;
/// Limits the step, so that the search notices when the input becomes compressible again. A prime reaches all fields
/// of fixed-size records.
const MAX_STEP: usize = 61;

/// The low bits of the position at which each hash occurred last. An entry is only a hint: the bytes are compared
/// before a match is used.
pub(super) struct Tables {
    /// Reaches back 64 KB. Short matches at a greater distance save nothing.
    short: [u16; ZSTD_HASHES],
    long: [u32; ZSTD_HASHES],
}

impl Tables {
    pub(super) const fn new() -> Self {
        Self { short: [0; ZSTD_HASHES], long: [0; ZSTD_HASHES] }
    }
}

/// Finds the matches in one input, from its start to its end.
///
/// If `IS_FAST` is `true`, it uses only the table for short matches, and takes the first match that it finds.
pub(super) struct Matcher<'t, const IS_FAST: bool> {
    tables: &'t mut Tables,
    /// Limits hashes to the entries that are in use.
    mask: usize,
    previous: Match,
}

/// A range of the input that equals the range `distance` bytes before it.
#[derive(Clone, Copy)]
pub(super) struct Match {
    pub(super) start: usize,
    pub(super) end: usize,
    pub(super) distance: usize,
}

impl<'t, const IS_FAST: bool> Matcher<'t, IS_FAST> {
    /// Clears as much of the tables as `input_len` bytes need, so that the output does not depend on earlier input.
    pub(super) fn new(tables: &'t mut Tables, input_len: usize) -> Self {
        let len = input_len.min(ZSTD_HASHES).next_power_of_two();
        tables.short.get_mut(..len).unwrap_or_default().fill(0);
        tables.long.get_mut(..len).unwrap_or_default().fill(0);
        Self { tables, mask: len - 1, previous: Match { start: 0, end: 0, distance: 1 } }
    }

    /// Returns the next match that starts in `from..=limit`. Its length fits in a `u16`.
    #[inline]
    pub(super) fn find(&mut self, input: &[u8], from: usize, limit: usize) -> Option<Match> {
        let first = self.search(input, from, limit)?;
        let mut found = first.extend_start(input, from).extend_end(input);
        if !IS_FAST {
            if found.len() < GOOD && found.distance != self.previous.distance {
                // A second look makes the output 2 to 3 % smaller, for 4 % more instructions.
                // Only an occurrence that includes the byte after this match can reach further.
                let at = (found.end + 1).saturating_sub(LONG).max(first.start + 1);
                found = self
                    .long_match(input, at)
                    .map(|other| other.extend_start(input, from))
                    .filter(|other| other.start <= limit.min(found.start + MAX_DELAY))
                    .map(|other| other.extend_end(input))
                    .filter(|other| other.len() > found.len())
                    .unwrap_or(found);
            }
            self.insert(input, first.start + 2);
            self.insert(input, found.end - 2);
            self.insert(input, found.end - 1);
        }
        self.previous = found;
        Some(found)
    }

    /// Returns the first few bytes that match one of their candidates.
    #[inline]
    fn search(&mut self, input: &[u8], mut at: usize, limit: usize) -> Option<Match> {
        let repeat = self.previous.distance;
        while at < limit {
            let bytes = word(input, at)?;
            let short = self.replace_short(bytes, at)?;
            let long = if IS_FAST { 0 } else { self.replace_long(bytes, at)? };
            // The previous distance is worth one more literal.
            if (difference(input, at, repeat) >> 8) as u32 == 0 {
                return Some(Match::new(at + 1, MIN_MATCH, repeat));
            }
            if difference(input, at, long) == 0 {
                return Some(Match::new(at, LONG, long));
            }
            if difference(input, at, short) as u32 == 0 {
                return Some(Match::new(at, MIN_MATCH, short));
            }
            at += MAX_STEP.min(1 + (at - self.previous.end) / UNMATCHED);
        }
        None
    }

    /// Returns the `LONG` bytes at `at`, if they match their candidate.
    #[inline]
    fn long_match(&mut self, input: &[u8], at: usize) -> Option<Match> {
        let distance = self.replace_long(word(input, at)?, at)?;
        (difference(input, at, distance) == 0).then_some(Match::new(at, LONG, distance))
    }

    tuned! {
        /// Adds a position that the search skips to both tables.
        fn insert(&mut self, input: &[u8], at: usize) {
            if let Some(bytes) = word(input, at) {
                self.replace_short(bytes, at);
                self.replace_long(bytes, at);
            }
        }
    }

    /// Stores the position of `bytes`, and returns the distance to the position that it replaces.
    #[inline]
    fn replace_short(&mut self, bytes: u64, at: usize) -> Option<usize> {
        let entry = self.tables.short.get_mut(hash(bytes, SHORT) & self.mask)?;
        Some((at as u16).wrapping_sub(mem::replace(entry, at as u16)).into())
    }

    tuned! {
        /// Does the same as [`replace_short`](Self::replace_short) for the other table. The distance is in the window.
        fn replace_long(&mut self, bytes: u64, at: usize) -> Option<usize> {
            let entry = self.tables.long.get_mut(hash(bytes, LONG) & self.mask)?;
            Some((at as u32).wrapping_sub(mem::replace(entry, at as u32)) as usize % (1 << WINDOW_BITS))
        }
    }
}

impl Match {
    const fn new(start: usize, len: usize, distance: usize) -> Self {
        Self { start, end: start + len, distance }
    }

    pub(super) const fn len(self) -> usize {
        self.end - self.start
    }

    /// Includes the equal bytes before the match, down to the position `from`.
    #[inline]
    fn extend_start(mut self, input: &[u8], from: usize) -> Self {
        if let Some(start) = shortcut!(self.start_by_words(input, from)) {
            return Self { start, ..self };
        }
        while self.start > from.max(self.distance)
            && input.get(self.start - 1) == input.get(self.start - 1 - self.distance)
        {
            self.start -= 1;
        }
        self
    }

    /// Fast path for [`extend_start`](Self::extend_start): compares 8 bytes at a time. Returns `None` if that leads
    /// out of the input.
    #[inline(always)]
    fn start_by_words(self, input: &[u8], from: usize) -> Option<usize> {
        let mut start = self.start;
        while start > from {
            let at = start.checked_sub(8)?;
            let difference = word(input, at)? ^ word(input, at.checked_sub(self.distance)?)?;
            if difference != 0 {
                return Some(from.max(start - difference.leading_zeros() as usize / 8));
            }
            start = at;
        }
        Some(from)
    }

    tuned! {
        /// Includes the equal bytes after the match.
        fn extend_end(self, input: &[u8]) -> Self {
            let rest = |at| input.get(at..).unwrap_or_default();
            let end = self.end + common_length(rest(self.end), rest(self.end - self.distance));
            Self { end: end.min(self.start + MAX_MATCH), ..self }
        }
    }
}

tuned! {
    /// Returns the bits in which the word at `at` differs from the one `distance` bytes before it. All bits differ if
    /// the distance is 0 or leads out of the input.
    fn difference(input: &[u8], at: usize, distance: usize) -> u64 {
        let earlier = at.wrapping_sub(distance);
        if earlier < at && let Some(a) = word(input, at) && let Some(b) = word(input, earlier) {
            return a ^ b;
        }
        u64::MAX
    }
}

#[inline]
fn word(input: &[u8], at: usize) -> Option<u64> {
    input.get(at..at + 8)?.first_chunk().map(|bytes| u64::from_le_bytes(*bytes))
}

/// Hashes the first `len` bytes of a word.
#[inline]
const fn hash(bytes: u64, len: usize) -> usize {
    let mixed = (bytes << (64 - 8 * len)).wrapping_mul(0x9e37_79b1_85eb_ca87);
    (mixed >> (u64::BITS - ZSTD_HASHES.ilog2())) as usize
}
