//! Both directions of a connection: captured traffic in pieces, logins, unknown messages and malformed headers.
#![cfg(all(feature = "names", feature = "registry"))]

use kafka_codec::api::api_versions::ApiVersionsResponse;
use kafka_codec::api::produce::ProduceRequest;
use kafka_codec::api::sasl_handshake::SaslHandshakeRequest;
use kafka_codec::exchange::Exchange;
use kafka_codec::frame::{self, RequestHeader};
use kafka_codec::{ApiKey, Error, ErrorKind, Message, SessionFault, api};
use std::collections::BTreeMap;

const MAX: u32 = 1 << 20;

fn exchange() -> Exchange<4> {
    Exchange::new(api::find_api, MAX)
}

/// Returns a frame with its size.
fn framed(bytes: &[u8]) -> Vec<u8> {
    [&(bytes.len() as u32).to_be_bytes(), bytes].concat()
}

/// Returns the bytes of a request as a client sends them.
fn request<'a, M: Message<'a>>(version: i16, id: i32, message: &M) -> Vec<u8> {
    let header = RequestHeader::of(&M::SCHEMA, version, id, Some("me"));
    let mut buffer = [0; 200];
    frame::encode_request(&header, message, &mut buffer).unwrap().to_vec()
}

/// A captured frame.
pub(crate) struct Captured {
    pub(crate) is_request: bool,
    pub(crate) api_key: i64,
    pub(crate) version: i64,
    pub(crate) correlation_id: i64,
    pub(crate) bytes: Vec<u8>,
}

