//! The events that a [`Decoder`] returns and an [`Encoder`](super::Encoder) copies.

use super::{Chunk, Decoder, ValueType};
use crate::api::secrets::SecretFinder;
#[cfg(feature = "names")]
use crate::error::ErrorCode;
use crate::message::{Records, Uuid};
use crate::schema::{Field, FieldId, Kind, Nested};
use core::fmt;
use core::ops::Range;

/// One step through a message: a value, or the beginning or end of a structure or array.
///
/// To read the value of one field, use [`get`](Self::get). To distinguish many fields, match on
/// [`kind`](Self::kind): the constants of fields work as patterns.
#[derive(Clone, Copy)]
pub struct Event<'d, 'i> {
    /// The value, or the structure or array that begins or ends.
    pub kind: EventKind<'i>,
    pub(crate) decoder: &'d Decoder,
}

impl<'i> Event<'_, 'i> {
    /// Returns the value if the event belongs to `field`, as in `event.get(MetadataResponseBroker::port)`.
    #[inline]
    pub fn get<T: ValueType>(&self, field: Field<T>) -> Option<T::Event<'i>> {
        T::of_event(&self.kind, field)
    }

    /// Returns the field that the event belongs to, or [`FieldId::NONE`] for the message itself and trailing
    /// bytes. For unknown tagged fields and the number of tagged fields, the id has the index
    /// [`FieldId::UNKNOWN`].
    pub fn field(&self) -> FieldId {
        self.kind.field().unwrap_or_else(|| self.decoder.section())
    }

    /// Returns the name of the field that the event belongs to, such as `leader_id`, or the name of the
    /// message for the message itself.
    #[cfg(feature = "names")]
    pub fn name(&self) -> &'static str {
        match self.kind {
            EventKind::TaggedFields(_) => "tagged_fields",
            EventKind::UnknownTaggedField(..) => "unknown_tagged_fields",
            _ => self.decoder.name_of(self.field()),
        }
    }

    /// Returns `true` if the event contains the name of a topic, or its id. A name is a string, which can come in chunks.
    ///
    /// Produce and Fetch requests contain only ids from version 13 on. Metadata responses have both.
    ///
    /// Do not use this method for access control. It returns `false` for the name of a config or ACL resource, even if
    /// another field says that the resource is a topic. It also returns `false` for patterns, such as the regular
    /// expression of a subscription. A filter built on it would therefore let clients change the configs of any topic.
    /// To restrict clients to some topics, use [`Gateway::only_topics`](crate::gateway::Gateway::only_topics).
    #[cfg(feature = "names")]
    pub fn is_topic(&self) -> bool {
        let is_value = matches!(self.kind, EventKind::Str(..) | EventKind::Uuid(..));
        is_value && self.decoder.structure().has_topics(self.name())
    }

    /// Returns the error if the event is the value of an error code field, and that value is not 0.
    #[cfg(feature = "names")]
    pub fn error(&self) -> Option<ErrorCode> {
        error_in(self.name(), &self.kind)
    }

    /// Returns the number of structures that enclose the event, not counting the message itself. The
    /// beginning and end of a structure are at the level of the field that contains the structure.
    pub fn level(&self) -> u8 {
        self.decoder.level()
    }

    /// Returns the field at `level` that contains the event, or to which the event belongs. For example, for
    /// the `error_code` of a partition in a Metadata response, level 0 is `topics`, level 1 is `partitions`,
    /// and level 2 is `error_code`. Returns `None` if `level` is above the [level](Self::level) of the event.
    #[inline]
    pub fn field_at(&self, level: u8) -> Option<FieldId> {
        self.decoder.field_at(level)
    }

    /// Returns the index of the array element that contains the event, if the field at `level` is an array.
    /// Returns `None` otherwise, and for the beginning and end of the array itself.
    #[inline]
    pub fn index_at(&self, level: u8) -> Option<u32> {
        self.decoder.index_at(level)
    }

    /// Returns the index of the innermost array element that contains the event, or `None` if there is none.
    pub fn index(&self) -> Option<u32> {
        (0..=self.level()).rev().find_map(|level| self.index_at(level))
    }

    /// Returns the range of the event's bytes in the message.
    ///
    /// The ranges of all events cover the message without gaps. The range of a string includes the length
    /// before it. The range of a tagged field includes its tag and size. If a structure in a flexible version has no
    /// tagged fields, the byte that counts them (0) belongs to the event for the end of the structure.
    pub fn span(&self) -> Range<usize> {
        let Range { start, end } = self.decoder.span();
        start as usize..end as usize
    }
}

