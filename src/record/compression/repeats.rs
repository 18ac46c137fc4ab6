//! Finds repeated bytes for gzip, Snappy and LZ4. A *match* is a sequence of bytes that occurs earlier
//! in the input too. The bytes between two matches are *literals*.
//!
//! A table stores where in the input each hash occurred last. It is the largest part of the memory that
//! compressing needs.

use super::prefix::common_length;
use crate::tuning::MATCH_TABLE_BITS;

/// Matches must not start in the last 12 bytes of the input, nor include the last 5. LZ4 requires
/// this. In the other formats, the output gets a few bytes longer by it.
const LAST_START: usize = 12;
const LAST_LITERALS: usize = 5;
/// The number of equal bytes that make a candidate a match.
const COMPARED: usize = size_of::<u32>();
/// The step of the search starts at one byte, and grows by one after this number of positions without a match. This
/// saves time on input that cannot be compressed.
const TRIES_PER_STEP: usize = 32;

/// The position in the input at which each hash occurred last. The low 16 bits are enough, since no format
/// allows distances above 64 KB, and the bytes are compared before a match is used.
pub(super) type Table = [u16; 1 << MATCH_TABLE_BITS];

/// A table for a single use.
#[cfg(any(feature = "snappy", feature = "lz4"))]
pub(super) const TABLE: Table = [0; 1 << MATCH_TABLE_BITS];

/// An iterator that splits its input into literals and matches.
pub(super) struct Repeats<'a, 't> {
    input: &'a [u8],
    /// The position in the input after the last match.
    position: usize,
    max_distance: u16,
    table: &'t mut Table,
}

/// A match, and the literals before it.
pub(super) struct Repeat<'a> {
    /// The input from the first literal to its end, so that short literals can be copied as a chunk of fixed size.
    #[cfg_attr(not(any(feature = "snappy", feature = "lz4")), expect(dead_code))]
    pub(super) input: &'a [u8],
    /// The number of literals.
    pub(super) literals: usize,
    /// The length of the match, which is at least 4.
    pub(super) length: usize,
    /// The distance in bytes back to the earlier copy, which may overlap the match.
    pub(super) distance: u16,
}

impl<'a, 't> Repeats<'a, 't> {
    pub(super) const fn new(input: &'a [u8], max_distance: u16, table: &'t mut Table) -> Self {
        Self { input, position: 0, max_distance, table }
    }

    /// Returns the literals after the last match.
    #[cfg(any(feature = "snappy", feature = "lz4"))]
    pub(super) fn rest(&self) -> &'a [u8] {
        self.input.get(self.position..).unwrap_or_default()
    }
}

impl<'a> Iterator for Repeats<'a, '_> {
    type Item = Repeat<'a>;

    foldable! {
        fn next(&mut self) -> Option<Repeat<'a>> {
            let input = self.input;
            let last_start = input.len().checked_sub(LAST_START)?;
            let (mut position, mut tries) = (self.position, TRIES_PER_STEP);
            let (distance, earlier) = loop {
                if position > last_start {
                    return None;
                }
                let first = word(input, position)?;
                let entry = self.table.get_mut(hash(first))?;
                let distance = (position as u16).wrapping_sub(*entry);
                *entry = position as u16;
                if let Some(earlier) = position.checked_sub(usize::from(distance))
                    && word(input, earlier).is_some_and(|word| word as u32 == first as u32)
                    && (1..=self.max_distance).contains(&distance)
                {
                    break (distance, earlier);
                }
                position += tries / TRIES_PER_STEP;
                tries += 1;
            };
            let matchable = input.get(..input.len() - LAST_LITERALS)?;
            let length = match shortcut!(short_length(matchable, position, earlier)) {
                Some(length) => length,
                None => common_length(matchable.get(position..)?, input.get(earlier..)?),
            };
            let rest = input.get(self.position..)?;
            let literals = input.get(self.position..position)?;
            // A step may have skipped the start of the match.
            let before = literals.iter().rev().zip(input.get(..earlier)?.iter().rev());
            let before = before.take_while(|(a, b)| a == b).count();
            self.position = position + length;
            let near_end = self.position - 3;
            if let Some(entry) = word(input, near_end).and_then(|word| self.table.get_mut(hash(word))) {
                *entry = near_end as u16;
            }
            Some(Repeat { input: rest, literals: literals.len() - before, length: before + length, distance })
        }
    }
}

/// Fast path: returns the length of a match that ends within `SHORT` bytes after those that have been compared. For a
/// fixed number of bytes, the compiler unrolls the loop.
#[inline(always)]
fn short_length(input: &[u8], position: usize, earlier: usize) -> Option<usize> {
    const SHORT: usize = 32;
    let next = |at: usize| input.get(at..at + COMPARED + SHORT)?.last_chunk::<SHORT>();
    let length = common_length(next(position)?, next(earlier)?);
    (length < SHORT).then_some(COMPARED + length)
}

#[inline(always)]
fn word(input: &[u8], position: usize) -> Option<u64> {
    input.get(position..)?.first_chunk().map(|bytes| u64::from_le_bytes(*bytes))
}

/// Hashes five bytes. This finds longer matches than four bytes would.
#[inline(always)]
const fn hash(word: u64) -> usize {
    ((word << 24).wrapping_mul(0x9e37_79b1_85eb_ca87) >> (u64::BITS - MATCH_TABLE_BITS)) as usize
}
