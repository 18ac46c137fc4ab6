//! Messages with a version or an API that is newer than the inspector.

use super::damaged::Random;
use super::wire::{self, BROKER, CLIENT, Connection, Format};
use super::{Found, Read, expected, read, response, session, talk};
use kafka_codec::api::produce::{
    PartitionProduceResponse, ProduceRequest, ProduceResponse, TopicProduceResponse,
};
use kafka_codec::{ApiKey, Array, Message as _, api};

const PORTS: [&[u16]; 2] = [&[], &[9_092]];

/// Returns the key of Produce, and its first unknown version.
pub(super) fn next_version() -> [i16; 2] {
    [0, ProduceRequest::SCHEMA.versions.iter().last().unwrap() + 1]
}

/// Returns the first unknown key, and its first version.
pub(super) fn next_api() -> [i16; 2] {
    [(0..).find(|key| api::find_api(ApiKey(*key)).is_none()).unwrap(), 0]
}

/// Returns a request with a body of `len` bytes, and its response.
pub(super) fn call(api: [i16; 2], id: i32, client: Option<&str>, len: usize) -> (Vec<u8>, Vec<u8>) {
    let sized = |bytes: Vec<u8>| [&(bytes.len() as u32).to_be_bytes()[..], &bytes].concat();
    let mut request = api.map(i16::to_be_bytes).concat();
    request.extend(id.to_be_bytes());
    request.extend(client.map_or(-1, |client| client.len() as i16).to_be_bytes());
    request.extend(client.unwrap_or_default().bytes().chain([0]).chain(vec![0xa5; len]));
    (sized(request), sized([&id.to_be_bytes()[..], &[0; 8]].concat()))
}

pub(super) fn open() -> Connection {
    Connection::open("10.0.0.1:50000", "10.0.0.2:9092", [7, 9])
}

fn read_from(start: usize, connection: &Connection, ports: &[u16]) -> Read {
    read(&wire::capture(&connection.segments[start..], Format::default()), ports, 1 << 20)
}

fn correlation_ids(read: &Read) -> Vec<i32> {
    read.messages.iter().map(|found| found.ids.unwrap().2).collect()
}

fn is_newer(found: &Found) -> bool {
    let (key, version, _) = found.ids.unwrap();
    api::find_api(ApiKey(key)).is_none_or(|api| api.request.version(version).is_none())
}

#[test]
fn requests_and_responses_are_found_without_the_handshake() {
    let mut kinds = vec![([0, 99], Some("me")), ([999, 3], Some("me"))];
    for client in [Some("me"), Some(""), None] {
        kinds.extend([(next_version(), client), (next_api(), client)]);
    }
    for (api, client) in kinds {
        for (len, size) in [(10, 1_400), (5_000, 1_400), (10, 8)] {
            let mut connection = open();
            talk(&mut connection, &[20, 21].map(|id| call(api, id, client, len)), size);
            for (ports, start) in PORTS.into_iter().flat_map(|ports| [(ports, 0), (ports, 3)]) {
                let read = read_from(start, &connection, ports);
                let case = format!("{api:?} {client:?} {len} {size} {ports:?} {start}");
                assert_eq!(correlation_ids(&read), [20, 20, 21, 21], "{case}\n{}", read.lines);
                assert_eq!((read.notices.len(), read.totals), (0, Default::default()), "{case}");
            }
        }
    }
}

#[test]
fn captures_can_begin_anywhere() {
    // A response with such a correlation id begins like a Produce request of that version.
    let first = i32::from(next_version()[1]);
    for client in [Some("me"), Some(""), None] {
        let (mut connection, mut starts) = (open(), Vec::new());
        for id in first..first + 4 {
            starts.push(connection.segments.len());
            talk(&mut connection, &[call(next_version(), id, client, 700)], 300);
        }
        for (ports, start) in
            PORTS.into_iter().flat_map(|it| (3..starts[3]).map(move |at| (it, at)))
        {
            let ids = (first..).zip(&starts).filter(|(_, at)| **at >= start);
            let ids: Vec<_> = ids.flat_map(|(id, _)| [id; 2]).collect();
            assert_eq!(correlation_ids(&read_from(start, &connection, ports)), ids, "{start}");
        }
    }
}

#[test]
fn requests_need_not_begin_with_a_segment() {
    let calls = [1, 2, 3].map(|id| call(next_version(), id, Some("me"), 2_000));
    let mut connection = open();
    connection.send(CLIENT, &calls.clone().map(|call| call.0).concat()[500..], 1_400);
    calls.iter().for_each(|call| connection.send(BROKER, &call.1, 1_400));
    for ports in PORTS {
        assert_eq!(correlation_ids(&read_from(3, &connection, ports)), [2, 3, 2, 3]);
    }
}

