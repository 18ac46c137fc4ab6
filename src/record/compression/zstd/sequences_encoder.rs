//! Writes the sequences of a block (RFC 8878, 3.1.1.3.2).

use super::super::bit_writer::BitWriter;
use super::codes::{self, Code, Codes, mode};
use super::fse::SYMBOLS;
use super::fse_encoder::{Encoder, MAX_ACCURACY, MAX_DESCRIPTION, cost, describe, normalize};
use super::matcher::WINDOW_BITS;
use super::splitter::Sequence;
use crate::wire::copy_exact;

/// The extra bits of both lengths that fit in the writer, besides three states and an offset.
const LENGTH_BITS: u32 = BitWriter::CAPACITY - 3 * MAX_ACCURACY - WINDOW_BITS;

/// Writes the sequences after their header and tables, and returns the size of all.
// Not inlined, so that these tables share their stack with those for literals.
#[inline(never)]
pub(super) fn write(sequences: &[Sequence], mut out: &mut [u8]) -> Option<usize> {
    let room = out.len();
    if sequences.len() >= 128 {
        *out.split_off_first_mut()? = (sequences.len() >> 8) as u8 + 128;
    }
    *out.split_off_first_mut()? = sequences.len() as u8;
    if sequences.is_empty() {
        return Some(room - out.len());
    }
    let mut counts = [[0; SYMBOLS]; 3];
    for sequence in sequences {
        for (counts, code) in counts.iter_mut().zip(&codes_of(sequence)) {
            *counts.get_mut(usize::from(code.symbol) % SYMBOLS)? += 1;
        }
    }
    let modes = out.split_off_first_mut()?;
    *modes = 0;
    let mut tables = [const { Encoder::new() }; 3];
    for ((table, counts), codes) in tables.iter_mut().zip(&counts).zip(&codes::ALL) {
        *modes = (*modes | choose_table(codes, counts, table, &mut out)?) << 2;
    }
    Some(room - out.len() + write_bits(sequences, &tables, out)?)
}

/// Fills `table` for the distribution that takes the fewest bits, including its description. Writes that
/// description, advances `out`, and returns the mode.
fn choose_table(
    codes: &Codes,
    counts: &[u16],
    table: &mut Encoder,
    out: &mut &mut [u8],
) -> Option<u8> {
    let (mut buffer, mut description) = ([0; SYMBOLS], [0; MAX_DESCRIPTION]);
    let own = normalize(counts.get(..=codes.max_symbol)?, MAX_ACCURACY, &mut buffer)?;
    let (mode, len) = if own.accuracy == 0 {
        description[0] = own.probabilities.len() as u8 - 1;
        (mode::SINGLE, 1)
    } else {
        (mode::DESCRIBED, describe(own, &mut description)?)
    };
    if cost(codes.default, counts) <= cost(own, counts) + 8 * len {
        table.build(codes.default)?;
        return Some(mode::DEFAULT);
    }
    copy_exact(out.split_off_mut(..len)?, description.get(..len)?);
    table.build(own)?;
    Some(mode)
}

/// Writes the sequences from the last to the first, since they are read in the opposite direction.
fn write_bits(sequences: &[Sequence], tables: &[Encoder; 3], out: &mut [u8]) -> Option<usize> {
    let [literal_table, offset_table, length_table] = tables;
    let mut bits = BitWriter::new(out);
    let mut sequences = sequences.iter();
    let [mut literals, mut offset, mut length] = codes_of(sequences.next_back()?);
    let mut literal_state = literal_table.last(literals.symbol);
    let mut offset_state = offset_table.last(offset.symbol);
    let mut length_state = length_table.last(length.symbol);
    loop {
        bits.push(literals.extra, literals.extra_bits);
        bits.push(length.extra, length.extra_bits);
        if literals.extra_bits + length.extra_bits > LENGTH_BITS {
            bits.flush()?;
        }
        bits.push(offset.extra, offset.extra_bits);
        bits.flush()?;
        let Some(sequence) = sequences.next_back() else { break };
        [literals, offset, length] = codes_of(sequence);
        offset_state = offset_table.before(offset.symbol, offset_state, &mut bits);
        length_state = length_table.before(length.symbol, length_state, &mut bits);
        literal_state = literal_table.before(literals.symbol, literal_state, &mut bits);
    }
    length_table.push_first(length_state, &mut bits);
    offset_table.push_first(offset_state, &mut bits);
    literal_table.push_first(literal_state, &mut bits);
    bits.push(1, 1);
    bits.finish()
}

tuned! {
    /// Returns the codes of a sequence, in the order of [`codes::ALL`].
    fn codes_of(sequence: &Sequence) -> [Code; 3] {
        [Code::literals(sequence.literals), Code::offset(sequence.offset), Code::length(sequence.length)]
    }
}
