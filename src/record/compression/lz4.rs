//! The LZ4 frame format.

// `pieces` decompresses frames that arrive in chunks, and `strict` has the checks for servers.

mod pieces;
mod strict;

pub(super) use pieces::Pieces;

use super::{Compress, Decompress, lz4_block as block, malformed};
use crate::error::Result;
use crate::record::Compression;
use crate::record::builder::too_small;
use crate::wire::copy_exact;
use twox_hash::xxhash32::Hasher as XxHash32;

/// The LZ4 codec.
///
/// Writes the same kind of frames as Kafka's own clients, and reads all frames that need no
/// dictionary. Compressing puts a hash table of 8 KB on the stack, or of 4 KB on microcontrollers and in kernels.
///
/// Like Kafka's Java client, it reads one frame and ignores the rest of the input, even if that is another frame. A frame
/// that lacks the standard end mark can end with `00 00 00 80`.
#[derive(Clone, Copy, Debug, Default)]
pub struct Lz4 {
    magic_0: bool,
}

impl Lz4 {
    /// Reads and writes standard frames.
    pub const STANDARD: Self = Self { magic_0: false };
    /// Writes frames as Kafka does in messages of magic 0. Reads these and standard frames.
    ///
    /// In messages of magic 0, the checksum of the frame header also covers the magic bytes of the
    /// frame, against the LZ4 specification (KAFKA-3160).
    pub const MAGIC_0: Self = Self { magic_0: true };

    fn header_checksum(self, frame: &[u8]) -> u8 {
        let from = if self.magic_0 { 0 } else { MAGIC.len() };
        (XxHash32::oneshot(0, frame.get(from..).unwrap_or_default()) >> 8) as u8
    }
}

const MAGIC: [u8; 4] = 0x184d_2204u32.to_le_bytes();
/// Magic bytes, flags and block size.
const FRONT_LEN: usize = MAGIC.len() + 2;

const VERSION: u8 = 0b0100_0000;
const VERSION_MASK: u8 = 0b1100_0000;
const INDEPENDENT: u8 = 1 << 5;
const BLOCK_CHECKSUMS: u8 = 1 << 4;
const CONTENT_SIZE: u8 = 1 << 3;
const CONTENT_CHECKSUM: u8 = 1 << 2;
const RESERVED: u8 = 1 << 1;
const DICTIONARY: u8 = 1;
/// The highest bit of a block size, which is set if the block is not compressed.
const STORED: u32 = 1 << 31;
/// The maximum decompressed size of the blocks that Kafka writes, and the code for this size.
const BLOCK: usize = 64 * 1024;
const BLOCK_CODE: u8 = 4 << 4;
/// The number of bytes in a block size, and in a checksum.
const WORD: usize = 4;

/// A frame whose header has been read. `rest` starts with the next block.
#[derive(Clone, Copy)]
struct Frame<'a> {
    flags: u8,
    max_block: usize,
    /// The block size that ends the frame.
    end_mark: u32,
    rest: &'a [u8],
}

enum Block<'a> {
    Stored(&'a [u8]),
    Compressed(&'a [u8]),
    End,
}

impl Lz4 {
    /// Reads the header of a frame. Returns `None` if it is invalid, or if the frame needs a
    /// dictionary.
    fn open<'a>(self, input: &'a [u8]) -> Option<Frame<'a>> {
        let (front, rest) = input.split_first_chunk::<FRONT_LEN>()?;
        let [magic @ .., flags, block] = front;
        let right = *magic == MAGIC
            && flags & VERSION_MASK == VERSION
            && flags & (RESERVED | DICTIONARY) == 0
            && block & 0x8f == 0;
        // The codes stand for 64 KB, 256 KB, 1 MB and 4 MB.
        let code = u32::from(block >> 4).checked_sub(4).filter(|_| right)?;
        let max_block = BLOCK << (2 * code);
        let size_len = if flags & CONTENT_SIZE == 0 { 0 } else { size_of::<u64>() };
        let (checksum, rest) = rest.get(size_len..)?.split_first()?;
        let header = input.get(..FRONT_LEN + size_len)?;
        // In magic 0, Java accepts any header checksum. This codec accepts only the correct one and
        // the wrong one that Kafka writes (KAFKA-3160), since no others are known.
        let checksums = [Self::STANDARD, Self::MAGIC_0].map(|codec| codec.header_checksum(header));
        let [right, wrong] = checksums;
        if *checksum != right && !(self.magic_0 && *checksum == wrong) {
            return None;
        }
        Some(Frame { flags: *flags, max_block, end_mark: 0, rest })
    }
}

