//! Topics, offsets and a consumer group of the classic protocol.

use super::topic::{Topic, check, connect_to_coordinator, patiently, wait_until};
use super::{Kafka, environment};
use kafka_codec::api::consumer_group_heartbeat::{
    ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse,
};
use kafka_codec::api::delete_topics::{
    DeleteTopicState, DeleteTopicsRequest, DeleteTopicsResponse,
};
use kafka_codec::api::heartbeat::HeartbeatRequest;
use kafka_codec::api::join_group::{JoinGroupRequest, JoinGroupRequestProtocol, JoinGroupResponse};
use kafka_codec::api::leave_group::{LeaveGroupRequest, LeaveGroupResponse, MemberIdentity};
use kafka_codec::api::offset_commit::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
    OffsetCommitResponse,
};
use kafka_codec::api::offset_fetch::{
    OffsetFetchRequest, OffsetFetchRequestGroup, OffsetFetchRequestTopics, OffsetFetchResponse,
};
use kafka_codec::api::sync_group::{
    SyncGroupRequest, SyncGroupRequestAssignment, SyncGroupResponse,
};
use kafka_codec::define::FieldType;
use kafka_codec::record::Record;
use kafka_codec::{ErrorCode, Uuid};

const TOPIC: &str = "group-topic";
const GROUP: &str = "group";

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn a_group_commits_offsets_of_a_topic() {
    let mut topic = Topic::create(TOPIC, &[1], &[]);
    let values = [&b"one"[..], b"two", b"three"];
    let records = values.map(|value| Record { value: Some(value), ..Default::default() });
    topic.append(&records);
    assert_eq!((topic.start(), topic.end()), (0, 3));
    let topic_id = topic.id;

    let mut kafka = connect_to_coordinator(0, GROUP);
    let (member_id, generation) = join(&mut kafka, join_request(GROUP)).expect("joins");
    sync(&mut kafka, &member_id, generation);
    heartbeat(&mut kafka, GROUP, &member_id, generation).expect("is a member");
    commit(&mut kafka, topic_id, &member_id, generation);
    assert_eq!(committed(&mut kafka, topic_id), (2, Some("read two".to_string())));
    leave(&mut kafka, &member_id);
    let gone = heartbeat(&mut kafka, GROUP, &member_id, generation);
    assert_eq!(gone, Err(ErrorCode::UnknownMemberId.code()));

    delete(&mut kafka, TOPIC);
}

/// Kafka 3 drops all groups without members or offsets whenever a topic is deleted. So it forgets
/// a member that has been given its id, but has not yet joined with it.
#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn a_member_joins_although_a_topic_is_deleted_meanwhile() {
    let mut kafka = connect_to_coordinator(0, "interrupted");
    let request = join_request("interrupted");
    let promised = patiently(|| {
        let response = kafka.call(&request).expect("is answered");
        match ErrorCode::from_code(response.error_code) {
            ErrorCode::MemberIdRequired => Ok(response.member_id.to_string()),
            error => Err(error.code()),
        }
    });
    delete(&mut kafka, &Topic::create("interrupting", &[1], &[]).name);
    // A broker that knows a later topic has acted on the deletion.
    for broker in [1, 2] {
        Topic::create(&format!("after-deletion-{broker}"), &[broker], &[]);
    }
    let request = JoinGroupRequest { member_id: &promised, ..request };
    let (member_id, _) = join(&mut kafka, request).expect("joins");
    let is_forgotten = environment("KAFKA_CODEC_VERSION").starts_with("3.");
    assert_eq!(member_id != promised, is_forgotten);
}

/// This is why the field has a preset.
#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn members_without_a_rebalance_timeout_are_removed_at_once() {
    let group = "no-timeout";
    let mut kafka = connect_to_coordinator(0, group);
    let rebalance_timeout_ms = JoinGroupRequest::DEFAULT.rebalance_timeout_ms;
    let request = JoinGroupRequest { rebalance_timeout_ms, ..join_request(group) };
    let (member_id, generation) = join(&mut kafka, request).expect("joins");
    let gone = Err(ErrorCode::UnknownMemberId.code());
    wait_until(|| heartbeat(&mut kafka, group, &member_id, generation) == gone);
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn consumers_join_with_fields_that_are_not_their_defaults() {
    let group_id = "consumers";
    let mut kafka = connect_to_coordinator(0, group_id);
    let names = ["some-topic"];
    let join = ConsumerGroupHeartbeatRequest {
        group_id,
        member_id: "member",
        rebalance_timeout_ms: 60_000,
        subscribed_topic_names: Some((&names).into()),
        topic_partitions: Some((&[]).into()),
        ..Default::default()
    };
    let default = ConsumerGroupHeartbeatRequest::default();
    let requests = [
        ConsumerGroupHeartbeatRequest { member_id: default.member_id, ..join },
        ConsumerGroupHeartbeatRequest {
            rebalance_timeout_ms: default.rebalance_timeout_ms,
            ..join
        },
        ConsumerGroupHeartbeatRequest {
            subscribed_topic_names: default.subscribed_topic_names,
            ..join
        },
        ConsumerGroupHeartbeatRequest { topic_partitions: default.topic_partitions, ..join },
        join,
    ];
    let codes = requests.map(|request| {
        let response: ConsumerGroupHeartbeatResponse<'_> =
            kafka.call(&request).expect("is answered");
        ErrorCode::from_code(response.error_code)
    });
    if environment("KAFKA_CODEC_VERSION").starts_with("3.") {
        // The protocol is off by default.
        assert_eq!(codes, [ErrorCode::UnsupportedVersion; 5]);
    } else {
        assert_eq!(codes[..4], [ErrorCode::InvalidRequest; 4]);
        assert_eq!(codes[4], ErrorCode::None);
    }
}

