//! Decompresses DEFLATE (RFC 1951), at once or in chunks. The output is the window, so only the tables of codes take
//! memory.

// `codes` has the tables of codes. `whole` is the output for all of the content at once, and has the fast path.

mod codes;
mod whole;

use super::bit_reader::BitReader;
use super::deflate::{LENGTH_ORDER, fixed_lengths};
use codes::{Distances, LITERALS, Literals};
pub(super) use whole::Whole;

const MAX_LITERALS: usize = 286;
const MAX_DISTANCES: usize = 30;
const END_OF_BLOCK: usize = 256;
/// The maximum length of a match.
pub(super) const MAX_MATCH: usize = 258;

/// The place for the content.
pub(super) trait Output {
    /// Returns the number of bytes that can be added.
    fn room(&self) -> usize;

    fn push(&mut self, byte: u8);

    fn append(&mut self, bytes: &[u8]);

    /// Repeats `length` bytes, of which the first is `distance` bytes back. Returns `None` if there are not as many.
    fn repeat(&mut self, length: usize, distance: usize) -> Option<()>;

    /// Fast path: reads any number of symbols from `bits`, and returns the reader after them. It leaves room for a
    /// match. Returns `None` if it does not apply.
    fn quick_symbols<'i>(&mut self, codes: &Inflater, bits: BitReader<'i>)
    -> Option<BitReader<'i>>;
}

/// Contains the codes of a block.
pub(super) struct Inflater {
    state: State,
    /// `true` after the header of the last block.
    is_last: bool,
    /// `true` if the tables hold the fixed codes. A block with those can have 10 bits, so it must not build them again.
    is_fixed: bool,
    lengths: [u8; MAX_LITERALS + MAX_DISTANCES],
    literals: Literals,
    distances: Distances,
}

/// The part of the stream to read next.
#[derive(Clone, Copy)]
enum State {
    /// The header of a block.
    Block,
    /// The bytes of a block that is not compressed, of which this number is left.
    Stored(u16),
    /// The lengths of the `count` codes that compress the lengths of the other codes.
    Codes { literals: u16, end: u16, count: u8 },
    /// The lengths of all codes from `at` to `end`. The first ones are those of literals.
    Lengths { literals: u16, end: u16, at: u16 },
    /// Literals and matches.
    Symbols,
}

impl Inflater {
    pub(super) const fn new() -> Self {
        Self {
            state: State::Block,
            is_last: false,
            is_fixed: false,
            lengths: [0; MAX_LITERALS + MAX_DISTANCES],
            literals: Literals::new(),
            distances: Distances::new(),
        }
    }

    /// Expects the first block of a stream.
    pub(super) const fn start(&mut self) {
        (self.state, self.is_last) = (State::Block, false);
    }

