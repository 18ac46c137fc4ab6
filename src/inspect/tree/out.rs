//! Passes rows to their receiver.

use super::{Guide, Mark, Row, Rows, Span, Unpack};
use crate::inspect::Part;
use crate::schema::StructSchema;
use core::fmt;
use core::ops::Range;

/// The receiver of rows, and the values that are the same for all rows of a header or body.
pub(super) struct Out<'r> {
    pub(super) rows: &'r mut dyn Rows,
    pub(super) base: u32,
    /// The byte offset of the part of a log from whose start `base` counts.
    pub(super) origin: u64,
    pub(super) unpack: Option<Unpack>,
    /// The part that the rows belong to.
    pub(super) part: Part,
    /// The field that the rows are about, as a structure and the index in it.
    pub(super) field: Option<(&'static StructSchema, u8)>,
    /// `true` if the rows are about decompressed bytes.
    pub(super) is_inner: bool,
}

impl Out<'_> {
    /// Returns an output for rows that belong to another part.
    pub(super) fn of(&mut self, part: Part) -> Out<'_> {
        Out { rows: self.rows, part, ..*self }
    }

    /// Returns an output for the row of a field.
    pub(super) fn of_field(&mut self, of: &'static StructSchema, index: u8) -> Out<'_> {
        Out { rows: self.rows, field: Some((of, index)), ..*self }
    }

    /// Returns an output for rows about decompressed bytes.
    pub(super) fn inner(&mut self) -> Out<'_> {
        Out { rows: self.rows, base: 0, origin: 0, unpack: None, is_inner: true, ..*self }
    }

    /// Outputs a row without a mark.
    pub(super) fn row(
        &mut self,
        guide: Guide,
        name: &dyn fmt::Display,
        ty: &dyn fmt::Display,
        value: Option<&dyn fmt::Display>,
        span: Range<u32>,
        about: &dyn fmt::Display,
    ) -> fmt::Result {
        self.marked_row(guide, name, ty, value, span, Mark::None, about)
    }

    #[allow(clippy::too_many_arguments, reason = "the columns of a row")]
    pub(super) fn marked_row(
        &mut self,
        guide: Guide,
        name: &dyn fmt::Display,
        ty: &dyn fmt::Display,
        value: Option<&dyn fmt::Display>,
        span: Range<u32>,
        mark: Mark,
        about: &dyn fmt::Display,
    ) -> fmt::Result {
        let range = span.start + self.base..span.end + self.base;
        let Self { origin, part, field, is_inner, .. } = *self;
        let span = Span { range, origin, is_cut: mark == Mark::Cut, is_inner };
        self.rows.row(&Row { guide, part, field, name, ty, value, span, mark, about })
    }
}
