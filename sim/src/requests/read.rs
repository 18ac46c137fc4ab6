//! Fetch with its sessions, and ListOffsets.

use super::call::{Call, Handled};
use super::pending::{Outcome, Wait};
use crate::acls::Operation;
use crate::error::{Result, ensure};
use crate::fetch_sessions::Wanted;
use crate::settings::Release;
use crate::state::State;
use crate::time::millis;
use crate::topics::Key;
use kafka_codec::ErrorCode;
use kafka_codec::Records;
use kafka_codec::api::fetch::*;
use kafka_codec::api::list_offsets::*;
use std::collections::BTreeSet;

/// The replica id of clients that also read records above the high watermark.
const DEBUGGER: i32 = -2;

pub(super) fn fetch(state: &mut State, call: &Call) -> Handled {
    let mut request: FetchRequest = call.decode()?;
    if let Ok(burst) = i32::try_from(state.fetch_quota.burst()) {
        request.max_bytes = request.max_bytes.min(burst);
        request.min_bytes = request.min_bytes.min(request.max_bytes);
    }
    ensure((0..=1).contains(&request.isolation_level), ErrorCode::UnknownServerError)?;
    let (session, is_over) = match call.waited() {
        Wait::Records { session_id, partitions } => (Ok((session_id, partitions)), call.is_over()),
        _ => (state.sessions.enter(call.node(), call.by_id(), &request), request.max_wait_ms <= 0),
    };
    let error_code = call.code_of(&session);
    let Ok((session_id, all_wanted)) = session else {
        return call.respond(&new!(FetchResponse { error_code }));
    };
    let (mut answers, mut size) = (Vec::new(), 0);
    for wanted in &all_wanted {
        let read = read(state, call, &request, wanted, size);
        let mut answer = read.unwrap_or_else(|error| {
            new!(PartitionData { error_code: call.code(error), high_watermark: -1 })
        });
        // Clients of all versions get empty records instead of null.
        let records = answer.records.unwrap_or_default();
        (answer.partition_index, answer.records) = (wanted.part.partition, Some(records));
        size += records.0.len();
        // A request that continues a session gets only partitions with news.
        let has_news = !records.0.is_empty()
            || answer.error_code != 0
            || answer.diverging_epoch != EpochEndOffset::default();
        if has_news || request.session_epoch <= 0 {
            answers.push((wanted.key(), answer));
        }
    }
    let diverges = answers.iter().any(|(_, own)| own.diverging_epoch.end_offset >= 0);
    let is_enough = diverges || size as i64 >= request.min_bytes.into() || call.error().is_error();
    if !is_over && !is_enough && !all_wanted.is_empty() {
        let until = state.now() + millis(request.max_wait_ms);
        return Ok(Outcome::Wait(Wait::Records { session_id, partitions: all_wanted }, until));
    }
    let leaders = answers.iter().map(|(_, answer)| answer.current_leader.leader_id);
    let leaders = leaders.filter(|node| *node != -1 && *node != call.node());
    let node_endpoints = leaders.collect::<BTreeSet<_>>().into_iter().map(|node_id| {
        let endpoint = state.brokers.endpoint(node_id);
        new!(NodeEndpoint { node_id, host: &endpoint.host, port: endpoint.port })
    });
    let response = new!(FetchResponse {
        session_id,
        responses: call.topics(&answers, |Key { name: topic, id: topic_id }, partitions| {
            new!(FetchableTopicResponse { topic, topic_id, partitions })
        }),
        node_endpoints: call.list(node_endpoints)
    });
    let outcome = call.respond(&response)?;
    let (len, now) = (call.frame().response_len(&response).expect("is valid"), state.now());
    let throttle_time_ms = call.throttle_ms(state.fetch_quota.try_record(call.client(), len, now));
    if throttle_time_ms == 0 {
        return Ok(outcome);
    }
    // A throttled request can continue a session, but it does not begin one.
    let session_id = if request.session_epoch > 0 { session_id } else { 0 };
    call.respond(&new!(FetchResponse { throttle_time_ms, session_id }))
}