/// Returns the error that a field of this name contains, or `None` for 0 and for other fields.
#[cfg(feature = "names")]
pub(crate) fn error_in(field: &str, value: &EventKind<'_>) -> Option<ErrorCode> {
    match value {
        EventKind::I16(_, code) if *code != 0 && field.ends_with("error_code") => {
            Some(ErrorCode::from_code(*code))
        }
        _ => None,
    }
}

/// The value of an [`Event`], or the structure or array that begins or ends with it.
///
/// `Display` and `Debug` [mask secrets](crate::api#logging). To print a secret too, use `Display` in the form `{:#}`.
// After a tag of one byte, the rest of an event would be moved by an unaligned `memcpy`. On a microcontroller, that takes
// twice as long as decoding the event. Processors with 64 bits need no such call, and are faster with the short tag.
#[derive(Clone, Copy, PartialEq)]
#[cfg_attr(target_pointer_width = "32", repr(u32))]
pub enum EventKind<'i> {
    /// A structure begins. This is also the first event of a message, with [`FieldId::NONE`].
    Struct(Field<Nested>),
    /// The structure ends.
    StructEnd(Field<Nested>),
    /// An array begins, with this number of elements. The events of its elements have the same field.
    Array(FieldId, u32),
    /// The array ends.
    ArrayEnd(FieldId),
    /// A string, bytes, records, an array or a structure is null.
    Null(FieldId),
    /// A `bool`.
    Bool(Field<bool>, bool),
    /// An `i8`.
    I8(Field<i8>, i8),
    /// An `i16`.
    I16(Field<i16>, i16),
    /// A `u16`.
    U16(Field<u16>, u16),
    /// An `i32`.
    I32(Field<i32>, i32),
    /// A `u32`.
    U32(Field<u32>, u32),
    /// An `i64`.
    I64(Field<i64>, i64),
    /// An `f64`.
    F64(Field<f64>, f64),
    /// A [`Uuid`].
    Uuid(Field<Uuid>, Uuid),
    /// A string, or a chunk of it.
    Str(Field<&'static str>, Chunk<'i>),
    /// Bytes, or a chunk of them.
    Bytes(Field<&'static [u8]>, Chunk<'i>),
    /// Record batches or message sets, or a chunk of them.
    Records(Field<Records<'static>>, Chunk<'i>),
    /// The number of tagged fields that follow, known and unknown ones. There is no such event if the number
    /// is 0.
    TaggedFields(u32),
    /// The tag of an unknown tagged field, and the data of the field or a chunk of it.
    UnknownTaggedField(u32, Chunk<'i>),
    /// Bytes after the end of the message, or a chunk of them. Some clients send requests that are longer
    /// than their schema, and brokers ignore the additional bytes.
    Trailing(Chunk<'i>),
}

impl EventKind<'_> {
    /// Returns the field, or `None` for the tagged fields of a structure, which only the decoder knows.
    #[inline(always)]
    pub(crate) const fn field(&self) -> Option<FieldId> {
        Some(match *self {
            Self::Struct(f) | Self::StructEnd(f) => f.id(),
            Self::Array(f, _) | Self::ArrayEnd(f) | Self::Null(f) => f,
            Self::Bool(f, _) => f.id(),
            Self::I8(f, _) => f.id(),
            Self::I16(f, _) => f.id(),
            Self::U16(f, _) => f.id(),
            Self::I32(f, _) => f.id(),
            Self::U32(f, _) => f.id(),
            Self::I64(f, _) => f.id(),
            Self::F64(f, _) => f.id(),
            Self::Uuid(f, _) => f.id(),
            Self::Str(f, _) => f.id(),
            Self::Bytes(f, _) => f.id(),
            Self::Records(f, _) => f.id(),
            Self::TaggedFields(_) | Self::UnknownTaggedField(..) => return None,
            Self::Trailing(_) => FieldId::NONE,
        })
    }

    /// Returns `true` if the event has a chunk that may be secret. An event lacks the name of its configuration, so this
    /// includes the values of all configurations.
    fn may_be_secret(&self) -> bool {
        let (Self::Str(_, chunk) | Self::Bytes(_, chunk)) = self else { return false };
        self.field().is_some_and(|field| SecretFinder::may_be_secret(field, chunk.bytes))
    }

    /// Returns the kind of the value if all values of this kind have the same size.
    pub(crate) const fn fixed_kind(&self) -> Option<Kind> {
        Some(match self {
            Self::Bool(..) => Kind::Bool,
            Self::I8(..) => Kind::I8,
            Self::I16(..) => Kind::I16,
            Self::U16(..) => Kind::U16,
            Self::I32(..) => Kind::I32,
            Self::U32(..) => Kind::U32,
            Self::I64(..) => Kind::I64,
            Self::F64(..) => Kind::F64,
            Self::Uuid(..) => Kind::Uuid,
            _ => return None,
        })
    }
}

