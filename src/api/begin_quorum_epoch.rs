//! BeginQuorumEpoch (key 53): a newly elected KRaft leader announces itself to the voters
//! (KIP-595).

pub use request::BeginQuorumEpochRequest;
pub use response::BeginQuorumEpochResponse;

/// The request and its structures. The response has other structures with the same names, so each
/// has its own module.
pub mod request {
    use crate::define::prelude::*;

    message! {
        /// Sent by a controller that won an election, so that voters follow it. Only controllers
        /// serve this API. Version 1 adds the id of the receiving voter and the endpoints of the
        /// leader (KIP-853).
        #[api(53, Request, response = super::BeginQuorumEpochResponse,
            versions = 0..=1, flexible = 1..)]
        #[listeners(controller)]
        pub struct BeginQuorumEpochRequest<'a> {
            /// Id of the sender's cluster, for the receiver to check; null for no check.
            pub cluster_id: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Node id of the voter that should receive the request; -1 if unknown.
            pub voter_id: i32 = since(1).default(-1).ignorable().entity(Entity::BrokerId),
            /// KRaft topics; in practice only the metadata log.
            pub topics: Array<'a, TopicData<'a>> = since(0),
            /// Addresses under which the new leader can be reached.
            pub leader_endpoints: Array<'a, LeaderEndpoint<'a>> = since(1).ignorable(),
        }
    }

    structure! {
        /// One KRaft topic.
        pub struct TopicData<'a> {
            /// Topic name, `__cluster_metadata` for the metadata log.
            pub topic_name: &'a str = since(0).entity(Entity::TopicName),
            /// Partitions that have a new leader.
            pub partitions: Array<'a, PartitionData<'a>> = since(0),
        }
    }

    structure! {
        /// New leader of one partition.
        pub struct PartitionData<'a> {
            /// Partition number; 0 for the metadata log.
            pub partition_index: i32 = since(0),
            /// Id of the log directory of the receiving voter (KIP-853).
            pub voter_directory_id: Uuid = since(1).ignorable(),
            /// Replica that won the election.
            pub leader_id: i32 = since(0).entity(Entity::BrokerId),
            /// Epoch of the new leader.
            pub leader_epoch: i32 = since(0),
        }
    }

    structure! {
        /// Address of the leader on one listener.
        pub struct LeaderEndpoint<'a> {
            /// Listener name, such as `CONTROLLER`.
            pub name: &'a str = since(1).map_key(),
            /// Host name or IP address of the leader.
            pub host: &'a str = since(1),
            /// TCP port of the leader.
            pub port: u16 = since(1),
        }
    }
}

/// The response and its structures.
pub mod response {
    use crate::define::prelude::*;

    message! {
        /// Accepts the leader, or names a newer one. Version 1 adds the addresses of the leaders
        /// (KIP-853).
        #[api(53, Response, versions = 0..=1, flexible = 1..)]
        pub struct BeginQuorumEpochResponse<'a> {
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
        /// Result for one partition, with the leader that the voter knows.
        pub struct PartitionData<'a> {
            /// Partition number; 0 for the metadata log.
            pub partition_index: i32 = since(0),
            /// Error for this partition; 0 when the voter follows the leader.
            pub error_code: i16 = since(0),
            /// Leader that the voter knows; -1 for none.
            pub leader_id: i32 = since(0).entity(Entity::BrokerId),
            /// Highest leader epoch that the voter has seen.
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
