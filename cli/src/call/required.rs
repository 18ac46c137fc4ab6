//! Finds the required fields that a request lacks.

use kafka_codec::api::REQUIRED_FIELDS;
use kafka_codec::schema::{MessageSchema, StructSchema};
use kafka_codec_cli::names;
use kafka_codec_cli::value::{Object, Value};

/// Returns a line of advice for each required field that the body of a request lacks. All elements of an array share one line.
pub(super) fn find(request: &MessageSchema, version: i16, body: &Object) -> Vec<String> {
    let Some(version) = request.version(version) else { return Vec::new() };
    let mut search = Search { version, missing: Vec::new() };
    search.visit(request.body, body, "");
    search.missing
}

/// A walk through the fields of a request.
struct Search {
    version: u8,
    missing: Vec<String>,
}

impl Search {
    /// Checks a structure and those within it. `parent` is the start of the paths of its fields.
    fn visit(&mut self, of: &'static StructSchema, object: &Object, parent: &str) {
        for (field, index) in of.fields().iter().zip(0..) {
            let (id, path) = (of.field_id(index), parent.to_owned() + &names::json_name(of, index));
            let is_in_version = field.versions().contains(self.version);
            match (object.get(index), of.child(field)) {
                (None, _) if is_in_version => {
                    if let Some((_, advice)) = REQUIRED_FIELDS.iter().find(|row| row.0 == id) {
                        let advice = advice.split_once("` ").map_or(*advice, |(_, rest)| rest);
                        add(&mut self.missing, format!("set `{path}` {}", for_json(advice, of)));
                    }
                }
                (Some(Value::Struct(inner)), Some(child)) => {
                    self.visit(child, inner, &format!("{path}."));
                }
                (Some(array), Some(child)) => {
                    let parent = format!("{path}[].");
                    elements(array).for_each(|element| self.visit(child, element, &parent));
                }
                _ => {}
            }
        }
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
