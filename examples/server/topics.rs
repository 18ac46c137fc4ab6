//! The APIs that write and read records: Produce, ListOffsets and Fetch.

use super::log::Log;
use super::{MAX_PARTITIONS, Request, Result, limit_partitions, partition_error, refuse, respond};
use kafka_codec::api::constants::{Acks, ListOffsetsTimestamp};
use kafka_codec::api::{fetch::*, list_offsets::*, produce::*};
use kafka_codec::frame::{Part, Parts};
use kafka_codec::pinned::{Nullable, from_iter, gap};
use kafka_codec::record::{BatchRefusal, RecordBatch, ValidationOptions};
use kafka_codec::{ErrorCode, compose};
use std::collections::BTreeMap;
use std::io::Write;
use std::net::TcpStream;
use std::sync::{Condvar, Mutex};
use std::time::{Duration, Instant};

/// The size of the largest batch, which is the default of Kafka's `message.max.bytes`.
const MAX_BATCH_BYTES: usize = 1_048_588;

/// The most bytes that the records of a batch may have after decompression. A small batch can hold gigabytes of zeros.
const MAX_DECOMPRESSED_BYTES: usize = 32 << 20;

/// The most bytes of records in a Fetch response, which is the default of Kafka's `fetch.max.bytes`.
const MAX_FETCH_BYTES: usize = 55 << 20;

/// The time after which a request decompresses no further batch. Its remaining partitions get an error that clients retry.
const TIME_LIMIT: Duration = Duration::from_millis(250);

pub(super) struct Topics {
    /// The only partition of each topic. A busy server needs a lock for each.
    logs: Mutex<BTreeMap<String, Log>>,
    /// Wakes the clients that wait for records.
    news: Condvar,
    /// The buffer for decompressed records. All clients share it, so that its memory does not grow with their number.
    scratch: Mutex<Vec<u8>>,
}

