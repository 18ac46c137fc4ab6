//! A server that keeps topics with one partition in memory. Kafka's clients and the other examples can use it as a
//! broker. A consumer group can have one member.
//!
//!     cargo run --example server --all-features -- 9092
//!     echo hello | cargo run --example write_records --all-features -- 127.0.0.1:9092 readings
//!     cargo run --example read_records --all-features -- 127.0.0.1:9092 readings
//!
//! It limits the time and the memory that each request takes. It never deletes records, and has no limit on connections.

// This file has the connections and the APIs about the cluster. `topics` has the APIs for records, `log` the records of one
// topic, `producers` their sequence numbers, and `groups` the consumer groups.

#[path = "server/groups.rs"]
mod groups;
#[path = "server/log.rs"]
mod log;
#[path = "server/producers.rs"]
mod producers;
#[path = "server/topics.rs"]
mod topics;

use kafka_codec::api::{api_versions::*, find_coordinator::*, init_producer_id::*, metadata::*};
use kafka_codec::frame::{self, Frame, RequestHeader, RequestIds};
use kafka_codec::pinned::from_iter;
use kafka_codec::{ApiKey, Array, AsMessage, ErrorCode, compose, encode_to_vec};
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::atomic::{AtomicI64, Ordering};
use std::thread;
use std::time::{SystemTime, UNIX_EPOCH};

/// All that the server announces. In later versions, requests contain the ids of topics instead of their names.
const APIS: &[ApiVersion] = &[
    ApiVersion::new(ApiKey::API_VERSIONS, 0..=4),
    ApiVersion::new(ApiKey::METADATA, 1..=12),
    ApiVersion::new(ApiKey::INIT_PRODUCER_ID, 0..=4),
    // Older releases of librdkafka use gzip, Snappy and LZ4 only if version 0 is announced, although they send a later
    // one. `validate_into` refuses the record formats of versions 0 to 2.
    ApiVersion::new(ApiKey::PRODUCE, 0..=12),
    ApiVersion::new(ApiKey::LIST_OFFSETS, 1..=6),
    ApiVersion::new(ApiKey::FETCH, 4..=12),
    // For LZ4, librdkafka also looks for this API. Version 1 adds transactions, which the server lacks.
    ApiVersion::new(ApiKey::FIND_COORDINATOR, 0..=0),
    // The next versions of these add static members.
    ApiVersion::new(ApiKey::JOIN_GROUP, 0..=4),
    ApiVersion::new(ApiKey::SYNC_GROUP, 0..=2),
    ApiVersion::new(ApiKey::HEARTBEAT, 0..=2),
    ApiVersion::new(ApiKey::LEAVE_GROUP, 0..=2),
    ApiVersion::new(ApiKey::OFFSET_COMMIT, 2..=6),
    ApiVersion::new(ApiKey::OFFSET_FETCH, 1..=5),
];

/// The size of the largest request, as in Kafka.
const MAX_REQUEST_BYTES: u32 = 100 << 20;

/// The maximum number of partitions in a request. A few bytes for a partition cause much more work and a larger response.
const MAX_PARTITIONS: usize = 1_024;

struct Server {
    port: i32,
    next_producer_id: AtomicI64,
    topics: topics::Topics,
    groups: groups::Groups,
}

type Request<'a> = Frame<'a, RequestHeader<'a>>;

/// An error closes the client's connection.
type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

fn main() -> Result<()> {
    let port: u16 = std::env::args().nth(1).ok_or("usage: server PORT")?.parse()?;
    let listener = TcpListener::bind(("127.0.0.1", port))?;
    let port = listener.local_addr()?.port().into();
    println!("listening on port {port}");
    // A producer keeps its id when the server restarts. If another one got the same id, its batches would look like retries.
    let first_producer_id = SystemTime::now().duration_since(UNIX_EPOCH)?.as_micros() as i64;
    let server = &Server {
        port,
        next_producer_id: first_producer_id.into(),
        topics: topics::Topics::new(),
        groups: groups::Groups::default(),
    };
    thread::scope(|scope| {
        for client in listener.incoming() {
            let client = client?;
            scope.spawn(|| {
                server.serve(client).unwrap_or_else(|error| eprintln!("connection closed: {error}"))
            });
        }
        Ok(())
    })
}

impl Server {
    /// Answers the requests of a client until it closes the connection.
    fn serve(&self, mut client: TcpStream) -> Result<()> {
        // The parts of a response would otherwise wait for each other's acknowledgement.
        client.set_nodelay(true)?;
        // This grows with the bytes that arrive, and not with the size that a request announces.
        let mut received = Vec::new();
        let mut chunk = [0; 16_384];
        loop {
            let len @ 1.. = client.read(&mut chunk)? else { return Ok(()) };
            received.extend_from_slice(&chunk[..len]);
            let mut rest = &received[..];
            while let Some(frame) = frame::next(&mut rest, MAX_REQUEST_BYTES)? {
                self.answer(frame, &mut client)?;
            }
            if rest.len() < received.len() {
                // Keeps the beginning of the next request, and frees the memory of the others.
                received = rest.to_vec();
            }
        }
    }

