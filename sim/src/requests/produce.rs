//! Produce, InitProducerId and DescribeProducers.

use super::*;
use crate::connection::Status;
use crate::log::records;
use crate::partition::{REMEMBERED, next_sequence};
use crate::topic::{TopicConfig, is_valid_name};
use kafka_codec::api::describe_producers::*;
use kafka_codec::api::init_producer_id::*;
use kafka_codec::api::produce::*;
use kafka_codec::record::{Batch, BatchHeader, Batches, Compression, RecordBatch};
use kafka_codec::{BatchFault, ErrorKind};

/// The records that are at fault.
type Wrong = Vec<BatchIndexAndErrorMessage<'static>>;

/// The header of a stored batch and its log append time, or an error with the records that caused it.
pub(crate) type Written = (Result<(BatchHeader, i64)>, Wrong);

const ALL_REPLICAS: i16 = -1;
const HOUR_MS: i64 = 3_600_000;

impl State {
    pub(super) fn produce(&mut self, call: &Call) -> Handled {
        let request: ProduceRequest = call.decode()?;
        let mut parts: Vec<(Key, PartitionProduceData)> = Vec::new();
        for topic in request.topic_data {
            let key = (topic.name, topic.topic_id);
            for part in topic.partition_data {
                // If a request names a partition twice, brokers use the last one.
                parts.retain(|(other, old)| (*other, old.index) != (key, part.index));
                parts.push((key, part));
            }
        }
        let (results, is_over) = match call.waited.take() {
            Wait::Copies(results) => (results, call.is_over),
            // Brokers never answer a request in which the records are null.
            _ if parts.iter().any(|(_, own)| own.records.is_none()) => return Ok(Outcome::Silence),
            _ => {
                let write = |(key, part): &(Key, PartitionProduceData)| {
                    let mut wrong = Vec::new();
                    (self.write(call, &request, *key, part, &mut wrong), wrong)
                };
                (parts.iter().map(write).collect::<Vec<_>>(), request.timeout_ms <= 0)
            }
        };
        let (mut answers, mut leaders) = (Vec::new(), BTreeSet::new());
        for ((key, part), (written, wrong)) in parts.iter().zip(&results) {
            let partition = self.topics.partition(call.by_id, *key, part.index);
            let error = match (written, partition) {
                (Err(error), _) => *error,
                (Ok(_), _) if request.acks != ALL_REPLICAS => ErrorCode::None,
                (_, Ok(own)) if own.leader != Some(call.node) => ErrorCode::NotLeaderOrFollower,
                (Ok((batch, _)), Ok(own)) if own.high_watermark > batch.last_offset() => {
                    ErrorCode::None
                }
                _ if is_over => ErrorCode::RequestTimedOut,
                _ => {
                    let until = self.now + millis(request.timeout_ms);
                    return Ok(Outcome::Wait(Wait::Copies(results), until));
                }
            };
            let mut answer = new!(PartitionProduceResponse {
                index: part.index,
                error_code: call.code(error),
                base_offset: written.map_or(-1, |(batch, _)| batch.base_offset),
                log_append_time_ms: written.map_or(-1, |(_, time)| time),
                record_errors: call.list(wrong.iter().copied())
            });
            let has_moved = error == ErrorCode::NotLeaderOrFollower && call.version >= 10;
            if let Some(partition) = partition.ok().filter(|_| has_moved) {
                let (leader_id, leader_epoch) = (partition.leader.unwrap_or(-1), partition.epoch);
                answer.current_leader = new!(LeaderIdAndEpoch { leader_id, leader_epoch });
                leaders.extend(partition.leader);
            }
            answers.push((*key, answer));
        }
        if request.acks == 0 && call.error.get().is_error() {
            return Ok(Outcome::Close);
        }
        call.respond(&new!(ProduceResponse {
            responses: call.topics(&answers, |(name, topic_id), partition_responses| {
                new!(TopicProduceResponse { name, topic_id, partition_responses })
            }),
            node_endpoints: call.list(leaders.into_iter().map(|node_id| {
                let (host, port) = self.settings.address(node_id);
                new!(NodeEndpoint { node_id, host, port })
            }))
        }))
    }