    /// Decompresses `input` to the start of `output`. Returns the size of the content and the bytes after the
    /// last block, or `None` if the input is malformed. Content that does not fit is only counted.
    pub(super) fn decompress<'a>(
        &mut self,
        input: &'a [u8],
        output: &mut [u8],
    ) -> Option<(usize, &'a [u8])> {
        let mut bits = BitReader::new(input);
        let mut output = Whole { bytes: output, len: 0 };
        self.start();
        self.run(&mut bits, &mut output)?.then_some((output.len, bits.rest()?))
    }

    /// Reads to the end of the last block, and returns `true`. Returns `false` if that needs more input or more room
    /// in `output`, and `None` if the input is malformed.
    pub(super) fn run(
        &mut self,
        bits: &mut BitReader<'_>,
        output: &mut impl Output,
    ) -> Option<bool> {
        loop {
            // A step that needs more input is repeated from its start. This is at most 57 bits back.
            let start = *bits;
            let next = match self.state {
                State::Block if self.is_last => return Some(true),
                _ if output.room() < MAX_MATCH => return Some(false),
                State::Block => self.block(bits),
                State::Stored(0) => Some(State::Block),
                State::Stored(left) => {
                    let bytes = bits.bytes(output.room().min(left.into()));
                    output.append(bytes);
                    if !bytes.is_empty() {
                        Some(State::Stored(left - bytes.len() as u16))
                    } else if let Some(byte) = bits.byte() {
                        output.push(byte);
                        Some(State::Stored(left - 1))
                    } else {
                        return Some(false);
                    }
                }
                State::Codes { literals, end, count } => {
                    self.codes(count, bits).map(|()| State::Lengths { literals, end, at: 0 })
                }
                State::Lengths { literals, end, at } if at >= end => self.build(literals, end),
                State::Lengths { literals, end, at } => {
                    let next = self.length(at.into(), end.into(), bits);
                    next.map(|at| State::Lengths { literals, end, at: at as u16 })
                }
                State::Symbols => match self.symbols(bits, output)? {
                    true => Some(State::Block),
                    false => return Some(false),
                },
            };
            if bits.is_overrun() {
                *bits = start;
                return Some(false);
            }
            self.state = next?;
        }
    }

    /// Reads the header of a block.
    #[inline(never)]
    fn block(&mut self, bits: &mut BitReader<'_>) -> Option<State> {
        let is_last = bits.read(1) == 1;
        let state = match bits.read(2) {
            0 => {
                bits.skip_to_byte();
                let len = bits.read(16) as u16;
                if bits.read(16) as u16 != !len {
                    return None;
                }
                State::Stored(len)
            }
            1 if self.is_fixed => State::Symbols,
            1 => {
                self.literals.build(fixed_lengths().get(..LITERALS)?)?;
                self.distances.build(&[5; 32])?;
                self.is_fixed = true;
                State::Symbols
            }
            2 => {
                self.is_fixed = false;
                let literals = bits.read(5) as u16 + 257;
                let distances = bits.read(5) as u16 + 1;
                let count = bits.read(4) as u8 + 4;
                if usize::from(literals) > MAX_LITERALS || usize::from(distances) > MAX_DISTANCES {
                    return None;
                }
                State::Codes { literals, end: literals + distances, count }
            }
            _ => return None,
        };
        self.is_last = is_last && !bits.is_overrun();
        Some(state)
    }

    /// Reads the codes that compress the lengths of the other codes (RFC 1951, 3.2.7).
    fn codes(&mut self, count: u8, bits: &mut BitReader<'_>) -> Option<()> {
        let mut lengths = [0; LENGTH_ORDER.len()];
        for symbol in LENGTH_ORDER.iter().take(count.into()) {
            *lengths.get_mut(usize::from(*symbol))? = bits.read(3) as u8;
        }
        self.distances.build(&lengths).filter(|is_complete| *is_complete).map(|_| ())
    }

    /// Reads the lengths of one or more codes, and returns the index after them.
    fn length(&mut self, at: usize, end: usize, bits: &mut BitReader<'_>) -> Option<usize> {
        let lengths = self.lengths.get_mut(..end)?;
        let (length, count) = match self.distances.next(bits)? {
            16 => (*lengths.get(at.checked_sub(1)?)?, 3 + bits.read(2)),
            17 => (0, 3 + bits.read(3)),
            18 => (0, 11 + bits.read(7)),
            length => (length as u8, 1),
        };
        let next = at + count as usize;
        lengths.get_mut(at..next)?.fill(length);
        Some(next)
    }

    /// Assigns the codes of a block.
    fn build(&mut self, literals: u16, end: u16) -> Option<State> {
        let (literals, distances) =
            self.lengths.get(..end.into())?.split_at_checked(literals.into())?;
        if *literals.get(END_OF_BLOCK)? == 0 {
            return None;
        }
        self.literals.build(literals)?;
        self.distances.build(distances)?;
        Some(State::Symbols)
    }

    /// Reads to the end of a block, and returns `true`. Returns `false` before a symbol that is incomplete, or for
    /// which there may not be enough room.
    #[inline(never)]
    fn symbols(&self, bits: &mut BitReader<'_>, output: &mut impl Output) -> Option<bool> {
        // A copy, which can stay in registers.
        let mut reader = *bits;
        while output.room() >= MAX_MATCH {
            if let Some(after) = shortcut!(output.quick_symbols(self, reader)) {
                reader = after;
            }
            // A match takes at most 48 bits. If they are loaded, the symbol is complete, so its start need not be saved.
            if shortcut!(reader.load_word()).is_none() {
                *bits = reader;
            }
            // The bits after the end of the input are zeros. If they complete an invalid code, it is also invalid with
            // any other bits.
            let symbol = self.literals.next(&mut reader)?;
            let Some(length) = symbol.checked_sub(END_OF_BLOCK + 1) else {
                if reader.is_overrun() {
                    return Some(false);
                }
                if symbol == END_OF_BLOCK {
                    *bits = reader;
                    return Some(true);
                }
                output.push(symbol as u8);
                continue;
            };
            let length = match length {
                0..28 => number(length, 2, &mut reader),
                28 => 255,
                _ => return None,
            };
            let distance =
                self.distances.next(&mut reader).filter(|symbol| *symbol < MAX_DISTANCES)?;
            let distance = 1 + number(distance, 1, &mut reader);
            if reader.is_overrun() {
                return Some(false);
            }
            output.repeat(3 + length, distance)?;
        }
        *bits = reader;
        Some(false)
    }
}

/// Reads the [extra bits](extra_bits) of a length or distance, and returns the number for both.
#[inline(always)]
fn number(symbol: usize, bits: u32, reader: &mut BitReader<'_>) -> usize {
    let extra = extra_bits(symbol, bits);
    ((symbol - ((extra as usize) << bits)) << extra) + reader.read(extra) as usize
}

/// Returns the number of extra bits after the symbol of a length or distance. There are 2^`bits` symbols for each
/// number of extra bits, and twice as many without extra bits.
#[inline(always)]
const fn extra_bits(symbol: usize, bits: u32) -> u32 {
    (symbol as u32 >> bits).saturating_sub(1)
}

#[cfg(test)]
mod tests;
