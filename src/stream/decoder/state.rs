//! The position of a [`Decoder`](super::Decoder) in the schema, and the bytes that it keeps between chunks.

use crate::error::ErrorKind;
use crate::schema::{FieldId, FieldSchema, Kind, StructSchema};

/// A structure that is being read.
#[derive(Clone, Copy)]
pub(super) struct Level {
    pub(super) of: &'static StructSchema,
    /// The number of elements of the current array, or the tag of the current tagged field.
    pub(super) count: u32,
    /// The number of elements of the current array that have not been read. Among tagged fields, while `index` is
    /// `FieldId::UNKNOWN`, it is a flag instead: 0 before the first one, and 1 once `count` holds an unknown tag.
    pub(super) elements: u32,
    /// The value that `Decoder::left` should have at the end of the current tagged field.
    pub(super) tag_end: u32,
    /// The number of tagged fields of the structure that have not been read.
    pub(super) tags: u16,
    /// The index of the current field in the schema; `FieldId::UNKNOWN` before the first one and in an
    /// unknown tagged field.
    pub(super) index: u8,
    /// The flags [`IN_ARRAY`] to [`ENDED`].
    pub(super) place: u8,
}

/// Flag: the decoder is in an array, which is the field at `index`.
pub(super) const IN_ARRAY: u8 = 1;
/// Flag: the decoder is in the tagged fields of the structure.
pub(super) const IN_TAGS: u8 = 2;
/// Flag: the structure is in a known tagged field of an enclosing structure.
pub(super) const UNDER_TAG: u8 = 4;
/// Flag: all values read from the structure so far are defaults. Only correct with [`UNDER_TAG`].
pub(super) const PLAIN: u8 = 8;
/// Flag: all values read from the current tagged field so far are defaults.
pub(super) const PLAIN_TAG: u8 = 16;
/// Flag: the decoder is in the bytes after the end of the message.
pub(super) const ENDED: u8 = 32;

impl Level {
    pub(super) const fn new(of: &'static StructSchema, under_tag: u8) -> Self {
        let index = FieldId::UNKNOWN;
        Self { of, count: 0, elements: 0, tag_end: 0, tags: 0, index, place: PLAIN | under_tag }
    }

    #[inline(always)]
    pub(super) fn field(&self) -> FieldId {
        self.of.id().field(self.index)
    }

    #[inline(always)]
    pub(super) fn row(&self) -> Option<&'static FieldSchema> {
        self.of.fields().get(usize::from(self.index))
    }

    #[inline(always)]
    pub(super) fn in_array(&self) -> bool {
        self.place & IN_ARRAY != 0
    }

    pub(super) fn element(&self) -> Option<u32> {
        (self.in_array() && self.elements < self.count).then(|| self.count - self.elements - 1)
    }

    /// Clears the flag which says that all values so far are defaults. The count of an array does so for its elements.
    pub(super) fn not_plain(&mut self) {
        // `PLAIN_TAG` is set only in tagged fields, and `PLAIN` only before them.
        self.place &= !(PLAIN | PLAIN_TAG);
    }

    /// Returns the step that follows the last byte of a value.
    #[inline(always)]
    pub(super) fn after(&self) -> Step {
        match self.place & (IN_ARRAY | IN_TAGS) {
            0 => Step::Field,
            IN_TAGS => Step::TagEnd,
            _ => Step::Element,
        }
    }
}

/// The next thing to read.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Step {
    /// The next field, or the end of the fields.
    Field,
    /// The next element of an array, or the end of the array.
    Element,
    /// The next element of an array of numbers or UUIDs, or the end of the array.
    Number,
    /// The value of the current field or element.
    Value,
    /// The rest of a string, bytes, records, tagged field or trailing bytes.
    Payload,
    /// The first field of the structure that the last event began.
    Enter,
    /// The number of tagged fields.
    TagCount,
    /// The tag of the next tagged field, or the end of the structure.
    Tag,
    /// The size of the current tagged field.
    TagSize,
    /// The end of the current tagged field. It has no bytes, but the size is checked here.
    TagEnd,
    /// The rest of a value that a capture drops. It has no events.
    Unwanted,
    /// The beginning of the message.
    Root,
    /// Nothing, or bytes after the end of the message.
    Done,
    /// Nothing, since there was an error.
    Failed,
}

impl Step {
    /// Returns the step before each element of an array of this kind.
    #[inline(always)]
    pub(super) const fn among(kind: Kind) -> Self {
        // Not all bytes are a valid `bool`.
        if kind.size() != 0 && !matches!(kind, Kind::Bool) { Self::Number } else { Self::Element }
    }
}

// The wide tag aligns the bytes. If that of `Bytes` were 0, a new decoder would link `memset`.
#[derive(Clone, Copy)]
#[repr(u32)]
pub(super) enum Scratch {
    /// The kind of the error. `Decoder::failure` adds the field and the byte offset.
    Failed(ErrorKind),
    /// The bytes so far of a short value or a character that is read byte by byte. Between the chunks of a string, the last
    /// eight bytes are those of `Decoder::keep_tail`.
    Bytes([u8; 16]),
}

impl Scratch {
    pub(super) const EMPTY: Self = Self::Bytes([0; 16]);
}
