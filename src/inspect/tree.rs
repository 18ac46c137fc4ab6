//! The tree of a message: a row for each part, with its type, value, offset, size and description.
//!
//! The message is decoded twice: first to measure the columns, then to print them. A `+` after the size means
//! that the part is incomplete, since the bytes end early or are malformed.

// `walk` turns events into rows, `records` adds those of batches, and `out` passes them on. `guide` draws the branches,
// `value` formats types and values, `about` describes fields, and `columns` places the columns.

mod about;
mod columns;
mod guide;
mod out;
mod records;
mod value;
mod walk;

use super::{Log, Of, Part, Subject};
use crate::error::Result;
use crate::record::Batch;
use crate::schema::StructSchema;
use columns::{Columns, Meter, Printer};
use core::fmt;
use core::ops::Range;
use guide::Guide;

pub(super) use columns::Widths;

/// Prints a message as a tree, with one part in each line.
///
/// The columns are the name, the type, the value, the offset and size in bytes, and the description.
/// Malformed bytes are printed up to the first error.
#[derive(Clone, Copy, Debug)]
pub struct Tree<'a> {
    of: Of<'a>,
    about: bool,
    is_full: bool,
    width: Option<usize>,
    unpack: Option<Unpack>,
    ink: Option<Ink>,
}

/// A function that decompresses a batch or a message of magic 0 or 1, and passes the result to its second
/// argument.
///
/// The function has to provide the memory for the decompressed bytes, since nothing in this module allocates.
pub type Unpack = fn(&Batch<'_>, &mut dyn FnMut(Result<&[u8]>) -> fmt::Result) -> fmt::Result;

/// A function that returns the text to print before and after a text in this tone, such as the colour codes of a
/// terminal.
pub type Ink = fn(Tone) -> (&'static str, &'static str);

/// The meaning of a text in a [`Tree`], to choose its colour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Tone {
    /// A name that belongs to this part of the message.
    Name(Part),
    /// A value.
    Value,
    /// The value of a field with an error code other than 0.
    Error,
    /// The lines of the tree, types, offsets and descriptions.
    Quiet,
}

impl<'a> Tree<'a> {
    /// Returns the tree of a message.
    pub const fn new(subject: Subject<'a>) -> Self {
        Self::of(Of::Message(subject))
    }

    /// Returns the tree of consecutive batches, such as a log segment or a field `records`.
    pub const fn of_batches(bytes: &'a [u8]) -> Self {
        Self::of_log(Log::new(bytes))
    }

    /// Returns the tree of the batches in `log`.
    pub const fn of_log(log: Log<'a>) -> Self {
        Self::of(Of::Batches(log))
    }

    const fn of(of: Of<'a>) -> Self {
        Self { of, about: true, is_full: false, width: None, unpack: None, ink: None }
    }

    /// Also prints the records in compressed batches. Their byte offsets are printed in braces, and count
    /// from the start of the decompressed bytes.
    pub const fn unpacked(self, unpack: Unpack) -> Self {
        Self { unpack: Some(unpack), ..self }
    }

    /// Leaves out the column of descriptions.
    pub const fn without_descriptions(self) -> Self {
        Self { about: false, ..self }
    }

    /// Prints no line with more than `width` characters. Leaves out the descriptions if the tree is too wide, then
    /// the offsets and the types. Shortens values last.
    pub const fn within(self, width: usize) -> Self {
        Self { width: Some(width), ..self }
    }

    /// Prints long values in full.
    pub const fn full(self) -> Self {
        Self { is_full: true, ..self }
    }

    /// Prints the texts that `ink` returns before and after each text.
    pub const fn inked(self, ink: Ink) -> Self {
        Self { ink: Some(ink), ..self }
    }
}

impl fmt::Display for Tree<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.write(&mut Widths::default(), usize::MAX, f)
    }
}

