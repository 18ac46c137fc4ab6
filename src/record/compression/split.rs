//! Splits input into blocks, and these into literals and matches, for the compressor of gzip.
//! It needs a complete block before it can write it, since its codes depend on all of it.

use super::repeats::{Repeat, Repeats};
use super::search::{self, Search};
use crate::tuning::{MAX_PIECES, SEARCH_BITS, SEARCH_WAYS};

/// A block ends when it has at least this number of bytes, and no piece has more literals. So all numbers in a
/// block fit in a `u16`.
pub(super) const BLOCK: usize = 0x7000;

/// Contains the working memory.
pub(super) struct Splitter {
    is_fast: bool,
    table: search::Table,
    pieces: [Piece; MAX_PIECES],
}

/// The limits of a format.
#[derive(Clone, Copy)]
pub(super) struct Limits {
    /// The minimum length of a match.
    pub(super) min_match: usize,
    /// The maximum length of a match, which is not more than [`BLOCK`]. Longer matches are split.
    pub(super) max_match: usize,
    pub(super) max_distance: u16,
}

pub(super) struct Block<'a> {
    pub(super) bytes: &'a [u8],
    /// The literals and matches in `bytes`.
    pub(super) pieces: &'a mut [Piece],
}

/// A number of literals, and a match after them.
#[derive(Clone, Copy)]
pub(super) struct Piece {
    pub(super) literals: u16,
    /// 0 if there is no match. This is only so in the last piece of a block.
    pub(super) length: u16,
    pub(super) distance: u16,
}

impl Splitter {
    pub(super) const fn new(is_fast: bool) -> Self {
        let table = [[0; SEARCH_WAYS]; 1 << SEARCH_BITS];
        let pieces = [Piece { literals: 0, length: 0, distance: 0 }; MAX_PIECES];
        Self { is_fast, table, pieces }
    }

    pub(super) const fn is_fast(&self) -> bool {
        self.is_fast
    }

    /// Calls `write` with each block, and whether it is the last. Empty input has one block. Returns `None` as
    /// soon as `write` does.
    pub(super) fn each_block(
        &mut self,
        input: &[u8],
        limits: Limits,
        write: impl FnMut(Block<'_>, bool) -> Option<()>,
    ) -> Option<()> {
        // Clears the table, since the output would otherwise depend on the input before.
        if self.is_fast {
            let table = self.table.as_flattened_mut().first_chunk_mut()?;
            table.fill(0);
            let mut repeats = Repeats::new(input, limits.max_distance, table);
            each_block(input, limits, &mut repeats, &mut self.pieces, write)
        } else {
            self.table.as_flattened_mut().fill(0);
            let mut search = Search::new(input, limits.max_distance, &mut self.table);
            each_block(input, limits, &mut search, &mut self.pieces, write)
        }
    }
}

fn each_block<'a>(
    input: &'a [u8],
    limits: Limits,
    repeats: &mut dyn Iterator<Item = Repeat<'a>>,
    buffer: &mut [Piece],
    mut write: impl FnMut(Block<'_>, bool) -> Option<()>,
) -> Option<()> {
    let mut pieces =
        Pieces { limits, repeats, left: input.len(), literals: 0, length: 0, distance: 0 };
    let mut rest = input;
    loop {
        let (mut count, mut len) = (0, 0);
        for slot in &mut *buffer {
            if len >= BLOCK {
                break;
            }
            let Some(piece) = pieces.next() else { break };
            len += usize::from(piece.literals) + usize::from(piece.length);
            *slot = piece;
            count += 1;
        }
        let (bytes, after) = rest.split_at_checked(len)?;
        rest = after;
        write(Block { bytes, pieces: buffer.get_mut(..count)? }, rest.is_empty())?;
        if rest.is_empty() {
            return Some(());
        }
    }
}

/// Splits matches and sequences of literals that are too long for a piece.
struct Pieces<'i, 'a> {
    limits: Limits,
    repeats: &'i mut dyn Iterator<Item = Repeat<'a>>,
    /// The number of bytes that `repeats` has not returned yet.
    left: usize,
    /// The literals and the length that are left of the last match.
    literals: usize,
    length: usize,
    distance: u16,
}

impl Iterator for Pieces<'_, '_> {
    type Item = Piece;

    fn next(&mut self) -> Option<Piece> {
        if self.literals == 0 && self.length == 0 {
            match self.repeats.next() {
                Some(Repeat { literals, length, distance, .. }) => {
                    (self.literals, self.length, self.distance) = (literals, length, distance);
                }
                None => self.literals = self.left,
            }
            self.left -= self.literals + self.length;
        }
        let literals = self.literals.min(BLOCK);
        self.literals -= literals;
        let Limits { min_match, max_match, .. } = self.limits;
        let length = match self.length {
            _ if self.literals > 0 => 0,
            length if length <= max_match => length,
            // The rest must have the minimum length.
            length => max_match.min(length - min_match),
        };
        self.length -= length;
        let distance = self.distance;
        let piece = Piece { literals: literals as u16, length: length as u16, distance };
        (literals + length > 0).then_some(piece)
    }
}
