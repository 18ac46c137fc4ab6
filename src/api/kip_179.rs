//! AlterTopics and ReplicaStatus, as KIP-179 proposed them: clients change partitions and replicas
//! of topics through a broker, and follow how far the new replicas have come.
//!
//! They were never released, so they have no API key and are not in the registry. Other crates can
//! define such messages in the same way.

/// Changes topics.
pub mod alter_topics {
    pub use request::*;
    pub use response::*;

    mod request {
        use crate::define::prelude::*;

        message! {
            /// Changes the number of partitions, the replication factor or the replicas of topics
            /// (KIP-179). The proposal lets any broker take it. Only one reassignment can run at a time.
            #[message(Request, response = super::AlterTopicsResponse, versions = 0..=0)]
            pub struct AlterTopicsRequest<'a> {
                /// Topics to change.
                pub alter_topic_requests: Array<'a, AlterTopicRequest<'a>> = since(0),
                /// True to check the request without applying it.
                pub validate_only: bool = since(0),
            }
        }

        structure! {
            /// Changes of one topic.
            pub struct AlterTopicRequest<'a> {
                /// Topic name.
                pub topic: &'a str = since(0),
                /// Number of partitions.
                pub num_partitions: i32 = since(0),
                /// Number of replicas of each partition.
                pub replication_factor: i16 = since(0),
                /// Brokers by partition; if empty, the broker assigns them.
                pub partition_assignment: Array<'a, PartitionAssignment<'a>> = since(0),
            }
        }

        structure! {
            /// Brokers of one partition.
            pub struct PartitionAssignment<'a> {
                /// Partition number within the topic.
                pub partition_id: i32 = since(0),
                /// Ids of the brokers that should have a replica.
                pub brokers: Array<'a, i32> = since(0),
            }
        }
    }

    mod response {
        use crate::define::prelude::*;

        message! {
            /// Tells for each topic whether the change has begun.
            #[message(Response, versions = 0..=0)]
            pub struct AlterTopicsResponse<'a> {
                /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
                pub throttle_time_ms: i32 = since(0),
                /// Outcome by topic.
                pub topic_errors: Array<'a, TopicError<'a>> = since(0),
            }
        }

        structure! {
            /// Outcome for one topic.
            pub struct TopicError<'a> {
                /// Topic name.
                pub topic: &'a str = since(0),
                /// Error of this topic; 0 if the change has begun. While another reassignment runs, it is
                /// PARTITION_REASSIGNMENT_IN_PROGRESS, which Kafka calls REASSIGNMENT_IN_PROGRESS.
                pub error_code: i16 = since(0),
                /// Message for the error; null if there is none.
                pub error_message: Option<&'a str> = since(0).nullable_since(0),
            }
        }
    }
}

/// Returns the lag of replicas.
pub mod replica_status {
    pub use request::*;
    pub use response::*;

    mod request {
        use crate::define::prelude::*;

        message! {
            /// Asks how far some replicas lag behind their leaders (KIP-179).
            #[message(Request, response = super::ReplicaStatusResponse, versions = 0..=0)]
            pub struct ReplicaStatusRequest<'a> {
                /// Replicas to look up.
                pub replica_status_requests: Array<'a, ReplicaStatusRequestReplica<'a>> = since(0),
            }
        }

        structure! {
            /// One replica.
            pub struct ReplicaStatusRequestReplica<'a> {
                /// Topic name.
                pub topic: &'a str = since(0),
                /// Partition number within the topic.
                pub partition_id: i32 = since(0),
                /// Id of the follower.
                pub broker: i32 = since(0),
            }
        }
    }

    mod response {
        use crate::define::prelude::*;

        message! {
            /// Contains the lag of each replica.
            #[message(Response, versions = 0..=0)]
            pub struct ReplicaStatusResponse<'a> {
                /// Status by replica.
                pub replica_status: Array<'a, ReplicaStatus<'a>> = since(0),
            }
        }

        structure! {
            /// Lag of one replica.
            pub struct ReplicaStatus<'a> {
                /// Topic name. An unknown topic gets the error INVALID_TOPIC_EXCEPTION.
                pub topic: &'a str = since(0),
                /// Partition number within the topic. A number that the topic lacks gets the error
                /// INVALID_PARTITIONS.
                pub partition_id: i32 = since(0),
                /// Id of the follower. An unknown broker gets the error UNKNOWN_MEMBER_ID, and one that
                /// does not follow this partition gets UNKNOWN_TOPIC_OR_PARTITION.
                pub broker: i32 = since(0),
                /// Error of this replica; 0 if its status is known. KIP-179 anticipates the errors of the
                /// three fields before this one, and CLUSTER_AUTHORIZATION_FAILED if the client lacks
                /// permission.
                pub error_code: i16 = since(0),
                /// Time of the status, in milliseconds since the Unix epoch.
                pub status_time: i64 = since(0),
                /// Number of messages that the follower lacks.
                pub lag: i64 = since(0),
            }
        }
    }
}
