//! A broker with one log, as a transport. It panics if a request could deadlock, or would meet a muted channel.

use super::*;
use crate::partition_reader::log::{Log, at, marker};
use embassy_futures::yield_now;
use kafka_codec::api::constants::IsolationLevel;
use kafka_codec::api::offset_for_leader_epoch::{
    EpochEndOffset, OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse,
    OffsetForLeaderTopicResult,
};
use kafka_codec::api::{fetch::*, init_producer_id::*, list_offsets::*, metadata::*, produce::*};
use kafka_codec::pinned::from_iter;
use kafka_codec::record::{BatchOptions, Compression, ControlType, RecordBatch, encode_batch};
use kafka_codec::{Records, Request as _, compose, frame};
use std::collections::{HashMap, VecDeque};

/// The epoch of each producer id.
const EPOCH: i16 = 3;

#[derive(Default)]
pub(super) struct Broker {
    pub(super) log: Log,
    /// The number of offsets that an open transaction hides.
    pub(super) unstable: i64,
    /// `true` if the last stable offset is that of the newest record, as in Event Hubs.
    pub(super) is_one_short: bool,
    /// `true` for a topic with `compression.type=zstd`, which Kafka 3.9 sends only from version 10 of Fetch on.
    pub(super) has_zstd_topic: bool,
    /// The first offset of each leader epoch. Without any, batches have the epoch -1.
    pub(super) epoch_starts: Vec<i64>,
    /// The error code for OffsetForLeaderEpoch.
    pub(super) epoch_code: ErrorCode,
    /// The wrong bits in the epoch of the next fetched batches, which no checksum covers.
    pub(super) epoch_flips: VecDeque<u32>,
    /// `true` if a Fetch response with a throttle time still has its records, which Kafka's lack.
    pub(super) throttles_with_records: bool,
    /// The hosts of the brokers, whose ids begin at 0.
    pub(super) hosts: Vec<String>,
    /// The leader of each partition.
    pub(super) leaders: Vec<i32>,
    pub(super) code: ErrorCode,
    pub(super) omits_partition: bool,
    pub(super) cluster_id: &'static str,
    /// The next sequence number of each producer id.
    pub(super) producers: Vec<i32>,
    /// The producer id, partition and sequence number of each idempotent batch, and its offset.
    pub(super) sequences: HashMap<(i64, i32, i32), i64>,
    pub(super) written_partitions: Vec<i32>,
    /// The error codes for the next batches, which are not stored.
    pub(super) refusals: VecDeque<ErrorCode>,
    /// `true` if the connection fails after the next batch.
    pub(super) loses_acknowledgement: bool,
    /// The number of Fetch responses that lack their records, as with tiered storage.
    pub(super) empty_fetches: usize,
    /// The size above which a quota empties a Fetch response.
    pub(super) largest_fetch: Option<usize>,
    /// The damage to the next Fetch responses: a byte that their first checksum covers, and its wrong bits.
    pub(super) flips: VecDeque<Option<(usize, u8)>>,
    /// The wrong bits in the first offset of the next Fetch responses, which no checksum covers.
    pub(super) offset_flips: VecDeque<u64>,
    /// The size that each Fetch has asked for, and the bytes of records in all responses.
    pub(super) asked: Vec<usize>,
    pub(super) fetched: usize,
    /// The throttle times of the next responses.
    pub(super) throttles: VecDeque<i32>,
    pub(super) is_muted: bool,
    /// Changes the broker after each request.
    pub(super) after_request: Option<fn(&mut Self)>,
    pub(super) requests: Vec<ApiKey>,
    /// The most bytes that one read or write moves.
    pub(super) chunk: Option<usize>,
    /// The number of bytes that can be read before this error, which happens once.
    pub(super) read_fault: Option<(usize, Io)>,
    /// The number of writes and flushes before this result, which happens once. A write that fails has still sent its bytes.
    pub(super) write_fault: Option<(usize, Result<usize, Io>)>,
    /// The number of writes and flushes that have begun.
    pub(super) writes: usize,
    /// `true` from the start of a write to the end of the flush.
    pub(super) is_writing: bool,
    pub(super) inbox: Vec<u8>,
    pub(super) outbox: VecDeque<u8>,
}

