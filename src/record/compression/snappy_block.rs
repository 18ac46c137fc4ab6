//! Compresses and decompresses Snappy blocks.
//!
//! `snap`, the maintained crate for Snappy, is not used since it needs `std`.

use super::copy;
use super::malformed;
use super::repeats::{Repeat, Repeats, TABLE};
use crate::error::Result;
use crate::record::builder::too_small;
use crate::wire::{copy_exact, varint};
use core::hint::select_unpredictable;

/// The maximum number of bytes that one copy element copies. The element itself takes [`COPY_LEN`]
/// bytes, or one less if it is short and near.
const MAX_COPY: usize = 64;
const COPY_LEN: usize = 3;
/// The maximum length of a literal in the fast paths, which always copy this number of bytes.
const SHORT_LITERAL: usize = 32;

/// Returns the decompressed size of a block, and the bytes after this size. They contain elements:
/// literals, and copies of earlier bytes.
///
/// # Errors
/// [`BatchFault::Compressed`](crate::error::BatchFault::Compressed) if the size is invalid, or larger
/// than the elements can produce.
pub(super) fn split_size(input: &[u8]) -> Result<(usize, &[u8])> {
    let split = varint::split_u32(input).map(|(size, elements)| (size as usize, elements));
    split
        .filter(|(size, elements)| size / MAX_COPY <= elements.len() / COPY_LEN)
        .ok_or_else(|| malformed(0))
}

/// Decompresses a block, and returns the decompressed size.
pub(super) fn decompress(input: &[u8], output: &mut [u8]) -> Result<usize> {
    let (size, body) = split_size(input)?;
    let room = output.len();
    let Some(output) = output.get_mut(..size) else { return Err(too_small(size, room)) };
    let (mut rest, mut at) = (body, 0);
    while !rest.is_empty() {
        _ = shortcut!(quick_elements(&mut rest, output, &mut at));
        match element(rest, output, at) {
            Some((after, written)) => (rest, at) = (after, at + written),
            None => return Err(malformed(input.len() - rest.len())),
        }
    }
    if at != size {
        return Err(malformed(input.len()));
    }
    Ok(size)
}

/// Fast path: decompresses short literals and copies, and advances `input` and `at`. Returns `None` at the first
/// element that it cannot handle. It never takes the last byte of the input.
// Not inlined, so that the loop has all registers.
#[inline(never)]
fn quick_elements(input: &mut &[u8], output: &mut [u8], at: &mut usize) -> Option<()> {
    loop {
        let [tag, bytes @ .., _] = input.first_chunk::<{ 1 + SHORT_LITERAL + 1 }>()?;
        let (upper, kind) = (usize::from(tag >> 2), usize::from(tag & 3));
        let (taken, length) = if kind == 0 {
            let length = Some(upper + 1).filter(|length| *length <= SHORT_LITERAL)?;
            *output.get_mut(*at..*at + SHORT_LITERAL)?.first_chunk_mut()? = *bytes;
            (1 + length, length)
        } else {
            let CopyTag { length, high, mask } = *COPY_TAGS.get(usize::from(*tag))?;
            let distance = u16::from_le_bytes(*bytes.first_chunk()?) & mask | u16::from(high) << 8;
            copy::repeat_short(output, *at, length.into(), at.checked_sub(distance.into())?)?;
            (1 + kind, length.into())
        };
        (*input, *at) = (input.get(taken..)?, *at + length);
    }
}

/// The meaning of the tag of a copy.
#[derive(Clone, Copy)]
struct CopyTag {
    length: u8,
    /// The part of the distance's high byte that is in the tag.
    high: u8,
    /// Selects the bytes of the distance from the two after the tag.
    mask: u16,
}

/// The tags of kinds 1 and 2, whose distances take 1 and 2 bytes. All other tags give the invalid distance 0.
// A table, since processors cannot predict which kind comes next.
#[allow(clippy::indexing_slicing, reason = "only computes constants")]
const COPY_TAGS: [CopyTag; 256] = {
    let mut tags = [CopyTag { length: 0, high: 0, mask: 0 }; 256];
    let mut upper = 0;
    while upper < 64 {
        let tag = (upper as usize) << 2;
        tags[tag | 1] = CopyTag { length: 4 + (upper & 7), high: upper >> 3, mask: 0xff };
        tags[tag | 2] = CopyTag { length: 1 + upper, high: 0, mask: 0xffff };
        upper += 1;
    }
    tags
};

