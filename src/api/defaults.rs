//! The fields about which `compose!` and the inspector's `call` warn if a request leaves them out.
//!
//! A field is listed if its default loses or hides data, or makes the request fail or do nothing. The tests in tests/broker
//! show that for each one on a real broker. Two kinds of fields are not listed:
//!
//! - Those whose default is often right. `min_bytes` is 0 in a Fetch that must not wait, `transaction_timeout_ms` means nothing
//!   to an idempotent producer, and the `topics` of an `OffsetFetchRequest` have to keep their default since version 8.
//! - The names, ids, lists and bytes that a request is about, such as a `group_id`. Nobody expects a default for those, unless
//!   the field is an `Option`, whose default in Kafka is usually empty instead of `None`.
//!
//! The macro does not know the version of a request, so each advice has to hold in all of them. The inspector rewrites `None`,
//! the names of fields, and numbers for JSON, which has no expressions or constants. So a constant is followed by its value.

use crate::pinned::defaults::{CHECKED_FIELDS, ComposedField};
#[cfg(feature = "inspect")]
use crate::schema::FieldId;

macro_rules! harmful_defaults {
    ($($name:ty { $($field:ident: $advice:literal, $reason:literal;)+ })+) => {
        /// The listed fields for the inspector, each with the text that follows its name in a warning.
        #[cfg(feature = "inspect")]
        pub const HARMFUL_DEFAULTS: &[(FieldId, &str)] = &[$($((<$name>::$field.id(), concat!($advice, ": ", $reason)),)+)+];

        $($(
            const _: () = {
                const INDEX: u8 = <$name>::$field.id().index();
                assert!(INDEX < CHECKED_FIELDS);

                pub struct Omitted {
                    #[deprecated = concat!("set `", stringify!($field), "` ", $advice, ": ", $reason)]
                    pub harmful_default: (),
                }

                impl ComposedField<$name, INDEX, false> {
                    /// Carries the warning.
                    #[allow(deprecated, reason = "the warning is for `compose!`")]
                    pub const VERDICT: Omitted = Omitted { harmful_default: () };
                }
            };
        )+)+
    };
}

