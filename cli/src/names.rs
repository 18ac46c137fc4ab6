//! Messages and fields by the names that Kafka gives them, including those of older releases.

use anyhow::{Result, anyhow};
use kafka_codec::inspect::{self, FieldName, RecordTypes, api_name};
use kafka_codec::schema::{FieldSchema, MessageSchema, Role, StructSchema};

/// The records of `__cluster_metadata` that the inspector names and decodes.
pub static METADATA: RecordTypes = kafka_codec::api::cluster_metadata::RECORD_TYPES;

/// Returns the messages that `name` refers to, as [`inspect::find`] does, or the metadata record with this name.
pub fn all(name: &str) -> impl Iterator<Item = &'static MessageSchema> {
    let plain = lower(name);
    let is_it = move |record: &&MessageSchema| record.name().eq_ignore_ascii_case(&plain);
    inspect::find(name).chain(metadata_records().filter(is_it))
}

fn metadata_records() -> impl Iterator<Item = &'static MessageSchema> {
    METADATA.iter().map(|(_, record)| record)
}

/// Returns a name in lower case, without separators.
fn lower(name: &str) -> String {
    name.replace(['-', '_', ' '], "").to_ascii_lowercase()
}

/// Returns the message with this name, such as `MetadataResponse`. The name or key of an API, such as
/// `Metadata` or `3`, stands for its message with this role.
pub fn message(name: &str, role: Role) -> Option<&'static MessageSchema> {
    let mut found = all(name);
    match (found.next(), found.next()) {
        (Some(only), None) => Some(only),
        _ => all(name).find(|message| message.role == role),
    }
}

/// Does the same as [`message`], but returns an error with similar names if there is no such message.
///
/// # Errors
/// If no message has this name.
pub fn find(name: &str, role: Role) -> Result<&'static MessageSchema> {
    message(name, role).ok_or_else(|| {
        let names = inspect::messages()
            .chain(metadata_records())
            .map(|message| api_name(message).to_owned());
        match did_you_mean(name, names) {
            None => anyhow!("no API or message is called {name}; `apis` lists them"),
            Some(hint) => anyhow!("no API or message is called {name}; {hint}"),
        }
    })
}

/// Returns a question for the names that are most like `name`, such as "did you mean Fetch?". Returns `None` if none is
/// similar.
pub fn did_you_mean(name: &str, names: impl Iterator<Item = String>) -> Option<String> {
    let name = lower(name);
    let stem = name.trim_end_matches("request").trim_end_matches("response");
    let mut similar: Vec<(f64, String)> = names
        .map(|other| (strsim::jaro_winkler(stem, &lower(&other)), other))
        .filter(|(similarity, _)| *similarity > 0.85)
        .collect();
    similar.sort_by(|a, b| b.0.total_cmp(&a.0));
    similar.dedup();
    similar.truncate(3);
    let names: Vec<String> = similar.into_iter().map(|(_, name)| name).collect();
    (!names.is_empty()).then(|| format!("did you mean {}?", names.join(" or ")))
}

/// Returns the name of a field in JSON, in lower camel case.
pub fn json_name(of: &'static StructSchema, index: u8) -> String {
    FieldName { of, index }.in_json().to_string()
}

/// Returns the description of a field or message as a description of the protocol. It is also the documentation of a Rust
/// structure, with names and defaults that only matter there.
pub fn in_protocol(message: &MessageSchema, text: &str) -> String {
    let text = [", the default of this field", ", the default,", ", the default"]
        .into_iter()
        .fold(text.to_owned(), |text, default| text.replace(default, ""));
    let word = |(index, word): (usize, &str)| match field_named(message.body, word) {
        Some(name) if index % 2 == 1 => name.to_string(),
        _ => word.to_owned(),
    };
    text.split('`').enumerate().map(word).collect::<Vec<_>>().join("`")
}

/// Finds a field by its name in Rust. The recursion is as deep as the schema.
fn field_named(of: &'static StructSchema, name: &str) -> Option<FieldName> {
    match of.field_by_name(name) {
        Some((index, _)) => Some(FieldName { of, index }),
        None => {
            let mut children = of.fields().iter().filter_map(|field| of.child(field));
            children.find_map(|child| field_named(child, name))
        }
    }
}

/// Returns the type of a field, such as `[]int32`.
pub fn type_name(of: &StructSchema, row: &FieldSchema) -> String {
    let name = of.child(row).map_or(row.kind().name(), StructSchema::name);
    if row.is_array() { format!("[]{name}") } else { name.to_owned() }
}

