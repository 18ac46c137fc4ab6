//! Reads Kafka's schema files, which are JSON with comments. Each has one message.
//!
//! An unknown property is an error, since its meaning must be known before it can be ignored. Uses
//! `schema::Versions` for ranges.

use anyhow::{Context, Result};
use kafka_codec::schema::Versions;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value as Json;

/// The schema of a message.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Schema {
    /// The API key or the type of a metadata record, or `None` for headers and data.
    pub(crate) api_key: Option<i16>,
    /// The kind of message: `request`, `response`, `header`, `data` or `metadata`.
    #[serde(rename = "type")]
    pub(crate) role: String,
    /// The name, such as `MetadataRequest`.
    pub(crate) name: String,
    /// The valid versions, or `none` if the release has removed the message.
    pub(crate) valid_versions: Range,
    /// The flexible versions. Missing for messages that never became flexible.
    #[serde(default)]
    pub(crate) flexible_versions: Range,
    /// The version of the header for each range of versions, such as `{ "0": "1", "1+": "3" }` (KIP-1313). Missing up
    /// to Kafka 4.4.
    pub(crate) header_versions: Option<Json>,
    /// `true` if the highest valid version is not released yet. Schemas of responses omit this: the
    /// value of the request applies to both.
    #[serde(default)]
    pub(crate) latest_version_unstable: bool,
    /// The fields, in the order in which they are encoded.
    #[serde(default)]
    pub(crate) fields: Vec<Field>,
    /// Structures that are used by more than one field.
    #[serde(default)]
    pub(crate) common_structs: Vec<CommonStruct>,
    /// The nodes that serve a request: `broker`, `controller`, or `zkBroker` for a broker with ZooKeeper.
    #[serde(default)]
    pub(crate) listeners: Vec<String>,
    #[serde(default, rename = "deprecatedVersions")]
    _deprecated_versions: Option<IgnoredAny>,
}

/// A structure that fields refer to by its name.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct CommonStruct {
    pub(crate) name: String,
    /// The fields, in the order in which they are encoded.
    pub(crate) fields: Vec<Field>,
    #[serde(default)]
    about: String,
    #[serde(default, rename = "versions")]
    _versions: Option<IgnoredAny>,
}

/// Gives the schemas of records that coordinators store the form of other data.
///
/// Since 4.0, the key of such a record has the type of the record as its API key, and version 0. In 3.9, the type was the
/// version of the key, as it still is in our definitions. The bytes are the same.
fn normalize(schema: &mut Json) {
    let is_key = schema["type"] == "coordinator-key";
    if !is_key && schema["type"] != "coordinator-value" {
        return;
    }
    schema["type"] = "data".into();
    let key = schema["apiKey"].take();
    if let Some(schema) = schema.as_object_mut() {
        schema.remove("apiKey");
    }
    if is_key {
        schema["validVersions"] = key.to_string().into();
        for field in fields_mut(schema) {
            field["versions"] = key.to_string().into();
        }
    }
}

/// Gives the tagged fields without `versions` those in which they are tagged.
fn complete_versions(parent: &mut Json) {
    for field in fields_mut(parent) {
        if let (None, Some(tagged)) = (field.get("versions"), field.get("taggedVersions")) {
            field["versions"] = tagged.clone();
        }
        complete_versions(field);
    }
}

fn fields_mut(parent: &mut Json) -> impl Iterator<Item = &mut Json> {
    parent.get_mut("fields").and_then(Json::as_array_mut).into_iter().flatten()
}

/// The schema of a field.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(crate) struct Field {
    /// The name, such as `TopicId`.
    pub(crate) name: String,
    /// The type. For arrays, the type of the elements after `[]`.
    #[serde(rename = "type")]
    pub(crate) of: String,
    /// The versions that have the field.
    pub(crate) versions: Range,
    /// The versions in which the field may be null.
    #[serde(default)]
    pub(crate) nullable_versions: Range,
    /// The tag of a tagged field.
    pub(crate) tag: Option<Scalar>,
    /// The versions in which the field is tagged.
    #[serde(default)]
    pub(crate) tagged_versions: Range,
    /// The versions in which the field is compact, or `None` for those of the message.
    pub(crate) flexible_versions: Option<Range>,
    /// The default value, or `None` for that of the type.
    pub(crate) default: Option<Scalar>,
    /// `true` if the value may be dropped when the version lacks the field.
    ignorable: Option<Scalar>,
    /// The fields of the structure, or of the elements.
    #[serde(default)]
    pub(crate) fields: Vec<Field>,
    #[serde(default)]
    about: String,
    /// `true` if the field is part of the key that identifies its structure in an array.
    map_key: Option<Scalar>,
    /// What the value identifies, such as `topicName`.
    #[serde(default)]
    pub(crate) entity_type: String,
    #[serde(default, rename = "zeroCopy")]
    _zero_copy: Option<IgnoredAny>,
}

