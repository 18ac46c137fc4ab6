//! The body of a message as JSON, in the form that Kafka's `JsonConverter` classes write.
//!
//! Names are in lower camel case. Bytes and records are in base64, uuids in URL-safe base64 without padding.
//! Omits fields that the version lacks, tagged fields that the bytes do not contain, and unknown tagged
//! fields.

// `records` prints the records of a field, and `part` a part of a log.

mod part;
mod records;

use super::name::FieldName;
use super::seen::Seen;
use super::width::spaces;
use super::{Inner, Log, Of, Section, Subject, Unpack};
use crate::stream::EventKind;
use core::fmt::{self, Write};

pub(super) use part::Progress;

/// The text that replaces a secret in trees and JSON.
pub const MASK: &str = "***";

/// Prints the body of a message, or batches of records, as JSON: on one line with `{}`, on several with `{:#}`.
///
/// Malformed bytes are printed up to the first error. All open brackets are then closed.
#[derive(Clone, Copy, Debug)]
pub struct Json<'a> {
    of: Of<'a>,
    unpack: Option<Unpack>,
}

impl<'a> Json<'a> {
    /// Returns the JSON of the body in `subject`.
    pub const fn new(subject: Subject<'a>) -> Self {
        Self { of: Of::Message(subject), unpack: None }
    }

    /// Returns the JSON of consecutive batches, such as a log segment. Without [`unpacked`](Self::unpacked), it is a string
    /// in base64.
    pub const fn of_batches(bytes: &'a [u8]) -> Self {
        Self::of_log(Log::new(bytes))
    }

    /// Returns the JSON of the batches in `log`. Without [`unpacked`](Self::unpacked), it is a string in base64, which is
    /// masked as a whole if it contains a secret.
    pub const fn of_log(log: Log<'a>) -> Self {
        Self { of: Of::Batches(log), unpack: None }
    }

    /// Prints records as objects, and decompresses them with `unpack`. Also prints messages inside of bytes as objects,
    /// such as the subscription of a consumer. Their unknown tagged fields are in the member `unknownTags`.
    ///
    /// A record has the members `offset`, `timestamp`, `key`, `value` and `headers`. Its member `batch` tells that a
    /// batch begins with it, and has the properties of the batch that are unusual. Bytes that are not text are
    /// objects with the member `base64`.
    pub const fn unpacked(self, unpack: Unpack) -> Self {
        Self { unpack: Some(unpack), ..self }
    }
}

impl fmt::Display for Json<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.write(f.alternate(), &mut Progress::default(), f)
    }
}

impl Json<'_> {
    /// Prints the JSON, after the parts of a log that `progress` is about.
    pub(super) fn write(
        &self,
        pretty: bool,
        progress: &mut Progress,
        f: &mut dyn Write,
    ) -> fmt::Result {
        let unpack = self.unpack;
        let mut printer = Printer { f, pretty, unpack, arrays: 0, depth: 0, follows: false };
        match (&self.of, unpack) {
            (Of::Message(subject), _) => match subject.sections().body {
                Some(section) => printer.section(&section, false),
                None => Ok(()),
            },
            (Of::Batches(log), Some(unpack)) => printer.array_part(log, unpack, progress),
            (Of::Batches(log), None) => printer.base64_part(log, progress),
        }
    }
}

struct Printer<'f> {
    f: &'f mut dyn Write,
    pretty: bool,
    unpack: Option<Unpack>,
    /// A bit for each open bracket, which is 1 if the bracket belongs to an array. The lowest bit is for the
    /// innermost bracket.
    arrays: u32,
    depth: u32,
    /// `true` if the next value needs a comma before it.
    follows: bool,
}

