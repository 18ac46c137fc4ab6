//! The named constants work wherever their numbers do. `cargo drift` compares their values with Kafka's.

use kafka_codec::api::constants::*;
use kafka_codec::api::describe_configs::{DescribeConfigsRequest, DescribeConfigsResource};
use kafka_codec::{Array, Encoder, Message, Pinned, compose};

/// A DescribeConfigs request of version 1 for all settings of the topic `t`.
const DESCRIBE_TOPIC: &[u8] = b"\0\0\0\x01\x02\0\x01t\xff\xff\xff\xff\0";

#[test]
fn constant_is_a_value_in_a_struct_expression() {
    let resources = [DescribeConfigsResource {
        resource_type: ConfigResource::TOPIC,
        resource_name: "t",
        configuration_keys: None,
        ..Default::default()
    }];
    let request =
        DescribeConfigsRequest { resources: Array::Items(&resources), ..Default::default() };
    let mut buffer = [0xa5; 32];
    let len = request.encode(1, &mut buffer).unwrap();
    assert_eq!(&buffer[..len], DESCRIBE_TOPIC);
}

#[test]
fn constant_is_a_source_in_compose() {
    let resource = compose!(DescribeConfigsResource {
        resource_type: ConfigResource::TOPIC,
        resource_name: "t",
        configuration_keys: None::<Array<'_, &str>>,
    });
    let request = compose!(DescribeConfigsRequest { resources: [resource] });
    let mut buffer = [0xa5; 32];
    let len = Pinned::<DescribeConfigsRequest<'_>, 1>::NEWEST.encode(request, &mut buffer).unwrap();
    assert_eq!(&buffer[..len], DESCRIBE_TOPIC);
}

#[test]
fn constant_is_an_argument_of_put() {
    use kafka_codec::api::find_coordinator::FindCoordinatorRequest;

    let mut buffer = [0xa5; 32];
    let mut encoder = Encoder::new(&FindCoordinatorRequest::SCHEMA, 1, &mut buffer).unwrap();
    encoder.put(FindCoordinatorRequest::key, "t").unwrap();
    encoder.put(FindCoordinatorRequest::key_type, CoordinatorType::TRANSACTION).unwrap();
    let len = encoder.finish().unwrap();
    assert_eq!(&buffer[..len], b"\0\x01t\x01");
}

#[test]
fn constant_is_a_pattern() {
    let request = DescribeConfigsRequest::decode(1, DESCRIBE_TOPIC).unwrap();
    let kinds = request.resources.iter().map(|resource| match resource.resource_type {
        ConfigResource::BROKER => "broker",
        ConfigResource::TOPIC => "topic",
        _ => "other",
    });
    assert!(kinds.eq(["topic"]));
}