impl Schema {
    /// Reads a schema file. Also returns its comments and descriptions.
    ///
    /// # Errors
    /// If the JSON is invalid, or has an unknown property.
    pub(crate) fn parse(text: &str) -> Result<(Self, Vec<String>)> {
        let (json, mut texts) = split_comments(text);
        // Some files have a property twice. The last one counts, as in Java.
        let mut value: Json = serde_json::from_str(&json)?;
        normalize(&mut value);
        complete_versions(&mut value);
        let schema: Self = serde_json::from_value(value)?;
        add_abouts(&schema.fields, &mut texts);
        for common in &schema.common_structs {
            texts.push(common.about.clone());
            add_abouts(&common.fields, &mut texts);
        }
        Ok((schema, texts))
    }

    /// Returns the header that `headerVersions` gives a version, or `None` if it names none in a known form.
    pub(crate) fn header_version(&self, version: i16) -> Option<i16> {
        let version = u8::try_from(version).ok()?;
        let (_, header) =
            self.header_versions.as_ref()?.as_object()?.iter().find(|(range, _)| {
                Range::try_from(range.to_string()).is_ok_and(|range| range.0.contains(version))
            })?;
        Scalar::deserialize(header).ok()?.text().parse().ok()
    }

    /// Returns the fields of the structure that a field contains.
    pub(crate) fn fields_of<'s>(&'s self, field: &'s Field) -> &'s [Field] {
        let name = field.of.trim_start_matches("[]");
        let common = self.common_structs.iter().find(|common| common.name == name);
        common.map_or(&field.fields, |common| &common.fields)
    }
}

impl Field {
    /// Returns `true` if the field is part of the key that identifies its structure in an array.
    pub(crate) fn is_map_key(&self) -> bool {
        self.map_key.as_ref().is_some_and(|value| value.text() == "true")
    }

    /// Returns `true` if the value may be dropped when the version lacks the field.
    pub(crate) fn is_ignorable(&self) -> bool {
        self.ignorable.as_ref().is_some_and(|value| value.text() == "true")
    }
}

fn add_abouts(fields: &[Field], texts: &mut Vec<String>) {
    for field in fields {
        texts.push(field.about.clone());
        add_abouts(&field.fields, texts);
    }
}

/// A value that is quoted only in some of the files.
#[derive(Deserialize)]
#[serde(untagged)]
pub(crate) enum Scalar {
    /// `true`
    Bool(bool),
    /// `-1`
    Number(serde_json::Number),
    /// `"-1"`
    Text(String),
}

impl Scalar {
    /// Returns the value without quotes.
    pub(crate) fn text(&self) -> String {
        match self {
            Self::Bool(value) => value.to_string(),
            Self::Number(value) => value.to_string(),
            Self::Text(text) => text.trim().to_owned(),
        }
    }
}

/// A range of versions: `3`, `0-3`, `2+` or `none`.
#[derive(Clone, Copy, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct Range(pub Versions);

impl Default for Range {
    fn default() -> Self {
        Self(Versions::NONE)
    }
}

impl TryFrom<String> for Range {
    type Error = anyhow::Error;

    fn try_from(text: String) -> Result<Self> {
        let number = |text: &str| text.trim().parse().with_context(|| format!("versions {text}"));
        let (first, last) = match text.trim() {
            "none" => return Ok(Self::default()),
            text => match (text.strip_suffix('+'), text.split_once('-')) {
                (Some(first), _) => (number(first)?, u8::MAX),
                (None, Some((first, last))) => (number(first)?, number(last)?),
                (None, None) => (number(text)?, number(text)?),
            },
        };
        Ok(Self(Versions { first, last }))
    }
}