impl Tree<'_> {
    /// Calls `each` with the rows, from the first to the last. What the tree leaves out or shortens when it is
    /// printed does not matter here.
    pub fn for_each(&self, each: impl FnMut(&Row<'_>)) {
        // Only the receiver can fail, and it does not.
        let _: fmt::Result = self.walk(&mut Each(each));
    }

    /// Prints a part of a log, and widens `widths` as needed.
    pub(super) fn write_part(&self, widths: &mut Widths, out: &mut dyn fmt::Write) -> fmt::Result {
        // A part can have so many rows that measuring all would delay the first one by seconds.
        const MEASURED: usize = 500_000;
        self.write(widths, MEASURED, out)
    }

    /// Widens `widths` to fit the first `measured` rows, and prints all rows.
    fn write(&self, widths: &mut Widths, measured: usize, f: &mut dyn fmt::Write) -> fmt::Result {
        // The meter ends the walk with an error.
        let _: fmt::Result = self.walk(&mut Meter { tree: self, widths, left: measured });
        self.walk(&mut Printer { f, columns: Columns::new(self, widths), ink: self.ink })
    }

    fn walk(&self, rows: &mut dyn Rows) -> fmt::Result {
        match &self.of {
            Of::Message(subject) => walk::walk(subject, self.unpack, rows),
            Of::Batches(log) => walk::walk_batches(log, self.unpack, rows),
        }
    }
}

/// A row of a [`Tree`], for programs that print trees in another form.
pub struct Row<'r> {
    guide: Guide,
    /// The part of the message that the row belongs to.
    pub part: Part,
    /// The field, as a structure and the index in it. `None` for the elements of arrays, and for rows such as
    /// `length`.
    pub field: Option<(&'static StructSchema, u8)>,
    /// The name of the field in Kafka's schema, or of another part of the message.
    pub name: &'r dyn fmt::Display,
    /// The name of the type.
    pub ty: &'r dyn fmt::Display,
    /// The value. With `{:#}`, without the length in the form in which it is encoded. The precision limits the
    /// length of strings and bytes.
    pub value: Option<&'r dyn fmt::Display>,
    span: Span,
    mark: Mark,
    /// The description.
    pub about: &'r dyn fmt::Display,
}

impl Row<'_> {
    /// Returns the number of rows that contain this one.
    pub const fn depth(&self) -> usize {
        self.guide.depth()
    }

    /// Returns the range of the bytes, up to the first error.
    pub const fn span(&self) -> Range<u32> {
        self.span.range.start..self.span.range.end
    }

    /// Returns `true` if [`span`](Self::span) counts from the start of decompressed bytes.
    pub const fn is_decompressed(&self) -> bool {
        self.span.is_inner
    }

    /// Returns `true` if the bytes end early or are malformed.
    pub const fn is_cut(&self) -> bool {
        self.span.is_cut
    }

    /// Returns `true` if the value is an error code other than 0.
    pub fn is_error(&self) -> bool {
        self.mark == Mark::Error
    }
}

/// A property of few rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Mark {
    None,
    /// The part is incomplete, since the bytes end early or are malformed.
    Cut,
    /// The value is an error code other than 0.
    Error,
}

/// The parts of a value that are printed.
#[derive(Clone, Copy)]
enum Extent {
    Full,
    /// At most this number of characters of a string or of bytes.
    Cut(usize),
    /// Like `Cut`, but without the encoded length of a string, which is printed after it.
    Bare(usize),
}

/// The text in the column for values.
struct ValueCell<'r>(Option<&'r dyn fmt::Display>, Extent);

impl fmt::Display for ValueCell<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(value) = self.0 else { return Ok(()) };
        match self.1 {
            Extent::Full => write!(f, "= {value}"),
            Extent::Cut(longest) => write!(f, "= {value:.longest$}"),
            Extent::Bare(longest) => write!(f, "= {value:#.longest$}"),
        }
    }
}

/// The place of a part in the bytes.
struct Span {
    range: Range<u32>,
    /// The byte offset of the part of a log from whose start `range` counts.
    origin: u64,
    is_cut: bool,
    /// `true` if the offset counts from the start of decompressed bytes.
    is_inner: bool,
}

impl fmt::Display for Span {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Range { start, end } = self.range;
        let cut = if self.is_cut { "+" } else { "" };
        let (open, close) = if self.is_inner { ('{', '}') } else { ('[', ']') };
        let (at, len) = (self.origin + u64::from(start), end.saturating_sub(start));
        write!(f, "{open}0x{at:04x}, {len}B{cut}{close}")
    }
}

/// A receiver of rows, from the first to the last.
trait Rows {
    fn row(&mut self, row: &Row<'_>) -> fmt::Result;
}

/// Passes rows to a closure.
struct Each<F>(F);

impl<F: FnMut(&Row<'_>)> Rows for Each<F> {
    fn row(&mut self, row: &Row<'_>) -> fmt::Result {
        (self.0)(row);
        Ok(())
    }
}
