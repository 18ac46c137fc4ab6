//! Compresses and decompresses LZ4 blocks.
//!
//! `lz4_flex`, the maintained crate for LZ4, is not used since it can panic, and since its compressor refuses
//! an output buffer that is smaller than the maximum compressed size, even if the actual result would fit.

use super::copy;
use super::repeats::{Repeat, Repeats, TABLE};
use crate::wire::copy_exact;

/// The minimum length of a match. It is subtracted from the encoded length.
pub(super) const MIN_MATCH: usize = 4;
/// The highest length that half a token can hold. It means that more bytes of the length follow.
pub(super) const LONG: usize = 15;

/// Compresses `input` to one block, and returns the compressed size, or `None` if `out` is too
/// small.
pub(super) fn compress(input: &[u8], out: &mut [u8]) -> Option<usize> {
    let room = out.len();
    let mut out = out;
    let mut table = TABLE;
    let mut repeats = Repeats::new(input, u16::MAX, &mut table);
    for repeat in &mut repeats {
        if let Some(len) = shortcut!(put_short(out, &repeat)) {
            out = out.get_mut(len..)?;
            continue;
        }
        let Repeat { input, literals, length, distance } = repeat;
        let (literals, length) = (input.get(..literals)?, length - MIN_MATCH);
        let (offset, rest) = put_literals(out, literals, length)?.split_first_chunk_mut()?;
        *offset = distance.to_le_bytes();
        out = put_length(rest, length)?;
    }
    let out = put_literals(out, repeats.rest(), 0)?;
    Some(room - out.len())
}

/// Fast path: writes a sequence whose number of literals fits in the token, and whose match needs at most one more
/// byte for its length. Returns the size of the sequence. May overwrite bytes after it.
#[inline(always)]
fn put_short(out: &mut [u8], repeat: &Repeat<'_>) -> Option<usize> {
    let Repeat { input, literals, length, distance } = *repeat;
    let length = length - MIN_MATCH;
    if literals >= LONG || length >= LONG + 255 {
        return None;
    }
    let (token, out) = out.first_chunk_mut::<{ 3 + LONG }>()?.split_first_mut()?;
    *token = (literals << 4 | length.min(LONG)) as u8;
    *out.first_chunk_mut::<{ LONG + 1 }>()? = *input.first_chunk()?;
    // The last byte is always written, since processors cannot predict whether it is needed.
    let [low, high] = distance.to_le_bytes();
    *out.get_mut(literals..)?.first_chunk_mut()? = [low, high, length.wrapping_sub(LONG) as u8];
    Some(3 + literals + usize::from(length >= LONG))
}

/// Writes a token with the number of literals and the encoded `length` of the match, and then the
/// literals. Returns the bytes after them.
fn put_literals<'b>(out: &'b mut [u8], literals: &[u8], length: usize) -> Option<&'b mut [u8]> {
    let (token, out) = out.split_first_mut()?;
    *token = (literals.len().min(LONG) << 4 | length.min(LONG)) as u8;
    let (bytes, out) = put_length(out, literals.len())?.split_at_mut_checked(literals.len())?;
    copy_exact(bytes, literals);
    Some(out)
}

/// Writes the part of a length that does not fit in the token, and returns the bytes after it.
fn put_length(out: &mut [u8], length: usize) -> Option<&mut [u8]> {
    let Some(more) = length.checked_sub(LONG) else { return Some(out) };
    let (full, out) = out.split_at_mut_checked(more / 255)?;
    full.fill(255);
    let (last, out) = out.split_first_mut()?;
    *last = (more % 255) as u8;
    Some(out)
}

/// Decompresses a block to `output` at `at`. Matches can refer to the bytes before that. Returns the
/// position after it, or `None` if the block is malformed or does not fit.
pub(super) fn decompress(mut block: &[u8], output: &mut [u8], mut at: usize) -> Option<usize> {
    loop {
        let (token, rest) = block.split_first()?;
        let (literals, rest) = split_length(usize::from(token >> 4), rest)?;
        let rest = copy::literals(rest, output, at, literals)?;
        at += literals;
        // The last sequence has only literals.
        if rest.is_empty() {
            return Some(at);
        }
        let (distance, rest) = rest.split_first_chunk()?;
        let (length, rest) = split_length(usize::from(token & 15), rest)?;
        let length = MIN_MATCH + length;
        copy::repeat(output, at, length, u16::from_le_bytes(*distance).into())?;
        at += length;
        block = rest;
    }
}

/// Returns the decompressed size of a block, which is the sum of the lengths in it.
pub(super) fn content_len(mut block: &[u8]) -> usize {
    let mut len = 0usize;
    while let Some((literals, length, rest)) = split_sequence(block) {
        len = len.saturating_add(literals).saturating_add(length);
        block = rest;
    }
    len
}

/// Returns the number of literals, the length of the match after them, and the rest of the block.
pub(super) fn split_sequence(block: &[u8]) -> Option<(usize, usize, &[u8])> {
    let (token, rest) = block.split_first()?;
    let (literals, rest) = split_length(usize::from(token >> 4), rest)?;
    let rest = rest.get(literals..)?;
    // The last sequence has only literals.
    let Some(rest) = rest.get(size_of::<u16>()..) else { return Some((literals, 0, &[])) };
    let (length, rest) = split_length(usize::from(token & 15), rest)?;
    Some((literals, MIN_MATCH + length, rest))
}

/// Reads the rest of a length whose first part, `start`, is in the token. Returns the length and
/// the bytes after it.
fn split_length(start: usize, rest: &[u8]) -> Option<(usize, &[u8])> {
    if start < LONG {
        return Some((start, rest));
    }
    let full = rest.iter().take_while(|byte| **byte == 255).count();
    let (last, rest) = rest.get(full..)?.split_first()?;
    Some((start + full * 255 + usize::from(*last), rest))
}
