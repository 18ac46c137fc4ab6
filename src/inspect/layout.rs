//! Prints the bytes of a message, 16 in a row, and to which part of the message each byte belongs.

use super::batch::{self, Form};
use super::log::Place;
use super::seen::Seen;
use super::width::spaces;
use super::{Log, Section, Subject};
use crate::record::Batch;
use crate::schema::Role;
use crate::stream::EventKind;
use core::fmt::{self, Write};
use core::ops::Range;

/// The part of a message that a byte belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Part {
    /// The size of the frame.
    Frame,
    /// The header of the request or response.
    Header,
    /// The body of a request.
    RequestBody,
    /// The header of a batch of records.
    RecordBatch,
    /// Records, or messages of magic 0 and 1.
    Record,
    /// The body of a response.
    ResponseBody,
    /// The count, tags and sizes of tagged fields, and the values of unknown tagged fields.
    TaggedFields,
    /// The body of a message that is neither a request nor a response.
    Body,
    /// A secret, whose bytes are not printed.
    Secret,
    /// Bytes that cannot be decoded.
    Unread,
}

impl Part {
    /// All parts, in the order in which the legend lists them.
    pub const ALL: [Self; 10] = [
        Self::Frame,
        Self::Header,
        Self::RequestBody,
        Self::RecordBatch,
        Self::Record,
        Self::ResponseBody,
        Self::TaggedFields,
        Self::Body,
        Self::Secret,
        Self::Unread,
    ];

    /// Returns the part that the body of a message is.
    pub(super) const fn of_body(role: Role) -> Self {
        match role {
            Role::Request => Self::RequestBody,
            Role::Response => Self::ResponseBody,
            Role::Header => Self::Header,
            Role::Data => Self::Body,
        }
    }

    /// Returns the name of the part.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Frame => "frame",
            Self::Header => "rpc header",
            Self::RequestBody => "request body",
            Self::RecordBatch => "RecordBatch",
            Self::Record => "Record",
            Self::ResponseBody => "response body",
            Self::TaggedFields => "tagged_fields",
            Self::Body => "body",
            Self::Secret => "secret",
            Self::Unread => "not understood",
        }
    }

    /// Returns the letter that is printed for each byte of the part.
    pub const fn letter(self) -> char {
        match self {
            Self::Frame => 'F',
            Self::Header => 'H',
            Self::RequestBody => 'Q',
            Self::RecordBatch => 'B',
            Self::Record => 'R',
            Self::ResponseBody => 'S',
            Self::TaggedFields => 'T',
            Self::Body => 'D',
            Self::Secret => 'X',
            Self::Unread => '?',
        }
    }
}

/// Prints bytes in rows of 16, after a legend. Next to each row are the letters of the parts that its bytes
/// belong to.
#[derive(Clone, Copy, Debug)]
pub struct Layout<'a> {
    of: Of<'a>,
    paint: Option<Paint>,
}

