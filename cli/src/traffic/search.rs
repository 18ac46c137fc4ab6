//! Tells whether bytes can be the start of a frame. Needed where the place of the next frame is unknown: in connections
//! that had begun before the capture, and after bytes that it lacks.

pub(super) mod newer;

use super::header::Header;
use super::side::Frame;
use kafka_codec::frame::{self, RequestIds, ResponseHeader};
use kafka_codec::schema::MessageSchema;
use kafka_codec::{ApiKey, Decoder, Error, ErrorKind, EventKind, Message as _, Mode, api};
use std::ops::RangeInclusive;

/// The sizes that a frame can have where its place is uncertain. The lower limit is that of a response without a body.
const LENGTHS: RangeInclusive<usize> = 4..=128 << 20;

/// The highest byte with which one of these sizes begins.
pub(super) const MAX_FIRST_BYTE: u8 = (*LENGTHS.end() >> 24) as u8;

/// The number of bytes of a body that are decoded before a frame is complete.
const SAMPLE: usize = 1_024;

/// The longest header before which a candidate is given up.
const LONGEST_HEADER: usize = 600;

/// The number of bytes that are accepted after the body of a request. Some clients write a few.
const MAX_TRAILING: u32 = 8;

/// The result of looking at the start of some bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Guess {
    /// No frame begins here.
    No,
    /// More bytes are needed.
    More,
    /// A frame probably begins here: everything that is there can be decoded.
    Yes,
}

/// The client id that a request is expected to have.
#[derive(Clone, Copy, Debug)]
pub(super) enum ClientId<'a> {
    /// Any id, or none.
    Any,
    /// Any id without control characters. Requests without an id are not looked for, since other data contains many zeros.
    Some,
    /// Any id without control characters, or none, but no empty one in a Produce request: such a header can be all zeros, as
    /// in ZooKeeper's replies.
    Distinct,
    /// This id, or none.
    Is(Option<&'a str>),
}

/// Looks for a request at the start of `bytes`.
pub(super) fn request(bytes: &[u8], client_id: ClientId<'_>) -> Guess {
    // Most bytes that are no request are refused here.
    if !matches!(bytes, [0..=7, _, _, _, 0, _, 0, _, 0..=0x7f, ..]) {
        return more_if(bytes.len() < 9 && matches!(bytes, [] | [0..=7, ..]));
    }
    let Some(frame) = candidate(bytes) else { return Guess::No };
    let (content, is_complete) = (frame.content(), frame.missing() == 0);
    let Ok(ids) = RequestIds::of(content) else { return more_if(!is_complete) };
    let Some(api) = api::find_api(ids.api_key) else { return Guess::No };
    let version = ids.api_version;
    let Some(header_version) = api.request.header_version(version) else { return Guess::No };
    match Header::read(header_version, content) {
        Ok(Header { client_id: id, body }) => {
            let id = id.as_deref();
            let is_expected = match client_id {
                ClientId::Any => true,
                ClientId::Some => id.is_some_and(|id| !id.is_empty() && is_text(id)),
                ClientId::Distinct => {
                    id.is_none_or(is_text) && (id != Some("") || ids.api_key != ApiKey::PRODUCE)
                }
                ClientId::Is(expected) => id == expected,
            };
            if !is_expected {
                return Guess::No;
            }
            sample(api.request, version, body, frame.len - (content.len() - body.len()))
        }
        Err(Error {
            kind: ErrorKind::Truncated { .. } | ErrorKind::LengthBeyondEnd { .. },
            ..
        }) => more_if(!is_complete && content.len() < LONGEST_HEADER),
        Err(_) => Guess::No,
    }
}

fn is_text(text: &str) -> bool {
    !text.chars().any(char::is_control)
}

/// Looks for a response at the start of `bytes`. `find` returns the ids of the request with a correlation id, if such a
/// request waits for its response.
pub(super) fn response(bytes: &[u8], find: impl Fn(i32) -> Option<RequestIds>) -> Guess {
    let Some(frame) = candidate(bytes) else { return more_if(bytes.len() < 4) };
    let content = frame.content();
    let Some(id) = content.first_chunk() else { return more_if(frame.missing() > 0) };
    let Some(ids) = find(i32::from_be_bytes(*id)) else { return Guess::No };
    match response_body(ids, content) {
        Some((schema, version, body)) => {
            sample(schema, version, body, frame.len - (content.len() - body.len()))
        }
        None if is_known(ids) => Guess::No,
        // The correlation id is all that can be checked.
        None => Guess::Yes,
    }
}

/// Returns the correlation id, if `bytes` can begin with a response.
pub(super) fn correlation_id(bytes: &[u8]) -> Option<i32> {
    Some(i32::from_be_bytes(*candidate(bytes)?.content().first_chunk()?)).filter(|id| *id >= 0)
}

fn candidate(bytes: &[u8]) -> Option<Frame<'_>> {
    Frame::at(bytes).filter(|frame| LENGTHS.contains(&frame.len))
}

/// Returns `true` if a frame, which has `len` bytes but can be cut, is a request without any fault.
pub(super) fn is_request(frame: &[u8], len: usize) -> bool {
    matches!(check_request(frame, len), Some((_, 0)))
}

