//! The errors of typed decoding.
//!
//! A [`Reader`] only stores which check has failed, so that successful reads stay fast. The exact error is
//! found later, by reading the faulty bytes again.

use super::{Context, Extent, Reader, check_tag_count};
use crate::error::{Error, ErrorKind};
use crate::schema::{FieldId, Kind};

/// The first error of a reader, or 0 if there is none. A single number, since readers are copied often. Its
/// upper 16 bits are the code of a [`What`], the next 16 bits are the [`Context`], and the lower 32 bits are
/// the field.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Fault(u64);

/// The part of a message that is faulty.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum What {
    /// A value of this kind. For [`Kind::Struct`], this is the byte before a nullable structure, which says
    /// if the structure is present.
    Value(Kind),
    /// The count of an array with elements of this kind.
    Count(Kind),
    /// The number of tagged fields of a structure.
    TagCount,
    /// The tag of a tagged field, which is not a valid varint.
    TagNumber,
    /// The tag of a tagged field, which is not above the tag before it.
    TagOrder,
    /// The tag of a tagged field that exists only in other versions.
    TagVersion,
    /// The size of a tagged field, which is not a valid varint or larger than the number of bytes that are
    /// left.
    TagLength,
    /// The size of the known tagged field with this tag, which does not match the value. The error is located
    /// at the end of the value.
    TagSize(u8),
    /// The value of the known tagged field with this tag, which is the default and so must be omitted. The
    /// error is located at the end of the value.
    TagAtDefault(u8),
}

impl What {
    /// Returns a number above 0 from which [`of`](Self::of) restores this value.
    const fn code(self) -> u16 {
        let (what, of) = match self {
            Self::Value(kind) => (1, kind as u8),
            Self::Count(kind) => (2, kind as u8),
            Self::TagCount => (3, 0),
            Self::TagNumber => (4, 0),
            Self::TagOrder => (5, 0),
            Self::TagVersion => (6, 0),
            Self::TagLength => (7, 0),
            Self::TagSize(tag) => (8, tag),
            Self::TagAtDefault(tag) => (9, tag),
        };
        what << 8 | of as u16
    }

    fn of(code: u16) -> Self {
        let [what, of] = code.to_be_bytes();
        let kind = Kind::ALL.get(usize::from(of)).copied().unwrap_or(Kind::Struct);
        match what {
            1 => Self::Value(kind),
            2 => Self::Count(kind),
            3 => Self::TagCount,
            4 => Self::TagNumber,
            5 => Self::TagOrder,
            6 => Self::TagVersion,
            7 => Self::TagLength,
            8 => Self::TagSize(of),
            _ => Self::TagAtDefault(of),
        }
    }
}

impl Fault {
    pub(super) const NONE: Self = Self(0);

    #[inline(always)]
    pub(super) const fn new(what: What, cx: Context, field: FieldId) -> Self {
        let front = (what.code() as u64) << 16 | cx.0 as u64;
        Self(front << 32 | field.bits() as u64)
    }

    #[inline(always)]
    pub(super) const fn is_none(self) -> bool {
        self.0 == 0
    }

    const fn field(self) -> FieldId {
        FieldId::of_bits(self.0 as u32)
    }

    const fn cx(self) -> Context {
        Context((self.0 >> 32) as u16 as u32)
    }

    fn what(self) -> What {
        What::of((self.0 >> 48) as u16)
    }
}

impl Reader<'_> {
    /// Returns the error of a failed reader. `body` is the whole message.
    #[cold]
    #[inline(never)]
    pub(crate) fn error(&self, body: &[u8]) -> Error {
        // After an error, `rest` is empty, but still points to the start of the faulty value.
        let offset = self.rest.as_ptr().addr().wrapping_sub(body.as_ptr().addr());
        let mut reader = Reader::new(body.get(offset..).unwrap_or(&[]));
        let kind = self.fault.explain(&mut reader);
        let offset = (body.len() - reader.remaining()) as u32;
        Error { kind, offset, field: self.fault.field() }
    }
}

impl Fault {
    /// Returns the kind of the error at the start of `reader`, and moves `reader` to the byte at which the
    /// error is located.
    fn explain(self, reader: &mut Reader<'_>) -> ErrorKind {
        let (cx, what, start) = (self.cx(), self.what(), *reader);
        let read = match what {
            What::Value(kind @ (Kind::Str | Kind::Bytes | Kind::Records)) => {
                reader.skip_checked(kind, cx)
            }
            What::Value(kind) => {
                // For a nullable structure, the faulty value is the byte before it, so the size is 1.
                let (need, remaining) = (u32::from(kind.size().max(1)), reader.remaining() as u32);
                return match reader.rest().first() {
                    Some(&value) if need <= remaining && kind == Kind::Bool => {
                        ErrorKind::InvalidBool { value }
                    }
                    Some(&value) if need <= remaining => ErrorKind::InvalidMarker { value },
                    _ => ErrorKind::Truncated { need, remaining },
                };
            }
            What::Count(kind) => reader.length(Extent::of(kind, true), cx).map(|_| ()),
            What::TagSize(tag) => return ErrorKind::TagSize { tag: u32::from(tag) },
            What::TagAtDefault(tag) => return ErrorKind::TagAtDefault { tag: u32::from(tag) },
            What::TagCount
            | What::TagNumber
            | What::TagOrder
            | What::TagVersion
            | What::TagLength => reader.uvarint(cx).and_then(|number| {
                let remaining = reader.remaining() as u32;
                *reader = start;
                match what {
                    What::TagCount => check_tag_count(number, remaining),
                    What::TagOrder => Err(ErrorKind::TagOrder { tag: number }),
                    What::TagVersion => Err(ErrorKind::TagVersion { tag: number }),
                    _ => Err(ErrorKind::LengthBeyondEnd { length: number, remaining }),
                }
            }),
        };
        // There is an error, since reading has failed here before.
        read.err().unwrap_or(ErrorKind::Structure)
    }
}