/// Decompresses a literal or a copy to `output` at `at`. Returns the rest of the input and the number
/// of bytes written, or `None` if the element is malformed.
fn element<'a>(input: &'a [u8], output: &mut [u8], at: usize) -> Option<(&'a [u8], usize)> {
    let (tag, rest) = input.split_first()?;
    let upper = usize::from(tag >> 2);
    let (length, distance, rest) = match tag & 3 {
        0 => {
            let extra = upper.saturating_sub(59);
            let (length, rest) = match extra {
                0 => (upper, rest),
                _ => little_endian(rest, extra)?,
            };
            let length = length.checked_add(1)?;
            return Some((copy::literals(rest, output, at, length)?, length));
        }
        1 => {
            let (low, rest) = rest.split_first()?;
            (4 + (upper & 7), (upper >> 3) << 8 | usize::from(*low), rest)
        }
        2 => {
            let (distance, rest) = little_endian(rest, 2)?;
            (1 + upper, distance, rest)
        }
        _ => {
            let (distance, rest) = little_endian(rest, 4)?;
            (1 + upper, distance, rest)
        }
    };
    copy::repeat(output, at, length, distance)?;
    Some((rest, length))
}

fn little_endian(bytes: &[u8], count: usize) -> Option<(usize, &[u8])> {
    let (bytes, rest) = bytes.split_at_checked(count)?;
    let value = bytes.iter().rev().fold(0u64, |value, byte| value << 8 | u64::from(*byte));
    Some((usize::try_from(value).ok()?, rest))
}

/// Returns the maximum compressed size of `input` bytes.
pub(super) const fn max_len(input: usize) -> usize {
    // A match is at least a byte longer than its copy. The header of a literal takes one byte up to a
    // length of 60, then 2 or more. So at most one byte in 65 is added.
    varint::MAX_32 + literal_header_len(input) + input + input / 65
}

/// Compresses a block, and returns its size, or `None` if it does not fit.
pub(super) fn compress(input: &[u8], out: &mut [u8]) -> Option<usize> {
    let room = out.len();
    let mut out = varint::put(out, u64::from(u32::try_from(input.len()).ok()?))?;
    let mut table = TABLE;
    let mut repeats = Repeats::new(input, u16::MAX, &mut table);
    for repeat in &mut repeats {
        out = match shortcut!(put_short(out, &repeat)) {
            Some(len) => out.get_mut(len..)?,
            None => {
                let out = put_literal(out, repeat.input.get(..repeat.literals)?)?;
                put_copies(out, repeat.length, repeat.distance)?
            }
        };
    }
    let out = put_literal(out, repeats.rest())?;
    Some(room - out.len())
}

/// Fast path: writes a short literal and one copy, and returns their size. May overwrite bytes after them.
#[inline(always)]
fn put_short(out: &mut [u8], repeat: &Repeat<'_>) -> Option<usize> {
    let Repeat { input, literals, length, distance } = *repeat;
    if literals > SHORT_LITERAL || length > MAX_COPY {
        return None;
    }
    let out = out.first_chunk_mut::<{ 1 + SHORT_LITERAL + COPY_LEN }>()?;
    let [tag, bytes @ .., _, _, _] = out;
    *bytes = *input.first_chunk()?;
    *tag = (literals.wrapping_sub(1) << 2) as u8;
    // Without literals, the copy overwrites their tag.
    let at = literals + usize::from(literals > 0);
    let (element, len) = copy_element(length, distance);
    *out.get_mut(at..)?.first_chunk_mut()? = element;
    Some(at + len)
}

const fn literal_header_len(length: usize) -> usize {
    match length {
        0..=60 => 1,
        61..=0x100 => 2,
        0x101..=0x1_0000 => 3,
        0x1_0001..=0x100_0000 => 4,
        _ => 5,
    }
}

