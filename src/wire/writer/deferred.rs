//! Writes values whose length or count is known only afterwards.

use super::Writer;
use crate::error::{ErrorKind, Result};
use crate::schema::FieldId;
use crate::wire::{Context, Extent, move_within, varint};
use core::mem;

impl Writer<'_> {
    /// Calls `write` to write the content of an array, bytes or records, and puts the count or length that it
    /// returns before that content.
    #[inline(always)]
    pub(crate) fn deferred(
        &mut self,
        extent: Extent,
        cx: Context,
        field: FieldId,
        write: impl FnOnce(&mut Writer<'_>) -> usize,
    ) {
        // Leaves room for the shortest form of the length.
        let mut content = Writer { rest: &mut *self.rest, room: self.room };
        if cx.is_flexible() {
            content.number([0]);
        } else {
            content.number([0; 4]);
        }
        let length = write(&mut content);
        let left = content.rest.len();
        if length > extent.limit() as usize {
            self.content_too_long(length, field);
        }
        if cx.is_flexible() {
            self.end_compact(length, left);
        } else {
            self.end_classic(length, left);
        }
    }

    tuned! {
        /// Keeps an error located at the length, or at the end of the buffer if the length is beyond it.
        fn content_too_long(&self, length: usize, field: FieldId) {
            // `position` already includes the part of the content that did not fit.
            let position = self.room.len - self.rest.len();
            self.room.fail(position, ErrorKind::TooLong { length: length as u32 }, field);
        }
    }

    tuned! {
        /// Sets the length at the current position, and moves on to the last `left` bytes of the buffer.
        fn end_classic(&mut self, length: usize, left: usize) {
            if let Some(out) = self.rest.first_chunk_mut() {
                *out = (length as i32).to_be_bytes();
            }
            self.leave(left);
        }
    }

    tuned! {
        /// Like [`end_classic`](Self::end_classic), but moves the content if the length takes more than one byte.
        fn end_compact(&mut self, length: usize, left: usize) {
            if length < 0x7f {
                if let Some(out) = self.rest.first_mut() {
                    *out = length as u8 + 1;
                }
                return self.leave(left);
            }
            let value = u64::from(length as u32) + 1;
            let (size, end) = (varint::len(value), self.rest.len() - left);
            move_within(self.rest, 1..end, size);
            varint::put(self.rest, value);
            self.leave(left);
            self.skip(size - 1);
        }
    }

    /// Moves on to the last `left` bytes of the buffer.
    #[inline(always)]
    fn leave(&mut self, left: usize) {
        let rest = mem::take(&mut self.rest);
        let written = rest.len() - left;
        self.rest = rest.get_mut(written..).unwrap_or_default();
    }

    /// Lets `fill` write to the rest of the buffer. Returns the number of bytes that it has written, or needs.
    #[inline(always)]
    pub(crate) fn fill(
        &mut self,
        field: FieldId,
        fill: impl FnOnce(&mut [u8]) -> Result<usize>,
    ) -> usize {
        let len = match fill(self.rest).map_err(|error| error.kind) {
            Ok(len) => len,
            Err(ErrorKind::BufferTooSmall { need }) if need as usize > self.rest.len() => {
                need as usize
            }
            Err(kind) => {
                self.fail(kind, field);
                0
            }
        };
        self.skip(len);
        len
    }

    tuned! {
        /// Moves past `len` bytes that have been written in place, or that do not fit.
        pub(super) fn skip(&mut self, len: usize) {
            self.take(len);
        }
    }
}
