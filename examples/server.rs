//! A server that keeps topics with one partition in memory. Kafka's clients and the other examples can use it as a
//! broker. It has no consumer groups, so consumers have to assign partition 0:
//!
//!     cargo run --example server --all-features -- 9092
//!     echo hello | cargo run --example write_records --all-features -- 127.0.0.1:9092 readings
//!     cargo run --example read_records --all-features -- 127.0.0.1:9092 readings

use kafka_codec::api::{api_versions::*, fetch::*, init_producer_id::*, list_offsets::*};
use kafka_codec::api::{metadata::*, produce::*};
use kafka_codec::frame::{self, Frame, Part, Parts, RequestHeader, RequestIds};
use kafka_codec::pinned::{Nullable, from_iter, gap};
use kafka_codec::record::{RecordBatch, RecordBatchMut, TimestampType};
use kafka_codec::{ApiKey, Array, BatchFault, ErrorCode, ErrorKind, compose};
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
    // For LZ4, librdkafka also looks for this API. The server has no groups, so it refuses each such request.
    ApiVersion::new(ApiKey::FIND_COORDINATOR, 0..=0),
    ApiVersion::new(ApiKey::LIST_OFFSETS, 1..=6),
    ApiVersion::new(ApiKey::FETCH, 4..=12),
];

/// The size of the largest request. Clients send at most 1 MB at once, unless they are told otherwise.
const LARGEST: usize = 2 << 20;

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
}

type Request<'a> = Frame<'a, RequestHeader<'a>>;

fn main() -> Result<(), Box<dyn Error>> {
    let port: u16 = std::env::args().nth(1).ok_or("usage: server PORT")?.parse()?;
    let listener = TcpListener::bind(("127.0.0.1", port))?;
    let port = listener.local_addr()?.port().into();
    println!("listening on port {port}");
    let (topics, news, next_producer_id) = Default::default();
    let server = Server { port, topics, news, next_producer_id };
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
            // librdkafka would report most other errors even to consumers that assign their partitions.
            ApiKey::FIND_COORDINATOR => request.refuse(ErrorCode::CoordinatorNotAvailable, buffer),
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
        request.respond(
            &compose!(MetadataResponse { brokers, cluster_id: Some("server"), topics }),
            buffer,
        )
    }

    fn store<'b>(
        &self,
        request: &Request<'_>,
        buffer: &'b mut [u8],
    ) -> kafka_codec::Result<&'b [u8]> {
        let topics = request.decode::<ProduceRequest>()?.topic_data;
        let mut refusal = ErrorCode::None;
        let mut responses = Vec::new();
        for topic in topics {
            let partitions = topic.partition_data.iter().map(|partition| {
                let stored =
                    self.append(topic.name, &partition).inspect_err(|error| refusal = *error);
                compose!(PartitionProduceResponse {
                    index: partition.index,
                    error_code: stored.err().map_or(0, ErrorCode::code),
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
            ErrorCode::check(refusal.code())?;
        }
        request.respond(&compose!(ProduceResponse { responses: from_iter(responses) }), buffer)
    }

    /// Stores the batch for a partition, and returns its offset. A real broker also recognizes batches that it gets again,
    /// by their sequence numbers.
    fn append(&self, topic: &str, partition: &PartitionProduceData<'_>) -> Result<i64, ErrorCode> {
        if partition.index != 0 {
            return Err(ErrorCode::UnknownTopicOrPartition);
        }
        let batch = partition.batch()?;
        let mut bytes = batch.bytes().to_vec();
        let mut stored =
            RecordBatchMut::decode(&mut bytes).map_err(|_| ErrorCode::CorruptMessage)?;
        // Some clients leave out the highest timestamp, and a copy of another log's batch can claim a log append time.
        stored.set_attributes(batch.attributes().with_timestamp_type(TimestampType::CreateTime));
        let max_timestamp =
            check_records(&stored.as_batch().map_err(|_| ErrorCode::CorruptMessage)?)?;
        stored.set_max_timestamp(max_timestamp).update_crc();

        let mut logs = self.topics.lock().unwrap();
        let log = logs.entry(topic.to_owned()).or_default();
        let offset = end(log);
        stored.set_base_offset(offset);
        log.insert(offset + i64::from(batch.record_count()), bytes.into());
        Ok(offset)
    }

    fn list_offsets<'b>(
        &self,
        request: &Request<'_>,
        buffer: &'b mut [u8],
    ) -> kafka_codec::Result<&'b [u8]> {
        let topics = request.decode::<ListOffsetsRequest>()?.topics;
        let logs = self.topics.lock().unwrap();
        let topics = from_iter(topics.iter().map(|topic| {
            let end = logs.get(topic.name).map_or(0, end);
            let partitions = from_iter(topic.partitions.iter().map(move |partition| {
                let offset = match partition.timestamp {
                    // These stand for the first and the next offset.
                    -2 => 0,
                    -1 => end,
                    // There is no record with this time or a later one.
                    _ => -1,
                };
                compose!(ListOffsetsPartitionResponse {
                    partition_index: partition.partition_index,
                    offset
                })
            }));
            compose!(ListOffsetsTopicResponse { name: topic.name, partitions })
        }));
        request.respond(&compose!(ListOffsetsResponse { topics }), buffer)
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
                let is_in_log = (0..=end).contains(&from);
                let batch = is_in_log
                    .then(|| log.range(from + 1..).next())
                    .flatten()
                    .map(|(_, batch)| batch);
                // The first batch may exceed the limit, or a client with too little room would never get further.
                let batch = batch.filter(|batch| size == 0 || size + batch.len() <= max_bytes);
                let len = batch.map_or(0, |batch| batch.len());
                size += len;
                batches.push(batch.cloned().unwrap_or_default());
                compose!(PartitionData {
                    partition_index: partition.partition,
                    error_code: if is_in_log { 0 } else { ErrorCode::OffsetOutOfRange.code() },
                    high_watermark: end,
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

/// Returns the offset of the next record.
fn end(log: &Log) -> i64 {
    log.last_key_value().map_or(0, |(end, _)| *end)
}

/// Reads all records of a batch, since a right checksum does not show that consumers can. Returns their highest timestamp.
fn check_records(batch: &RecordBatch<'_>) -> Result<i64, ErrorCode> {
    let mut unpacked = Vec::new();
    let records = loop {
        match batch.records_with(&mut unpacked).map_err(|error| error.kind) {
            Ok(records) => break records,
            Err(ErrorKind::BufferTooSmall { need }) => {
                if unpacked.len() == LARGEST_UNPACKED {
                    return Err(ErrorCode::MessageTooLarge);
                }
                unpacked = vec![0; (need as usize).max(2 * unpacked.len()).min(LARGEST_UNPACKED)];
            }
            // The program was built without the feature for this compression.
            Err(ErrorKind::Batch(BatchFault::Codec)) => {
                return Err(ErrorCode::UnsupportedCompressionType);
            }
            Err(_) => return Err(ErrorCode::InvalidRecord),
        }
    };
    let mut max_timestamp = -1;
    for (record, offset) in records.zip(0..) {
        let record = record.map_err(|_| ErrorCode::InvalidRecord)?;
        // Kafka overlooks this in an uncompressed batch, but a consumer that continues after a wrong offset misses records.
        if record.offset != offset {
            return Err(ErrorCode::InvalidRecord);
        }
        max_timestamp = record.timestamp.max(max_timestamp);
    }
    Ok(max_timestamp)
}
