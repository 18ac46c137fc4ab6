//! Compresses to frames of Zstandard (RFC 8878, 3.1.1).

use super::distances::Distances;
use super::frame::MAGIC;
use super::matcher::{Matcher, Tables, WINDOW_BITS};
use super::splitter::{Block, MIN_BLOCK, Splitter};
use super::{literals_encoder, sequences_encoder};
use crate::wire::copy_exact;

/// The window descriptor for content that is larger than the window.
const WINDOW: u8 = (WINDOW_BITS as u8 - 10) << 3;
const BLOCK_HEADER_LEN: usize = 3;
/// The block types that the encoder writes.
const STORED: u32 = 0;
const COMPRESSED: u32 = 2;

/// Returns the maximum compressed size of `input` bytes.
pub(super) const fn max_len(input: usize) -> usize {
    MAGIC.len() + 10 + input + (input / MIN_BLOCK + 1) * BLOCK_HEADER_LEN
}

/// Compresses `input`, and returns the size of the output, or `None` if it does not fit.
pub(super) fn compress<const IS_FAST: bool>(
    input: &[u8],
    tables: &mut Tables,
    splitter: &mut Splitter,
    out: &mut [u8],
) -> Option<usize> {
    let room = out.len();
    let mut out = put_header(input.len(), out)?;
    let (mut at, mut distances) = (0, Distances::INITIAL);
    let mut matcher = Matcher::<IS_FAST>::new(tables, input.len());
    loop {
        let mut next_distances = distances;
        let block = splitter.block(input, at, &mut matcher, &mut next_distances)?;
        let (header, after) = out.split_first_chunk_mut()?;
        let (kind, len) = match compress_block(&block, after) {
            Some(len) => {
                distances = next_distances;
                (COMPRESSED, len)
            }
            None => {
                copy_exact(after.get_mut(..block.content.len())?, block.content);
                (STORED, block.content.len())
            }
        };
        at += block.content.len();
        let is_last = at == input.len();
        let [a, b, c, _] = ((len as u32) << 3 | kind << 1 | u32::from(is_last)).to_le_bytes();
        *header = [a, b, c];
        out = after.get_mut(len..)?;
        if is_last {
            return Some(room - out.len());
        }
    }
}

/// Writes a compressed block, and returns its size. Returns `None` unless it fits and is shorter than its content.
// Has a caller for each variant of `compress`, of which most programs link one. Inlining saves them flash.
#[inline(always)]
fn compress_block(block: &Block<'_>, out: &mut [u8]) -> Option<usize> {
    let limit = out.len().min(block.content.len().checked_sub(1)?);
    let out = out.get_mut(..limit)?;
    let len = literals_encoder::write(block.literals, out)?;
    Some(len + sequences_encoder::write(block.sequences, out.get_mut(len..)?)?)
}

/// Writes the header of a frame, and returns the output after it.
// Has a caller for each variant of `compress`, of which most programs link one. Inlining saves them flash.
#[inline(always)]
fn put_header(content_len: usize, out: &mut [u8]) -> Option<&mut [u8]> {
    let (magic, out) = out.split_first_chunk_mut()?;
    *magic = MAGIC;
    let (descriptor, out) = out.split_first_mut()?;
    let (flags, window, len, size_len) = match content_len as u64 {
        // A window as large as the content.
        len @ 0..256 => (0x20, None, len, 1),
        len @ 256..0x1_0000 => (0x60, None, len - 256, 2),
        len if len <= 1 << WINDOW_BITS => (0xa0, None, len, 4),
        len @ ..0x1_0000_0000 => (0x80, Some(WINDOW), len, 4),
        len => (0xc0, Some(WINDOW), len, 8),
    };
    *descriptor = flags;
    let (size, out) = out.split_at_mut_checked(usize::from(window.is_some()) + size_len)?;
    let bytes = window.into_iter().chain(len.to_le_bytes());
    for (slot, byte) in size.iter_mut().zip(bytes) {
        *slot = byte;
    }
    Some(out)
}
