//! Writes the changes with which a released struct follows Kafka.
//!
//! A member keeps its type. If Kafka widens a field or makes it nullable, the member ends, and a new member succeeds it.
//! The successor has Kafka's name with its own first version, such as `port_v14`.

use crate::kafka::{Field, Schema};
use crate::set::Set;
use crate::sketch;
use kafka_codec::schema::{FieldSchema, MessageSchema, StructSchema};

/// One of our structs, with its message on both sides.
pub(super) struct Advice<'s> {
    pub(super) schema: &'s Schema,
    pub(super) message: &'static MessageSchema,
    pub(super) of: &'static StructSchema,
}

/// A member that continues another one with a new type.
pub(super) struct Successor {
    pub(super) name: String,
    /// The instruction to end the old field, and the line for the new one.
    pub(super) text: String,
}

impl Advice<'_> {
    /// Returns our name for a new field.
    pub(super) fn name(&self, theirs: &Field) -> String {
        let name = sketch::snake_case(&theirs.name);
        let is_taken = (0..=u8::MAX).any(|index| self.of.field_name(index) == Some(&name));
        if is_taken { format!("{name}_v{}", theirs.versions.0.first) } else { name }
    }

    /// Returns the line for a new field, and its place.
    pub(super) fn add(&self, theirs: &Field, previous: Option<&str>) -> String {
        let place = previous.map_or("as the first field".into(), |name| format!("after `{name}`"));
        let line = self.line(&self.name(theirs), theirs, theirs.versions.0.first);
        format!("// In `{}`, {place}:\n{line}", self.of.name())
    }

    /// Returns the instruction to give the field `name` a last version.
    pub(super) fn end(&self, name: &str, ours: &FieldSchema, last: u8) -> String {
        let first = ours.versions().first;
        format!("// In `{}`, end `{name}` with `versions({first}, {last})`.", self.of.name())
    }

    /// Returns a successor for the field `name`, if its type cannot hold Kafka's values in a new version among `all`.
    pub(super) fn succeed(
        &self,
        name: &str,
        theirs: &Field,
        ours: &FieldSchema,
        all: &Set,
    ) -> Option<Successor> {
        // Two fields cannot share a tag.
        if ours.tag().is_some() {
            return None;
        }
        let is_same_kind = match self.of.child(ours) {
            Some(_) => !self.schema.fields_of(theirs).is_empty(),
            None => theirs.of.trim_start_matches("[]") == ours.kind().name(),
        };
        let changed = if !is_same_kind || theirs.of.starts_with("[]") != ours.is_array() {
            all.clone()
        } else if ours.nullable().is_empty() {
            all.within(theirs.nullable_versions.0)
        } else {
            return None;
        };
        let kept = self.message.versions.last.max(ours.versions().first);
        let first = u8::try_from(changed.iter().find(|version| *version > kept.into())?).ok()?;
        let end = self.end(name, ours, first - 1);
        let name = format!("{}_v{first}", original_name(name, ours));
        let text = format!("{end} Add after it:\n{}", self.line(&name, theirs, first));
        Some(Successor { name, text })
    }

    /// Returns the line for a member from version `first` on, and the structures that are new with it.
    fn line(&self, name: &str, theirs: &Field, first: u8) -> String {
        let mut text = format!("pub {}\n", sketch::field(name, theirs, first));
        text += &sketch::structures(self.schema, theirs, &mut struct_names(self.message.body));
        text.trim_end().into()
    }
}

/// Returns the name of a field without the suffix of a successor.
pub(super) fn original_name<'n>(name: &'n str, field: &FieldSchema) -> &'n str {
    name.strip_suffix(&format!("_v{}", field.versions().first)).unwrap_or(name)
}

/// Returns the names of a structure and of all structures in it.
fn struct_names(of: &'static StructSchema) -> Vec<&'static str> {
    let children = of.fields().iter().filter_map(|field| of.child(field));
    children.flat_map(struct_names).chain([of.name()]).collect()
}