#[test]
fn requests_need_no_response() {
    for (api, count) in [(next_version(), 1), (next_api(), 2), ([0, 99], 3), (next_version(), 300)]
    {
        let mut connection = open();
        (0..count).for_each(|id| connection.send(CLIENT, &call(api, id, Some("me"), 99).0, 1_400));
        for (ports, start) in PORTS.into_iter().flat_map(|ports| [(ports, 0), (ports, 3)]) {
            let read = read_from(start, &connection, ports);
            assert_eq!(correlation_ids(&read), Vec::from_iter(0..count), "{api:?} {ports:?}");
        }
    }
}

#[test]
fn messages_are_found_after_a_gap_and_among_known_ones() {
    let mut connection = open();
    let new = |id| call(next_version(), id, Some("me"), 10);
    talk(&mut connection, &[new(100), session().remove(0), new(101), new(102), new(103)], 1_400);
    // The request with the id 101 and its response are lost.
    connection.segments.drain(11..15);
    for ports in PORTS {
        let ids = correlation_ids(&read_from(3, &connection, ports));
        assert_eq!(ids, [100, 100, 0, 0, 102, 102, 103, 103]);
    }
}

#[test]
fn old_responses_are_no_new_requests() {
    // The number of topics and the name of the first one are where a request has its correlation id and client id.
    let partitions = [PartitionProduceResponse::default()];
    let partition_responses = Array::Items(&partitions);
    let topics =
        [TopicProduceResponse { name: "orders", partition_responses, ..Default::default() }];
    let produced = ProduceResponse { responses: Array::Items(&topics), ..Default::default() };
    for count in 1..6 {
        let mut connection = open();
        for id in (next_version()[1].into()..).take(count) {
            connection.send(BROKER, &response(7, id, &produced), 1_400);
        }
        assert_eq!(read_from(3, &connection, &[]).lines, "");
        talk(&mut connection, &session(), 1_400);
        assert_eq!(read_from(3, &connection, &[]).messages, expected(&session()));
    }
}

#[test]
fn a_header_in_records_hides_no_requests() {
    let header = &call(next_version(), 5, Some("text"), 1 << 20).0[..40];
    for from in [CLIENT, BROKER] {
        let mut connection = open();
        connection.send(from, &[b"records", header].concat(), 1_400);
        talk(&mut connection, &session(), 1_400);
        for ports in PORTS {
            assert_eq!(read_from(3, &connection, ports).messages, expected(&session()));
        }
    }
}

#[test]
fn other_traffic_has_no_requests() {
    fn noise(random: &mut Random, values: usize) -> Vec<u8> {
        (0..1 + random.below(3_000)).map(|_| random.below(values) as u8).collect()
    }
    fn sized(start: &[u8], bytes: &[u8]) -> Vec<u8> {
        [start, &(bytes.len() as u16).to_be_bytes(), bytes].concat()
    }
    let protocols: [fn(&mut Random, u32) -> Vec<u8>; 6] = [
        |random, _| noise(random, 256),
        |random, _| sized(&[0, 0], &noise(random, 256)),
        |random, _| sized(&[23, 3, 3], &noise(random, 256)),
        |random, _| [b"POST / HTTP/1.1\r\nHost: a\r\n\r\n", &noise(random, 256)[..]].concat(),
        // Most of these bytes are zeros.
        |random, _| noise(random, 256).iter().map(|byte| byte.saturating_sub(200)).collect(),
        // ZooKeeper has a counter, an operation and a path.
        |_, id| sized(&[0, 0], &[id, 3 + id % 3, 4, 0x2f61_6263].map(u32::to_be_bytes).concat()),
    ];
    for (index, protocol) in protocols.into_iter().enumerate() {
        for seed in (1..20).step_by(3) {
            let (mut random, mut connection) = (Random(seed << 32 | seed), open());
            for id in seed as u32..40 {
                for from in [CLIENT, BROKER] {
                    connection.send(from, &protocol(&mut random, id), 1_400);
                }
            }
            for (ports, start) in PORTS.into_iter().flat_map(|ports| [(ports, 3), (ports, 4)]) {
                let read = read_from(start, &connection, ports);
                // On a broker's port, a run of zeros passes for a request in version 0.
                let is_found = |found: &Found| ports.is_empty() || index != 4 || is_newer(found);
                assert!(!read.messages.iter().any(is_found), "{index} {seed}\n{}", read.lines);
            }
        }
    }
}
