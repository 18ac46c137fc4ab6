//! Messages with values in all fields, for the decoder.

use super::frames;
use crate::encode;
use anyhow::{Result, anyhow};
use kafka_codec::schema::{FieldSchema, Kind, MessageSchema, StructSchema};
use kafka_codec_cli::value::{Object, Value};
use kafka_codec_cli::write;

/// Returns a message whose values can be told apart: numbers count up, and texts are the names of their fields.
pub(super) fn sample(message: &'static MessageSchema, version: i16) -> Result<Vec<u8>> {
    let mut sample = Sample { version: version as u8, count: 0, records: frames::batch()? };
    let body = write::body(message, version, &sample.object(message.body));
    let body = body.map_err(|error| anyhow!("{}", error.in_message(message, version)))?;
    encode::frame(message, version, "client", 1, body)
}

struct Sample {
    version: u8,
    /// The last number.
    count: u8,
    records: Vec<u8>,
}

impl Sample {
    /// Returns a structure with all fields that the version has. The recursion is as deep as the schema.
    fn object(&mut self, of: &'static StructSchema) -> Object {
        let mut object = Object::default();
        for (index, field) in (0..).zip(of.fields()) {
            if field.versions().contains(self.version) {
                let name = of.field_name(index).unwrap_or_default();
                let value = self.value(name, field, of.child(field));
                object.set(index, if field.is_array() { Value::Array(vec![value]) } else { value });
            }
        }
        object
    }

    /// Returns the value of a field, or of its only element.
    fn value(
        &mut self,
        name: &str,
        field: &FieldSchema,
        child: Option<&'static StructSchema>,
    ) -> Value {
        if let Some(child) = child {
            return Value::Struct(self.object(child));
        }
        self.count = self.count % 99 + 1;
        match field.kind() {
            Kind::Bool => Value::Bool(true),
            Kind::F64 => Value::Float(self.count.into()),
            Kind::Uuid => Value::Uuid([self.count; 16]),
            Kind::Records => Value::Bytes(self.records.clone()),
            Kind::Str | Kind::Bytes => Value::Bytes(name.replace('_', "-").into()),
            // The other errors would need a reason.
            _ if name == "error_code" => Value::Int(0),
            _ => Value::Int(self.count.into()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use kafka_codec::inspect::{Framing, Subject};
    use kafka_codec::schema::Role;

    #[test]
    fn samples_are_valid() {
        let messages = kafka_codec::api::MESSAGES.iter();
        for message in messages.filter(|m| matches!(m.role, Role::Request | Role::Response)) {
            for version in message.versions.iter() {
                let bytes = sample(message, version).expect("a sample");
                let subject = Subject::new(message, version, Framing::Size, &bytes);
                let checked = subject.expect("a message").check();
                assert_eq!(checked, Ok(()), "{} {version}", message.name());
            }
        }
    }
}
