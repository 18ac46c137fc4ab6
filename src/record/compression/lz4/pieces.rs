//! Decompresses LZ4 frames that arrive in chunks.
//!
//! The checksums of blocks and of the content are not compared. Kafka's clients do not write them, since the checksum of
//! the batch covers the same bytes.

use super::{
    BLOCK_CHECKSUMS, CONTENT_CHECKSUM, CONTENT_SIZE, FRONT_LEN, INDEPENDENT, Lz4, STORED, WORD,
};
use crate::record::compression::lz4_block::{self, LONG, MIN_MATCH};
use crate::record::compression::window::Window;
use crate::tuning::UNPACKS_AT_ONCE;

/// The state between two chunks.
pub(in crate::record::compression) struct Pieces {
    part: Part,
    /// The first bytes of the part, of which `filled` have been read.
    front: [u8; MAX_HEADER_LEN],
    filled: usize,
    flags: u8,
    max_block: usize,
    /// The number of compressed bytes that are left of the block.
    block: usize,
    /// The number of bytes that the block can still decompress to.
    content: usize,
    /// The number of bytes that are left of the literals or of the match.
    length: usize,
    /// The length of the match after the literals, as far as it is in the token.
    match_length: usize,
    distance: usize,
}

const MAX_HEADER_LEN: usize = FRONT_LEN + size_of::<u64>() + 1;

/// The part of a frame to read next.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Part {
    Header,
    BlockSize,
    Token,
    /// A byte that is added to the number of literals.
    MoreLiterals,
    Literals,
    Distance,
    /// A byte that is added to the length of the match.
    MoreMatch,
    Match,
    /// Nothing. A stored block has been empty, which Java takes for the end of the frame and the specification does not.
    EmptyBlock,
    BlockChecksum,
    ContentChecksum,
    /// The rest of the input, which is ignored.
    End,
}

impl Pieces {
    /// The size of a window that is enough for any content.
    pub(in crate::record::compression) const WINDOW: u32 = 1 << 16;

    /// Returns a decoder that expects the first byte of a frame.
    pub(in crate::record::compression) fn new() -> Self {
        Self {
            part: Part::Header,
            front: [0; MAX_HEADER_LEN],
            filled: 0,
            flags: 0,
            max_block: 0,
            block: 0,
            content: 0,
            length: 0,
            match_length: 0,
            distance: 0,
        }
    }

    /// Returns `true` if the input can end here.
    pub(in crate::record::compression) fn is_complete(&self) -> bool {
        self.part == Part::End
    }

    /// Decompresses a part of `input` to the window, all bytes of which have been read. Returns `None` if the input is
    /// malformed, or the window is too small. An empty stored block ends the frame unless `lacks_content` is `true`.
    pub(in crate::record::compression) fn read(
        &mut self,
        input: &mut &[u8],
        window: &mut Window<'_>,
        lacks_content: bool,
    ) -> Option<()> {
        loop {
            if UNPACKS_AT_ONCE && let Some((block, rest)) = self.split_block(input) {
                // The block needs none of the earlier content, so it can have the whole window once that has been read.
                if window.has_unread() {
                    return Some(());
                }
                if self.decompress_block(block, window).is_some() {
                    *input = rest;
                }
            }
            if self.part == Part::Token {
                self.short_sequences(input, window)?;
            }
            let (before, is_in_block) = (input.len(), self.block > 0);
            let can_continue = self.step(input, window, lacks_content)?;
            if is_in_block {
                self.block = self.block.checked_sub(before - input.len())?;
            }
            if !can_continue {
                return Some(());
            }
        }
    }