/// The bytes to print.
#[derive(Clone, Copy, Debug)]
enum Of<'a> {
    Message(Subject<'a>),
    /// Consecutive batches.
    Batches(Log<'a>),
    /// Bytes that all belong to the same part.
    Part(Part, &'a [u8]),
}

/// A function that returns the text to print before and after the bytes of a part, such as the colour codes
/// of a terminal.
pub type Paint = fn(Part) -> (&'static str, &'static str);

/// The number of bytes in a row.
const ROW: usize = 16;

impl<'a> Layout<'a> {
    /// Returns the layout of a message.
    pub const fn new(subject: Subject<'a>) -> Self {
        Self { of: Of::Message(subject), paint: None }
    }

    /// Returns the layout of consecutive batches, such as a log segment or a field `records`.
    pub const fn of_batches(bytes: &'a [u8]) -> Self {
        Self::of_log(Log::new(bytes))
    }

    /// Returns the layout of the batches in `log`.
    pub const fn of_log(log: Log<'a>) -> Self {
        Self { of: Of::Batches(log), paint: None }
    }

    /// Returns the layout of bytes that all belong to one part, such as decompressed records.
    pub const fn of_part(part: Part, bytes: &'a [u8]) -> Self {
        Self { of: Of::Part(part, bytes), paint: None }
    }

    const fn bytes(&self) -> &'a [u8] {
        match self.of {
            Of::Message(subject) => subject.bytes(),
            Of::Batches(log) => log.bytes(),
            Of::Part(_, bytes) => bytes,
        }
    }

    fn runs(&self, each: Each<'_>) -> fmt::Result {
        match &self.of {
            Of::Message(subject) => runs(subject, each),
            Of::Batches(log) => runs_of_records(0, log, Part::Unread, each),
            Of::Part(part, bytes) => give(0..bytes.len() as u32, *part, each),
        }
    }

    /// Prints the texts that `paint` returns for a part before and after each of its bytes and letters, and
    /// its name.
    pub const fn painted(self, paint: Paint) -> Self {
        Self { paint: Some(paint), ..self }
    }

    /// Calls `each` with the ranges of bytes and their parts. The ranges are in order and cover all bytes.
    pub fn for_each(&self, mut each: impl FnMut(Range<u32>, Part)) {
        // Only the closure can fail, and it does not.
        let _: fmt::Result = self.runs(&mut |range, part| {
            each(range, part);
            Ok(())
        });
    }

    /// Prints the layout, after the parts of a log that `progress` is about.
    pub(super) fn write(&self, progress: &mut Progress, f: &mut dyn Write) -> fmt::Result {
        let place = if let Of::Batches(log) = self.of { log.place } else { Place::WHOLE };
        let Progress { present, at, row } = progress;
        let before = *present;
        self.for_each(|_, part| {
            for (slot, other) in present.iter_mut().zip(Part::ALL) {
                *slot |= part == other;
            }
        });
        if place.is_first || *present != before {
            self.legend(present, f)?;
        }
        let bytes = self.bytes();
        self.runs(&mut |range, part| {
            for byte in bytes.get(range.start as usize..range.end as usize).unwrap_or(&[]) {
                // A full row has been printed and cleared.
                let _ = row.push((*byte, part));
                if row.is_full() {
                    self.row(*at, row, f)?;
                    *at += ROW as u64;
                    row.clear();
                }
            }
            Ok(())
        })?;
        if place.is_last && !row.is_empty() { self.row(*at, row, f) } else { Ok(()) }
    }

    fn legend(&self, present: &[bool], f: &mut dyn Write) -> fmt::Result {
        let mut gap = "";
        for (part, _) in Part::ALL.iter().zip(present).filter(|(_, present)| **present) {
            let (before, after) = self.paint.map_or(("", ""), |paint| paint(*part));
            write!(f, "{gap}{before}{} {}{after}", part.letter(), part.name())?;
            gap = "  ";
        }
        f.write_str("\n     ")?;
        for column in 0..ROW {
            write!(f, " {column:>2X}")?;
        }
        f.write_str("\n")
    }

    /// Prints the row at the byte offset `at`.
    fn row(&self, at: u64, row: &[(u8, Part)], f: &mut dyn Write) -> fmt::Result {
        write!(f, "{at:04x} ")?;
        for (byte, part) in row {
            let digit =
                |value: u8| char::from_digit(value.into(), 16).filter(|_| *part != Part::Secret);
            f.write_char(' ')?;
            self.chars(*part, &[byte >> 4, byte & 15].map(|value| digit(value).unwrap_or('*')), f)?;
        }
        spaces((ROW - row.len()) * " 00".len() + 2, f)?;
        row.iter().try_for_each(|(_, part)| self.chars(*part, &[part.letter()], f))?;
        f.write_char('\n')
    }

    /// Prints characters in the paint of `part`.
    fn chars(&self, part: Part, chars: &[char], f: &mut dyn Write) -> fmt::Result {
        let codes = self.paint.map(|paint| paint(part));
        codes.map_or(Ok(()), |(before, _)| f.write_str(before))?;
        chars.iter().try_for_each(|c| f.write_char(*c))?;
        codes.map_or(Ok(()), |(_, after)| f.write_str(after))
    }
}

impl fmt::Display for Layout<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.write(&mut Progress::default(), f)
    }
}

