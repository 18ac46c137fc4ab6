//! Splits input into blocks of literals and sequences. The encoder needs a complete block before it can write
//! it, since the entropy tables depend on all of it.

use super::super::copy;
use super::distances::Distances;
use super::frame::MAX_BLOCK;
use super::matcher::{MIN_MATCH, Matcher};
use crate::tuning::{ZSTD_LITERALS, ZSTD_SEQUENCES};

/// The minimum content size of each block except the last.
pub(super) const MIN_BLOCK: usize = MIN_MATCH * ZSTD_SEQUENCES;
const _: () = assert!(MIN_BLOCK <= ZSTD_LITERALS);
// The encoder counts literals in a `u16`, and writes the number of sequences in at most two bytes.
const _: () = assert!(ZSTD_LITERALS <= u16::MAX as usize && ZSTD_SEQUENCES < 0x7f00);

/// The buffers for one block. A block ends when either is full.
pub(super) struct Splitter {
    literals: [u8; ZSTD_LITERALS],
    sequences: [Sequence; ZSTD_SEQUENCES],
}

/// A block before entropy coding.
pub(super) struct Block<'a> {
    pub(super) content: &'a [u8],
    /// The literals of all sequences, then those after the last match.
    pub(super) literals: &'a [u8],
    pub(super) sequences: &'a [Sequence],
}

/// A number of literals and the match after them, in 8 bytes.
#[derive(Clone, Copy)]
pub(super) struct Sequence {
    pub(super) literals: u16,
    pub(super) length: u16,
    /// The distance of the match, as [`Distances::encode`] returns it.
    pub(super) offset: u32,
}

impl Splitter {
    pub(super) const fn new() -> Self {
        let sequence = Sequence { literals: 0, length: 0, offset: 0 };
        Self { literals: [0; ZSTD_LITERALS], sequences: [sequence; ZSTD_SEQUENCES] }
    }

    /// Returns the block that begins at `start`, and adds its matches to `distances`.
    // Not inlined, so that the search has all registers.
    #[inline(never)]
    pub(super) fn block<'a, const IS_FAST: bool>(
        &'a mut self,
        input: &'a [u8],
        start: usize,
        matcher: &mut Matcher<'_, IS_FAST>,
        distances: &mut Distances,
    ) -> Option<Block<'a>> {
        let input = input.get(..start + MAX_BLOCK).unwrap_or(input);
        let (mut at, mut literals, mut sequences) = (start, 0, 0);
        while let Some(slot) = self.sequences.get_mut(sequences) {
            let limit = input.len().min(at + ZSTD_LITERALS - literals);
            let found = matcher.find(input, at, limit);
            let count = found.map_or(limit, |found| found.start) - at;
            copy::literals(input.get(at..)?, &mut self.literals, literals, count)?;
            literals += count;
            at += count;
            let Some(found) = found else { break };
            let offset = distances.encode(found.distance as u32, count > 0);
            *slot = Sequence { literals: count as u16, length: found.len() as u16, offset };
            sequences += 1;
            at = found.end;
        }
        Some(Block {
            content: input.get(start..at)?,
            literals: self.literals.get(..literals)?,
            sequences: self.sequences.get(..sequences)?,
        })
    }
}