/// Splits a file into the JSON and the comments. A comment of several lines is returned as one.
fn split_comments(text: &str) -> (String, Vec<String>) {
    let (mut json, mut comments, mut was_comment) = (String::new(), Vec::<String>::new(), false);
    for line in text.lines() {
        let (code, comment) = split_comment(line);
        json.push_str(code);
        json.push('\n');
        let is_comment = comment.is_some() && code.trim().is_empty();
        match (comment, comments.last_mut()) {
            (Some(comment), Some(last)) if was_comment && is_comment => {
                last.push(' ');
                last.push_str(comment);
            }
            (Some(comment), _) => comments.push(comment.to_owned()),
            (None, _) => {}
        }
        was_comment = comment.is_some();
    }
    (json, comments)
}

/// Splits a line at a `//` that is not in a string.
fn split_comment(line: &str) -> (&str, Option<&str>) {
    let (mut in_string, mut is_escaped, mut last_slash) = (false, false, None);
    for (at, byte) in line.bytes().enumerate() {
        match byte {
            _ if is_escaped => is_escaped = false,
            b'\\' if in_string => is_escaped = true,
            b'"' => in_string = !in_string,
            b'/' if !in_string && last_slash.is_some_and(|last| last + 1 == at) => {
                let (code, comment) = line.split_at(at - 1);
                return (code, comment.get(2..));
            }
            b'/' if !in_string => last_slash = Some(at),
            _ => {}
        }
    }
    (line, None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comments_and_descriptions_are_told_apart_from_json() {
        let text = r#"
// One
// comment.
{ "apiKey": 1, "type": "request", "name": "X", // here
  "validVersions": "0-3", "flexibleVersions": "2+",
  "fields": [{ "name": "A", "type": "int32", "versions": "1", "tag": "0", "default": -1,
               "ignorable": "true", "about": "See http://x \"// y\"." }] }"#;
        let (schema, texts) = Schema::parse(text).expect("a schema");
        assert_eq!(texts, [" One  comment.", " here", "See http://x \"// y\"."]);
        assert_eq!(schema.valid_versions.0, Versions { first: 0, last: 3 });
        assert_eq!(schema.flexible_versions.0, Versions { first: 2, last: 255 });
        let [field] = &schema.fields[..] else { panic!("one field") };
        assert_eq!(field.versions.0, Versions { first: 1, last: 1 });
        assert!(field.is_ignorable() && field.nullable_versions.0.is_empty());
        assert_eq!(field.default.as_ref().map(Scalar::text).as_deref(), Some("-1"));
        assert_eq!(field.tag.as_ref().map(Scalar::text).as_deref(), Some("0"));
    }

    #[test]
    fn keys_of_coordinators_have_their_type_as_version() {
        let text = r#"{ "apiKey": 5, "type": "coordinator-key", "name": "K", "validVersions": "0",
            "flexibleVersions": "none", "fields": [{ "name": "A", "type": "string", "versions": "0" }] }"#;
        let (schema, _) = Schema::parse(text).expect("a schema");
        let five = Versions { first: 5, last: 5 };
        assert_eq!(
            (schema.api_key, schema.role.as_str(), schema.valid_versions.0),
            (None, "data", five)
        );
        assert_eq!(schema.fields[0].versions.0, five);
        let text = text
            .replace("-key", "-value")
            .replace("\"versions\"", "\"tag\": 0, \"taggedVersions\"");
        let (schema, _) = Schema::parse(&text).expect("a schema");
        assert_eq!(
            (schema.api_key, schema.valid_versions.0),
            (None, Versions { first: 0, last: 0 })
        );
        assert_eq!(schema.fields[0].versions.0, Versions { first: 0, last: 0 });
    }

    #[test]
    fn what_is_not_known_is_an_error() {
        let head = r#"{ "type": "data", "name": "X", "validVersions": "#;
        assert!(Schema::parse(&format!(r#"{head}"none" }}"#)).is_ok());
        assert!(Schema::parse(&format!(r#"{head}"none", "colour": 1 }}"#)).is_err());
        assert!(Schema::parse(&format!(r#"{head}"some" }}"#)).is_err());
    }
}
