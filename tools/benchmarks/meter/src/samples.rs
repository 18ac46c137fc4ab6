//! The contents of the messages that are measured in all ways. Their shapes follow the traffic of real clients and brokers.

use crate::inputs;
use crate::value::Value;
use kafka_codec::api::{alter_partition::request::*, *};
use kafka_codec::{Array, Message, Records, Uuid};
use kafka_codec_benches::samples;

/// A message in one version.
pub(crate) struct Sample {
    pub(crate) name: String,
    pub(crate) api_key: i16,
    pub(crate) version: i16,
    /// The message in Kafka's format, without a header.
    pub(crate) body: Vec<u8>,
    pub(crate) value: Value,
    /// The paths of the fields that the image with `capture!` keeps.
    pub(crate) captured: &'static [&'static str],
}

/// Returns the sample for a description in `describe!`.
macro_rules! sample {
    ($name:ident, $message:expr, $captured:expr) => {{
        let message = $message;
        let (version, value) = (crate::describe!($name, version_and_value))(&message);
        let name = stringify!($name).replace('_', "-");
        Sample {
            name,
            api_key: api_key(&message),
            version,
            body: samples::bytes(&message, version),
            value,
            captured: &$captured,
        }
    }};
}

pub(crate) fn all() -> Vec<Sample> {
    vec![
        sample!(metadata, samples::metadata(10), ["topics.partitions.leader_id"]),
        sample!(alter_partition, new_isrs(), ["topics.partitions.new_isr_with_epochs.broker_id"]),
        sample!(alter_configs, new_configs(), ["resources.configs"]),
        sample!(produce, written(), ["topic_data.name", "topic_data.partition_data.index"]),
        sample!(
            fetch,
            fetched(),
            [
                "responses.partitions.partition_index",
                "responses.partitions.error_code",
                "responses.partitions.high_watermark",
            ]
        ),
        sample!(
            offset_fetch,
            committed(),
            [
                "groups.topics.partitions.partition_index",
                "groups.topics.partitions.committed_offset",
            ]
        ),
        sample!(describe_configs, described(), ["results.configs.name", "results.configs.value"]),
        sample!(
            api_versions,
            samples::api_versions(61),
            ["api_keys.api_key", "api_keys.max_version"]
        ),
        sample!(heartbeat, alive(), ["generation_id", "member_id"]),
    ]
}

/// Returns the Metadata response in version 8, the last one that is not flexible.
pub(crate) fn old_metadata() -> Sample {
    let body = samples::bytes(&samples::metadata(10), 8);
    // This version lacks some of the sample's fields.
    let decoded = metadata::MetadataResponse::decode(8, &body).unwrap();
    let sample = sample!(metadata, decoded, []);
    Sample { version: 8, body, ..sample }
}

/// Returns an OffsetCommit request for four partitions of two topics.
pub(crate) fn offset_commit() -> Sample {
    use offset_commit::*;

    let topic = |name, partitions| OffsetCommitRequestTopic {
        name,
        partitions: array((0..partitions).map(|partition_index| OffsetCommitRequestPartition {
            partition_index,
            committed_offset: 7_200 + 311 * i64::from(partition_index),
            committed_leader_epoch: 3,
            ..Default::default()
        })),
        ..Default::default()
    };
    let member = alive();
    let request = OffsetCommitRequest {
        group_id: member.group_id,
        generation_id_or_member_epoch: member.generation_id,
        member_id: member.member_id,
        topics: array([topic("orders", 3), topic("refunds", 1)]),
        ..Default::default()
    };
    sample!(offset_commit, request, [])
}

