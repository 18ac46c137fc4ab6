//! The values that an [`Encoder`] writes, and their types.

use super::Encoder;
use crate::message::{Records, Uuid};
use crate::schema::{Field, FieldSchema, Kind};
use crate::stream::{Chunk, EventKind};
use crate::wire::is_default_number;

/// A single value: a number, `bool`, UUID, string, bytes or records. It cannot be null, a structure or an array.
#[derive(Clone, Copy, Debug, PartialEq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Value<'v> {
    /// A `bool`.
    Bool(bool),
    /// An `i8`.
    I8(i8),
    /// An `i16`.
    I16(i16),
    /// A `u16`.
    U16(u16),
    /// An `i32`.
    I32(i32),
    /// A `u32`.
    U32(u32),
    /// An `i64`.
    I64(i64),
    /// An `f64`.
    F64(f64),
    /// A [`Uuid`].
    Uuid(Uuid),
    /// A string.
    Str(&'v str),
    /// Bytes.
    Bytes(&'v [u8]),
    /// Record batches or message sets.
    Records(&'v [u8]),
}

impl Value<'_> {
    /// Returns the kind of fields that can have this value.
    pub const fn kind(&self) -> Kind {
        match self {
            Self::Bool(_) => Kind::Bool,
            Self::I8(_) => Kind::I8,
            Self::I16(_) => Kind::I16,
            Self::U16(_) => Kind::U16,
            Self::I32(_) => Kind::I32,
            Self::U32(_) => Kind::U32,
            Self::I64(_) => Kind::I64,
            Self::F64(_) => Kind::F64,
            Self::Uuid(_) => Kind::Uuid,
            Self::Str(_) => Kind::Str,
            Self::Bytes(_) => Kind::Bytes,
            Self::Records(_) => Kind::Records,
        }
    }

    /// Returns `true` if this value is the default of the field `row`, which must have the same kind.
    pub(crate) fn is_default_of(&self, row: &FieldSchema) -> bool {
        match self {
            Self::Str(text) => text.is_empty() && !row.default().is_null(),
            Self::Bytes(bytes) | Self::Records(bytes) => {
                bytes.is_empty() && !row.default().is_null()
            }
            _ => self.with_bytes(|bytes| is_default_number(bytes, row)),
        }
    }

    /// Writes a value of fixed size.
    #[inline(never)]
    pub(super) fn write_number(&self, encoder: &mut Encoder<'_>) {
        self.with_bytes(|bytes| encoder.write(bytes));
    }

    #[inline]
    pub(crate) fn with_bytes<R>(&self, with: impl FnOnce(&[u8]) -> R) -> R {
        match *self {
            Self::Bool(value) => with(&[u8::from(value)]),
            Self::I8(value) => with(&value.to_be_bytes()),
            Self::I16(value) => with(&value.to_be_bytes()),
            Self::U16(value) => with(&value.to_be_bytes()),
            Self::I32(value) => with(&value.to_be_bytes()),
            Self::U32(value) => with(&value.to_be_bytes()),
            Self::I64(value) => with(&value.to_be_bytes()),
            Self::F64(value) => with(&value.to_be_bytes()),
            Self::Uuid(value) => with(&value.0),
            Self::Str(text) => with(text.as_bytes()),
            Self::Bytes(bytes) | Self::Records(bytes) => with(bytes),
        }
    }
}

/// The type of a single value: that of a field, or of the elements of an array.
///
/// Implemented for numbers, `bool`, [`Uuid`], `&str`, `&[u8]` and [`Records`].
pub trait ValueType: Copy {
    /// The type of the value in an [`Event`](crate::Event): a [`Chunk`] for strings, bytes and records, and
    /// `Self` for all other types.
    type Event<'i>;
    /// The type of the value that an [`Encoder`] writes.
    type Encoded<'v>: Copy + Into<Value<'v>>;

    /// Returns the value if the event belongs to this field.
    #[doc(hidden)]
    fn of_event<'i>(kind: &EventKind<'i>, field: Field<Self>) -> Option<Self::Event<'i>>;
}

macro_rules! value_types { ($($variant:ident($t:ty) -> $event:ty, $encoded:ty, $into:expr;)*) => { $(
    impl ValueType for $t {
        type Event<'i> = $event;
        type Encoded<'v> = $encoded;

        #[inline]
        fn of_event<'i>(kind: &EventKind<'i>, field: Field<Self>) -> Option<$event> {
            match *kind {
                EventKind::$variant(f, value) if f == field => Some(value),
                _ => None,
            }
        }
    }

    impl<'v> From<$encoded> for Value<'v> {
        #[inline]
        fn from(value: $encoded) -> Self {
            let into: fn($encoded) -> Value<'v> = $into;
            into(value)
        }
    }
)* } }
value_types! {
    Bool(bool) -> bool, bool, Value::Bool;
    I8(i8) -> i8, i8, Value::I8;
    I16(i16) -> i16, i16, Value::I16;
    U16(u16) -> u16, u16, Value::U16;
    I32(i32) -> i32, i32, Value::I32;
    U32(u32) -> u32, u32, Value::U32;
    I64(i64) -> i64, i64, Value::I64;
    F64(f64) -> f64, f64, Value::F64;
    Uuid(Uuid) -> Uuid, Uuid, Value::Uuid;
    Str(&'static str) -> Chunk<'i>, &'v str, Value::Str;
    Bytes(&'static [u8]) -> Chunk<'i>, &'v [u8], Value::Bytes;
    Records(Records<'static>) -> Chunk<'i>, Records<'v>, |records| Value::Records(records.0);
}