/// Kafka uses `int8` almost only for enumerations, so this finds those of a new message.
#[test]
#[cfg(all(feature = "names", feature = "registry"))]
fn every_int8_of_requests_and_responses_has_constants_of_its_type() {
    use kafka_codec::api::*;
    use kafka_codec::schema::{Field, FieldId, Kind, Role, StructSchema};

    fn id<T>(field: Field<T>, _constant: T) -> FieldId {
        field.id()
    }
    macro_rules! typed { ($($constant:path: $($field:path),+;)*) => {
        [$($(id($field, $constant)),+),*]
    } }
    let named = typed! {
        ConfigResource::TOPIC:
            describe_configs::DescribeConfigsResource::resource_type,
            describe_configs::DescribeConfigsResult::resource_type,
            alter_configs::AlterConfigsResource::resource_type,
            alter_configs::AlterConfigsResourceResponse::resource_type,
            incremental_alter_configs::AlterConfigsResource::resource_type,
            incremental_alter_configs::AlterConfigsResourceResponse::resource_type,
            list_config_resources::ListConfigResourcesRequest::resource_types,
            list_config_resources::ConfigResource::resource_type;
        ConfigSource::TOPIC_CONFIG:
            describe_configs::DescribeConfigsResourceResult::config_source,
            describe_configs::DescribeConfigsSynonym::source,
            create_topics::CreatableTopicConfigs::config_source;
        ConfigType::BOOLEAN:
            describe_configs::DescribeConfigsResourceResult::config_type;
        AlterConfigOp::SET:
            incremental_alter_configs::AlterableConfig::config_operation;
        ResourceType::TOPIC:
            create_acls::AclCreation::resource_type,
            describe_acls::DescribeAclsRequest::resource_type_filter,
            describe_acls::DescribeAclsResource::resource_type,
            delete_acls::DeleteAclsFilter::resource_type_filter,
            delete_acls::DeleteAclsMatchingAcl::resource_type;
        PatternType::MATCH:
            create_acls::AclCreation::resource_pattern_type,
            describe_acls::DescribeAclsRequest::pattern_type_filter,
            describe_acls::DescribeAclsResource::pattern_type,
            delete_acls::DeleteAclsFilter::pattern_type_filter,
            delete_acls::DeleteAclsMatchingAcl::pattern_type;
        AclOperation::ALL:
            create_acls::AclCreation::operation,
            describe_acls::DescribeAclsRequest::operation,
            describe_acls::AclDescription::operation,
            delete_acls::DeleteAclsFilter::operation,
            delete_acls::DeleteAclsMatchingAcl::operation;
        AclPermissionType::DENY:
            create_acls::AclCreation::permission_type,
            describe_acls::DescribeAclsRequest::permission_type,
            describe_acls::AclDescription::permission_type,
            delete_acls::DeleteAclsFilter::permission_type,
            delete_acls::DeleteAclsMatchingAcl::permission_type;
        ScramMechanism::SCRAM_SHA_256:
            alter_user_scram_credentials::ScramCredentialUpsertion::mechanism,
            alter_user_scram_credentials::ScramCredentialDeletion::mechanism,
            describe_user_scram_credentials::CredentialInfo::mechanism;
        SecurityProtocol::PLAINTEXT:
            broker_registration::Listener::security_protocol,
            controller_registration::Listener::security_protocol,
            update_metadata::UpdateMetadataEndpoint::security_protocol;
        QuotaMatchType::EXACT:
            describe_client_quotas::ComponentData::match_type;
        Acks::ALL:
            produce::ProduceRequest::acks;
        IsolationLevel::READ_UNCOMMITTED:
            fetch::FetchRequest::isolation_level,
            list_offsets::ListOffsetsRequest::isolation_level;
        ListOffsetsTimestamp::LATEST:
            list_offsets::ListOffsetsPartition::timestamp;
        ReplicaId::CONSUMER:
            fetch::FetchRequest::replica_id,
            fetch::ReplicaState::replica_id,
            list_offsets::ListOffsetsRequest::replica_id,
            offset_for_leader_epoch::OffsetForLeaderEpochRequest::replica_id;
        SessionEpoch::INITIAL:
            fetch::FetchRequest::session_epoch,
            share_fetch::ShareFetchRequest::share_session_epoch,
            share_acknowledge::ShareAcknowledgeRequest::share_session_epoch;
        CoordinatorType::GROUP:
            find_coordinator::FindCoordinatorRequest::key_type;
        MemberEpoch::JOIN_GROUP:
            consumer_group_heartbeat::ConsumerGroupHeartbeatRequest::member_epoch,
            share_group_heartbeat::ShareGroupHeartbeatRequest::member_epoch,
            streams_group_heartbeat::StreamsGroupHeartbeatRequest::member_epoch;
        MemberType::CLASSIC:
            consumer_group_describe::Member::member_type;
        AcknowledgeType::GAP:
            share_fetch::AcknowledgementBatch::acknowledge_types,
            share_acknowledge::AcknowledgementBatch::acknowledge_types;
        ShareAcquireMode::BATCH_OPTIMIZED:
            share_fetch::ShareFetchRequest::share_acquire_mode;
        DeliveryState::AVAILABLE:
            read_share_group_state::StateBatch::delivery_state,
            write_share_group_state::StateBatch::delivery_state;
        StreamsGroupStatus::STALE_TOPOLOGY:
            streams_group_heartbeat::response::Status::status_code;
        TopologyDescriptionStatus::NOT_REQUESTED:
            streams_group_describe::DescribedGroup::topology_description_status;
        TopologyNodeType::SOURCE:
            streams_group_describe::TopologyDescriptionNode::node_type,
            streams_group_topology_description_update::TopologyDescriptionNode::node_type;
        EndpointType::BROKER:
            describe_cluster::DescribeClusterRequest::endpoint_type,
            describe_cluster::DescribeClusterResponse::endpoint_type;
        ElectionType::PREFERRED:
            elect_leaders::ElectLeadersRequest::election_type;
        LeaderRecoveryState::RECOVERED:
            alter_partition::request::PartitionData::leader_recovery_state,
            alter_partition::response::PartitionData::leader_recovery_state,
            leader_and_isr::LeaderAndIsrPartitionState::leader_recovery_state;
        UpgradeType::UPGRADE:
            update_features::FeatureUpdateKey::upgrade_type;
        ControlRequestType::INCREMENTAL:
            leader_and_isr::LeaderAndIsrRequest::r#type,
            update_metadata::UpdateMetadataRequest::r#type;
    };
    let without_constants = [
        // `record::Compression` has the ids of codecs.
        get_telemetry_subscriptions::GetTelemetrySubscriptionsResponse::accepted_compression_types
            .id(),
        push_telemetry::PushTelemetryRequest::compression_type.id(),
        // This is the level of a feature.
        write_txn_markers::WritableTxnMarker::transaction_version.id(),
    ];

    let messages = MESSAGES.iter().filter(|m| matches!(m.role, Role::Request | Role::Response));
    let mut structures: Vec<&StructSchema> = messages.map(|message| message.body).collect();
    let mut unnamed = vec![];
    while let Some(of) = structures.pop() {
        for (index, field) in (0..).zip(of.fields()) {
            structures.extend(of.child(field));
            let id = of.field_id(index);
            if field.kind() == Kind::I8 && !named.contains(&id) && !without_constants.contains(&id)
            {
                unnamed.push((of.name(), of.field_name(index)));
            }
        }
    }
    assert_eq!(unnamed, []);
}
