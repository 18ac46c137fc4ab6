//! Captures that lack bytes, contain them twice or in another order, or begin in the middle of a connection. They give
//! the same messages as the complete capture, or fewer and a notice, but never others.

use super::wire::{self, BROKER, CLIENT, Connection, Format, Segment};
use super::{Found, Read, expected, produce, read, request, response, session, talk};
use kafka_codec::api::heartbeat::{HeartbeatRequest, HeartbeatResponse};
use kafka_codec_cli::traffic::Direction;
use test_support::seeds::stride;

fn connection(size: usize) -> (Vec<Segment>, Vec<Found>) {
    let session = session();
    let mut connection =
        Connection::open("10.0.0.1:50000", "10.0.0.2:9092", [1_000, u32::MAX - 2_000]);
    talk(&mut connection, &session, size);
    (connection.segments, expected(&session))
}

fn read_segments(segments: &[Segment], ports: &[u16]) -> Read {
    read(&wire::capture(segments, Format::default()), ports, 1 << 20)
}

/// Checks that all messages were sent, in this order. Returns the number of messages.
fn check(read: &Read, expected: &[Found]) -> usize {
    for direction in [Direction::Request, Direction::Response] {
        let of = |messages: &[Found]| -> Vec<Found> {
            messages.iter().filter(|found| found.direction == direction).cloned().collect()
        };
        let expected = of(expected);
        let mut rest = expected.iter();
        for found in of(&read.messages) {
            assert!(rest.any(|sent| found.is(sent)), "not sent: {found:?}\n{}", read.lines);
        }
    }
    read.messages.len()
}

#[test]
fn segments_are_put_in_order() {
    let (segments, expected) = connection(300);
    let mut mixed = segments.clone();
    for at in (3..mixed.len() - 5).step_by(5) {
        mixed.swap(at, at + 2);
        mixed.swap(at + 1, at + 4);
    }
    assert_eq!(check(&read_segments(&mixed, &[]), &expected), expected.len());
    let twice: Vec<_> =
        segments.iter().flat_map(|segment| [segment.clone(), segment.clone()]).collect();
    assert_eq!(read_segments(&twice, &[]).messages, expected);
}

#[test]
fn overlapping_segments_are_read_once() {
    let (segments, expected) = connection(300);
    let mut overlapping = Vec::new();
    for pair in segments.windows(2) {
        overlapping.push(pair[0].clone());
        if pair[0].from == pair[1].from && !pair[0].data.is_empty() {
            // Sent again in a larger segment.
            let mut both = pair[0].clone();
            both.data.extend(&pair[1].data);
            overlapping.push(both);
        }
    }
    overlapping.extend(segments.last().cloned());
    assert_eq!(read_segments(&overlapping, &[]).messages, expected);
}

#[test]
fn one_lost_segment_costs_few_messages() {
    let (segments, expected) = connection(300);
    for lost in 0..segments.len() {
        let mut segments = segments.clone();
        let has_data = !segments.remove(lost).data.is_empty();
        let read = read_segments(&segments, &[]);
        let found = check(&read, &expected);
        let has_notice = !read.notices.is_empty() || read.totals.lost > 0;
        assert_eq!(has_notice, has_data, "{lost}\n{}", read.lines);
        // The message itself, the response to it, and those held back with them.
        assert!(
            found >= expected.len() - if has_data { 4 } else { 0 },
            "{lost}: {found}\n{}",
            read.lines
        );
    }
}

#[test]
fn captures_can_begin_anywhere() {
    let (segments, expected) = connection(300);
    for ports in [&[][..], &[9_092]] {
        for start in 3..segments.len() {
            let read = read_segments(&segments[start..], ports);
            let found = check(&read, &expected);
            // The message within which the capture begins is lost, with its response.
            let sent = segments[start..]
                .iter()
                .filter(|segment| segment.data.len() < 300 && !segment.data.is_empty());
            assert!(
                found + 4 >= sent.count().min(expected.len()),
                "{start}: {found}\n{}",
                read.lines
            );
        }
    }
}

