//! Turns the events of a decoder into the rows of a tree.

use super::about::About;
use super::out::Out;
use super::value::{Count, Length, Raw, TypeName, Value};
use super::{Guide, Mark, Rows, Unpack, records};
use crate::inspect::log::Place;
use crate::inspect::seen::Seen;
use crate::inspect::{FieldName, Inner, Log, Part, Prefix, Section, Subject};
use crate::schema::{FieldId, FieldSchema, MessageSchema, Role, StructSchema};
use crate::stream::{Chunk, Decoder, EventKind};
use crate::wire::MAX_DEPTH;
use core::fmt;
use core::ops::Range;

/// Outputs the rows for a message.
pub(super) fn walk(
    subject: &Subject<'_>,
    unpack: Option<Unpack>,
    rows: &mut dyn Rows,
) -> fmt::Result {
    let sections = subject.sections();
    let message = subject.message();
    let body = Part::of_body(message.role);
    let mut out =
        Out { rows, base: 0, origin: 0, unpack, part: body, field: None, is_inner: false };
    let all = 0..subject.bytes().len() as u32;
    out.row(Guide::ROOT, &message.name(), &Version("message ", subject.version()), None, all, &"")?;
    if subject.has_size() {
        let mut out = out.of(Part::Frame);
        let frame = Guide::ROOT.child(sections.header.is_none());
        let len = (subject.bytes().len() as u32).min(4);
        let (mark, about) = (cut_if(len < 4), "Tells where the message ends.");
        out.marked_row(frame, &"Frame", &"", None, 0..len, mark, &about)?;
        if let Some(size) = sections.size {
            let about = "Number of bytes that follow.";
            out.row(frame.child(true), &"size", &"int32", Some(&size), 0..len, &about)?;
        }
    }
    if let Some(header) = &sections.header {
        let version = Version("", header.version);
        let guide = Guide::ROOT.child(sections.body.is_none());
        walk_section(&mut out.of(Part::Header), message, header, guide, &version)?;
    }
    if let Some(body) = &sections.body {
        walk_section(&mut out, message, body, Guide::ROOT.child(true), &"struct")?;
    }
    Ok(())
}

/// Outputs the rows for consecutive batches.
pub(super) fn walk_batches(
    log: &Log<'_>,
    unpack: Option<Unpack>,
    rows: &mut dyn Rows,
) -> fmt::Result {
    let Place { start: origin, is_first, is_last, log_len, .. } = log.place;
    let part = Part::RecordBatch;
    let mut out = Out { rows, base: 0, origin, unpack, part, field: None, is_inner: false };
    if is_first {
        let len = log_len.filter(|_| !is_last).unwrap_or(log.bytes().len() as u32);
        let (mark, about) = (cut_if(!is_last && log_len.is_none()), "Batches, one after another.");
        out.marked_row(Guide::ROOT, &"Records", &"[]RecordBatch", None, 0..len, mark, &about)?;
    }
    records::walk(&mut out, Guide::ROOT, 0, log)
}

/// Returns the mark of a part that is incomplete if `is_cut` is `true`.
const fn cut_if(is_cut: bool) -> Mark {
    if is_cut { Mark::Cut } else { Mark::None }
}

fn walk_section(
    out: &mut Out<'_>,
    message: &MessageSchema,
    section: &Section<'_>,
    guide: Guide,
    ty: &dyn fmt::Display,
) -> fmt::Result {
    let Ok(mut decoder) = section.decoder() else { return Ok(()) };
    let mut input = section.bytes;
    out.base = section.base;
    let mut walk = Walk {
        out,
        message,
        section,
        parent: guide,
        counts: [0; MAX_DEPTH + 1],
        tags: [None; MAX_DEPTH + 1],
        in_header: section.message.role == Role::Header && message.role != Role::Header,
    };
    let mut secrets = section.secrets();
    while let Ok(Some(event)) = decoder.next(&mut input)
        && let Some(seen) = Seen::new(&event, &mut secrets)
    {
        let here = Here { decoder: &decoder, input };
        match seen.field {
            None if matches!(seen.item, EventKind::Struct(_)) => walk.root(&here, guide, ty)?,
            _ => walk.event(&seen, &here)?,
        }
    }
    Ok(())
}

