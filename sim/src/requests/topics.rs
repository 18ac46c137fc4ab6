//! Metadata and CreateTopics.

use super::call::{Call, Handled};
use crate::acls::Operation;
use crate::error::{Result, ensure};
use crate::state::State;
use crate::topics::{Key, Partition, Topic, is_valid_name};
use kafka_codec::api::create_topics::*;
use kafka_codec::api::metadata::*;
use kafka_codec::{ErrorCode, Uuid};

// Authorized operations, as sets of bits (KIP-430).
const READ: i32 = 1 << 3;
const WRITE: i32 = 1 << 4;
const TOPIC_OPERATIONS: i32 = 3_576;
const CLUSTER_OPERATIONS: i32 = 8_096;
const NOT_REQUESTED: i32 = i32::MIN;

pub(super) fn metadata(state: &mut State, call: &Call) -> Handled {
    let request: MetadataRequest = call.decode()?;
    let asked = request.topics.unwrap_or_default();
    let by_id = asked.iter().any(|topic| topic.topic_id != Uuid::default());
    let has_names = asked.iter().all(|topic| topic.name.is_some());
    ensure(call.version() >= 12 || (has_names && !by_id), ErrorCode::InvalidRequest)?;
    ensure(by_id || has_names, ErrorCode::UnknownServerError)?;
    let mut found: Vec<(Key, Result<&Topic>)> = Vec::new();
    if request.topics.is_none() || (call.version() == 0 && asked.is_empty()) {
        let visible =
            state.topics.iter().filter(|own| state.acls.check_describe(own.name()).is_ok());
        found.extend(visible.map(|topic| (topic.key(), Ok(topic))));
    }
    // If one topic has an id, brokers ignore those without.
    for topic in asked.iter().filter(|topic| !by_id || topic.topic_id != Uuid::default()) {
        let key = Key { name: topic.name.unwrap_or_default(), id: topic.topic_id };
        let is_valid = by_id || is_valid_name(key.name);
        let topic = ensure(is_valid, ErrorCode::InvalidTopicException)
            .and_then(|()| state.topics.find(by_id, key));
        let topic = state.acls.check_describe(topic.map_or(key.name, Topic::name)).and(topic);
        if found.iter().all(|(other, _)| *other != key) {
            found.push((key, topic));
        }
    }
    let brokers = call.list(
        state.brokers.nodes().filter(|node| state.brokers.is_listed(*node)).map(|node_id| {
            let endpoint = state.brokers.endpoint(node_id);
            new!(MetadataResponseBroker { node_id, host: &endpoint.host, port: endpoint.port })
        }),
    );
    let topics = call
        .list(found.iter().map(|(key, topic)| describe_topic(state, call, &request, *key, *topic)));
    let cluster_id = [state.apis.cluster_id_prefix(), state.cluster_id()].concat();
    let answer = call.respond(&new!(MetadataResponse {
        brokers,
        cluster_id: Some(&cluster_id),
        controller_id: brokers.get(0).map_or(-1, |broker| broker.node_id),
        topics,
        cluster_authorized_operations: if request.include_cluster_authorized_operations {
            CLUSTER_OPERATIONS
        } else {
            NOT_REQUESTED
        }
    }));
    // Like a broker, this creates topics after the answer, and reports no errors.
    let creates = state.settings().creates_topics && request.allow_auto_topic_creation && !by_id;
    for name in asked.iter().filter_map(|topic| topic.name).filter(|_| creates) {
        let _ = state
            .acls
            .check_describe(name)
            .and_then(|()| state.create_topic(&CreatableTopic::new(name)));
    }
    answer
}

fn describe_topic<'a>(
    state: &State,
    call: &'a Call,
    request: &MetadataRequest,
    key: Key<'a>,
    topic: Result<&'a Topic>,
) -> MetadataResponseTopic<'a> {
    let has_name = topic.is_ok() || key.id == Uuid::default();
    let key = topic.map_or(key, Topic::key);
    let denied = |operation, bit| state.acls.check(operation, key.name).map_or(bit, |()| 0);
    let operations = if request.include_topic_authorized_operations && has_name {
        TOPIC_OPERATIONS
            & !denied(Operation::ReadTopic, READ)
            & !denied(Operation::WriteTopic, WRITE)
    } else {
        NOT_REQUESTED
    };
    let partitions = topic.map(Topic::partitions).unwrap_or_default().iter().zip(0..);
    new!(MetadataResponseTopic {
        error_code: call.code_of(&topic),
        name: has_name.then_some(key.name),
        topic_id: key.id,
        partitions: call
            .list(partitions.map(|(own, index)| describe_partition(state, call, own, index))),
        topic_authorized_operations: operations
    })
}

fn describe_partition<'a>(
    state: &State,
    call: &'a Call,
    partition: &Partition,
    partition_index: i32,
) -> MetadataResponsePartition<'a> {
    let leader = partition.leader().ok_or(ErrorCode::LeaderNotAvailable);
    new!(MetadataResponsePartition {
        error_code: call.code_of(&leader),
        partition_index,
        leader_id: leader.unwrap_or(-1),
        leader_epoch: partition.epoch(),
        replica_nodes: call.list(partition.nodes()),
        isr_nodes: call.list(partition.in_sync_nodes()),
        offline_replicas: call
            .list(partition.nodes().filter(|node| !state.brokers.is_listed(*node)))
    })
}

pub(super) fn create_topics(state: &mut State, call: &Call) -> Handled {
    let request: CreateTopicsRequest = call.decode()?;
    ensure(request.timeout_ms > 0, ErrorCode::RequestTimedOut)?;
    let mut results: Vec<CreatableTopicResult> = Vec::new();
    for topic in request.topics {
        let name = topic.name;
        let is_twice = request.topics.iter().filter(|other| other.name == name).count() > 1;
        if !is_twice || results.iter().all(|result| result.name != name) {
            let created = ensure(!is_twice, ErrorCode::InvalidRequest)
                .and_then(|()| create(state, &topic, request.validate_only));
            let error_code = call.code_of(&created);
            results.push(created.unwrap_or(new!(CreatableTopicResult { name, error_code })));
        }
    }
    call.respond(&new!(CreateTopicsResponse { topics: call.list(results) }))
}

/// Creates a topic, or only checks if that is possible.
fn create<'a>(
    state: &mut State,
    request: &CreatableTopic<'a>,
    validate_only: bool,
) -> Result<CreatableTopicResult<'a>> {
    let topic = state.prepare_topic(request)?;
    let result = new!(CreatableTopicResult {
        name: request.name,
        topic_id: topic.id(),
        num_partitions: topic.partitions().len() as i32,
        replication_factor: topic.partition(0)?.nodes().count() as i16
    });
    if !validate_only {
        state.topics.insert(topic);
    }
    Ok(result)
}
