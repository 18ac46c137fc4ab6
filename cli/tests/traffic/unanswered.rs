//! Captures without the handshake, in which no response confirms the requests.

use super::wire::{self, BROKER, CLIENT, Connection, Format};
use super::{Read, produce, read, request, response};
use kafka_codec::Message as _;
use kafka_codec::api::heartbeat::{HeartbeatRequest, HeartbeatResponse};
use kafka_codec::frame::{self, RequestHeader};

const PORTS: [&[u16]; 2] = [&[], &[9_092]];

fn open() -> Connection {
    Connection::open("10.0.0.1:50000", "10.0.0.2:9092", [7, 9])
}

fn heartbeat(id: i32) -> Vec<u8> {
    request(4, id, &HeartbeatRequest { group_id: "g", ..Default::default() })
}

/// Reads a connection without its handshake.
fn read_rest(connection: &Connection, ports: &[u16]) -> Read {
    read(&wire::capture(&connection.segments[3..], Format::default()), ports, 1 << 20)
}

/// Reads the bytes of one side, which are sent in segments of at most `size` bytes.
fn read_sent(from: usize, bytes: &[u8], size: usize, ports: &[u16]) -> Read {
    let mut connection = open();
    connection.send(from, bytes, size);
    read_rest(&connection, ports)
}

fn correlation_ids(read: &Read) -> Vec<i32> {
    read.messages.iter().map(|found| found.ids.unwrap().2).collect()
}

#[test]
fn a_few_requests_are_shown() {
    let requests = [heartbeat, |id| produce(id, 0, &[7; 3_000]), |id| produce(id, -1, b"a")];
    for (ports, request) in PORTS.into_iter().flat_map(|ports| requests.map(|it| (ports, it))) {
        for (count, size) in [(1, 10_000), (1, 3), (2, 10_000), (2, 20), (4, 1_400)] {
            let bytes: Vec<u8> = (0..count).flat_map(request).collect();
            let mut connection = open();
            connection.send(CLIENT, &bytes, size);
            // With the acknowledgment of the broker, and without any packet of it.
            for _ in 0..2 {
                let read = read_rest(&connection, ports);
                assert_eq!(correlation_ids(&read), Vec::from_iter(0..count), "{}", read.lines);
                assert_eq!((read.notices.len(), read.totals), (0, Default::default()));
                connection.segments.pop();
            }
        }
    }
}

#[test]
fn a_request_needs_no_client_id() {
    for (ports, client_id) in PORTS.into_iter().flat_map(|ports| [(ports, None), (ports, Some(""))])
    {
        let header = RequestHeader::of(&HeartbeatRequest::SCHEMA, 4, 5, client_id);
        let mut buffer = [0; 100];
        let bytes =
            frame::encode_request(&header, &HeartbeatRequest::default(), &mut buffer).unwrap();
        for size in [5, 100] {
            assert_eq!(correlation_ids(&read_sent(CLIENT, bytes, size, ports)), [5]);
        }
    }
}

#[test]
fn a_request_can_follow_the_end_of_another() {
    let bytes = [&produce(1, 0, &[7; 300])[200..], &heartbeat(2)].concat();
    for ports in PORTS {
        for size in [bytes.len() - heartbeat(2).len(), 1_400] {
            let read = read_sent(CLIENT, &bytes, size, ports);
            assert_eq!(correlation_ids(&read), [2]);
            assert!(read.notices[0].contains("of requests skipped"), "{}", read.lines);
        }
    }
}

#[test]
fn producers_with_acks_0_are_shown_while_the_capture_goes_on() {
    let (mut producer, mut other) =
        (open(), Connection::open("10.0.0.3:1", "10.0.0.2:9092", [0; 2]));
    (0..300).for_each(|id| producer.send(CLIENT, &produce(id, 0, b"a"), 1_400));
    other.at(700);
    other.send(CLIENT, &heartbeat(300), 1_400);
    producer.segments.extend(other.segments);
    assert_eq!(correlation_ids(&read_rest(&producer, &[])), Vec::from_iter(0..=300));
}

#[test]
fn requests_before_a_gap_are_shown() {
    let mut connection = open();
    (0..3).for_each(|id| connection.send(CLIENT, &produce(id, 0, b"a"), 1_400));
    connection.segments.remove(5);
    assert_eq!(correlation_ids(&read_rest(&connection, &[])), [0, 2]);
}

#[test]
fn a_request_comes_before_the_end_of_its_connection() {
    let mut connection = open();
    connection.send(CLIENT, &heartbeat(1), 1_400);
    connection.close();
    let lines = read_rest(&connection, &[]).lines;
    assert!(
        lines.ends_with("closed by the client, 1 request has no response: Heartbeat v4\n"),
        "{lines}"
    );
}

#[test]
fn a_request_can_be_cut() {
    let bytes = produce(1, -1, &[7; 3_000]);
    for ports in PORTS {
        for (captured, snap_len) in [(3_100, 200), (1_400, 200), (1_400, 2_000), (2_800, 2_000)] {
            let mut connection = open();
            connection.send(CLIENT, &bytes[..captured.min(bytes.len())], 1_400);
            let format = Format { snap_len, ..Format::default() };
            let read = read(&wire::capture(&connection.segments[3..], format), ports, 1 << 20);
            assert_eq!(
                (correlation_ids(&read), read.notices.len()),
                (vec![1], 0),
                "{}",
                read.lines
            );
            assert!(read.messages[0].is_cut && read.lines.contains("bytes are missing"));
        }
    }
}

#[test]
fn on_a_given_port_a_request_can_be_malformed_or_new() {
    let (mut malformed, mut new) = (heartbeat(1), heartbeat(1));
    (malformed[17], new[7]) = (0x7f, 50);
    for bytes in [malformed, new] {
        assert_eq!(correlation_ids(&read_sent(CLIENT, &bytes, 1_400, &[9_092])), [1]);
        let read = read_sent(CLIENT, &bytes, 1_400, &[]);
        assert_eq!((read.lines.as_str(), read.totals.foreign), ("", 1));
    }
}

#[test]
fn a_response_without_its_request_is_named() {
    let read = read_sent(BROKER, &response(4, 7, &HeartbeatResponse::default()), 1_400, &[9_092]);
    let notice = "of responses whose requests were not captured, from correlation id 7\n";
    assert!(read.lines.ends_with(notice) && read.totals.foreign == 0, "{}", read.lines);
}

#[test]
fn other_protocols_are_no_requests() {
    let others: [&[u8]; 7] = [
        b"GET / HTTP/1.1\r\n\r\n",
        b"PING\r\n",
        // PostgreSQL asks for TLS.
        b"\0\0\0\x08\x04\xd2\x16\x2f",
        // ZooKeeper's ping, and its reply with an empty list, which decodes as a Produce request.
        b"\0\0\0\x08\xff\xff\xff\xfe\0\0\0\x0b",
        b"\0\0\0\x14\0\0\0\x01\0\0\0\0\0\0\0\x07\0\0\0\0\0\0\0\0",
        // The settings of HTTP/2.
        b"\0\0\x06\x04\0\0\0\0\0\0\x03\0\0\0\x64",
        &[0; 100],
    ];
    for bytes in others {
        let read = read_sent(CLIENT, bytes, 1_400, &[]);
        assert_eq!((read.lines.as_str(), read.totals.foreign), ("", 1), "{bytes:?}");
    }
    let read = read_sent(CLIENT, others[0], 1_400, &[9_092]);
    assert!(
        read.lines.ends_with("incomplete capture, or not Kafka's protocol\n"),
        "{}",
        read.lines
    );
}
