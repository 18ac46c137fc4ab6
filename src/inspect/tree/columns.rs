//! The columns of a tree: which there are, and where they begin.

use super::{Extent, Ink, Mark, Row, Rows, Tone, Tree, ValueCell};
use crate::inspect::width::{spaces, width};
use core::fmt::{self, Write};

/// The number of characters of a string that are printed.
const LONGEST_VALUE: usize = 48;
/// The room that descriptions need. Longer ones are cut where the line ends.
const ROOM_FOR_ABOUT: usize = 78;

/// The width of `= ""...`.
const AROUND_VALUE: usize = 7;
/// The formatter cannot shorten texts to more characters.
const LONGEST_LINE: usize = u16::MAX as usize;

/// The number of spaces between columns.
const GAP: usize = 2;

/// The widest cell of each column so far.
#[derive(Clone, Debug, Default)]
pub(in crate::inspect) struct Widths {
    name: usize,
    ty: usize,
    value: usize,
    /// The width of the values without their lengths.
    bare_value: usize,
    span: usize,
    about: usize,
}

/// Widens columns to fit rows.
pub(super) struct Meter<'m> {
    pub(super) tree: &'m Tree<'m>,
    pub(super) widths: &'m mut Widths,
    /// The work that may still be done, in rows.
    pub(super) left: usize,
}

impl Rows for Meter<'_> {
    fn row(&mut self, row: &Row<'_>) -> fmt::Result {
        // Decompressing 256 bytes takes about as long as measuring a row.
        let unpacked = if row.span.is_inner { row.span.range.len() / 256 } else { 0 };
        self.left = self.left.checked_sub(1 + unpacked).ok_or(fmt::Error)?;
        let Self { tree, widths, .. } = self;
        let extent = if tree.is_full { Extent::Full } else { Extent::Cut(LONGEST_VALUE) };
        widths.name = widths.name.max(row.guide.width() + width(row.name)?);
        widths.ty = widths.ty.max(width(row.ty)?);
        widths.value = widths.value.max(width(&ValueCell(row.value, extent))?);
        widths.span = widths.span.max(width(&row.span)?);
        // These only decide what is left out.
        if tree.width.is_some() {
            let bare = ValueCell(row.value, Extent::Bare(LONGEST_VALUE));
            widths.bare_value = widths.bare_value.max(width(&bare)?);
            widths.about = widths.about.max(width(row.about)?);
        }
        Ok(())
    }
}

/// The place of each column after the name, in characters from the start of the line. `None` if a column is left out.
pub(super) struct Columns {
    ty: Option<usize>,
    value: usize,
    span: Option<usize>,
    about: Option<usize>,
    /// The maximum width of a line.
    width: usize,
    /// `None` if the value is the last column, and has all the room that is left.
    extent: Option<Extent>,
}

impl Columns {
    pub(super) fn new(tree: &Tree<'_>, widths: &Widths) -> Self {
        let Widths { name, ty, value, bare_value, span, about } = *widths;
        let width = tree.width.unwrap_or(usize::MAX);
        let fits = |cells: &[usize]| {
            cells.iter().map(|cell| cell + GAP).sum::<usize>().saturating_sub(GAP) <= width
        };
        let has_about = tree.about && fits(&[name, ty, value, span, about.min(ROOM_FOR_ABOUT)]);
        let has_span = has_about || fits(&[name, ty, value, span]);
        let has_ty = has_span || fits(&[name, ty, value]);

        let ty_at = name + GAP;
        let value_at = match has_ty {
            true => ty_at + ty + GAP,
            // Longer names move their value to the right.
            false => width.saturating_sub(bare_value).max(width / 2).min(ty_at),
        };
        let span_at = value_at + value + GAP;
        let extent = match (tree.is_full, has_ty) {
            (true, _) => Some(Extent::Full),
            (false, true) => Some(Extent::Cut(LONGEST_VALUE)),
            (false, false) => None,
        };
        Self {
            ty: has_ty.then_some(ty_at),
            value: value_at,
            span: has_span.then_some(span_at),
            about: has_about.then_some(span_at + span + GAP),
            width,
            extent,
        }
    }
}

/// Prints rows.
pub(super) struct Printer<'f> {
    pub(super) f: &'f mut dyn Write,
    pub(super) columns: Columns,
    pub(super) ink: Option<Ink>,
}

