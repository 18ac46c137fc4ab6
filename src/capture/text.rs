//! Keeps strings, complete or truncated. Chunks of a string may end inside a character.

use super::cursor::Cut;
use super::{CaptureField, Cursor};
use crate::error::Result;
use crate::schema::FieldId;
use crate::stream::{Chunk, Encoder, Value};
use core::str;
use heapless::string::StringView;
use heapless::{LenType, String};

/// Keeps a complete string, or fails if it is too long.
impl<const N: usize, LenT: LenType> CaptureField<&'static str> for String<N, LenT> {
    /// Returns an empty string: every string that cannot be null has this default.
    fn absent(_: &'static str) -> Self {
        Self::new()
    }

    fn take(&mut self, cursor: &mut Cursor<'_, '_>, _: u8) -> bool {
        let Some(chunk) = cursor.chunk() else { return true };
        if chunk.is_first && chunk.total() as usize > N {
            return cursor.overflow(N, chunk.total());
        }
        take_text(self.as_mut_view(), chunk, cursor)
    }

    fn is_absent(&self, _: &'static str) -> bool {
        self.is_empty()
    }

    fn put(&self, encoder: &mut Encoder<'_>, field: FieldId) -> Result<()> {
        encoder.put_value(field, Value::Str(self))
    }
}

/// The start of a string, as many complete characters as fit in `N` bytes, and the length of the string.
///
/// Only the kept characters are encoded.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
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

impl<const N: usize> CaptureField<&'static str> for TruncatedString<N> {
    fn absent(_: &'static str) -> Self {
        Self { kept: String::new(), total: 0 }
    }

    fn take(&mut self, cursor: &mut Cursor<'_, '_>, _: u8) -> bool {
        let Some(chunk) = cursor.chunk() else { return true };
        if chunk.is_first {
            self.total = chunk.total();
        }
        // After a character that did not fit, later characters must not be kept either.
        let before = self.total.saturating_sub(chunk.total()) as usize;
        if chunk.is_first || before == self.kept.len() + usize::from(cursor.cut.len()) {
            return take_text(self.kept.as_mut_view(), chunk, cursor);
        }
        chunk.is_last()
    }

    fn is_absent(&self, _: &'static str) -> bool {
        self.total == 0
    }

    fn put(&self, encoder: &mut Encoder<'_>, field: FieldId) -> Result<()> {
        encoder.put_value(field, Value::Str(&self.kept))
    }
}

/// Appends the characters of a chunk as far as they fit. Returns `true` after the last chunk, and `false`
/// after other chunks and after an error. Strings of all capacities share this function, which saves flash.
fn take_text<LenT: LenType>(
    kept: &mut StringView<LenT>,
    chunk: Chunk<'_>,
    cursor: &mut Cursor<'_, '_>,
) -> bool {
    if chunk.is_first {
        kept.clear();
        *cursor.cut = Cut::EMPTY;
    }
    if cursor.cut.len() == 0 && shortcut!(push_all(kept, chunk.bytes)).is_some() {
        return chunk.is_last();
    }
    // Byte by byte, since a chunk can end inside a character. Small code then does not link `str::from_utf8`.
    for (at, byte) in chunk.bytes.iter().enumerate() {
        let begun = cursor.cut.len();
        match cursor.cut.push(*byte) {
            Ok(None) => {}
            Ok(Some(character)) => {
                if kept.push(character).is_err() {
                    return chunk.is_last();
                }
            }
            Err(()) => return cursor.not_utf8(chunk, at, begun),
        }
    }
    let begun = cursor.cut.len();
    if chunk.is_last() && begun > 0 {
        return cursor.not_utf8(chunk, chunk.bytes.len(), begun);
    }
    chunk.is_last()
}

/// Appends `text`, or returns `None` if it does not fit or is not UTF-8.
fn push_all<LenT: LenType>(kept: &mut StringView<LenT>, text: &[u8]) -> Option<()> {
    kept.push_str(str::from_utf8(text).ok()?).ok()
}
