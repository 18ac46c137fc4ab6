//! Constants for the nodes, leaders and features of a cluster.

#[cfg(doc)]
use crate::api::*;

/// The types of nodes that DescribeCluster lists (KIP-919).
///
/// They are values of these fields:
/// - [`field@describe_cluster::DescribeClusterRequest::endpoint_type`]
/// - [`field@describe_cluster::DescribeClusterResponse::endpoint_type`]
pub enum EndpointType {}

impl EndpointType {
    /// A type that the sender does not know.
    pub const UNKNOWN: i8 = 0;
    /// The brokers.
    pub const BROKER: i8 = 1;
    /// The controllers.
    pub const CONTROLLER: i8 = 2;
}

/// The types of leader elections (KIP-460).
///
/// They are values of [`field@elect_leaders::ElectLeadersRequest::election_type`].
pub enum ElectionType {}

impl ElectionType {
    /// Elects the preferred replica.
    pub const PREFERRED: i8 = 0;
    /// Elects any live replica if none is in sync, which may lose records.
    pub const UNCLEAN: i8 = 1;
}

/// The states of a leader after an election (KIP-704).
///
/// They are values of these fields:
/// - [`field@alter_partition::request::PartitionData::leader_recovery_state`]
/// - [`field@alter_partition::response::PartitionData::leader_recovery_state`]
/// - [`field@leader_and_isr::LeaderAndIsrPartitionState::leader_recovery_state`]
pub enum LeaderRecoveryState {}

impl LeaderRecoveryState {
    /// The election was clean, or the leader has recovered from it.
    pub const RECOVERED: i8 = 0;
    /// The leader is still recovering from an unclean election.
    pub const RECOVERING: i8 = 1;
}

/// The ways in which the level of a feature may change (KIP-778).
///
/// They are values of [`field@update_features::FeatureUpdateKey::upgrade_type`].
pub enum UpgradeType {}

impl UpgradeType {
    /// A type that the sender does not know.
    pub const UNKNOWN: i8 = 0;
    /// Raises the level.
    pub const UPGRADE: i8 = 1;
    /// Lowers the level, unless that loses metadata.
    pub const SAFE_DOWNGRADE: i8 = 2;
    /// Lowers the level, even if that loses metadata.
    pub const UNSAFE_DOWNGRADE: i8 = 3;
}

/// The extents of an update that a controller sends to a broker in ZooKeeper mode, which Kafka 4.0 has removed.
///
/// They are values of these fields:
/// - [`field@leader_and_isr::LeaderAndIsrRequest::type`]
/// - [`field@update_metadata::UpdateMetadataRequest::type`]
pub enum ControlRequestType {}

impl ControlRequestType {
    /// The controller has not stated the extent.
    pub const UNKNOWN: i8 = 0;
    /// The request contains only changes.
    pub const INCREMENTAL: i8 = 1;
    /// The request contains all partitions.
    pub const FULL: i8 = 2;
}
