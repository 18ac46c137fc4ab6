//! Compresses to DEFLATE (RFC 1951).

use super::bit_writer::BitWriter;
use super::code_lengths;
use super::split::{Block, Limits, Splitter};
use crate::wire::copy_exact;

const MIN_MATCH: usize = 3;
const MAX_MATCH: usize = 258;
const LIMITS: Limits = Limits { min_match: MIN_MATCH, max_match: MAX_MATCH, max_distance: 32_768 };
/// The maximum number of bytes in a stored block.
const STORED: usize = 0xffff;
/// The header of a stored block: a byte with its kind, then its length twice.
const STORED_HEADER_LEN: usize = 5;
const END_OF_BLOCK: usize = 256;

/// The symbols of a block: literals, the end of the block and the lengths of matches, then two that are never
/// used, then distances.
const SYMBOLS: usize = DISTANCES + 30;
const LITERALS: usize = 286;
const DISTANCES: usize = 288;
/// The maximum length of the codes for these symbols, in bits.
const MAX_BITS: u32 = 15;

/// Returns the maximum compressed size of `input` bytes. This is their size in stored blocks, which
/// contain the bytes uncompressed.
pub(super) const fn max_len(input: usize) -> usize {
    let blocks = input.saturating_sub(1) / STORED + 1;
    input + blocks * STORED_HEADER_LEN
}

/// Compresses `input`, and returns the size of the output, or `None` if it does not fit.
pub(super) fn compress(input: &[u8], splitter: &mut Splitter, out: &mut [u8]) -> Option<usize> {
    let limit = max_len(input.len()).min(out.len());
    let mut bits = BitWriter::new(out.get_mut(..limit)?);
    let written =
        splitter.each_block(input, LIMITS, |block, is_last| write(&block, &mut bits, is_last));
    match written.and_then(|()| bits.finish()) {
        Some(size) => Some(size),
        None => stored(input, out),
    }
}

fn stored(input: &[u8], out: &mut [u8]) -> Option<usize> {
    let room = out.len();
    let (mut rest, mut out) = (input, out);
    loop {
        let (block, after) = rest.split_at_checked(STORED).unwrap_or((rest, &[]));
        let (header, behind) = out.split_first_chunk_mut::<STORED_HEADER_LEN>()?;
        let [low, high] = (block.len() as u16).to_le_bytes();
        *header = [u8::from(after.is_empty()), low, high, !low, !high];
        let (data, behind) = behind.split_at_mut_checked(block.len())?;
        copy_exact(data, block);
        (rest, out) = (after, behind);
        if rest.is_empty() {
            return Some(room - out.len());
        }
    }
}

/// Writes a block with codes of its own or, if that is shorter, with the fixed codes.
fn write(block: &Block<'_>, bits: &mut BitWriter<'_>, is_last: bool) -> Option<()> {
    // Each group needs two codes.
    let mut counts = [0u16; SYMBOLS];
    for symbol in [0, DISTANCES, DISTANCES + 1] {
        *counts.get_mut(symbol)? = 1;
    }
    each_symbol(block, |symbol, _, _| {
        *counts.get_mut(symbol)? += 1;
        Some(())
    })?;
    let mut lengths = [0; SYMBOLS];
    let (symbols, distances) = counts.split_at_checked(DISTANCES)?;
    let (of_symbols, of_distances) = lengths.split_at_mut_checked(DISTANCES)?;
    code_lengths::choose(symbols, MAX_BITS, of_symbols);
    code_lengths::choose(distances, MAX_BITS, of_distances);
    let header = Header::new(&lengths)?;
    let fixed = fixed_lengths();
    bits.put(is_last.into(), 1)?;
    if header.size() + size(&counts, &lengths) < size(&counts, &fixed) {
        bits.put(0b10, 2)?;
        header.write(&lengths, bits)?;
    } else {
        bits.put(0b01, 2)?;
        lengths = fixed;
    }
    let mut codes = [0; SYMBOLS];
    let (of_symbols, of_distances) = codes.split_at_mut_checked(DISTANCES)?;
    assign_codes(lengths.get(..DISTANCES)?, of_symbols);
    assign_codes(lengths.get(DISTANCES..)?, of_distances);
    each_symbol(block, |symbol, extra, extra_len| {
        // A code and its extra bits have at most 28 bits together.
        let len = u32::from(*lengths.get(symbol)?);
        bits.put(u32::from(*codes.get(symbol)?) | extra << len, len + extra_len)
    })
}

/// Calls `emit` with each symbol of a block, the extra bits after it, and their number.
fn each_symbol(
    block: &Block<'_>,
    mut emit: impl FnMut(usize, u32, u32) -> Option<()>,
) -> Option<()> {
    let mut rest = block.bytes;
    for piece in &*block.pieces {
        let (literals, after) = rest.split_at_checked(piece.literals.into())?;
        for byte in literals {
            emit(usize::from(*byte), 0, 0)?;
        }
        rest = after.get(piece.length.into()..)?;
        let Some(length) = usize::from(piece.length).checked_sub(MIN_MATCH) else { continue };
        if length == MAX_MATCH - MIN_MATCH {
            emit(285, 0, 0)?;
        } else {
            // The first eight symbols have no extra bits. Then there are four symbols with one
            // extra bit, four with two, and so on.
            let (group, extra) = group(length as u32, 2);
            emit(257 + group, length as u32 & ((1 << extra) - 1), extra)?;
        }
        let distance = u32::from(piece.distance) - 1;
        let (group, extra) = group(distance, 1);
        emit(DISTANCES + group, distance & ((1 << extra) - 1), extra)?;
    }
    emit(END_OF_BLOCK, 0, 0)
}

