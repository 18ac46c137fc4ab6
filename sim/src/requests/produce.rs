//! Produce, InitProducerId and DescribeProducers.

use super::call::{Call, Handled};
use super::pending::{Outcome, Stored, Wait, Written};
use crate::acls::{CLUSTER, Operation};
use crate::complaints::Reason;
use crate::error::{Result, ensure};
use crate::state::State;
use crate::time::millis;
use crate::topics::{Key, REMEMBERED, TopicConfig, for_each_record, is_valid_name, next_sequence};
use kafka_codec::ErrorCode;
use kafka_codec::api::describe_producers::*;
use kafka_codec::api::init_producer_id::*;
use kafka_codec::api::produce::*;
use kafka_codec::record::{
    Batch, BatchHeader, BatchRefusal, Batches, Compression, RecordBatch, ValidationOptions,
};
use kafka_codec::{ApiKey, Records};
use std::collections::BTreeSet;
use std::ops::RangeInclusive;

/// The records that are at fault.
type Wrong = Vec<BatchIndexAndErrorMessage<'static>>;

const ALL_REPLICAS: i16 = -1;
const NO_TIMESTAMP: i64 = -1;

pub(super) fn produce(state: &mut State, call: &Call) -> Handled {
    let request: ProduceRequest = call.decode()?;
    let mut parts: Vec<(Key, PartitionProduceData)> = Vec::new();
    for topic in request.topic_data {
        let key = Key { name: topic.name, id: topic.topic_id };
        for part in topic.partition_data {
            // If a request names a partition twice, brokers use the last one.
            parts.retain(|(other, old)| old.index != part.index || *other != key);
            parts.push((key, part));
        }
    }
    let (results, is_over) = match call.waited() {
        Wait::Replication(results) => (results, call.is_over()),
        // Brokers never answer a request in which the records are null.
        _ if parts.iter().any(|(_, own)| own.records.is_none()) => return Ok(Outcome::Silence),
        _ => {
            let write = |(key, part): &(Key, PartitionProduceData)| {
                let mut wrong = Vec::new();
                let result = write(state, call, &request, *key, part, &mut wrong);
                Written { result, record_errors: wrong }
            };
            (parts.iter().map(write).collect::<Vec<_>>(), request.timeout_ms <= 0)
        }
    };
    let (mut answers, mut leaders) = (Vec::new(), BTreeSet::new());
    for ((key, part), Written { result: written, record_errors }) in parts.iter().zip(&results) {
        let partition =
            state.topics.find(call.by_id(), *key).and_then(|own| own.partition(part.index));
        let error = match (written, partition) {
            (Err(error), _) => *error,
            (Ok(_), _) if request.acks != ALL_REPLICAS => ErrorCode::None,
            (_, Err(error)) => error,
            (Ok(stored), Ok(own)) if own.epoch() != stored.leader_epoch => {
                ErrorCode::NotLeaderOrFollower
            }
            (Ok(stored), Ok(own)) if own.high_watermark() > stored.header.last_offset() => {
                ErrorCode::None
            }
            _ if is_over => ErrorCode::RequestTimedOut,
            _ => {
                let until = state.now() + millis(request.timeout_ms);
                return Ok(Outcome::Wait(Wait::Replication(results), until));
            }
        };
        // A client that leaves records out or splits the batch does not repeat its request, so it needs no backoff.
        let is_final = !record_errors.is_empty() && request.acks != 0;
        let mut answer = new!(PartitionProduceResponse {
            index: part.index,
            error_code: if is_final { error.code() } else { call.code(error) },
            base_offset: written.map_or(-1, |stored| stored.header.base_offset),
            log_append_time_ms: written.map_or(-1, |stored| stored.log_append_time),
            record_errors: call.list(record_errors.iter().copied())
        });
        let has_moved = error == ErrorCode::NotLeaderOrFollower && call.version() >= 10;
        if let Some(partition) = partition.ok().filter(|_| has_moved) {
            let (leader_id, leader_epoch) = (partition.leader().unwrap_or(-1), partition.epoch());
            answer.current_leader = new!(LeaderIdAndEpoch { leader_id, leader_epoch });
            leaders.extend(partition.leader());
        }
        answers.push((*key, answer));
    }
    let now = state.now();
    let throttle = state.produce_quota.record(call.client(), call.size(), now);
    if request.acks == 0 && call.error().is_error() {
        return Ok(Outcome::Close);
    }
    call.respond(&new!(ProduceResponse {
        throttle_time_ms: call.throttle_ms(throttle),
        responses: call.topics(&answers, |Key { name, id: topic_id }, partition_responses| {
            new!(TopicProduceResponse { name, topic_id, partition_responses })
        }),
        node_endpoints: call.list(leaders.into_iter().map(|node_id| {
            let endpoint = state.brokers.endpoint(node_id);
            new!(NodeEndpoint { node_id, host: &endpoint.host, port: endpoint.port })
        }))
    }))
}