impl fmt::Debug for Event<'_, '_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Event").field("kind", &self.kind).finish_non_exhaustive()
    }
}

impl fmt::Debug for EventKind<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(field) = self.field() {
            write!(f, "{field:?}: ")?;
        }
        // Passing `f` on would make `{:#?}` print secrets.
        write!(f, "{self}")?;
        match self {
            Self::Str(_, chunk)
            | Self::Bytes(_, chunk)
            | Self::Records(_, chunk)
            | Self::UnknownTaggedField(_, chunk)
            | Self::Trailing(chunk)
                if chunk.whole().is_none() =>
            {
                write!(f, " (is_first: {}, left: {})", chunk.is_first, chunk.left)
            }
            _ => Ok(()),
        }
    }
}

impl fmt::Display for EventKind<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            _ if !f.alternate() && self.may_be_secret() => f.write_str("***"),
            Self::Struct(_) => f.write_str("struct"),
            Self::StructEnd(_) => f.write_str("end of struct"),
            Self::Array(_, count) => write!(f, "array of {count}"),
            Self::ArrayEnd(_) => f.write_str("end of array"),
            Self::Null(_) => f.write_str("null"),
            Self::Bool(_, value) => write!(f, "bool {value}"),
            Self::I8(_, value) => write!(f, "int8 {value}"),
            Self::I16(_, value) => write!(f, "int16 {value}"),
            Self::U16(_, value) => write!(f, "uint16 {value}"),
            Self::I32(_, value) => write!(f, "int32 {value}"),
            Self::U32(_, value) => write!(f, "uint32 {value}"),
            Self::I64(_, value) => write!(f, "int64 {value}"),
            Self::F64(_, value) => write!(f, "float64 {value:?}"),
            Self::Uuid(_, value) => write!(f, "uuid {value}"),
            Self::Str(_, chunk) => match core::str::from_utf8(chunk.bytes) {
                Ok(text) => write!(f, "string {text:?}"),
                Err(_) => write!(f, "string {}", Hex(chunk.bytes)),
            },
            Self::Bytes(_, chunk) => write!(f, "bytes {}", Hex(chunk.bytes)),
            Self::Records(_, chunk) => write!(f, "records of {} bytes", chunk.total()),
            Self::TaggedFields(count) => write!(f, "tagged fields: {count}"),
            Self::UnknownTaggedField(tag, chunk) => write!(f, "tag {tag} {}", Hex(chunk.bytes)),
            Self::Trailing(chunk) => write!(f, "trailing {}", Hex(chunk.bytes)),
        }
    }
}

/// Bytes as hexadecimal digits.
struct Hex<'a>(&'a [u8]);

impl fmt::Display for Hex<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}
