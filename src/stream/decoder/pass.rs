//! Functions of a [`Decoder`] that capturing and copying use: they skip many fields or elements at once,
//! report errors that callers have found, and describe the last event.

use super::{Decoder, IN_TAGS, NO_SKIP, Step, UNDER_TAG};
use crate::error::{Error, ErrorKind};
use crate::schema::{FieldId, FieldSchema};
use crate::steps;
use crate::stream::EventKind;
use crate::wire::Reader;

impl Decoder {
    /// Reads the next event. Returns `None` if the message is complete or `input` ends before the next event,
    /// and also after an error, so that callers have to check [`Decoder::error`].
    ///
    /// If the input ends inside a skipped value, this skips it faster than [`Decoder::next`] does.
    #[inline(never)]
    pub(crate) fn next_kind<'i>(&mut self, input: &mut &'i [u8]) -> Option<EventKind<'i>> {
        if let Some(kind) = shortcut!(self.quick(input)) {
            return Some(kind);
        }
        self.general(input, |this, input| shortcut!(this.next_in_struct(0, input)))
    }

    /// Skips unwanted fields of the current structure, or of the structure that has just begun, and returns
    /// the event after them. Bit `n` of `wanted` is 1 if the field with index `n` is wanted.
    ///
    /// Returns `None` if [`Decoder::next`] has to read the event. This also happens at unwanted fields that
    /// cannot be skipped here: those that are invalid, are in tagged fields, or continue after the end of the
    /// input.
    ///
    /// Skipping a field fails only if the field is invalid or extends to the end of the input. So each byte
    /// is read at most a fixed number of times.
    pub(crate) fn next_wanted<'i>(
        &mut self,
        wanted: u64,
        input: &mut &'i [u8],
    ) -> Option<EventKind<'i>> {
        if self.skip != NO_SKIP {
            return None;
        }
        shortcut!(self.next_in_struct(wanted, input))
    }

    /// Skips unwanted fields and returns the event after them, as [`next_wanted`](Self::next_wanted) does,
    /// but also while events are skipped.
    #[inline]
    pub(super) fn next_in_struct<'i>(
        &mut self,
        wanted: u64,
        input: &mut &'i [u8],
    ) -> Option<EventKind<'i>> {
        if self.at.place & (UNDER_TAG | IN_TAGS) != 0 {
            return None;
        }
        match self.step {
            Step::Field => {}
            Step::Enter => self.enter()?,
            _ => return None,
        }
        let row = self.pass(wanted, input);
        self.left_before = self.left;
        if row.is_some() {
            self.at.index = self.at.index.wrapping_add(1);
        }
        self.quick_field(row, input)
    }

    /// Skips unwanted fields. Returns the first field that is wanted or cannot be skipped, or `None` at the
    /// end of the structure.
    #[inline(always)]
    fn pass(&mut self, wanted: u64, input: &mut &[u8]) -> Option<&'static FieldSchema> {
        let (of, cx) = (self.at.of, self.cx_to_skip());
        let first = self.at.index.wrapping_add(1);
        let mut rows = of.fields().get(usize::from(first)..).unwrap_or(&[]);
        let mut wanted = wanted.checked_shr(u32::from(first)).unwrap_or(0);
        let mut index = first;
        let begin = input.get(..self.left as usize).unwrap_or(input);
        let mut rest = begin;
        let row = loop {
            steps::count(1);
            let [row, behind @ ..] = rows else {
                self.step = Step::TagCount;
                self.at.index = index;
                break None;
            };
            if row.in_line(cx.version()) {
                let passed = if wanted & 1 != 0 { None } else { Reader::after(of, row, cx, rest) };
                let Some(passed) = passed else {
                    self.at.index = index.wrapping_sub(1);
                    break Some(row);
                };
                rest = passed;
            }
            (rows, wanted, index) = (behind, wanted >> 1, index.wrapping_add(1));
        };
        let used = begin.len() - rest.len();
        self.left -= used as u32;
        *input = input.get(used..).unwrap_or(&[]);
        row
    }

    /// Skips the remaining elements of an array. The event for the end of the array still follows. Does
    /// nothing unless the last event was the beginning of an array or completed an element.
    pub(crate) fn skip_elements(&mut self, input: &mut &[u8]) {
        if !self.is_among_elements() || self.at.elements == 0 {
            return;
        }
        if let Some(row) = self.at.row()
            && shortcut!(self.step_over(row, self.at.elements, input)).is_some()
        {
            self.at.elements = 0;
        } else {
            self.skip = self.nesting() - 1;
            self.slow = true;
        }
    }

    /// Reads up to `most` elements of an array of numbers, and returns their bytes. Each element has `size`
    /// bytes. Returns an empty slice if `input` contains no complete element, or if the elements have to be
    /// read as events.
    pub(crate) fn numbers<'i>(
        &mut self,
        size: usize,
        most: usize,
        input: &mut &'i [u8],
    ) -> &'i [u8] {
        if !self.is_among_elements()
            || self.skip != NO_SKIP
            || self.at.place & (UNDER_TAG | IN_TAGS) != 0
        {
            return &[];
        }
        let whole = input.len().min(self.left as usize) / size.max(1);
        let count = whole.min(most).min(self.at.elements as usize);
        let Some((bytes, rest)) = input.split_at_checked(count * size) else { return &[] };
        *input = rest;
        self.at.elements -= count as u32;
        self.left -= bytes.len() as u32;
        bytes
    }

    /// Returns `true` if the next event is an element or the end of an array.
    fn is_among_elements(&self) -> bool {
        matches!(self.step, Step::Element | Step::Number)
    }

    /// Ends decoding with an error that a caller in this crate has found, and returns this error. `offset` is
    /// the byte offset of the error in the message.
    #[cold]
    pub(crate) fn refuse(&mut self, kind: ErrorKind, offset: u32) -> Error {
        self.fail(kind, self.offset().wrapping_sub(offset));
        self.failure()
    }

    /// Starts a new decoder after the field `last` of the message, whose first `len` bytes the caller has read itself.
    pub(crate) fn start_after(&mut self, last: FieldId, len: usize) {
        (self.at.index, self.step) = (last.index(), Step::Field);
        self.left = self.left.saturating_sub(len as u32);
    }

    /// Returns `true` if the whole message has been read. A message without fields and bytes is complete
    /// before its first event.
    #[inline(never)]
    pub fn is_done(&self) -> bool {
        let is_at_end = match self.step {
            Step::Done => true,
            Step::Root => {
                let mut rows = self.at.of.fields().iter();
                !self.cx.is_flexible() && !rows.any(|row| row.in_line(self.cx.version()))
            }
            _ => false,
        };
        is_at_end && self.left == 0
    }

    /// Returns the index of the current field in its structure.
    #[inline(always)]
    pub(crate) const fn index(&self) -> u8 {
        self.at.index
    }

    /// Returns the schema of the current field if it is a tagged field. Returns `None` for the elements of an
    /// array.
    pub(crate) fn tagged_row(&self) -> Option<&'static FieldSchema> {
        self.at.row().filter(|row| row.tag().is_some() && !self.at.in_array())
    }

    pub(crate) const fn is_lenient(&self) -> bool {
        self.cx.is_lenient()
    }

    /// Returns the number of bytes of the message that have not been read.
    pub(crate) const fn remaining(&self) -> u32 {
        self.left
    }
}
