//! Snappy, in the framing of xerial's Java library or as a bare block.

use super::{Compress, Decompress, malformed, snappy_block as block};
use crate::error::Result;
use crate::record::Compression;
use crate::record::builder::too_small;
use crate::wire::FromWire;

/// The Snappy codec.
///
/// Kafka's Java client uses the framing of xerial's library. librdkafka and others write a bare block.
/// This codec decompresses both. Compressing puts a hash table of 8 KB on the stack, or of 4 KB on microcontrollers and in kernels.
///
/// Like xerial's library, it skips a header between the blocks of the framing, and ignores up to three bytes after the last one.
#[derive(Clone, Copy, Debug, Default)]
pub struct Snappy {
    bare: bool,
}

impl Snappy {
    /// Writes the framing of xerial's library. Reads both formats.
    pub const FRAMED: Self = Self { bare: false };
    /// Writes a bare block. Reads both formats.
    pub const BARE: Self = Self { bare: true };
}

/// The magic bytes of xerial, its version, and the oldest compatible version.
const HEADER: [u8; 16] = *b"\x82SNAPPY\0\0\0\0\x01\0\0\0\x01";
/// The part of the header that identifies the framing.
const MAGIC_LEN: usize = 8;
/// The maximum decompressed size of the blocks that xerial's library writes.
const BLOCK: usize = 32 * 1024;
/// The size of the `i32` length before each block.
const LENGTH_LEN: usize = 4;

impl Decompress for Snappy {
    fn decompress(&mut self, input: &[u8], output: &mut [u8]) -> Result<usize> {
        if !has_magic(input) {
            return block::decompress(input, output);
        }
        if input.len() < HEADER.len() {
            return Err(malformed(input.len()));
        }
        let mut rest = skip_headers(input);
        let mut written = 0;
        while rest.len() >= LENGTH_LEN {
            let at = input.len() - rest.len();
            let Some((block, after)) = split_block(rest) else { return Err(malformed(at)) };
            let out = output.get_mut(written..).unwrap_or_default();
            let size = block::decompress(block, out).map_err(|error| match error.needed() {
                Some(_) => too_small(written.saturating_add(content_len(rest)), output.len()),
                None => error.at((at + LENGTH_LEN) as u32),
            })?;
            written += size;
            rest = after;
        }
        Ok(written)
    }
}

fn has_magic(bytes: &[u8]) -> bool {
    bytes.first_chunk::<MAGIC_LEN>() == HEADER.first_chunk()
}

/// Returns the bytes after any headers. No block can be mistaken for one, since its length would be negative.
fn skip_headers(mut bytes: &[u8]) -> &[u8] {
    while has_magic(bytes)
        && let Some(rest) = bytes.get(HEADER.len()..)
    {
        bytes = rest;
    }
    bytes
}

/// Returns the first block, and the bytes from the next block on.
fn split_block(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (length, rest) = bytes.split_first_chunk()?;
    let (block, rest) = rest.split_at_checked(usize::try_from(i32::from_wire(*length)).ok()?)?;
    Some((block, skip_headers(rest)))
}

/// Returns the decompressed size of all blocks.
fn content_len(mut blocks: &[u8]) -> usize {
    let mut len = 0usize;
    while let Some((block, rest)) = split_block(blocks) {
        len = len.saturating_add(block::split_size(block).map_or(0, |(size, _)| size));
        blocks = rest;
    }
    len
}

impl Compress for Snappy {
    fn compression(&self) -> Compression {
        Compression::Snappy
    }

    fn compress(&mut self, input: &[u8], output: &mut [u8]) -> Result<usize> {
        let room = output.len();
        if self.bare {
            let enough = || too_small(block::max_len(input.len()), room);
            return block::compress(input, output).ok_or_else(enough);
        }
        let enough = || {
            let blocks = input.chunks(BLOCK).map(|block| LENGTH_LEN + block::max_len(block.len()));
            too_small(HEADER.len() + blocks.sum::<usize>(), room)
        };
        let (header, mut out) = output.split_first_chunk_mut().ok_or_else(enough)?;
        *header = HEADER;
        for block in input.chunks(BLOCK) {
            let (length, after) = out.split_first_chunk_mut().ok_or_else(enough)?;
            let size = block::compress(block, after).ok_or_else(enough)?;
            *length = (size as i32).to_be_bytes();
            out = after.get_mut(size..).unwrap_or_default();
        }
        Ok(room - out.len())
    }
}
