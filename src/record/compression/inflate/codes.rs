//! The Huffman codes of a block of DEFLATE (RFC 1951, 3.2.2).

use crate::linear_time::add_steps;
use crate::record::compression::bit_reader::BitReader;
use crate::tuning::{DISTANCE_SYMBOLS, DISTANCE_TABLE, LITERAL_TABLE};

const MAX_BITS: usize = 15;
/// The number of fixed codes for literals and lengths, of which the last two are never valid.
pub(super) const LITERALS: usize = 288;

/// The codes of literals, of lengths and of the end of the block.
pub(super) type Literals = Codes<LITERAL_TABLE, LITERALS>;
/// The codes of distances. While the header of a block is read, they are the codes that compress it.
pub(super) type Distances = Codes<DISTANCE_TABLE, DISTANCE_SYMBOLS>;

/// Up to `SYMBOLS` codes of up to 15 bits. The short ones are found in a table of `TABLE` entries, a power of two.
pub(super) struct Codes<const TABLE: usize, const SYMBOLS: usize> {
    /// The entry for each value of the next bits.
    short: [Entry; TABLE],
    /// The number of codes of each length.
    counts: [u16; MAX_BITS + 1],
    /// The symbols in the order of their codes.
    symbols: [u16; SYMBOLS],
    /// The first code that is too long for `short`, and its index in `symbols`.
    first_long: (u16, u16),
}

impl<const TABLE: usize, const SYMBOLS: usize> Codes<TABLE, SYMBOLS> {
    /// The length of the longest codes in `short`.
    const SHORT_BITS: u16 = TABLE.ilog2() as u16;

    pub(super) const fn new() -> Self {
        // Without `const`, the compiler builds the tables on the stack, and then copies them.
        const {
            Self {
                short: [Entry(0); TABLE],
                counts: [0; MAX_BITS + 1],
                symbols: [0; SYMBOLS],
                first_long: (0, 0),
            }
        }
    }

    /// Assigns codes of the given lengths, and returns whether all possible codes are assigned. This may be false
    /// only if there is at most one code. Returns `None` if the lengths are malformed.
    pub(super) fn build(&mut self, lengths: &[u8]) -> Option<bool> {
        add_steps(lengths.len() + TABLE);
        self.counts.fill(0);
        for length in lengths {
            *self.counts.get_mut(usize::from(*length))? += 1;
        }
        self.counts[0] = 0;
        // For each length, the index in `symbols` for its next symbol.
        let mut next = [0u16; MAX_BITS + 1];
        let (mut index, mut free) = (0, 1u32);
        for (next, count) in next.iter_mut().zip(&self.counts).skip(1) {
            free = (free << 1).checked_sub((*count).into())?;
            *next = index;
            index += count;
        }
        if free > 0 && index > 1 {
            return None;
        }
        for (symbol, length) in (0u16..).zip(lengths).filter(|(_, length)| **length > 0) {
            let index = next.get_mut(usize::from(*length))?;
            *self.symbols.get_mut(usize::from(*index))? = symbol;
            *index += 1;
        }
        self.assign_short()?;
        Some(free == 0)
    }

    /// Sets `short` and `first_long` from `counts` and `symbols`.
    // The table for each length begins as two copies of the table for the length before. This is faster than storing
    // each symbol in all of its entries, which are far apart.
    fn assign_short(&mut self) -> Option<()> {
        let (mut code, mut index) = (0u16, 0u16);
        *self.short.first_mut()? = Entry::NONE;
        for length in 1..Self::SHORT_BITS + 1 {
            let table = self.short.get_mut(..1 << length)?;
            let (low, high) = table.split_at_mut_checked(table.len() / 2)?;
            high.iter_mut().zip(low).for_each(|(high, low)| *high = *low);
            for _ in 0..*self.counts.get(usize::from(length))? {
                let at = code.reverse_bits() >> (u16::BITS as u16 - length);
                *table.get_mut(usize::from(at))? =
                    Entry::new(*self.symbols.get(usize::from(index))?, length);
                code += 1;
                index += 1;
            }
            code <<= 1;
        }
        self.first_long = (code, index);
        Some(())
    }

    tuned! {
        /// Decodes a symbol. Returns `None` if there is no such code.
        pub(super) fn next(&self, bits: &mut BitReader<'_>) -> Option<usize> {
            let next = bits.peek(MAX_BITS as u32) as u16;
            let mut entry = self.short(next);
            if entry.bits() == 0 {
                entry = self.long(next)?;
            }
            // Without the mask, a Cortex-M0 would call a function for a shift by up to 63 bits.
            bits.skip(entry.bits() & MAX_BITS as u32);
            Some(entry.symbol())
        }
    }