/// The state of the layout after the previous parts of a log.
#[derive(Clone, Debug, Default)]
pub(super) struct Progress {
    /// For each of [`Part::ALL`], `true` if it is in the legend.
    present: [bool; Part::ALL.len()],
    /// The byte offset of `row`.
    at: u64,
    /// The bytes that wait until their row is full.
    row: heapless::Vec<(u8, Part), ROW>,
}

type Each<'e> = &'e mut dyn FnMut(Range<u32>, Part) -> fmt::Result;

/// Calls `each` with the ranges of bytes and their parts, in order and without a gap.
fn runs(subject: &Subject<'_>, each: Each<'_>) -> fmt::Result {
    let sections = subject.sections();
    let all = subject.bytes().len() as u32;
    let mut at = 0;
    if subject.has_size() {
        at = all.min(4);
        give(0..at, Part::Frame, each)?;
    }
    let body = Part::of_body(subject.message().role);
    for (section, part) in [(&sections.header, Part::Header), (&sections.body, body)] {
        if let Some(section) = section {
            at = runs_of_section(section, part, each)?;
        }
    }
    give(at..all, Part::Unread, each)
}

fn give(range: Range<u32>, part: Part, each: Each<'_>) -> fmt::Result {
    if range.is_empty() { Ok(()) } else { each(range, part) }
}

/// Calls `each` with the byte ranges of a header or body up to its end or the first error. Returns the byte
/// offset after the last range.
fn runs_of_section(section: &Section<'_>, part: Part, each: Each<'_>) -> Result<u32, fmt::Error> {
    let (base, mut input) = (section.base, section.bytes);
    let Ok(mut decoder) = section.decoder() else { return Ok(base) };
    let (mut end, mut secrets) = (base, section.secrets());
    while let Ok(Some(event)) = decoder.next(&mut input)
        && let Some(seen) = Seen::new(&event, &mut secrets)
    {
        let mut span = base + seen.span.start..base + seen.span.end;
        end = span.end;
        if matches!(
            seen.item,
            EventKind::TaggedFields(_)
                | EventKind::UnknownTaggedField(..)
                | EventKind::StructEnd(_)
        ) {
            give(span, Part::TaggedFields, each)?;
            continue;
        }
        if let Some(tag) = seen.tag(section) {
            let value = base + tag.value.start;
            give(span.start..value, Part::TaggedFields, each)?;
            span.start = value;
        }
        if let EventKind::Records(_, chunk) = seen.item {
            let records = span.end.saturating_sub(chunk.bytes.len() as u32);
            give(span.start..records, part, each)?;
            runs_of_records(records, &section.log(chunk.bytes), part, each)?;
            continue;
        }
        if let Some(secret) = seen.secret() {
            let secret = base + secret.start;
            give(span.start..secret, part, each)?;
            give(secret..span.end, Part::Secret, each)?;
            continue;
        }
        give(span, part, each)?;
    }
    Ok(end)
}

fn runs_of_records(start: u32, log: &Log<'_>, other: Part, each: Each<'_>) -> fmt::Result {
    for entry in batch::entries(log.bytes()) {
        let (head, rest) = entry.split();
        let part = match entry.form {
            Form::Whole(Batch::Records(_)) => Part::RecordBatch,
            Form::Whole(_) => Part::Record,
            Form::Cut(_) | Form::Fault(_) => other,
        };
        let at = start + entry.at;
        let split = at + head.len() as u32;
        give(at..split, part, each)?;
        let (mut next, mut result) = (split, Ok(()));
        if let Form::Whole(Batch::Records(batch)) = entry.form {
            log.secrets_in(&batch, &mut |secret| {
                let (start, end) = (split + secret.start, split + secret.end);
                result = result.and_then(|()| give(next..start, Part::Record, each));
                result = result.and_then(|()| give(start..end, Part::Secret, each));
                next = end;
            });
        }
        result?;
        give(next..split + rest.len() as u32, Part::Record, each)?;
    }
    Ok(())
}
