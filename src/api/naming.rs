//! Finds the name of a field from its id, and prints errors with that name.
//!
//! The search links the schemas of all messages, which is why it needs `std` in addition to `names`.

use crate::error::{Error, ErrorKind};
use crate::schema::{FieldId, StructSchema};
use core::fmt;

/// Returns the name of the field whose [`FieldId`] firmware has logged as `id`, in the form `Structure.field`.
///
/// `defmt` logs the id in an error as a decimal number, and that in an event as a hexadecimal one. `Debug` prints the id
/// `0x3146_c401` as `FieldId(3146c4.1)`. Ids can change between releases, so use the release that the firmware has.
///
/// Returns `None` if no structure of this module has the field, as for the fields of a program's own structures.
///
/// ```
/// let name = kafka_codec::api::field_name(826721281).map(|name| name.to_string());
/// assert_eq!(name.as_deref(), Some("AlterConfigsResourceResponse.error_message"));
/// ```
pub fn field_name(id: u32) -> Option<impl fmt::Display> {
    let (of, index) = bodies().find_map(|body| body.find(FieldId::of_bits(id)))?;
    let field = match index {
        FieldId::UNKNOWN => "tagged_fields",
        _ => of.field_name(index)?,
    };
    Some(FieldName { structure: of.name(), field })
}

/// Returns the bodies of all messages.
fn bodies() -> impl Iterator<Item = &'static StructSchema> {
    let bodies = super::BODIES.iter().copied().flatten().copied();
    #[cfg(feature = "all-apis")]
    let bodies = {
        use super::kip_179::{alter_topics, replica_status};
        use crate::message::Message as _;
        bodies.chain([
            alter_topics::AlterTopicsRequest::SCHEMA.body,
            alter_topics::AlterTopicsResponse::SCHEMA.body,
            replica_status::ReplicaStatusRequest::SCHEMA.body,
            replica_status::ReplicaStatusResponse::SCHEMA.body,
        ])
    };
    #[cfg(feature = "cluster-metadata")]
    let bodies =
        bodies.chain(super::cluster_metadata::RECORD_TYPES.iter().map(|(_, record)| record.body));
    bodies
}

/// Prints the names of a structure and of one of its fields.
struct FieldName {
    structure: &'static str,
    field: &'static str,
}

impl fmt::Display for FieldName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.structure, self.field)
    }
}

// Takes the place of the implementation in `error`, whose layer cannot see the messages.
impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = field_name(self.field.bits()).filter(|_| !self.kind.has_no_place());
        match (self.kind, name) {
            (_, None) => self.describe(f),
            // This error is not about a byte.
            (ErrorKind::Session(fault), Some(name)) => write!(f, "field {name}: {fault}"),
            (kind, Some(name)) => write!(f, "byte 0x{:04x}, field {name}: {kind}", self.offset),
        }
    }
}
