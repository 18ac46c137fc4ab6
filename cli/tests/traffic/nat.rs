//! Captures that have each packet before and after NAT, as those of `tcpdump -i any` on a host of containers do.

use super::wire::{self, Connection, Format, Link, Segment};
use super::{Read, read, session, talk};
use std::net::SocketAddr;
use test_support::seeds::stride;

/// The addresses of the client and the broker on one interface.
type Leg = [&'static str; 2];

const INSIDE: Leg = ["172.17.0.2:50000", "10.96.0.9:9092"];
const SNAT: Leg = ["192.168.1.5:61000", "10.96.0.9:9092"];
const DNAT: Leg = ["172.17.0.2:50000", "10.244.1.3:19092"];
const BOTH: Leg = ["192.168.1.5:61000", "10.244.1.3:19092"];

/// The interfaces that requests pass. A bridge repeats the addresses.
const PATHS: [&[Leg]; 6] = [
    &[INSIDE, SNAT],
    &[INSIDE, DNAT],
    &[INSIDE, BOTH],
    &[INSIDE, INSIDE, SNAT],
    &[INSIDE, DNAT, DNAT, BOTH],
    &[INSIDE, ["[fd00::1]:50000", "[fd00::2]:9092"]],
];

fn segments([client, broker]: Leg, first: [u32; 2]) -> Vec<Segment> {
    let mut connection = Connection::open(client, broker, first);
    talk(&mut connection, &session(), 1_400);
    connection.close();
    connection.segments
}

/// Returns each segment once for each interface. Those of the broker pass the interfaces in the opposite order.
fn through(path: &[Leg], segments: &[Segment]) -> Vec<Segment> {
    let copies = |segment: &Segment| {
        let mut legs: Vec<[SocketAddr; 2]> =
            path.iter().map(|leg| leg.map(|address| address.parse().unwrap())).collect();
        if segment.from.port() == 9_092 {
            legs.reverse();
            legs.iter_mut().for_each(|leg| leg.reverse());
        }
        legs.into_iter()
            .map(|[from, to]| Segment { from, to, ..segment.clone() })
            .collect::<Vec<_>>()
    };
    segments.iter().flat_map(copies).collect()
}

fn read_all(segments: &[Segment]) -> Read {
    read(&wire::capture(segments, Format::default()), &[], 1 << 20)
}

fn assert_counts(read: &Read, connections: usize) {
    let count = 12 * connections;
    let start = format!("Requests: {count}, responses: {count}, connections: {connections},");
    assert!(read.summary.starts_with(&start), "{}", read.summary);
    assert_eq!((read.notices.len(), read.totals), (0, Default::default()), "{}", read.lines);
}

#[test]
fn a_translated_connection_counts_once() {
    let whole = segments(INSIDE, [1_000, u32::MAX - 99]);
    for (path, start) in PATHS.into_iter().flat_map(|path| [(path, 0), (path, 3)]) {
        let plain = read_all(&whole[start..]);
        for link in [Link::LinuxCooked, Link::LinuxCooked2] {
            let format = Format { link, ..Format::default() };
            let capture = wire::capture(&through(path, &whole[start..]), format);
            for ports in [&[][..], &[9_092], &[9_092, 19_092]] {
                let read = read(&capture, ports, 1 << 20);
                assert_counts(&read, 1);
                assert_eq!((&read.lines, &read.summary), (&plain.lines, &plain.summary));
            }
        }
    }
}

#[test]
fn a_capture_can_begin_between_the_copies() {
    let whole = segments(INSIDE, [1_000, 2_000]);
    for path in PATHS {
        let copies = through(path, &whole);
        for start in (0..copies.len()).step_by(stride(5)) {
            let (read, plain) =
                (read_all(&copies[start..]), read_all(&whole[start / path.len()..]));
            assert_eq!((read.messages, read.totals), (plain.messages, plain.totals), "{start}");
        }
    }
}

#[test]
fn a_capture_can_lack_one_of_the_copies() {
    let copies = through(&[INSIDE, BOTH], &segments(INSIDE, [1_000, 2_000]));
    for lost in 0..copies.len() {
        let mut copies = copies.clone();
        copies.remove(lost);
        assert_counts(&read_all(&copies), 1);
    }
}

#[test]
fn copies_can_be_split_differently() {
    let mut connection = Connection::open(INSIDE[0], INSIDE[1], [1_000, 2_000]);
    talk(&mut connection, &session()[1..], 1_400);
    let mut copies = Vec::new();
    for segment in through(&[INSIDE, SNAT], &connection.segments) {
        if segment.from.port() != 61_000 || segment.data.is_empty() {
            copies.push(segment);
            continue;
        }
        for (data, offset) in segment.data.chunks(100).zip((0..).step_by(100)) {
            let (sequence, data) = (segment.sequence + offset, data.to_vec());
            copies.push(Segment { sequence, data, ..segment.clone() });
        }
    }
    assert_eq!(read_all(&copies).lines, read_all(&connection.segments).lines);
}

#[test]
fn connections_with_equal_data_both_count() {
    const OTHER: Leg = ["172.17.0.3:50000", "10.96.0.9:9092"];
    // Devices without a source of randomness can begin with the same number.
    for (first, start) in [([7_000, 9_000], 0), ([7_000, 9_000], 3), ([1_000, 9_000], 0)] {
        let one = through(&[INSIDE, SNAT], &segments(INSIDE, [1_000, 2_000])[start..]);
        let path = [OTHER, ["192.168.1.5:61001", SNAT[1]]];
        let other = through(&path, &segments(OTHER, first)[start..]);
        let both: Vec<_> = one.into_iter().zip(other).flat_map(<[Segment; 2]>::from).collect();
        assert_counts(&read_all(&both), 2);
    }
}

#[test]
fn a_replay_counts_again() {
    let mut replay = segments(SNAT, [1_000, 2_000]);
    replay.iter_mut().for_each(|segment| segment.time += 5_000_000_000);
    assert_counts(&read_all(&[segments(INSIDE, [1_000, 2_000]), replay].concat()), 2);
}

#[test]
fn a_translated_port_can_be_used_again() {
    const OTHER: Leg = ["172.17.0.3:50000", "10.96.0.9:9092"];
    for (first, start) in [([1 << 30, 1 << 31], 0), ([1 << 30, 1 << 31], 3), ([50_000, 1 << 31], 0)]
    {
        let one = through(&[INSIDE, SNAT], &segments(INSIDE, [1_000, 2_000]));
        let other = through(&[OTHER, SNAT], &segments(OTHER, first)[start..]);
        let read = read_all(&[one, other].concat());
        assert_counts(&read, 2);
        assert_eq!(read.addresses.last(), Some(&OTHER[0].parse().unwrap()));
    }
}

#[test]
fn other_protocols_count_once_too() {
    let mut connection = Connection::open(INSIDE[0], INSIDE[1], [1_000, 2_000]);
    connection.send(wire::CLIENT, b"\x16\x03\x01\x00\x05hello", 1_400);
    assert_eq!(read_all(&through(&[INSIDE, BOTH], &connection.segments)).totals.tls, 1);
}
