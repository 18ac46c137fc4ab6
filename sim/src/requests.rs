//! The handlers of all requests.

mod apis;
mod call;
mod epochs;
mod groups;
mod offsets;
mod pending;
mod produce;
mod read;
mod sasl;
mod topics;

pub(crate) use pending::{Origin, Outcome, Pending};

use crate::complaints::{Attempt, Reason, Target};
use crate::faults::Effect;
use crate::state::State;
use call::{Call, Handled, encode};
use kafka_codec::api::describe_producers::DescribeProducersRequest;
use kafka_codec::api::fetch::FetchRequest;
use kafka_codec::api::list_offsets::ListOffsetsRequest;
use kafka_codec::api::metadata::MetadataRequest;
use kafka_codec::api::offset_commit::OffsetCommitRequest;
use kafka_codec::api::offset_for_leader_epoch::OffsetForLeaderEpochRequest;
use kafka_codec::api::produce::ProduceRequest;
use kafka_codec::frame::RequestIds;
use kafka_codec::{ApiKey, Uuid};

/// Processes a request, also if it was processed before and has waited since.
/// `is_abandoned` is `true` if the response cannot reach the client.
pub(crate) fn process(state: &mut State, pending: &mut Pending, is_abandoned: bool) -> Outcome {
    let Ok(ids) = RequestIds::of(pending.frame()) else { return Outcome::Close };
    let (api, origin, effect) = (ids.api_key, pending.origin(), pending.effect());
    if !pending.has_started() && !state.apis.accepts(api, ids.api_version) {
        return apis::refuse_version(state, origin.connection, ids);
    }
    let Ok(call) = Call::new(pending, state.now(), is_abandoned) else {
        return refuse_malformed(state, origin, api);
    };
    let handled = match (sasl::stop(state, &call, api), effect) {
        (Some(outcome), _) => Ok(outcome),
        (None, Some(Effect::Refuse(error))) => Err(error),
        _ => state.as_seen_by(origin.node, |state| dispatch(state, &call, api)),
    };
    if call.is_malformed() {
        return refuse_malformed(state, origin, api);
    }
    let outcome = handled.unwrap_or_else(|error| {
        call.code(error);
        encode(|buffer| Ok(call.frame().refuse(error, buffer)?.len())).unwrap_or(Outcome::Close)
    });
    if matches!(outcome, Outcome::Answer(_)) && !origin.is_pipelined {
        let attempt = || Attempt::Request {
            client_id: call.client().id.into(),
            api,
            target: last_partition(&call, api),
        };
        state.complaints.note_result(state.now(), origin.connection, call.error(), attempt);
    }
    let throttle = call.throttle();
    pending.set_throttle(throttle);
    outcome
}

/// Returns `true` if a request of this API can bring about what another request waits for.
pub(crate) const fn can_end_waits(api: ApiKey) -> bool {
    matches!(api, ApiKey::PRODUCE | ApiKey::JOIN_GROUP | ApiKey::SYNC_GROUP | ApiKey::LEAVE_GROUP)
}

fn dispatch(state: &mut State, call: &Call, api: ApiKey) -> Handled {
    match api {
        ApiKey::PRODUCE => produce::produce(state, call),
        ApiKey::FETCH => read::fetch(state, call),
        ApiKey::LIST_OFFSETS => read::list_offsets(state, call),
        ApiKey::METADATA => topics::metadata(state, call),
        ApiKey::OFFSET_COMMIT => offsets::offset_commit(state, call),
        ApiKey::OFFSET_FETCH => offsets::offset_fetch(state, call),
        ApiKey::FIND_COORDINATOR => offsets::find_coordinator(state, call),
        ApiKey::JOIN_GROUP => groups::join_group(state, call),
        ApiKey::HEARTBEAT => groups::heartbeat(state, call),
        ApiKey::LEAVE_GROUP => groups::leave_group(state, call),
        ApiKey::SYNC_GROUP => groups::sync_group(state, call),
        ApiKey::SASL_HANDSHAKE => sasl::sasl_handshake(state, call),
        ApiKey::API_VERSIONS => apis::api_versions(state, call),
        ApiKey::CREATE_TOPICS => topics::create_topics(state, call),
        ApiKey::INIT_PRODUCER_ID => produce::init_producer_id(state, call),
        ApiKey::OFFSET_FOR_LEADER_EPOCH => epochs::offset_for_leader_epoch(state, call),
        ApiKey::SASL_AUTHENTICATE => sasl::sasl_authenticate(state, call),
        ApiKey::DESCRIBE_PRODUCERS => produce::describe_producers(state, call),
        ApiKey::CONSUMER_GROUP_HEARTBEAT => groups::consumer_group_heartbeat(state, call),
        _ => unreachable!("every listed API has a handler"),
    }
}

fn refuse_malformed(state: &mut State, origin: Origin, api: ApiKey) -> Outcome {
    state.complaints.add(state.now(), origin.connection, Reason::Malformed(api));
    Outcome::Close
}

/// Returns the last partition in a request that clients repeat for each partition, or for each topic.
fn last_partition(call: &Call, api: ApiKey) -> Option<Target> {
    let (topic, topic_id, partition) = match api {
        ApiKey::PRODUCE => {
            let topic = call.frame().decode::<ProduceRequest>().ok()?.topic_data.iter().last()?;
            (topic.name, topic.topic_id, topic.partition_data.iter().last()?.index)
        }
        ApiKey::FETCH => {
            let topic = call.frame().decode::<FetchRequest>().ok()?.topics.iter().last()?;
            (topic.topic, topic.topic_id, topic.partitions.iter().last()?.partition)
        }
        ApiKey::LIST_OFFSETS => {
            let topic = call.frame().decode::<ListOffsetsRequest>().ok()?.topics.iter().last()?;
            (topic.name, Uuid::default(), topic.partitions.iter().last()?.partition_index)
        }
        ApiKey::OFFSET_FOR_LEADER_EPOCH => {
            let topic =
                call.frame().decode::<OffsetForLeaderEpochRequest>().ok()?.topics.iter().last()?;
            (topic.topic, Uuid::default(), topic.partitions.iter().last()?.partition)
        }
        ApiKey::DESCRIBE_PRODUCERS => {
            let topic =
                call.frame().decode::<DescribeProducersRequest>().ok()?.topics.iter().last()?;
            (topic.name, Uuid::default(), topic.partition_indexes.iter().last()?)
        }
        ApiKey::OFFSET_COMMIT => {
            let topic = call.frame().decode::<OffsetCommitRequest>().ok()?.topics.iter().last()?;
            (topic.name, topic.topic_id, topic.partitions.iter().last()?.partition_index)
        }
        ApiKey::METADATA => {
            let topic = call.frame().decode::<MetadataRequest>().ok()?.topics?.iter().last()?;
            (topic.name.unwrap_or_default(), topic.topic_id, -1)
        }
        _ => return None,
    };
    Some(Target { topic: topic.into(), topic_id, partition })
}
