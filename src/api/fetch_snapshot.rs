//! FetchSnapshot (key 59): downloads a piece of a KRaft snapshot from the quorum leader (KIP-630).

pub use request::FetchSnapshotRequest;
pub use response::FetchSnapshotResponse;

/// The request and its structures. The response has other structures with the same names, so each
/// has its own module.
pub mod request {
    use crate::define::prelude::*;

    message! {
        /// Sent by replicas whose log is too far behind to catch up by Fetch. Only controllers
        /// serve this API. Version 1 adds the log directory of the replica (KIP-853).
        #[api(59, Request, response = super::FetchSnapshotResponse,
            versions = 0..=1, flexible = 0..)]
        #[listeners(controller)]
        pub struct FetchSnapshotRequest<'a> {
            /// Id of the sender's cluster; null if unknown.
            pub cluster_id: Option<&'a str> = since(0).nullable_since(0).tagged(0).default(None),
            /// Node id of the replica that downloads; -1 by default.
            pub replica_id: i32 = since(0).default(-1).entity(Entity::BrokerId),
            /// Maximum number of bytes to return, over all snapshots.
            pub max_bytes: i32 = since(0).default(0x7fffffff),
            /// KRaft topics to download from; in practice only the metadata log.
            pub topics: Array<'a, TopicSnapshot<'a>> = since(0),
        }
    }

    structure! {
        /// Snapshots to download from one topic.
        pub struct TopicSnapshot<'a> {
            /// Topic name, `__cluster_metadata` for the metadata log.
            pub name: &'a str = since(0).entity(Entity::TopicName),
            /// Partitions, each with a snapshot and a position.
            pub partitions: Array<'a, PartitionSnapshot<'a>> = since(0),
        }
    }

    structure! {
        /// Piece of a snapshot to download.
        pub struct PartitionSnapshot<'a> {
            /// Partition number; 0 for the metadata log.
            pub partition: i32 = since(0),
            /// Leader epoch that the replica knows; -1 when it knows none.
            pub current_leader_epoch: i32 = since(0),
            /// Snapshot to download.
            pub snapshot_id: SnapshotId<'a> = since(0),
            /// Byte offset in the snapshot file at which to continue.
            pub position: i64 = since(0),
            /// Log directory of the replica that downloads (KIP-853).
            pub replica_directory_id: Uuid = since(1).tagged(0).ignorable(),
        }
    }

    structure! {
        /// Identity of a snapshot.
        pub struct SnapshotId<'a> {
            /// Offset after the last record in the snapshot.
            pub end_offset: i64 = since(0),
            /// Leader epoch of the last record in the snapshot.
            pub epoch: i32 = since(0),
        }
    }
}

/// The response and its structures.
pub mod response {
    use crate::define::prelude::*;

    message! {
        /// Contains a piece of each snapshot, which can begin and end within a batch. Version 1
        /// adds the addresses of the leaders (KIP-853).
        #[api(59, Response, versions = 0..=1, flexible = 0..)]
        pub struct FetchSnapshotResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0).ignorable(),
            /// Error of the request as a whole; 0 for success.
            pub error_code: i16 = since(0),
            /// Results by topic.
            pub topics: Array<'a, TopicSnapshot<'a>> = since(0),
            /// Addresses of the leaders in the partition results.
            pub node_endpoints: Array<'a, NodeEndpoint<'a>> = since(1).tagged(0),
        }
    }

    structure! {
        /// Snapshot pieces of one topic.
        pub struct TopicSnapshot<'a> {
            /// Topic that the results are for.
            pub name: &'a str = since(0).entity(Entity::TopicName),
            /// One result per partition.
            pub partitions: Array<'a, PartitionSnapshot<'a>> = since(0),
        }
    }

    structure! {
        /// Piece of one snapshot.
        pub struct PartitionSnapshot<'a> {
            /// Partition number; 0 for the metadata log.
            pub index: i32 = since(0),
            /// Error for this partition, such as SNAPSHOT_NOT_FOUND; 0 for success.
            pub error_code: i16 = since(0),
            /// Snapshot that the bytes come from.
            pub snapshot_id: SnapshotId<'a> = since(0),
            /// Leader of the partition that the answering node knows.
            pub current_leader: LeaderIdAndEpoch<'a> = since(0).tagged(0),
            /// Length of the whole snapshot, in bytes.
            pub size: i64 = since(0),
            /// Byte offset in the snapshot at which this piece starts.
            pub position: i64 = since(0),
            /// Bytes of the snapshot. The first and the last batch can be incomplete.
            pub unaligned_records: Records<'a> = since(0),
        }
    }

    structure! {
        /// Identity of a snapshot.
        pub struct SnapshotId<'a> {
            /// Offset after the last record in the snapshot.
            pub end_offset: i64 = since(0),
            /// Leader epoch of the last record in the snapshot.
            pub epoch: i32 = since(0),
        }
    }

    structure! {
        /// Leader of a partition and its epoch.
        pub struct LeaderIdAndEpoch<'a> {
            /// Node that leads; -1 when unknown.
            pub leader_id: i32 = since(0).entity(Entity::BrokerId),
            /// Highest leader epoch that the answering node has seen.
            pub leader_epoch: i32 = since(0),
        }
    }

    structure! {
        /// Address of one leader.
        pub struct NodeEndpoint<'a> {
            /// Id of the node.
            pub node_id: i32 = since(1).map_key().entity(Entity::BrokerId),
            /// Host name or IP address to connect to.
            pub host: &'a str = since(1),
            /// TCP port to connect to.
            pub port: u16 = since(1),
        }
    }
}