    /// Writes the records for one partition. Returns the header of the batch and its log append time.
    fn write(
        &mut self,
        call: &Call,
        request: &ProduceRequest,
        key: Key,
        part: &PartitionProduceData,
        wrong: &mut Wrong,
    ) -> Result<(BatchHeader, i64)> {
        // In this internal topic, brokers store the offsets of groups.
        ensure(key.0 != "__consumer_offsets", ErrorCode::InvalidTopicException)?;
        let topic = self.topics.find(call.by_id, key)?;
        let (name, config) = (topic.name.clone(), topic.config);
        let partition = self.topics.partition(call.by_id, key, part.index)?;
        let batch = only_batch(part.records.unwrap_or_default().0, call.version)?;
        let connection = &self.connections[&call.id];
        if batch.has_producer_id() && !partition.producers.knows(batch.producer_id()) {
            let (header, newest) = (batch.header(), partition.newest(&batch.header()));
            // A batch that arrives so late is dropped. No client could find out that it was stored.
            let is_lost = newest.is_some() && connection.status == Status::ClosedByClient;
            ensure(!is_lost, ErrorCode::UnknownProducerId)?;
            let (expected, got) = (newest.map_or(0, next_sequence), header.base_sequence);
            if got > expected {
                self.complain(call.id, Reason::Gap { expected, got });
            }
        }
        if batch.has_producer_id() && self.connections[&call.id].in_flight == REMEMBERED + 1 {
            self.complain(call.id, Reason::TooManyInFlight);
        }
        let (now, timestamp) = (self.now, self.timestamp());
        let topic = self.topics.0.get_mut(&name).ok_or(ErrorCode::UnknownTopicOrPartition)?;
        let partition = &mut topic.partitions[part.index as usize];

        let is_transactional = batch.attributes().is_transactional();
        let has_id = !is_transactional || request.transactional_id.is_some();
        ensure(has_id, ErrorCode::TransactionalIdAuthorizationFailed)?;
        ensure((ALL_REPLICAS..=1).contains(&request.acks), ErrorCode::InvalidRequiredAcks)?;
        ensure(partition.leader == Some(call.node), ErrorCode::NotLeaderOrFollower)?;
        let has_replicas = request.acks != ALL_REPLICAS || partition.is_in_sync(config.min_in_sync);
        ensure(has_replicas, ErrorCode::NotEnoughReplicas)?;
        ensure(!is_transactional, ErrorCode::InvalidTxnState)?;
        ensure(!call.is_corrupt, ErrorCode::CorruptMessage)?;
        let is_strict = self.settings.release == Release::V4_4 && !config.has_append_time;
        let latest = if is_strict { timestamp + HOUR_MS } else { i64::MAX };
        check(&batch, &config, latest, wrong)?;
        if let Some(known) = partition.producers.check(&batch.header())? {
            return Ok((known, known.max_timestamp));
        }
        let append_time = config.has_append_time.then_some(timestamp);
        let stored = partition.log.add(&batch, partition.epoch, append_time);
        partition.producers.add(&stored);
        partition.update(now, config.min_in_sync, &self.brokers);
        Ok((stored, append_time.unwrap_or(-1)))
    }

    pub(super) fn init_producer_id(&mut self, call: &Call) -> Handled {
        let request: InitProducerIdRequest = call.decode()?;
        let is_half = (request.producer_id == -1) != (request.producer_epoch == -1);
        let is_right = !is_half && request.transactional_id != Some("");
        let allowed = ensure(is_right, ErrorCode::InvalidRequest)
            // Transactions have no coordinator here.
            .and(ensure(request.transactional_id.is_none(), ErrorCode::CoordinatorNotAvailable));
        let error_code = call.code_of(&allowed);
        let (producer_id, producer_epoch) =
            allowed.map_or((-1, -1), |()| (self.next_id() as i64, 0));
        call.respond(&new!(InitProducerIdResponse { error_code, producer_id, producer_epoch }))
    }

