//! Messages without an API key, which are stored in logs or contained in other messages.

// Each submodule is named after the messages that it defines.

/// Entry in the index of aborted transactions of a log segment.
pub mod aborted_txn;
/// Records of consumer groups that brokers manage.
pub mod consumer_group;
/// Assignment of a consumer in a classic group.
pub mod consumer_protocol_assignment;
/// Subscription of a consumer in a classic group.
pub mod consumer_protocol_subscription;
/// Type in the key of a control record.
pub mod control_record_type_schema;
/// Principal that a broker passes on to the controller.
pub mod default_principal_data;
/// Value of a commit or abort marker.
pub mod end_txn_marker;
/// Record of a classic group.
pub mod group_metadata;
/// Control record with the version of KRaft.
pub mod k_raft_version_record;
/// Control record that opens the epoch of a KRaft leader.
pub mod leader_change_message;
/// Record of an offset that a group has committed.
pub mod offset_commit;
/// Control record that ends a snapshot.
pub mod snapshot_footer_record;
/// Control record that begins a snapshot.
pub mod snapshot_header_record;
/// Record of a transactional id.
pub mod transaction_log;
/// Control record with the voters of a KRaft partition.
pub mod voters_record;
