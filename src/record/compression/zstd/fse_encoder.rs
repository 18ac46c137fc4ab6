//! Encodes symbols with Finite State Entropy (RFC 8878, 4.1).
//!
//! Symbols are encoded from the last to the first, since a decoder reads the bits backwards.

use super::super::bit_writer::BitWriter;
use super::fse::{Distribution, MIN_ACCURACY, SYMBOLS, spread};

/// The highest accuracy that the encoder uses, so that a state fits in a byte.
pub(super) const MAX_ACCURACY: u32 = 8;
/// The maximum size of a description. No probability takes more than 9 bits, and a zero 2 more.
pub(super) const MAX_DESCRIPTION: usize = SYMBOLS * 11 / 8 + 1;

/// An encoding table.
pub(super) struct Encoder {
    size: u32,
    symbols: [Symbol; SYMBOLS],
    /// The states, ordered by their symbols.
    states: [u8; 1 << MAX_ACCURACY],
}

#[derive(Clone, Copy)]
struct Symbol {
    /// The sum of this and the next state has the number of bits to write in its upper byte.
    bias: u16,
    /// The index of the symbol's first state, minus its probability.
    base: u8,
    /// The index of the symbol's first state.
    first: u8,
}

impl Encoder {
    pub(super) const fn new() -> Self {
        let symbols = [Symbol { bias: 0, base: 0, first: 0 }; SYMBOLS];
        Self { size: 0, symbols, states: [0; 1 << MAX_ACCURACY] }
    }

    /// Fills the table for `distribution`.
    pub(super) fn build(&mut self, distribution: Distribution<'_>) -> Option<()> {
        let size = 1u16 << distribution.accuracy;
        self.size = size.into();
        let mut end = 0u16;
        for (symbol, probability) in self.symbols.iter_mut().zip(distribution.probabilities) {
            let probability = probability.unsigned_abs();
            let Some(log) = probability.checked_ilog2() else { continue };
            // States below the threshold take one bit less.
            let bits = (distribution.accuracy - log) as u16;
            let threshold = (probability << bits) - size;
            let base = end.wrapping_sub(probability) as u8;
            end += probability;
            // The loop below counts `first` down to its final value.
            *symbol = Symbol { bias: (bits << 8) - threshold, base, first: end as u8 };
        }
        let mut symbols = [0u8; 1 << MAX_ACCURACY];
        let symbols = symbols.get_mut(..usize::from(size))?;
        spread(distribution.probabilities, symbols)?;
        for (state, symbol) in symbols.iter().enumerate().rev() {
            let first = &mut self.symbols.get_mut(usize::from(*symbol) % SYMBOLS)?.first;
            *first = first.wrapping_sub(1);
            *self.states.get_mut(usize::from(*first))? = state as u8;
        }
        Some(())
    }

    /// Returns the state for the last symbol.
    pub(super) fn last(&self, symbol: u8) -> u8 {
        self.state(self.symbol(symbol).first)
    }

    tuned! {
        /// Returns the state for `symbol` that leads a decoder to the state `next`, and pushes the bits for that step.
        pub(super) fn before(&self, symbol: u8, next: u8, bits: &mut BitWriter<'_>) -> u8 {
            let Symbol { bias, base, .. } = *self.symbol(symbol);
            let count = (u32::from(next) + u32::from(bias)) >> 8;
            let next = u32::from(next) + self.size;
            let high = next >> count;
            bits.push(next - (high << count), count);
            self.state(base.wrapping_add(high as u8))
        }
    }

    /// Pushes the state at which a decoder begins.
    pub(super) fn push_first(&self, state: u8, bits: &mut BitWriter<'_>) {
        bits.push(state.into(), self.size.trailing_zeros());
    }

    fn symbol(&self, symbol: u8) -> &Symbol {
        self.symbols.get(usize::from(symbol) % SYMBOLS).unwrap_or(&self.symbols[0])
    }

