//! Writes the literals of a block (RFC 8878, 3.1.1.3.1).

use super::huffman_encoder::Encoder;
use crate::wire::copy_exact;

/// More literals than this must be in four streams.
const MAX_SINGLE: usize = 0x3ff;
/// The size of the jump table, which has the sizes of the first three streams.
const JUMP_TABLE_LEN: usize = 6;

/// Writes the literals with Huffman codes or, if that is shorter, uncompressed. Returns their size with their
/// header.
// Not inlined, so that its tables share their stack with those for sequences.
#[inline(never)]
pub(super) fn write(literals: &[u8], out: &mut [u8]) -> Option<usize> {
    let count = literals.len();
    let plain = match count {
        0..32 => (1, (count as u64) << 3),
        32..4096 => (2, (count as u64) << 4 | 1 << 2),
        _ => (3, (count as u64) << 4 | 3 << 2),
    };
    let (header_len, format, width) = match count {
        0..=MAX_SINGLE => (3, 0, 10),
        0x400..=0x3fff => (4, 2, 14),
        _ => (5, 3, 18),
    };
    let limit = out.len().min(count);
    let codes = out.get_mut(header_len..limit).and_then(|out| coded(literals, out));
    let (header_len, header, len) = match codes {
        Some(len) => {
            let header = 2 | format << 2 | (count as u64) << 4 | (len as u64) << (4 + width);
            (header_len, header, len)
        }
        None => {
            let (header_len, header) = plain;
            copy_exact(out.get_mut(header_len..)?.get_mut(..count)?, literals);
            (header_len, header, count)
        }
    };
    for (slot, byte) in out.get_mut(..header_len)?.iter_mut().zip(header.to_le_bytes()) {
        *slot = byte;
    }
    Some(header_len + len)
}

/// Writes the codes for `literals` after the description of their table. Returns the size of both.
fn coded(literals: &[u8], out: &mut [u8]) -> Option<usize> {
    if looks_random(literals) {
        return None;
    }
    let mut table = Encoder::new();
    let table_len = table.build(literals, out)?;
    let out = out.get_mut(table_len..)?;
    if literals.len() <= MAX_SINGLE {
        return Some(table_len + table.write(literals, out)?);
    }
    let (sizes, out) = out.split_first_chunk_mut::<JUMP_TABLE_LEN>()?;
    let (mut sizes, mut len) = (sizes.as_chunks_mut().0.iter_mut(), 0);
    for stream in literals.chunks(literals.len().div_ceil(4)) {
        let size = table.write(stream, out.get_mut(len..)?)?;
        // The size of the fourth stream is not stored.
        if let Some(slot) = sizes.next() {
            *slot = (size as u16).to_le_bytes();
        }
        len += size;
    }
    Some(table_len + JUMP_TABLE_LEN + len)
}

/// Returns `true` if a sample has hardly more pairs of equal bytes than random bytes would. Its entropy is then above
/// 7.7 bits per byte, so Huffman codes would save little.
fn looks_random(literals: &[u8]) -> bool {
    // The sample consists of runs, since single bytes could all be from the same field of fixed-size records.
    const RUNS: usize = 16;
    const RUN: usize = 32;
    const RANDOM_PAIRS: usize = (RUNS * RUN).pow(2) / 2 / 256;
    let step = literals.len() / RUNS;
    let (mut counts, mut pairs) = ([0u8; 256], 0);
    step >= RUN
        && (0..RUNS).all(|index| {
            for byte in literals.get(index * step..index * step + RUN).unwrap_or_default() {
                if let Some(count) = counts.get_mut(usize::from(*byte)) {
                    pairs += usize::from(*count);
                    *count += 1;
                }
            }
            // Stopping at this limit also keeps each count far below 256.
            pairs < RANDOM_PAIRS + RANDOM_PAIRS / 6
        })
}
