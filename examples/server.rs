//! A server that keeps topics with one partition in memory. Kafka's clients and the other examples can use it as a
//! broker. It has no consumer groups, so consumers have to assign partition 0:
//!
//!     cargo run --example server --all-features -- 9092
//!     echo hello | cargo run --example write_records --all-features -- 127.0.0.1:9092 readings
//!     cargo run --example read_records --all-features -- 127.0.0.1:9092 readings

use kafka_codec::api::{api_versions::*, fetch::*, init_producer_id::*, list_offsets::*};
use kafka_codec::api::{metadata::*, produce::*};
use kafka_codec::frame::{self, Frame, RequestHeader, RequestIds};
use kafka_codec::record::RecordBatchMut;
use kafka_codec::{ApiKey, ErrorCode, Records};
use std::collections::BTreeMap;
use std::error::Error;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::atomic::{AtomicI64, Ordering};
use std::sync::{Condvar, Mutex};
use std::thread;
use std::time::Duration;

/// All that the server supports. In later versions, requests contain the ids of topics instead of their names.
const APIS: &[ApiVersion] = &[
    ApiVersion::new(ApiKey::API_VERSIONS, 0..=4),
    ApiVersion::new(ApiKey::METADATA, 1..=12),
    ApiVersion::new(ApiKey::INIT_PRODUCER_ID, 0..=4),
    ApiVersion::new(ApiKey::PRODUCE, 3..=12),
    ApiVersion::new(ApiKey::LIST_OFFSETS, 1..=6),
    ApiVersion::new(ApiKey::FETCH, 4..=12),
];

/// The size of the largest request. Clients send at most 1 MB at once, unless they are told otherwise.
const LARGEST: usize = 2 << 20;

