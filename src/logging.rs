//! Implements [`defmt::Format`] for the types that cannot derive it, since their fields are secret, or not what a reader
//! wants to see.

use crate::api::secrets::SecretFinder;
use crate::capture::CapturedTaggedFields;
use crate::frame::{Frame, Part};
use crate::message::{Array, FieldType, Message, TaggedFields};
use crate::pinned::Pinned;
use crate::record::{Headers, LegacyMessage, RecordBatch};
use crate::schema::{Field, FieldId, MessageSchema};
use crate::session::{ApiVersions, Outgoing};
use crate::stream::{Event, EventKind};
use defmt::{Format, Formatter, intern, write};

impl Format for Event<'_, '_> {
    fn format(&self, f: Formatter<'_>) {
        self.kind.format(f);
    }
}

// A derived implementation would have a call for each variant, and take three times the flash.
impl Format for EventKind<'_> {
    fn format(&self, f: Formatter<'_>) {
        /// The value of an event, in the few forms that `defmt` needs a call for.
        enum Value<'v> {
            None,
            Number(i64),
            Float(f64),
            Bytes(&'v [u8]),
        }
        let (field, is) = (self.field().unwrap_or(FieldId::NONE), intern!("="));
        let (name, value) = match self {
            Self::Struct(_) => (intern!("struct"), Value::None),
            Self::StructEnd(_) => (intern!("end of struct"), Value::None),
            Self::Array(_, count) => (intern!("array of"), Value::Number((*count).into())),
            Self::ArrayEnd(_) => (intern!("end of array"), Value::None),
            Self::Null(_) => (intern!("null"), Value::None),
            Self::Bool(_, value) => (is, Value::Number((*value).into())),
            Self::I8(_, value) => (is, Value::Number((*value).into())),
            Self::I16(_, value) => (is, Value::Number((*value).into())),
            Self::U16(_, value) => (is, Value::Number((*value).into())),
            Self::I32(_, value) => (is, Value::Number((*value).into())),
            Self::U32(_, value) => (is, Value::Number((*value).into())),
            Self::I64(_, value) => (is, Value::Number(*value)),
            Self::F64(_, value) => (is, Value::Float(*value)),
            Self::Uuid(_, value) => (is, Value::Bytes(&value.0)),
            // An event does not have the name of its configuration, so the values of all configurations are masked.
            Self::Str(_, chunk) | Self::Bytes(_, chunk) => {
                match SecretFinder::may_be_secret(field, chunk.bytes) {
                    true => (intern!("= ***"), Value::None),
                    false => (is, Value::Bytes(chunk.bytes)),
                }
            }
            // The records of `__cluster_metadata` contain secrets.
            Self::Records(_, chunk) => {
                (intern!("bytes of records:"), Value::Number(chunk.bytes.len() as i64))
            }
            Self::TaggedFields(count) => (intern!("tagged fields"), Value::Number((*count).into())),
            Self::UnknownTaggedField(_, chunk) => {
                (intern!("unknown tag"), Value::Bytes(chunk.bytes))
            }
            Self::Trailing(chunk) => (intern!("trailing"), Value::Bytes(chunk.bytes)),
        };
        write!(f, "{=u32:08x} {=istr}", field.bits(), name);
        match value {
            Value::None => {}
            Value::Number(number) => write!(f, " {=i64}", number),
            Value::Float(number) => write!(f, " {=f64}", number),
            Value::Bytes(bytes) => write!(f, " {=[u8]:a}", bytes),
        }
    }
}

impl<T> Format for Field<T> {
    fn format(&self, f: Formatter<'_>) {
        write!(f, "{}", self.id());
    }
}

impl Format for MessageSchema {
    fn format(&self, f: Formatter<'_>) {
        write!(f, "{} of {}", self.role, self.api_key);
    }
}

impl<M: Message<'static>, const FIRST: u8, const LAST: u8> Format for Pinned<M, FIRST, LAST> {
    fn format(&self, f: Formatter<'_>) {
        write!(f, "Pinned({=i16} of {=u8}..={=u8})", self.version(), FIRST, LAST);
    }
}

