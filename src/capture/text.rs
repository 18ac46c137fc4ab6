//! Keeps strings, complete or truncated. Chunks of a string may end inside a character.

use super::CaptureField;
use super::keep::check_whole;
use super::payload::{Payload, Refusal, take_payload};
use crate::error::{Error, Result};
use crate::message::FieldType;
use crate::schema::{Field, FieldId};
use crate::stream::{Chunk, Event};
use crate::wire::{Context, Utf8, VersionSet, Writer};
use core::{fmt, str};
use heapless::string::StringView;
use heapless::{LenType, String};

/// A string to which [`Event::append`] can append: a [`heapless::String`], a [`TruncatedString`] or, with the feature
/// `std`, the standard library's `String`.
pub trait Text {
    /// Appends a chunk of a string. `before` has the last four bytes of the earlier chunks.
    #[doc(hidden)]
    fn append_chunk(&mut self, chunk: Chunk<'_>, before: [u8; 4]) -> Appended;
}

/// The result of appending a chunk.
pub(super) type Appended = core::result::Result<(), Refusal>;

impl Event<'_, '_> {
    /// Appends the text of the event to `text`, if the event belongs to `field`. Returns `true` if it was the end of the
    /// string. A null string appends nothing, and returns `false`.
    ///
    /// Call this for every event. A string can come in several chunks, and a chunk can end within a character. To keep
    /// the strings of an array apart, clear or replace `text` after each.
    ///
    /// ```
    /// use kafka_codec::api::find_coordinator::FindCoordinatorResponse;
    /// use kafka_codec::capture::heapless::String;
    /// use kafka_codec::{Decoder, Message};
    ///
    /// let body = b"\0\0\0\0\0\x01\0\x05k\xc3\xb6ln\0\0\x23\x84";
    /// let mut decoder = Decoder::new(&FindCoordinatorResponse::SCHEMA, 0, body.len())?;
    /// let mut host = String::<32>::new();
    /// for mut chunk in body.chunks(5) {
    ///     while let Some(event) = decoder.next(&mut chunk)? {
    ///         event.append(FindCoordinatorResponse::host, &mut host)?;
    ///     }
    /// }
    /// assert_eq!(host, "köln");
    /// # Ok::<(), kafka_codec::Error>(())
    /// ```
    ///
    /// # Errors
    /// - [`CaptureOverflow`](crate::ErrorKind::CaptureOverflow) if the string does not fit into a [`heapless::String`]. None of it is appended. A
    ///   [`TruncatedString`] instead keeps the characters that fit.
    /// - [`InvalidUtf8`](crate::ErrorKind::InvalidUtf8) if the text to keep is not UTF-8.
    pub fn append(
        &self,
        field: Field<&'static str>,
        text: &mut (impl Text + ?Sized),
    ) -> Result<bool> {
        let Some(chunk) = self.get(field) else { return Ok(false) };
        match text.append_chunk(chunk, self.decoder.before_chunk()) {
            Ok(()) => Ok(chunk.is_last()),
            Err(refusal) => {
                let (kind, offset) = refusal.locate(self.decoder);
                Err(Error { kind, offset, field: field.id() })
            }
        }
    }
}

impl<const N: usize, LenT: LenType> Text for String<N, LenT> {
    #[inline(always)]
    fn append_chunk(&mut self, chunk: Chunk<'_>, before: [u8; 4]) -> Appended {
        self.as_mut_view().append_chunk(chunk, before)
    }
}

// Strings of all capacities share this function, which saves flash.
impl<LenT: LenType> Text for StringView<LenT> {
    fn append_chunk(&mut self, chunk: Chunk<'_>, before: [u8; 4]) -> Appended {
        let (bound, need) =
            (self.capacity() as u32, chunk.total().saturating_add(self.len() as u32));
        if chunk.is_first && need > bound {
            return Err(Refusal::Overflow { bound, need });
        }
        push(self, chunk, Cut::before(chunk, before))
    }
}

/// Keeps a complete string, or fails if it is too long.
impl<const N: usize, LenT: LenType> CaptureField<&'static str> for String<N, LenT> {
    /// Returns an empty string: every string that cannot be null has this default.
    fn absent(_: &'static str) -> Self {
        Self::new()
    }

    fn __reset(&mut self, _: &'static str) {
        self.clear();
    }

    take_payload!(&str, |self| self.as_mut_view());

    fn is_absent(&self, _: &'static str) -> bool {
        self.is_empty()
    }

    fn put<V: VersionSet>(&self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        self.as_str().write::<V>(writer, cx, field);
    }
}

impl<LenT: LenType> Payload for StringView<LenT> {
    fn keep(&mut self, chunk: Chunk<'_>, before: [u8; 4]) -> Appended {
        if chunk.is_first {
            self.clear();
        }
        // Captures often keep long strings, so this fast path is worth its flash. `before` has no meaning for a first chunk.
        let starts_with_character = chunk.is_first || before.is_ascii();
        let fits = chunk.total() as usize <= self.capacity() - self.len();
        if starts_with_character && fits && push_all(self, chunk.bytes).is_some() {
            return Ok(());
        }
        self.append_chunk(chunk, before)
    }

    #[inline(always)]
    fn keep_whole(&mut self, text: &[u8]) -> Option<()> {
        self.clear();
        push_all(self, text)
    }
}