/// Writes the records for one partition.
fn write(
    state: &mut State,
    call: &Call,
    request: &ProduceRequest,
    key: Key,
    part: &PartitionProduceData,
    wrong: &mut Wrong,
) -> Result<Stored> {
    // In this internal topic, brokers store the offsets of groups.
    ensure(key.name != "__consumer_offsets", ErrorCode::InvalidTopicException)?;
    let topic = state.authorized(Operation::WriteTopic, call.by_id(), key)?;
    topic.partition(part.index)?;
    let (name, config) = (topic.name().to_owned(), topic.config());
    let batch = only_batch(part.records.unwrap_or_default().0, call.version())?;
    if batch.has_producer_id() {
        watch_producer(state, call, &name, part.index, &batch.header())?;
    }
    let partition = state.topics.partition(&name, part.index)?;
    let (leader_epoch, timestamp) = (partition.epoch(), state.clock().timestamp());

    let is_transactional = batch.attributes().is_transactional();
    let has_id = !is_transactional || request.transactional_id.is_some();
    ensure(has_id, ErrorCode::TransactionalIdAuthorizationFailed)?;
    ensure((ALL_REPLICAS..=1).contains(&request.acks), ErrorCode::InvalidRequiredAcks)?;
    ensure(partition.leader() == Some(call.node()), ErrorCode::NotLeaderOrFollower)?;
    let has_replicas = request.acks != ALL_REPLICAS || partition.is_in_sync(config.min_in_sync);
    ensure(has_replicas, ErrorCode::NotEnoughReplicas)?;
    ensure(!is_transactional, ErrorCode::InvalidTxnState)?;
    ensure(!call.is_corrupt(), ErrorCode::CorruptMessage)?;
    let producer_id = batch.header().producer_id;
    let is_mapped = !batch.has_producer_id() || state.accepts_producer_id(producer_id);
    ensure(is_mapped, ErrorCode::InvalidProducerIdMapping)?;
    // Brokers look at the base offset before the size, and at everything else after it.
    ensure(batch.base_offset() == 0, ErrorCode::InvalidRecord)?;
    ensure(batch.bytes().len() <= config.max_message_bytes, ErrorCode::MessageTooLarge)?;

    let options = ValidationOptions::new(call.version(), partition.log().end())
        .with_leader_epoch(leader_epoch)
        .with_unchecked_offsets();
    let bytes = validate(&batch, options)?;
    let batch = RecordBatch::decode(&bytes).expect("was checked");
    let times = config.timestamps(timestamp, state.settings().release);
    // Kafka before 2.4 calls a record without a key corrupt. Produce 7 is left out, since newer services also end there.
    let is_old = !state.apis.accepts(ApiKey::PRODUCE, 7) && call.version() < 7;
    check_topic_rules(&batch, &config, &times, wrong).map_err(|error| match error {
        ErrorCode::InvalidRecord if is_old => ErrorCode::CorruptMessage,
        error => error,
    })?;
    if let Some(known) = partition.producers().check(&batch.header())? {
        let has_time = config.has_append_time || state.apis.names_time_of_duplicates();
        let log_append_time = if has_time { known.max_timestamp } else { NO_TIMESTAMP };
        return Ok(Stored { header: known, log_append_time, leader_epoch });
    }
    let header = state.topics.append(&name, part.index, &batch, timestamp, &state.brokers);
    let log_append_time = if config.has_append_time { timestamp } else { -1 };
    Ok(Stored { header, log_append_time, leader_epoch })
}

/// Complains about the mistakes of an idempotent producer that a broker would not notice.
fn watch_producer(
    state: &mut State,
    call: &Call,
    topic: &str,
    index: i32,
    batch: &BatchHeader,
) -> Result {
    let partition = state.topics.partition(topic, index)?;
    if !partition.producers().knows(batch.producer_id) {
        let newest = partition.log().newest_of_producer(batch);
        // A batch that arrives so late is dropped. No client could find out that it was stored.
        ensure(newest.is_none() || !call.is_abandoned(), ErrorCode::UnknownProducerId)?;
        let (expected, got) = (newest.map_or(0, next_sequence), batch.base_sequence);
        // An isolated broker has missed the batches that its successor has stored.
        if got > expected && !state.brokers.is_outdated() {
            state.complaints.add(
                state.now(),
                call.origin().connection,
                Reason::Gap { expected, got },
            );
        }
    }
    if call.origin().in_flight == REMEMBERED + 1 {
        state.complaints.add(state.now(), call.origin().connection, Reason::TooManyInFlight);
    }
    Ok(())
}