/// The error code and the message for a partition whose batch is not stored.
#[derive(Clone, Copy)]
struct Refusal(ErrorCode, Option<&'static str>);

impl From<BatchRefusal> for Refusal {
    fn from(refusal: BatchRefusal) -> Self {
        Self(refusal.code(), Some(refusal.message()))
    }
}

impl From<ErrorCode> for Refusal {
    fn from(error: ErrorCode) -> Self {
        Self(error, None)
    }
}

impl Topics {
    pub(super) fn new() -> Self {
        let scratch = Mutex::new(vec![0; MAX_DECOMPRESSED_BYTES]);
        Self { logs: Mutex::default(), news: Condvar::new(), scratch }
    }

    /// Returns the names of the topics that have records.
    pub(super) fn names(&self) -> Vec<String> {
        self.logs.lock().unwrap().keys().cloned().collect()
    }

    pub(super) fn produce(&self, request: &Request<'_>) -> Result<Vec<u8>> {
        let produce: ProduceRequest<'_> = request.decode()?;
        limit_partitions(produce.topic_data.iter().map(|topic| topic.partition_data.len()))?;
        if !(Acks::ALL..=Acks::LEADER).contains(&produce.acks) {
            return refuse(request, ErrorCode::InvalidRequiredAcks);
        }
        let start = Instant::now();
        let mut last_error = ErrorCode::None;
        let mut responses = Vec::new();
        for topic in produce.topic_data {
            let partitions = topic.partition_data.iter().map(|partition| {
                let stored = match partition_error(partition.index).or(timeout(start)) {
                    Some(error) => Err(error.into()),
                    None => self.store(&produce, request.version, topic.name, &partition),
                };
                let Refusal(error, error_message) = stored.err().unwrap_or(ErrorCode::None.into());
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
        respond(request, &compose!(ProduceResponse { responses: from_iter(responses) }))
    }

    /// Stores the batch for a partition, and returns its offset.
    fn store(
        &self,
        request: &ProduceRequest<'_>,
        version: i16,
        topic: &str,
        partition: &PartitionProduceData<'_>,
    ) -> std::result::Result<i64, Refusal> {
        if partition.records.unwrap_or_default().0.len() > MAX_BATCH_BYTES {
            return Err(ErrorCode::MessageTooLarge.into());
        }
        let mut scratch = self.scratch.lock().unwrap();
        // The log sets the offset later, so that consumers need not wait for decompression.
        let batch = partition.validate_into(ValidationOptions::new(version, 0), &mut scratch)?;
        // No marker would ever end the transaction.
        if batch.attributes().is_transactional() {
            let error = match request.transactional_id {
                Some(_) => ErrorCode::InvalidTxnState,
                None => ErrorCode::TransactionalIdAuthorizationFailed,
            };
            return Err(Refusal(error, Some("the server has no transactions")));
        }
        Ok(self.logs.lock().unwrap().entry(topic.to_owned()).or_default().append(&batch)?)
    }

    pub(super) fn list_offsets(&self, request: &Request<'_>) -> Result<Vec<u8>> {
        let topics = request.decode::<ListOffsetsRequest>()?.topics;
        limit_partitions(topics.iter().map(|topic| topic.partitions.len()))?;
        let start = Instant::now();
        let mut responses = Vec::new();
        for topic in topics {
            let partitions = topic.partitions.iter().map(|partition| {
                let partition_index = partition.partition_index;
                let error = partition_error(partition_index).or(timeout(start));
                let (offset, timestamp) = match partition.timestamp {
                    _ if error.is_some() => (-1, -1),
                    ListOffsetsTimestamp::EARLIEST => (0, -1),
                    ListOffsetsTimestamp::LATEST => {
                        (self.logs.lock().unwrap().get(topic.name).map_or(0, Log::end), -1)
                    }
                    time => self.first_since(topic.name, time).unwrap_or((-1, -1)),
                };
                compose!(ListOffsetsPartitionResponse {
                    partition_index,
                    error_code: error.map_or(0, ErrorCode::code),
                    offset,
                    timestamp
                })
            });
            // `respond` may run an iterator twice, and a search can decompress a batch.
            let partitions = from_iter(partitions.collect::<Vec<_>>());
            responses.push(compose!(ListOffsetsTopicResponse { name: topic.name, partitions }));
        }
        respond(request, &compose!(ListOffsetsResponse { topics: from_iter(responses) }))
    }

    /// Returns the offset and the timestamp of the first record whose timestamp is `time` or later.
    fn first_since(&self, topic: &str, time: i64) -> Option<(i64, i64)> {
        let bytes = self.logs.lock().unwrap().get(topic)?.batch_since(time)?;
        let batch = RecordBatch::decode(&bytes).expect("was validated").without_crc_checks();
        let mut scratch = self.scratch.lock().unwrap();
        let mut records = batch.records_with(&mut scratch).expect("was validated").flatten();
        let record = records.find(|record| record.timestamp >= time)?;
        Some((record.offset, record.timestamp))
    }

    /// Sends the batches straight from the logs.
    pub(super) fn fetch(&self, request: &Request<'_>, client: &mut TcpStream) -> Result<()> {
        let FetchRequest { topics, max_wait_ms, max_bytes, .. } = request.decode()?;
        limit_partitions(topics.iter().map(|topic| topic.partitions.len()))?;
        // Each iteration would read the request again, under the lock and after each Produce request.
        let topics = Vec::from_iter(
            topics.iter().map(|topic| (topic.topic, Vec::from_iter(topic.partitions))),
        );
        let is_idle = |logs: &mut BTreeMap<String, Log>| {
            topics.iter().all(|(topic, partitions)| {
                let end = logs.get(*topic).map_or(0, Log::end);
                partitions.iter().all(|partition| partition.fetch_offset == end)
            })
        };
        let wait = Duration::from_millis(max_wait_ms.max(0) as u64);
        let logs = self.logs.lock().unwrap();
        let (logs, _) = self.news.wait_timeout_while(logs, wait, is_idle).unwrap();

        let max_bytes = MAX_FETCH_BYTES.min(max_bytes.max(0) as usize);
        let (mut size, empty) = (0, Log::default());
        let (mut responses, mut batches) = (Vec::new(), Vec::new());
        for (topic, partitions) in topics {
            let log = logs.get(topic).unwrap_or(&empty);
            let partitions = partitions.iter().map(|partition| {
                let (from, end) = (partition.fetch_offset, log.end());
                let out_of_range =
                    (!(0..=end).contains(&from)).then_some(ErrorCode::OffsetOutOfRange);
                let error = partition_error(partition.partition).or(out_of_range);
                let batch = if error.is_none() { log.batch_at(from) } else { None };
                // The first batch may exceed the limit, or a client with too little room would never get further.
                let batch = batch.filter(|batch| size == 0 || size + batch.len() <= max_bytes);
                let len = batch.as_ref().map_or(0, |batch| batch.len());
                size += len;
                batches.push(batch.unwrap_or_default());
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
            responses.push(compose!(FetchableTopicResponse { topic, partitions }));
        }
        // A slow client must not hold up the others.
        drop(logs);

        // The records are not copied into this buffer. Besides them, the response repeats the request's names, and has fewer
        // than 64 bytes for its header and for each partition.
        let mut buffer = vec![0; request.body.len() + 64 * (1 + batches.len())];
        let response = compose!(FetchResponse { responses: from_iter(responses) });
        let parts: Parts<'_, MAX_PARTITIONS> = request.response_parts(response, &mut buffer)?;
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

/// Returns the error for the remaining partitions of a request that began at `start`, if it has used up its time.
fn timeout(start: Instant) -> Option<ErrorCode> {
    (start.elapsed() > TIME_LIMIT).then_some(ErrorCode::RequestTimedOut)
}