/// Returns the captured frames of each connection.
pub(crate) fn connections() -> Vec<Vec<Captured>> {
    let path = format!("{}/tests/data/captures.jsonl", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(path).unwrap();
    let mut connections = BTreeMap::<_, Vec<_>>::new();
    for line in text.lines() {
        let line: serde_json::Value = serde_json::from_str(line).unwrap();
        let number = |name: &str| line[name].as_i64().unwrap();
        let hex = line["hex"].as_str().unwrap();
        let byte = |at: usize| u8::from_str_radix(&hex[at..at + 2], 16).unwrap();
        let bytes = (0..hex.len()).step_by(2).map(byte).collect();
        let key = (line["client"].to_string(), number("conn"));
        connections.entry(key).or_default().push(Captured {
            is_request: line["dir"] == "request",
            api_key: number("api_key"),
            version: number("api_version"),
            correlation_id: number("correlation_id"),
            bytes,
        });
    }
    connections.into_values().collect()
}

/// Passes the bytes of a frame in pieces of `size` bytes, until `read` returns something. Returns it, and the rest.
fn arrive<T>(
    bytes: &[u8],
    size: usize,
    mut read: impl FnMut(&mut &[u8]) -> Option<T>,
) -> (T, Vec<u8>) {
    for end in (0..bytes.len()).step_by(size).chain([bytes.len()]) {
        let mut input = &bytes[..end];
        match read(&mut input) {
            Some(value) => return (value, [input, &bytes[end..]].concat()),
            None => assert_eq!(input.len(), end, "bytes were read in part"),
        }
    }
    panic!("the frame is complete, but was not read");
}

#[test]
fn captured_messages_are_found_in_pieces() {
    let (mut requests, mut responses) = (0, 0);
    for (frames, size) in connections().iter().zip([1, 7, 1_000].into_iter().cycle()) {
        let mut exchange = Exchange::<64>::new(api::find_api, MAX);
        for frame in frames {
            let bytes = framed(&frame.bytes);
            let (body_len, header_len) = if frame.is_request {
                let ((body_len, header_len), mut rest) = arrive(&bytes, size, |input| {
                    let head = exchange.request(input).unwrap()?;
                    let header = head.header.unwrap();
                    assert_eq!(i64::from(header.request_api_key), frame.api_key);
                    assert_eq!(i64::from(header.request_api_version), frame.version);
                    assert_eq!(i64::from(header.correlation_id), frame.correlation_id);
                    let parts = frame::decode_request(&frame.bytes).unwrap();
                    assert!(std::ptr::eq(head.schema.unwrap().body, parts.schema.body));
                    assert_eq!(head.header_bytes, &frame.bytes[..parts.body_offset as usize]);
                    Some((head.body_len, head.header_bytes.len()))
                });
                let mut body = &rest[..];
                assert_eq!(exchange.request_body(&mut body), &frame.bytes[header_len..]);
                rest.clear();
                requests += 1;
                (body_len, header_len)
            } else {
                let ((body_len, header_len), rest) = arrive(&bytes, size, |input| {
                    let head = exchange.response(input).unwrap()?;
                    assert_eq!(
                        i64::from(head.header.unwrap().correlation_id),
                        frame.correlation_id
                    );
                    if let Some(ids) = head.request {
                        assert_eq!(i64::from(ids.api_key.0), frame.api_key);
                        let schema = head.schema.unwrap();
                        let version = ids.api_version;
                        let parts = frame::decode_response(schema, version, &frame.bytes).unwrap();
                        assert_eq!(head.version, parts.version);
                        assert_eq!(head.header_bytes, &frame.bytes[..parts.body_offset as usize]);
                        responses += 1;
                    }
                    Some((head.body_len, head.header_bytes.len()))
                });
                let mut body = &rest[..];
                assert_eq!(exchange.response_body(&mut body), &frame.bytes[header_len..]);
                (body_len, header_len)
            };
            assert_eq!(header_len + body_len, frame.bytes.len());
        }
    }
    assert!(requests > 90 && responses > 20, "{requests} {responses}");
}

#[test]
fn produce_requests_with_acks_0_get_no_response() {
    for version in 0..=13 {
        let transactional_id = if version < 3 { None } else { Some("t") };
        for acks in [0, 1, -1] {
            let produce = ProduceRequest { acks, transactional_id, ..Default::default() };
            let bytes = request(version, 7, &produce);
            let mut exchange = exchange();
            let (is_answered, _) = arrive(&bytes, 1, |input| {
                exchange.request(input).unwrap().map(|head| head.is_answered)
            });
            assert_eq!((is_answered, exchange.in_flight()), (acks != 0, usize::from(acks != 0)));
        }
    }
}

#[test]
fn tokens_after_a_handshake_of_version_0_have_no_header() {
    let mut exchange = exchange();
    let handshake = SaslHandshakeRequest { mechanism: "PLAIN", ..Default::default() };
    let bytes = request(0, 1, &handshake);
    let mut input = &bytes[..];
    exchange.request(&mut input).unwrap().unwrap();
    exchange.request_body(&mut input);
    let bytes = framed(b"\0\0\0\x01\0\0\0\0\0\0");
    let mut input = &bytes[..];
    exchange.response(&mut input).unwrap().unwrap();
    exchange.response_body(&mut input);
    for token in [
        &b"\0alice\0secret"[..],
        b"n,,n=alice,r=abc",
        b"",
        b"\x60\x82\x01\x02",
        // No API has the key 1000, and none has a version 100.
        b"\x03\xe8\0\0",
        b"\0\x03\0\x64",
    ] {
        let bytes = framed(token);
        let mut input = &bytes[..];
        let head = exchange.request(&mut input).unwrap().unwrap();
        assert!(head.header.is_none() && head.schema.is_none() && head.is_answered);
        assert_eq!(exchange.request_body(&mut input), token);
        let answer = framed(b"ok");
        let mut input = &answer[..];
        let head = exchange.response(&mut input).unwrap().unwrap();
        assert!(head.header.is_none() && head.request.is_none());
        assert_eq!(exchange.response_body(&mut input), b"ok");
    }
    // The login has ended.
    let head = b"\0\x03\0\0\0\0\0\x07\xff\xff\0\0\0\0";
    let bytes = framed(head);
    assert!(exchange.request(&mut &bytes[..]).unwrap().unwrap().schema.is_some());

    // After version 1, tokens are in requests, so this is a request of an unknown API.
    let mut exchange = self::exchange();
    exchange.request(&mut &request(1, 1, &handshake)[..]).unwrap().unwrap();
    exchange.skip_request_body();
    let unknown = framed(b"\x60\x82\0\0\0\0\0\x07\xff\xff");
    assert!(exchange.request(&mut &unknown[..]).unwrap().unwrap().header.is_some());
}

#[test]
fn messages_that_are_newer_than_the_codec_pass() {
    // An unknown API, and an unknown version of Metadata.
    for ids in [*b"\x01\xf4\0\0", *b"\0\x03\0\x63"] {
        let mut exchange = exchange();
        let bytes = framed(&[&ids[..], b"\0\0\0\x07\0\x02me", b"body"].concat());
        let mut input = &bytes[..];
        let head = exchange.request(&mut input).unwrap().unwrap();
        assert_eq!(head.header.unwrap().client_id, Some("me"));
        assert!(head.schema.is_none() && head.is_answered);
        assert_eq!(exchange.request_body(&mut input), b"body");
        let answer = framed(b"\0\0\0\x07answer");
        let mut input = &answer[..];
        let head = exchange.response(&mut input).unwrap().unwrap();
        assert_eq!(head.request.unwrap().correlation_id, 7);
        assert!(head.schema.is_none());
        assert_eq!(exchange.response_body(&mut input), b"answer");
    }
    // A broker answers an unknown version of ApiVersions in version 0.
    let mut exchange = exchange();
    exchange.request(&mut &framed(b"\0\x12\0\x63\0\0\0\x07\0\x02me\0")[..]).unwrap().unwrap();
    let answer = framed(b"\0\0\0\x07\0\x23\0\0\0\0");
    let (version, rest) = arrive(&answer, 1, |input| {
        let head = exchange.response(input).unwrap()?;
        assert_eq!(head.schema.unwrap().api_key, ApiKey::API_VERSIONS);
        Some(head.version)
    });
    assert_eq!(version, 0);
    ApiVersionsResponse::decode(version, &rest).unwrap();
}

#[test]
fn responses_without_a_request_are_told_apart() {
    let mut exchange = exchange();
    // Without bodies.
    let heartbeat = |id: u8| framed(&[b"\0\x0c\0\0\0\0\0", &[id][..], b"\xff\xff"].concat());
    for id in 1..=4 {
        exchange.request(&mut &heartbeat(id)[..]).unwrap().unwrap();
    }
    let (bytes, full) = (heartbeat(5), ErrorKind::Session(SessionFault::Full));
    let mut input = &bytes[..];
    assert_eq!(exchange.request(&mut input).map(drop), Err(Error::new(full, 0)));
    assert_eq!(input.len(), bytes.len());
    let mut answered = |id: u8| {
        let bytes = framed(&[0, 0, 0, id]);
        let head = exchange.response(&mut &bytes[..]).unwrap().unwrap();
        let is_known = head.request.is_some();
        (is_known, exchange.in_flight())
    };
    assert_eq!(answered(9), (false, 4));
    assert_eq!(answered(1), (true, 3));
    // The response to 2 was missed.
    assert_eq!(answered(3), (true, 1));
    assert_eq!(answered(2), (false, 1));
}

#[test]
fn malformed_frames_are_errors_only_if_more_bytes_do_not_help() {
    let mut exchange = exchange();
    for size in [-1_i32, MAX as i32 + 1] {
        let kind = ErrorKind::FrameSize { size, limit: MAX };
        let error = Err(Error::new(kind, 0));
        assert_eq!(exchange.request(&mut &size.to_be_bytes()[..]).map(drop), error);
        assert_eq!(exchange.response(&mut &size.to_be_bytes()[..]).map(drop), error);
    }
    // The client id is longer than the frame.
    let bytes = framed(b"\0\x0c\0\0\0\0\0\x07\0\x09me");
    for len in 0..bytes.len() {
        assert!(exchange.request(&mut &bytes[..len]).unwrap().is_none());
    }
    let error = exchange.request(&mut &bytes[..]).unwrap_err();
    assert!(matches!(error.kind, ErrorKind::LengthBeyondEnd { length: 9, .. }), "{error}");
    assert!(exchange.response(&mut &framed(b"\0\0")[..]).is_err());
    // The Produce request ends before `acks`. The broker will close the connection.
    let bytes = framed(b"\0\0\0\0\0\0\0\x07\0\x02me");
    assert!(exchange.request(&mut &bytes[..]).unwrap().is_some_and(|head| head.is_answered));
}

/// A program in between can pass the header on before the body has arrived, which may be large.
#[test]
fn headers_come_as_soon_as_they_are_complete() {
    let body = [0; 20];
    for (api_key, api_version, request_needs, response_needs) in [
        // The header of a request contains the client id "me", and in flexible versions also tagged fields.
        (ApiKey::HEARTBEAT, 0, 4 + 12, 4 + 4),
        (ApiKey::HEARTBEAT, 4, 4 + 13, 4 + 5),
        // The error code tells the version of the body.
        (ApiKey::API_VERSIONS, 3, 4 + 13, 4 + 4 + 2),
        // Only `acks` tells if there will be a response.
        (ApiKey::PRODUCE, 0, 4 + 12 + 2, 4 + 4),
    ] {
        let [version, key] = [api_version, api_key.0].map(i16::to_be_bytes);
        let request = framed(&[&key, &version, &b"\0\0\0\x07\0\x02me"[..], &body].concat());
        let response = framed(&[&b"\0\0\0\x07"[..], &body].concat());
        let mut exchange = exchange();
        let first = |read: &mut dyn FnMut(&mut &[u8]) -> bool, bytes: &[u8]| {
            (0..=bytes.len()).find(|end| read(&mut &bytes[..*end]))
        };
        let mut is_request =
            |input: &mut &[u8]| exchange.request(input).expect("is valid").is_some();
        assert_eq!(first(&mut is_request, &request), Some(request_needs), "{api_key}");
        exchange.skip_request_body();
        // The request with acks 0 gets no response, so this is one without a request.
        let mut is_response =
            |input: &mut &[u8]| exchange.response(input).expect("is valid").is_some();
        assert_eq!(first(&mut is_response, &response), Some(response_needs), "{api_key}");
    }
}

/// A program that begins to watch a connection late can say which requests it has missed.
#[test]
fn responses_have_the_request_that_was_expected() {
    let response = framed(&[0, 0, 0, 7, 0, 0]);
    let heartbeat =
        frame::RequestIds { api_key: ApiKey::HEARTBEAT, api_version: 0, correlation_id: 7 };
    for is_expected in [true, false] {
        let mut exchange = exchange();
        exchange.expect(heartbeat).unwrap();
        if !is_expected {
            exchange.forget();
        }
        let mut input = &response[..];
        let head = exchange.response(&mut input).unwrap().unwrap();
        assert_eq!(head.request, is_expected.then_some(heartbeat));
        assert_eq!((exchange.in_flight(), exchange.response_left()), (0, 2));
        // The program has lost the body, so the next response comes at once.
        exchange.skip_response_body();
        let mut input = &response[..];
        let head = exchange.response(&mut input).unwrap().unwrap();
        assert_eq!(head.header.map(|header| header.correlation_id), Some(7));
        assert!(head.request.is_none());
    }
    let request = framed(b"\0\x0c\0\0\0\0\0\x07\0\x02mebody");
    let mut exchange = exchange();
    for _ in 0..2 {
        let head = exchange.request(&mut &request[..]).unwrap().unwrap();
        assert_eq!(head.header.map(|header| header.correlation_id), Some(7));
        assert_eq!((head.body_len, exchange.request_left()), (4, 4));
        exchange.skip_request_body();
        assert_eq!(exchange.request_left(), 0);
    }
}

/// The header says how many tagged fields it has before they have arrived.
#[test]
fn a_header_with_tagged_fields_comes_in_pieces() {
    let tags = [[9, 0], [10, 0], [11, 0], [12, 0]].concat();
    let response = framed(&[&[0, 0, 0, 7, 4], &tags[..], &[0; 7]].concat());
    for size in [1, 2, 5, 100] {
        let mut exchange = exchange();
        let (api_key, api_version) = (ApiKey::HEARTBEAT, 4);
        exchange.expect(frame::RequestIds { api_key, api_version, correlation_id: 7 }).unwrap();
        let (count, rest) = arrive(&response, size, |input| {
            let header = exchange.response(input).unwrap()?.header.unwrap();
            Some(header.unknown_tagged_fields.iter().count())
        });
        assert_eq!((count, rest.len()), (4, 7), "in pieces of {size}");
    }
}

#[test]
fn a_client_id_that_is_not_utf8_is_read_up_to_its_first_invalid_byte() {
    // Heartbeat without and with tagged fields, and in a version that is too new.
    for (version, tags) in [(0, &b""[..]), (4, b"\x01\x05\x01x"), (99, b"")] {
        for (id, text) in [(b"caf\xe9", "caf"), (b"\xffabc", ""), (b"\xc3\xa9a\xc3", "éa")] {
            let header = [&[0, 12, 0, version, 0, 0, 0, 7, 0, 4][..], id, tags].concat();
            let bytes = framed(&[&header[..], b"body"].concat());
            for len in 0..4 + header.len() {
                assert!(exchange().request(&mut &bytes[..len]).unwrap().is_none(), "{len}");
            }
            let mut input = &bytes[..];
            let head = exchange().request(&mut input).unwrap().unwrap();
            assert_eq!(head.header.unwrap().client_id, Some(text));
            assert_eq!((head.header_bytes, input), (&header[..], &b"body"[..]));
            if head.schema.is_some() {
                let request = frame::decode_request(&bytes[4..]).unwrap();
                assert_eq!((Some(request.header), request.body), (head.header, input));
            }
        }
    }
}