// Leaves out the body, which may contain a password.
impl<H> Format for Frame<'_, H> {
    fn format(&self, f: Formatter<'_>) {
        write!(f, "{}, version {=i16}, {=usize} bytes", self.schema, self.version, self.body.len());
    }
}

// Leaves out the frame, which may contain a password.
impl<'b> Format for Outgoing<'b> {
    fn format(&self, f: Formatter<'_>) {
        let Self { frame, correlation_id, is_answered } = self;
        write!(
            f,
            "Outgoing {{ frame: {} bytes, correlation_id: {}, is_answered: {} }}",
            frame.len(),
            correlation_id,
            is_answered
        );
    }
}

// Leaves out the bytes, which may contain a password.
impl<'b> Format for Part<'b> {
    fn format(&self, f: Formatter<'_>) {
        match self {
            Self::Bytes(bytes) => write!(f, "Bytes({} bytes)", bytes.len()),
            Self::Gap(len) => write!(f, "Gap({})", len),
        }
    }
}

impl Format for RecordBatch<'_> {
    fn format(&self, f: Formatter<'_>) {
        write!(f, "RecordBatch({})", self.header());
    }
}

impl Format for LegacyMessage<'_> {
    fn format(&self, f: Formatter<'_>) {
        let Self { offset, magic, attributes, timestamp, key, value, .. } = self;
        write!(
            f,
            "LegacyMessage {{ offset: {}, magic: {}, attributes: {}, timestamp: {}, key: {}, value: {} }}",
            offset, magic, attributes, timestamp, key, value
        );
    }
}

impl<'a, T: FieldType<'a> + Format> Format for Array<'a, T> {
    fn format(&self, f: Formatter<'_>) {
        list(f, self.iter());
    }
}

impl Format for TaggedFields<'_> {
    fn format(&self, f: Formatter<'_>) {
        list(f, self.iter());
    }
}

impl<const N: usize, const BYTES: usize> Format for CapturedTaggedFields<N, BYTES> {
    fn format(&self, f: Formatter<'_>) {
        list(f, self.iter());
    }
}

impl Format for Headers<'_> {
    fn format(&self, f: Formatter<'_>) {
        list(f, self.iter());
    }
}

impl Format for ApiVersions {
    fn format(&self, f: Formatter<'_>) {
        list(f, self.iter());
    }
}

fn list(f: Formatter<'_>, items: impl Iterator<Item: Format>) {
    write!(f, "[");
    for (index, item) in items.enumerate() {
        if index > 0 {
            write!(f, ", ");
        }
        write!(f, "{}", item);
    }
    write!(f, "]");
}

/// Fails to compile if a type that firmware would log lacks `Format`.
#[cfg(test)]
const _: () = {
    use crate::api::alter_configs::AlterConfigsResponse;
    use crate::{capture, frame, record, schema, session};

    crate::capture! {
        #[derive(Format)]
        struct Verdict: crate::api::sync_group::SyncGroupResponse {
            protocol_type: Option<capture::TruncatedString<8>>,
            protocol_name: Option<heapless::String<8>>,
            assignment: capture::TruncatedVec<u8, 8>,
            unknown_tagged_fields: CapturedTaggedFields<2, 8>,
        }
    }
    const fn logs<T: Format>() {}
    logs::<(
        Verdict,
        Event<'_, '_>,
        EventKind<'_>,
        Field<schema::Nested>,
        crate::Value<'_>,
        crate::Edit<'_>,
    )>();
    logs::<(Array<'_, &str>, TaggedFields<'_>, Pinned<AlterConfigsResponse<'_>, 2>)>();
    logs::<(Frame<'_, frame::RequestHeader<'_>>, ApiVersions, schema::ApiSchema)>();
    #[cfg(any(feature = "embedded-io", feature = "embedded-io-async"))]
    logs::<(session::Sent<AlterConfigsResponse<'_>>, session::Refusal<'_>)>();
    logs::<(
        record::Batch<'_>,
        record::RecordStart<'_>,
        record::StreamedRecord<'_>,
        record::RecordEvent<'_>,
    )>();
};