pub(super) fn init_producer_id(state: &mut State, call: &Call) -> Handled {
    let request: InitProducerIdRequest = call.decode()?;
    let is_half = (request.producer_id == -1) != (request.producer_epoch == -1);
    let is_right = !is_half && request.transactional_id != Some("");
    let allowed = state
        .acls
        .check(Operation::IdempotentWrite, CLUSTER)
        .and(ensure(is_right, ErrorCode::InvalidRequest))
        // Transactions have no coordinator here.
        .and(ensure(request.transactional_id.is_none(), ErrorCode::CoordinatorNotAvailable));
    let error_code = call.code_of(&allowed);
    let (producer_id, producer_epoch) = allowed.map_or((-1, -1), |()| (state.next_id() as i64, 0));
    call.respond(&new!(InitProducerIdResponse { error_code, producer_id, producer_epoch }))
}

pub(super) fn describe_producers(state: &mut State, call: &Call) -> Handled {
    let request: DescribeProducersRequest = call.decode()?;
    let answer = |name: &str, partition_index| {
        let key = Key::named(name);
        let partition = ensure(is_valid_name(name), ErrorCode::InvalidTopicException)
            .and_then(|()| {
                state.authorized(Operation::ReadTopic, false, key)?.partition(partition_index)
            })
            .and_then(|own| own.end_on(call.node()).map(|_| own));
        let producers = partition.iter().flat_map(|own| own.producers().iter());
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

/// Returns the only batch of a partition in a Produce request of this version. Brokers make these checks before they look at
/// the partition, and ignore an incomplete batch after the first.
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

/// Returns the batch as the log stores it, or the error with which Kafka refuses it.
fn validate(batch: &RecordBatch, options: ValidationOptions) -> Result<Vec<u8>> {
    let partition = new!(PartitionProduceData { records: Some(Records(batch.bytes())) });
    let mut buffer = vec![0; 4 * batch.bytes().len()];
    loop {
        match partition.validate_into(options, &mut buffer) {
            Ok(stored) => return Ok(stored.bytes().to_vec()),
            Err(BatchRefusal::TooLarge { need }) => buffer.resize(need.max(2 * buffer.len()), 0),
            // Kafka does not catch the exceptions of its decompressors. It also fails in its attempt to correct the offsets in a
            // compressed batch.
            Err(
                BatchRefusal::UnsupportedCompression
                | BatchRefusal::MalformedCompression
                | BatchRefusal::Lz4LinkedBlocks
                | BatchRefusal::ZstdWindow
                | BatchRefusal::Offsets,
            ) => return Err(ErrorCode::UnknownServerError),
            Err(refusal) => return Err(refusal.code()),
        }
    }
}

/// Checks the keys and timestamps of the records. `times` has the allowed ones. Adds the records at fault to `wrong`.
fn check_topic_rules(
    batch: &RecordBatch,
    config: &TopicConfig,
    times: &RangeInclusive<i64>,
    wrong: &mut Wrong,
) -> Result {
    let (mut index, mut has_wrong_time) = (0, false);
    for_each_record(batch, |record| {
        let lacks_key = config.is_compact && record.key.is_none();
        let is_timely = record.timestamp == NO_TIMESTAMP || times.contains(&record.timestamp);
        if lacks_key || !is_timely {
            let message = match lacks_key {
                true => "A record in a compacted topic needs a key, and this one has none",
                false if record.timestamp < *times.start() => {
                    "The timestamp of this record is too far behind the broker's clock"
                }
                false => "The timestamp of this record is too far ahead of the broker's clock",
            };
            wrong.push(new!(BatchIndexAndErrorMessage {
                batch_index: index,
                batch_index_error_message: Some(message)
            }));
            has_wrong_time |= !lacks_key;
        }
        index += 1;
    })
    .expect("was checked");
    ensure(!has_wrong_time, ErrorCode::InvalidTimestamp)?;
    ensure(wrong.is_empty(), ErrorCode::InvalidRecord)
}