    /// Splits off the block that begins here, if it is compressed, refers to no other block, and is complete in `input`.
    fn split_block<'i>(&self, input: &'i [u8]) -> Option<(&'i [u8], &'i [u8])> {
        let is_start = self.part == Part::Token && self.content == self.max_block;
        input.split_at_checked(self.block).filter(|_| is_start && self.flags & INDEPENDENT != 0)
    }

    /// Fast path: decompresses a block at once. Returns `None` without reading if it is malformed, or larger than the window.
    fn decompress_block(&mut self, block: &[u8], window: &mut Window<'_>) -> Option<()> {
        let most = self.max_block.min(window.size());
        window.overwrite(|bytes| lz4_block::decompress(block, bytes.get_mut(..most)?, 0))?;
        self.block = 0;
        self.length = 0;
        self.part = Part::Literals;
        Some(())
    }

    /// Fast path: reads sequences while they are complete in `input`, fit, and have both lengths in their token.
    // Most sequences are like that, and would take six steps each, so the small variant has it too.
    fn short_sequences(&mut self, input: &mut &[u8], window: &mut Window<'_>) -> Option<()> {
        while let [token, literals @ ..] = *input
            && let literals_len @ ..LONG = usize::from(token / 16)
            && let match_length @ ..LONG = usize::from(token % 16)
            && let Some([low, high, rest @ ..]) = literals.get(literals_len..)
            && let Some(block) = self.block.checked_sub(input.len() - rest.len())
            && let len = literals_len + MIN_MATCH + match_length
            && len <= window.room().min(self.content)
        {
            *input = rest;
            self.block = block;
            self.content -= len;
            window.append(literals, literals_len);
            window.repeat(MIN_MATCH + match_length, u16::from_le_bytes([*low, *high]).into())?;
        }
        Some(())
    }

    /// Reads a part of the frame. Returns `false` if that needs more input or more room.
    fn step(
        &mut self,
        input: &mut &[u8],
        window: &mut Window<'_>,
        lacks_content: bool,
    ) -> Option<bool> {
        match self.part {
            Part::Literals if self.length > self.block => return None,
            Part::Literals if self.length > 0 => {
                let len = self.length.min(window.room()).min(input.len());
                window.append(input, len);
                *input = input.get(len..)?;
                self.length -= len;
                return Some(len > 0);
            }
            Part::Literals => {
                // The last sequence of a block has only literals.
                self.part = match self.block {
                    0 if self.flags & BLOCK_CHECKSUMS != 0 => Part::BlockChecksum,
                    0 => Part::BlockSize,
                    _ => Part::Distance,
                };
                return Some(true);
            }
            Part::Match if self.length > 0 => {
                let len = self.length.min(window.room());
                window.repeat(len, self.distance)?;
                self.length -= len;
                return Some(len > 0);
            }
            Part::Match => {
                self.part = Part::Token;
                return Some(true);
            }
            Part::Token | Part::MoreLiterals | Part::Distance | Part::MoreMatch
                if self.block == 0 =>
            {
                return None;
            }
            // The caller knows whether it lacks content only once it has read the window.
            Part::EmptyBlock if window.has_unread() => return Some(false),
            Part::EmptyBlock => {
                self.part = if lacks_content { Part::Literals } else { self.after_end_mark() };
                return Some(true);
            }
            Part::End => {
                *input = &[];
                return Some(false);
            }
            _ => {}
        }
        let Some((byte, rest)) = input.split_first() else { return Some(false) };
        *input = rest;
        self.push(*byte, window)?;
        Some(true)
    }

    /// Reads a byte that is neither a literal nor a part of a block that is not compressed.
    fn push(&mut self, byte: u8, window: &mut Window<'_>) -> Option<()> {
        let more = usize::from(byte);
        *self.front.get_mut(self.filled)? = byte;
        self.filled += 1;
        let number = u32::from_le_bytes(*self.front.first_chunk()?);
        let has_number = self.filled == WORD;
        let next = match self.part {
            Part::Token => {
                self.match_length = more % 16;
                self.length = more / 16;
                if self.length == LONG { Part::MoreLiterals } else { self.begin(Part::Literals)? }
            }
            Part::MoreLiterals | Part::MoreMatch => {
                self.length += more;
                match self.part {
                    part if more == 255 && self.length <= self.content => part,
                    Part::MoreLiterals => self.begin(Part::Literals)?,
                    _ => self.begin(Part::Match)?,
                }
            }
            Part::Distance if self.filled < size_of::<u16>() => return Some(()),
            Part::Distance => {
                self.distance = (number & 0xffff) as usize;
                self.length = MIN_MATCH + self.match_length;
                if self.match_length == LONG { Part::MoreMatch } else { self.begin(Part::Match)? }
            }
            Part::Header => {
                let [.., flags, _] = *self.front.first_chunk::<FRONT_LEN>()?;
                let size_len = if flags & CONTENT_SIZE == 0 { 0 } else { size_of::<u64>() };
                if self.filled <= FRONT_LEN + size_len {
                    return Some(());
                }
                let frame = Lz4::STANDARD.open(self.front.get(..self.filled)?)?;
                (self.flags, self.max_block) = (frame.flags, frame.max_block);
                Part::BlockSize
            }
            _ if !has_number => return Some(()),
            Part::BlockSize if number == 0 => self.after_end_mark(),
            Part::BlockSize => {
                (self.block, self.content) = ((number & !STORED) as usize, self.max_block);
                if self.flags & INDEPENDENT != 0 {
                    window.forget();
                }
                self.length = self.block;
                match number {
                    ..STORED => Part::Token,
                    STORED => Part::EmptyBlock,
                    _ => self.begin(Part::Literals)?,
                }
            }
            Part::BlockChecksum => Part::BlockSize,
            Part::ContentChecksum | Part::Literals | Part::Match | Part::EmptyBlock | Part::End => {
                Part::End
            }
        };
        (self.part, self.filled) = (next, 0);
        Some(())
    }

    /// Returns the part that follows the end mark.
    fn after_end_mark(&self) -> Part {
        if self.flags & CONTENT_CHECKSUM != 0 { Part::ContentChecksum } else { Part::End }
    }

    /// Returns `part`, unless the block must not contain as many bytes.
    fn begin(&mut self, part: Part) -> Option<Part> {
        self.content = self.content.checked_sub(self.length)?;
        Some(part)
    }
}
