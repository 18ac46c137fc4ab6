//! FindCoordinator, OffsetCommit and OffsetFetch.

use super::call::{Call, Handled};
use super::pending::Outcome;
use crate::acls::Operation;
use crate::error::{Result, ensure};
use crate::groups::Committed;
use crate::settings::Release;
use crate::state::State;
use crate::topics::{Key, Topic};
use kafka_codec::ErrorCode;
use kafka_codec::api::find_coordinator::*;
use kafka_codec::api::offset_commit::*;
use kafka_codec::api::offset_fetch::*;

/// The maximum length of the text that is committed with an offset (`offset.metadata.max.bytes`).
const MAX_METADATA: usize = 4_096;

/// Checks if the client may use a group, and has sent its request to the coordinator.
pub(super) fn check_group_access(state: &State, call: &Call, group: &str) -> Result {
    state.acls.check(Operation::UseGroup, group)?;
    ensure(state.brokers.coordinator() == Ok(call.node()), ErrorCode::NotCoordinator)
}

pub(super) fn find_coordinator(state: &mut State, call: &Call) -> Handled {
    const GROUP: i8 = 0;
    const TRANSACTION: i8 = 1;

    let request: FindCoordinatorRequest = call.decode()?;
    let answer = |key| {
        let allowed = match request.key_type {
            GROUP => state.acls.check(Operation::UseGroup, key),
            TRANSACTION => Ok(()),
            _ => Err(ErrorCode::InvalidRequest),
        };
        match allowed.and_then(|()| state.brokers.coordinator()) {
            Ok(node_id) => {
                let endpoint = state.brokers.endpoint(node_id);
                new!(Coordinator { key, node_id, host: &endpoint.host, port: endpoint.port })
            }
            Err(error) => {
                new!(Coordinator { key, node_id: -1, port: -1, error_code: call.code(error) })
            }
        }
    };
    if call.version() < 4 {
        let Coordinator { error_code, node_id, host, port, .. } = answer(request.key);
        return call.respond(&new!(FindCoordinatorResponse { error_code, node_id, host, port }));
    }
    let coordinators = call.list(request.coordinator_keys.iter().map(answer));
    call.respond(&new!(FindCoordinatorResponse { coordinators }))
}

pub(super) fn offset_commit(state: &mut State, call: &Call) -> Handled {
    let request: OffsetCommitRequest = call.decode()?;
    state.acls.check(Operation::UseGroup, request.group_id)?;
    let allowed = check_commit(state, call, &request);
    let mut answers = Vec::new();
    for topic in request.topics {
        let key = Key { name: topic.name, id: topic.topic_id };
        for partition in topic.partitions {
            let partition_index = partition.partition_index;
            let error_code =
                call.code_of(&commit(state, call, request.group_id, key, &partition, allowed));
            let answer = new!(OffsetCommitResponsePartition { partition_index, error_code });
            answers.push((key, answer));
        }
    }
    let topics = call.topics(&answers, |Key { name, id: topic_id }, partitions| {
        new!(OffsetCommitResponseTopic { name, topic_id, partitions })
    });
    call.respond(&new!(OffsetCommitResponse { topics }))
}

/// Commits the offset of one partition. `allowed` is the group's verdict on the sender.
fn commit(
    state: &mut State,
    call: &Call,
    group: &str,
    key: Key,
    partition: &OffsetCommitRequestPartition,
    allowed: Result,
) -> Result {
    let topic = state.authorized(Operation::ReadTopic, call.by_id(), key)?;
    topic.partition(partition.partition_index)?;
    allowed?;
    let metadata = partition.committed_metadata.unwrap_or_default();
    ensure(metadata.len() <= MAX_METADATA, ErrorCode::OffsetMetadataTooLarge)?;
    let committed = Committed {
        offset: partition.committed_offset,
        leader_epoch: partition.committed_leader_epoch,
        metadata: metadata.into(),
    };
    state.groups.commit(group, topic.name().into(), partition.partition_index, committed);
    Ok(())
}