/// Returns the symbol of a number, and the number of extra bits that follow it. There are 2^`bits`
/// symbols for each number of extra bits, and twice as many without extra bits.
const fn group(value: u32, bits: u32) -> (usize, u32) {
    let width = u32::BITS - value.leading_zeros();
    if width <= bits + 1 {
        return (value as usize, 0);
    }
    let extra = width - bits - 1;
    (((extra << bits) + (value >> extra)) as usize, extra)
}

/// Returns the number of bits that symbols take, without their extra bits.
fn size(counts: &[u16], lengths: &[u8]) -> u32 {
    counts.iter().zip(lengths).map(|(count, length)| u32::from(*count) * u32::from(*length)).sum()
}

/// Returns the lengths of the fixed codes (RFC 1951, 3.2.6).
pub(super) fn fixed_lengths() -> [u8; SYMBOLS] {
    core::array::from_fn(|symbol| match symbol {
        0..144 | 280..DISTANCES => 8,
        144..256 => 9,
        256..280 => 7,
        _ => 5,
    })
}

/// Assigns codes of the given lengths (RFC 1951, 3.2.2). Their bits are in the order in which they are
/// written.
fn assign_codes(lengths: &[u8], codes: &mut [u16]) {
    let mut next = 0u16;
    for length in 1..=MAX_BITS {
        for (code, _) in codes.iter_mut().zip(lengths).filter(|(_, l)| u32::from(**l) == length) {
            *code = next.reverse_bits() >> (u16::BITS - length);
            next = next.wrapping_add(1);
        }
        next <<= 1;
    }
}

/// The order of the codes for lengths in the header (RFC 1951, 3.2.7).
pub(super) const LENGTH_ORDER: [u8; 19] =
    [16, 17, 18, 0, 8, 7, 9, 6, 10, 5, 11, 4, 12, 3, 13, 2, 14, 1, 15];
const MAX_LENGTH_BITS: u32 = 7;

/// The header of a block that has codes of its own. It contains their lengths, which are compressed with
/// further codes.
struct Header {
    counts: [u16; 19],
    lengths: [u8; 19],
}

impl Header {
    fn new(lengths: &[u8; SYMBOLS]) -> Option<Self> {
        // There must be two codes.
        let mut counts = [0u16; 19];
        counts[0] = 1;
        counts[18] = 1;
        each_run(lengths, |symbol, _, _| {
            *counts.get_mut(symbol)? += 1;
            Some(())
        })?;
        let mut own_lengths = [0; 19];
        code_lengths::choose(&counts, MAX_LENGTH_BITS, &mut own_lengths);
        Some(Self { counts, lengths: own_lengths })
    }

    /// Returns an upper limit of the size in bits.
    fn size(&self) -> u32 {
        let [.., short, long, longer] = self.counts;
        let extra = 2 * short + 3 * long + 7 * longer;
        5 + 5 + 4 + 3 * 19 + size(&self.counts, &self.lengths) + u32::from(extra)
    }

    fn write(&self, lengths: &[u8; SYMBOLS], bits: &mut BitWriter<'_>) -> Option<()> {
        let mut codes = [0; 19];
        assign_codes(&self.lengths, &mut codes);
        let length_of = |symbol: u8| self.lengths.get(usize::from(symbol)).copied().unwrap_or(0);
        let unused =
            LENGTH_ORDER.iter().rev().take_while(|symbol| length_of(**symbol) == 0).count();
        let used = LENGTH_ORDER.len() - unused;
        bits.put(LITERALS as u32 - 257, 5)?;
        bits.put((SYMBOLS - DISTANCES) as u32 - 1, 5)?;
        bits.put(used as u32 - 4, 4)?;
        for symbol in LENGTH_ORDER.iter().take(used) {
            bits.put(length_of(*symbol).into(), 3)?;
        }
        each_run(lengths, |symbol, extra, extra_len| {
            bits.put(u32::from(*codes.get(symbol)?), u32::from(*self.lengths.get(symbol)?))?;
            bits.put(extra, extra_len)
        })
    }
}

/// Calls `emit` with the symbols that describe the lengths of codes, the extra bits after each, and their
/// number.
fn each_run(
    lengths: &[u8; SYMBOLS],
    mut emit: impl FnMut(usize, u32, u32) -> Option<()>,
) -> Option<()> {
    let mut rest = lengths.iter().take(LITERALS).chain(lengths.iter().skip(DISTANCES));
    // Not `Peekable::next_if_eq`, which links a panic at opt-level "z".
    let mut next = rest.next();
    while let Some(length) = next {
        let most = if *length == 0 { 138 } else { 7 };
        let mut count = 0;
        while count < most && next == Some(length) {
            next = rest.next();
            count += 1;
        }
        match (length, count) {
            (0, 11..) => emit(18, count - 11, 7)?,
            (0, 3..) => emit(17, count - 3, 3)?,
            (_, 4..) => {
                emit(usize::from(*length), 0, 0)?;
                emit(16, count - 4, 2)?;
            }
            _ => (0..count).try_for_each(|_| emit(usize::from(*length), 0, 0))?,
        }
    }
    Some(())
}
