//! Zstandard (RFC 8878, KIP-110).

// Decoding goes from `frame` through `block` to `literals` and `sequences`, which use `huffman`, `fse` and
// `backward_bits`, and ends in `output`. `encoder` gets its blocks from `splitter` and `matcher`, and writes them with
// the modules whose names end in `_encoder`. Both directions use `codes` and `distances`. `strict` has the checks for servers.

mod backward_bits;
mod block;
mod codes;
mod distances;
mod encoder;
mod frame;
mod fse;
mod fse_encoder;
mod huffman;
mod huffman_encoder;
mod literals;
mod literals_encoder;
mod matcher;
mod output;
mod sequences;
mod sequences_encoder;
mod splitter;
mod strict;

use super::{Compress, Decompress, copy, malformed};
use crate::error::Result;
use crate::record::Compression;
use crate::record::builder::too_small;
use block::Decoder;
use core::fmt;
use distances::Distances;
use frame::{Block, Frame};
use splitter::Splitter;
use twox_hash::xxhash64::Hasher as XxHash64;

/// Decompresses Zstandard. The value is its working memory, and has a size of 7 KB.
///
/// Besides that, it needs only some stack, since the output buffer serves as the window. Frames that need a dictionary
/// are refused. Kafka has none.
pub struct ZstdDecoder {
    decoder: Decoder,
}

/// Compresses to Zstandard. The value is its working memory, and has a size of 88 KiB, or 7 KiB in the small variant,
/// which microcontrollers and kernels get by default.
///
/// Compressing takes some stack in addition. `docs/performance.md` in the repository has the peak.
pub struct ZstdEncoder {
    is_fast: bool,
    tables: matcher::Tables,
    splitter: Splitter,
}

impl ZstdEncoder {
    /// Compresses about as well as the reference implementation at its default level. In the small variant, this holds
    /// for input of a few KB.
    pub const fn small() -> Self {
        Self { is_fast: false, tables: matcher::Tables::new(), splitter: Splitter::new() }
    }

    /// Takes about a fifth less time than [`small`](Self::small). The output is typically up to 10 % larger, and more
    /// if repetitions are over 64 KB apart.
    pub const fn fast() -> Self {
        Self { is_fast: true, tables: matcher::Tables::new(), splitter: Splitter::new() }
    }
}

impl ZstdDecoder {
    /// Returns a decoder with empty tables.
    pub const fn new() -> Self {
        Self { decoder: Decoder::new() }
    }

    /// Decompresses the first frame in `input`, and removes it from there. Returns its decompressed size, or
    /// `None` if it is malformed or does not fit in `output`. Then `input` begins with the faulty part.
    fn decompress_frame(&mut self, input: &mut &[u8], output: &mut [u8]) -> Option<usize> {
        let mut frame = Frame::open(input)?;
        self.decoder.reset();
        let (mut len, mut distances) = (0, Distances::INITIAL);
        loop {
            *input = frame.rest;
            match frame.next_block()? {
                Block::Stored(bytes) => {
                    copy::literals(bytes, output, len, bytes.len())?;
                    len += bytes.len();
                }
                Block::Repeated(byte, count) => {
                    output.get_mut(len..)?.get_mut(..count)?.fill(byte);
                    len += count;
                }
                Block::Compressed(block) => {
                    len = self.decoder.decompress(block, output, len, &mut distances)?
                }
                Block::End => break,
            }
        }
        let content = output.get(..len)?;
        let checksum = frame.checksum()?;
        let is_valid = frame.content_len.is_none_or(|claimed| claimed == len as u64)
            && checksum.is_none_or(|sum| sum == XxHash64::oneshot(0, content) as u32);
        if !is_valid {
            return None;
        }
        *input = frame.rest;
        Some(len)
    }

    /// Returns a size that is enough for the content of all frames. It is exact unless a block is malformed
    /// or has more sequences than ordinary data.
    fn content_len(&mut self, mut input: &[u8]) -> usize {
        let mut len = 0usize;
        while let Some(mut frame) = Frame::open(input) {
            self.decoder.reset();
            loop {
                len = len.saturating_add(match frame.next_block() {
                    Some(Block::Stored(bytes)) => bytes.len(),
                    Some(Block::Repeated(_, count)) => count,
                    Some(Block::Compressed(block)) => self.decoder.content_len(block),
                    Some(Block::End) => break,
                    None => return len,
                });
            }
            if frame.checksum().is_none() {
                break;
            }
            input = frame.rest;
        }
        len
    }
}

impl Default for ZstdDecoder {
    fn default() -> Self {
        Self::new()
    }
}

impl fmt::Debug for ZstdDecoder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ZstdDecoder").finish_non_exhaustive()
    }
}

impl fmt::Debug for ZstdEncoder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ZstdEncoder").field("is_fast", &self.is_fast).finish_non_exhaustive()
    }
}

impl Decompress for ZstdDecoder {
    fn decompress(&mut self, input: &[u8], output: &mut [u8]) -> Result<usize> {
        let (mut rest, mut written) = (input, 0);
        loop {
            let out = output.get_mut(written..).unwrap_or_default();
            let Some(len) = self.decompress_frame(&mut rest, out) else {
                let (at, room) = (input.len() - rest.len(), output.len());
                let need = self.content_len(input);
                return Err(if need > room { too_small(need, room) } else { malformed(at) });
            };
            written += len;
            if rest.is_empty() {
                return Ok(written);
            }
        }
    }
}

impl Compress for ZstdEncoder {
    fn compression(&self) -> Compression {
        Compression::Zstd
    }

    fn compress(&mut self, input: &[u8], output: &mut [u8]) -> Result<usize> {
        let size = match self.is_fast {
            true => encoder::compress::<true>(input, &mut self.tables, &mut self.splitter, output),
            false => {
                encoder::compress::<false>(input, &mut self.tables, &mut self.splitter, output)
            }
        };
        size.ok_or_else(|| too_small(encoder::max_len(input.len()), output.len()))
    }
}