impl Broker {
    /// Returns three brokers, whose last leads an empty partition.
    pub(super) fn new() -> Self {
        let hosts = (0..3).map(|id| format!("broker-{id}")).collect();
        Self { hosts, leaders: vec![2], ..Self::default() }
    }

    /// Returns a broker with a large record, and an aborted one.
    pub(super) fn sample() -> Self {
        let mut broker = Self::new();
        broker.append(&[record(b"a"), record(&[1; 100]), record(b"c")], Compression::None);
        broker.abort(1);
        broker.append(&[record(b"e"), record(&[2; 200])], Compression::None);
        broker
    }

    pub(super) fn append(&mut self, records: &[Record<'_>], codec: Compression) {
        self.log.expected.extend((self.log.end..).take(records.len()));
        let partition_leader_epoch = self.epoch_starts.len() as i32 - 1;
        self.push(BatchOptions { partition_leader_epoch, ..at(self.log.end) }, records, codec);
    }

    /// Begins a leader epoch with a log that lacks the records from the offset `end` on.
    pub(super) fn restart(&mut self, end: i64) {
        self.log.batches.retain(|(after, _)| *after <= end);
        self.log.expected.retain(|offset| *offset < end);
        self.log.end = end;
        self.epoch_starts.push(end);
        self.epoch_starts.iter_mut().for_each(|start| *start = end.min(*start));
    }

    /// Appends `count` transactions of one record, and then aborts them all.
    pub(super) fn abort(&mut self, count: i64) {
        let first = self.log.end;
        for producer_id in first..first + count {
            let options = BatchOptions { producer_id, transactional: true, ..at(producer_id) };
            self.push(options, &[record(b"aborted")], Compression::None);
        }
        for producer_id in first..first + count {
            let offset = self.log.end;
            self.log.aborted.push((producer_id, producer_id, offset));
            self.log.end += 1;
            self.log.batches.push((self.log.end, marker(offset, producer_id, ControlType::Abort)));
        }
    }

    fn push(&mut self, options: BatchOptions, records: &[Record<'_>], codec: Compression) {
        let room = records
            .iter()
            .map(|record| record.value.unwrap_or_default().len() + 100)
            .sum::<usize>();
        let (mut plain, mut batch) = (vec![0; room + 100], vec![0; 2 * room + 100]);
        let len = encode_batch(options, records.iter().copied(), &mut plain).unwrap();
        plain.truncate(len);
        if codec != Compression::None {
            let len =
                RecordBatch::decode(&plain).unwrap().compress_into(codec, &mut batch).unwrap();
            plain = batch[..len].to_vec();
        }
        self.log.end += records.len() as i64;
        self.log.batches.push((self.log.end, plain));
    }

    pub(super) fn connect(self, incoming: usize) -> Kafka {
        Kafka::new(self, "test", vec![0xa5; incoming].leak(), vec![0xa5; 256].leak())
    }

    /// Returns the offset and the timestamp of each uncompressed record.
    fn timestamps(&self) -> impl Iterator<Item = (i64, i64)> {
        let batches = self.log.batches.iter().map(|(_, bytes)| RecordBatch::decode(bytes).unwrap());
        let records = batches.flat_map(|batch| batch.records().unwrap()).map(Result::unwrap);
        records.map(|record| (record.offset, record.timestamp))
    }

    fn respond(&mut self, request: &[u8]) -> kafka_codec::Result<()> {
        // `frame::decode_request` would need the feature `all-apis`.
        let request = frame::decode_request_with(request, |api_key| match api_key {
            ApiKey::FETCH => Some(FetchRequest::API),
            ApiKey::METADATA => Some(MetadataRequest::API),
            ApiKey::LIST_OFFSETS => Some(ListOffsetsRequest::API),
            ApiKey::INIT_PRODUCER_ID => Some(InitProducerIdRequest::API),
            ApiKey::PRODUCE => Some(ProduceRequest::API),
            ApiKey::OFFSET_FOR_LEADER_EPOCH => Some(OffsetForLeaderEpochRequest::API),
            _ => None,
        })?;
        let out = &mut vec![
            0;
            100_000
                + self.log.batches.iter().map(|batch| batch.1.len()).sum::<usize>()
        ];
        let (api, error_code) = (ApiKey(request.header.request_api_key), self.code.code());
        let mut throttle_time_ms = self.throttles.pop_front().unwrap_or(0);
        let mut topics = usize::from(!self.omits_partition);
        self.requests.push(api);
        self.is_muted = throttle_time_ms > 0;
        let response = match api {
            ApiKey::FETCH => {
                let fetch: FetchRequest<'_> = request.decode()?;
                assert_eq!(fetch.isolation_level, IsolationLevel::READ_COMMITTED);
                let wanted = fetch.topics.get(0).unwrap().partitions.get(0).unwrap();
                let max = wanted.partition_max_bytes as usize;
                let (mut bytes, aborted) = self.log.fetch(wanted.fetch_offset, max);
                assert_eq!(fetch.max_bytes, wanted.partition_max_bytes);
                self.disturb(&mut bytes);
                if self.largest_fetch.is_some_and(|largest| bytes.len() > largest) {
                    (throttle_time_ms, self.is_muted) = (700, true);
                }
                self.asked.push(max);
                self.fetched += bytes.len();
                let is_too_old = self.has_zstd_topic && request.header.request_api_version < 10;
                let unsupported = ErrorCode::UnsupportedCompressionType.code();
                let partitions = [PartitionData {
                    error_code: if is_too_old { unsupported } else { error_code },
                    high_watermark: self.log.end + self.unstable,
                    last_stable_offset: self.log.end - i64::from(self.is_one_short),
                    aborted_transactions: Some(aborted[..].into()),
                    records: Some(Records(&bytes)),
                    ..Default::default()
                }];
                topics *= usize::from(!self.is_muted || self.throttles_with_records);
                let topic = [FetchableTopicResponse {
                    partitions: partitions[..].into(),
                    ..Default::default()
                }];
                request.respond(
                    &compose!(FetchResponse { throttle_time_ms, responses: &topic[..topics] }),
                    out,
                )?
            }
            ApiKey::OFFSET_FOR_LEADER_EPOCH => {
                let asked: OffsetForLeaderEpochRequest<'_> = request.decode()?;
                let epoch = asked.topics.get(0).unwrap().partitions.get(0).unwrap().leader_epoch;
                let mut ends = self.epoch_starts.iter().skip(1).chain([&self.log.end]);
                let end_offset = *ends.nth(epoch.try_into().unwrap()).unwrap_or(&-1);
                let error_code = self.epoch_code.code();
                let partitions = [compose!(EpochEndOffset { error_code, end_offset })];
                let topics = [compose!(OffsetForLeaderTopicResult { partitions })];
                request.respond(
                    &compose!(OffsetForLeaderEpochResponse { throttle_time_ms, topics }),
                    out,
                )?
            }
            ApiKey::METADATA => {
                assert!(!request.decode::<MetadataRequest<'_>>()?.allow_auto_topic_creation);
                let brokers = self.hosts.iter().zip(0..).map(|(host, node_id)| {
                    compose!(MetadataResponseBroker {
                        node_id,
                        host: host.as_str(),
                        port: 9_000 + node_id
                    })
                });
                // Brokers list partitions in any order.
                let partitions = self.leaders.iter().enumerate().rev().map(|(index, leader_id)| {
                    MetadataResponsePartition {
                        partition_index: index as i32,
                        leader_id: *leader_id,
                        ..Default::default()
                    }
                });
                let partitions = Vec::from_iter(partitions);
                let topic = [MetadataResponseTopic {
                    error_code,
                    name: Some("t"),
                    partitions: partitions[..].into(),
                    ..Default::default()
                }];
                let (brokers, topics) = (from_iter(brokers), &topic[..topics]);
                request.respond(
                    &compose!(MetadataResponse {
                        throttle_time_ms,
                        brokers,
                        cluster_id: Some(self.cluster_id),
                        topics
                    }),
                    out,
                )?
            }
            ApiKey::LIST_OFFSETS => {
                let list: ListOffsetsRequest<'_> = request.decode()?;
                assert_eq!(list.isolation_level, IsolationLevel::READ_COMMITTED);
                let offset = match list.topics.get(0).unwrap().partitions.get(0).unwrap().timestamp
                {
                    ListOffsetsTimestamp::EARLIEST => 0,
                    ListOffsetsTimestamp::LATEST => self.log.end,
                    time => self
                        .timestamps()
                        .find(|record| record.1 >= time)
                        .map_or(-1, |record| record.0),
                };
                let partitions =
                    [ListOffsetsPartitionResponse { error_code, offset, ..Default::default() }];
                let topic = [ListOffsetsTopicResponse {
                    partitions: partitions[..].into(),
                    ..Default::default()
                }];
                request.respond(
                    &compose!(ListOffsetsResponse { throttle_time_ms, topics: &topic[..topics] }),
                    out,
                )?
            }
            ApiKey::INIT_PRODUCER_ID => {
                assert_eq!(request.decode::<InitProducerIdRequest<'_>>()?.transactional_id, None);
                let producer_id = self.producers.len() as i64;
                self.producers.push(0);
                let response = compose!(InitProducerIdResponse {
                    throttle_time_ms,
                    producer_id,
                    producer_epoch: EPOCH
                });
                request.respond(&response, out)?
            }
            _ => {
                let produce: ProduceRequest<'_> = request.decode()?;
                assert_eq!((produce.acks, produce.timeout_ms), (-1, 10_000));
                let data = produce.topic_data.get(0).unwrap().partition_data.get(0).unwrap();
                let (error_code, base_offset) = match self.refusals.pop_front() {
                    Some(code) => (code.code(), -1),
                    None => (error_code, self.store(data.index, data.records.unwrap().0)?),
                };
                if std::mem::take(&mut self.loses_acknowledgement) {
                    self.read_fault = Some((0, Io::ConnectionReset));
                }
                let partitions =
                    [PartitionProduceResponse { error_code, base_offset, ..Default::default() }];
                let topic = [TopicProduceResponse {
                    partition_responses: partitions[..].into(),
                    ..Default::default()
                }];
                request.respond(
                    &compose!(ProduceResponse { throttle_time_ms, responses: &topic[..topics] }),
                    out,
                )?
            }
        };
        self.outbox.extend(response);
        if let Some(change) = self.after_request {
            change(self);
        }
        Ok(())
    }

    /// Appends a batch unless it is a repetition, and returns its offset.
    fn store(&mut self, partition: i32, bytes: &[u8]) -> kafka_codec::Result<i64> {
        let (offset, batch) = (self.log.end, RecordBatch::decode(bytes)?);
        let header = batch.header();
        if batch.has_producer_id() {
            let key = (header.producer_id, partition, header.base_sequence);
            if let Some(offset) = self.sequences.get(&key) {
                return Ok(*offset);
            }
            let next = &mut self.producers[header.producer_id as usize];
            assert_eq!((header.base_sequence, header.producer_epoch), (*next, EPOCH));
            *next += header.record_count;
            self.sequences.insert(key, offset);
        }
        self.written_partitions.push(partition);
        self.append(&batch.records()?.collect::<Result<Vec<_>, _>>()?, Compression::None);
        Ok(offset)
    }

    /// Empties or damages the records of a response, as planned.
    fn disturb(&mut self, records: &mut Vec<u8>) {
        const LEADER_EPOCH: usize = 12;
        const CRC: usize = 17;
        if self.empty_fetches > 0 {
            self.empty_fetches -= 1;
            records.clear();
        }
        if let Some((at, bits)) = self.flips.pop_front().flatten()
            && let Ok(batch) = RecordBatch::decode_prefix(records)
        {
            let len = batch.0.bytes().len();
            records[CRC + at % (len - CRC)] ^= bits;
        }
        let mut rest = &mut records[..];
        while let Ok((batch, _)) = RecordBatch::decode_prefix(rest)
            && let Some(bits) = self.epoch_flips.pop_front()
        {
            let len = batch.bytes().len();
            let epoch = &mut rest[LEADER_EPOCH..];
            epoch.iter_mut().zip(bits.to_be_bytes()).for_each(|(byte, bits)| *byte ^= bits);
            rest = &mut rest[len..];
        }
        if let Some(bits) = self.offset_flips.pop_front() {
            records.iter_mut().zip(bits.to_be_bytes()).for_each(|(byte, bits)| *byte ^= bits);
        }
    }

    fn next_write_fault(&mut self) -> Option<Result<usize, Io>> {
        self.writes += 1;
        self.write_fault.take_if(|(before, _)| *before < self.writes).map(|(_, result)| result)
    }
}

impl embedded_io::ErrorType for Broker {
    type Error = Io;
}

impl embedded_io::Read for Broker {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize, Io> {
        assert!(!self.outbox.is_empty() && !self.is_writing, "this read would never end");
        let mut len = buffer.len().min(self.outbox.len()).min(self.chunk.unwrap_or(usize::MAX));
        if let Some((_, error)) = self.read_fault.take_if(|(left, _)| *left == 0) {
            return Err(error);
        } else if let Some((left, _)) = &mut self.read_fault {
            len = len.min(*left);
            *left -= len;
        }
        std::io::Read::read_exact(&mut self.outbox, &mut buffer[..len]).unwrap();
        Ok(len)
    }
}

impl embedded_io::Write for Broker {
    fn write(&mut self, bytes: &[u8]) -> Result<usize, Io> {
        assert!(self.outbox.is_empty(), "a broker reads nothing while it writes");
        // Kafka holds back a request that follows one of these for at most a second.
        let is_brief = matches!(
            self.requests.last(),
            Some(&(ApiKey::METADATA | ApiKey::LIST_OFFSETS | ApiKey::INIT_PRODUCER_ID))
        );
        assert!(!self.is_muted || is_brief, "the channel is muted");
        let len = bytes.len().min(self.chunk.unwrap_or(usize::MAX));
        self.is_writing = true;
        self.inbox.extend(&bytes[..len]);
        if let Some((size, request)) = self.inbox.clone().split_first_chunk()
            && request.len() == u32::from_be_bytes(*size) as usize
        {
            self.inbox.clear();
            self.respond(request).unwrap();
        }
        self.next_write_fault().unwrap_or(Ok(len))
    }

    fn flush(&mut self) -> Result<(), Io> {
        self.next_write_fault().transpose()?;
        self.is_writing = false;
        Ok(())
    }
}

impl embedded_io_async::Read for Broker {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, Io> {
        yield_now().await;
        embedded_io::Read::read(self, buffer)
    }
}

impl embedded_io_async::Write for Broker {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, Io> {
        let result = embedded_io::Write::write(self, bytes);
        yield_now().await;
        result
    }

    async fn flush(&mut self) -> Result<(), Io> {
        yield_now().await;
        embedded_io::Write::flush(self)
    }
}