/// The batches of a topic, by the offset after their last record.
type Log = BTreeMap<i64, Vec<u8>>;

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
        let (mut received, mut len) = (vec![0; LARGEST], 0);
        // A response can contain the largest batch and others.
        let mut buffer = vec![0; 2 * LARGEST];
        loop {
            let piece @ 1.. = client.read(&mut received[len..])? else { return Ok(()) };
            len += piece;
            let mut rest = &received[..len];
            while let Some(frame) = frame::next(&mut rest, LARGEST as u32 - 4)? {
                client.write_all(self.answer(frame, &mut buffer)?)?;
            }
            // Keeps the beginning of the next request.
            let read = len - rest.len();
            received.copy_within(read..len, 0);
            len -= read;
        }
    }

    /// Returns the answer to a request. An error closes the connection.
    fn answer<'b>(&self, frame: &[u8], buffer: &'b mut [u8]) -> kafka_codec::Result<&'b [u8]> {
        let ids = RequestIds::of(frame)?;
        if !ids.is_supported(APIS) {
            return ids.refuse_version(APIS, buffer);
        }
        let request = frame::decode_request(frame)?;
        match ids.api_key {
            ApiKey::API_VERSIONS => {
                let response = ApiVersionsResponse { api_keys: APIS.into(), ..Default::default() };
                request.respond(&response, buffer)
            }
            ApiKey::METADATA => self.list_topics(&request, buffer),
            ApiKey::INIT_PRODUCER_ID => {
                let producer_id = self.next_producer_id.fetch_add(1, Ordering::Relaxed);
                let response = InitProducerIdResponse { producer_id, ..Default::default() };
                request.respond(&response, buffer)
            }
            ApiKey::PRODUCE => self.store(&request, buffer),
            ApiKey::LIST_OFFSETS => self.list_offsets(&request, buffer),
            ApiKey::FETCH => self.fetch(&request, buffer),
            _ => request.refuse(ErrorCode::UnsupportedVersion, buffer),
        }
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
        request.respond_with(buffer, |response| {
            // The id of the only broker is 0, as is that of each partition.
            response.each(MetadataResponse::brokers, [self.port], |response, port| {
                response.put(MetadataResponseBroker::host, "127.0.0.1")?;
                response.put(MetadataResponseBroker::port, port)
            })?;
            response.each(MetadataResponse::topics, names, |response, name| {
                response.put(MetadataResponseTopic::name, name)?;
                response.each(MetadataResponseTopic::partitions, [()], |response, ()| {
                    response.put_all(MetadataResponsePartition::replica_nodes, [0])?;
                    response.put_all(MetadataResponsePartition::isr_nodes, [0])
                })
            })
        })
    }

    fn store<'b>(
        &self,
        request: &Request<'_>,
        buffer: &'b mut [u8],
    ) -> kafka_codec::Result<&'b [u8]> {
        let topics = request.decode::<ProduceRequest>()?.topic_data;
        let (mut logs, mut refusal) = (self.topics.lock().unwrap(), ErrorCode::None);
        let answer = request.respond_with(buffer, |response| {
            response.each(ProduceResponse::responses, topics, |response, topic| {
                response.put(TopicProduceResponse::name, topic.name)?;
                let log = logs.entry(topic.name.to_owned()).or_default();
                let partitions = TopicProduceResponse::partition_responses;
                response.each(partitions, topic.partition_data, |response, partition| {
                    response.put(PartitionProduceResponse::index, partition.index)?;
                    let stored = append(log, &partition);
                    if let Err(error) = stored {
                        refusal = error;
                        response.put(PartitionProduceResponse::error_code, error.code())?;
                    }
                    response.put(PartitionProduceResponse::base_offset, stored.unwrap_or(-1))
                })
            })
        });
        self.news.notify_all();
        if !request.is_answered() {
            // The client learns about errors only by the end of the connection.
            ErrorCode::check(refusal.code())?;
        }
        answer
    }

    fn list_offsets<'b>(
        &self,
        request: &Request<'_>,
        buffer: &'b mut [u8],
    ) -> kafka_codec::Result<&'b [u8]> {
        let topics = request.decode::<ListOffsetsRequest>()?.topics;
        let logs = self.topics.lock().unwrap();
        request.respond_with(buffer, |response| {
            response.each(ListOffsetsResponse::topics, topics, |response, topic| {
                response.put(ListOffsetsTopicResponse::name, topic.name)?;
                let partitions = ListOffsetsTopicResponse::partitions;
                response.each(partitions, topic.partitions, |response, partition| {
                    let offset = match partition.timestamp {
                        // These stand for the first and the next offset.
                        -2 => 0,
                        -1 => logs.get(topic.name).map_or(0, end),
                        // There is no record with this time or a later one.
                        _ => -1,
                    };
                    let index = partition.partition_index;
                    response.put(ListOffsetsPartitionResponse::partition_index, index)?;
                    response.put(ListOffsetsPartitionResponse::offset, offset)
                })
            })
        })
    }

    fn fetch<'b>(
        &self,
        request: &Request<'_>,
        buffer: &'b mut [u8],
    ) -> kafka_codec::Result<&'b [u8]> {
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
        let (mut room, mut is_first) = (LARGEST.min(max_bytes.max(0) as usize), true);
        request.respond_with(buffer, |response| {
            response.each(FetchResponse::responses, topics, |response, topic| {
                response.put(FetchableTopicResponse::topic, topic.topic)?;
                let (log, empty) = (logs.get(topic.topic), Log::new());
                let (log, partitions) = (log.unwrap_or(&empty), FetchableTopicResponse::partitions);
                response.each(partitions, topic.partitions, |response, partition| {
                    response.put(PartitionData::partition_index, partition.partition)?;
                    let (from, end) = (partition.fetch_offset, end(log));
                    if !(0..=end).contains(&from) {
                        let error = ErrorCode::OffsetOutOfRange.code();
                        return response.put(PartitionData::error_code, error);
                    }
                    response.put(PartitionData::high_watermark, end)?;
                    let batch = log.range(from + 1..).next().map(|(_, batch)| batch);
                    // Otherwise, a client with too little room would never get further.
                    let batch = batch.filter(|batch| is_first || batch.len() <= room);
                    let records = batch.map_or(&[][..], |batch| batch);
                    is_first &= records.is_empty();
                    room = room.saturating_sub(records.len());
                    response.put(PartitionData::records, Records(records))
                })
            })
        })
    }
}

/// Returns the offset of the next record.
fn end(log: &Log) -> i64 {
    log.last_key_value().map_or(0, |(end, _)| *end)
}

/// Stores the batch for a partition, and returns its offset. A real broker also recognizes batches that it gets again,
/// by their sequence numbers.
fn append(log: &mut Log, partition: &PartitionProduceData<'_>) -> Result<i64, ErrorCode> {
    if partition.index != 0 {
        return Err(ErrorCode::UnknownTopicOrPartition);
    }
    let (batch, offset) = (partition.batch()?, end(log));
    let (end, mut bytes) = (offset + i64::from(batch.record_count()), batch.bytes().to_vec());
    let mut batch = RecordBatchMut::decode(&mut bytes).map_err(|_| ErrorCode::CorruptMessage)?;
    batch.set_base_offset(offset);
    log.insert(end, bytes);
    Ok(offset)
}
