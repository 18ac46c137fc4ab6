//! The frames that the reference implementation, which Java calls, can read as a stream.

use super::distances::Distances;
use super::frame::{Block, Frame};
use super::{Decompress, ZstdDecoder, malformed};
use crate::error::Result;

impl ZstdDecoder {
    /// Returns the largest window that a frame in `input` declares, up to the first malformed frame.
    pub(in crate::record) fn largest_window(input: &[u8]) -> u64 {
        frames(input).map(|frame| frame.window()).max().unwrap_or(0)
    }

    /// Decompresses all frames, and fails if one needs a larger window than it declares.
    pub(in crate::record::compression) fn decompress_strictly(
        &mut self,
        input: &[u8],
        output: &mut [u8],
    ) -> Result<usize> {
        let len = self.decompress(input, output)?;
        let is_right = frames(input).all(|frame| self.keeps_to_window(frame, len));
        if is_right { Ok(len) } else { Err(malformed(0)) }
    }

    /// Returns `true` if no block and no distance in a valid frame exceeds its window. Its content has at most `len` bytes.
    fn keeps_to_window(&mut self, mut frame: Frame<'_>, len: usize) -> bool {
        let window = usize::try_from(frame.window()).unwrap_or(usize::MAX);
        let mut distances = Distances::INITIAL;
        self.decoder.reset();
        loop {
            let need = match frame.next_block() {
                Some(Block::Stored(bytes)) => bytes.len(),
                Some(Block::Repeated(_, count)) => count,
                // The window usually holds all content, which spares a second pass through the sequences.
                Some(Block::Compressed(block)) if len <= window => block.len(),
                Some(Block::Compressed(block)) => {
                    let need = self.decoder.window_for(block, &mut distances);
                    need.unwrap_or(usize::MAX).max(block.len())
                }
                Some(Block::End) | None => return true,
            };
            if need > window {
                return false;
            }
        }
    }
}

/// Returns the frames in `input`, up to the first malformed one.
fn frames(mut input: &[u8]) -> impl Iterator<Item = Frame<'_>> {
    core::iter::from_fn(move || {
        let frame = Frame::open(input)?;
        input = frame.skip().unwrap_or_default();
        Some(frame)
    })
}
