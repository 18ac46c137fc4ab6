//! The frames that Kafka's Java client can read.

use super::{Block, Decompress, Frame, INDEPENDENT, Lz4, block, malformed};
use crate::error::Result;

impl Lz4 {
    /// Returns `true` if the header of the frame in `input` lets blocks refer to earlier ones.
    pub(in crate::record) fn has_linked_blocks(input: &[u8]) -> bool {
        Self::STANDARD.open(input).is_some_and(|frame| frame.flags & INDEPENDENT == 0)
    }

    /// Decompresses a frame, and fails if Java would stop at one of its blocks.
    pub(in crate::record::compression) fn decompress_strictly(
        input: &[u8],
        output: &mut [u8],
    ) -> Result<usize> {
        let mut codec = Self::STANDARD;
        let len = codec.decompress(input, output)?;
        if codec.open(input).is_some_and(is_read_by_java) { Ok(len) } else { Err(malformed(0)) }
    }
}

/// Returns `true` if Java reads all content of a frame, which this crate has decompressed.
fn is_read_by_java(mut frame: Frame<'_>) -> bool {
    loop {
        match frame.next_block() {
            // In a valid frame, `None` is the end mark `00 00 00 80`, which lacks the checksum that a block would have.
            Some(Block::End) | None => return true,
            // Java takes an empty stored block for the end.
            Some(Block::Stored([])) => return !frame.has_end() || frame.content_len() == 0,
            Some(Block::Stored(_)) => {}
            Some(Block::Compressed(bytes)) => {
                if bytes.len() > frame.max_block || !has_margins(bytes, frame.max_block) {
                    return false;
                }
            }
        }
    }
}

/// Returns `true` if a block has content, and the margins that the reference implementation needs to copy whole words. `room`
/// is the size of Java's buffer for the decompressed block.
fn has_margins(mut bytes: &[u8], room: usize) -> bool {
    /// The number of literals that have to follow the last match.
    const LAST_LITERALS: usize = 5;
    /// The minimum distance from the start of a match to the end of the buffer.
    const MATCH_MARGIN: usize = 12;

    let mut len = 0usize;
    while let Some((literals, length, rest)) = block::split_sequence(bytes) {
        if length == 0 {
            return literals >= if len == 0 { 1 } else { LAST_LITERALS };
        } else if len + literals + MATCH_MARGIN > room {
            return false;
        }
        len += literals + length;
        bytes = rest;
    }
    false
}