/// Returns the request of a new member, with the presets of [`JoinGroupRequest::new`].
pub(super) fn join_request(group_id: &str) -> JoinGroupRequest<'_> {
    const PROTOCOLS: &[JoinGroupRequestProtocol<'_>] =
        &[JoinGroupRequestProtocol { name: "range", metadata: b"any", ..FieldType::DEFAULT }];
    JoinGroupRequest::new(group_id, PROTOCOLS.into())
}

/// Joins a group as its only member, and repeats the request where a consumer would. Returns the
/// member id and the generation, or the coordinator's refusal.
pub(super) fn join(
    kafka: &mut Kafka,
    request: JoinGroupRequest<'_>,
) -> Result<(String, i32), ErrorCode> {
    let mut member_id = request.member_id.to_string();
    patiently(|| {
        let request = JoinGroupRequest { member_id: &member_id, ..request };
        let response: JoinGroupResponse<'_> = kafka.call(&request).expect("is answered");
        member_id = match ErrorCode::from_code(response.error_code) {
            ErrorCode::None => {
                assert_eq!((response.leader, response.members.len()), (response.member_id, 1));
                return Ok(Ok((response.member_id.to_string(), response.generation_id)));
            }
            // The coordinator assigns the id for the next attempt (KIP-394).
            ErrorCode::MemberIdRequired => response.member_id.to_string(),
            // The coordinator has forgotten that id, so the member asks for another.
            ErrorCode::UnknownMemberId => String::new(),
            error if error.is_retriable() => return Err(error.code()),
            error => return Ok(Err(error)),
        };
        // Any retriable error makes `patiently` try again, with the new id.
        Err(ErrorCode::CoordinatorLoadInProgress.code())
    })
}

fn sync(kafka: &mut Kafka, member_id: &str, generation_id: i32) {
    let assignments =
        [SyncGroupRequestAssignment { member_id, assignment: b"all", ..Default::default() }];
    let request = SyncGroupRequest {
        group_id: GROUP,
        generation_id,
        member_id,
        protocol_type: Some("consumer"),
        protocol_name: Some("range"),
        assignments: (&assignments).into(),
        ..Default::default()
    };
    let response: SyncGroupResponse<'_> = kafka.call(&request).expect("is answered");
    assert_eq!((response.error_code, response.assignment), (0, &b"all"[..]));
}

fn heartbeat(
    kafka: &mut Kafka,
    group_id: &str,
    member_id: &str,
    generation_id: i32,
) -> Result<(), i16> {
    let request = HeartbeatRequest { group_id, generation_id, member_id, ..Default::default() };
    check(kafka.call(&request).expect("is answered").error_code)
}

fn commit(kafka: &mut Kafka, topic_id: Uuid, member_id: &str, generation: i32) {
    let partitions = [OffsetCommitRequestPartition {
        committed_offset: 2,
        committed_metadata: Some("read two"),
        ..Default::default()
    }];
    let topics = [OffsetCommitRequestTopic {
        name: TOPIC,
        topic_id,
        partitions: (&partitions).into(),
        ..Default::default()
    }];
    let request = OffsetCommitRequest {
        group_id: GROUP,
        generation_id_or_member_epoch: generation,
        member_id,
        topics: (&topics).into(),
        ..Default::default()
    };
    let response: OffsetCommitResponse<'_> = kafka.call(&request).expect("is answered");
    let partition = response.topics.get(0).and_then(|topic| topic.partitions.get(0));
    assert_eq!(partition.map(|partition| partition.error_code), Some(0));
}

fn committed(kafka: &mut Kafka, topic_id: Uuid) -> (i64, Option<String>) {
    let topics = [OffsetFetchRequestTopics {
        name: TOPIC,
        topic_id,
        partition_indexes: (&[0]).into(),
        ..Default::default()
    }];
    let groups = [OffsetFetchRequestGroup {
        group_id: GROUP,
        topics: Some((&topics).into()),
        ..Default::default()
    }];
    let request = OffsetFetchRequest { groups: (&groups).into(), ..Default::default() };
    let response: OffsetFetchResponse<'_> = kafka.call(&request).expect("is answered");
    let group = response.groups.get(0).expect("is there");
    assert_eq!((group.group_id, group.error_code), (GROUP, 0));
    let partition = group.topics.get(0).and_then(|topic| topic.partitions.get(0));
    let partition = partition.expect("is there");
    assert_eq!(partition.error_code, 0);
    (partition.committed_offset, partition.metadata.map(str::to_string))
}

fn leave(kafka: &mut Kafka, member_id: &str) {
    let members = [MemberIdentity { member_id, ..Default::default() }];
    let request =
        LeaveGroupRequest { group_id: GROUP, members: (&members).into(), ..Default::default() };
    let response: LeaveGroupResponse<'_> = kafka.call(&request).expect("is answered");
    let member = response.members.get(0).map(|member| (member.member_id, member.error_code));
    assert_eq!((response.error_code, member), (0, Some((member_id, 0))));
}

fn delete(kafka: &mut Kafka, name: &str) {
    let topics = [DeleteTopicState { name: Some(name), ..Default::default() }];
    let request =
        DeleteTopicsRequest { topics: (&topics).into(), timeout_ms: 10_000, ..Default::default() };
    let response: DeleteTopicsResponse<'_> = kafka.call(&request).expect("is answered");
    let deleted = response.responses.get(0).map(|topic| (topic.name, topic.error_code));
    assert_eq!(deleted, Some((Some(name), 0)));
}
