//! The list of intended differences.

use super::{Intended, Renamed};

const OLD_NAME: &str = "the bytes are the same, and 4.4 has the better name";

const OLD_TYPE: &str = "4.0 made the first version a type of its own, with the same bytes";

/// Messages and fields that have another name here.
pub(crate) const RENAMED: &[Renamed] = &[
    Renamed {
        releases: &[(4, 4)],
        theirs: "LegacyOffsetCommitKey",
        ours: "OffsetCommitKey",
        reason: OLD_TYPE,
    },
    Renamed {
        releases: &[(4, 4)],
        theirs: "LegacyOffsetCommitValue",
        ours: "OffsetCommitValue",
        reason: OLD_TYPE,
    },
    Renamed {
        releases: &[(3, 9)],
        theirs: "ListClientMetricsResourcesRequest",
        ours: "ListConfigResourcesRequest",
        reason: "4.1 made key 74 list other resources too (KIP-1142)",
    },
    Renamed {
        releases: &[(3, 9)],
        theirs: "ListClientMetricsResourcesResponse",
        ours: "ListConfigResourcesResponse",
        reason: "4.1 made key 74 list other resources too (KIP-1142)",
    },
    Renamed {
        releases: &[(3, 9)],
        theirs: "ListConfigResourcesResponse.clientMetricsResources",
        ours: "ListConfigResourcesResponse.config_resources",
        reason: OLD_NAME,
    },
    Renamed {
        releases: &[(3, 9)],
        theirs: "ListConfigResourcesResponse.config_resources.name",
        ours: "ListConfigResourcesResponse.config_resources.resource_name",
        reason: OLD_NAME,
    },
    Renamed {
        releases: &[(3, 9)],
        theirs: "TxnOffsetCommitRequest.generationId",
        ours: "TxnOffsetCommitRequest.generation_id_or_member_epoch",
        reason: OLD_NAME,
    },
    Renamed {
        releases: &[(3, 9)],
        theirs: "VoteRequest.topics.partitions.candidateEpoch",
        ours: "VoteRequest.topics.partitions.replica_epoch",
        reason: OLD_NAME,
    },
    Renamed {
        releases: &[(3, 9)],
        theirs: "VoteRequest.topics.partitions.candidateId",
        ours: "VoteRequest.topics.partitions.replica_id",
        reason: OLD_NAME,
    },
    Renamed {
        releases: &[(3, 9)],
        theirs: "VoteRequest.topics.partitions.candidateDirectoryId",
        ours: "VoteRequest.topics.partitions.replica_directory_id",
        reason: OLD_NAME,
    },
];