fn put_literal<'b>(out: &'b mut [u8], literal: &[u8]) -> Option<&'b mut [u8]> {
    let Some(less) = literal.len().checked_sub(1) else { return Some(out) };
    let (header, out) = out.split_at_mut_checked(literal_header_len(literal.len()))?;
    let (tag, extra) = header.split_first_mut()?;
    *tag = if extra.is_empty() { (less << 2) as u8 } else { (59 + extra.len() as u8) << 2 };
    for (byte, value) in extra.iter_mut().zip((less as u32).to_le_bytes()) {
        *byte = value;
    }
    let (data, out) = out.split_at_mut_checked(literal.len())?;
    copy_exact(data, literal);
    Some(out)
}

fn put_copies(mut out: &mut [u8], mut length: usize, distance: u16) -> Option<&mut [u8]> {
    while length > 0 {
        let now = length.min(MAX_COPY);
        let (element, len) = copy_element(now, distance);
        let (bytes, rest) = out.split_at_mut_checked(len)?;
        // A loop over the bytes would become a call of `memcpy`.
        match len {
            2 => *bytes.first_chunk_mut::<2>()? = *element.first_chunk()?,
            _ => *bytes.first_chunk_mut()? = element,
        }
        out = rest;
        length -= now;
    }
    Some(out)
}

/// Returns the element that copies `length` bytes, at most [`MAX_COPY`], and the number of its bytes that count.
#[inline(always)]
fn copy_element(length: usize, distance: u16) -> ([u8; COPY_LEN], usize) {
    let [low, high] = distance.to_le_bytes();
    let far_tag = (length - 1) << 2 | 2;
    // A copy of 4 to 11 bytes from less than 2,048 bytes back takes only two bytes: its tag has three bits for the
    // length, and three for the rest of the distance.
    let near_tag = (length.wrapping_sub(4) << 2 | 1).wrapping_add(usize::from(high) << 5);
    let is_near = (length.wrapping_sub(4) | usize::from(high)) < 1 << 3;
    // Processors cannot predict which form comes next.
    let tag = select_unpredictable(is_near, near_tag, far_tag);
    ([tag as u8, low, high], COPY_LEN - usize::from(is_near))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_takes_its_shortest_form() {
        const START: usize = 2100;
        let before: [u8; START + MAX_COPY] = core::array::from_fn(|index| (index % 251) as u8);
        for length in 1..=MAX_COPY {
            for distance in [1, 255, 256, 1793, 2047, 2048, 2100] {
                let size = if (4..=11).contains(&length) && distance < 2048 { 2 } else { 3 };
                let mut copy = [0xa5; COPY_LEN];
                assert!(put_copies(&mut copy[..size], length, distance).unwrap().is_empty());
                let (mut output, mut expected) = (before, before);
                assert_eq!(element(&copy[..size], &mut output, START), Some((&[][..], length)));
                copy::repeat(&mut expected, START, length, distance.into()).unwrap();
                assert_eq!(output, expected, "{length} bytes from {distance} back");
            }
        }
    }

    #[test]
    fn the_fast_path_reads_each_tag_like_the_general_code() {
        const START: usize = 2048;
        let before: [u8; START + MAX_COPY] = core::array::from_fn(|index| (index % 251) as u8);
        for tag in 0..=u8::MAX {
            // After one element, too few bytes are left for the fast path.
            let mut input = [1; SHORT_LITERAL + 2];
            (input[0], input[1]) = (tag, 200);
            let (mut rest, mut output, mut end) = (&input[..], before, START);
            quick_elements(&mut rest, &mut output, &mut end);
            let is_quick = matches!(tag & 3, 1 | 2) || tag & 3 == 0 && tag < 128;
            assert_eq!(end > START, is_quick, "{tag}");
            if is_quick {
                let mut expected = before;
                assert_eq!(element(&input, &mut expected, START), Some((rest, end - START)));
                assert_eq!(output[..end], expected[..end], "{tag}");
            }
        }
    }
}