/// Outputs the rows for a message inside of bytes, which end at the end of `span`. `length` is the type and the value
/// of the length before them.
pub(super) fn rows_of_inner(
    out: &mut Out<'_>,
    guide: Guide,
    span: Range<u32>,
    (ty, length): (&str, &dyn fmt::Display),
    inner: &Inner<'_>,
) -> fmt::Result {
    let subject = inner.subject();
    let (version, message) = (subject.version(), subject.message());
    let body = span.end - subject.bytes().len() as u32;
    let split = span.end - inner.len();
    let (below, about) = (guide.child(false), Bytes(span.end - split));
    out.row(below, &"length", &ty, Some(length), span.start..split, &about)?;
    match inner.prefix {
        Prefix::None => {}
        Prefix::Version if inner.stated_version != version => {
            let about = Version("The fields are those of ", version);
            out.row(below, &"version", &"int16", Some(&inner.stated_version), split..body, &about)?;
        }
        Prefix::Version => {
            let about =
                "Version of the message inside. In keys of brokers, it is the type of the record.";
            out.row(below, &"version", &"int16", Some(&version), split..body, &about)?;
        }
        Prefix::Frame(id) => {
            let rows = [
                ("frame_version", Inner::FRAME_VERSION, "Format of the value."),
                ("type", id, "Type of the metadata record."),
                ("version", version as u8, "Version of the message inside."),
            ];
            for (at, (name, value, about)) in (split..).zip(rows) {
                out.row(below, &name, &"uvarint", Some(&value), at..at + 1, &about)?;
            }
        }
    }
    let section = subject.section(message, version, out.base + body, subject.bytes());
    let part = out.part;
    walk_section(&mut out.of(part), message, &section, guide.child(true), &"struct")
}

/// A version such as `v2`, after a text.
struct Version(&'static str, i16);

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}v{}", self.0, self.1)
    }
}

/// The state of a decoder after an event.
struct Here<'d, 'i> {
    decoder: &'d Decoder,
    input: &'i [u8],
}

impl Here<'_, '_> {
    /// Returns the byte offset of the end of the structure or array that the event began, and `false`. If an
    /// error comes before this end, returns the byte offset of the error and `true`.
    fn end(&self) -> (u32, bool) {
        let (mut decoder, mut input) = (self.decoder.clone(), self.input);
        decoder.skip();
        let fault = decoder.next(&mut input).is_err();
        (decoder.offset(), fault)
    }

    /// Returns the byte offset of the end of the tagged fields that the event began, and `false`. If an error
    /// comes before this end, returns the byte offset of the error and `true`.
    fn end_of_tags(&self, level: u8) -> (u32, bool) {
        let (mut decoder, mut input) = (self.decoder.clone(), self.input);
        loop {
            let fault = match decoder.next(&mut input) {
                Ok(None) => false,
                Ok(Some(event)) => match event.kind {
                    EventKind::StructEnd(of) if of.id() == FieldId::NONE => false,
                    EventKind::StructEnd(_) if event.level() < level => false,
                    _ => continue,
                },
                Err(_) => true,
            };
            return (decoder.offset(), fault);
        }
    }
}

struct Walk<'w, 'r, 'a> {
    out: &'w mut Out<'r>,
    /// The message that is printed, even while `section` is its header.
    message: &'w MessageSchema,
    section: &'w Section<'a>,
    /// The parent of the next row.
    parent: Guide,
    /// For each level of nesting, the number of elements in the open array.
    counts: [u32; MAX_DEPTH + 1],
    /// For each level, the number of tagged fields that have not begun, or `None` outside of tagged fields.
    tags: [Option<u32>; MAX_DEPTH + 1],
    in_header: bool,
}