/// Returns `true` if a frame is a request even without a response that agrees with it. One without a client id has to be
/// complete, and to end with its body.
pub(super) fn is_evident(frame: Frame<'_>) -> bool {
    match check_request(frame.content(), frame.len) {
        Some((true, trailing)) => trailing <= MAX_TRAILING,
        Some((false, trailing)) => trailing == 0 && frame.missing() == 0,
        None => newer::is_newer(frame) && newer::is_evident(frame),
    }
}

/// Decodes a request, which has `len` bytes but can be cut. Returns whether it has a client id, and the number of bytes
/// after its body. Returns `None` if there is a fault.
fn check_request(frame: &[u8], len: usize) -> Option<(bool, u32)> {
    let ids = RequestIds::of(frame).ok()?;
    let schema = api::find_api(ids.api_key)?.request;
    let header_version = schema.header_version(ids.api_version)?;
    let Header { client_id, body } = Header::read(header_version, frame).ok()?;
    let trailing = decode(schema, ids.api_version, body, len - (frame.len() - body.len()))?;
    Some((client_id.is_some_and(|id| !id.is_empty()), trailing))
}

/// Returns `true` if a frame, which has `len` bytes but can be cut, can be the response to a request.
pub(super) fn is_response_to(ids: RequestIds, frame: &[u8], len: usize) -> bool {
    response_body(ids, frame).is_some_and(|(schema, version, body)| {
        decode(schema, version, body, len - (frame.len() - body.len())) == Some(0)
    })
}

fn response_body(ids: RequestIds, frame: &[u8]) -> Option<(&'static MessageSchema, i16, &[u8])> {
    let schema = api::find_api(ids.api_key)?.response;
    let version = frame::answered_version(ids.api_key, ids.api_version, frame.get(4..)?);
    let header_version = schema.header_version(version)?;
    let (_, body) = ResponseHeader::decode_prefix(Mode::Lenient, header_version, frame).ok()?;
    Some((schema, version, body))
}

fn more_if(is_needed: bool) -> Guess {
    if is_needed { Guess::More } else { Guess::No }
}

/// Decodes the first bytes of a body, which has `len` bytes.
fn sample(schema: &MessageSchema, version: i16, body: &[u8], len: usize) -> Guess {
    let sample = body.get(..SAMPLE).unwrap_or(body);
    match decode(schema, version, sample, len) {
        Some(0..=MAX_TRAILING) => Guess::Yes,
        _ => Guess::No,
    }
}

/// Decodes the first bytes of a body, which has `len` bytes. Returns the number of bytes that follow the message in the
/// frame, or 0 if that is unknown. Returns `None` if there is a fault.
fn decode(schema: &MessageSchema, version: i16, body: &[u8], len: usize) -> Option<u32> {
    let mut decoder = Decoder::new(schema, version, len).ok()?;
    let mut input = body;
    while let Some(event) = decoder.next(&mut input).ok()? {
        if let EventKind::Trailing(chunk) = event.kind {
            return Some(chunk.total());
        }
    }
    (body.len() < len || decoder.finish().is_ok()).then_some(0)
}

/// Returns `true` if this crate has the API in this version.
pub(super) fn is_known(ids: RequestIds) -> bool {
    api::find_api(ids.api_key).is_some_and(|api| api.request.version(ids.api_version).is_some())
}

/// Looks for a request with an API or version that this crate does not know, in the first bytes that a client sends.
pub(super) fn new_request(bytes: &[u8]) -> Guess {
    let Some(Frame { len: 8.., .. }) = Frame::at(bytes) else { return more_if(bytes.len() < 4) };
    let header = bytes.get(4..).unwrap_or_default();
    let Ok(ids) = RequestIds::of(header) else { return Guess::More };
    if !is_possible(ids) || is_known(ids) {
        return Guess::No;
    }
    match Header::read(1, header) {
        Ok(header) if header.client_id.as_deref().is_none_or(is_text) => Guess::Yes,
        Ok(_) => Guess::No,
        Err(_) => more_if(header.len() < LONGEST_HEADER),
    }
}

/// Returns `true` if `bytes` begin with a complete frame that has the header of a request, with a client id. Its body can
/// be malformed, or of an unknown API or version.
pub(super) fn has_only_a_header(bytes: &[u8]) -> bool {
    let Some(frame) = candidate(bytes).filter(|frame| frame.missing() == 0) else { return false };
    let id = Header::read(1, frame.content()).ok().and_then(|header| header.client_id);
    RequestIds::of(frame.content()).is_ok_and(is_possible)
        && id.is_some_and(|id| !id.is_empty() && is_text(&id))
}

fn is_possible(ids: RequestIds) -> bool {
    (0..1_000).contains(&ids.api_key.0) && (0..100).contains(&ids.api_version)
}

/// Returns `true` if `bytes` begin with a record of TLS, as all segments do that begin a message in an encrypted
/// connection.
pub(super) fn is_tls(bytes: &[u8]) -> bool {
    const RECORD_TYPES: RangeInclusive<u8> = 20..=23;
    const MAX_RECORD: u16 = (1 << 14) + 2_048;
    match bytes {
        [kind, 3, 0..=4, a, b, ..] => {
            RECORD_TYPES.contains(kind) && (1..=MAX_RECORD).contains(&u16::from_be_bytes([*a, *b]))
        }
        _ => false,
    }
}
