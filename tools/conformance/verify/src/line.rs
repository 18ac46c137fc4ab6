//! Checks a line, which has the body of a message or a captured frame.

use crate::body::{self, Body, same_bytes};
use crate::{Outcome, Subject, records};
use kafka_codec::api::header::{RequestHeader, ResponseHeader};
use kafka_codec::schema::{MessageSchema, Role};
use kafka_codec::{ApiKey, Message as _, Mode, api};
use kafka_codec_cli::{hex, names};
use kafka_codec_verify::round_trip_of;
use serde_json::Value as Json;

/// Checks a line of either format.
pub(crate) fn check(json: &Json) -> (Subject, Outcome) {
    let is_frame = json.get("dir").is_some();
    let found = if is_frame { frame_subject(json) } else { vector_subject(json) };
    let (subject, message) = match found {
        Ok(Some(found)) => found,
        Ok(None) => return (Subject::default(), Outcome::Failed("neither format's fields".into())),
        Err(unknown) => return (unknown, Outcome::Skipped),
    };
    let hex = json.get("hex").and_then(Json::as_str);
    let Some(bytes) = hex.and_then(|hex| hex::parse(hex.as_bytes())) else {
        return (subject, Outcome::Failed("hex is missing or malformed".into()));
    };
    let Some(typed) = round_trip_of(message) else { return (subject, Outcome::Skipped) };
    let body = Body {
        message,
        version: subject.version,
        typed,
        bytes: &bytes,
        trailing: &[],
        json: None,
        unknown_tagged_fields: None,
    };
    let result = if is_frame {
        let trailing = json.get("trailing_bytes").and_then(Json::as_u64).unwrap_or(0);
        check_frame(&body, trailing as usize, json.get("batches"))
    } else {
        let (json, unknown_tagged_fields) = (json.get("json"), json.get("unknownTags"));
        body::check(&Body { json, unknown_tagged_fields, ..body }).map(|sampled| (sampled, None))
    };
    match result {
        Ok((is_sampled, note)) => (subject, Outcome::Passed { is_sampled, note }),
        Err(what) => (subject, Outcome::Failed(what)),
    }
}

type Found = Result<Option<(Subject, &'static MessageSchema)>, Subject>;

/// Returns the message of a line of vectors. The error has the name of a message that is not
/// defined.
pub(crate) fn vector_subject(json: &Json) -> Found {
    let (Some(name), Some(version)) =
        (json.get("message").and_then(Json::as_str), int16(json, "version"))
    else {
        return Ok(None);
    };
    defined(Subject { message: name.into(), version }, names::message(name, Role::Request))
}

fn frame_subject(json: &Json) -> Found {
    let role = match json.get("dir").and_then(Json::as_str) {
        Some("request") => Role::Request,
        Some("response") => Role::Response,
        _ => return Ok(None),
    };
    let (Some(key), Some(version)) = (int16(json, "api_key"), int16(json, "api_version")) else {
        return Ok(None);
    };
    let message = api::find(ApiKey(key), role);
    let name = match message {
        Some(message) => message.name().into(),
        None => format!("{role:?} of API key {key}"),
    };
    defined(Subject { message: name, version }, message)
}

fn int16(json: &Json, name: &str) -> Option<i16> {
    json.get(name)?.as_i64()?.try_into().ok()
}

fn defined(subject: Subject, message: Option<&'static MessageSchema>) -> Found {
    match message.filter(|message| message.version(subject.version).is_some()) {
        Some(message) => Ok(Some((subject, message))),
        None => Err(subject),
    }
}

/// Checks the header and the body of a frame. Returns `true` if the body was truncated only at some
/// bytes, and a note about a valid frame.
fn check_frame(
    frame: &Body<'_>,
    trailing: usize,
    kinds: Option<&Json>,
) -> Result<(bool, Option<String>), String> {
    let header = match frame.message.role {
        Role::Request => RequestHeader::SCHEMA.name(),
        _ => ResponseHeader::SCHEMA.name(),
    };
    let (Some(header), Some(version)) =
        (api::find_by_name(header), frame.message.header_version(frame.version))
    else {
        return Err("no header goes before this message".into());
    };
    let Some(typed) = round_trip_of(header) else { return Err("header: no typed form".into()) };
    let mut out = vec![0; frame.bytes.len() + 8];
    let read = typed(Mode::Strict, version, frame.bytes, &mut out)
        .map_err(|error| format!("header: {}", error.in_message(header, version)))?;
    let (bytes, rest) = frame.bytes.split_at_checked(read.consumed).unwrap_or((frame.bytes, &[]));
    let (written, _) = read.encoded.map_err(|error| format!("header: {error}"))?;
    same_bytes("header", out.get(..written).unwrap_or(&out), bytes)?;
    let body = Body {
        message: header,
        version,
        typed,
        bytes,
        trailing: &[],
        json: None,
        unknown_tagged_fields: None,
    };
    body::check(&body).map_err(|what| format!("header: {what}"))?;

    let Some(len) = rest.len().checked_sub(trailing) else {
        return Err(format!("only {} bytes follow the header", rest.len()));
    };
    let (bytes, trailing) = rest.split_at(len);
    let is_sampled = body::check(&Body { bytes, trailing, ..*frame })?;
    records::check(frame.message, frame.version, bytes, kinds)?;
    let note = match trailing.len() {
        0 => None,
        n => Some(format!("{n} trailing bytes behind the body, as the line says")),
    };
    Ok((is_sampled, note))
}