/// Returns a request for three topics with six partitions in all, each with three replicas.
fn new_isrs() -> AlterPartitionRequest<'static> {
    let replicas = [(1, 14), (2, 18), (3, 144)].map(|(broker_id, broker_epoch)| BrokerState {
        broker_id,
        broker_epoch,
        ..Default::default()
    });
    let topics = (1..=3).map(|topic| TopicData {
        topic_id: topic_id(topic),
        partitions: array((0..topic).map(|partition_index| PartitionData {
            partition_index,
            leader_epoch: partition_index % 2,
            new_isr_with_epochs: array(replicas),
            partition_epoch: 4 + partition_index,
            ..Default::default()
        })),
        ..Default::default()
    });
    AlterPartitionRequest {
        broker_id: 1,
        broker_epoch: 14,
        topics: array(topics),
        ..Default::default()
    }
}

/// Returns a request for a topic and a broker, with a null and a value whose length takes two bytes.
fn new_configs() -> alter_configs::AlterConfigsRequest<'static> {
    use alter_configs::*;

    const LOGIN: &str = "org.apache.kafka.common.security.plain.PlainLoginModule required \
        username=\"broker\" password=\"not-a-secret\" user_broker=\"not-a-secret\" user_boiler=\"secret\";";
    let resource = |resource_type, resource_name, configs: &[_]| AlterConfigsResource {
        resource_type,
        resource_name,
        configs: array(configs.iter().map(|&(name, value)| AlterableConfig {
            name,
            value,
            ..Default::default()
        })),
        ..Default::default()
    };
    let of_topic = [
        ("retention.ms", Some("7200000")),
        ("cleanup.policy", Some("compact,delete")),
        ("min.insync.replicas", Some("2")),
        ("compression.type", Some("lz4")),
        ("segment.bytes", None),
    ];
    let of_broker =
        [("log.cleaner.threads", Some("2")), ("listener.name.sasl.sasl.jaas.config", Some(LOGIN))];
    let resources = [resource(2, "plant.readings", &of_topic), resource(4, "1", &of_broker)];
    AlterConfigsRequest { resources: array(resources), ..Default::default() }
}

/// Returns a request with four batches for two topics.
fn written() -> produce::ProduceRequest<'static> {
    use produce::*;

    let topic = |name, batches: &[usize]| TopicProduceData {
        name,
        partition_data: array(batches.iter().zip(0..).map(|(records, index)| {
            PartitionProduceData { index, records: Some(batch(*records)), ..Default::default() }
        })),
        ..Default::default()
    };
    ProduceRequest::new(array([topic("plant.readings", &[5, 12, 3]), topic("plant.alarms", &[2])]))
}

/// Returns a response for six partitions of two topics. One partition has no records, and one has an aborted transaction.
fn fetched() -> fetch::FetchResponse<'static> {
    use fetch::{AbortedTransaction, FetchResponse, FetchableTopicResponse, PartitionData};

    let partition = |partition_index, records, aborted_transactions| {
        let high_watermark = 48_200 + 1_117 * i64::from(partition_index);
        PartitionData {
            partition_index,
            high_watermark,
            last_stable_offset: high_watermark,
            log_start_offset: 0,
            aborted_transactions,
            records: Some(records),
            ..Default::default()
        }
    };
    let topic = |number, partitions| FetchableTopicResponse {
        topic_id: topic_id(number),
        partitions,
        ..Default::default()
    };
    let aborted =
        AbortedTransaction { producer_id: 2_004, first_offset: 48_190, ..Default::default() };
    let readings = [
        partition(0, batch(8), None),
        partition(1, batch(3), None),
        partition(2, Records(&[]), None),
        partition(3, batch(20), None),
    ];
    let alarms = [
        partition(0, batch(4), Some(array([aborted]))),
        partition(1, batch(2), Some(Array::EMPTY)),
    ];
    let responses = array([topic(1, array(readings)), topic(2, array(alarms))]);
    FetchResponse { session_id: 1_482_310_977, responses, ..Default::default() }
}

