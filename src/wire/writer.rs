//! Writes values to the caller's buffer.
//!
//! `byteorder` reads the crate's numbers, but its write functions can link a panic, so `to_be_bytes` writes them.

// `deferred` writes values whose length or count is known only afterwards, and `gaps` leaves values out.

mod deferred;
mod gaps;

pub(crate) use gaps::Place;

use super::{Context, Extent, Mode, VersionSet, copy_exact, copy_short, varint};
use crate::error::{Error, ErrorKind, Result};
use crate::linear_time;
use crate::schema::FieldId;
use core::cell::Cell;
use core::mem;

/// The size of a buffer, and the errors of writing to it.
pub struct WriteStatus<'g> {
    len: usize,
    /// The number of bytes that did not fit.
    missing: Cell<usize>,
    fault: Cell<Option<Error>>,
    /// `None` if the message cannot have gaps.
    gaps: Option<&'g gaps::Gaps<'g>>,
}

impl WriteStatus<'_> {
    /// Creates the status of a buffer to which nothing has been written.
    pub const fn of(buffer: &[u8]) -> Self {
        Self { len: buffer.len(), missing: Cell::new(0), fault: Cell::new(None), gaps: None }
    }

    /// Keeps the error, unless an earlier error has been kept.
    #[cold]
    #[inline(never)]
    fn fail(&self, position: usize, kind: ErrorKind, field: FieldId) {
        if self.fault.get().is_none() {
            self.fault.set(Some(Error { kind, offset: position as u32, field }));
        }
    }

    #[cold]
    #[inline(never)]
    fn lacks(&self, n: usize) {
        self.missing.set(self.missing.get().saturating_add(n));
    }
}

/// Writes values to a buffer, and counts the bytes that do not fit.
///
/// No call returns a `Result`. Instead, the writer keeps the first error, and `finish` returns it.
pub struct Writer<'b> {
    rest: &'b mut [u8],
    // A reference, so that the writer fits into registers.
    room: &'b WriteStatus<'b>,
}

impl<'b> Writer<'b> {
    /// Creates a writer that begins at the start of `buffer`. `room` is the [status](WriteStatus::of) of
    /// this buffer.
    pub const fn new(buffer: &'b mut [u8], room: &'b WriteStatus<'b>) -> Self {
        Self { rest: buffer, room }
    }

    /// Returns the number of bytes written so far, including those that did not fit.
    pub const fn position(&self) -> usize {
        // Overflows only after a length that is an error anyway.
        (self.room.len - self.rest.len()).wrapping_add(self.room.missing.get())
    }

    tuned! {
        /// Returns the number of bytes written.
        ///
        /// # Errors
        /// The first error that the writer has kept, or [`ErrorKind::BufferTooSmall`] if the buffer is too
        /// small.
        pub(crate) fn finish(self) -> Result<usize> {
            let position = self.position();
            if let Some(error) = self.room.fault.get() {
                return Err(error);
            }
            if self.room.missing.get() != 0 {
                let kind = ErrorKind::BufferTooSmall { need: position as u32 };
                return Err(Error::new(kind, self.room.len as u32));
            }
            Ok(position)
        }
    }

    /// Keeps an error located at the current position, unless an earlier error has been kept.
    #[inline(always)]
    pub(crate) fn fail(&self, kind: ErrorKind, field: FieldId) {
        self.room.fail(self.position(), kind, field);
    }

    tuned! {
        fn too_long(&self, length: usize, field: FieldId) {
            self.fail(ErrorKind::TooLong { length: length as u32 }, field);
        }
    }

    /// Moves the writer out of `self`, which is empty until the caller stores the writer back. The compiler
    /// can keep the moved writer in registers.
    #[inline(always)]
    pub(crate) fn lift(&mut self) -> Self {
        Self { rest: mem::take(&mut self.rest), room: self.room }
    }

    /// Moves the writer out of `self`, runs `write` on it, and stores it back. Passing `&mut self` to a
    /// function that is not inlined would force the writer onto the stack.
    #[inline(always)]
    pub(crate) fn apart<R>(&mut self, write: impl FnOnce(&mut Self) -> R) -> R {
        let Some(mut copy) = shortcut!(Some(self.lift())) else { return write(self) };
        let value = write(&mut copy);
        *self = copy;
        value
    }

    /// Like [`number`](Self::number), but links no function for each size. This is smaller for few callers.
    #[inline(always)]
    pub(crate) fn fixed<const N: usize>(&mut self, bytes: [u8; N]) {
        self.put(&bytes);
    }

    tuned! {
        /// Writes the bytes of a number. They are passed in registers, which makes calls shorter than those of
        /// [`put`](Self::put).
        pub(crate) fn number<const N: usize>(&mut self, bytes: [u8; N]) {
            if self.prefixed(bytes, 0).is_none() {
                self.skip(N);
            }
        }
    }

