//! Hands out the parts of the caller's memory.

use crate::code::{KAFKA_EDGE_ERROR_MEMORY, Result};
use core::mem::{self, MaybeUninit};
use core::{ptr, slice};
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

    /// Returns `len` copies of `value`.
    pub(crate) fn repeat<T: Copy>(&mut self, len: usize, value: T) -> Result<&'static mut [T]> {
        Some(self.fill(len, value))
            .filter(|values| values.len() == len)
            .ok_or(KAFKA_EDGE_ERROR_MEMORY)
    }

    pub(crate) fn copy(&mut self, bytes: &[u8]) -> Result<&'static [u8]> {
        let copy = self.repeat(bytes.len(), 0)?;
        copy.iter_mut().zip(bytes).for_each(|(to, from)| *to = *from);
        Ok(copy)
    }

    pub(crate) fn copy_text(&mut self, text: &str) -> Result<&'static str> {
        let copy = self.copy(text.as_bytes())?;
        // SAFETY: The bytes are those of a `str`.
        Ok(unsafe { str::from_utf8_unchecked(copy) })
    }

    /// Returns room for `len` values. If they do not fit, returns room for none, and empties the block.
    fn take<T>(&mut self, len: usize) -> &'static mut [MaybeUninit<T>] {
        let (start, len) = self.take_array(len, size_of::<T>(), align_of::<T>());
        // SAFETY: There are the size and alignment of `len` values, and the block has given them up.
        unsafe { slice::from_raw_parts_mut(start.cast(), len) }
    }

    // All types share this code.
    #[inline(never)]
    fn take_array(
        &mut self,
        len: usize,
        size: usize,
        align: usize,
    ) -> (*mut MaybeUninit<u8>, usize) {
        let padding = self.0.as_ptr().addr().wrapping_neg() & (align - 1);
        let aligned = mem::take(&mut self.0).get_mut(padding..);
        match aligned.and_then(|bytes| bytes.split_at_mut_checked(len.checked_mul(size)?)) {
            Some((taken, rest)) => {
                self.0 = rest;
                (taken.as_mut_ptr(), len)
            }
            None => (ptr::without_provenance_mut(align), 0),
        }
    }
}

impl Arena<'static> for Block {
    fn reserve<T>(&mut self) -> Option<&'static mut MaybeUninit<T>> {
        self.take(1).first_mut()
    }

    fn fill<T: Copy>(&mut self, len: usize, value: T) -> &'static mut [T] {
        let values = self.take(len);
        values.fill(MaybeUninit::new(value));
        // SAFETY: All values have just been initialized.
        unsafe { slice::from_raw_parts_mut(values.as_mut_ptr().cast(), values.len()) }
    }

    fn rest(&mut self) -> Option<&'static mut [u8]> {
        (self.0.len() >= MIN_BUFFERS).then(|| self.fill(self.0.len(), 0))
    }
}