/// Returns a response for three groups. One has no topics, and some partitions have no offset.
fn committed() -> offset_fetch::OffsetFetchResponse<'static> {
    use offset_fetch::*;

    let partition = |partition_index| {
        let (committed_offset, committed_leader_epoch) = match partition_index {
            2 => (-1, -1),
            _ => (7_200 + 311 * i64::from(partition_index), 3),
        };
        OffsetFetchResponsePartitions {
            partition_index,
            committed_offset,
            committed_leader_epoch,
            metadata: Some(""),
            ..Default::default()
        }
    };
    let group = |group_id, topics: &[_]| OffsetFetchResponseGroup {
        group_id,
        topics: array(topics.iter().map(|&(name, partitions)| OffsetFetchResponseTopics {
            name,
            partitions: array((0..partitions).map(partition)),
            ..Default::default()
        })),
        ..Default::default()
    };
    let groups = [
        group("billing", &[("orders", 4), ("orders.eu", 1), ("refunds", 3)]),
        group("dashboard", &[("plant.readings", 4), ("plant.alarms", 2)]),
        group("retired", &[]),
    ];
    OffsetFetchResponse { groups: array(groups), ..Default::default() }
}

/// Returns the configuration of a topic, and an error for another topic.
fn described() -> describe_configs::DescribeConfigsResponse<'static> {
    use describe_configs::*;

    /// The source of a value that nobody has set.
    const DEFAULT: i8 = 5;
    let configs = [
        ("compression.type", "producer", Some("compression.type")),
        ("remote.log.delete.on.disable", "false", None),
        ("leader.replication.throttled.replicas", "", None),
        ("remote.storage.enable", "false", None),
        ("min.insync.replicas", "1", Some("min.insync.replicas")),
        ("segment.jitter.ms", "0", None),
        ("cleanup.policy", "delete", Some("log.cleanup.policy")),
        ("flush.ms", "9223372036854775807", None),
        ("segment.bytes", "1073741824", Some("log.segment.bytes")),
        ("retention.ms", "604800000", None),
        ("max.message.bytes", "1048588", Some("message.max.bytes")),
        ("message.timestamp.type", "CreateTime", Some("log.message.timestamp.type")),
        ("unclean.leader.election.enable", "false", Some("unclean.leader.election.enable")),
        ("retention.bytes", "-1", Some("log.retention.bytes")),
    ];
    let configs = configs.map(|(name, value, synonym)| DescribeConfigsResourceResult {
        name,
        value: Some(value),
        config_source: DEFAULT,
        synonyms: array(synonym.map(|name| DescribeConfigsSynonym {
            name,
            value: Some(value),
            source: DEFAULT,
            ..Default::default()
        })),
        ..Default::default()
    });
    let topic = DescribeConfigsResult { resource_type: 2, ..Default::default() };
    let results = [
        DescribeConfigsResult {
            error_message: None,
            resource_name: "plant.readings",
            configs: array(configs),
            ..topic
        },
        DescribeConfigsResult {
            error_code: 29,
            error_message: Some("Topic authorization failed."),
            resource_name: "payroll",
            ..topic
        },
    ];
    DescribeConfigsResponse { results: array(results), ..Default::default() }
}

fn alive() -> heartbeat::HeartbeatRequest<'static> {
    heartbeat::HeartbeatRequest {
        group_id: "billing",
        generation_id: 12,
        member_id: "rdkafka-5f0c2a9e-7b41-4d63-9a58-c3e1d07b6f24",
        ..Default::default()
    }
}

fn api_key<'a, M: Message<'a>>(_: &M) -> i16 {
    M::SCHEMA.api_key.0
}

fn array<T>(elements: impl IntoIterator<Item = T>) -> Array<'static, T> {
    Array::from(&*Vec::from_iter(elements).leak())
}

fn topic_id(number: i32) -> Uuid {
    Uuid(0x5be0_cd19_137e_2179_1f83_d9ab_fb41_bd6b_u128.wrapping_mul(number as u128).to_be_bytes())
}

/// Returns a batch that is so long that its length takes two bytes in a flexible version.
fn batch(records: usize) -> Records<'static> {
    let batch = inputs::readings(records, &[]);
    assert!(batch.len() > 126);
    Records(batch.leak())
}
