//! Reads JSON in the form of Kafka's `JsonConverter` classes.
//!
//! Names are in lower camel case, bytes and records in base64, UUIDs in URL-safe base64 without padding. Records can
//! also be objects, as `Json::unpacked` of `kafka_codec::inspect` prints them.
//! Any structure may have `unknownTags: [{"tag": 1, "hex": "00"}]`. Missing fields get their defaults.

use crate::value::{self, Object, Value};
use crate::{hex, names, records, write};
use anyhow::{Context as _, Result, anyhow, bail, ensure};
use base64ct::{Base64, Base64UrlUnpadded, Encoding as _};
use kafka_codec::inspect::{Inner, MASK, Prefix};
use kafka_codec::schema::{FieldSchema, Kind, MessageSchema, Role, StructSchema};
use serde::Deserialize as _;
use serde_json::Value as Json;

/// The member that holds the unknown tagged fields of a structure.
const UNKNOWN_TAGS: &str = "unknownTags";

/// Parses the body of a message.
///
/// # Errors
/// If a name is unknown, a value does not fit its field, or a field is set that this version does not
/// have. The error has the path of the field.
pub fn parse(message: &MessageSchema, version: i16, json: &Json) -> Result<Object> {
    let Some(version) = message.version(version) else {
        bail!("{}: version {version} is not defined ({})", message.name(), message.versions);
    };
    object(message.body, version, json, "")
}

fn object(of: &'static StructSchema, version: u8, json: &Json, path: &str) -> Result<Object> {
    let Json::Object(members) = json else {
        bail!("{}: an object is expected", if path.is_empty() { of.name() } else { path });
    };
    let mut object = Object::default();
    for (name, json) in members {
        let path = if path.is_empty() { name.clone() } else { format!("{path}.{name}") };
        if name == UNKNOWN_TAGS {
            object.unknown_tagged_fields = unknown_tagged_fields(json).with_context(|| path)?;
            continue;
        }
        let Some((index, field)) = names::field_by_json_name(of, name, version) else {
            let fields = (0..of.fields().len() as u8).map(|index| names::json_name(of, index));
            let hint =
                names::did_you_mean(name, fields).map_or(String::new(), |hint| format!("; {hint}"));
            bail!("{path}: {} has no field of this name{hint}", of.name());
        };
        if !field.versions().contains(version) {
            // Fields that the version lacks are accepted if leaving them out loses nothing.
            let value = field_value(of, field, true, version, json, &path)?;
            if !field.is_ignorable() && value != value::default(of, index, version) {
                bail!("{path}: version {version} has no such field");
            }
            continue;
        }
        let nullable = field.nullable().contains(version);
        object.set(index, field_value(of, field, nullable, version, json, &path)?);
    }
    Ok(object)
}

fn field_value(
    of: &'static StructSchema,
    field: &FieldSchema,
    nullable: bool,
    version: u8,
    json: &Json,
    path: &str,
) -> Result<Value> {
    match json {
        Json::Null if nullable => Ok(Value::Null),
        Json::Null => bail!("{path}: null is not allowed in this version"),
        Json::Array(elements) if field.is_array() => {
            let element = |(index, json)| {
                single(of.child(field), field.kind(), version, json, &format!("{path}[{index}]"))
            };
            elements.iter().enumerate().map(element).collect::<Result<_>>().map(Value::Array)
        }
        _ if field.is_array() => bail!("{path}: an array is expected"),
        _ => single(of.child(field), field.kind(), version, json, path),
    }
}