/// Returns the field with this name in JSON, and its index. Of a field and its replacement, prefers the one in `version`.
pub fn field_by_json_name(
    of: &'static StructSchema,
    name: &str,
    version: u8,
) -> Option<(u8, &'static FieldSchema)> {
    let find = |name: &str| {
        let mut named = (0..).zip(of.fields()).filter(|(index, _)| json_name(of, *index) == name);
        named.clone().find(|(_, field)| field.versions().contains(version)).or_else(|| named.next())
    };
    find(name).or_else(|| {
        let is_here = |alias: &&Alias| alias.of == of.name() && alias.other == name;
        find(ALIASES.iter().find(is_here)?.name)
    })
}

/// A field that has another name in Kafka 3.9.
struct Alias {
    of: &'static str,
    other: &'static str,
    name: &'static str,
}

const fn alias(of: &'static str, other: &'static str, name: &'static str) -> Alias {
    Alias { of, other, name }
}

static ALIASES: &[Alias] = &[
    alias("ListConfigResourcesResponse", "clientMetricsResources", "configResources"),
    alias("ConfigResource", "name", "resourceName"),
    alias("TxnOffsetCommitRequest", "generationId", "generationIdOrMemberEpoch"),
    alias("PartitionData", "candidateEpoch", "replicaEpoch"),
    alias("PartitionData", "candidateId", "replicaId"),
    alias("PartitionData", "candidateDirectoryId", "replicaDirectoryId"),
];

#[cfg(test)]
mod tests {
    use super::*;

    fn found(name: &str, role: Role) -> &'static str {
        message(name, role).map_or("", MessageSchema::name)
    }

    #[test]
    #[allow(unreachable_pub, reason = "the macro defines a public struct")]
    fn a_replacement_has_the_name_of_the_old_field() {
        use kafka_codec::Message;
        use kafka_codec::define::{since, versions};

        kafka_codec::message! {
            #[message(Data, versions = 0..=1)]
            pub struct Broker<'a> {
                pub rack: &'a str = versions(0, 0),
                pub rack_v1: Option<&'a str> = since(1).nullable_since(1),
                pub ip: i32 = since(0),
                pub ip_v6: &'a [u8] = since(1),
            }
        }
        let of = Broker::SCHEMA.body;
        assert_eq!([0, 1, 2, 3].map(|index| json_name(of, index)), ["rack", "rack", "ip", "ipV6"]);
        let index = |version| field_by_json_name(of, "rack", version).map(|(index, _)| index);
        assert_eq!([0, 1].map(index), [Some(0), Some(1)]);
    }

    #[test]
    fn descriptions_are_about_the_protocol() {
        let fetch = message("Fetch", Role::Request).expect("a message");
        assert_eq!(
            in_protocol(fetch, "With 0, the default, it ignores `min_bytes` and `retention.ms`."),
            "With 0 it ignores `MinBytes` and `retention.ms`."
        );
    }

    #[test]
    fn names_and_keys_find_their_message() {
        assert_eq!(found("MetadataResponse", Role::Request), "MetadataResponse");
        assert_eq!(found("metadata", Role::Request), "MetadataRequest");
        assert_eq!(found("Metadata", Role::Response), "MetadataResponse");
        assert_eq!(found("3", Role::Response), "MetadataResponse");
        assert_eq!(
            found("ListClientMetricsResources", Role::Response),
            "ListConfigResourcesResponse"
        );
        assert_eq!(found("VotersRecord", Role::Request), "VotersRecord");
        assert_eq!(found("ResponseHeader", Role::Request), "ResponseHeader");
        assert_eq!(found("AlterTopics", Role::Response), "AlterTopicsResponse");
        assert_eq!(found("ControlRecordTypeSchema", Role::Response), "ControlRecordTypeSchema");
        assert_eq!(found("95", Role::Request), "");
        assert_eq!(found("-1", Role::Request), "");
        assert_eq!(found("", Role::Request), "");
    }

    #[test]
    fn similar_names_are_suggested() {
        let says = |name: &str| find(name, Role::Request).expect_err(name).to_string();
        assert!(says("metdata").ends_with("did you mean Metadata?"), "{}", says("metdata"));
        assert!(
            says("AlterPartitions").contains("AlterPartition or"),
            "{}",
            says("AlterPartitions")
        );
        assert!(says("qqq").ends_with("`apis` lists them"), "{}", says("qqq"));
    }

    #[test]
    fn every_alias_stands_for_a_field() {
        fn has(of: &'static StructSchema, alias: &Alias) -> bool {
            let here = of.name() == alias.of
                && field_by_json_name(of, alias.other, 0).is_some()
                && field_by_json_name(of, alias.other, 0).map(|(index, _)| index)
                    == field_by_json_name(of, alias.name, 0).map(|(index, _)| index);
            here || of.fields().iter().any(|field| of.child(field).is_some_and(|of| has(of, alias)))
        }
        for alias in ALIASES {
            assert!(inspect::messages().any(|message| has(message.body, alias)), "{}", alias.other);
        }
    }
}
