//! Topics, offsets and a consumer group of the classic protocol.

use super::topic::{Topic, check, connect_to_coordinator, patiently};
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
    let (member_id, generation) = join(&mut kafka, GROUP, 10_000);
    sync(&mut kafka, &member_id, generation);
    heartbeat(&mut kafka, GROUP, &member_id, generation).expect("is a member");
    commit(&mut kafka, topic_id, &member_id, generation);
    assert_eq!(committed(&mut kafka, topic_id), (2, Some("read two".to_string())));
    leave(&mut kafka, &member_id);
    let gone = heartbeat(&mut kafka, GROUP, &member_id, generation);
    assert_eq!(gone, Err(ErrorCode::UnknownMemberId.code()));

    delete(&mut kafka);
}

/// This is why the field has a preset.
#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
#[should_panic = "UNKNOWN_MEMBER_ID (25)"]
fn members_without_a_rebalance_timeout_are_removed_at_once() {
    let group = "no-timeout";
    let mut kafka = connect_to_coordinator(0, group);
    let default =
        <JoinGroupRequest<'_> as kafka_codec::define::FieldType<'_>>::DEFAULT.rebalance_timeout_ms;
    let (member_id, generation) = join(&mut kafka, group, default);
    let still_there = ErrorCode::RequestTimedOut.code();
    patiently(|| {
        heartbeat(&mut kafka, group, &member_id, generation).and(Err::<(), _>(still_there))
    });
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

fn join(kafka: &mut Kafka, group_id: &str, rebalance_timeout_ms: i32) -> (String, i32) {
    let protocols =
        [JoinGroupRequestProtocol { name: "range", metadata: b"any", ..Default::default() }];
    let mut member_id = String::new();
    patiently(|| {
        let request = JoinGroupRequest {
            group_id,
            session_timeout_ms: 10_000,
            rebalance_timeout_ms,
            member_id: &member_id,
            protocol_type: "consumer",
            protocols: (&protocols).into(),
            ..Default::default()
        };
        let response: JoinGroupResponse<'_> = kafka.call(&request).expect("is answered");
        let (code, generation) = (response.error_code, response.generation_id);
        let (leader, given) = (response.leader.to_string(), response.member_id.to_string());
        if code == ErrorCode::MemberIdRequired.code() {
            // Joins again with the assigned member id (KIP-394).
            member_id = given;
            return Err(ErrorCode::CoordinatorLoadInProgress.code());
        }
        check(code)?;
        assert_eq!((&leader, response.members.len()), (&given, 1));
        Ok((given, generation))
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

fn delete(kafka: &mut Kafka) {
    let topics = [DeleteTopicState { name: Some(TOPIC), ..Default::default() }];
    let request =
        DeleteTopicsRequest { topics: (&topics).into(), timeout_ms: 10_000, ..Default::default() };
    let response: DeleteTopicsResponse<'_> = kafka.call(&request).expect("is answered");
    let deleted = response.responses.get(0).map(|topic| (topic.name, topic.error_code));
    assert_eq!(deleted, Some((Some(TOPIC), 0)));
}
