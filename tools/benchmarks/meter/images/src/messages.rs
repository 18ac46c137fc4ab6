//! The messages that are measured in all ways. The images and the meter both compile this file.

/// Passes the description of a message to the macro `$then`, which is at the root of the crate.
///
/// A description has the module in `kafka_codec::api`, the version, and the fields of that version in their order, without
/// tagged fields. A field is a number, `bool`, `uuid`, `str`, `records` or an array in brackets, and can be followed by
/// `or null`.
#[macro_export]
macro_rules! describe {
    (metadata, $then:ident) => {
        $crate::$then! { metadata, 12, MetadataResponse {
            throttle_time_ms: i32,
            brokers: [MetadataResponseBroker {
                node_id: i32,
                host: str,
                port: i32,
                rack: str or null,
            }],
            cluster_id: str or null,
            controller_id: i32,
            topics: [MetadataResponseTopic {
                error_code: i16,
                name: str or null,
                topic_id: uuid,
                is_internal: bool,
                partitions: [MetadataResponsePartition {
                    error_code: i16,
                    partition_index: i32,
                    leader_id: i32,
                    leader_epoch: i32,
                    replica_nodes: [i32],
                    isr_nodes: [i32],
                    offline_replicas: [i32],
                }],
                topic_authorized_operations: i32,
            }],
        }}
    };
    (alter_partition, $then:ident) => {
        $crate::$then! { alter_partition::request, 3, AlterPartitionRequest {
            broker_id: i32,
            broker_epoch: i64,
            topics: [TopicData {
                topic_id: uuid,
                partitions: [PartitionData {
                    partition_index: i32,
                    leader_epoch: i32,
                    new_isr_with_epochs: [BrokerState {
                        broker_id: i32,
                        broker_epoch: i64,
                    }],
                    leader_recovery_state: i8,
                    partition_epoch: i32,
                }],
            }],
        }}
    };
    (alter_configs, $then:ident) => {
        $crate::$then! { alter_configs, 2, AlterConfigsRequest {
            resources: [AlterConfigsResource {
                resource_type: i8,
                resource_name: str,
                configs: [AlterableConfig {
                    name: str,
                    value: str or null,
                }],
            }],
            validate_only: bool,
        }}
    };
    (produce, $then:ident) => {
        $crate::$then! { produce, 10, ProduceRequest {
            transactional_id: str or null,
            acks: i16,
            timeout_ms: i32,
            topic_data: [TopicProduceData {
                name: str,
                partition_data: [PartitionProduceData {
                    index: i32,
                    records: records or null,
                }],
            }],
        }}
    };
    (fetch, $then:ident) => {
        $crate::$then! { fetch, 16, FetchResponse {
            throttle_time_ms: i32,
            error_code: i16,
            session_id: i32,
            responses: [FetchableTopicResponse {
                topic_id: uuid,
                partitions: [PartitionData {
                    partition_index: i32,
                    error_code: i16,
                    high_watermark: i64,
                    last_stable_offset: i64,
                    log_start_offset: i64,
                    aborted_transactions: [AbortedTransaction {
                        producer_id: i64,
                        first_offset: i64,
                    }] or null,
                    preferred_read_replica: i32,
                    records: records or null,
                }],
            }],
        }}
    };
    (offset_fetch, $then:ident) => {
        $crate::$then! { offset_fetch, 9, OffsetFetchResponse {
            throttle_time_ms: i32,
            groups: [OffsetFetchResponseGroup {
                group_id: str,
                topics: [OffsetFetchResponseTopics {
                    name: str,
                    partitions: [OffsetFetchResponsePartitions {
                        partition_index: i32,
                        committed_offset: i64,
                        committed_leader_epoch: i32,
                        metadata: str or null,
                        error_code: i16,
                    }],
                }],
                error_code: i16,
            }],
        }}
    };
    (describe_configs, $then:ident) => {
        $crate::$then! { describe_configs, 1, DescribeConfigsResponse {
            throttle_time_ms: i32,
            results: [DescribeConfigsResult {
                error_code: i16,
                error_message: str or null,
                resource_type: i8,
                resource_name: str,
                configs: [DescribeConfigsResourceResult {
                    name: str,
                    value: str or null,
                    read_only: bool,
                    config_source: i8,
                    is_sensitive: bool,
                    synonyms: [DescribeConfigsSynonym {
                        name: str,
                        value: str or null,
                        source: i8,
                    }],
                }],
            }],
        }}
    };
    (api_versions, $then:ident) => {
        $crate::$then! { api_versions, 2, ApiVersionsResponse {
            error_code: i16,
            api_keys: [ApiVersion {
                api_key: i16,
                min_version: i16,
                max_version: i16,
            }],
            throttle_time_ms: i32,
        }}
    };
    (heartbeat, $then:ident) => {
        $crate::$then! { heartbeat, 3, HeartbeatRequest {
            group_id: str,
            generation_id: i32,
            member_id: str,
            group_instance_id: str or null,
        }}
    };
    // This message is only written as a captured struct.
    (offset_commit, $then:ident) => {
        $crate::$then! { offset_commit, 8, OffsetCommitRequest {
            group_id: str,
            generation_id_or_member_epoch: i32,
            member_id: str,
            group_instance_id: str or null,
            topics: [OffsetCommitRequestTopic {
                name: str,
                partitions: [OffsetCommitRequestPartition {
                    partition_index: i32,
                    committed_offset: i64,
                    committed_leader_epoch: i32,
                    committed_metadata: str or null,
                }],
            }],
        }}
    };
}