#[test]
fn a_capture_can_have_one_direction() {
    let (segments, expected) = connection(300);
    let of_client = |segment: &&Segment| segment.from == segments[0].from;
    let requests: Vec<_> = segments[3..].iter().filter(of_client).cloned().collect();
    let read = read_segments(&requests, &[]);
    assert_eq!(check(&read, &expected), expected.len() / 2, "{}", read.lines);
    let responses: Vec<_> =
        segments[3..].iter().filter(|segment| !of_client(segment)).cloned().collect();
    assert_eq!(read_segments(&responses, &[]).messages, []);
}

#[test]
fn snap_lengths_leave_the_start_of_messages() {
    let (segments, expected) = connection(300);
    for snap_len in 66..400 {
        let capture = wire::capture(&segments, Format { snap_len, ..Format::default() });
        let read = read(&capture, &[], 1 << 20);
        check(&read, &expected);
        // The longest packets have 366 bytes.
        assert_eq!(read.totals.cut > 0, snap_len < 366);
        // The headers of Ethernet, IP and TCP take 66 bytes, and those of requests at most 20.
        assert!(
            snap_len < 90 || read.messages.len() == expected.len(),
            "{snap_len}\n{}",
            read.lines
        );
    }
}

#[test]
fn records_that_look_like_requests_are_no_messages() {
    let heartbeat = |id| request(4, id, &HeartbeatRequest { group_id: "g", ..Default::default() });
    let inner: Vec<u8> = (1..20).flat_map(heartbeat).collect();
    let mut connection = Connection::open("10.0.0.1:50000", "10.0.0.2:9092", [0; 2]);
    let outer = produce(1, -1, &inner);
    let start = outer.windows(inner.len()).position(|part| part == inner).unwrap();
    // The records begin and end where segments do.
    for part in [&outer[..start], &outer[start..start + inner.len()], &outer[start + inner.len()..]]
    {
        connection.send(CLIENT, part, 10_000);
    }
    connection.send(
        BROKER,
        &response(9, 1, &kafka_codec::api::produce::ProduceResponse::default()),
        10_000,
    );
    connection.send(CLIENT, &heartbeat(2), 10_000);
    connection.send(BROKER, &response(4, 2, &HeartbeatResponse::default()), 10_000);
    let first_data =
        connection.segments.iter().position(|segment| !segment.data.is_empty()).unwrap();
    let read = read_segments(&connection.segments[first_data + 2..], &[]);
    let ids: Vec<_> = read.messages.iter().filter_map(|found| found.ids).collect();
    assert_eq!(ids, [(12, 4, 2); 2], "{}", read.lines);
}

/// A generator of random numbers (xorshift).
pub(super) struct Random(pub(super) u64);

impl Random {
    pub(super) fn below(&mut self, limit: usize) -> usize {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        (self.0 % limit as u64) as usize
    }
}

#[test]
fn no_damage_gives_other_messages() {
    let (mut found, mut sent) = (0, 0);
    for seed in (1..1_500).step_by(stride(5)) {
        let mut random = Random(seed << 32 | seed);
        let (mut segments, expected) = connection(40 + random.below(1_400));
        let start = if random.below(2) == 0 { 0 } else { random.below(segments.len()) };
        segments.drain(..start);
        for _ in 0..random.below(12) {
            if segments.len() < 2 {
                break;
            }
            let at = random.below(segments.len());
            match random.below(5) {
                0 => drop(segments.remove(at)),
                1 => segments.insert(at, segments[at].clone()),
                2 => {
                    let to = (at + random.below(6)).min(segments.len() - 1);
                    segments.swap(at, to);
                }
                3 if !segments[at].data.is_empty() => {
                    let len = random.below(segments[at].data.len());
                    let mut rest = segments[at].clone();
                    rest.data.drain(..len);
                    rest.sequence = rest.sequence.wrapping_add(len as u32);
                    segments[at].data.truncate(len);
                    segments.insert(at + random.below(2), rest);
                }
                _ if segments[at].from == segments[segments.len() - 1].from => {
                    segments.drain(at..(at + random.below(5)).min(segments.len()));
                }
                _ => {}
            }
        }
        let ports: &[u16] = if random.below(2) == 0 { &[] } else { &[9_092] };
        found += check(&read_segments(&segments, ports), &expected);
        sent += expected.len();
    }
    // A quarter of them is before the start of the capture.
    assert!(found * 10 > sent * 6, "{found} of {sent}");
}
