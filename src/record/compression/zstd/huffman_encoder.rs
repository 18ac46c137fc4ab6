//! Encodes literals with Huffman codes (RFC 8878, 4.2).

use super::super::bit_writer::BitWriter;
use super::super::code_lengths;
use super::fse_encoder::{self, describe, normalize};
use super::huffman::{MAX_BITS, MAX_CODED_WEIGHTS, MAX_WEIGHT_ACCURACY};

/// Up to this number of weights are stored in 4 bits each, since an FSE table would not pay.
const FEW_WEIGHTS: usize = 16;

/// An encoding table.
pub(super) struct Encoder {
    codes: [u16; 256],
    lengths: [u8; 256],
}

impl Encoder {
    pub(super) const fn new() -> Self {
        Self { codes: [0; 256], lengths: [0; 256] }
    }

    /// Chooses codes for `literals`, writes their description, and returns its size. Returns `None` if all
    /// literals are equal, or if the description does not fit.
    pub(super) fn build(&mut self, literals: &[u8], out: &mut [u8]) -> Option<usize> {
        let (mut symbols, mut lengths) = ([0; 256], [0; 256]);
        let used = choose_lengths(literals, &mut symbols, &mut lengths)?;
        let (symbols, lengths) = (symbols.get(..used)?, lengths.get(..used)?);
        let mut next_codes = [0u16; MAX_BITS + 1];
        for length in lengths {
            *next_codes.get_mut(usize::from(*length))? += 1;
        }
        let max_bits = next_codes.iter().rposition(|count| *count > 0)? as u8;
        // Replaces the number of codes of each length by the first of them. The longest codes come first.
        let mut first = 0;
        for next in next_codes.iter_mut().rev() {
            (*next, first) = (first, (first + *next) / 2);
        }
        for (symbol, length) in symbols.iter().zip(lengths) {
            let next = next_codes.get_mut(usize::from(*length))?;
            *self.codes.get_mut(usize::from(*symbol))? = *next;
            *self.lengths.get_mut(usize::from(*symbol))? = *length;
            *next += 1;
        }
        let mut weights = self.lengths;
        // The last weight is not stored.
        let weights = weights.get_mut(..usize::from(*symbols.last()?))?;
        for weight in &mut *weights {
            *weight = if *weight == 0 { 0 } else { max_bits + 1 - *weight };
        }
        write_weights(weights, out)
    }

    /// Writes a stream from its last literal to its first, and returns its size.
    pub(super) fn write(&self, literals: &[u8], out: &mut [u8]) -> Option<usize> {
        let mut bits = BitWriter::new(out);
        let (first, groups) = literals.as_rchunks::<{ BitWriter::CAPACITY as usize / MAX_BITS }>();
        for group in groups.iter().rev() {
            self.push(group, &mut bits)?;
            bits.flush()?;
        }
        self.push(first, &mut bits)?;
        bits.push(1, 1);
        bits.finish()
    }

    tuned! {
        fn push(&self, literals: &[u8], bits: &mut BitWriter<'_>) -> Option<()> {
            for literal in literals.iter().rev() {
                let index = usize::from(*literal);
                bits.push((*self.codes.get(index)?).into(), (*self.lengths.get(index)?).into());
            }
            Some(())
        }
    }
}

/// Lists the bytes that occur in `literals` and the lengths of their codes. Returns their number, if it is at least 2.
fn choose_lengths(
    literals: &[u8],
    symbols: &mut [u8; 256],
    lengths: &mut [u8; 256],
) -> Option<usize> {
    let mut counts = [0u16; 256];
    for literal in literals {
        *counts.get_mut(usize::from(*literal))? += 1;
    }
    // Drops the zeros, since `choose` passes over the counts many times.
    let mut used = 0;
    for symbol in 0..counts.len() {
        let count = *counts.get(symbol)?;
        if count > 0 {
            (*counts.get_mut(used)?, *symbols.get_mut(used)?) = (count, symbol as u8);
            used += 1;
        }
    }
    if used < 2 {
        return None;
    }
    code_lengths::choose(counts.get(..used)?, MAX_BITS as u32, lengths);
    Some(used)
}

/// Writes the description of a table, and returns its size (RFC 8878, 4.2.1).
fn write_weights(weights: &[u8], out: &mut [u8]) -> Option<usize> {
    let (header, out) = out.split_first_mut()?;
    if weights.len() > FEW_WEIGHTS {
        let len = encode_weights(weights, out)?;
        *header = u8::try_from(len).ok().filter(|len| *len <= MAX_CODED_WEIGHTS)?;
        return Some(1 + len);
    }
    *header = MAX_CODED_WEIGHTS + weights.len() as u8;
    for (index, weight) in weights.iter().enumerate() {
        let byte = out.get_mut(index / 2)?;
        *byte = if index % 2 == 0 { weight << 4 } else { *byte | weight };
    }
    Some(1 + weights.len().div_ceil(2))
}

/// Writes weights with an FSE table, and returns the size of both.
fn encode_weights(weights: &[u8], out: &mut [u8]) -> Option<usize> {
    let (mut counts, mut buffer) = ([0; MAX_BITS + 1], [0; MAX_BITS + 1]);
    // The table needs two symbols, even if all weights are equal.
    (counts[0], counts[1]) = (1, 1);
    for weight in weights {
        *counts.get_mut(usize::from(*weight))? += 1;
    }
    let distribution = normalize(&counts, MAX_WEIGHT_ACCURACY, &mut buffer)?;
    let description_len = describe(distribution, out)?;
    let mut table = fse_encoder::Encoder::new();
    table.build(distribution)?;
    let mut bits = BitWriter::new(out.get_mut(description_len..)?);
    // Two states take turns.
    let [weights @ .., second_last, last] = weights else { return None };
    let (mut state, mut other) = (table.last(*last), table.last(*second_last));
    for weight in weights.iter().rev() {
        (state, other) = (other, table.before(*weight, state, &mut bits));
        bits.flush()?;
    }
    table.push_first(state, &mut bits);
    table.push_first(other, &mut bits);
    bits.push(1, 1);
    Some(description_len + bits.finish()?)
}
