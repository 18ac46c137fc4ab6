//! Reads values from bytes.

use super::fault::{Fault, What};
use super::split::{after_null, long_length, short_length};
use super::varint;
use super::{At, Context, ElementCode, Elements, Extent, FromWire, is_marker, is_true};
use crate::error::ErrorKind;
use crate::linear_time;
use crate::schema::{FieldId, Kind, MAX_RUN, StructSchema};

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
        self.apart(|reader| reader.keep_new(at, what, cx, field));
    }

    // Inlined into fast code, this would compute each possible fault before the caller's loop.
    general! {
        fn keep_new(&mut self, at: &'a [u8], what: What, cx: Context, field: FieldId) {
            self.keep(at, Fault::new(what, cx, field));
        }
    }

    #[cold]
    #[inline(never)]
    fn keep(&mut self, at: &'a [u8], fault: Fault) {
        if !self.has_failed() {
            *self = Self { rest: at.get(..0).unwrap_or(&[]), fault };
        }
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

    /// Returns the bytes that have been read since `earlier` was the rest.
    #[inline(always)]
    pub(crate) fn since(&self, earlier: &'a [u8]) -> &'a [u8] {
        let len = earlier.len().saturating_sub(self.rest.len());
        earlier.get(..len).unwrap_or(&[])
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

    /// Keeps an error if `bytes` begins with a `bool` that strict mode refuses.
    #[inline(always)]
    pub(crate) fn check_bool(&mut self, bytes: &'a [u8], cx: Context, field: FieldId) {
        if matches!(bytes, [2..=255, ..]) && cx.is_strict() {
            self.fail(bytes, What::Value(Kind::Bool), cx, field);
        }
    }

    /// Reads `n` bytes: the field `at` and the fields of fixed size directly after it. Returns zeros if the read fails.
    #[inline(always)]
    pub(crate) fn run(&mut self, n: usize, at: At, of: &'static StructSchema) -> &'a [u8] {
        linear_time::add_steps(1);
        if let Some((run, rest)) = self.rest.split_at_checked(n) {
            self.rest = rest;
            return run;
        }
        self.apart(|reader| reader.cut(at, of)).get(..n).unwrap_or(&[])
    }

    /// Keeps the error of a failed [`run`](Self::run), which is located at the first field that is incomplete
    /// or invalid.
    #[cold]
    #[inline(never)]
    fn cut(&mut self, at: At, of: &'static StructSchema) -> &'static [u8; MAX_RUN] {
        let At { cx, index: first } = at;
        let rows = of.fields.get(usize::from(first)..).unwrap_or(&[]);
        let mut index = first;
        for row in rows {
            let size = usize::from(row.kind().size());
            let is_bad =
                row.kind() == Kind::Bool && cx.is_strict() && matches!(self.rest, [2..=255, ..]);
            if self.rest.len() < size || is_bad {
                let what = What::Value(row.kind());
                self.fail(self.rest, what, Context::NONE, of.field_id(index));
                break;
            }
            self.rest = self.rest.get(size..).unwrap_or(&[]);
            index = index.wrapping_add(1);
        }
        &[0; MAX_RUN]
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
    #[inline(never)]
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
        extent.check(length, cx, remaining).map(|length| length.map(|n| n as usize))
    }

    /// Reads the length and the bytes of a string, bytes or records. Returns `None` for null, and if the read
    /// fails.
    #[inline(always)]
    pub(crate) fn payload(&mut self, kind: Kind, cx: Context, field: FieldId) -> Option<&'a [u8]> {
        linear_time::add_steps(1);
        let extent = Extent::of(kind, false);
        let mut usual = short_length(self.rest, extent, cx);
        if usual.is_none() {
            if let Some(rest) = after_null(self.rest, extent, cx) {
                self.rest = rest;
                return None;
            }
            usual = long_length(self.rest, extent, cx);
        }
        if let Some((bytes, rest)) = usual.and_then(|(length, rest)| rest.split_at_checked(length))
        {
            self.rest = rest;
            return Some(bytes);
        }
        let length =
            self.apart(|reader| reader.any_length(What::Value(kind), extent, cx, field))?;
        // This cannot fail: the length has been checked.
        self.take(length).ok()
    }

    /// Reads a length or count in any form. Returns `None` for null, and if the read fails.
    #[inline(never)]
    fn any_length(
        &mut self,
        what: What,
        extent: Extent,
        cx: Context,
        field: FieldId,
    ) -> Option<usize> {
        let start = self.rest;
        self.length(extent, cx).unwrap_or_else(|_| {
            self.fail(start, what, cx, field);
            None
        })
    }

    /// Checks and skips an array, and returns its elements. For null, there are none, and their context is `cx` itself.
    #[inline(always)]
    pub(crate) fn elements(
        &mut self,
        code: &ElementCode,
        cx: Context,
        field: FieldId,
    ) -> Elements<'a> {
        let count = match short_length(self.rest, Extent::array(0), cx) {
            Some((count, rest)) if count * usize::from(code.size.max(1)) <= rest.len() => {
                self.rest = rest;
                Some(count)
            }
            _ => self.apart(|reader| {
                reader.any_length(What::Count(code.kind), Extent::array(code.size), cx, field)
            }),
        };
        let Some(mut count) = count else { return Elements { bytes: &[], count: 0, cx } };
        let (start, cx) = (self.rest, cx.element());
        // Numbers have no function to read them, and any bytes are valid ones, also in strict mode.
        if (!cx.is_strict() || code.read.is_none())
            && let Some(rest) = (code.pass)(start, count, cx)
        {
            self.rest = rest;
        } else {
            // Reading finds the exact error, and knows the rules of strict mode.
            for _ in 0..count {
                self.apart(|reader| (code.check)(reader, cx, field));
                if self.has_failed() {
                    count = 0;
                    break;
                }
            }
        }
        Elements { bytes: self.since(start), count: count as u32, cx: cx.trusted() }
    }

    /// Fast path: reads an array with elements of `size` bytes if it has few of them. Returns `None` otherwise.
    #[inline(always)]
    pub(crate) fn short_array(&mut self, size: usize, cx: Context) -> Option<Elements<'a>> {
        let (count, rest) = short_length(self.rest, Extent::array(0), cx)?;
        let (bytes, rest) = rest.split_at_checked(count * size)?;
        self.rest = rest;
        Some(Elements { bytes, count: count as u32, cx: cx.element().trusted() })
    }
}
