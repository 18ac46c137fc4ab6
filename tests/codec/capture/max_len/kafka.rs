//! Captures of Kafka's messages.

use super::full::filled;
use super::{exact, request, response};
use heapless::{String, Vec};
use kafka_codec::api::*;
use kafka_codec::capture::{MaxLen, TruncatedString, TruncatedVec};
use kafka_codec::frame::{RequestHeader, ResponseHeader, SIZE};
use kafka_codec::schema::MessageSchema;
use kafka_codec::{Encoder, Message, Uuid};

filled! {
    struct Settings: alter_configs::AlterConfigsRequest { resources: Vec<Resource, 2>, validate_only: bool }
    struct Resource: alter_configs::AlterConfigsResource { resource_name: String<24>, configs: Vec<Setting, 3> }
    struct Setting: alter_configs::AlterableConfig { name: String<16, u8>, value: Option<String<127, u16>> }

    struct Produce: produce::ProduceRequest { acks: i16, topic_data: Vec<ProducedTopic, 2> }
    struct ProducedTopic: produce::TopicProduceData {
        name: Vec<u8, 20>,
        topic_id: Uuid,
        partition_data: Vec<Produced, 2, u8>,
    }
    struct Produced: produce::PartitionProduceData { records: Option<Vec<u8, 200>> }

    struct Fetch: fetch::FetchRequest {
        cluster_id: Option<String<126>>,
        replica_id: i32,
        replica_state: Replica,
        topics: Vec<Wanted, 2>,
        forgotten_topics_data: Vec<Forgotten, 1>,
        rack_id: TruncatedString<5>,
    }
    struct Replica: fetch::ReplicaState { replica_epoch: i64 }
    struct Wanted: fetch::FetchTopic { topic: String<9>, partitions: Vec<WantedPartition, 3> }
    struct WantedPartition: fetch::FetchPartition { high_watermark: i64, replica_directory_id: Uuid }
    struct Forgotten: fetch::ForgottenTopic { partitions: Vec<i32, 127> }

    struct Fetched: fetch::FetchResponse { node_endpoints: Vec<Endpoint, 3>, responses: Vec<FetchedTopic, 1> }
    struct Endpoint: fetch::NodeEndpoint { host: String<40>, rack: Option<String<4>> }
    struct FetchedTopic: fetch::FetchableTopicResponse { partitions: TruncatedVec<FetchedPartition, 2> }
    struct FetchedPartition: fetch::PartitionData {
        records: Option<TruncatedVec<u8, 128>>,
        current_leader: Leader,
        aborted_transactions: Option<Vec<Aborted, 4>>,
    }
    struct Leader: fetch::LeaderIdAndEpoch { leader_id: i32 }
    struct Aborted: fetch::AbortedTransaction {}

    struct Topics: metadata::MetadataRequest {
        topics: Option<Vec<Topic, 3>>,
        include_cluster_authorized_operations: bool,
    }
    struct Topic: metadata::MetadataRequestTopic { name: Option<String<30>> }

    struct Cluster: metadata::MetadataResponse { brokers: TruncatedVec<Node, 4>, cluster_id: Option<String<36>> }
    struct Node: metadata::MetadataResponseBroker { host: TruncatedString<64>, port: i32 }

    struct Page: describe_topic_partitions::DescribeTopicPartitionsRequest { cursor: Option<Cursor> }
    struct Cursor: describe_topic_partitions::request::Cursor { topic_name: String<10> }

    struct Member: consumer_group_heartbeat::ConsumerGroupHeartbeatRequest {
        subscribed_topic_names: Option<Vec<String<12>, 5>>,
        subscribed_topic_regex: Option<String<7>>,
    }

    struct Quotas: alter_client_quotas::AlterClientQuotasRequest { entries: Vec<Quota, 1> }
    struct Quota: alter_client_quotas::request::EntryData { ops: Vec<Operation, 2> }
    struct Operation: alter_client_quotas::request::OpData { value: f64 }

    struct Disks: broker_heartbeat::BrokerHeartbeatRequest {
        offline_log_dirs: Vec<Uuid, 8>,
        cordoned_log_dirs: Option<Vec<Uuid, 7>>,
    }

    struct Versions: api_versions::ApiVersionsResponse {
        api_keys: Vec<Api, 126>,
        zk_migration_ready: bool,
        finalized_features: Vec<Feature, 2>,
    }
    struct Api: api_versions::ApiVersion { api_key: i16 }
    struct Feature: api_versions::FinalizedFeatureKey { name: String<16> }

    struct Shutdown: controlled_shutdown::ControlledShutdownRequest { broker_epoch: i64 }
    struct Token: sasl_authenticate::SaslAuthenticateRequest { auth_bytes: Vec<u8, 16_383> }
}

#[test]
fn requests_need_exactly_their_constants() {
    exact::<Settings>(request);
    exact::<Produce>(request);
    exact::<Fetch>(request);
    exact::<Topics>(request);
    exact::<Page>(request);
    exact::<Member>(request);
    exact::<Quotas>(request);
    exact::<Disks>(request);
    exact::<Shutdown>(request);
    exact::<Token>(request);
}

#[test]
fn responses_need_exactly_their_constants() {
    exact::<Fetched>(response);
    exact::<Cluster>(response);
    exact::<Versions>(response);
}

/// Covers the defaults of all messages, and the headers of all APIs.
#[test]
fn captures_without_fields_need_the_size_of_the_defaults() {
    let mut checked = 0;
    macro_rules! check { ($($key:literal, $role:ident, $($of:ident)::+;)*) => { $({
        kafka_codec::capture! { struct Nothing: $($of)::+ {} }
        let message = $($of)::+::SCHEMA;
        assert_eq!(Nothing::MAX_LEN, largest(&message, |_| 0), "{}", stringify!($($of)::+));
        frame!($role, message, Nothing);
        checked += 1;
    })* } }
    macro_rules! frame {
        (Request, $message:ident, $name:ident) => {
            frame!(RequestHeader::default(), $message, $name)
        };
        (Response, $message:ident, $name:ident) => {
            frame!(ResponseHeader::default(), $message, $name)
        };
        ($role:ident, $($rest:tt)*) => {};
        ($header:expr, $message:ident, $name:ident) => {
            let header =
                |version| $header.encoded_len($message.header_version(version).unwrap()).unwrap();
            assert_eq!(
                $name::MAX_FRAME_LEN,
                SIZE.end + largest(&$message, header),
                "{:?}",
                $message
            );
        };
    }
    kafka_codec::for_each_message!(check);
    assert!(checked > 200);
}

/// Returns the largest size of a message that has only defaults, with `header` bytes before it.
fn largest(message: &MessageSchema, header: impl Fn(i16) -> usize) -> usize {
    let body = |version| Encoder::new(message, version, &mut [0; 256]).unwrap().finish().unwrap();
    message.versions.iter().map(|version| header(version) + body(version)).max().unwrap()
}