    /// Finds the code that `next` starts with, from its lowest bit. Returns [`Entry::NONE`] if it is not in the table.
    #[inline(always)]
    pub(super) fn short(&self, next: u16) -> Entry {
        self.short.get(usize::from(next) % TABLE).copied().unwrap_or(Entry::NONE)
    }

    /// Finds a code that is not in the table.
    fn long(&self, next: u16) -> Option<Entry> {
        // The first code of each length follows the last one that is shorter.
        let (mut first, mut index) = self.first_long;
        let next = next.reverse_bits();
        for length in Self::SHORT_BITS + 1..self.counts.len() as u16 {
            let count = self.counts.get(usize::from(length))?;
            let rank = (next >> (u16::BITS as u16 - length)).wrapping_sub(first);
            if rank < *count {
                return Some(Entry::new(*self.symbols.get(usize::from(index + rank))?, length));
            }
            (first, index) = ((first + count) << 1, index + count);
        }
        None
    }
}

/// A symbol, and the length of its code in the lower 6 bits.
// Processors take the count of a shift from 6 bits, so skipping the code needs no mask.
#[derive(Clone, Copy)]
pub(super) struct Entry(u16);

impl Entry {
    /// The entry for a code that is long or not assigned. It has no bits, and its symbol is not a valid one.
    const NONE: Self = Self::new(0x3ff, 0);

    const fn new(symbol: u16, bits: u16) -> Self {
        Self(symbol << 6 | bits)
    }

    #[inline(always)]
    pub(super) const fn symbol(self) -> usize {
        (self.0 >> 6) as usize
    }

    /// Returns the length of the code.
    #[inline(always)]
    pub(super) const fn bits(self) -> u32 {
        (self.0 & 63) as u32
    }

    /// Returns `true` if the symbol is a literal.
    #[inline(always)]
    pub(super) const fn is_byte(self) -> bool {
        self.symbol() <= u8::MAX as usize
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fastrand::Rng;
    use std::vec::Vec;

    /// Returns the lengths of a complete set of codes for `count` symbols, of which some are unused.
    fn random_lengths(count: usize, random: &mut Rng) -> Vec<u8> {
        let mut lengths = std::vec![1, 1];
        for _ in 0..random.usize(..count - 1) {
            // Splitting the newest code gives long codes.
            let at = if random.bool() { lengths.len() - 1 } else { random.usize(..lengths.len()) };
            if usize::from(lengths[at]) < MAX_BITS {
                lengths[at] += 1;
                lengths.push(lengths[at]);
            }
        }
        lengths.resize(count, 0);
        random.shuffle(&mut lengths);
        lengths
    }

    /// Asserts that `codes` finds each symbol by the code that RFC 1951 gives it, whatever bits follow.
    fn assert_finds<const T: usize, const S: usize>(
        codes: &Codes<T, S>,
        lengths: &[u8],
        random: &mut Rng,
    ) {
        let mut code = 0u32;
        for length in 1..=MAX_BITS as u8 {
            for symbol in (0..lengths.len()).filter(|symbol| lengths[*symbol] == length) {
                let after = random.u32(..1 << 16);
                let bytes = (code.reverse_bits() >> (32 - length) | after << length).to_le_bytes();
                let mut bits = BitReader::new(&bytes);
                assert_eq!(codes.next(&mut bits), Some(symbol), "{lengths:?}");
                assert_eq!(bits.read(16), after, "{lengths:?}");
                code += 1;
            }
            code <<= 1;
        }
    }

    #[test]
    fn each_code_gives_its_symbol() {
        let mut random = Rng::with_seed(1);
        let (mut literals, mut distances) = (Literals::new(), Distances::new());
        for _ in 0..300 {
            let lengths = random_lengths(LITERALS, &mut random);
            assert_eq!(literals.build(&lengths), Some(true));
            assert_finds(&literals, &lengths, &mut random);
            let lengths = random_lengths(32, &mut random);
            assert_eq!(distances.build(&lengths), Some(true));
            assert_finds(&distances, &lengths, &mut random);
        }
    }

    #[test]
    fn a_single_code_leaves_no_entry_of_the_block_before() {
        for length in 0..=MAX_BITS as u8 {
            let mut codes = Distances::new();
            codes.build(&[5; 32]).unwrap();
            assert_eq!(codes.build(&[0, length]), Some(false));
            for next in 0..1u16 << MAX_BITS {
                let is_code = length > 0 && next.trailing_zeros() >= length.into();
                let symbol = codes.next(&mut BitReader::new(&next.to_le_bytes()));
                assert_eq!(symbol, is_code.then_some(1), "{next:b} with {length} bits");
            }
        }
    }
}