    /// Returns the next `n` bytes of the buffer for the caller to fill, or an empty slice if they do not
    /// fit.
    #[inline(always)]
    pub(crate) fn run(&mut self, n: usize) -> &'b mut [u8] {
        linear_time::add_steps(n);
        let rest = mem::take(&mut self.rest);
        let len = rest.len();
        match rest.split_at_mut_checked(n) {
            Some((run, rest)) => {
                self.rest = rest;
                run
            }
            None => {
                self.room.lacks(n - len);
                &mut []
            }
        }
    }

    tuned! {
        pub(crate) fn put(&mut self, bytes: &[u8]) {
            if let Some(head) = self.take(bytes.len()) {
                copy_exact(head, bytes);
            }
        }
    }

    /// Returns the next `n` bytes of the buffer for the caller to fill, or `None` if they do not fit.
    #[inline]
    pub(crate) fn take(&mut self, n: usize) -> Option<&mut [u8]> {
        linear_time::add_steps(n);
        let rest = mem::take(&mut self.rest);
        if rest.len() < n {
            self.room.lacks(n - rest.len());
            return None;
        }
        let (head, rest) = rest.split_at_mut_checked(n)?;
        self.rest = rest;
        Some(head)
    }

    /// Fast path: writes the length or count of a value with `count` elements of `size` bytes, and returns the
    /// part of the buffer for the elements. Returns `None` without writing if there are more than 126 elements or if
    /// they do not fit.
    #[inline(always)]
    pub(crate) fn short_value(
        &mut self,
        extent: Extent,
        count: usize,
        size: usize,
        cx: Context,
    ) -> Option<&mut [u8]> {
        if count >= 0x7f {
            None
        } else if cx.is_flexible() {
            self.prefixed([count as u8 + 1], count * size)
        } else if extent.is_narrow() {
            self.prefixed((count as i16).to_be_bytes(), count * size)
        } else {
            self.prefixed((count as i32).to_be_bytes(), count * size)
        }
    }

    /// Writes `prefix` and returns the `len` bytes after it. Returns `None` without writing if they do not fit.
    #[inline(always)]
    fn prefixed<const N: usize>(&mut self, prefix: [u8; N], len: usize) -> Option<&mut [u8]> {
        if self.rest.len() < N + len {
            return None;
        }
        let (whole, rest) = mem::take(&mut self.rest).split_at_mut_checked(N + len)?;
        self.rest = rest;
        let (out, content) = whole.split_first_chunk_mut()?;
        *out = prefix;
        Some(content)
    }

    #[inline(always)]
    pub(crate) fn uvarint(&mut self, value: u32) {
        if shortcut!(self.short_uvarint(value)).is_none() {
            self.apart(|writer| writer.long_uvarint(value));
        }
    }

    #[inline(always)]
    fn short_uvarint(&mut self, value: u32) -> Option<()> {
        match value {
            0..0x80 => self.fixed([value as u8]),
            0x80..0x4000 => self.fixed([value as u8 | 0x80, (value >> 7) as u8]),
            _ => return None,
        }
        Some(())
    }

    #[inline(never)]
    fn long_uvarint(&mut self, value: u32) {
        if value < 0x80 {
            return self.number([value as u8]);
        }
        varint::with_bytes(value, |bytes| self.put(bytes));
    }

    /// Writes the count of an array, or null.
    #[inline(always)]
    pub(crate) fn count<V: VersionSet>(
        &mut self,
        count: Option<usize>,
        cx: Context,
        field: FieldId,
    ) {
        self.length::<V>(Extent::array(0), count, cx, field);
    }

    tuned! {
        /// Writes a string, or else bytes or records, with the length. Each form has its own function, so that a
        /// program with pinned versions links only the forms that it uses.
        pub(crate) fn payload<const STRING: bool, const FLEXIBLE: bool>(&mut self, bytes: &[u8], field: FieldId) {
            let extent = if STRING { Extent::STRING } else { Extent::BYTES };
            let cx = Context::new(0, FLEXIBLE, Mode::Strict);
            if shortcut!(self.short_payload(bytes, extent, cx)).is_none() {
                self.checked_length(extent, Some(bytes.len()), cx, field);
                self.put(bytes);
            }
        }
    }

    /// Fast path: writes up to 126 bytes and their length, with one check of the buffer's size.
    #[inline(always)]
    fn short_payload(&mut self, bytes: &[u8], extent: Extent, cx: Context) -> Option<()> {
        let out = self.short_value(extent, bytes.len(), 1, cx)?;
        if copy_short(out, bytes).is_none() {
            copy_exact(out, bytes);
        }
        Some(())
    }

    /// Writes a length or count, or null.
    #[inline(always)]
    pub(crate) fn length<V: VersionSet>(
        &mut self,
        extent: Extent,
        length: Option<usize>,
        cx: Context,
        field: FieldId,
    ) {
        if V::FLEXIBLE.is_some() {
            self.checked_length(extent, length, cx, field);
        } else {
            self.any_length(extent, length, cx, field);
        }
    }

    tuned! {
        /// The copy of `length` that all code with both forms of lengths shares.
        fn any_length(&mut self, extent: Extent, length: Option<usize>, cx: Context, field: FieldId) {
            self.checked_length(extent, length, cx, field);
        }
    }

    #[inline(always)]
    fn checked_length(
        &mut self,
        extent: Extent,
        length: Option<usize>,
        cx: Context,
        field: FieldId,
    ) {
        let length = match length {
            Some(n) if n <= extent.limit() as usize => n as i32,
            None if cx.is_nullable() => -1,
            Some(n) => return self.too_long(n, field),
            None => return self.fail(ErrorKind::NullNotAllowed, field),
        };
        self.raw_length(extent, length, cx);
    }

    /// Writes a length or count without checking it. -1 stands for null.
    #[inline(always)]
    fn raw_length(&mut self, extent: Extent, length: i32, cx: Context) {
        if cx.is_flexible() {
            self.uvarint((length as u32).wrapping_add(1));
        } else if extent.is_narrow() {
            self.number((length as i16).to_be_bytes());
        } else {
            self.number(length.to_be_bytes());
        }
    }
}
