//! The messages with which clients and replicas write and read partitions.

use super::{Sample, array, offset, topic_id, topic_name};
use crate::samples::batch;
use kafka_codec::api::fetch::{
    AbortedTransaction, FetchPartition, FetchRequest, FetchResponse, FetchTopic,
    FetchableTopicResponse, PartitionData, ReplicaState,
};
use kafka_codec::api::list_offsets::{
    ListOffsetsPartitionResponse, ListOffsetsResponse, ListOffsetsTopicResponse,
};
use kafka_codec::api::produce::{
    LeaderIdAndEpoch, NodeEndpoint, PartitionProduceData, PartitionProduceResponse, ProduceRequest,
    ProduceResponse, TopicProduceData, TopicProduceResponse,
};
use kafka_codec::{ErrorCode, Records, TaggedField, TaggedFields, Uuid};

/// Returns a batch of 1 to 7 records, or 170 to 830 bytes. Its compact length takes two bytes.
fn records(partition: i32) -> Records<'static> {
    Records(batch(offset(partition), 1 + 2 * (partition as usize % 4), 100))
}

/// Returns requests with a batch for each of 4 partitions of 3 topics.
pub fn produce_requests() -> [Sample<ProduceRequest<'static>>; 2] {
    let topics = array(3, |topic| TopicProduceData {
        name: topic_name(topic),
        partition_data: array(4, |index| PartitionProduceData {
            index,
            records: Some(records(index)),
            ..Default::default()
        }),
        ..Default::default()
    });
    [("produce-many", 11), ("produce-many-v7", 7)].map(|(name, version)| Sample {
        name,
        version,
        body: ProduceRequest::new(topics),
    })
}

/// Returns a response for 4 partitions of 3 topics. One partition has moved, so tags name its new leader.
pub fn produce_responses() -> [Sample<ProduceResponse<'static>>; 1] {
    let stored = |index| PartitionProduceResponse {
        index,
        base_offset: offset(index),
        log_start_offset: 0,
        ..Default::default()
    };
    let moved = |index| PartitionProduceResponse {
        index,
        error_code: ErrorCode::NotLeaderOrFollower.code(),
        base_offset: -1,
        current_leader: LeaderIdAndEpoch { leader_id: 2, leader_epoch: 8, ..Default::default() },
        ..Default::default()
    };
    let body = ProduceResponse {
        responses: array(3, |topic| TopicProduceResponse {
            name: topic_name(topic),
            partition_responses: array(4, |index| {
                if (topic, index) == (1, 2) { moved(index) } else { stored(index) }
            }),
            ..Default::default()
        }),
        node_endpoints: array(1, |_| NodeEndpoint {
            node_id: 2,
            host: "broker-2.kafka.internal",
            port: 9092,
            ..Default::default()
        }),
        ..Default::default()
    };
    [Sample { name: "produce-response", version: 11, body }]
}

/// Returns requests for 4 partitions of 3 topics: that of a consumer, and that of a replica, with a tag in each partition.
pub fn fetch_requests() -> [Sample<FetchRequest<'static>>; 2] {
    let request = |replica_directory_id| {
        let topics = array(3, |topic| FetchTopic {
            topic: topic_name(topic),
            topic_id: topic_id(topic),
            partitions: array(4, |partition| FetchPartition {
                current_leader_epoch: 7,
                replica_directory_id,
                ..FetchPartition::new(partition, offset(partition))
            }),
            ..Default::default()
        });
        FetchRequest::new(topics, 50 << 20)
    };
    let replica = FetchRequest {
        cluster_id: Some("q1Sh-9_ISia_zwGINzRvyQ"),
        replica_state: ReplicaState { replica_id: 2, replica_epoch: 31, ..Default::default() },
        ..request(Uuid([7; 16]))
    };
    [
        Sample { name: "fetch-request", version: 16, body: request(Uuid([0; 16])) },
        Sample { name: "fetch-request-tags", version: 17, body: replica },
    ]
}

/// Returns responses for 4 partitions of 3 topics, of which 10 have a batch, and the response of an idle session.
pub fn fetch_responses() -> [Sample<FetchResponse<'static>>; 3] {
    let partition = |topic, index| PartitionData {
        partition_index: index,
        high_watermark: offset(index) + 7,
        last_stable_offset: offset(index) + 7,
        log_start_offset: 0,
        aborted_transactions: Some(array(i32::from((topic, index) == (0, 1)), |_| {
            AbortedTransaction {
                producer_id: 4_001,
                first_offset: offset(index),
                ..Default::default()
            }
        })),
        records: Some(if topic == 2 && index < 2 { Records(&[]) } else { records(index) }),
        ..Default::default()
    };
    let response = |topics| FetchResponse {
        session_id: 1_804_289_383,
        responses: array(topics, |topic| FetchableTopicResponse {
            topic: topic_name(topic),
            topic_id: topic_id(topic),
            partitions: array(4, |index| partition(topic, index)),
            ..Default::default()
        }),
        ..Default::default()
    };
    [
        Sample { name: "fetch-many", version: 16, body: response(3) },
        Sample { name: "fetch-many-v11", version: 11, body: response(3) },
        Sample { name: "fetch-idle", version: 16, body: response(0) },
    ]
}

/// Returns responses for 6 partitions of 2 topics. In the second, each partition has a tag that no codec knows.
pub fn list_offsets_responses() -> [Sample<ListOffsetsResponse<'static>>; 2] {
    let response = |unknown_tagged_fields| ListOffsetsResponse {
        topics: array(2, |topic| ListOffsetsTopicResponse {
            name: topic_name(topic),
            partitions: array(6, |index| ListOffsetsPartitionResponse {
                partition_index: index,
                offset: offset(index),
                leader_epoch: 7,
                unknown_tagged_fields,
                ..Default::default()
            }),
            ..Default::default()
        }),
        ..Default::default()
    };
    let unknown = TaggedFields::Items(&[TaggedField { tag: 10_000, data: &[1; 8] }]);
    [
        Sample { name: "list-offsets", version: 7, body: response(TaggedFields::None) },
        Sample { name: "list-offsets-unknown", version: 7, body: response(unknown) },
    ]
}