/// Facts that differ here.
pub(crate) const INTENDED: &[Intended] = &[
    Intended {
        releases: &[(3, 9)],
        reason: "keys and entity types do not change the bytes, and 4.4 marks more of them",
        facts: &[
            ("DescribeProducersRequest.topics.name", "mapKey", "false", "true"),
            ("ShareAcknowledgeRequest.topics.topic_id", "mapKey", "false", "true"),
            (
                "ShareAcknowledgeRequest.topics.partitions.partition_index",
                "mapKey",
                "false",
                "true",
            ),
            ("ShareAcknowledgeResponse.responses.topic_id", "mapKey", "false", "true"),
            ("ShareFetchRequest.topics.topic_id", "mapKey", "false", "true"),
            ("ShareFetchRequest.topics.partitions.partition_index", "mapKey", "false", "true"),
            ("ShareFetchResponse.responses.topic_id", "mapKey", "false", "true"),
            (
                "ShareGroupHeartbeatRequest.subscribed_topic_names",
                "entityType",
                "none",
                "topicName",
            ),
        ],
    },
    Intended {
        releases: &[(3, 9), (4, 4)],
        reason: "tagged fields are defined in the order of their tags here, in which they are encoded",
        facts: &[(
            "PartitionChangeRecord v2",
            "order",
            "partition_id, topic_id, isr, leader, replicas, removing_replicas, adding_replicas, \
             leader_recovery_state, directories, eligible_leader_replicas, last_known_elr",
            "partition_id, topic_id, isr, leader, replicas, removing_replicas, adding_replicas, \
             leader_recovery_state, eligible_leader_replicas, last_known_elr, directories",
        )],
    },
    Intended {
        releases: &[(3, 9), (4, 4)],
        reason: "a structure that may be null is encoded in another way in tagged fields",
        facts: &[(
            "ConsumerGroupMemberMetadataValue.ClassicMemberMetadata",
            "versions",
            "0+",
            "none",
        )],
    },
    Intended {
        releases: &[(4, 4)],
        reason: OLD_TYPE,
        facts: &[
            ("OffsetCommitKey", "versions", "0", "1 current"),
            ("OffsetCommitValue", "versions", "0", "0-4 current"),
        ],
    },
    Intended {
        releases: &[(4, 4)],
        reason: "tagged fields are defined in the order of their tags, which is that of their bytes",
        facts: &[(
            "TransactionLogValue v1",
            "order",
            "producer_id, previous_producer_id, next_producer_id, producer_epoch, next_producer_epoch, \
             transaction_timeout_ms, transaction_status, transaction_partitions, \
             transaction_last_update_timestamp_ms, transaction_start_timestamp_ms, client_transaction_version",
            "producer_id, previous_producer_id, next_producer_id, producer_epoch, transaction_timeout_ms, \
             transaction_status, transaction_partitions, transaction_last_update_timestamp_ms, \
             transaction_start_timestamp_ms, client_transaction_version, next_producer_epoch",
        )],
    },
    Intended {
        releases: &[(3, 9)],
        reason: "records of brokers got tagged fields without a new version",
        facts: &[
            (
                "ConsumerGroupCurrentMemberAssignmentValue.assigned_partitions.assignment_epochs",
                "versions",
                "none",
                "0+",
            ),
            (
                "ConsumerGroupCurrentMemberAssignmentValue.partitions_pending_revocation.assignment_epochs",
                "versions",
                "none",
                "0+",
            ),
            ("ConsumerGroupMetadataValue.metadata_hash", "versions", "none", "0+"),
            (
                "ConsumerGroupTargetAssignmentMetadataValue.assignment_timestamp",
                "versions",
                "none",
                "0+",
            ),
            ("OffsetCommitValue.topic_id", "versions", "none", "4+"),
            ("TransactionLogValue.previous_producer_id", "versions", "none", "1+"),
            ("TransactionLogValue.next_producer_id", "versions", "none", "1+"),
            ("TransactionLogValue.client_transaction_version", "versions", "none", "1+"),
            ("TransactionLogValue.next_producer_epoch", "versions", "none", "1+"),
        ],
    },
    Intended {
        releases: &[(3, 9), (4, 4)],
        reason: "Java's null cannot be encoded where null is not allowed; empty always can",
        facts: &[
            ("ProduceRequest.topic_data.partition_data.records", "default", "null", "empty"),
            ("FetchResponse.responses.partitions.records", "default", "null", "empty"),
            (
                "FetchSnapshotResponse.topics.partitions.unaligned_records",
                "default",
                "null",
                "empty",
            ),
            ("ShareFetchResponse.responses.partitions.records", "default", "null", "empty"),
        ],
    },
    Intended {
        releases: &[(4, 4)],
        reason: "header v0, which has no client id, is gone in 4.4 but defined here",
        facts: &[("RequestHeader.client_id", "ignorable", "false", "true")],
    },
    Intended {
        releases: &[(3, 9), (4, 4)],
        reason: "a newer version would drop the time, and the broker would delete the offsets early",
        facts: &[("OffsetCommitRequest.retention_time_ms", "ignorable", "true", "false")],
    },
    Intended {
        releases: &[(3, 9)],
        reason: "the structure of the renamed field",
        facts: &[(
            "ListConfigResourcesResponse.config_resources",
            "type",
            "[]ClientMetricsResource",
            "[]ConfigResource",
        )],
    },
    Intended {
        releases: &[(3, 9)],
        reason: "newer versions have no such field, so that it can be dropped there",
        facts: &[
            ("OffsetCommitRequest.topics.name", "ignorable", "false", "true"),
            ("OffsetCommitResponse.topics.name", "ignorable", "false", "true"),
            ("OffsetFetchRequest.groups.topics.name", "ignorable", "false", "true"),
            ("OffsetFetchResponse.groups.topics.name", "ignorable", "false", "true"),
            ("ProduceRequest.topic_data.name", "ignorable", "false", "true"),
            ("ProduceResponse.responses.name", "ignorable", "false", "true"),
            ("TxnOffsetCommitRequest.topics.name", "ignorable", "false", "true"),
            ("TxnOffsetCommitResponse.topics.name", "ignorable", "false", "true"),
            ("UpdateFeaturesResponse.results", "ignorable", "false", "true"),
        ],
    },
    Intended {
        releases: &[(3, 9)],
        reason: "4.4 does not say so any more; each version has the field, so it makes no difference",
        facts: &[
            ("ShareAcknowledgeResponse.throttle_time_ms", "ignorable", "true", "false"),
            ("ShareAcknowledgeResponse.error_code", "ignorable", "true", "false"),
            ("ShareAcknowledgeResponse.responses.topic_id", "ignorable", "true", "false"),
            ("ShareFetchRequest.max_bytes", "ignorable", "true", "false"),
            ("ShareFetchRequest.topics.topic_id", "ignorable", "true", "false"),
            ("ShareFetchRequest.forgotten_topics_data.topic_id", "ignorable", "true", "false"),
            ("ShareFetchResponse.throttle_time_ms", "ignorable", "true", "false"),
            ("ShareFetchResponse.error_code", "ignorable", "true", "false"),
            ("ShareFetchResponse.responses.topic_id", "ignorable", "true", "false"),
        ],
    },
    Intended {
        releases: &[(3, 9)],
        reason: "version 0 was unstable in 3.9 and is stable in 4.4",
        facts: &[
            ("InitializeShareGroupStateRequest", "unstable", "0+", "none"),
            ("InitializeShareGroupStateResponse", "unstable", "0+", "none"),
            ("ReadShareGroupStateRequest", "unstable", "0+", "none"),
            ("ReadShareGroupStateResponse", "unstable", "0+", "none"),
            ("WriteShareGroupStateRequest", "unstable", "0+", "none"),
            ("WriteShareGroupStateResponse", "unstable", "0+", "none"),
            ("DeleteShareGroupStateRequest", "unstable", "0+", "none"),
            ("DeleteShareGroupStateResponse", "unstable", "0+", "none"),
            ("ReadShareGroupStateSummaryRequest", "unstable", "0+", "none"),
            ("ReadShareGroupStateSummaryResponse", "unstable", "0+", "none"),
        ],
    },
    Intended {
        releases: &[(3, 9)],
        reason: "4.4 changed version 0, which was unstable, and its bytes are those that count",
        facts: &[(
            "ReadShareGroupStateSummaryResponse.results.partitions.leader_epoch",
            "versions",
            "none",
            "0+",
        )],
    },
    Intended {
        releases: &[(3, 9), (4, 4)],
        reason: "no class has these numbers; their source is the description of Acks in ProduceRequest.json",
        facts: &[
            ("Acks::ALL", "value", "none", "-1_i16"),
            ("Acks::NONE", "value", "none", "0_i16"),
            ("Acks::LEADER", "value", "none", "1_i16"),
        ],
    },
    Intended {
        releases: &[(3, 9), (4, 4)],
        reason: "no class has these numbers; their source is the description of MemberType in \
                 ConsumerGroupDescribeResponse.json of 4.4",
        facts: &[
            ("MemberType::UNKNOWN", "value", "none", "-1_i8"),
            ("MemberType::CLASSIC", "value", "none", "0_i8"),
            ("MemberType::CONSUMER", "value", "none", "1_i8"),
        ],
    },
    Intended {
        releases: &[(4, 4)],
        reason: "4.0 removed the class with ZooKeeper mode, so these are compared with 3.9",
        facts: &[
            ("ControlRequestType", "class", "none", "common.requests.AbstractControlRequest$Type"),
            ("ControlRequestType::UNKNOWN", "value", "none", "0_i8"),
            ("ControlRequestType::INCREMENTAL", "value", "none", "1_i8"),
            ("ControlRequestType::FULL", "value", "none", "2_i8"),
        ],
    },
    Intended {
        releases: &[(3, 9)],
        reason: "3.9 has the class in the broker's Scala jar, which is not read, so these are compared with 4.4",
        facts: &[
            ("DeliveryState::AVAILABLE", "value", "none", "0_i8"),
            ("DeliveryState::ACQUIRED", "value", "none", "1_i8"),
            ("DeliveryState::ACKNOWLEDGED", "value", "none", "2_i8"),
            ("DeliveryState::ARCHIVED", "value", "none", "4_i8"),
        ],
    },
    Intended {
        releases: &[(3, 9)],
        reason: "these constants are newer than 3.9",
        facts: &[
            ("AcknowledgeType::RENEW", "value", "none", "4_i8"),
            ("AclOperation::TWO_PHASE_COMMIT", "value", "none", "15_i8"),
            ("ConfigResource::GROUP", "value", "none", "32_i8"),
            ("ConfigSource::GROUP_CONFIG", "value", "none", "8_i8"),
            ("DeliveryState::ARCHIVING", "value", "none", "3_i8"),
            ("ListOffsetsTimestamp::EARLIEST_PENDING_UPLOAD", "value", "none", "-6_i64"),
            ("ShareAcquireMode::BATCH_OPTIMIZED", "value", "none", "0_i8"),
            ("ShareAcquireMode::RECORD_LIMIT", "value", "none", "1_i8"),
            ("StreamsGroupStatus::STALE_TOPOLOGY", "value", "none", "0_i8"),
            ("StreamsGroupStatus::MISSING_SOURCE_TOPICS", "value", "none", "1_i8"),
            ("StreamsGroupStatus::INCORRECTLY_PARTITIONED_TOPICS", "value", "none", "2_i8"),
            ("StreamsGroupStatus::MISSING_INTERNAL_TOPICS", "value", "none", "3_i8"),
            ("StreamsGroupStatus::SHUTDOWN_APPLICATION", "value", "none", "4_i8"),
            ("StreamsGroupStatus::ASSIGNMENT_DELAYED", "value", "none", "5_i8"),
            ("StreamsGroupStatus::MISSING_CLIENT_TAGS", "value", "none", "6_i8"),
            ("TopologyDescriptionStatus::NOT_REQUESTED", "value", "none", "0_i8"),
            ("TopologyDescriptionStatus::NOT_STORED", "value", "none", "1_i8"),
            ("TopologyDescriptionStatus::ERROR", "value", "none", "2_i8"),
            ("TopologyDescriptionStatus::AVAILABLE", "value", "none", "3_i8"),
            ("TopologyNodeType::SOURCE", "value", "none", "1_i8"),
            ("TopologyNodeType::PROCESSOR", "value", "none", "2_i8"),
            ("TopologyNodeType::SINK", "value", "none", "3_i8"),
        ],
    },
];
