//! Constants of the APIs that write and read partitions.

#[cfg(doc)]
use crate::api::*;

/// The replicas that have to store records before the broker responds to the producer.
///
/// They are values of [`field@produce::ProduceRequest::acks`].
pub enum Acks {}

impl Acks {
    /// All in-sync replicas.
    pub const ALL: i16 = -1;
    /// No replica. The broker sends no response, so lost records go unnoticed.
    pub const NONE: i16 = 0;
    /// Only the leader.
    pub const LEADER: i16 = 1;
}

/// The isolation levels, which decide whether a consumer sees open and aborted transactions (KIP-98).
///
/// They are values of these fields:
/// - [`field@fetch::FetchRequest::isolation_level`]
/// - [`field@list_offsets::ListOffsetsRequest::isolation_level`]
#[doc(alias = "isolation.level")]
pub enum IsolationLevel {}

impl IsolationLevel {
    /// The partition ends at the high watermark.
    pub const READ_UNCOMMITTED: i8 = 0;
    /// The partition ends at the last stable offset, and Fetch responses list the aborted transactions.
    pub const READ_COMMITTED: i8 = 1;
}

/// The special timestamps that ask for a certain offset of a partition.
///
/// They are values of [`field@list_offsets::ListOffsetsPartition::timestamp`].
#[doc(alias = "OffsetSpec")]
pub enum ListOffsetsTimestamp {}

impl ListOffsetsTimestamp {
    /// The offset after the last record that the client can read.
    pub const LATEST: i64 = -1;
    /// The first offset that the partition still has.
    pub const EARLIEST: i64 = -2;
    /// The offset of the record with the highest timestamp. It needs version 7 (KIP-734).
    pub const MAX: i64 = -3;
    /// The first offset on the broker's own disk. It needs version 8 (KIP-405).
    pub const EARLIEST_LOCAL: i64 = -4;
    /// The last offset in tiered storage. It needs version 9 (KIP-1005).
    pub const LATEST_TIERED: i64 = -5;
    /// The first offset that is not yet in tiered storage. It needs version 11 (KIP-1023).
    pub const EARLIEST_PENDING_UPLOAD: i64 = -6;
}

/// The replica ids of senders that are not followers. A follower sends its broker id.
///
/// They are values of these fields:
/// - [`field@fetch::FetchRequest::replica_id`]
/// - [`field@fetch::ReplicaState::replica_id`]
/// - [`field@list_offsets::ListOffsetsRequest::replica_id`]
/// - [`field@offset_for_leader_epoch::OffsetForLeaderEpochRequest::replica_id`]
pub enum ReplicaId {}

impl ReplicaId {
    /// A consumer.
    pub const CONSUMER: i32 = -1;
    /// A debugging tool, which may also ask a replica that is not the leader.
    pub const DEBUGGING: i32 = -2;
    /// The broker itself, while it moves a replica to another log directory (KIP-113).
    pub const FUTURE_LOCAL: i32 = -3;
}

/// The epochs that open and close a fetch session (KIP-227) or a share session (KIP-932). The requests in between
/// count from 1.
///
/// They are values of these fields:
/// - [`field@fetch::FetchRequest::session_epoch`]
/// - [`field@share_fetch::ShareFetchRequest::share_session_epoch`]
/// - [`field@share_acknowledge::ShareAcknowledgeRequest::share_session_epoch`]
pub enum SessionEpoch {}

impl SessionEpoch {
    /// Opens a session. ShareAcknowledge cannot do that.
    pub const INITIAL: i32 = 0;
    /// Closes the session. Fetch requests without a session use it too.
    pub const FINAL: i32 = -1;
}
