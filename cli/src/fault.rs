//! The description of the first fault in a message, with the path to its field.

use crate::path::Path;
use crate::target::Framed;
use kafka_codec::inspect::{Framing, Subject, find as find_message};
use kafka_codec::schema::Role;
use kafka_codec::{Decoder, Error, ErrorKind, Mode};
use std::fmt;

/// The first fault in a message.
///
/// Prints a line such as `MetadataRequest v12, byte 0x0040, field topics[1].name: ..`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    /// The name and the version of the header or body.
    pub message: String,
    /// The offset in all bytes.
    pub at: usize,
    /// The path to the field, or an empty string.
    pub field: String,
    /// The description of the fault.
    pub what: String,
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { message, at, field, what } = self;
        write!(f, "{message}, byte 0x{at:04x}")?;
        if !field.is_empty() {
            write!(f, ", field {field}")?;
        }
        write!(f, ": {what}")
    }
}

/// Returns the first fault, or `None` if there is none.
pub fn find(framed: &Framed<'_>) -> Option<Fault> {
    let subject = &framed.subject;
    let Error { kind, offset, .. } = subject.check().err()?;
    // A strict walk also stops at a client id that is not UTF-8, which is no fault.
    let found = sections(framed).iter().filter_map(in_section).find(|it| it.at == offset as usize);
    Some(found.unwrap_or_else(|| Fault {
        message: format!("{} v{}", subject.message().name(), subject.version()),
        at: offset as usize,
        field: String::new(),
        what: match kind {
            ErrorKind::Truncated { need, remaining } => {
                format!("the size says {need} bytes ({remaining} follow)")
            }
            _ => kind.to_string(),
        },
    }))
}

/// The length of the size before a message.
pub const SIZE: usize = 4;

/// Describes how many bytes are missing if fewer follow than the size before a message says.
pub fn cut(framed: &Framed<'_>) -> Option<String> {
    let (size, after) = framed.subject.bytes().split_first_chunk()?;
    let (size, len) = (i32::from_be_bytes(*size), after.len());
    let missing = usize::try_from(size).ok()?.checked_sub(len).filter(|missing| *missing > 0)?;
    (framed.framing == Framing::Size).then(|| {
        format!("the size says {size} bytes, but only {len} follow: {missing} are missing")
    })
}

/// A header or body, and its offset in the bytes.
pub struct Section<'b> {
    /// The header or body.
    pub subject: Subject<'b>,
    /// The offset of its first byte.
    pub base: usize,
}

/// Returns the header, if there is one, and the body, if the end of the header can be found.
pub fn sections<'b>(framed: &Framed<'b>) -> Vec<Section<'b>> {
    let subject = &framed.subject;
    let start = if framed.framing == Framing::Size { SIZE } else { 0 };
    let mut sections = Vec::new();
    if framed.framing != Framing::Body {
        let name = match subject.message().role {
            Role::Response => "ResponseHeader",
            _ => "RequestHeader",
        };
        let version = subject.message().header_version(subject.version());
        let bytes = subject.bytes().get(start..).unwrap_or(&[]);
        let header = subject.header().or_else(|| {
            Subject::new(find_message(name).next()?, version?, Framing::Body, bytes).ok()
        });
        sections.extend(header.map(|subject| Section { subject, base: start }));
    }
    let header_len = sections.first().map_or(0, |header| header.subject.bytes().len());
    let base = start + header_len;
    sections.extend(subject.body().map(|subject| Section { subject, base }));
    sections
}

fn in_section(section: &Section<'_>) -> Option<Fault> {
    let Section { subject, base } = section;
    let mut path = Path::new(subject.message().body);
    let Error { kind, offset, field } = walk(subject, subject.bytes(), &mut path).err()?;
    Some(Fault {
        message: format!("{} v{}", subject.message().name(), subject.version()),
        at: offset as usize + base,
        field: path.to(field),
        what: kind.to_string(),
    })
}

fn walk(subject: &Subject<'_>, mut input: &[u8], path: &mut Path) -> Result<(), Error> {
    let len = input.len();
    let mut decoder = Decoder::with_mode(Mode::Strict, subject.message(), subject.version(), len)?;
    while let Some(event) = decoder.next(&mut input)? {
        path.step(&event);
    }
    Ok(())
}
