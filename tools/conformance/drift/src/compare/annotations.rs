//! Compares `listeners`, `mapKey` and `entityType`. The codec has no accessors for them, so our values are read from
//! the schema that the inspector prints.

use super::Check;
use crate::kafka::{Field, Schema};
use kafka_codec::inspect;
use kafka_codec::schema::{MessageSchema, StructSchema};
use serde_json::Value as Json;

impl Check<'_> {
    /// Compares the listeners that serve a request, in any order.
    pub(super) fn listeners(&mut self, name: &str, schema: &Schema, message: &MessageSchema) {
        // A removed API keeps the listeners of the last release that had it.
        if schema.valid_versions.0.is_empty() {
            return;
        }
        let mut theirs: Vec<_> = schema.listeners.iter().map(String::as_str).collect();
        // The other APIs have those of the newest release, which has no ZooKeeper.
        if !self.is_newest() && !message.current.is_empty() {
            theirs.retain(|listener| *listener != "zkBroker");
        }
        let printed = printed(message);
        let ours = elements(&printed["listeners"]).filter_map(Json::as_str).collect();
        let [theirs, ours] = [theirs, ours].map(|mut listeners| {
            listeners.sort_unstable();
            listeners.join(" and ")
        });
        self.same(name, "listeners", or_none(&theirs), or_none(&ours));
    }

    /// Compares the `mapKey` and `entityType` of a field. `ours` is an element of [`printed_fields`].
    pub(super) fn annotation(&mut self, place: &str, theirs: &Field, ours: &Json) {
        self.same(place, "mapKey", theirs.is_map_key(), ours["mapKey"] == true);
        let entity = ours["entityType"].as_str().unwrap_or_default();
        self.same(place, "entityType", or_none(&theirs.entity_type), or_none(entity));
    }
}

/// Returns the array of fields that the inspector prints for the structure `of` in `message`.
pub(super) fn printed_fields(message: &MessageSchema, of: &StructSchema) -> Json {
    let printed = printed(message);
    let mut roots = elements(&printed["commonStructs"]).chain([&printed]);
    let found = roots.find_map(|root| match root["name"] == of.name() {
        true => root.get("fields"),
        false => nested_fields(root, of.name()),
    });
    found.expect("the schema has each structure of its message").clone()
}

/// Returns the fields of the structure `name`, if it is defined within `parent`.
fn nested_fields<'j>(parent: &'j Json, name: &str) -> Option<&'j Json> {
    elements(&parent["fields"]).find_map(|field| {
        match field["type"].as_str()?.trim_start_matches("[]") == name {
            true => field.get("fields"),
            false => nested_fields(field, name),
        }
    })
}

fn printed(message: &MessageSchema) -> Json {
    serde_json::from_str(&inspect::Schema::new(message).to_string()).expect("a schema is JSON")
}

fn elements(array: &Json) -> impl Iterator<Item = &Json> {
    array.as_array().into_iter().flatten()
}

fn or_none(text: &str) -> &str {
    if text.is_empty() { "none" } else { text }
}
