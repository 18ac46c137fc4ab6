//! Vote (key 52): asks a KRaft voter for its vote in a leader election (KIP-595).

pub use request::VoteRequest;
pub use response::VoteResponse;

/// The request and its structures. The response has other structures with the same names, so each
/// has its own module.
pub mod request {
    use crate::define::prelude::*;

    message! {
        /// Sent by a replica that wants to lead. Only controllers serve this API. Version 1 adds
        /// directory ids and the receiving voter (KIP-853), version 2 the pre-vote (KIP-996).
        #[api(52, Request, response = super::VoteResponse, versions = 0..=2, flexible = 0..)]
        #[listeners(controller)]
        pub struct VoteRequest<'a> {
            /// Id of the sender's cluster, for the receiver to check; null for no check.
            pub cluster_id: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Node id of the voter that should receive the request; -1 if unknown.
            pub voter_id: i32 = since(1).default(-1).ignorable().entity(Entity::BrokerId),
            /// KRaft topics; in practice only the metadata log.
            pub topics: Array<'a, TopicData<'a>> = since(0),
        }
    }

    structure! {
        /// One KRaft topic.
        pub struct TopicData<'a> {
            /// Topic name, `__cluster_metadata` for the metadata log.
            pub topic_name: &'a str = since(0).entity(Entity::TopicName),
            /// Partitions to elect a leader for.
            pub partitions: Array<'a, PartitionData<'a>> = since(0),
        }
    }

    structure! {
        /// State of the sender in one partition.
        pub struct PartitionData<'a> {
            /// Partition number; 0 for the metadata log.
            pub partition_index: i32 = since(0),
            /// Epoch of the sender.
            pub replica_epoch: i32 = since(0),
            /// Node id of the sender, which asks for the vote.
            pub replica_id: i32 = since(0).entity(Entity::BrokerId),
            /// Log directory of the sender (KIP-853).
            pub replica_directory_id: Uuid = since(1).ignorable(),
            /// Id of the log directory of the receiving voter (KIP-853).
            pub voter_directory_id: Uuid = since(1).ignorable(),
            /// Epoch of the last record in the sender's log; voters refuse a log older than theirs.
            pub last_offset_epoch: i32 = since(0),
            /// End offset of the sender's log.
            pub last_offset: i64 = since(0),
            /// True to only ask if the voter would grant its vote, which changes no persistent
            /// state (KIP-996).
            pub pre_vote: bool = since(2),
        }
    }
}

/// The response and its structures.
pub mod response {
    use crate::define::prelude::*;

    message! {
        /// Grants or refuses the vote. Version 1 adds the leaders' addresses (KIP-853), version 2
        /// answers pre-votes (KIP-996).
        #[api(52, Response, versions = 0..=2, flexible = 0..)]
        pub struct VoteResponse<'a> {
            /// Error of the request as a whole; 0 for success.
            pub error_code: i16 = since(0),
            /// Results by topic.
            pub topics: Array<'a, TopicData<'a>> = since(0),
            /// Addresses of the leaders in the partition results.
            pub node_endpoints: Array<'a, NodeEndpoint<'a>> = since(1).tagged(0),
        }
    }

    structure! {
        /// Results for one KRaft topic.
        pub struct TopicData<'a> {
            /// Topic that the results are for.
            pub topic_name: &'a str = since(0).entity(Entity::TopicName),
            /// One result per partition.
            pub partitions: Array<'a, PartitionData<'a>> = since(0),
        }
    }

    structure! {
        /// The voter's decision for one partition.
        pub struct PartitionData<'a> {
            /// Partition number; 0 for the metadata log.
            pub partition_index: i32 = since(0),
            /// Error for this partition; 0 when the request was processed.
            pub error_code: i16 = since(0),
            /// Leader that the voter knows; -1 for none.
            pub leader_id: i32 = since(0).entity(Entity::BrokerId),
            /// Highest leader epoch that the voter has seen.
            pub leader_epoch: i32 = since(0),
            /// True when the sender gets the vote.
            pub vote_granted: bool = since(0),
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
