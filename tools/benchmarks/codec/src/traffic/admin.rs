//! The messages that describe and change a cluster.

use super::{Sample, array, topic_id, topic_name};
use crate::samples::{self, leak, text};
use kafka_codec::api::alter_configs::{AlterConfigsRequest, AlterConfigsResource, AlterableConfig};
use kafka_codec::api::alter_partition::AlterPartitionRequest;
use kafka_codec::api::alter_partition::request::{BrokerState, PartitionData, TopicData};
use kafka_codec::api::api_versions::{
    ApiVersionsResponse, FinalizedFeatureKey, SupportedFeatureKey,
};
use kafka_codec::api::create_topics::{CreatableTopic, CreatableTopicConfig, CreateTopicsRequest};
use kafka_codec::api::describe_configs::{
    DescribeConfigsResourceResult, DescribeConfigsResponse, DescribeConfigsResult,
    DescribeConfigsSynonym,
};

/// The resource type of a topic.
const TOPIC: i8 = 2;
/// The source of a configuration that has its default value.
const DEFAULT_CONFIG: i8 = 5;

/// Returns the name and the value of a topic's configuration. They repeat after eight indexes.
fn config(index: i32) -> (&'static str, Option<&'static str>) {
    const CONFIGS: [(&str, &str); 8] = [
        ("cleanup.policy", "delete"),
        ("retention.ms", "604800000"),
        ("min.insync.replicas", "2"),
        ("compression.type", "producer"),
        ("message.timestamp.before.max.ms", "9223372036854775807"),
        ("unclean.leader.election.enable", "false"),
        ("segment.bytes", "1073741824"),
        ("follower.replication.throttled.replicas", ""),
    ];
    let (name, value) = CONFIGS[index as usize % CONFIGS.len()];
    (name, Some(value))
}

/// Returns a response that lists 75 APIs, and the features of the cluster in tags.
pub fn api_versions_responses() -> [Sample<ApiVersionsResponse<'static>>; 1] {
    let features = [
        ("metadata.version", 27),
        ("kraft.version", 1),
        ("group.version", 1),
        ("transaction.version", 2),
        ("eligible.leader.replicas.version", 1),
    ];
    let supported = features.map(|(name, max_version)| SupportedFeatureKey {
        name,
        max_version,
        ..Default::default()
    });
    let finalized = features.map(|(name, level)| FinalizedFeatureKey {
        name,
        max_version_level: level,
        min_version_level: level,
        ..Default::default()
    });
    let body = ApiVersionsResponse {
        supported_features: leak(supported).into(),
        finalized_features_epoch: 1_204,
        finalized_features: leak(finalized).into(),
        ..samples::api_versions(75)
    };
    [Sample { name: "api-versions-tags", version: 4, body }]
}

/// Returns a request for 3 topics with 0 to 2 configurations, and without assignments.
pub fn create_topics_requests() -> [Sample<CreateTopicsRequest<'static>>; 1] {
    let topics = array(3, |topic| CreatableTopic {
        num_partitions: 12,
        replication_factor: 3,
        configs: array(topic, |index| {
            let (name, value) = config(index);
            CreatableTopicConfig { name, value, ..Default::default() }
        }),
        ..CreatableTopic::new(topic_name(topic))
    });
    let body = CreateTopicsRequest { topics, ..Default::default() };
    [Sample { name: "create-topics", version: 7, body }]
}

/// Returns responses with the 36 configurations of a topic. The second also has a synonym and 70 to 560 bytes of
/// documentation for each.
pub fn describe_configs_responses() -> [Sample<DescribeConfigsResponse<'static>>; 2] {
    const SENTENCE: &str = "This setting applies to every partition of the topic, on each broker. ";
    let entry = |index, is_detailed| {
        let (name, value) = config(index);
        DescribeConfigsResourceResult {
            name,
            value,
            config_source: DEFAULT_CONFIG,
            synonyms: array(i32::from(is_detailed), |_| DescribeConfigsSynonym {
                name: text(format!("log.{name}")),
                value,
                source: DEFAULT_CONFIG,
                ..Default::default()
            }),
            config_type: 2,
            documentation: bool::then(is_detailed, || {
                text(SENTENCE.repeat(1 + index as usize % 8))
            }),
            ..Default::default()
        }
    };
    let response = |is_detailed| DescribeConfigsResponse {
        results: array(1, |topic| DescribeConfigsResult {
            error_message: Some(""),
            resource_type: TOPIC,
            resource_name: topic_name(topic),
            configs: array(36, |index| entry(index, is_detailed)),
            ..Default::default()
        }),
        ..Default::default()
    };
    [
        Sample { name: "describe-configs", version: 4, body: response(false) },
        Sample { name: "describe-configs-long", version: 4, body: response(true) },
    ]
}

/// Returns requests that set 4 configurations of 2 topics.
pub fn alter_configs_requests() -> [Sample<AlterConfigsRequest<'static>>; 2] {
    let resources = array(2, |topic| AlterConfigsResource {
        resource_type: TOPIC,
        resource_name: topic_name(topic),
        configs: array(4, |index| {
            let (name, value) = config(index);
            AlterableConfig { name, value, ..Default::default() }
        }),
        ..Default::default()
    });
    [("alter-configs", 2), ("alter-configs-v0", 0)].map(|(name, version)| Sample {
        name,
        version,
        body: AlterConfigsRequest { resources, ..Default::default() },
    })
}

/// Returns a request that changes the in-sync replicas of 3 partitions of 2 topics.
pub fn alter_partition_requests() -> [Sample<AlterPartitionRequest<'static>>; 1] {
    let topics = array(2, |topic| TopicData {
        topic_id: topic_id(topic),
        partitions: array(3, |index| PartitionData {
            partition_index: index,
            leader_epoch: 7,
            new_isr_with_epochs: array(3, |replica| BrokerState {
                broker_id: 1 + replica,
                broker_epoch: 30 + i64::from(replica),
                ..Default::default()
            }),
            partition_epoch: 12 + index,
            ..Default::default()
        }),
        ..Default::default()
    });
    let body =
        AlterPartitionRequest { broker_id: 1, broker_epoch: 30, topics, ..Default::default() };
    [Sample { name: "alter-partition", version: 3, body }]
}
