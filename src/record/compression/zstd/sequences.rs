//! The sequences of a block (RFC 8878, 3.1.1.3.2). Each has a number of literals, and a match after them.

use super::backward_bits::BackwardBits;
use super::codes::{self, Codes, LITERAL_RANGES, MATCH_RANGES, Range, mode};
use super::fse::{State, Table};

/// The decoding tables, in the order of [`codes::ALL`]. A block can use those of the block before.
pub(super) type Tables = [Table; 3];

/// The maximum number of bits that advance the three states.
const STATE_BITS: u32 = 9 + 8 + 9;

/// An iterator over the sequences of a block.
pub(super) struct Sequences<'t> {
    tables: &'t Tables,
    bits: BackwardBits<'t>,
    /// The number of sequences left.
    left: usize,
    states: [State; 3],
}

/// A number of literals, and a match after them.
pub(super) struct Sequence {
    pub(super) literals: usize,
    pub(super) length: usize,
    /// The distance of the match plus 3, or from 1 to 3 for a distance that was used before.
    pub(super) offset: u32,
}

impl<'t> Sequences<'t> {
    /// Reads the part of a block after its literals. Returns `None` if it is malformed.
    pub(super) fn new(tables: &'t mut Tables, input: &'t [u8]) -> Option<Self> {
        let (count, mut rest) = split_count(input)?;
        let mut states = [State::default(); 3];
        if count == 0 {
            let bits = BackwardBits::default();
            return rest.is_empty().then_some(Self { tables, bits, left: 0, states });
        }
        let mut modes = *rest.split_off_first().filter(|modes| **modes & 3 == 0)?;
        for (table, codes) in tables.iter_mut().zip(&codes::ALL) {
            rest = read_table(table, codes, modes >> 6, rest)?;
            modes <<= 2;
        }
        let mut bits = BackwardBits::new(rest)?;
        for (state, table) in states.iter_mut().zip(&*tables) {
            *state = State::new(table, &mut bits);
        }
        Some(Self { tables, bits, left: count, states })
    }

    /// Returns `None` if there are more bits than sequences, or fewer.
    pub(super) fn finish(&self) -> Option<()> {
        (self.left == 0 && self.bits.is_finished()).then_some(())
    }
}

impl Iterator for Sequences<'_> {
    type Item = Sequence;

    tuned! {
        fn next(&mut self) -> Option<Sequence> {
            self.left = self.left.checked_sub(1)?;
            let [literal_table, offset_table, length_table] = self.tables;
            let [literal_state, offset_state, length_state] = &mut self.states;
            let bits = &mut self.bits;
            bits.refill();
            let offset_bits = offset_state.symbol() as u32 % u32::BITS;
            let offset = (1 << offset_bits) + bits.read(offset_bits);
            let (mut length, length_bits) = range(&MATCH_RANGES, length_state.symbol());
            let (mut literals, literal_bits) = range(&LITERAL_RANGES, literal_state.symbol());
            if length_bits + literal_bits > 0 {
                length += bits.read(length_bits);
                // One refill is enough for all but long or distant matches.
                if offset_bits + length_bits + literal_bits + STATE_BITS > BackwardBits::CAPACITY {
                    bits.refill();
                }
                literals += bits.read(literal_bits);
            }
            if self.left > 0 {
                literal_state.advance(literal_table, bits);
                length_state.advance(length_table, bits);
                offset_state.advance(offset_table, bits);
            }
            Some(Sequence { literals: literals as usize, length: length as usize, offset })
        }
    }
}

fn range(ranges: &[Range], symbol: usize) -> (u32, u32) {
    let (start, extra) = ranges.get(symbol).copied().unwrap_or_default();
    (start, extra.into())
}

/// Fills `table` according to `mode`. Returns the bytes after its description, or `None` if that is malformed.
fn read_table<'a>(table: &mut Table, codes: &Codes, mode: u8, input: &'a [u8]) -> Option<&'a [u8]> {
    match mode {
        mode::DEFAULT => table.predefine(codes.default).map(|()| input),
        mode::SINGLE => {
            let (symbol, rest) = input.split_first()?;
            if usize::from(*symbol) > codes.max_symbol {
                return None;
            }
            table.fill(*symbol);
            Some(rest)
        }
        mode::DESCRIBED => table.read(input, codes.max_symbol, codes.max_accuracy),
        _ if table.is_empty() => None,
        _ => Some(input),
    }
}

/// Splits off the number of sequences.
fn split_count(input: &[u8]) -> Option<(usize, &[u8])> {
    let (first, rest) = input.split_first()?;
    let first = usize::from(*first);
    match first {
        0..128 => Some((first, rest)),
        128..255 => {
            let (second, rest) = rest.split_first()?;
            Some(((first - 128) << 8 | usize::from(*second), rest))
        }
        _ => {
            let (bytes, rest) = rest.split_first_chunk()?;
            Some((0x7f00 + usize::from(u16::from_le_bytes(*bytes)), rest))
        }
    }
}