harmful_defaults! {
    // Producers
    super::produce::ProduceRequest<'_> {
        acks: "to -1, for all in-sync replicas",
            "with the default of 0, the broker does not respond, so records are lost unnoticed";
        timeout_ms: "to a time such as 30_000",
            "with the default of 0, a replicated topic reports a timeout for records that it stores";
    }
    super::init_producer_id::InitProducerIdRequest<'_> {
        transactional_id: "to an id, or to `None` without transactions", "brokers refuse the default, an empty id";
    }
    super::end_txn::EndTxnRequest<'_> {
        committed: "to `true` to commit, or to `false` to abort", "the default aborts, so consumers never get the records";
    }

    // Consumers
    super::fetch::FetchPartition<'_> {
        partition_max_bytes: "to a size such as 1_048_576",
            "with the default of 0, one partition returns one batch, and the others look empty";
    }
    super::list_offsets::ListOffsetsRequest<'_> {
        replica_id: "to -1, for a consumer",
            "with the default of 0, the broker ignores the isolation level, so a consumer skips the records of open transactions";
    }
    super::list_offsets::ListOffsetsPartition<'_> {
        timestamp: "to -2 for the first offset, to -1 for the end, or to a time",
            "the default of 0 skips records without a timestamp, and finds no offset in an empty partition";
    }
    super::share_fetch::ShareFetchRequest<'_> {
        max_records: "to a count such as 500, or to 0 in version 0, which lacks it", "the default of 0 returns no records";
        batch_size: "to a count such as 500, or to 0 in version 0, which lacks it",
            "the default of 0 returns a range of offsets that ends before it begins";
    }

    // Groups
    super::join_group::JoinGroupRequest<'_> {
        session_timeout_ms: "to a time such as 45_000", "brokers refuse the default of 0";
        rebalance_timeout_ms: "to a time such as 300_000",
            "with the default of -1, the member is removed before it gets its partitions";
        protocol_type: "to the kind of group, such as \"consumer\"", "brokers refuse the default, an empty type";
    }
    super::sync_group::SyncGroupRequest<'_> {
        protocol_type: "to that of the JoinGroup request", "since version 5, brokers refuse the default of `None`";
        protocol_name: "to that of the JoinGroup response", "since version 5, brokers refuse the default of `None`";
    }
    super::offset_fetch::OffsetFetchRequestGroup<'_> {
        topics: "to a list, or to `None` for all", "the default, an empty list, returns no offsets";
    }
    super::describe_share_group_offsets::DescribeShareGroupOffsetsRequestGroup<'_> {
        topics: "to a list, or to `None` for all", "the default, an empty list, returns no offsets";
    }

    // Topics
    super::create_topics::CreatableTopic<'_> {
        num_partitions: "to a count, or to -1 with `assignments`", "brokers refuse the default of 0";
        replication_factor: "to a count, or to -1 with `assignments`", "brokers refuse the default of 0";
    }
    super::create_partitions::CreatePartitionsRequest<'_> {
        timeout_ms: "to a time such as 30_000", "with the default of 0, the request times out";
    }
    super::create_partitions::CreatePartitionsTopic<'_> {
        count: "to the new number of partitions", "brokers refuse the default of 0";
        assignments: "to a list, or to `None` to let the cluster choose", "brokers refuse the default, an empty list";
    }
    super::delete_topics::DeleteTopicsRequest<'_> {
        timeout_ms: "to a time such as 30_000", "with the default of 0, the request times out";
    }
    super::delete_records::DeleteRecordsRequest<'_> {
        timeout_ms: "to a time such as 30_000",
            "with the default of 0, a replicated topic reports a timeout for records that it deletes";
    }
    super::delete_records::DeleteRecordsPartition<'_> {
        offset: "to the first offset to keep", "the default of 0 succeeds, but deletes nothing";
    }

    // Configurations and quotas
    super::describe_configs::DescribeConfigsResource<'_> {
        resource_type: "to a `ConfigResource`, such as `TOPIC` (2)", "brokers refuse the default of 0";
    }
    super::alter_configs::AlterConfigsResource<'_> {
        resource_type: "to a `ConfigResource`, such as `TOPIC` (2)", "brokers refuse the default of 0";
    }
    super::incremental_alter_configs::AlterConfigsResource<'_> {
        resource_type: "to a `ConfigResource`, such as `TOPIC` (2)", "brokers refuse the default of 0";
    }
    super::describe_client_quotas::ComponentData<'_> {
        r#match: "to a name if `match_type` is 0, or else to `None`", "the default, an empty name, matches nothing or is refused";
    }
    super::alter_client_quotas::request::EntityData<'_> {
        entity_name: "to a name, or to `None` for the default quota", "brokers refuse the default, an empty name";
    }

    // Security
    super::create_acls::AclCreation<'_> {
        resource_type: "to a `ResourceType`, such as `TOPIC` (2)", "brokers close the connection for the default of 0";
        host: "to an address, or to \"*\" for all hosts", "brokers refuse the default, an empty host";
        operation: "to an `AclOperation`, such as `READ` (3)", "brokers close the connection for the default of 0";
        permission_type: "to an `AclPermissionType`, such as `ALLOW` (3)", "brokers close the connection for the default of 0";
    }
    super::describe_acls::DescribeAclsRequest<'_> {
        resource_type_filter: "to a `ResourceType`, such as `TOPIC` (2)", "brokers close the connection for the default of 0";
        resource_name_filter: "to a name, or to `None` for all resources", "the default, an empty name, matches no ACL";
        pattern_type_filter: "to a `PatternType`, such as `ANY` (1), or to `LITERAL` (3) in version 0, which lacks it",
            "the default matches only literal ACLs, so prefixed ones are not listed";
        principal_filter: "to a principal, or to `None` for all principals", "the default, an empty name, matches no ACL";
        host_filter: "to a host, or to `None` for all hosts", "the default, an empty name, matches no ACL";
        operation: "to an `AclOperation`, such as `READ` (3)", "brokers close the connection for the default of 0";
        permission_type: "to an `AclPermissionType`, such as `ALLOW` (3)", "brokers close the connection for the default of 0";
    }
    super::delete_acls::DeleteAclsFilter<'_> {
        resource_type_filter: "to a `ResourceType`, such as `TOPIC` (2)", "brokers close the connection for the default of 0";
        resource_name_filter: "to a name, or to `None` for all resources", "the default, an empty name, matches no ACL";
        pattern_type_filter: "to a `PatternType`, such as `ANY` (1), or to `LITERAL` (3) in version 0, which lacks it",
            "the default matches only literal ACLs, so prefixed ones stay in force";
        principal_filter: "to a principal, or to `None` for all principals", "the default, an empty name, matches no ACL";
        host_filter: "to a host, or to `None` for all hosts", "the default, an empty name, matches no ACL";
        operation: "to an `AclOperation`, such as `READ` (3)", "brokers close the connection for the default of 0";
        permission_type: "to an `AclPermissionType`, such as `ALLOW` (3)", "brokers close the connection for the default of 0";
    }
    super::alter_user_scram_credentials::ScramCredentialUpsertion<'_> {
        mechanism: "to a `ScramMechanism`, such as `SCRAM_SHA_256` (1)", "brokers refuse the default of 0";
        iterations: "to those of `salted_password`, at least 4_096", "brokers refuse the default of 0";
    }
    super::alter_user_scram_credentials::ScramCredentialDeletion<'_> {
        mechanism: "to a `ScramMechanism`, such as `SCRAM_SHA_256` (1)", "brokers refuse the default of 0";
    }
    super::describe_delegation_token::DescribeDelegationTokenRequest<'_> {
        owners: "to a list, or to `None` for all", "the default, an empty list, returns no tokens";
    }

    // The cluster
    super::api_versions::ApiVersionsRequest<'_> {
        client_software_name: "to a name such as \"my-device\"", "since version 3, brokers refuse the default, an empty name";
        client_software_version: "to a version such as \"1.0\"", "since version 3, brokers refuse the default, an empty version";
    }
    super::describe_log_dirs::DescribeLogDirsRequest<'_> {
        topics: "to a list, or to `None` for all", "with the default, an empty list, the directories look empty";
    }
    super::elect_leaders::ElectLeadersRequest<'_> {
        topic_partitions: "to a list, or to `None` for all", "the default, an empty list, succeeds, but elects no leader";
    }
    super::add_raft_voter::AddRaftVoterRequest<'_> {
        cluster_id: "to the cluster's id, or to `None`", "brokers refuse the default, an empty id";
    }
    super::remove_raft_voter::RemoveRaftVoterRequest<'_> {
        cluster_id: "to the cluster's id, or to `None`", "brokers refuse the default, an empty id";
    }
}
