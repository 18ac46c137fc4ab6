//! Finds the required fields that a request lacks, and warns if it probably does not do what the user wants.

use kafka_codec::api::REQUIRED_FIELDS;
use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic};
use kafka_codec::record::{Batch, Compression};
use kafka_codec::schema::{FieldId, Kind, MessageSchema, StructSchema};
use kafka_codec_cli::value::{Object, Value};
use kafka_codec_cli::{names, records};

const AUTO_CREATION: FieldId = MetadataRequest::allow_auto_topic_creation.id();

/// A line for each field that the user has to set or should set. All elements of an array share one line.
#[derive(Default)]
pub(super) struct Findings {
    /// The advice about each required field that the request lacks.
    pub(super) missing: Vec<String>,
    pub(super) warnings: Vec<String>,
}

/// Checks the body of a request.
pub(super) fn find(request: &MessageSchema, version: i16, body: &Object) -> Findings {
    let Some(version) = request.version(version) else { return Findings::default() };
    let mut search = Search { version, findings: Findings::default() };
    search.visit(request.body, body, "");
    search.findings
}

/// A walk through the fields of a request.
struct Search {
    version: u8,
    findings: Findings,
}

impl Search {
    /// Checks a structure and those within it. `parent` is the start of the paths of its fields.
    fn visit(&mut self, of: &'static StructSchema, object: &Object, parent: &str) {
        for (field, index) in of.fields().iter().zip(0..) {
            let (id, path) = (of.field_id(index), parent.to_owned() + &names::json_name(of, index));
            let is_in_version = field.versions().contains(self.version);
            match (object.get(index), of.child(field)) {
                // This default is not in the codec's table, since it does no harm without the name of a topic.
                (None, _) if id == AUTO_CREATION && names_a_topic(object) => {
                    let remedy = if is_in_version { "" } else { ", in version 4 or newer" };
                    let reason = "otherwise, the broker can create a topic whose name is misspelt";
                    self.warn(&path, &format!("to `false`{remedy}: {reason}"));
                }
                (None, _) if is_in_version => {
                    if let Some((_, advice)) = REQUIRED_FIELDS.iter().find(|row| row.0 == id) {
                        let advice = advice.split_once("` ").map_or(*advice, |(_, rest)| rest);
                        add(
                            &mut self.findings.missing,
                            format!("set `{path}` {}", for_json(advice, of)),
                        );
                    }
                }
                (Some(Value::Struct(inner)), Some(child)) => {
                    self.visit(child, inner, &format!("{path}."));
                }
                (Some(array), Some(child)) => {
                    let parent = format!("{path}[].");
                    elements(array).for_each(|element| self.visit(child, element, &parent));
                }
                (Some(Value::Bytes(bytes)), _)
                    if field.kind() == Kind::Records
                        && records::batches(bytes).any(|(_, batch)| lacks_timestamp(&batch)) =>
                {
                    let advice = "to the present time, in milliseconds since 1970: \
                                  a record without a timestamp stops Kafka Streams";
                    self.warn(&format!("{path}[].timestamp"), advice);
                }
                _ => {}
            }
        }
    }

    fn warn(&mut self, path: &str, advice: &str) {
        add(&mut self.findings.warnings, format!("warning: set `{path}` {advice}\n"));
    }
}

/// Adds a line unless it is there already.
fn add(lines: &mut Vec<String>, line: String) {
    if !lines.contains(&line) {
        lines.push(line);
    }
}

/// Returns the structures in an array.
fn elements(array: &Value) -> impl Iterator<Item = &Object> {
    let elements = if let Value::Array(elements) = array { &elements[..] } else { &[] };
    elements.iter().filter_map(|element| match element {
        Value::Struct(object) => Some(object),
        _ => None,
    })
}

/// Returns `true` if a Metadata request asks for a topic by its name.
fn names_a_topic(request: &Object) -> bool {
    let topics = request.get(MetadataRequest::topics.id().index());
    topics.into_iter().flat_map(elements).any(|topic| {
        let name = topic.get(MetadataRequestTopic::name.id().index());
        matches!(name, Some(Value::Bytes(name)) if !name.is_empty())
    })
}

/// Returns `true` if a record has no timestamp, although its format has a field for it. Faults are left to the broker.
fn lacks_timestamp(batch: &Batch<'_>) -> bool {
    let Ok(plain) = records::decompress(batch) else { return false };
    match batch {
        Batch::Records(batch) => batch
            .records_in(&plain)
            .is_ok_and(|all| all.map_while(Result::ok).any(|record| record.timestamp < 0)),
        Batch::Legacy(message) if message.magic == 0 => false,
        Batch::Legacy(message) if message.compression() == Compression::None => {
            message.timestamp < 0
        }
        Batch::Legacy(wrapper) => wrapper
            .messages_in(&plain)
            .is_ok_and(|all| all.map_while(Result::ok).any(|message| message.timestamp < 0)),
        _ => false,
    }
}

/// Rewrites advice about a field of `of` from Rust to JSON: `None`, the names of its other fields, and numbers such as `30_000`.
fn for_json(advice: &str, of: &'static StructSchema) -> String {
    let mut advice = advice.replace("`None`", "`null`");
    for (_, index) in of.fields().iter().zip(0..) {
        let name = of.field_name(index).unwrap_or_default();
        advice =
            advice.replace(&format!("`{name}`"), &format!("`{}`", names::json_name(of, index)));
    }
    let words =
        advice.split(' ').map(|word| match word.starts_with(|c: char| c.is_ascii_digit()) {
            true => word.replace('_', ""),
            false => word.to_owned(),
        });
    words.collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use kafka_codec::api::{MESSAGES, constants::*};

    #[test]
    fn all_advice_can_be_followed_in_json() {
        let constants = [
            ("ResourceType", "TOPIC", ResourceType::TOPIC),
            ("ConfigResource", "TOPIC", ConfigResource::TOPIC),
            ("PatternType", "ANY", PatternType::ANY),
            ("PatternType", "LITERAL", PatternType::LITERAL),
            ("AclOperation", "READ", AclOperation::READ),
            ("AclPermissionType", "ALLOW", AclPermissionType::ALLOW),
            ("ScramMechanism", "SCRAM_SHA_256", ScramMechanism::SCRAM_SHA_256),
        ];
        for (id, advice) in REQUIRED_FIELDS {
            let (of, _) = MESSAGES.iter().find_map(|message| message.body.find(*id)).unwrap();
            let name = of.field_name(id.index()).unwrap();
            assert!(advice.replace("r#", "").starts_with(&format!("set `{name}` to ")), "{advice}");
            let mut advice = for_json(advice, of);
            for (kind, name, value) in constants {
                if advice.contains(&format!("`{kind}`")) {
                    advice = advice.replace(&format!("`{name}` ({value})"), "");
                }
            }
            let is_constant = |word: &str| word.chars().all(|c| c.is_ascii_uppercase());
            assert!(!advice.split('`').skip(1).step_by(2).any(is_constant), "{advice}");
            assert!(!advice.contains(['_', '<']) && !advice.contains("None"), "{advice}");
        }
    }
}
