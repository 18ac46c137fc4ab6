//! Logins, and messages that are newer than the codec.

use super::wire::{self, BROKER, CLIENT, Connection, Format};
use super::{Read, produce, read, request, response};
use kafka_codec::ApiKey;
use kafka_codec::api::api_versions::{ApiVersionsRequest, ApiVersionsResponse};
use kafka_codec::api::heartbeat::{HeartbeatRequest, HeartbeatResponse};
use kafka_codec::api::sasl_authenticate::SaslAuthenticateRequest;
use kafka_codec::api::sasl_handshake::{SaslHandshakeRequest, SaslHandshakeResponse};
use test_support::refusals::malformed;

fn open() -> Connection {
    Connection::open("10.0.0.1:50000", "10.0.0.2:9092", [5; 2])
}

fn read_all(connection: &Connection, ports: &[u16]) -> Read {
    read(&wire::capture(&connection.segments, Format::default()), ports, 1 << 20)
}

fn sized(content: &[u8]) -> Vec<u8> {
    [&(content.len() as u32).to_be_bytes()[..], content].concat()
}

#[test]
fn tokens_are_told_apart_and_not_shown() {
    let mut connection = open();
    let handshake = SaslHandshakeRequest { mechanism: "PLAIN", ..Default::default() };
    connection.send(CLIENT, &request(0, 1, &handshake), 1_000);
    connection.send(BROKER, &response(0, 1, &SaslHandshakeResponse::default()), 1_000);
    connection.send(CLIENT, &sized(b"\0me\0secret"), 1_000);
    connection.send(BROKER, &sized(b""), 1_000);
    connection.send(CLIENT, &request(4, 2, &HeartbeatRequest::default()), 1_000);
    connection.send(BROKER, &response(4, 2, &HeartbeatResponse::default()), 1_000);
    let read = read_all(&connection, &[]);
    let keys: Vec<_> = read.messages.iter().map(|found| found.ids.map(|ids| ids.0)).collect();
    assert_eq!(keys, [Some(17), Some(17), None, None, Some(12), Some(12)]);
    assert!(!read.lines.contains("secret"), "{}", read.lines);
}

#[test]
fn a_later_fault_hides_no_refusal() {
    let handshake = (ApiKey::SASL_HANDSHAKE, 1, request(1, 1, &SaslHandshakeRequest::default()));
    let authenticate = |version| {
        (
            ApiKey::SASL_AUTHENTICATE,
            version,
            request(version, 1, &SaslAuthenticateRequest::default()),
        )
    };
    for (api, version, request) in (0..=2).map(authenticate).chain([handshake]) {
        for (body, text) in malformed(api, version, 58) {
            let header: &[u8] = if version == 2 { &[0, 0, 0, 1, 0] } else { &[0, 0, 0, 1] };
            let mut connection = open();
            connection.send(CLIENT, &request, 1_000);
            connection.send(BROKER, &sized(&[header, &body].concat()), 1_000);
            let lines = read_all(&connection, &[]).lines;
            for part in ["SASL_AUTHENTICATION_FAILED", text.unwrap_or_default(), "byte 0x"] {
                assert!(lines.contains(part), "{lines}");
            }
        }
    }
}

#[test]
fn a_client_can_be_newer_than_the_codec() {
    for ports in [&[][..], &[9_092]] {
        let mut connection = open();
        // ApiVersions in version 99, which the broker answers in version 0.
        connection.send(CLIENT, &sized(b"\0\x12\0\x63\0\0\0\x01\0\x02me\0new"), 1_000);
        connection.send(BROKER, &sized(b"\0\0\0\x01\0\x23\0\0\0\0"), 1_000);
        let versions = ApiVersionsRequest::default();
        connection.send(CLIENT, &request(3, 2, &versions), 1_000);
        connection.send(BROKER, &response(3, 2, &ApiVersionsResponse::default()), 1_000);
        connection.send(CLIENT, &sized(b"\x01\xf4\0\0\0\0\0\x03\0\x02me\0new"), 1_000);
        connection.send(BROKER, &sized(b"\0\0\0\x03anything"), 1_000);
        let read = read_all(&connection, ports);
        let ids: Vec<_> = read.messages.iter().filter_map(|found| found.ids).collect();
        let sent = [(18, 99, 1), (18, 3, 2), (500, 0, 3)];
        assert_eq!(ids, sent.map(|ids| [ids; 2]).concat(), "{}", read.lines);
        assert!(read.lines.contains("UNSUPPORTED_VERSION"));
    }
}

#[test]
fn produce_requests_without_responses_do_not_wait() {
    let mut connection = open();
    connection.send(CLIENT, &[produce(1, 0, b"a"), produce(2, 0, b"b")].concat(), 1_000);
    connection.send(CLIENT, &request(4, 3, &HeartbeatRequest::default()), 1_000);
    connection.send(BROKER, &response(4, 3, &HeartbeatResponse::default()), 1_000);
    let read = read_all(&connection, &[]);
    assert_eq!(read.messages.len(), 4);
    assert_eq!(read.messages[3].ids, Some((12, 4, 3)));
}

#[test]
fn pipelined_requests_get_their_own_responses() {
    let mut connection = open();
    let requests: Vec<u8> =
        (0..40).flat_map(|id| request(4, id, &HeartbeatRequest::default())).collect();
    let responses: Vec<u8> =
        (0..40).flat_map(|id| response(4, id, &HeartbeatResponse::default())).collect();
    connection.send(CLIENT, &requests, 100);
    connection.send(BROKER, &responses, 33);
    let read = read_all(&connection, &[]);
    let ids: Vec<_> = read.messages.iter().filter_map(|found| found.ids.map(|ids| ids.2)).collect();
    assert_eq!(ids, (0..40).chain(0..40).collect::<Vec<_>>());
}

#[test]
fn other_protocols_are_named() {
    let tls = b"\x16\x03\x01\x02\0\x01\0\x01\xfc\x03\x03";
    let zookeeper =
        sized(&[&[0; 12][..], b"\0\0\x75\x30", &[0; 8], b"\0\0\0\x10", &[0; 17]].concat());
    for (first, name) in [
        (&tls[..], "TLS"),
        (b"GET / HTTP/1.1\r\n\r\n", "not Kafka"),
        (&zookeeper, "not Kafka"),
        (b"\0\0\0\x08\x04\xd2\x16\x2f", "not Kafka"),
    ] {
        let mut connection = open();
        connection.send(CLIENT, first, 1_000);
        connection.send(BROKER, &sized(&[0; 36]), 1_000);
        connection.close();
        let expected = read_all(&connection, &[9_092]);
        assert_eq!(expected.messages, []);
        assert!(expected.lines.contains(name) && expected.notices.len() == 1, "{}", expected.lines);
        // Without a port, foreign connections are only counted.
        let found = read_all(&connection, &[]);
        assert_eq!((found.lines.as_str(), found.totals.tls + found.totals.foreign), ("", 1));
    }
}
