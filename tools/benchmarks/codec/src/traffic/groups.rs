//! The messages of consumer groups.

use super::{Sample, array, offset, topic_id, topic_name};
use crate::samples::{self, text};
use kafka_codec::api::consumer_group_describe::{
    self as describe, ConsumerGroupDescribeResponse, DescribedGroup, Member,
};
use kafka_codec::api::consumer_group_heartbeat::{
    ConsumerGroupHeartbeatResponse, response as heartbeat,
};
use kafka_codec::api::heartbeat::HeartbeatRequest;
use kafka_codec::api::join_group::{JoinGroupRequest, JoinGroupRequestProtocol};
use kafka_codec::api::offset_commit::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use kafka_codec::api::offset_fetch::{
    OffsetFetchResponse, OffsetFetchResponseGroup, OffsetFetchResponsePartitions,
    OffsetFetchResponseTopics,
};

const GROUP: &str = "billing-readers";
/// A member ID of the classic protocol: the client ID and a UUID.
const MEMBER: &str = "consumer-billing-readers-1-3f2b8c1e-7a54-4d09-b6e3-91c0d5a7f248";

/// Returns a member ID of the consumer protocol, which has 22 characters.
fn member_id(member: i32) -> &'static str {
    text(format!("Zk3vQ1xTRb6mYp0LwHs{member:03}"))
}

/// Returns requests for 6 partitions of 2 topics, with empty metadata.
pub fn offset_commit_requests() -> [Sample<OffsetCommitRequest<'static>>; 2] {
    let request = || OffsetCommitRequest {
        group_id: GROUP,
        generation_id_or_member_epoch: 17,
        member_id: MEMBER,
        topics: array(2, |topic| OffsetCommitRequestTopic {
            name: topic_name(topic),
            partitions: array(6, |index| OffsetCommitRequestPartition {
                partition_index: index,
                committed_offset: offset(index),
                committed_leader_epoch: 7,
                committed_metadata: Some(""),
                ..Default::default()
            }),
            ..Default::default()
        }),
        ..Default::default()
    };
    [
        Sample { name: "offset-commit", version: 9, body: request() },
        Sample { name: "offset-commit-v2", version: 2, body: request() },
    ]
}

/// Returns a response with one group's offsets for 12 partitions of 4 topics.
pub fn offset_fetch_responses() -> [Sample<OffsetFetchResponse<'static>>; 1] {
    let topics = array(4, |topic| OffsetFetchResponseTopics {
        name: topic_name(topic),
        partitions: array(12, |index| OffsetFetchResponsePartitions {
            partition_index: index,
            committed_offset: offset(index),
            committed_leader_epoch: 7,
            metadata: Some(""),
            ..Default::default()
        }),
        ..Default::default()
    });
    let groups =
        array(1, |_| OffsetFetchResponseGroup { group_id: GROUP, topics, ..Default::default() });
    let body = OffsetFetchResponse { groups, ..Default::default() };
    [Sample { name: "offset-fetch", version: 9, body }]
}

/// Returns a request that offers two assignors, each with a subscription as bytes.
pub fn join_group_requests() -> [Sample<JoinGroupRequest<'static>>; 1] {
    let subscription = samples::bytes(&samples::subscription(), samples::SUBSCRIPTION);
    let metadata: &[u8] = [&samples::SUBSCRIPTION.to_be_bytes(), &*subscription].concat().leak();
    let protocols = array(2, |index| JoinGroupRequestProtocol {
        name: ["range", "cooperative-sticky"][index as usize],
        metadata,
        ..Default::default()
    });
    let body = JoinGroupRequest { member_id: MEMBER, ..JoinGroupRequest::new(GROUP, protocols) };
    [Sample { name: "join-group-v5", version: 5, body }]
}

/// Returns the request of a member of a classic group, which has no arrays.
pub fn heartbeat_requests() -> [Sample<HeartbeatRequest<'static>>; 1] {
    let body = HeartbeatRequest {
        group_id: GROUP,
        generation_id: 17,
        member_id: MEMBER,
        ..Default::default()
    };
    [Sample { name: "heartbeat", version: 4, body }]
}

/// Returns a response that assigns 4 partitions of 3 topics.
pub fn consumer_heartbeat_responses() -> [Sample<ConsumerGroupHeartbeatResponse<'static>>; 1] {
    let topic_partitions = array(3, |topic| heartbeat::TopicPartitions {
        topic_id: topic_id(topic),
        partitions: array(4, |index| index),
        ..Default::default()
    });
    let body = ConsumerGroupHeartbeatResponse {
        member_id: Some(member_id(0)),
        member_epoch: 17,
        heartbeat_interval_ms: 5_000,
        assignment: Some(heartbeat::Assignment { topic_partitions, ..Default::default() }),
        ..Default::default()
    };
    [Sample { name: "consumer-heartbeat", version: 1, body }]
}

/// Returns a response for a group of 4 members, each with 3 partitions of 2 topics. It is the deepest sample.
pub fn consumer_describe_responses() -> [Sample<ConsumerGroupDescribeResponse<'static>>; 1] {
    let assignment = |member| describe::Assignment {
        topic_partitions: array(2, |topic| describe::TopicPartitions {
            topic_id: topic_id(topic),
            topic_name: topic_name(topic),
            partitions: array(3, |index| 3 * member + index),
            ..Default::default()
        }),
        ..Default::default()
    };
    let members = array(4, |member| Member {
        member_id: member_id(member),
        member_epoch: 17,
        client_id: text(format!("consumer-{GROUP}-{member}")),
        client_host: text(format!("/10.0.4.{}", 20 + member)),
        subscribed_topic_names: array(2, topic_name),
        assignment: assignment(member),
        target_assignment: assignment(member),
        member_type: 1,
        ..Default::default()
    });
    let groups = array(1, |_| DescribedGroup {
        group_id: GROUP,
        group_state: "Stable",
        group_epoch: 17,
        assignment_epoch: 17,
        assignor_name: "uniform",
        members,
        ..Default::default()
    });
    let body = ConsumerGroupDescribeResponse { groups, ..Default::default() };
    [Sample { name: "consumer-describe", version: 1, body }]
}
