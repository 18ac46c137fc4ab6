//! Executes sequences: copies their literals and matches to the output (RFC 8878, 3.1.1.4).

use super::super::copy;
use crate::wire::copy_down;

/// The output of a frame, up to the maximum end of the current block.
///
/// The literals of the block wait at its end, so they need no buffer of their own. All of them become content. So
/// if the block fits, the content never reaches a literal that is still needed.
pub(super) struct Output<'a> {
    bytes: &'a mut [u8],
    /// The end of the content.
    at: usize,
    /// The start of the remaining literals.
    literals: usize,
}

impl<'a> Output<'a> {
    /// Reserves `count` bytes for the literals of a block that begins at `start`. Returns `None` if they do not fit.
    pub(super) fn new(bytes: &'a mut [u8], start: usize, count: usize) -> Option<Self> {
        let literals = bytes.len().checked_sub(count)?;
        (start <= literals).then_some(Self { bytes, at: start, literals })
    }

    /// Returns the bytes that are reserved for literals.
    pub(super) fn literals(&mut self) -> Option<&mut [u8]> {
        self.bytes.get_mut(self.literals..)
    }

    /// Appends `count` literals and a match. Returns `None` if either does not exist or fit.
    #[inline(always)]
    pub(super) fn append(&mut self, count: usize, length: usize, distance: usize) -> Option<()> {
        self.append_literals(count)?;
        copy::repeat(self.bytes.get_mut(..self.literals)?, self.at, length, distance)?;
        self.at += length;
        Some(())
    }

    /// Appends the remaining literals, and returns the end of the content.
    pub(super) fn finish(mut self) -> Option<usize> {
        self.append_literals(self.bytes.len() - self.literals)?;
        Some(self.at)
    }

    #[inline(always)]
    fn append_literals(&mut self, count: usize) -> Option<()> {
        let (content, literals) = self.bytes.split_at_mut_checked(self.literals)?;
        if copy::literals(literals, content, self.at, count).is_none() {
            // The literals overlap their destination, or there are too few.
            move_down(self.bytes.get_mut(self.at..self.literals + count)?, self.literals - self.at);
        }
        self.at += count;
        self.literals += count;
        Some(())
    }
}

/// Moves the bytes after the first `gap` to the start.
#[cold]
fn move_down(bytes: &mut [u8], gap: usize) {
    // `copy_within` would add 700 bytes of flash to small code.
    if shortcut!((gap <= bytes.len()).then(|| bytes.copy_within(gap.., 0))).is_none() {
        copy_down(bytes, gap);
    }
}
