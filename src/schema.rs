//! The schemas of messages: the type, versions, default and name of each field.
//!
//! Schemas are constants in read-only memory. [`message!`](crate::message!) and
//! [`structure!`](crate::structure!) build them at compile time. Nothing here reads or writes
//! messages.

// `message`, `structure` and `field` have the three levels of a schema. `kind`, `versions`, `default`, `preset` and
// `annotation` are properties of a field. `ids` identifies structures and fields, `api_key` the APIs, and
// `compression` the codecs.

mod annotation;
mod api_key;
pub(crate) mod compression;
mod default;
mod field;
mod ids;
mod kind;
mod message;
mod preset;
mod structure;
mod versions;

pub(crate) use annotation::{Annotation, Entity};
pub use api_key::ApiKey;
pub use default::DefaultValue;
pub use field::FieldSchema;
#[doc(hidden)]
pub use field::Row;
pub(crate) use field::{MAX_RUN, find_runs};
pub use ids::{Field, FieldId, Nested, StructId};
pub use kind::{Kind, Type};
pub use message::{ApiSchema, MessageSchema, Role};
pub(crate) use preset::Preset;
pub use structure::StructSchema;
pub use versions::Versions;
