//! Decodes real frames, and bodies that Java has written: as events in any pieces, skipped at any
//! event, and with any change. All ways to decode must agree.

mod captures;
mod changed;
mod defaults;
mod log;

use kafka_codec::schema::{MessageSchema, Role};
use kafka_codec::{ApiKey, Mode, api};
use kafka_codec_verify::round_trip_of;
use serde_json::Value as Json;
use std::path::{Path, PathBuf};

/// The body of a message in a version.
struct Sample {
    message: &'static MessageSchema,
    version: i16,
    bytes: Vec<u8>,
}

fn data(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../tests/data").join(name)
}

fn lines(name: &str) -> Vec<Json> {
    let text = std::fs::read_to_string(data(name)).unwrap();
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

fn unhex(digits: &str) -> Vec<u8> {
    let byte = |at| u8::from_str_radix(&digits[at..at + 2], 16).unwrap();
    (0..digits.len()).step_by(2).map(byte).collect()
}

fn version(json: &Json, name: &str) -> i16 {
    json[name].as_i64().unwrap().try_into().unwrap()
}

/// Returns bodies from Java's message classes.
fn vectors() -> Vec<Sample> {
    let sample = |json: &Json| Sample {
        message: api::find_by_name(json["message"].as_str().unwrap()).unwrap(),
        version: version(json, "version"),
        bytes: unhex(json["hex"].as_str().unwrap()),
    };
    lines("vectors.jsonl").iter().map(sample).collect()
}

/// Returns headers and bodies of frames between real clients and brokers.
fn captures() -> Vec<Sample> {
    use kafka_codec::Message;
    use kafka_codec::api::header::{RequestHeader, ResponseHeader};
    let mut samples = vec![];
    for json in lines("captures.jsonl") {
        let (bytes, of) = (unhex(json["hex"].as_str().unwrap()), version(&json, "api_version"));
        let is_request = json["dir"] == "request";
        let role = if is_request { Role::Request } else { Role::Response };
        let message = api::find(ApiKey(version(&json, "api_key")), role).unwrap();
        let header = message.header_version(of).unwrap();
        let (name, rest) = if is_request {
            let read = RequestHeader::decode_prefix(Mode::Strict, header, &bytes).unwrap();
            ("RequestHeader", read.1.len())
        } else {
            let read = ResponseHeader::decode_prefix(Mode::Strict, header, &bytes).unwrap();
            ("ResponseHeader", read.1.len())
        };
        let trailing = json["trailing_bytes"].as_u64().unwrap_or(0) as usize;
        let (header_bytes, body) = bytes.split_at(bytes.len() - rest);
        let body = body[..body.len() - trailing].to_vec();
        let header_message = api::find_by_name(name).unwrap();
        let bytes = header_bytes.to_vec();
        samples.push(Sample { message: header_message, version: header, bytes });
        samples.push(Sample { message, version: of, bytes: body });
    }
    samples
}

/// Java's smallest body of each message and version is decoded and encoded.
#[test]
fn typed_messages_hold_what_java_writes() {
    let text = std::fs::read_to_string(data("smallest.txt")).unwrap();
    for line in text.lines() {
        let [name, version, hex] = *line.split(' ').collect::<Vec<_>>() else { panic!("{line}") };
        let (message, bytes) = (api::find_by_name(name).unwrap(), unhex(hex));
        let mut out = vec![0xa5; bytes.len() + 1];
        let round_trip = round_trip_of(message).unwrap();
        let typed = round_trip(Mode::Strict, version.parse().unwrap(), &bytes, &mut out).unwrap();
        assert_eq!((typed.consumed, typed.encoded), (bytes.len(), Ok((bytes.len(), bytes.len()))));
        assert_eq!(out, [&bytes[..], &[0xa5]].concat(), "{name} v{version}");
    }
    assert_eq!(text.lines().count(), 761);
}

#[test]
fn typed_messages_do_not_allocate() {
    for Sample { message, version, bytes } in vectors() {
        let (round_trip, mut out) = (round_trip_of(message).unwrap(), vec![0; bytes.len()]);
        let mut typed = None;
        let used = allocation_counter::measure(|| {
            typed = round_trip(Mode::Strict, version, &bytes, &mut out).ok();
        });
        assert!(typed.is_some_and(|typed| typed.encoded.is_ok()), "{} v{version}", message.name());
        assert_eq!((used.count_total, out), (0, bytes), "{} v{version}", message.name());
    }
}