    /// Sends the response to a request.
    fn answer(&self, frame: &[u8], client: &mut TcpStream) -> Result<()> {
        let ids = RequestIds::of(frame)?;
        if !ids.is_supported(APIS) {
            return Ok(client.write_all(ids.refuse_version(APIS, &mut [0; 20])?)?);
        }
        let request = &frame::decode_request(frame)?;
        let response = match ids.api_key {
            ApiKey::API_VERSIONS => {
                respond(request, &compose!(ApiVersionsResponse { api_keys: Array::Items(APIS) }))
            }
            ApiKey::METADATA => self.list_topics(request),
            ApiKey::INIT_PRODUCER_ID => {
                let producer_id = self.next_producer_id.fetch_add(1, Ordering::Relaxed);
                respond(request, &compose!(InitProducerIdResponse { producer_id }))
            }
            ApiKey::PRODUCE => self.topics.produce(request),
            ApiKey::LIST_OFFSETS => self.topics.list_offsets(request),
            ApiKey::FETCH => return self.topics.fetch(request, client),
            ApiKey::FIND_COORDINATOR => self.find_coordinator(request),
            ApiKey::JOIN_GROUP => self.groups.join(request),
            ApiKey::SYNC_GROUP => self.groups.sync(request),
            ApiKey::HEARTBEAT => self.groups.heartbeat(request),
            ApiKey::LEAVE_GROUP => self.groups.leave(request),
            ApiKey::OFFSET_COMMIT => self.groups.commit(request),
            ApiKey::OFFSET_FETCH => self.groups.fetch_offsets(request),
            _ => refuse(request, ErrorCode::UnsupportedVersion),
        };
        Ok(client.write_all(&response?)?)
    }

    fn list_topics(&self, request: &Request<'_>) -> Result<Vec<u8>> {
        let names = match request.decode::<MetadataRequest>()?.topics {
            // Each topic that a client names exists.
            Some(asked) => {
                limit_partitions(asked.iter().map(|_| 1))?;
                asked.iter().filter_map(|topic| topic.name.map(str::to_owned)).collect()
            }
            // The client wants all.
            None => self.topics.names(),
        };
        // The id of the only broker is 0, as is that of each partition.
        let brokers = [compose!(MetadataResponseBroker { host: "127.0.0.1", port: self.port })];
        let topics = from_iter(names.iter().map(|name| {
            let partition =
                compose!(MetadataResponsePartition { replica_nodes: [0], isr_nodes: [0] });
            compose!(MetadataResponseTopic { name: Some(name.as_str()), partitions: [partition] })
        }));
        // kafkajs asks the controller for its producer id.
        let response = compose!(MetadataResponse {
            brokers,
            cluster_id: Some("server"),
            controller_id: 0,
            topics
        });
        respond(request, &response)
    }

    fn find_coordinator(&self, request: &Request<'_>) -> Result<Vec<u8>> {
        // In version 0, the key is the id of a group.
        if request.decode::<FindCoordinatorRequest>()?.key.is_empty() {
            return refuse(request, ErrorCode::CoordinatorNotAvailable);
        }
        respond(request, &compose!(FindCoordinatorResponse { host: "127.0.0.1", port: self.port }))
    }
}

/// Returns the frame of a response.
fn respond<'r>(request: &Request<'_>, response: &impl AsMessage<'r>) -> Result<Vec<u8>> {
    Ok(encode_to_vec(|buffer| Ok(request.respond(response, buffer)?.len()))?)
}

/// Returns the frame of a response that has only an error.
fn refuse(request: &Request<'_>, error: ErrorCode) -> Result<Vec<u8>> {
    Ok(encode_to_vec(|buffer| Ok(request.refuse(error, buffer)?.len()))?)
}

/// Fails if a request has too many partitions, given their number in each of its topics. A topic counts as at least one.
fn limit_partitions(counts: impl Iterator<Item = usize>) -> Result<()> {
    // `take` spares reading the rest of a long list.
    let total: usize = counts.take(MAX_PARTITIONS + 1).map(|count| count.max(1)).sum();
    if total > MAX_PARTITIONS {
        return Err(format!("a request has more than {MAX_PARTITIONS} partitions").into());
    }
    Ok(())
}

/// Returns the error for any partition but 0, which each topic has.
fn partition_error(partition: i32) -> Option<ErrorCode> {
    (partition != 0).then_some(ErrorCode::UnknownTopicOrPartition)
}