    pub(super) fn describe_producers(&mut self, call: &Call) -> Handled {
        let request: DescribeProducersRequest = call.decode()?;
        let answer = |name: &str, partition_index| {
            let key = (name, Uuid::default());
            let partition = ensure(is_valid_name(name), ErrorCode::InvalidTopicException)
                .and_then(|()| self.topics.readable(false, key, partition_index))
                .and_then(|own| own.replica(call.node).map(|_| own));
            let producers = partition.iter().flat_map(|own| own.producers.iter());
            let active_producers = call.list(producers.map(|newest| {
                new!(ProducerState {
                    producer_id: newest.producer_id,
                    producer_epoch: newest.producer_epoch.into(),
                    last_sequence: next_sequence(newest).wrapping_sub(1) & i32::MAX,
                    last_timestamp: newest.max_timestamp,
                    coordinator_epoch: -1
                })
            }));
            let error_code = call.code_of(&partition);
            new!(PartitionResponse { partition_index, error_code, active_producers })
        };
        let topics = call.list(request.topics.iter().map(|topic| {
            let indexes = topic.partition_indexes.iter();
            let partitions = call.list(indexes.map(|index| answer(topic.name, index)));
            new!(TopicResponse { name: topic.name, partitions })
        }));
        call.respond(&new!(DescribeProducersResponse { topics }))
    }
}

/// Returns the only batch of a partition in a Produce request of this version.
fn only_batch(records: &[u8], version: i16) -> Result<RecordBatch<'_>> {
    let mut batches = Batches::new(records);
    // The magic byte has this offset in all formats.
    let is_old = matches!(records.get(16), Some(0 | 1));
    let batch = match batches.next() {
        Some(Ok(Batch::Records(batch))) => batch,
        Some(Err(_)) if !is_old => return Err(ErrorCode::CorruptMessage),
        _ => return Err(ErrorCode::InvalidRecord),
    };
    let is_known = version >= 7 || batch.compression() != Compression::Zstd;
    ensure(is_known, ErrorCode::UnsupportedCompressionType)?;
    match batches.next() {
        None | Some(Ok(Batch::Incomplete(_))) => Ok(batch),
        Some(Ok(_)) => Err(ErrorCode::InvalidRecord),
        Some(Err(_)) => Err(ErrorCode::CorruptMessage),
    }
}

/// Checks all but the sequence number. `latest` is the highest allowed timestamp. Adds single wrong records to `wrong`.
fn check(batch: &RecordBatch, config: &TopicConfig, latest: i64, wrong: &mut Wrong) -> Result {
    let header = batch.header();
    ensure(header.base_offset == 0, ErrorCode::InvalidRecord)?;
    ensure(batch.bytes().len() <= config.max_message_bytes, ErrorCode::MessageTooLarge)?;
    ensure(batch.verify_crc().is_ok(), ErrorCode::CorruptMessage)?;
    let is_right = header.record_count > 0
        && header.last_offset_delta == header.record_count - 1
        && !header.attributes.is_control()
        && (header.producer_id < 0 || header.base_sequence >= 0);
    ensure(is_right, ErrorCode::InvalidRecord)?;

    let (mut index, mut is_late) = (0, false);
    let read = records(batch, |record| {
        let lacks_key = config.is_compact && record.key.is_none();
        if lacks_key || record.timestamp > latest {
            wrong.push(new!(BatchIndexAndErrorMessage { batch_index: index }));
            is_late |= !lacks_key;
        }
        index += 1;
    });
    read.map_err(|error| match error.kind {
        ErrorKind::Batch(BatchFault::Codec | BatchFault::Compressed) => {
            ErrorCode::UnknownServerError
        }
        _ => ErrorCode::InvalidRecord,
    })?;
    ensure(!is_late, ErrorCode::InvalidTimestamp)?;
    ensure(wrong.is_empty(), ErrorCode::InvalidRecord)
}