/// The start of a string, as many complete characters as fit in `N` bytes, and the length of the string.
///
/// [`Capture::encode`](super::Capture::encode) writes only the kept characters. Connections and frames refuse a string that
/// has lost some, with [`CaptureOverflow`](crate::ErrorKind::CaptureOverflow).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct TruncatedString<const N: usize> {
    /// The start of the string.
    pub kept: String<N>,
    /// The length of the complete string in bytes.
    pub total: u32,
}

impl<const N: usize> TruncatedString<N> {
    /// Returns `true` if the string is longer than `kept`.
    pub fn is_truncated(&self) -> bool {
        self.total as usize > self.kept.len()
    }
}

impl<const N: usize> Text for TruncatedString<N> {
    fn append_chunk(&mut self, chunk: Chunk<'_>, before: [u8; 4]) -> Appended {
        if chunk.is_first {
            // A program may have filled in `kept` without counting it.
            self.total = self.total.max(self.kept.len() as u32).saturating_add(chunk.total());
        }
        // After a character that did not fit, later characters must not be kept either.
        let (position, cut) =
            (self.total.saturating_sub(chunk.total()), Cut::before(chunk, before));
        if position as usize != self.kept.len() + usize::from(cut.len()) {
            return Ok(());
        }
        push(self.kept.as_mut_view(), chunk, cut)
    }
}

impl<const N: usize> CaptureField<&'static str> for TruncatedString<N> {
    fn absent(_: &'static str) -> Self {
        Self { kept: String::new(), total: 0 }
    }

    fn __reset(&mut self, _: &'static str) {
        self.kept.clear();
        self.total = 0;
    }

    take_payload!(&str, |self| self);

    fn is_absent(&self, _: &'static str) -> bool {
        self.total == 0 && self.kept.is_empty()
    }

    fn put<V: VersionSet>(&self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        check_whole(writer, cx, field, self.kept.len(), self.total);
        self.kept.put::<V>(writer, cx, field);
    }
}

impl<const N: usize> Payload for TruncatedString<N> {
    fn keep(&mut self, chunk: Chunk<'_>, before: [u8; 4]) -> Appended {
        if chunk.is_first {
            self.__reset("");
            // The first character that does not fit has to be valid too.
            let (fitting, rest) = chunk.bytes.split_at_checked(N).unwrap_or((chunk.bytes, &[]));
            if rest.first().is_none_or(u8::is_ascii)
                && push_all(self.kept.as_mut_view(), fitting).is_some()
            {
                self.total = chunk.total();
                return Ok(());
            }
        }
        self.append_chunk(chunk, before)
    }
}

/// Appends the characters that end in a chunk, as far as they fit. `cut` is the start of the first one.
pub(super) fn push(
    kept: &mut (impl fmt::Write + ?Sized),
    chunk: Chunk<'_>,
    mut cut: Cut,
) -> Appended {
    if cut.len() == 0 && shortcut!(push_all(kept, chunk.bytes)).is_some() {
        return Ok(());
    }
    // The character begins `begun` bytes before the last `left` bytes of the chunk.
    let invalid =
        |begun: u8, left: usize| Err(Refusal::InvalidUtf8 { back: left as u32 + u32::from(begun) });
    // Byte by byte, since a chunk can end inside a character. Small code then does not link `str::from_utf8`.
    for (at, byte) in chunk.bytes.iter().enumerate() {
        let begun = cut.len();
        let character = if begun == 0 && byte.is_ascii() {
            Ok(Some(char::from(*byte)))
        } else {
            cut.push(*byte)
        };
        match character {
            Ok(Some(character)) if kept.write_char(character).is_err() => return Ok(()),
            Ok(_) => {}
            Err(()) => return invalid(begun, chunk.bytes.len() - at),
        }
    }
    if chunk.is_last() && cut.len() > 0 { invalid(cut.len(), 0) } else { Ok(()) }
}

/// Appends `text`, or returns `None` if it does not fit or is not UTF-8.
fn push_all(kept: &mut (impl fmt::Write + ?Sized), text: &[u8]) -> Option<()> {
    kept.write_str(str::from_utf8(text).ok()?).ok()
}

/// The start of a character whose other bytes are in the next chunk.
#[derive(Clone, Copy)]
pub(super) struct Cut {
    bytes: Utf8,
    /// The bits of the code point so far.
    code: u32,
}

impl Cut {
    const EMPTY: Self = Self { bytes: Utf8::NONE, code: 0 };

    /// Returns the start of the character that a chunk continues, if it continues one.
    pub(super) fn before(chunk: Chunk<'_>, before: [u8; 4]) -> Self {
        let mut cut = Self::EMPTY;
        if !chunk.is_first {
            // Bytes at the end of an earlier character are refused, and leave `cut` empty.
            before.into_iter().for_each(|byte| _ = cut.push(byte));
        }
        cut
    }

    /// Returns the number of bytes of the character so far, or 0 between characters.
    const fn len(&self) -> u8 {
        self.bytes.len
    }

    /// Adds a byte, and returns the character if it is complete.
    ///
    /// # Errors
    /// An error if `byte` cannot follow the earlier bytes of the character.
    fn push(&mut self, byte: u8) -> core::result::Result<Option<char>, ()> {
        let is_first = self.len() == 0;
        if !self.bytes.push(byte) {
            return Err(());
        }
        self.code = if is_first {
            // The first byte of a longer character starts with as many ones as the character has
            // bytes, and a zero.
            let marks = if self.bytes.left == 0 { 0 } else { self.bytes.left + 1 };
            u32::from(byte & 0x7f >> marks)
        } else {
            self.code << 6 | u32::from(byte & 0x3f)
        };
        Ok(if self.bytes.left == 0 { char::from_u32(self.code) } else { None })
    }
}
