//! Finite State Entropy (RFC 8878, 4.1): tables that decode symbols by their probabilities.

use super::super::bit_reader::BitReader;
use super::backward_bits::BackwardBits;
use crate::linear_time::add_steps;

/// The highest number of entries, which is that for the lengths of literals and matches.
const MAX_SIZE: usize = 512;
/// All symbols of Zstandard are below this number.
pub(super) const SYMBOLS: usize = 64;
/// The lowest accuracy that a description can state.
pub(super) const MIN_ACCURACY: u32 = 5;

/// The number of states that each symbol has in a table.
#[derive(Clone, Copy)]
pub(super) struct Distribution<'a> {
    /// These add up to 2^`accuracy`. The probability -1 means "less than 1", and counts as 1.
    pub(super) probabilities: &'a [i16],
    pub(super) accuracy: u32,
}

/// A decoding table. It takes 1 KB.
pub(super) struct Table {
    /// The number of entries in use, a power of two. 0 if the table has not been filled yet.
    size: u16,
    /// `true` if the entries are those of the predefined distribution, even after [`clear`](Self::clear).
    is_predefined: bool,
    /// The bits of a [`State`] for each index.
    entries: [u16; MAX_SIZE],
}

impl Table {
    pub(super) const fn new() -> Self {
        Self { size: 0, is_predefined: false, entries: [0; MAX_SIZE] }
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.size == 0
    }

    /// Marks the table as not filled.
    pub(super) fn clear(&mut self) {
        self.size = 0;
    }

    /// Fills the table with a single symbol, which takes no bits.
    pub(super) fn fill(&mut self, symbol: u8) {
        self.size = 1;
        self.is_predefined = false;
        self.entries[0] = State::pack(symbol.into(), 0, 0);
    }

    /// Reads the description of a table for symbols up to `max_symbol`, with at most 2^`max_accuracy`
    /// entries. Returns the bytes after it, or `None` if it is malformed (RFC 8878, 4.1.1).
    pub(super) fn read<'a>(
        &mut self,
        input: &'a [u8],
        max_symbol: usize,
        max_accuracy: u32,
    ) -> Option<&'a [u8]> {
        let mut bits = BitReader::new(input);
        let accuracy = bits.read(4) + MIN_ACCURACY;
        if accuracy > max_accuracy {
            return None;
        }
        let mut probabilities = [0i16; SYMBOLS];
        let mut symbols = probabilities.get_mut(..=max_symbol)?.iter_mut();
        let mut remaining = 1u32 << accuracy;
        while remaining > 0 {
            // The values 0 to `remaining + 1` take `width` bits. The lowest ones take a bit less.
            let width = u32::BITS - (remaining + 1).leading_zeros();
            let short = (1 << width) - 2 - remaining;
            let low = bits.peek(width - 1);
            let value = if low < short {
                bits.skip(width - 1);
                low
            } else {
                let value = bits.peek(width);
                bits.skip(width);
                if value < 1 << (width - 1) { value } else { value - short }
            };
            let probability = value as i16 - 1;
            *symbols.next()? = probability;
            remaining = remaining.checked_sub(probability.unsigned_abs().into())?;
            // After a probability of 0, the number of further zeros follows.
            let mut more = probability == 0;
            while more {
                let zeros = bits.read(2);
                for _ in 0..zeros {
                    symbols.next()?;
                }
                more = zeros == 3;
            }
        }
        let len = max_symbol + 1 - symbols.len();
        self.build(Distribution { probabilities: probabilities.get(..len)?, accuracy })?;
        bits.rest()
    }

    /// Fills the table for its predefined `distribution`, which must be the same in each call.
    pub(super) fn predefine(&mut self, distribution: Distribution<'_>) -> Option<()> {
        // A block with the predefined tables can have 9 bytes, so it must not build them again.
        if !self.is_predefined {
            self.build(distribution)?;
        }
        self.size = 1 << distribution.accuracy;
        self.is_predefined = true;
        Some(())
    }

    /// Fills the table for `distribution`.
    pub(super) fn build(&mut self, distribution: Distribution<'_>) -> Option<()> {
        let size = 1 << distribution.accuracy;
        add_steps(usize::from(size));
        self.is_predefined = false;
        let entries = self.entries.get_mut(..usize::from(size))?;
        spread(distribution.probabilities, entries)?;
        // The states of a symbol are numbered from its probability upwards.
        let mut next = [0; SYMBOLS];
        for (next, probability) in next.iter_mut().zip(distribution.probabilities) {
            *next = probability.unsigned_abs();
        }
        for entry in entries {
            let next = next.get_mut(usize::from(*entry) % SYMBOLS)?;
            let bits = distribution.accuracy - (*next | 1).ilog2();
            *entry = State::pack(*entry, (*next << bits) - size, bits);
            *next += 1;
        }
        self.size = size;
        Some(())
    }
}

/// Assigns a symbol to each state of a table (RFC 8878, 4.1.1).
pub(super) fn spread<T: From<u8>>(probabilities: &[i16], mut states: &mut [T]) -> Option<()> {
    let size = states.len();
    // Symbols with the probability -1 take the last states, one each.
    for (symbol, _) in probabilities.iter().enumerate().filter(|(_, count)| **count < 0) {
        *states.split_off_last_mut()? = T::from(symbol as u8);
    }
    // The step is odd, so it visits all states before it returns to the first.
    let step = size / 2 + size / 8 + 3;
    let mut position = 0;
    for (symbol, probability) in probabilities.iter().enumerate() {
        let mut left = *probability;
        while left > 0 {
            if let Some(state) = states.get_mut(position) {
                *state = T::from(symbol as u8);
                left -= 1;
            }
            position = (position + step) & (size - 1);
        }
    }
    Some(())
}

/// An entry of a table: a symbol, and the range of indexes in which the next state is.
///
/// The range has 2^n indexes and starts at a multiple of that, so one number holds both: twice the start, plus 2^n.
/// Its lowest set bit tells n. It takes 10 bits, and the symbol the 6 above them.
#[derive(Clone, Copy, Default)]
pub(super) struct State(u16);

impl State {
    const SYMBOL_SHIFT: u32 = 10;

    const fn pack(symbol: u16, start: u16, bits: u32) -> u16 {
        symbol << Self::SYMBOL_SHIFT | start << 1 | 1 << bits
    }

    /// Reads the first state.
    #[inline]
    pub(super) fn new(table: &Table, bits: &mut BackwardBits<'_>) -> Self {
        Self::at(table, bits.read(table.size.trailing_zeros()))
    }

    #[inline]
    pub(super) fn symbol(self) -> usize {
        usize::from(self.0 >> Self::SYMBOL_SHIFT)
    }

    tuned! {
        /// Moves to the next symbol.
        pub(super) fn advance(&mut self, table: &Table, bits: &mut BackwardBits<'_>) {
            let entry = u32::from(self.0);
            let start = (entry & entry.wrapping_sub(1)) >> 1;
            *self = Self::at(table, start + bits.read(entry.trailing_zeros()));
        }
    }

    /// Returns the entry that the low bits of `index` select.
    #[inline]
    fn at(table: &Table, index: u32) -> Self {
        Self(table.entries.get(index as usize % MAX_SIZE).copied().unwrap_or_default())
    }
}