    fn state(&self, index: u8) -> u8 {
        self.states.get(usize::from(index)).copied().unwrap_or_default()
    }
}

/// Returns a distribution for symbols that occur `counts` times, with its probabilities in `buffer`. Its accuracy
/// is 0 if only one symbol occurs.
pub(super) fn normalize<'b>(
    counts: &[u16],
    max_accuracy: u32,
    buffer: &'b mut [i16],
) -> Option<Distribution<'b>> {
    let len = counts.iter().rposition(|count| *count > 0)? + 1;
    let (counts, probabilities) = (counts.get(..len)?, buffer.get_mut(..len)?);
    let (used, total) = counts.iter().fold((0, 0), |(used, total), count| {
        (used + u32::from(*count > 0), total + u32::from(*count))
    });
    // A more accurate table has a longer description, which pays only for many symbols.
    let accuracy = match used {
        1 => 0,
        _ => (total / 2).max(2 * used).checked_ilog2()?.max(MIN_ACCURACY).min(max_accuracy),
    };
    // Rare symbols get one state each, which is more than their share. The others divide the rest.
    let (mut states, mut left) = (1 << accuracy, total);
    let is_rare = |count: u32| count << accuracy <= total;
    let mut frequent = used;
    for count in counts.iter().map(|count| u32::from(*count)) {
        if count > 0 && is_rare(count) {
            (states, left, frequent) = (states - 1, left - count, frequent - 1);
        }
    }
    for (probability, count) in probabilities.iter_mut().zip(counts) {
        let count = u32::from(*count);
        *probability = if is_rare(count) {
            i16::from(count > 0)
        } else {
            frequent -= 1;
            let share = (count * states + left / 2).checked_div(left)?;
            let share = share.max(1).min(states - frequent);
            (states, left) = (states - share, left - count);
            share as i16
        };
    }
    Some(Distribution { probabilities, accuracy })
}

/// Estimates the number of bits for symbols that occur `counts` times.
pub(super) fn cost(distribution: Distribution<'_>, counts: &[u16]) -> usize {
    const FRACTION: u32 = 8;
    let mut sum = 0;
    for (probability, count) in distribution.probabilities.iter().zip(counts) {
        let probability = u32::from(probability.unsigned_abs());
        if *count > 0
            && let Some(log) = probability.checked_ilog2()
        {
            // Interpolates the logarithm linearly between powers of two.
            let bits =
                ((distribution.accuracy + 1 - log) << FRACTION) - (probability << FRACTION >> log);
            sum += u32::from(*count) * bits;
        }
    }
    (sum >> FRACTION) as usize
}

/// Writes the description of a distribution of several symbols, and returns its size (RFC 8878, 4.1.1).
pub(super) fn describe(distribution: Distribution<'_>, out: &mut [u8]) -> Option<usize> {
    let mut bits = BitWriter::new(out);
    bits.push(distribution.accuracy.checked_sub(MIN_ACCURACY)?, 4);
    let mut remaining = 1u32 << distribution.accuracy;
    let mut rest = distribution.probabilities;
    while let Some(probability) = rest.split_off_first() {
        // The values 0 to `remaining + 1` take `width` bits. The lowest ones take a bit less.
        let width = u32::BITS - (remaining + 1).leading_zeros();
        let short = (1 << width) - 2 - remaining;
        let value = (probability + 1) as u32;
        let stored = if value < 1 << (width - 1) { value } else { value + short };
        bits.push(stored, width - u32::from(value < short));
        remaining -= u32::from(probability.unsigned_abs());
        if *probability == 0 {
            let zeros = rest.iter().position(|probability| *probability != 0)?;
            rest = rest.get(zeros..)?;
            (0..zeros / 3).for_each(|_| bits.push(3, 2));
            bits.push(zeros as u32 % 3, 2);
        }
        bits.flush()?;
    }
    bits.finish()
}
