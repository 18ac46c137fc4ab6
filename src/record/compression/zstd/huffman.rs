//! Huffman codes of literals (RFC 8878, 4.2).

use super::backward_bits::BackwardBits;
use super::fse;

/// The maximum length of a code in bits.
pub(super) const MAX_BITS: usize = 11;
/// The maximum accuracy of the table that decodes weights.
pub(super) const MAX_WEIGHT_ACCURACY: u32 = 6;
/// The maximum size of FSE-coded weights. A header above this counts weights of 4 bits each.
pub(super) const MAX_CODED_WEIGHTS: u8 = 127;
/// The number of symbols that can be decoded after one refill.
const GROUP: usize = BackwardBits::CAPACITY as usize / MAX_BITS;

/// A decoding table. It takes 4 KB.
pub(super) struct Table {
    is_filled: bool,
    /// For the next `MAX_BITS` bits, the symbol and the length of its code.
    entries: [[u8; 2]; 1 << MAX_BITS],
}

impl Table {
    pub(super) const fn new() -> Self {
        Self { is_filled: false, entries: [[0; 2]; 1 << MAX_BITS] }
    }

    pub(super) const fn is_empty(&self) -> bool {
        !self.is_filled
    }

    /// Marks the table as not filled.
    pub(super) fn clear(&mut self) {
        self.is_filled = false;
    }

    /// Reads the description of a table. Returns the bytes after it, or `None` if it is malformed.
    pub(super) fn read<'a>(&mut self, input: &'a [u8]) -> Option<&'a [u8]> {
        // The last weight is not stored.
        let mut weights = [0; 256];
        let (count, rest) = read_weights(input, weights.split_last_mut()?.1)?;
        let weights = weights.get_mut(..=count)?;
        // A symbol takes 2^(weight - 1) units of the table, or none for the weight 0.
        let mut counts = [0; MAX_BITS + 1];
        for weight in &*weights {
            *counts.get_mut(usize::from(*weight))? += 1;
        }
        let sum: usize =
            counts.iter().skip(1).enumerate().map(|(shift, count)| count << shift).sum();
        // The last weight fills the sum up to the next power of two.
        let max_bits = sum.checked_ilog2()? as usize + 1;
        let missing = (1 << max_bits) - sum;
        let last = missing.trailing_zeros() as u8 + 1;
        *weights.last_mut()? = last;
        *counts.get_mut(usize::from(last))? += 1;
        // The longest codes have the weight 1.
        if max_bits > MAX_BITS || !missing.is_power_of_two() || counts[1] == 0 {
            return None;
        }
        self.build(weights, &counts, max_bits)?;
        Some(rest)
    }

    /// Fills the table, given the number of symbols with each weight. Low weights, which have long codes, come first.
    fn build(&mut self, weights: &[u8], counts: &[usize], max_bits: usize) -> Option<()> {
        let unit = 1 << (MAX_BITS - max_bits);
        let (mut starts, mut end) = ([0; MAX_BITS + 1], 0);
        for (shift, (start, count)) in starts.iter_mut().zip(counts).skip(1).enumerate() {
            *start = end;
            end += count * (unit << shift);
        }
        for (symbol, weight) in weights.iter().enumerate().filter(|(_, weight)| **weight > 0) {
            let start = starts.get_mut(usize::from(*weight))?;
            let end = *start + (unit << (weight - 1));
            self.entries.get_mut(*start..end)?.fill([symbol as u8, max_bits as u8 + 1 - weight]);
            *start = end;
        }
        self.is_filled = true;
        Some(())
    }

    /// Fills `out` with the symbols of a stream. Returns `None` if the stream has more or fewer.
    pub(super) fn decode(&self, mut bits: BackwardBits<'_>, out: &mut [u8]) -> Option<()> {
        let (groups, rest) = out.as_chunks_mut::<GROUP>();
        for group in groups {
            self.decode_group(&mut bits, group);
        }
        self.decode_group(&mut bits, rest);
        bits.is_finished().then_some(())
    }

    /// Decodes two streams like [`decode`](Self::decode). Each code depends on the length of the one before, so
    /// alternating between streams lets the processor work on both at once.
    pub(super) fn decode_pair(
        &self,
        streams: [&[u8]; 2],
        outputs: (&mut [u8], &mut [u8]),
    ) -> Option<()> {
        let (mut first, mut second) =
            (BackwardBits::new(streams[0])?, BackwardBits::new(streams[1])?);
        let groups = outputs.0.as_chunks_mut::<GROUP>().0.iter_mut();
        let groups = groups.zip(outputs.1.as_chunks_mut::<GROUP>().0);
        let done = groups.len() * GROUP;
        for (a, b) in groups {
            self.decode_group(&mut first, a);
            self.decode_group(&mut second, b);
        }
        self.decode(first, outputs.0.get_mut(done..)?)?;
        self.decode(second, outputs.1.get_mut(done..)?)
    }

    tuned! {
        /// Decodes up to [`GROUP`] symbols.
        fn decode_group(&self, bits: &mut BackwardBits<'_>, out: &mut [u8]) {
            bits.refill();
            for byte in out {
                if let Some([symbol, length]) = self.entries.get(bits.peek(MAX_BITS as u32)) {
                    *byte = *symbol;
                    bits.skip((*length).into());
                }
            }
        }
    }
}

/// Reads weights to the start of `weights`. Returns their number, and the bytes after them.
fn read_weights<'a>(input: &'a [u8], weights: &mut [u8]) -> Option<(usize, &'a [u8])> {
    let (header, rest) = input.split_first()?;
    if let Some(count @ 1..) = header.checked_sub(MAX_CODED_WEIGHTS) {
        let count = usize::from(count);
        let (bytes, rest) = rest.split_at_checked(count.div_ceil(2))?;
        for (pair, byte) in weights.get_mut(..count)?.chunks_mut(2).zip(bytes) {
            for (weight, value) in pair.iter_mut().zip([byte >> 4, byte & 15]) {
                *weight = value;
            }
        }
        return Some((count, rest));
    }
    let (bytes, rest) = rest.split_at_checked(usize::from(*header))?;
    let mut table = fse::Table::new();
    let mut bits = BackwardBits::new(table.read(bytes, MAX_BITS, MAX_WEIGHT_ACCURACY)?)?;
    // Two states take turns. The bits end when one of them has moved past them. The other then has
    // one more weight.
    let mut state = fse::State::new(&table, &mut bits);
    let mut other = fse::State::new(&table, &mut bits);
    if bits.is_overrun() {
        return None;
    }
    for (index, weight) in weights.iter_mut().enumerate() {
        *weight = state.symbol() as u8;
        if bits.is_overrun() {
            return Some((index + 1, rest));
        }
        bits.refill();
        state.advance(&table, &mut bits);
        core::mem::swap(&mut state, &mut other);
    }
    None
}

#[cfg(test)]
mod tests {
    use super::super::fse_encoder::describe;
    use super::*;

    #[test]
    fn header_127_is_the_size_of_coded_weights() {
        // With this table each weight takes 4 bits, as long as the stream has only zeros.
        let probabilities = &[2, 30];
        let mut input = [0; 128];
        describe(fse::Distribution { probabilities, accuracy: 5 }, &mut input[1..]).unwrap();
        (input[0], input[127]) = (127, 1);
        let (count, rest) = read_weights(&input, &mut [0; 255]).unwrap();
        assert!(count > 240 && rest.is_empty(), "{count}");
    }
}
