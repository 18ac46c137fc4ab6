//! Gathers the compressed bytes of a batch at the end of the window, and then decompresses them to its start.
//!
//! Snappy and Zstandard can refer to any earlier byte of a batch, so a window has to hold all of its content anyway.

use super::Decompress;
use super::window::Window;
use crate::wire::copy_exact;
use core::mem;

/// The state between two chunks.
#[derive(Clone, Copy, Debug)]
pub(super) struct Gathered {
    /// The number of compressed bytes, and of those that have not arrived.
    size: usize,
    missing: usize,
    /// The size of a window that is enough, once this one has turned out to be too small.
    pub(super) need: Option<u32>,
}

impl Gathered {
    pub(super) const fn new(size: usize) -> Self {
        Self { size, missing: size, need: None }
    }

    /// Takes all of `input`. Returns `None` if it is malformed, or the window is too small.
    pub(super) fn read(
        &mut self,
        input: &mut &[u8],
        window: &mut Window<'_>,
        codec: &mut impl Decompress,
    ) -> Option<()> {
        if input.is_empty() {
            return Some(());
        }
        window.overwrite(|bytes| {
            let (content, packed) =
                bytes.split_at_mut_checked(bytes.len().checked_sub(self.size)?)?;
            copy_exact(packed.get_mut(self.size - self.missing..)?.get_mut(..input.len())?, input);
            self.missing -= mem::take(input).len();
            if !self.is_complete() {
                return Some(0);
            }
            let len = codec.decompress(packed, content);
            let need = len.err().and_then(|error| error.needed());
            self.need =
                need.map(|need| need.saturating_add(self.size).try_into().unwrap_or(u32::MAX));
            len.ok()
        })
    }

    pub(super) const fn is_complete(&self) -> bool {
        self.missing == 0
    }
}