impl Printer<'_> {
    /// Prints a body. `is_inner` is `true` to print its unknown tagged fields too, so that no bytes are lost.
    fn section(&mut self, section: &Section<'_>, is_inner: bool) -> fmt::Result {
        let Ok(mut decoder) = section.decoder() else { return Ok(()) };
        let (mut input, mut secrets, depth) = (section.bytes, section.secrets(), self.depth);
        let mut in_tags = false;
        while let Ok(Some(event)) = decoder.next(&mut input)
            && let Some(seen) = Seen::new(&event, &mut secrets)
        {
            match seen.item {
                EventKind::UnknownTaggedField(tag, chunk) if is_inner => {
                    if !core::mem::replace(&mut in_tags, true) {
                        self.member(&"unknownTags")?;
                        self.open(true)?;
                    }
                    self.unknown_tag(tag, chunk.bytes)?;
                }
                _ => {
                    if core::mem::take(&mut in_tags) {
                        self.close()?;
                    }
                    self.event(section, &seen)?;
                }
            }
        }
        while self.depth > depth {
            self.close()?;
        }
        Ok(())
    }

    fn event(&mut self, section: &Section<'_>, seen: &Seen<'_>) -> fmt::Result {
        if matches!(seen.item, EventKind::StructEnd(_) | EventKind::ArrayEnd(_)) {
            return self.close();
        }
        if matches!(seen.item, EventKind::TaggedFields(_) | EventKind::UnknownTaggedField(..)) {
            return Ok(());
        }
        match seen.field {
            Some((index, _)) if seen.index.is_none() => {
                self.member(&FieldName { of: seen.of, index }.in_json())?;
            }
            Some(_) => self.item()?,
            None => {}
        }
        match seen.item {
            _ if seen.is_secret => write!(self.f, "\"{MASK}\"")?,
            EventKind::Struct(_) => return self.open(false),
            EventKind::Array(..) => return self.open(true),
            EventKind::Null(_) => self.f.write_str("null")?,
            EventKind::Bool(_, value) => write!(self.f, "{value}")?,
            EventKind::I8(_, value) => write!(self.f, "{value}")?,
            EventKind::I16(_, value) => write!(self.f, "{value}")?,
            EventKind::U16(_, value) => write!(self.f, "{value}")?,
            EventKind::I32(_, value) => write!(self.f, "{value}")?,
            EventKind::U32(_, value) => write!(self.f, "{value}")?,
            EventKind::I64(_, value) => write!(self.f, "{value}")?,
            EventKind::F64(_, value) if value.is_nan() => self.f.write_str("\"NaN\"")?,
            EventKind::F64(_, f64::INFINITY) => self.f.write_str("\"Infinity\"")?,
            EventKind::F64(_, f64::NEG_INFINITY) => self.f.write_str("\"-Infinity\"")?,
            EventKind::F64(_, value) => write!(self.f, "{value:?}")?,
            EventKind::Uuid(_, value) => {
                self.f.write_char('"')?;
                base64(&value.0, Alphabet::Url, self.f)?;
                self.f.write_char('"')?;
            }
            EventKind::Str(_, chunk) => string(chunk.bytes, self.f)?,
            EventKind::Records(_, chunk) => match self.unpack {
                Some(unpack) => return self.records(&section.log(chunk.bytes), unpack),
                None => self.batches(&section.log(chunk.bytes), chunk.bytes)?,
            },
            EventKind::Bytes(_, chunk) => match Inner::of_event(&seen.item) {
                Some(inner) if self.unpack.is_some() => return self.inner(&inner),
                _ => self.base64(chunk.bytes)?,
            },
            EventKind::StructEnd(_)
            | EventKind::ArrayEnd(_)
            | EventKind::TaggedFields(_)
            | EventKind::UnknownTaggedField(..)
            | EventKind::Trailing(_) => {}
        }
        self.follows = true;
        Ok(())
    }

    /// Prints a message inside of bytes, with its name and version.
    fn inner(&mut self, inner: &Inner<'_>) -> fmt::Result {
        let subject = inner.subject();
        self.open(false)?;
        self.value("message", &format_args!("\"{}\"", subject.message().name()))?;
        self.value("version", &subject.version())?;
        if inner.stated_version != subject.version() {
            self.value("statedVersion", &inner.stated_version)?;
        }
        self.member(&"body")?;
        if let Some(body) = subject.sections().body {
            self.section(&body, true)?;
        }
        self.close()
    }

    /// Prints an element of `unknownTags`.
    fn unknown_tag(&mut self, tag: u32, bytes: &[u8]) -> fmt::Result {
        self.item()?;
        self.open(false)?;
        self.value("tag", &tag)?;
        self.value("hex", &'"')?;
        bytes.iter().try_for_each(|byte| write!(self.f, "{byte:02x}"))?;
        self.f.write_char('"')?;
        self.close()
    }

    /// Prints batches of `log` in base64, or the mask if they contain a secret.
    fn batches(&mut self, log: &Log<'_>, bytes: &[u8]) -> fmt::Result {
        if log.masks(bytes) { write!(self.f, "\"{MASK}\"") } else { self.base64(bytes) }
    }

    fn base64(&mut self, bytes: &[u8]) -> fmt::Result {
        self.f.write_char('"')?;
        base64(bytes, Alphabet::Standard, self.f)?;
        self.f.write_char('"')
    }

    /// Prints a member with a value that needs no escapes.
    fn value(&mut self, name: &str, value: &dyn fmt::Display) -> fmt::Result {
        self.member(&name)?;
        self.follows = true;
        write!(self.f, "{value}")
    }

    /// Prints the comma, the line break and the name before the value of a member.
    fn member(&mut self, name: &dyn fmt::Display) -> fmt::Result {
        self.item()?;
        let space = if self.pretty { " " } else { "" };
        write!(self.f, "\"{name}\":{space}")
    }

    /// Prints the comma and the line break before an element or a member.
    fn item(&mut self) -> fmt::Result {
        if self.follows {
            self.f.write_char(',')?;
        }
        self.line()
    }

    fn open(&mut self, array: bool) -> fmt::Result {
        self.f.write_char(if array { '[' } else { '{' })?;
        self.arrays = self.arrays << 1 | u32::from(array);
        self.depth += 1;
        self.follows = false;
        Ok(())
    }

    fn close(&mut self) -> fmt::Result {
        let array = self.arrays & 1 != 0;
        self.arrays >>= 1;
        self.depth = self.depth.saturating_sub(1);
        if self.follows {
            self.line()?;
        }
        self.follows = true;
        self.f.write_char(if array { ']' } else { '}' })
    }

    fn line(&mut self) -> fmt::Result {
        if self.pretty {
            self.f.write_char('\n')?;
            spaces(self.depth as usize * 2, self.f)?;
        }
        Ok(())
    }
}

