//! Reads values from bytes.

use super::fault::{Fault, What};
use super::{Context, Elements, Extent, FromWire, PassOne, copy_exact, is_marker, is_true, varint};
use crate::error::ErrorKind;
use crate::linear_time;
use crate::schema::{FieldId, Kind, StructSchema};

/// Reads values from the start of a slice.
///
/// There are two kinds of functions. Some return a `Result`. If they fail, the reader stays where it was, or
/// moves to the faulty byte. The others are for typed decoding. If one of them fails, the reader keeps the
/// error and is empty from then on, and later calls return 0 or `None`.
#[derive(Clone, Copy)]
pub struct Reader<'a> {
    pub(super) rest: &'a [u8],
    /// The first error. After an error, `rest` is empty, but still points to the start of the faulty value.
    pub(super) fault: Fault,
}

impl<'a> Reader<'a> {
    /// Creates a reader of these bytes.
    pub const fn new(bytes: &'a [u8]) -> Self {
        Self { rest: bytes, fault: Fault::NONE }
    }

    /// Returns the number of bytes that are left.
    pub const fn remaining(&self) -> usize {
        self.rest.len()
    }

    /// Returns the bytes that are left.
    pub const fn rest(&self) -> &'a [u8] {
        self.rest
    }

    /// Returns `true` if the reader has kept an error from a function that does not return a `Result`.
    #[inline(always)]
    pub(crate) const fn has_failed(&self) -> bool {
        !self.fault.is_none()
    }

    /// Keeps an error located at the start of `at`, unless the reader has kept an earlier error.
    #[inline(always)]
    pub(crate) fn fail(&mut self, at: &'a [u8], what: What, cx: Context, field: FieldId) {
        *self = self.failed(at, Fault::new(what, cx, field));
    }

    // Takes and returns the reader by value, so that the compiler can keep it in registers.
    #[cold]
    #[inline(never)]
    fn failed(self, at: &'a [u8], fault: Fault) -> Self {
        if self.has_failed() {
            return self;
        }
        Self { rest: at.get(..0).unwrap_or(&[]), fault }
    }

    /// Runs `read` on a copy of the reader and stores the copy back. Passing `&mut self` to a function that
    /// is not inlined would force the reader onto the stack.
    #[inline(always)]
    pub(crate) fn apart<R>(&mut self, read: impl FnOnce(&mut Self) -> R) -> R {
        let Some(mut copy) = shortcut!(Some(*self)) else { return read(self) };
        let value = read(&mut copy);
        *self = copy;
        value
    }

    /// Returns the bytes between an earlier state of this reader and the current one.
    #[inline(always)]
    pub(crate) fn since(&self, earlier: Self) -> &'a [u8] {
        let len = earlier.rest.len().saturating_sub(self.rest.len());
        earlier.rest.get(..len).unwrap_or(&[])
    }

    /// Reads the next `n` bytes.
    #[inline]
    pub(crate) fn take(&mut self, n: usize) -> Result<&'a [u8], ErrorKind> {
        linear_time::add_steps(n.min(self.rest.len()) + 1);
        match self.rest.split_at_checked(n) {
            Some((head, rest)) => {
                self.rest = rest;
                Ok(head)
            }
            None => Err(self.truncated(n)),
        }
    }

    #[cold]
    fn truncated(&self, need: usize) -> ErrorKind {
        ErrorKind::Truncated { need: need as u32, remaining: self.rest.len() as u32 }
    }

    /// Reads the next `N` bytes.
    #[inline(always)]
    pub(crate) fn array<const N: usize>(&mut self) -> Result<[u8; N], ErrorKind> {
        linear_time::add_steps(1);
        match self.rest.split_first_chunk() {
            Some((head, rest)) => {
                self.rest = rest;
                Ok(*head)
            }
            None => Err(self.truncated(N)),
        }
    }

    tuned! {
        /// Reads the next `N` bytes. Returns zeros if the read fails.
        pub(crate) fn array_or_zero<const N: usize>(&mut self, kind: Kind, field: FieldId) -> [u8; N] {
            linear_time::add_steps(1);
            match self.rest.split_first_chunk() {
                Some((head, rest)) => {
                    self.rest = rest;
                    *head
                }
                None => {
                    // The error is the same in every context.
                    self.fail(self.rest, What::Value(kind), Context(0), field);
                    [0; N]
                }
            }
        }
    }

    /// Reads a value of this kind into `out`, which has the size of the value. Does not change `out` if the
    /// read fails.
    #[inline(always)]
    pub(crate) fn number(&mut self, out: &mut [u8], kind: Kind, cx: Context, field: FieldId) {
        linear_time::add_steps(1);
        let is_there = match self.rest.split_at_checked(out.len()) {
            Some((bytes, _)) if kind == Kind::Bool && cx.is_strict() && bytes > &[1] => false,
            Some((bytes, rest)) => {
                self.rest = rest;
                copy_exact(out, bytes);
                true
            }
            None => false,
        };
        if !is_there {
            self.fail(self.rest, What::Value(kind), cx, field);
        }
    }

    /// Reads `n` bytes: the field at `index` and the fields of fixed size directly after it. Returns a reader
    /// of these bytes, or of zeros if the read fails.
    #[inline(always)]
    pub(crate) fn run(
        &mut self,
        n: usize,
        cx: Context,
        index: u8,
        of: &'static StructSchema,
    ) -> Self {
        const ZEROS: &[u8] = &[0; 256];
        if let Some((run, rest)) = self.rest.split_at_checked(n) {
            self.rest = rest;
            return Self::new(run);
        }
        *self = self.cut(cx, index, of);
        Self::new(ZEROS.get(..n).unwrap_or(&[]))
    }

    /// Keeps the error of a failed [`run`](Self::run), which is located at the first field that is incomplete
    /// or invalid. `first` is the index of the first field that `run` had to read.
    #[cold]
    #[inline(never)]
    fn cut(mut self, cx: Context, first: u8, of: &'static StructSchema) -> Self {
        let rows = of.fields.get(usize::from(first)..).unwrap_or(&[]);
        for (row, index) in rows.iter().zip(first..) {
            let size = usize::from(row.fixed_size());
            let is_bad =
                row.kind() == Kind::Bool && cx.is_strict() && matches!(self.rest, [2..=255, ..]);
            if self.rest.len() < size || is_bad {
                let what = What::Value(row.kind());
                self.fail(self.rest, what, cx.of(row), of.field_id(index));
                break;
            }
            self.rest = self.rest.get(size..).unwrap_or(&[]);
        }
        self
    }

    /// Reads an unsigned varint of 32 bits.
    #[inline(always)]
    pub(crate) fn uvarint(&mut self, cx: Context) -> Result<u32, ErrorKind> {
        linear_time::add_steps(1);
        let short = shortcut!(match self.rest {
            [byte @ 0..=0x7f, rest @ ..] => Some((u32::from(*byte), rest)),
            _ => None,
        });
        let Some((value, rest)) = short else {
            return self.apart(|reader| reader.long_uvarint(cx));
        };
        self.rest = rest;
        Ok(value)
    }

    #[inline(never)]
    fn long_uvarint(&mut self, cx: Context) -> Result<u32, ErrorKind> {
        let (value, rest) = varint::split_message(self.rest, cx.is_strict())?;
        self.rest = rest;
        Ok(value)
    }

    /// Returns `true` if the number of tagged fields is 0, and skips this number. Otherwise reads nothing and
    /// returns `false`.
    #[doc(hidden)]
    #[inline(always)]
    pub fn __has_no_tags(&mut self) -> bool {
        linear_time::add_steps(1);
        match self.rest {
            [0, rest @ ..] => {
                self.rest = rest;
                true
            }
            _ => false,
        }
    }

    pub(crate) fn bool(&mut self, cx: Context) -> Result<bool, ErrorKind> {
        let start = self.rest;
        let result = is_true(self.array()?, cx);
        if result.is_err() {
            self.rest = start;
        }
        result
    }

    /// Returns `true` if a structure is present, and `false` if it is null. Reads a byte only if the
    /// structure may be null.
    pub(crate) fn is_present(&mut self, cx: Context) -> Result<bool, ErrorKind> {
        if !cx.is_nullable() {
            return Ok(true);
        }
        let start = self.rest;
        let result = is_marker(self.array()?, cx);
        if result.is_err() {
            self.rest = start;
        }
        result
    }

    /// Reads the length of a string, bytes or records, or the count of an array. Returns `None` for
    /// null.
    #[inline(always)]
    pub(crate) fn length(
        &mut self,
        extent: Extent,
        cx: Context,
    ) -> Result<Option<usize>, ErrorKind> {
        let start = self.rest;
        let result = self.length_after(extent, cx);
        if result.is_err() {
            self.rest = start;
        }
        result
    }

    #[inline(always)]
    fn length_after(&mut self, extent: Extent, cx: Context) -> Result<Option<usize>, ErrorKind> {
        let length = if cx.is_flexible() {
            (self.uvarint(cx)? as i32).wrapping_sub(1)
        } else if extent.is_narrow() {
            i32::from(i16::from_wire(self.array()?))
        } else {
            i32::from_wire(self.array()?)
        };
        // Messages are never longer than `u32::MAX` bytes: the size of a frame is an `i32`.
        let remaining = self.rest.len() as u32;
        let is_good = || length >= 0 && extent.fits(length as u32, remaining);
        match shortcut!(is_good().then_some(length as usize)) {
            Some(length) => Ok(Some(length)),
            None => extent.check(length, cx, remaining).map(|length| length.map(|n| n as usize)),
        }
    }

    /// Reads a length or count as [`length`](Self::length) does, but is not inlined. For callers to which
    /// code size matters more than speed.
    #[inline(never)]
    pub(super) fn skip_length(
        &mut self,
        extent: Extent,
        cx: Context,
    ) -> Result<Option<usize>, ErrorKind> {
        self.length(extent, cx)
    }

    /// Fast path: reads a length or count in one of the most frequent forms. Returns `Some(None)` for null.
    /// Returns `None` if the form is another one, so that the caller has to use [`length`](Self::length).
    #[inline(always)]
    pub(crate) fn quick_length(&mut self, extent: Extent, cx: Context) -> Option<Option<usize>> {
        let (length, rest) = match self.rest {
            [0, rest @ ..] if cx.is_flexible() && cx.is_nullable() => {
                self.rest = rest;
                return Some(None);
            }
            [byte @ 1..=0x7f, rest @ ..] if cx.is_flexible() => (u32::from(*byte) - 1, rest),
            // Bytes and records often have a length of two or three bytes.
            [low @ 0x80..=0xff, high @ 1..=0x7f, rest @ ..]
                if extent.is_wide() && cx.is_flexible() =>
            {
                (u32::from(*low & 0x7f) + (u32::from(*high) << 7) - 1, rest)
            }
            [low @ 0x80..=0xff, high @ 0x80..=0xff, highest @ 1..=0x7f, rest @ ..]
                if extent.is_wide() && cx.is_flexible() =>
            {
                let (low, high) = (u32::from(*low & 0x7f), u32::from(*high & 0x7f) << 7);
                (low + high + (u32::from(*highest) << 14) - 1, rest)
            }
            [high @ 0..=0x7f, low, rest @ ..] if extent.is_narrow() && !cx.is_flexible() => {
                (u32::from(u16::from_wire([*high, *low])), rest)
            }
            [a @ 0..=0x7f, b, c, d, rest @ ..] if !extent.is_narrow() && !cx.is_flexible() => {
                (u32::from_wire([*a, *b, *c, *d]), rest)
            }
            _ => return None,
        };
        if !extent.fits(length, rest.len() as u32) {
            return None;
        }
        self.rest = rest;
        Some(Some(length as usize))
    }

    /// Reads the count of an array with elements of this kind. Returns `None` for null, and if the read
    /// fails.
    #[inline(always)]
    pub(crate) fn count(&mut self, kind: Kind, cx: Context, field: FieldId) -> Option<usize> {
        match shortcut!(self.quick_length(Extent::of(kind, true), cx)) {
            Some(count) => count,
            None => self.apart(|reader| reader.any_length(What::Count(kind), cx, field)),
        }
    }

    /// Reads the length and the bytes of a string, bytes or records. Returns `None` for null, and if the read
    /// fails.
    #[inline(always)]
    pub(crate) fn payload(&mut self, kind: Kind, cx: Context, field: FieldId) -> Option<&'a [u8]> {
        let length = match shortcut!(self.quick_length(Extent::of(kind, false), cx)) {
            Some(length) => length?,
            None => self.apart(|reader| reader.any_length(What::Value(kind), cx, field))?,
        };
        // This cannot fail: the length has been checked.
        self.take(length).ok()
    }

    #[inline(never)]
    fn any_length(&mut self, what: What, cx: Context, field: FieldId) -> Option<usize> {
        let start = self.rest;
        let extent = match what {
            What::Count(kind) => Extent::of(kind, true),
            What::Value(kind) => Extent::of(kind, false),
            _ => Extent::BYTES,
        };
        self.skip_length(extent, cx).unwrap_or_else(|_| {
            self.fail(start, what, cx, field);
            None
        })
    }

    /// Fast path: reads a count that fits in one byte, and then that number of elements of `size` bytes each.
    /// Returns the count and the bytes of the elements.
    #[inline(always)]
    fn short_run(&mut self, size: usize, cx: Context) -> Option<(u8, &'a [u8])> {
        if !cx.is_flexible() {
            let [0, 0, 0, count, rest @ ..] = self.rest else { return None };
            let (run, rest) = rest.split_at_checked(usize::from(*count) * size)?;
            self.rest = rest;
            return Some((*count, run));
        }
        let [byte @ 1..=0x7f, rest @ ..] = self.rest else { return None };
        let (run, rest) = rest.split_at_checked((usize::from(*byte) - 1) * size)?;
        self.rest = rest;
        Some((*byte - 1, run))
    }

    tuned! {
        /// Checks and skips an array, and returns its elements. `each` checks and skips one element, and is
        /// `None` if all elements have the size of `kind` and need no check. Returns `None` for null, and if
        /// the read fails.
        pub(crate) fn elements(
            &mut self,
            kind: Kind,
            each: Option<PassOne<'a>>,
            cx: Context,
            field: FieldId,
        ) -> Option<Elements<'a>> {
            self.elements_inline(kind, each, cx, field)
        }
    }

    /// The code of [`elements`](Self::elements), for a caller that all arrays share. A second frame there would take 48 bytes of
    /// stack for each level of nesting.
    #[inline(always)]
    pub(crate) fn elements_inline(
        &mut self,
        kind: Kind,
        each: Option<PassOne<'a>>,
        cx: Context,
        field: FieldId,
    ) -> Option<Elements<'a>> {
        let count = self.count(kind, cx, field)?;
        let (mut at, cx) = (*self, cx.element());
        match each {
            Some(pass) => {
                for _ in 0..count {
                    pass(&mut at, cx.passing(), field);
                    if at.has_failed() {
                        *self = at;
                        return None;
                    }
                }
            }
            // This cannot fail: the count has been checked.
            None => drop(at.take(count * usize::from(kind.size()))),
        }
        let (bytes, count) = (at.since(*self), count as u32);
        *self = at;
        Some(Elements { bytes, count, cx: cx.trusted() })
    }

    /// Fast path: reads an array with elements of `size` bytes if its count fits in one byte.
    /// Returns `None` otherwise.
    #[inline(always)]
    pub(crate) fn short_array(&mut self, size: usize, cx: Context) -> Option<Elements<'a>> {
        let (count, bytes) = self.short_run(size, cx)?;
        Some(Elements { bytes, count: u32::from(count), cx: cx.element().trusted() })
    }
}