impl<'a> Frame<'a> {
    /// Splits off a block. Returns `None` if it is incomplete, or if its checksum does not match.
    fn next_block(&mut self) -> Option<Block<'a>> {
        let size = self.next_word()?;
        if size == self.end_mark {
            return Some(Block::End);
        }
        let (block, rest) = self.rest.split_at_checked((size & !STORED) as usize)?;
        self.rest = rest;
        if self.flags & BLOCK_CHECKSUMS != 0 && self.next_word()? != XxHash32::oneshot(0, block) {
            return None;
        }
        Some(if size & STORED != 0 { Block::Stored(block) } else { Block::Compressed(block) })
    }

    /// Splits off a little-endian number.
    fn next_word(&mut self) -> Option<u32> {
        let (word, rest) = self.rest.split_first_chunk()?;
        self.rest = rest;
        Some(u32::from_le_bytes(*word))
    }

    /// Returns `true` if the remaining blocks lead to the end mark.
    fn has_end(mut self) -> bool {
        loop {
            match self.next_block() {
                Some(Block::End) => return true,
                Some(_) => {}
                None => return false,
            }
        }
    }

    /// Returns the decompressed size of the remaining blocks.
    fn content_len(mut self) -> usize {
        let mut len = 0usize;
        loop {
            len = len.saturating_add(match self.next_block() {
                Some(Block::Stored(block)) => block.len(),
                Some(Block::Compressed(block)) => block::content_len(block),
                Some(Block::End) | None => return len,
            });
        }
    }
}

impl Decompress for Lz4 {
    fn decompress(&mut self, input: &[u8], output: &mut [u8]) -> Result<usize> {
        let Some(mut frame) = self.open(input) else { return Err(malformed(0)) };
        // In the specification, an empty stored block can be anywhere in a frame. Java takes it for the end.
        if !frame.has_end() {
            frame.end_mark = STORED;
        }
        let (room, mut written) = (output.len(), 0usize);
        loop {
            let from_here = frame;
            let at = input.len() - frame.rest.len();
            let block = frame.next_block().ok_or_else(|| malformed(at))?;
            let limit = room.min(written.saturating_add(frame.max_block));
            let out = output.get_mut(..limit).unwrap_or_default();
            let end = match block {
                Block::End => break,
                Block::Stored(block) => out
                    .get_mut(written..)
                    .and_then(|out| out.get_mut(..block.len()))
                    .map(|out| copy_exact(out, block))
                    .map(|()| written + block.len()),
                // Matches can refer to earlier blocks.
                Block::Compressed(block) if frame.flags & INDEPENDENT == 0 => {
                    block::decompress(block, out, written)
                }
                Block::Compressed(block) => {
                    let out = out.get_mut(written..).unwrap_or_default();
                    block::decompress(block, out, 0).map(|size| written + size)
                }
            };
            written = end.ok_or_else(|| {
                let need = written.saturating_add(from_here.content_len());
                if need > room { too_small(need, room) } else { malformed(at) }
            })?;
        }
        let at = input.len() - frame.rest.len();
        let content = output.get(..written).unwrap_or_default();
        if frame.flags & CONTENT_CHECKSUM != 0
            && frame.next_word() != Some(XxHash32::oneshot(0, content))
        {
            return Err(malformed(at));
        }
        Ok(written)
    }
}

impl Compress for Lz4 {
    fn compression(&self) -> Compression {
        Compression::Lz4
    }

    fn compress(&mut self, input: &[u8], output: &mut [u8]) -> Result<usize> {
        let room = output.len();
        let enough = || {
            let blocks = input.len().div_ceil(BLOCK);
            too_small(FRONT_LEN + 1 + input.len() + (blocks + 1) * WORD, room)
        };
        let (front, out) =
            output.split_first_chunk_mut::<{ FRONT_LEN + 1 }>().ok_or_else(enough)?;
        let [m0, m1, m2, m3] = MAGIC;
        let header: [u8; FRONT_LEN] = [m0, m1, m2, m3, VERSION | INDEPENDENT, BLOCK_CODE];
        let checksum = self.header_checksum(&header);
        let [m0, m1, m2, m3, flags, block] = header;
        *front = [m0, m1, m2, m3, flags, block, checksum];
        let mut out = out;
        for block in input.chunks(BLOCK) {
            let (size, after) = out.split_first_chunk_mut().ok_or_else(enough)?;
            // Stores the block unless compressing makes it shorter.
            let limit = after.len().min(block.len() - 1);
            let compressed = after.get_mut(..limit).and_then(|out| block::compress(block, out));
            let length = compressed.unwrap_or(block.len());
            let stored = if compressed.is_none() { STORED } else { 0 };
            *size = (length as u32 | stored).to_le_bytes();
            let (data, after) = after.split_at_mut_checked(length).ok_or_else(enough)?;
            if compressed.is_none() {
                copy_exact(data, block);
            }
            out = after;
        }
        let (end, out) = out.split_first_chunk_mut::<WORD>().ok_or_else(enough)?;
        *end = [0; WORD];
        Ok(room - out.len())
    }
}
