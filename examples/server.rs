//! A server that keeps topics with one partition in memory. Kafka's clients and the other examples can use it as a
//! broker. A consumer group can have one member.
//!
//!     cargo run --example server --all-features -- 9092
//!     echo hello | cargo run --example write_records --all-features -- 127.0.0.1:9092 readings
//!     cargo run --example read_records --all-features -- 127.0.0.1:9092 readings

#[path = "server/groups.rs"]
mod groups;

use kafka_codec::api::constants::{Acks, ListOffsetsTimestamp};
use kafka_codec::api::{api_versions::*, fetch::*, find_coordinator::*, init_producer_id::*};
use kafka_codec::api::{list_offsets::*, metadata::*, produce::*};
use kafka_codec::frame::{self, Frame, Part, Parts, RequestHeader, RequestIds};
use kafka_codec::pinned::{Nullable, from_iter, gap};
use kafka_codec::record::{BatchRefusal, RecordBatch, ValidationOptions};
use kafka_codec::{ApiKey, Array, ErrorCode, compose};
use std::collections::BTreeMap;
use std::error::Error;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::atomic::{AtomicI64, Ordering};
use std::sync::{Arc, Condvar, Mutex};
use std::thread;
use std::time::Duration;

/// All that the server announces. In later versions, requests contain the ids of topics instead of their names.
const APIS: &[ApiVersion] = &[
    ApiVersion::new(ApiKey::API_VERSIONS, 0..=4),
    ApiVersion::new(ApiKey::METADATA, 1..=12),
    ApiVersion::new(ApiKey::INIT_PRODUCER_ID, 0..=4),
    // Older releases of librdkafka use gzip, Snappy and LZ4 only if version 0 is announced, although they send a later
    // one. `append` refuses the record formats of versions 0 to 2.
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

/// The size of the largest request, as in Kafka. A new buffer of this size is cheap, since the system provides its pages only
/// when they are written.
const LARGEST: usize = 100 << 20;

/// The most bytes that the records of a batch may have after decompression. A small batch can hold gigabytes of zeros.
const LARGEST_UNPACKED: usize = 128 << 20;

/// The maximum number of partitions in a Fetch request.
const PARTITIONS: usize = 1_024;

/// The batches of a topic, by the offset after their last record.
type Log = BTreeMap<i64, Arc<[u8]>>;

struct Server {
    port: i32,
    topics: Mutex<BTreeMap<String, Log>>,
    /// Wakes the clients that wait for records.
    news: Condvar,
    next_producer_id: AtomicI64,
    groups: groups::Groups,
}

/// The error code and the message for a partition whose batch is not stored.
#[derive(Clone, Copy)]
struct Refusal(ErrorCode, Option<&'static str>);

impl From<BatchRefusal> for Refusal {
    fn from(refusal: BatchRefusal) -> Self {
        Self(refusal.code(), Some(refusal.message()))
    }
}

type Request<'a> = Frame<'a, RequestHeader<'a>>;

fn main() -> Result<(), Box<dyn Error>> {
    let port: u16 = std::env::args().nth(1).ok_or("usage: server PORT")?.parse()?;
    let listener = TcpListener::bind(("127.0.0.1", port))?;
    let port = listener.local_addr()?.port().into();
    println!("listening on port {port}");
    let (topics, news, next_producer_id, groups) = Default::default();
    let server = Server { port, topics, news, next_producer_id, groups };
    thread::scope(|scope| {
        for client in listener.incoming() {
            let (server, client) = (&server, client?);
            scope.spawn(|| {
                server.serve(client).unwrap_or_else(|error| eprintln!("connection closed: {error}"))
            });
        }
        Ok(())
    })
}

impl Server {
    /// Answers the requests of a client until it closes the connection.
    fn serve(&self, mut client: TcpStream) -> Result<(), Box<dyn Error>> {
        // The parts of a response would otherwise wait for each other's acknowledgement.
        client.set_nodelay(true)?;
        let (mut received, mut len) = (vec![0; LARGEST], 0);
        // The records of a response are not copied into this buffer.
        let mut buffer = vec![0; LARGEST];
        loop {
            let piece @ 1.. = client.read(&mut received[len..])? else { return Ok(()) };
            len += piece;
            let mut rest = &received[..len];
            while let Some(frame) = frame::next(&mut rest, LARGEST as u32 - 4)? {
                self.answer(frame, &mut buffer, &mut client)?;
            }
            // Keeps the beginning of the next request.
            let read = len - rest.len();
            received.copy_within(read..len, 0);
            len -= read;
        }
    }

    /// Sends the response to a request. An error closes the connection.
    fn answer(
        &self,
        frame: &[u8],
        buffer: &mut [u8],
        client: &mut TcpStream,
    ) -> Result<(), Box<dyn Error>> {
        let ids = RequestIds::of(frame)?;
        if !ids.is_supported(APIS) {
            return Ok(client.write_all(ids.refuse_version(APIS, buffer)?)?);
        }
        let request = frame::decode_request(frame)?;
        let response = match ids.api_key {
            ApiKey::API_VERSIONS => request
                .respond(&compose!(ApiVersionsResponse { api_keys: Array::Items(APIS) }), buffer),
            ApiKey::METADATA => self.list_topics(&request, buffer),
            ApiKey::INIT_PRODUCER_ID => {
                let producer_id = self.next_producer_id.fetch_add(1, Ordering::Relaxed);
                request.respond(&compose!(InitProducerIdResponse { producer_id }), buffer)
            }
            ApiKey::PRODUCE => self.store(&request, buffer),
            ApiKey::LIST_OFFSETS => self.list_offsets(&request, buffer),
            ApiKey::FETCH => return self.fetch(&request, buffer, client),
            ApiKey::FIND_COORDINATOR => self.find_coordinator(&request, buffer),
            ApiKey::JOIN_GROUP => self.groups.join(&request, buffer),
            ApiKey::SYNC_GROUP => self.groups.sync(&request, buffer),
            ApiKey::HEARTBEAT => self.groups.heartbeat(&request, buffer),
            ApiKey::LEAVE_GROUP => self.groups.leave(&request, buffer),
            ApiKey::OFFSET_COMMIT => self.groups.commit(&request, buffer),
            ApiKey::OFFSET_FETCH => self.groups.fetch_offsets(&request, buffer),
            _ => request.refuse(ErrorCode::UnsupportedVersion, buffer),
        };
        Ok(client.write_all(response?)?)
    }

    fn list_topics<'b>(
        &self,
        request: &Request<'_>,
        buffer: &'b mut [u8],
    ) -> kafka_codec::Result<&'b [u8]> {
        let topics = self.topics.lock().unwrap();
        let names: Vec<_> = match request.decode::<MetadataRequest>()?.topics {
            // Each topic that a client names exists.
            Some(asked) => asked.iter().filter_map(|topic| topic.name).collect(),
            // The client wants all.
            None => topics.keys().map(String::as_str).collect(),
        };
        // The id of the only broker is 0, as is that of each partition.
        let brokers = [compose!(MetadataResponseBroker { host: "127.0.0.1", port: self.port })];
        let topics = from_iter(names.iter().map(|&name| {
            let partition =
                compose!(MetadataResponsePartition { replica_nodes: [0], isr_nodes: [0] });
            compose!(MetadataResponseTopic { name: Some(name), partitions: [partition] })
        }));
        // kafkajs asks the controller for its producer id.
        let response = compose!(MetadataResponse {
            brokers,
            cluster_id: Some("server"),
            controller_id: 0,
            topics
        });
        request.respond(&response, buffer)
    }

    fn find_coordinator<'b>(
        &self,
        request: &Request<'_>,
        buffer: &'b mut [u8],
    ) -> kafka_codec::Result<&'b [u8]> {
        // In version 0, the key is the id of a group.
        if request.decode::<FindCoordinatorRequest>()?.key.is_empty() {
            return request.refuse(ErrorCode::CoordinatorNotAvailable, buffer);
        }
        let response = compose!(FindCoordinatorResponse { host: "127.0.0.1", port: self.port });
        request.respond(&response, buffer)
    }

    fn store<'b>(
        &self,
        request: &Request<'_>,
        buffer: &'b mut [u8],
    ) -> kafka_codec::Result<&'b [u8]> {
        let produce: ProduceRequest<'_> = request.decode()?;
        if !(Acks::ALL..=Acks::LEADER).contains(&produce.acks) {
            return request.refuse(ErrorCode::InvalidRequiredAcks, buffer);
        }
        let mut last_error = ErrorCode::None;
        let mut responses = Vec::new();
        for topic in produce.topic_data {
            let partitions = topic.partition_data.iter().map(|partition| {
                let stored = self.append(&produce, request.version, topic.name, &partition);
                let Refusal(error, error_message) =
                    stored.err().unwrap_or(Refusal(ErrorCode::None, None));
                if error.is_error() {
                    last_error = error;
                }
                compose!(PartitionProduceResponse {
                    index: partition.index,
                    error_code: error.code(),
                    error_message,
                    base_offset: stored.unwrap_or(-1),
                })
            });
            // Collecting stores the batches now, even if the request gets no response.
            let partition_responses = from_iter(partitions.collect::<Vec<_>>());
            responses
                .push(compose!(TopicProduceResponse { name: topic.name, partition_responses }));
        }
        self.news.notify_all();
        if !request.is_answered() {
            // The client learns about errors only by the end of the connection.
            ErrorCode::check(last_error.code())?;
        }
        request.respond(&compose!(ProduceResponse { responses: from_iter(responses) }), buffer)
    }

    /// Stores the batch for a partition, and returns its offset. A real broker also recognizes batches that it gets again,
    /// by their sequence numbers.
    fn append(
        &self,
        request: &ProduceRequest<'_>,
        version: i16,
        topic: &str,
        partition: &PartitionProduceData<'_>,
    ) -> Result<i64, Refusal> {
        check_partition(partition.index).map_err(|error| Refusal(error, None))?;
        let mut buffer = vec![0; LARGEST_UNPACKED];
        // The batch gets its offset while it is checked, so other clients wait for its decompression. A busy server needs a lock
        // for each partition.
        let mut logs = self.topics.lock().unwrap();
        let options = ValidationOptions::new(version, logs.get(topic).map_or(0, end));
        let batch = partition.validate_into(options, &mut buffer)?;
        // No marker would ever end the transaction.
        if batch.attributes().is_transactional() {
            let error = match request.transactional_id {
                Some(_) => ErrorCode::InvalidTxnState,
                None => ErrorCode::TransactionalIdAuthorizationFailed,
            };
            return Err(Refusal(error, Some("the server has no transactions")));
        }
        logs.entry(topic.to_owned()).or_default().insert(batch.next_offset(), batch.bytes().into());
        Ok(batch.base_offset())
    }

    fn list_offsets<'b>(
        &self,
        request: &Request<'_>,
        buffer: &'b mut [u8],
    ) -> kafka_codec::Result<&'b [u8]> {
        let topics = request.decode::<ListOffsetsRequest>()?.topics;
        let logs = self.topics.lock().unwrap();
        let (empty, mut responses) = (Log::new(), Vec::new());
        for topic in topics {
            let log = logs.get(topic.name).unwrap_or(&empty);
            let partitions = topic.partitions.iter().map(|partition| {
                let (offset, timestamp) = match partition.timestamp {
                    ListOffsetsTimestamp::EARLIEST => (0, -1),
                    ListOffsetsTimestamp::LATEST => (end(log), -1),
                    time => first_since(log, time).unwrap_or((-1, -1)),
                };
                let partition_index = partition.partition_index;
                let error_code = check_partition(partition_index).err().map_or(0, ErrorCode::code);
                compose!(ListOffsetsPartitionResponse {
                    partition_index,
                    error_code,
                    offset,
                    timestamp
                })
            });
            // `respond` may run an iterator twice, and a search can decompress a batch.
            let partitions = from_iter(partitions.collect::<Vec<_>>());
            responses.push(compose!(ListOffsetsTopicResponse { name: topic.name, partitions }));
        }
        request.respond(&compose!(ListOffsetsResponse { topics: from_iter(responses) }), buffer)
    }

    /// Sends the batches straight from the logs.
    fn fetch(
        &self,
        request: &Request<'_>,
        buffer: &mut [u8],
        client: &mut TcpStream,
    ) -> Result<(), Box<dyn Error>> {
        let FetchRequest { topics, max_wait_ms, max_bytes, .. } = request.decode()?;
        let is_idle = |logs: &mut BTreeMap<String, Log>| {
            topics.iter().all(|topic| {
                let end = logs.get(topic.topic).map_or(0, end);
                topic.partitions.iter().all(|partition| partition.fetch_offset == end)
            })
        };
        let wait = Duration::from_millis(max_wait_ms.max(0) as u64);
        let logs = self.topics.lock().unwrap();
        let (logs, _) = self.news.wait_timeout_while(logs, wait, is_idle).unwrap();

        let (max_bytes, mut size, empty) = (max_bytes.max(0) as usize, 0, Log::new());
        let (mut responses, mut batches) = (Vec::new(), Vec::new());
        for topic in topics {
            let log = logs.get(topic.topic).unwrap_or(&empty);
            let partitions = topic.partitions.iter().map(|partition| {
                let (from, end) = (partition.fetch_offset, end(log));
                let out_of_range =
                    (!(0..=end).contains(&from)).then_some(ErrorCode::OffsetOutOfRange);
                let error = check_partition(partition.partition).err().or(out_of_range);
                let batch = match error {
                    None => log.range(from + 1..).next().map(|(_, batch)| batch),
                    Some(_) => None,
                };
                // The first batch may exceed the limit, or a client with too little room would never get further.
                let batch = batch.filter(|batch| size == 0 || size + batch.len() <= max_bytes);
                let len = batch.map_or(0, |batch| batch.len());
                size += len;
                batches.push(batch.cloned().unwrap_or_default());
                compose!(PartitionData {
                    partition_index: partition.partition,
                    error_code: error.map_or(0, ErrorCode::code),
                    high_watermark: end,
                    last_stable_offset: end,
                    // librdkafka cannot parse null, so the records are `Some` even if they are empty.
                    records: Nullable(Some(gap(len))),
                })
            });
            let partitions = from_iter(partitions.collect::<Vec<_>>());
            responses.push(compose!(FetchableTopicResponse { topic: topic.topic, partitions }));
        }
        // A slow client must not hold up the others.
        drop(logs);

        let response = compose!(FetchResponse { responses: from_iter(responses) });
        let parts: Parts<'_, PARTITIONS> = request.response_parts(response, buffer)?;
        let mut batches = batches.into_iter();
        for part in parts {
            match part {
                Part::Bytes(bytes) => client.write_all(bytes)?,
                Part::Gap(_) => client.write_all(&batches.next().expect("a batch for each gap"))?,
            }
        }
        Ok(())
    }
}

/// Fails for any partition but 0, which each topic has.
fn check_partition(partition: i32) -> Result<(), ErrorCode> {
    if partition == 0 { Ok(()) } else { Err(ErrorCode::UnknownTopicOrPartition) }
}

/// Returns the offset of the next record.
fn end(log: &Log) -> i64 {
    log.last_key_value().map_or(0, |(end, _)| *end)
}

/// Returns the offset and the timestamp of the first record whose timestamp is `time` or later.
fn first_since(log: &Log, time: i64) -> Option<(i64, i64)> {
    // Timestamps need not increase, so a binary search could miss the first one.
    let mut batches = log.values().map(|bytes| RecordBatch::decode(bytes).expect("was validated"));
    let batch = batches.find(|batch| batch.max_timestamp() >= time)?;
    let mut buffer = vec![0; LARGEST_UNPACKED];
    let mut records = batch.records_with(&mut buffer).expect("was validated").flatten();
    records.find(|record| record.timestamp >= time).map(|record| (record.offset, record.timestamp))
}
