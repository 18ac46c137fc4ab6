//! Responses to a client's SASL requests that are malformed after their error code.

use super::*;
use crate::refusals::{TEXT, malformed};
use kafka_codec::api::sasl_authenticate::{SaslAuthenticateRequest, SaslAuthenticateResponse};
use kafka_codec::api::sasl_handshake::{SaslHandshakeRequest, SaslHandshakeResponse};
use kafka_codec::{ApiKey, Event, EventKind};

/// Returns a request of each version that passes, with the schema and the version of its response.
fn requests() -> impl Iterator<Item = (Vec<u8>, &'static MessageSchema, i16)> {
    let authenticate = |version| {
        let request = encode(version, 0, &SaslAuthenticateRequest::default());
        (request, const { &SaslAuthenticateResponse::SCHEMA }, version)
    };
    let handshake = encode(1, 0, &SaslHandshakeRequest::default());
    (0..=2).map(authenticate).chain([(handshake, const { &SaslHandshakeResponse::SCHEMA }, 1)])
}

#[test]
fn a_refusal_passes_unchanged_despite_a_later_fault() {
    for (request, schema, version) in requests() {
        for (body, _) in malformed(schema.api_key, version, 58) {
            // The longer response does not fit the buffer.
            for tail in [&[][..], &[0xff; 300]] {
                // The second response shows that the gateway has found the end of the first.
                let responses = vec![frame_of(schema, version, 0, &[&body, tail].concat()); 2];
                for chunk in (1..12).chain([usize::MAX]) {
                    let outcome =
                        pass(filtered(&mut [0; 200]), &request.repeat(2), &responses, chunk);
                    assert_eq!((outcome.stop, outcome.client), (None, responses.concat()));
                }
            }
        }
    }
}

#[test]
fn a_refusal_passes_with_any_bytes_after_its_code() {
    let bytes = [0, 1, 2, 0x80, 0xff];
    for (request, schema, version) in requests() {
        // In version 2, the second start ends before the tagged fields.
        for start in [&b"\0\x3a"[..], b"\0\x3a\0\x01\0\0\0\0\0\0\0\0"] {
            for number in 0..bytes.len().pow(5) {
                let rest =
                    [0, 1, 2, 3, 4].map(|at| bytes[number / bytes.len().pow(at) % bytes.len()]);
                let responses = [frame_of(schema, version, 0, &[start, &rest].concat())];
                let outcome = pass(
                    gateway(&mut [0; 200]),
                    &request,
                    &responses,
                    CHUNKS[number % CHUNKS.len()],
                );
                assert_eq!((outcome.stop, outcome.client), (None, responses.concat()));
            }
        }
    }
}

#[test]
fn a_later_fault_without_a_refusal_stops_the_gateway() {
    for (request, schema, version) in requests() {
        for (body, _) in malformed(schema.api_key, version, 0) {
            // An earlier refusal excuses nothing.
            let responses = [&b"\0\x3a"[..], &body].map(|body| frame_of(schema, version, 0, body));
            for chunk in CHUNKS {
                let outcome = pass(gateway(&mut [0; 1024]), &request.repeat(2), &responses, chunk);
                assert!(matches!(reason(&outcome), Some(StopReason::Malformed(_))), "{body:?}");
                assert_eq!(outcome.client, responses[0]);
            }
        }
    }
}

#[test]
fn the_program_gets_the_fields_before_the_fault_and_then_trailing_bytes() {
    let request = encode(0, 0, &SaslAuthenticateRequest::default());
    let (null, _) = &malformed(ApiKey::SASL_AUTHENTICATE, 0, 58)[0];
    let responses = [frame_of(&SaslAuthenticateResponse::SCHEMA, 0, 0, null)];
    for chunk in CHUNKS {
        let (mut text, mut trailing) = (Vec::new(), Vec::new());
        let inspect = |event: &Event<'_, '_>| {
            match event.kind {
                EventKind::Str(_, chunk) => text.extend_from_slice(chunk.bytes),
                EventKind::Trailing(chunk) => trailing.extend_from_slice(chunk.bytes),
                _ => {}
            }
            Ok(None)
        };
        link::run(&mut gateway(&mut [0; 1024]), &request, &responses, || chunk, inspect);
        assert_eq!((text, trailing), (TEXT.into(), vec![0xff; 4]));
    }
}