fn single(
    of: Option<&'static StructSchema>,
    kind: Kind,
    version: u8,
    json: &Json,
    path: &str,
) -> Result<Value> {
    let text = || {
        ensure!(json != MASK, "{path}: this secret is masked; decode it with --show-secrets");
        json.as_str().with_context(|| format!("{path}: a {} is expected", kind.name()))
    };
    Ok(match kind {
        Kind::Bool => match json {
            Json::Bool(value) => Value::Bool(*value),
            _ => bail!("{path}: true or false is expected"),
        },
        Kind::I8 => int(json, i8::MIN.into(), i8::MAX.into(), path)?,
        Kind::I16 => int(json, i16::MIN.into(), i16::MAX.into(), path)?,
        Kind::U16 => int(json, 0, u16::MAX.into(), path)?,
        Kind::I32 => int(json, i32::MIN.into(), i32::MAX.into(), path)?,
        Kind::U32 => int(json, 0, u32::MAX.into(), path)?,
        Kind::I64 => int(json, i64::MIN, i64::MAX, path)?,
        Kind::F64 => Value::Float(float(json).with_context(|| format!("{path}: a number"))?),
        Kind::Uuid => {
            let bytes = Base64UrlUnpadded::decode_vec(text()?).ok();
            let bytes = bytes.and_then(|bytes| bytes.try_into().ok());
            Value::Uuid(bytes.with_context(|| format!("{path}: 22 characters of base64"))?)
        }
        Kind::Str => Value::Bytes(text()?.into()),
        Kind::Records if json.is_array() => {
            let elements = json.as_array().map(Vec::as_slice).unwrap_or_default();
            Value::Bytes(records::parse(elements).with_context(|| path.to_owned())?)
        }
        Kind::Bytes if json.is_object() => {
            Value::Bytes(payload(json).with_context(|| path.to_owned())?)
        }
        Kind::Bytes | Kind::Records => {
            let bytes = Base64::decode_vec(text()?);
            Value::Bytes(bytes.with_context(|| format!("{path}: base64 is expected"))?)
        }
        Kind::Struct => match of {
            Some(of) => Value::Struct(object(of, version, json, path)?),
            None => bail!("{path}: the schema has no structure for it"),
        },
    })
}

/// Returns the bytes that an object stands for: either `{"base64": "AA=="}`, or a message after its [`Prefix`], such as
/// `{"message": "ConsumerProtocolAssignment", "version": 0, "body": {}}`. The member `statedVersion` sets another
/// version in the prefix than that of the body.
///
/// # Errors
/// If the object has another form, or the body does not fit the message.
pub fn payload(json: &Json) -> Result<Vec<u8>> {
    if let Some(text) = json.get("base64") {
        ensure!(
            text != MASK,
            "this batch has a secret and is masked; decode it with --show-secrets"
        );
        let bytes = text.as_str().and_then(|text| Base64::decode_vec(text).ok());
        return bytes.context("base64 is expected");
    }
    let (Some(name), Some(version), Some(body)) =
        (json["message"].as_str(), json["version"].as_i64(), json.get("body"))
    else {
        bail!(
            "text is expected, or an object with `base64`, or with `message`, `version` and `body`"
        );
    };
    let message =
        names::message(name, Role::Data).with_context(|| format!("{name}: no message"))?;
    let version = i16::try_from(version).context("version")?;
    let body = write::body(message, version, &parse(message, version, body)?);
    let body = body.map_err(|error| anyhow!("{}", error.in_message(message, version)))?;
    match Prefix::of(message, names::METADATA) {
        Prefix::Frame(id) => Ok([&[Inner::FRAME_VERSION, id, version as u8][..], &body].concat()),
        Prefix::None => {
            let is_same = body.starts_with(&version.to_be_bytes());
            ensure!(is_same, "{name}: the member `version` of the body has to be {version} too");
            Ok(body)
        }
        _ => {
            let stated = json.get("statedVersion").map_or(Ok(version), i16::deserialize);
            Ok([&stated.context("statedVersion")?.to_be_bytes()[..], &body].concat())
        }
    }
}

fn int(json: &Json, min: i64, max: i64, path: &str) -> Result<Value> {
    match json.as_i64() {
        Some(n) if min <= n && n <= max => Ok(Value::Int(n)),
        _ => bail!("{path}: a whole number from {min} to {max} is expected, not {json}"),
    }
}

/// JSON has no numbers for NaN and infinity; Kafka writes them as strings.
fn float(json: &Json) -> Option<f64> {
    match json.as_str() {
        Some("NaN") => Some(value::NAN),
        Some("Infinity") => Some(f64::INFINITY),
        Some("-Infinity") => Some(f64::NEG_INFINITY),
        Some(_) => None,
        None => json.as_f64(),
    }
}

/// Parses a list of unknown tagged fields, each of the form `{"tag": 1, "hex": "00"}`.
///
/// # Errors
/// If an element has another form.
pub fn unknown_tagged_fields(json: &Json) -> Result<Vec<(u32, Vec<u8>)>> {
    let tag = |json: &Json| {
        let tag = u32::try_from(json.get("tag")?.as_i64()?).ok()?;
        Some((tag, hex::parse(json.get("hex")?.as_str()?.as_bytes())?))
    };
    let tags = json.as_array().and_then(|tags| tags.iter().map(tag).collect());
    tags.context("a list of tag and hex is expected")
}