/// Writes a string in quotes. Replaces bytes that are not UTF-8 by U+FFFD, as Java does.
fn string(bytes: &[u8], f: &mut dyn Write) -> fmt::Result {
    f.write_char('"')?;
    let mut rest = bytes;
    while let Some(chunk) = rest.utf8_chunks().next() {
        escaped(chunk.valid(), f)?;
        let mut used = chunk.valid().len() + chunk.invalid().len();
        if let Some(after) = rest.get(chunk.valid().len()..)
            && !chunk.invalid().is_empty()
        {
            f.write_char(char::REPLACEMENT_CHARACTER)?;
            // Java replaces the bytes of a surrogate by one U+FFFD, not each byte by its own U+FFFD.
            if let [0xed, 0xa0..=0xbf, more @ ..] = after {
                used = chunk.valid().len() + 2 + usize::from(matches!(more, [0x80..=0xbf, ..]));
            }
        }
        rest = rest.get(used..).unwrap_or(&[]);
    }
    f.write_char('"')
}

/// Writes text with escapes for the characters that a JSON string cannot contain.
pub(super) fn escaped(text: &str, f: &mut dyn Write) -> fmt::Result {
    let mut rest = text;
    while let Some(at) = rest.bytes().position(|byte| matches!(byte, b'"' | b'\\' | ..b' '))
        && let Some((plain, after)) = rest.split_at_checked(at)
    {
        f.write_str(plain)?;
        let mut after = after.chars();
        match after.next().unwrap_or_default() {
            '"' => f.write_str("\\\"")?,
            '\\' => f.write_str("\\\\")?,
            '\n' => f.write_str("\\n")?,
            '\r' => f.write_str("\\r")?,
            '\t' => f.write_str("\\t")?,
            c => write!(f, "\\u{:04x}", u32::from(c))?,
        }
        rest = after.as_str();
    }
    f.write_str(rest)
}