/// Reads records of a partition for a response that already contains `size` bytes of others.
fn read<'a>(
    state: &'a State,
    call: &'a Call,
    request: &FetchRequest,
    wanted: &Wanted,
    size: usize,
) -> Result<PartitionData<'a>> {
    let partition = state
        .authorized(Operation::ReadTopic, call.by_id(), wanted.key())?
        .partition(wanted.part.partition)?;
    // Simulated followers copy without requests, so the client only pretends to be one.
    let is_follower = request.replica_id >= 0 || request.replica_state.replica_id >= 0;
    // Since version 11, consumers may read from followers (KIP-392).
    let only_leader =
        call.version() < 11 || state.apis.followers_need_rack_id() && request.rack_id.is_empty();
    let checked = partition.check_epoch(call.node(), wanted.part.current_leader_epoch, only_leader);
    let checked = checked.and(ensure(!is_follower, ErrorCode::NotLeaderOrFollower));
    if let Err(error) = checked
        && error != ErrorCode::UnknownLeaderEpoch
        && call.version() >= 16
    {
        let (leader_id, leader_epoch) = (partition.leader().unwrap_or(-1), partition.epoch());
        return Ok(new!(PartitionData {
            error_code: call.code(error),
            high_watermark: -1,
            current_leader: new!(LeaderIdAndEpoch { leader_id, leader_epoch })
        }));
    }
    checked?;
    let log_end = partition.end_on(call.node())?;
    let log = partition.log();
    let high_watermark = partition.high_watermark().min(log_end);
    let FetchPartition { fetch_offset, last_fetched_epoch, .. } = wanted.part;
    let empty = new!(PartitionData {
        high_watermark,
        last_stable_offset: state.apis.last_stable_offset(high_watermark),
        log_start_offset: log.start()
    });
    ensure(fetch_offset >= log.start(), ErrorCode::OffsetOutOfRange)?;
    if last_fetched_epoch >= 0 && !state.apis.ignores_last_fetched_epoch() {
        let end = partition
            .epochs()
            .end_of(last_fetched_epoch, log_end)
            .ok_or(ErrorCode::OffsetOutOfRange)?;
        // If the client has read more of an epoch than the log has, the log was truncated since then.
        if end.epoch < last_fetched_epoch || end.offset < fetch_offset {
            let diverging_epoch = new!(EpochEndOffset { epoch: end.epoch, end_offset: end.offset });
            return Ok(PartitionData { diverging_epoch, ..empty });
        }
    }
    ensure(fetch_offset <= log_end, ErrorCode::OffsetOutOfRange)?;
    ensure(wanted.part.partition_max_bytes >= 0, ErrorCode::UnknownServerError)?;
    let end = if request.replica_id == DEBUGGER { log_end } else { high_watermark };
    let max = (request.max_bytes.max(0) as usize).saturating_sub(size);
    let max = max.min(wanted.part.partition_max_bytes as usize);
    let mut records = log.read(wanted.part.fetch_offset, end, max, size == 0);
    if call.is_corrupt() {
        records = call.corrupt(records);
    }
    Ok(PartitionData { records: Some(Records(records)), ..empty })
}

pub(super) fn list_offsets(state: &mut State, call: &Call) -> Handled {
    let request: ListOffsetsRequest = call.decode()?;
    let mut answers = Vec::new();
    for topic in request.topics {
        let key = Key::named(topic.name);
        for asked in topic.partitions {
            let partition_index = asked.partition_index;
            let indexes = topic.partitions.iter().map(|other| other.partition_index);
            let count = indexes.filter(|index| *index == partition_index).count();
            let found = ensure(count == 1 || call.version() == 0, ErrorCode::InvalidRequest)
                .and_then(|()| find_offset(state, call, request.replica_id, key, &asked));
            let (offset, timestamp, leader_epoch) = found.unwrap_or((-1, -1, -1));
            let error_code = call.code_of(&found);
            let mut answer = new!(ListOffsetsPartitionResponse { partition_index, error_code });
            if call.version() == 0 {
                // In version 0, brokers find no offsets by the timestamps of records.
                answer.old_style_offsets = call.list((asked.timestamp < 0).then_some(offset));
            } else {
                (answer.timestamp, answer.offset) = (timestamp, offset);
            }
            if call.version() >= 4 {
                answer.leader_epoch = leader_epoch;
            }
            // If a request names a partition twice, Kafka 4.4 answers with only one error.
            if state.settings().release == Release::V3_9 || !answers.contains(&(key, answer)) {
                answers.push((key, answer));
            }
        }
    }
    let topics = call.topics(&answers, |Key { name, .. }, partitions| {
        new!(ListOffsetsTopicResponse { name, partitions })
    });
    call.respond(&new!(ListOffsetsResponse { topics }))
}

/// Returns the offset, timestamp and leader epoch that a client asks for.
fn find_offset(
    state: &State,
    call: &Call,
    replica_id: i32,
    key: Key,
    asked: &ListOffsetsPartition,
) -> Result<(i64, i64, i32)> {
    // The versions that introduced the special times.
    let first_version = match asked.timestamp {
        -2.. => 0,
        -5..=-3 => 4 - asked.timestamp,
        -6 => 11,
        _ => i64::MAX,
    };
    ensure(i64::from(call.version()) >= first_version, ErrorCode::UnsupportedVersion)?;
    state.acls.check_describe(key.name)?;
    let replica_id = if state.apis.ignores_replica_id() { -1 } else { replica_id };
    let partition = state.topics.partition(key.name, asked.partition_index)?;
    partition.check_epoch(call.node(), asked.current_leader_epoch, replica_id != DEBUGGER)?;
    let log_end = partition.end_on(call.node())?;
    let log = partition.log();
    let end = if replica_id == -1 { partition.high_watermark() } else { log_end };
    let timestamp = match asked.timestamp {
        -1 => return Ok((end, -1, partition.epoch())),
        -2 | -4 if end == 0 => return Ok((end, -1, partition.epoch())),
        -2 | -4 => return Ok((log.start(), -1, partition.epochs().at(log.start()))),
        -3 => log.records(0, log.end()).iter().map(|record| record.timestamp).max(),
        ..-3 => None,
        timestamp => Some(timestamp),
    };
    let is_wanted = |own: i64| timestamp.is_some_and(|timestamp| own >= timestamp);
    match log.records(0, log.end()).into_iter().find(|record| is_wanted(record.timestamp)) {
        Some(own) if own.offset < end => Ok((own.offset, own.timestamp, own.leader_epoch)),
        _ => Ok((-1, -1, -1)),
    }
}