impl Walk<'_, '_, '_> {
    fn root(&mut self, here: &Here<'_, '_>, guide: Guide, ty: &dyn fmt::Display) -> fmt::Result {
        let (end, is_cut) = here.end();
        let body = self.section.message.body;
        let about = first_sentence(body.description());
        self.out.marked_row(guide, &body.name(), ty, None, 0..end, cut_if(is_cut), &about)
    }

    fn event(&mut self, seen: &Seen<'_>, here: &Here<'_, '_>) -> fmt::Result {
        match seen.item {
            EventKind::TaggedFields(count) => return self.tags_begin(seen, count, here),
            EventKind::UnknownTaggedField(tag, chunk) => return self.unknown_tag(seen, tag, chunk),
            EventKind::StructEnd(_) => {
                self.struct_end(seen)?;
                return self.value_end(seen);
            }
            EventKind::ArrayEnd(_) => {
                self.parent = self.parent.parent();
                return self.value_end(seen);
            }
            _ => {}
        }
        let Some((index, row)) = seen.field else { return Ok(()) };
        let mut span = seen.span.clone();
        if seen.is_tagged() {
            span.start = self.tag_begin(seen)?;
        }
        self.value(seen, index, row, span, here)?;
        match seen.item {
            EventKind::Struct(_) | EventKind::Array(..) => Ok(()),
            _ => self.value_end(seen),
        }
    }

    fn value(
        &mut self,
        seen: &Seen<'_>,
        index: u8,
        row: &'static FieldSchema,
        span: Range<u32>,
        here: &Here<'_, '_>,
    ) -> fmt::Result {
        let Seen { item, of, is_secret, .. } = *seen;
        let element = seen.index.is_some();
        let guide = self.parent.child(self.is_last(seen, index, row));
        let compact = self.is_flexible() && !row.is_classic();
        let snake = of.field_name(index).unwrap_or("");
        let message = self.message;
        let value = Value { item, is_secret, name: snake, row, element, compact, message };
        let ty = TypeName { of, row, element, nullable: self.in_header && self.can_be_null(row) };
        let about = About { of, index, version: self.section.version };
        let about: &dyn fmt::Display = if element { &"" } else { &about };
        let (end, is_cut) = match item {
            EventKind::Struct(_) | EventKind::Array(..) => here.end(),
            _ => (span.end, false),
        };
        let name = Name { of, index, row, element: seen.index, snake: self.in_header };
        let mark = if value.error().is_some() { Mark::Error } else { cut_if(is_cut) };
        let whole = span.start..end;
        let mut out = match element {
            true => self.out.of(self.out.part),
            false => self.out.of_field(of, index),
        };
        out.marked_row(guide, &name, &ty, Some(&value), whole, mark, about)?;
        match item {
            EventKind::Array(_, count) => {
                self.parent = guide;
                if let Some(slot) = self.counts.get_mut(usize::from(seen.level)) {
                    *slot = count;
                }
                let length = Length { compact, length: Some(count) };
                let about = Follow(count);
                let guide = guide.child(count == 0);
                self.out.row(guide, &"length", &length.ty(), Some(&length), span, &about)
            }
            EventKind::Struct(_) => {
                self.parent = guide;
                if span.is_empty() {
                    return Ok(());
                }
                let is_last = of.child(row).is_none_or(|child| !self.has_rows(child));
                let about = "1: the structure is not null.";
                let guide = guide.child(is_last);
                self.out.row(guide, &"marker", &"int8", Some(&1), span, &about)
            }
            EventKind::Records(_, chunk) => {
                let split = span.end.saturating_sub(chunk.bytes.len() as u32);
                let length = Length { compact, length: Some(chunk.total()) };
                let (span, about) = (span.start..split, Bytes(chunk.total()));
                let is_last = chunk.bytes.is_empty();
                let below = guide.child(is_last);
                self.out.row(below, &"length", &length.ty(), Some(&length), span, &about)?;
                records::walk(self.out, guide, split, &self.section.log(chunk.bytes))
            }
            _ => match Inner::of_event(&item) {
                Some(inner) => {
                    let length = Length { compact, length: Some(inner.len()) };
                    let length = (length.ty(), &length as &dyn fmt::Display);
                    rows_of_inner(self.out, guide, span, length, &inner)
                }
                None => Ok(()),
            },
        }
    }

    /// Moves up from the row of a tagged field after its value.
    fn value_end(&mut self, seen: &Seen<'_>) -> fmt::Result {
        if seen.is_tagged() {
            self.parent = self.parent.parent();
        }
        Ok(())
    }

    fn struct_end(&mut self, seen: &Seen<'_>) -> fmt::Result {
        // The end of a structure is reported one level above its fields, except for the end of the message
        // itself.
        let level = usize::from(seen.level) + usize::from(seen.field.is_some());
        let tags = self.tags.get_mut(level).and_then(Option::take);
        if tags.is_some() {
            self.parent = self.parent.parent();
        } else if self.is_flexible() {
            let (guide, span) = (self.parent.child(true), seen.span.clone());
            let about = "No tagged fields.";
            let mut out = self.out.of(Part::TaggedFields);
            out.row(guide, &TAGGED_FIELDS, &"uvarint", Some(&0), span, &about)?;
        }
        self.parent = self.parent.parent();
        Ok(())
    }

    fn tags_begin(&mut self, seen: &Seen<'_>, count: u32, here: &Here<'_, '_>) -> fmt::Result {
        let (end, is_cut) = here.end_of_tags(seen.level);
        let (guide, span) = (self.parent.child(true), seen.span.start..end);
        let about = "Number of tagged fields.";
        let value = Some(&count as &dyn fmt::Display);
        let (mut out, mark) = (self.out.of(Part::TaggedFields), cut_if(is_cut));
        out.marked_row(guide, &TAGGED_FIELDS, &"uvarint", value, span, mark, &about)?;
        self.parent = guide;
        if let Some(slot) = self.tags.get_mut(usize::from(seen.level)) {
            *slot = Some(count);
        }
        Ok(())
    }

    /// Outputs the rows for the tag and the size of a tagged field. Returns the byte offset of its value.
    fn tag_begin(&mut self, seen: &Seen<'_>) -> Result<u32, fmt::Error> {
        let start = seen.span.start;
        let last_of_section = match self.tags.get_mut(usize::from(seen.level)) {
            Some(Some(left)) => {
                *left = left.saturating_sub(1);
                *left == 0
            }
            _ => true,
        };
        let Some(tag) = self.section.tag_at(start) else { return Ok(start) };
        let guide = self.parent.child(last_of_section);
        let whole = start..tag.value.end;
        let name = format_args!("tag {}", tag.number);
        let value = Some(&Count(tag.value.end - tag.value.start, "byte") as &dyn fmt::Display);
        let mut out = self.out.of(Part::TaggedFields);
        out.row(guide, &name, &"tagged_field", value, whole, &"")?;
        let below = guide.child(false);
        let (size_at, value_at) = (tag.size_at, tag.value.start);
        let size = tag.value.end - tag.value.start;
        let (number, number_span) = (Some(&tag.number as &dyn fmt::Display), start..size_at);
        out.row(below, &"tag", &"uvarint", number, number_span, &"Number of the field.")?;
        let about = "Number of bytes of its value.";
        out.row(below, &"size", &"uvarint", Some(&size), size_at..value_at, &about)?;
        self.parent = guide;
        Ok(value_at)
    }

    fn unknown_tag(&mut self, seen: &Seen<'_>, tag: u32, chunk: Chunk<'_>) -> fmt::Result {
        let start = self.tag_begin(seen)?;
        let (guide, span) = (self.parent.child(true), start..seen.span.end);
        let about = format_args!("No field {tag} is known.");
        let mut out = self.out.of(Part::TaggedFields);
        out.row(guide, &"value", &"bytes", Some(&Raw(chunk.bytes)), span, &about)?;
        self.parent = self.parent.parent();
        Ok(())
    }

    fn is_flexible(&self) -> bool {
        self.section.message.is_flexible(self.section.version)
    }

    fn can_be_null(&self, row: &FieldSchema) -> bool {
        u8::try_from(self.section.version).is_ok_and(|version| row.nullable().contains(version))
    }

    fn in_line(&self, row: &FieldSchema) -> bool {
        u8::try_from(self.section.version).is_ok_and(|version| row.in_line(version))
    }

    fn has_rows(&self, of: &StructSchema) -> bool {
        self.is_flexible() || of.fields().iter().any(|row| self.in_line(row))
    }

    fn is_last(&self, seen: &Seen<'_>, index: u8, row: &FieldSchema) -> bool {
        if let Some(element) = seen.index {
            return self.counts.get(usize::from(seen.level)) == Some(&(element + 1));
        }
        let later = seen.of.fields().get(usize::from(index) + 1..).unwrap_or(&[]);
        row.tag().is_some() || !self.is_flexible() && !later.iter().any(|row| self.in_line(row))
    }
}

