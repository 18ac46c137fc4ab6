//! Each cause for which a gateway stops, with its text.

use super::*;
use kafka_codec::api::sasl_handshake::SaslHandshakeRequest;
use kafka_codec::{ErrorCode, Event, Value};

fn text(outcome: Outcome) -> String {
    outcome.stop.expect("the gateway stops").to_string()
}

#[test]
fn bad_requests_name_their_api_and_the_reason() {
    let cases: [(&[u8], &str); 8] = [
        (
            b"\x16\x03\x01\x02\0\x01\0\x01",
            "request: the peer speaks TLS, which has to end before the gateway",
        ),
        (b"GET / HTTP/1.1\r\n", "API 12064 v18516 request: the gateway does not pass this API"),
        (
            b"\xff\xff\xff\xff",
            "request: the frame is malformed: byte 0x0000: frame size -1 is not between 0 and the limit of 2147483647",
        ),
        (
            b"\0\0\0\0",
            "request: the frame is malformed: byte 0x0000: input ends too early: needs 8 bytes (0 remain)",
        ),
        (
            b"\0\0\0\x0a\0\x03\0\x63\0\0\0\0\xff\xff",
            "Metadata v99 request: the gateway does not pass this version",
        ),
        (
            b"\0\0\0\x0a\0\x03\xff\xff\0\0\0\0\xff\xff",
            "Metadata v-1 request: the gateway does not pass this version",
        ),
        (
            &encode(0, 0, &SaslHandshakeRequest::default()),
            "SaslHandshake v0 request: the gateway does not pass this version",
        ),
        (
            b"\0\0\0\x0e\0\x03\0\x01\0\0\0\0\xff\xff\0\0\0\x09",
            "Metadata v1 request: the frame is malformed: byte 0x000a, field MetadataRequest.topics: count 9 runs past the end (0 bytes remain)",
        ),
    ];
    for (request, expected) in cases {
        for chunk in CHUNKS {
            let outcome = pass(gateway(&mut [0; 1024]), request, &[], chunk);
            assert!(outcome.broker.is_empty());
            assert_eq!(text(outcome), expected);
        }
    }
}

#[test]
fn a_response_has_to_belong_to_the_oldest_request() {
    let reason = "response: it does not belong to the oldest request: is the peer a Kafka broker?";
    let second = encode(9, 1, &MetadataResponse::default());
    let requests = [metadata_request(9), encode(9, 1, &MetadataRequest::default())].concat();
    let outcome = pass(gateway(&mut [0; 1024]), &requests, &[Vec::new(), second.clone()], 7);
    assert_eq!(text(outcome), format!("Metadata v9 {reason}"));
    assert_eq!(
        text(pass(gateway(&mut [0; 1024]), &produce(9, 1, 0, &[], 0), &[second], 7)),
        reason
    );
}

#[test]
fn each_buffer_passes_the_frames_or_is_called_too_small() {
    let requests = [produce(9, 1, 0, &["plant.readings"], 100), metadata_request(9)].concat();
    let responses = [Vec::new(), metadata(9, 3, "broker", &[("plant.readings", 3)])];
    for len in 0..200 {
        let outcome = pass(filtered(&mut vec![0; len]), &requests, &responses, 7);
        match reason(&outcome) {
            None => {
                assert_eq!((link::frames(&outcome.client).len(), &outcome.broker), (1, &requests))
            }
            Some(reason) => {
                assert!(reason == StopReason::BufferTooSmall && len < 64, "{len}: {reason}")
            }
        }
    }
}

#[test]
fn a_host_of_the_gateway_that_kafka_cannot_carry_is_too_long() {
    let (host, mut buffer) = ("h".repeat(40_000), vec![0; 100_000]);
    let gateway = Gateway::new(api::find_api, &host, &mut buffer);
    let outcome = pass(gateway, &metadata_request(4), &[metadata(4, 1, "b", &[])], 700);
    assert_eq!(text(outcome), "Metadata v4 response: it would be too long with the gateway's host");
}

#[test]
fn wrong_edits_stop_the_gateway() {
    let edit = |acks, result: Result<Option<Value<'static>>, ErrorCode>| {
        let inspect =
            |event: &Event<'_, '_>| event.get(ProduceRequest::acks).map_or(Ok(None), |_| result);
        let request = produce(9, 0, acks, &[], 0);
        let outcome = link::run(&mut gateway(&mut [0; 1024]), &request, &[], || 7, inspect);
        text(outcome).strip_prefix("Produce v9 request: the program").unwrap().to_owned()
    };
    assert_eq!(edit(0, Ok(Some(Value::I16(1)))), " cannot change acks to 0 or from 0");
    assert_eq!(edit(1, Ok(Some(Value::I16(0)))), " cannot change acks to 0 or from 0");
    assert!(edit(1, Ok(Some(Value::I32(1)))).starts_with("'s new value is invalid: "));
    assert!(
        edit(1, Err(ErrorCode::InvalidRequiredAcks))
            .starts_with(" has refused it with INVALID_REQUIRED_ACKS")
    );
}

#[test]
fn a_broker_without_a_port_stops_the_gateway_for_good() {
    let mut buffer = [0; 1024];
    let mut gateway = gateway(&mut buffer);
    link::run(&mut gateway, &metadata_request(9), &[], || 700, |_| Ok(None));
    let response = metadata(9, 3, "broker", &[]);
    gateway.responses.space()[..response.len()].copy_from_slice(&response);
    gateway.responses.received(response.len());
    let stop = gateway.advance(|id, _, _| (id < 2).then_some(1), |_| Ok(None)).unwrap_err();
    assert_eq!(stop.to_string(), "Metadata v9 response: the program has no port for broker 2");
    assert_eq!(gateway.advance(|_, _, _| Some(1), |_| Ok(None)), Err(stop));
    assert!(gateway.responses.output().is_empty());
}

#[test]
fn lengths_beyond_the_space_or_the_output_stop_the_gateway() {
    let misuses: [fn(&mut Gateway<'_>); 2] =
        [|gateway| gateway.requests.received(usize::MAX), |gateway| gateway.responses.sent(1)];
    for misuse in misuses {
        let mut buffer = [0; 1024];
        let mut gateway = gateway(&mut buffer);
        misuse(&mut gateway);
        assert_eq!(
            gateway.advance(|_, _, _| None, |_| Ok(None)).unwrap_err().reason,
            StopReason::Overrun
        );
    }
}