fn check_commit(state: &mut State, call: &Call, request: &OffsetCommitRequest) -> Result {
    // In version 0, offsets were in ZooKeeper.
    ensure(call.version() > 0, ErrorCode::UnsupportedVersion)?;
    check_group_access(state, call, request.group_id)?;
    if state.groups.contains(request.group_id) {
        return state.groups.check_commit(request, call.version(), state.now());
    }
    let is_new = call.version() >= 9 && state.settings().release != Release::V3_9;
    let unknown = if is_new { ErrorCode::GroupIdNotFound } else { ErrorCode::IllegalGeneration };
    ensure(request.generation_id_or_member_epoch < 0, unknown)
}

pub(super) fn offset_fetch(state: &mut State, call: &Call) -> Handled {
    let request: OffsetFetchRequest = call.decode()?;
    if call.version() < 8 {
        let topics = request.topics.map(|topics| {
            call.list(topics.iter().map(|own| {
                let (name, partition_indexes) = (own.name, own.partition_indexes);
                new!(OffsetFetchRequestTopics { name, partition_indexes })
            }))
        });
        let group = new!(OffsetFetchRequestGroup { group_id: request.group_id, topics });
        let found = committed(state, call, &group);
        let error_code = if call.version() >= 2 { call.code_of(&found) } else { 0 };
        let found = found.unwrap_or_default().into_iter().map(|(key, new)| {
            let mut old = new!(OffsetFetchResponsePartition { metadata: new.metadata });
            (old.partition_index, old.error_code) = (new.partition_index, new.error_code);
            old.committed_offset = new.committed_offset;
            old.committed_leader_epoch = new.committed_leader_epoch;
            (key, old)
        });
        let topics = call.topics(&found.collect::<Vec<_>>(), |Key { name, .. }, partitions| {
            new!(OffsetFetchResponseTopic { name, partitions })
        });
        return call.respond(&new!(OffsetFetchResponse { topics, error_code }));
    }
    if state.settings().release == Release::V3_9 && request.groups.is_empty() {
        return Ok(Outcome::Silence);
    }
    let groups = call.list(request.groups.iter().map(|group| {
        let found = committed(state, call, &group);
        let (group_id, error_code) = (group.group_id, call.code_of(&found));
        let topics =
            call.topics(&found.unwrap_or_default(), |Key { name, id: topic_id }, partitions| {
                new!(OffsetFetchResponseTopics { name, topic_id, partitions })
            });
        new!(OffsetFetchResponseGroup { group_id, topics, error_code })
    }));
    call.respond(&new!(OffsetFetchResponse { groups }))
}

/// Returns the committed offsets that a client asks for, by topic.
fn committed<'a>(
    state: &'a State,
    call: &Call,
    asked: &OffsetFetchRequestGroup<'a>,
) -> Result<Vec<(Key<'a>, OffsetFetchResponsePartitions<'a>)>> {
    check_group_access(state, call, asked.group_id)?;
    let group = asked.group_id;
    if let Some(member) = asked.member_id {
        state.groups.check_member(group, member, asked.member_epoch)?;
    }
    let answer = |partition_index, error_code, committed: Option<&'a Committed>| {
        new!(OffsetFetchResponsePartitions {
            partition_index,
            committed_offset: committed.map_or(-1, |own| own.offset),
            committed_leader_epoch: committed.map_or(-1, |own| own.leader_epoch),
            metadata: Some(committed.map_or("", |own| &own.metadata)),
            error_code
        })
    };
    let mut answers = Vec::new();
    if asked.topics.is_none() {
        let topics = state.groups.offsets(group).into_iter().flatten();
        for (name, offsets) in topics.filter(|(name, _)| state.acls.check_describe(name).is_ok()) {
            let key = state.topics.get(name)?.key();
            answers.extend(offsets.iter().map(|(index, own)| (key, answer(*index, 0, Some(own)))));
        }
    }
    for asked in asked.topics.unwrap_or_default() {
        let key = Key { name: asked.name, id: asked.topic_id };
        let topic = state.topics.find(call.by_id(), key);
        let name = topic.map_or(key.name, Topic::name);
        let error_code = match call.version() {
            // These offsets were in ZooKeeper.
            0 => ErrorCode::UnsupportedVersion.code(),
            _ if call.by_id() && topic.is_err() => call.code_of(&topic),
            _ => call.code_of(&state.acls.check_describe(name)),
        };
        answers.extend(asked.partition_indexes.iter().map(|index| {
            let committed = state.groups.committed(group, name, index);
            (key, answer(index, error_code, committed.filter(|_| error_code == 0)))
        }));
    }
    Ok(answers)
}