#[derive(Clone, Copy, PartialEq)]
enum Alphabet {
    /// The standard alphabet, with padding.
    Standard,
    /// The alphabet for URLs and file names, without padding.
    Url,
}

/// Writes bytes in base64 (RFC 4648).
fn base64(bytes: &[u8], alphabet: Alphabet, f: &mut dyn Write) -> fmt::Result {
    let digits = match alphabet {
        Alphabet::Standard => b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/",
        Alphabet::Url => b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_",
    };
    // A call of `f` takes longer than finding a digit, so digits are written in lines.
    for bytes in bytes.chunks(48) {
        let mut line = [b'='; 64];
        for (three, four) in bytes.chunks(3).zip(line.chunks_mut(4)) {
            let bits = three.iter().zip([16, 8, 0]).map(|(byte, shift)| u32::from(*byte) << shift);
            let bits: u32 = bits.sum();
            for (digit, shift) in four.iter_mut().zip([18, 12, 6, 0]).take(three.len() + 1) {
                *digit = digits.get((bits >> shift & 63) as usize).copied().unwrap_or_default();
            }
        }
        let len = match alphabet {
            Alphabet::Standard => bytes.len().div_ceil(3) * 4,
            Alphabet::Url => (bytes.len() * 4).div_ceil(3),
        };
        f.write_str(str::from_utf8(line.get(..len).unwrap_or(&[])).unwrap_or(""))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::format;

    struct With<F: Fn(&mut fmt::Formatter<'_>) -> fmt::Result>(F);
    impl<F: Fn(&mut fmt::Formatter<'_>) -> fmt::Result> fmt::Display for With<F> {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            (self.0)(f)
        }
    }

    #[test]
    fn base64_of_the_rfc() {
        let shown =
            |text: &str| format!("{}", With(|f| base64(text.as_bytes(), Alphabet::Standard, f)));
        for (text, expected) in [
            ("", ""),
            ("f", "Zg=="),
            ("fo", "Zm8="),
            ("foo", "Zm9v"),
            ("foob", "Zm9vYg=="),
            ("fooba", "Zm9vYmE="),
            ("foobar", "Zm9vYmFy"),
        ] {
            assert_eq!(shown(text), expected);
        }
        let bytes = [0xfb, 0xff, 0xfe, 0xff];
        assert_eq!(format!("{}", With(|f| base64(&bytes, Alphabet::Standard, f))), "+//+/w==");
        assert_eq!(format!("{}", With(|f| base64(&bytes, Alphabet::Url, f))), "-__-_w");
    }

    #[test]
    fn strings_are_escaped_and_mended_as_java_does() {
        let shown = |bytes: &[u8]| format!("{}", With(|f| string(bytes, f)));
        assert_eq!(shown(b"a\"\\\n\x01\x7f"), "\"a\\\"\\\\\\n\\u0001\x7f\"");
        assert_eq!(shown(b"x\xed\xa0\x80y"), "\"x\u{fffd}y\"");
        assert_eq!(shown(b"\xed\xa0"), "\"\u{fffd}\"");
        assert_eq!(shown(b"\xf0\x9f\x98"), "\"\u{fffd}\"");
        assert_eq!(shown(b"\xc0\xaf\xff"), "\"\u{fffd}\u{fffd}\u{fffd}\"");
        assert_eq!(shown("日本é".as_bytes()), "\"日本é\"");
    }
}
