//! Writes all of the content to one buffer. Since matches are copied within a slice, this output has a fast path.

use super::codes::Entry;
use super::{END_OF_BLOCK, Inflater, MAX_DISTANCES, MAX_MATCH, Output, extra_bits};
use crate::record::compression::bit_reader::BitReader;
use crate::record::compression::copy;

/// A buffer for all of the content. Bytes that do not fit are only counted.
pub(in crate::record::compression) struct Whole<'b> {
    pub(in crate::record::compression) bytes: &'b mut [u8],
    pub(in crate::record::compression) len: usize,
}

impl Output for Whole<'_> {
    fn room(&self) -> usize {
        usize::MAX
    }

    #[inline]
    fn push(&mut self, byte: u8) {
        if let Some(slot) = self.bytes.get_mut(self.len) {
            *slot = byte;
        }
        self.len += 1;
    }

    fn append(&mut self, bytes: &[u8]) {
        _ = copy::literals(bytes, self.bytes, self.len, bytes.len());
        self.len = self.len.saturating_add(bytes.len());
    }

    #[inline]
    fn repeat(&mut self, length: usize, distance: usize) -> Option<()> {
        if distance > self.len {
            return None;
        }
        // After the end of the buffer, this fails.
        _ = copy::repeat(self.bytes, self.len, length, distance);
        self.len = self.len.saturating_add(length);
        Some(())
    }

    // Not inlined, so that the loop has all registers.
    #[inline(never)]
    fn quick_symbols<'i>(
        &mut self,
        codes: &Inflater,
        from: BitReader<'i>,
    ) -> Option<BitReader<'i>> {
        // Unlike the arguments, which are in the memory of the caller, these copies can stay in registers.
        let mut output = Whole { bytes: self.bytes, len: self.len };
        let mut bits = BitReader::clone(&from);
        bits.load_word()?;
        let mut entry = codes.literals.short(bits.loaded());
        while let Some(next) = output.quick_symbol(entry, codes, &mut bits) {
            entry = next;
        }
        self.len = output.len;
        Some(bits)
    }
}

impl Whole<'_> {
    /// Reads one match, or up to three literals. `entry` is that of the first code, and the result that of the next one.
    ///
    /// Returns `None` without reading if the general code has to take the symbol: it is rare or invalid, or the end of
    /// the input or of the output is near.
    // The next entry is looked up before more bits are loaded, so that the processor can do both at once.
    #[inline(always)]
    fn quick_symbol(
        &mut self,
        mut entry: Entry,
        codes: &Inflater,
        bits: &mut BitReader<'_>,
    ) -> Option<Entry> {
        // A match and the code after it take at most 46 bits, so no read below has to check for them.
        bits.load_word()?;
        // After this check, the compiler can remove those of the writes.
        if self.len > self.bytes.len().checked_sub(copy::TWO_CHUNKS)? {
            return None;
        }
        if entry.is_byte() {
            for _ in 0..3 {
                *self.bytes.get_mut(self.len)? = entry.symbol() as u8;
                self.len += 1;
                bits.skip(entry.bits());
                entry = codes.literals.short(bits.loaded());
                if !entry.is_byte() {
                    break;
                }
            }
            return Some(entry);
        }
        let mut after = *bits;
        after.skip(entry.bits());
        let lengths = LENGTHS.get(entry.symbol().wrapping_sub(END_OF_BLOCK + 1))?;
        let length = lengths.select(after.loaded());
        after.skip(lengths.extra);
        let entry = codes.distances.short(after.loaded());
        after.skip(entry.bits());
        let distance = DISTANCES.get(entry.symbol())?.select(after.loaded());
        // The next symbol has to wait for this number, which is computed sooner than it is loaded from the range.
        after.skip(extra_bits(entry.symbol(), 1));
        copy::repeat_short(self.bytes, self.len, length, self.len.checked_sub(distance)?)
            .or_else(|| repeat_rare(self.bytes, self.len, length, distance))?;
        *bits = after;
        self.len += length;
        Some(codes.literals.short(bits.loaded()))
    }
}

/// Copies a match that is long or overlaps itself.
// Cold, so that the fast path saves its registers only when it calls this.
#[cold]
#[inline(never)]
fn repeat_rare(output: &mut [u8], at: usize, length: usize, distance: usize) -> Option<()> {
    copy::repeat(output, at, length, distance)
}

/// The lengths or distances that one symbol stands for. The extra bits after the symbol select one of them.
#[derive(Clone, Copy)]
struct Range {
    start: u16,
    /// The number of extra bits.
    extra: u32,
    /// A mask of `extra` bits.
    mask: u16,
}

/// The ranges of the symbols after that for the end of a block (RFC 1951, 3.2.5).
const LENGTHS: [Range; 29] = {
    let mut ranges = Range::all(3, 2);
    // The longest match has a symbol of its own.
    ranges[28] = Range { start: MAX_MATCH as u16, extra: 0, mask: 0 };
    ranges
};
const DISTANCES: [Range; MAX_DISTANCES] = Range::all(1, 1);

impl Range {
    /// Returns consecutive ranges from `start`, whose sizes follow from [`extra_bits`] with `bits`.
    #[expect(clippy::indexing_slicing, reason = "only computes constants")]
    const fn all<const N: usize>(mut start: u16, bits: u32) -> [Self; N] {
        let mut ranges = [Self { start, extra: 0, mask: 0 }; N];
        let mut symbol = 0;
        while symbol < N {
            let extra = extra_bits(symbol, bits);
            ranges[symbol] = Self { start, extra, mask: (1 << extra) - 1 };
            start += 1 << extra;
            symbol += 1;
        }
        ranges
    }

    /// Returns the length or distance for the extra bits that `next` starts with.
    #[inline(always)]
    fn select(self, next: u16) -> usize {
        usize::from(self.start + (next & self.mask))
    }
}

#[cfg(test)]
mod tests;
