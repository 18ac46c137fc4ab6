//! The messages in captures: of real clients, and of connections that are written here, whole and damaged.

mod again;
mod client_ids;
mod damaged;
mod formats;
mod groups;
mod ids;
mod logins;
mod nat;
mod nested;
mod newer;
mod proxies;
mod real;
mod transactions;
mod tunnels;
mod unanswered;
mod undecoded;
mod wire;

use kafka_codec::api::heartbeat::{HeartbeatRequest, HeartbeatResponse};
use kafka_codec::api::metadata::{MetadataRequest, MetadataResponse};
use kafka_codec::api::produce::{
    PartitionProduceData, ProduceRequest, ProduceResponse, TopicProduceData,
};
use kafka_codec::frame::{self, RequestHeader, ResponseHeader};
use kafka_codec::{Array, Message, Records};
use kafka_codec_cli::traffic::{
    Direction, Event, Groups, Lines, Notice, Packets, Ports, Summary, Totals, Traffic,
};
use std::net::SocketAddr;
use wire::{BROKER, CLIENT, Connection};

/// A message that was found in a capture: its direction, API, version, correlation id and body.
#[derive(Clone, Debug, PartialEq)]
struct Found {
    direction: Direction,
    ids: Option<(i16, i16, i32)>,
    body: Vec<u8>,
    /// `true` if the end of the body is missing.
    is_cut: bool,
}

impl Found {
    /// Returns `true` if this is the message `sent`, as far as it is there.
    fn is(&self, sent: &Self) -> bool {
        let is_same =
            if self.is_cut { sent.body.starts_with(&self.body) } else { sent.body == self.body };
        is_same && (self.direction, self.ids) == (sent.direction, sent.ids)
    }
}

/// The messages and notices of a capture.
#[derive(Debug, Default)]
struct Read {
    messages: Vec<Found>,
    /// The address of the client of each message.
    addresses: Vec<SocketAddr>,
    /// The lines for all events.
    lines: String,
    /// The history of groups.
    groups: String,
    summary: String,
    /// The lines of notices.
    notices: Vec<String>,
    totals: Totals,
    /// The lines for the packets that were not searched.
    unread: String,
}

/// Reads a capture, in pieces of `size` bytes.
fn read(capture: &[u8], ports: &[u16], size: usize) -> Read {
    let (mut packets, mut traffic) = (Packets::new(), Traffic::new(Ports(ports.to_vec())));
    let (mut read, mut lines, mut groups) = (Read::default(), Lines::default(), Groups::default());
    let mut summary = Summary::default();
    let mut each = |event: Event<'_>| {
        summary.add(&event);
        groups.add(&event, true);
        let start = read.lines.len();
        lines.print(&event, &mut read.lines);
        if let Event::Message(message) = event {
            read.addresses.push(message.client.address);
            read.messages.push(Found {
                direction: message.direction,
                ids: message.ids.map(|ids| (ids.api_key.0, ids.api_version, ids.correlation_id)),
                body: message.body.to_vec(),
                is_cut: message.missing > 0,
            });
        } else if !matches!(event, Event::Notice(.., Notice::Closed { .. })) {
            read.notices.push(read.lines[start..].to_owned());
        }
    };
    for mut piece in capture.chunks(size) {
        while !piece.is_empty() {
            packets.fill(&mut piece).unwrap();
            while let Some(packet) = packets.next().unwrap() {
                traffic.read(&packet, &mut each);
            }
        }
    }
    assert!(!packets.is_cut());
    let unread = traffic.unread().to_string();
    let totals = traffic.finish(&mut each);
    (read.totals, read.unread, read.groups) = (totals, unread, groups.to_string());
    read.summary = summary.to_string();
    read
}

/// Returns a request with its size.
fn request<'a, M: Message<'a>>(version: i16, id: i32, message: &M) -> Vec<u8> {
    let header = RequestHeader::of(&M::SCHEMA, version, id, Some("me"));
    let mut buffer = vec![0; 100_000];
    frame::encode_request(&header, message, &mut buffer).unwrap().to_vec()
}

/// Returns a response with its size.
fn response<'a, M: Message<'a>>(version: i16, id: i32, message: &M) -> Vec<u8> {
    let header = ResponseHeader { correlation_id: id, ..Default::default() };
    let mut buffer = vec![0; 100_000];
    frame::encode_response(version, &header, message, &mut buffer).unwrap().to_vec()
}

/// Returns a Produce request whose records contain `value`.
fn produce(id: i32, acks: i16, value: &[u8]) -> Vec<u8> {
    let partition = [PartitionProduceData { records: Some(Records(value)), ..Default::default() }];
    let topic = [TopicProduceData {
        name: "orders",
        partition_data: Array::Items(&partition),
        ..Default::default()
    }];
    let request = ProduceRequest { acks, topic_data: Array::Items(&topic), ..Default::default() };
    self::request(9, id, &request)
}

/// Returns the requests of a session and their responses. The records in some of them look like requests.
fn session() -> Vec<(Vec<u8>, Vec<u8>)> {
    let mut session = Vec::new();
    for id in 0..12 {
        let heartbeat = HeartbeatRequest {
            group_id: "g",
            member_id: "m",
            generation_id: id,
            ..Default::default()
        };
        session.push(match id % 3 {
            0 => (request(4, id, &heartbeat), response(4, id, &HeartbeatResponse::default())),
            1 => {
                let inner =
                    [request(4, id + 1, &heartbeat), request(3, id + 2, &heartbeat)].concat();
                let value = [&vec![id as u8; 200 * id as usize][..], &inner, b"end"].concat();
                (produce(id, -1, &value), response(9, id, &ProduceResponse::default()))
            }
            _ => {
                let metadata = MetadataRequest { topics: None, ..Default::default() };
                (request(12, id, &metadata), response(12, id, &MetadataResponse::default()))
            }
        });
    }
    session
}

/// Sends requests and their responses in turn, in segments of at most `size` bytes.
fn talk(connection: &mut Connection, session: &[(Vec<u8>, Vec<u8>)], size: usize) {
    for (request, response) in session {
        connection.send(CLIENT, request, size);
        connection.send(BROKER, response, size);
    }
}

/// Returns the messages of a session, in the order in which they are sent.
fn expected(session: &[(Vec<u8>, Vec<u8>)]) -> Vec<Found> {
    let mut connection = Connection::open("10.0.0.1:50000", "10.0.0.2:9092", [0; 2]);
    talk(&mut connection, session, 1_000_000);
    let read = read(&wire::capture(&connection.segments, wire::Format::default()), &[], 1 << 20);
    assert_eq!(read.messages.len(), session.len() * 2);
    for ((request, response), found) in session.iter().zip(read.messages.chunks(2)) {
        assert!(request.ends_with(&found[0].body) && response.ends_with(&found[1].body));
        assert_eq!(found[0].ids, found[1].ids);
        assert_eq!(request[4..12], ids(&found[0]));
        assert_eq!(response[4..8], ids(&found[0])[4..]);
    }
    read.messages
}

/// Returns the start of a request's header.
fn ids(found: &Found) -> Vec<u8> {
    let (api_key, version, id) = found.ids.unwrap();
    [&api_key.to_be_bytes()[..], &version.to_be_bytes(), &id.to_be_bytes()].concat()
}