const TAGGED_FIELDS: &str = "tagged_fields";

/// Returns the first sentence of a message's description. It says what the message is for. The sentences
/// after it are about versions.
fn first_sentence(text: &str) -> &str {
    let end = text.find(". ").map_or(text.len(), |at| at + 1);
    text.get(..end).unwrap_or(text)
}

/// The name of a field or element.
struct Name {
    of: &'static StructSchema,
    index: u8,
    row: &'static FieldSchema,
    element: Option<u32>,
    /// `true` to print the name in snake_case, as is usual for headers.
    snake: bool,
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { of, index, row, .. } = *self;
        match self.element {
            Some(element) => {
                let ty = TypeName { of, row, element: true, nullable: false };
                write!(f, "{ty}[{element}]")
            }
            None if self.snake => f.write_str(of.field_name(index).unwrap_or("")),
            None => write!(f, "{}", FieldName { of, index }),
        }
    }
}

/// The description of an array's length.
struct Follow(u32);

impl fmt::Display for Follow {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let verb = if self.0 == 1 { "follows" } else { "follow" };
        write!(f, "{} {verb}.", Count(self.0, "element"))
    }
}

/// The description of a length in bytes.
struct Bytes(u32);

impl fmt::Display for Bytes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let verb = if self.0 == 1 { "follows" } else { "follow" };
        write!(f, "{} {verb}.", Count(self.0, "byte"))
    }
}
