//! Hands out the parts of the caller's memory.

use crate::code::{KAFKA_EDGE_ERROR_MEMORY, Result};
use core::mem::{self, MaybeUninit};
use core::slice;
use kafka_edge::binding::Arena;

/// The smallest size of the buffers for requests, strings and records together.
const MIN_BUFFERS: usize = 2_048;

/// The part of the caller's memory that is not in use yet.
pub(crate) struct Block(pub(crate) &'static mut [MaybeUninit<u8>]);

impl Block {
    /// Moves a value into the block. It is never dropped.
    pub(crate) fn put<T>(&mut self, value: T) -> Result<&'static mut T> {
        Ok(self.reserve().ok_or(KAFKA_EDGE_ERROR_MEMORY)?.write(value))
    }

    pub(crate) fn copy(&mut self, bytes: &[u8]) -> Result<&'static [u8]> {
        let copy = self.fill(bytes.len(), 0).ok_or(KAFKA_EDGE_ERROR_MEMORY)?;
        copy.iter_mut().zip(bytes).for_each(|(to, from)| *to = *from);
        Ok(copy)
    }

    pub(crate) fn copy_text(&mut self, text: &str) -> Result<&'static str> {
        let copy = self.copy(text.as_bytes())?;
        // SAFETY: The bytes are those of a `str`.
        Ok(unsafe { str::from_utf8_unchecked(copy) })
    }

    fn take<T>(&mut self, len: usize) -> Option<&'static mut [MaybeUninit<T>]> {
        let bytes = self.take_bytes(size_of::<T>().checked_mul(len)?, align_of::<T>())?;
        // SAFETY: The bytes have the size and alignment of `len` values, and the block has given them up.
        Some(unsafe { slice::from_raw_parts_mut(bytes.as_mut_ptr().cast(), len) })
    }

    // All types share this code.
    #[inline(never)]
    fn take_bytes(&mut self, len: usize, align: usize) -> Option<&'static mut [MaybeUninit<u8>]> {
        let padding = self.0.as_ptr().addr().wrapping_neg() & (align - 1);
        let (taken, rest) = mem::take(&mut self.0).get_mut(padding..)?.split_at_mut_checked(len)?;
        self.0 = rest;
        Some(taken)
    }
}

impl Arena<'static> for Block {
    fn reserve<T>(&mut self) -> Option<&'static mut MaybeUninit<T>> {
        self.take(1)?.first_mut()
    }

    fn fill<T: Copy>(&mut self, len: usize, value: T) -> Option<&'static mut [T]> {
        let values = self.take(len)?;
        values.fill(MaybeUninit::new(value));
        // SAFETY: All values have just been initialized.
        Some(unsafe { slice::from_raw_parts_mut(values.as_mut_ptr().cast(), len) })
    }

    fn rest(&mut self) -> Option<&'static mut [u8]> {
        self.fill(self.0.len().max(MIN_BUFFERS), 0)
    }
}
