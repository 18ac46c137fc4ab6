//! Constants for coordinators, and for consumer, share and streams groups.

#[cfg(doc)]
use crate::api::*;

/// The types of coordinators.
///
/// They are values of [`field@find_coordinator::FindCoordinatorRequest::key_type`].
pub enum CoordinatorType {}

impl CoordinatorType {
    /// The coordinator of a group. The key is the group id.
    pub const GROUP: i8 = 0;
    /// The coordinator of transactions. The key is the transactional id.
    pub const TRANSACTION: i8 = 1;
    /// The coordinator that stores the state of a share partition (KIP-932).
    pub const SHARE: i8 = 2;
}

/// The member epochs with which a heartbeat joins or leaves a group (KIP-848).
///
/// They are values of these fields:
/// - [`field@consumer_group_heartbeat::ConsumerGroupHeartbeatRequest::member_epoch`]
/// - [`field@share_group_heartbeat::ShareGroupHeartbeatRequest::member_epoch`]
/// - [`field@streams_group_heartbeat::StreamsGroupHeartbeatRequest::member_epoch`]
pub enum MemberEpoch {}

impl MemberEpoch {
    /// Joins the group.
    pub const JOIN_GROUP: i32 = 0;
    /// Leaves the group.
    pub const LEAVE_GROUP: i32 = -1;
    /// Leaves as a static member, which keeps its assignment until its session times out. Share groups have no
    /// static members.
    pub const LEAVE_GROUP_STATIC: i32 = -2;
}

/// The protocols that a member of a consumer group can use (KIP-1099).
///
/// They are values of [`field@consumer_group_describe::Member::member_type`].
pub enum MemberType {}

impl MemberType {
    /// The broker has not reported the protocol.
    pub const UNKNOWN: i8 = -1;
    /// The classic protocol, with JoinGroup and SyncGroup.
    pub const CLASSIC: i8 = 0;
    /// The consumer protocol, with ConsumerGroupHeartbeat.
    pub const CONSUMER: i8 = 1;
}

/// The ways in which a member of a share group acknowledges an offset (KIP-932).
///
/// They are values of these fields:
/// - [`field@share_fetch::AcknowledgementBatch::acknowledge_types`]
/// - [`field@share_acknowledge::AcknowledgementBatch::acknowledge_types`]
pub enum AcknowledgeType {}

impl AcknowledgeType {
    /// The offset has no record for the consumer.
    pub const GAP: i8 = 0;
    /// The consumer has processed the record.
    pub const ACCEPT: i8 = 1;
    /// The record is to be delivered again.
    pub const RELEASE: i8 = 2;
    /// The record cannot be processed, and is not to be delivered again.
    pub const REJECT: i8 = 3;
    /// The consumer is still processing the record, and extends its lock (KIP-1222).
    pub const RENEW: i8 = 4;
}

/// The ways in which a broker limits the records that one ShareFetch acquires (KIP-1206).
///
/// They are values of [`field@share_fetch::ShareFetchRequest::share_acquire_mode`].
#[doc(alias = "share.acquire.mode")]
pub enum ShareAcquireMode {}

impl ShareAcquireMode {
    /// Acquires whole batches, which may exceed `max_records`.
    pub const BATCH_OPTIMIZED: i8 = 0;
    /// Acquires at most `max_records` records.
    pub const RECORD_LIMIT: i8 = 1;
}

/// The states of a record in a share partition (KIP-932).
///
/// They are values of these fields:
/// - [`field@read_share_group_state::StateBatch::delivery_state`]
/// - [`field@write_share_group_state::StateBatch::delivery_state`]
#[doc(alias = "RecordState")]
pub enum DeliveryState {}

impl DeliveryState {
    /// The record can be delivered.
    pub const AVAILABLE: i8 = 0;
    /// A consumer has the lock on the record.
    pub const ACQUIRED: i8 = 1;
    /// A consumer has processed the record.
    pub const ACKNOWLEDGED: i8 = 2;
    /// The record is on its way to `ARCHIVED`.
    pub const ARCHIVING: i8 = 3;
    /// The record is not delivered any more.
    pub const ARCHIVED: i8 = 4;
}

/// The conditions that a coordinator reports to a member of a streams group (KIP-1071).
///
/// They are values of [`field@streams_group_heartbeat::response::Status::status_code`].
pub enum StreamsGroupStatus {}

impl StreamsGroupStatus {
    /// The member's topology is older than that of the group.
    pub const STALE_TOPOLOGY: i8 = 0;
    /// Source topics do not exist.
    pub const MISSING_SOURCE_TOPICS: i8 = 1;
    /// Topics have the wrong number of partitions.
    pub const INCORRECTLY_PARTITIONED_TOPICS: i8 = 2;
    /// Internal topics do not exist yet.
    pub const MISSING_INTERNAL_TOPICS: i8 = 3;
    /// A member has asked all members to shut down.
    pub const SHUTDOWN_APPLICATION: i8 = 4;
    /// The coordinator is waiting before it assigns tasks.
    pub const ASSIGNMENT_DELAYED: i8 = 5;
    /// The member has not sent all required client tags.
    pub const MISSING_CLIENT_TAGS: i8 = 6;
}

/// The results of asking for the full topology of a streams group (KIP-1331).
///
/// They are values of [`field@streams_group_describe::DescribedGroup::topology_description_status`].
#[doc(alias = "StreamsGroupTopologyDescriptionStatus")]
pub enum TopologyDescriptionStatus {}

impl TopologyDescriptionStatus {
    /// The request did not ask for the topology.
    pub const NOT_REQUESTED: i8 = 0;
    /// The broker has no topology for the group.
    pub const NOT_STORED: i8 = 1;
    /// The broker could not read the topology.
    pub const ERROR: i8 = 2;
    /// The response contains the topology.
    pub const AVAILABLE: i8 = 3;
}

/// The types of nodes in the topology of a streams group (KIP-1331).
///
/// They are values of these fields:
/// - [`field@streams_group_describe::TopologyDescriptionNode::node_type`]
/// - [`field@streams_group_topology_description_update::TopologyDescriptionNode::node_type`]
pub enum TopologyNodeType {}

impl TopologyNodeType {
    /// A node that reads from topics.
    pub const SOURCE: i8 = 1;
    /// A node that processes records.
    pub const PROCESSOR: i8 = 2;
    /// A node that writes to a topic.
    pub const SINK: i8 = 3;
}