impl Rows for Printer<'_> {
    fn row(&mut self, row: &Row<'_>) -> fmt::Result {
        let Columns { ty, value, span, about, width, extent } = self.columns;
        let mut line = Line { f: self.f, ink: self.ink, at: 0, width };
        line.text(Tone::Quiet, &row.guide)?;
        line.text(Tone::Name(row.part), row.name)?;
        line.cell(ty, Tone::Quiet, row.ty)?;
        let tone = if row.mark == Mark::Error { Tone::Error } else { Tone::Value };
        match extent {
            Some(extent) => {
                line.cell(Some(value), tone, &ValueCell(row.value, extent))?;
            }
            None => line.last(value, tone, row.value)?,
        }
        line.cell(span, Tone::Quiet, &row.span)?;
        line.cell(about, Tone::Quiet, row.about)?;
        self.f.write_char('\n')
    }
}

/// The line that is being printed.
struct Line<'l> {
    f: &'l mut dyn Write,
    ink: Option<Ink>,
    /// The number of characters so far.
    at: usize,
    width: usize,
}

impl Line<'_> {
    /// Prints a text in its column, unless the column is left out or the text is empty.
    fn cell(&mut self, column: Option<usize>, tone: Tone, text: &dyn fmt::Display) -> fmt::Result {
        let Some(column) = column else { return Ok(()) };
        let column = column.max(self.at + GAP);
        let len = width(text)?;
        if column >= self.width || len == 0 {
            return Ok(());
        }
        spaces(column - self.at, self.f)?;
        self.at = column;
        self.measured(tone, text, len)
    }

    /// Prints a value as the last cell. It begins before its column if it does not fit otherwise.
    fn last(&mut self, column: usize, tone: Tone, value: Option<&dyn fmt::Display>) -> fmt::Result {
        let whole = ValueCell(value, Extent::Bare(LONGEST_LINE));
        let len = width(&whole)?;
        let start = column.min(self.width.saturating_sub(len)).max(self.at + GAP);
        if start + len <= self.width {
            return self.cell(Some(start), tone, &whole);
        }
        let room = self.width.saturating_sub(start + AROUND_VALUE).min(LONGEST_LINE);
        self.cell(Some(start), tone, &ValueCell(value, Extent::Bare(room)))
    }

    /// Prints a text, as far as the line has room.
    fn text(&mut self, tone: Tone, text: &dyn fmt::Display) -> fmt::Result {
        self.measured(tone, text, width(text)?)
    }

    /// Prints a text of `len` characters, as far as the line has room.
    fn measured(&mut self, tone: Tone, text: &dyn fmt::Display, len: usize) -> fmt::Result {
        let longest = self.width - self.at;
        if len == 0 {
            return Ok(());
        }
        let (before, after) = self.ink.map_or(("", ""), |ink| ink(tone));
        self.f.write_str(before)?;
        short(text, len, longest, self.f)?;
        self.at += len.min(longest);
        self.f.write_str(after)
    }
}

/// Writes a text, and shortens it if it has more than `longest` characters.
fn short(text: &dyn fmt::Display, len: usize, longest: usize, out: &mut dyn Write) -> fmt::Result {
    const DOTS: &str = "...";
    if len <= longest {
        return write!(out, "{text}");
    }
    write!(First { out, left: longest.saturating_sub(DOTS.len()) }, "{text}")?;
    out.write_str(DOTS.get(..longest).unwrap_or(DOTS))
}

/// Writes the first `left` characters, and drops the others.
struct First<'o> {
    out: &'o mut dyn Write,
    left: usize,
}

impl Write for First<'_> {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        for c in text.chars().take(self.left) {
            self.out.write_char(c)?;
            self.left -= 1;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::string::String;

    #[test]
    fn long_descriptions_end_in_dots() {
        let shown = |text: &str, longest| {
            let mut out = String::new();
            short(&text, text.chars().count(), longest, &mut out).expect("a string");
            out
        };
        let (fits, over) = ("é".repeat(78), "é".repeat(79));
        assert_eq!(shown(&fits, 78), fits);
        assert_eq!(shown(&over, 78), std::format!("{}...", "é".repeat(75)));
        assert_eq!(shown("abcd", 2), "..");
    }
}
