//! AlterPartitionReassignments (key 45): starts or cancels partition moves (KIP-455).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Starts, changes or cancels moves of partitions to other brokers. Version 1 can forbid
        /// changes of the replication factor (KIP-860).
        #[api(45, Request, response = super::AlterPartitionReassignmentsResponse,
            versions = 0..=1, flexible = 0..)]
        #[listeners(broker, controller)]
        pub struct AlterPartitionReassignmentsRequest<'a> {
            /// Time that the broker may take to accept the changes, in milliseconds. The data is
            /// moved later.
            pub timeout_ms: i32 = since(0).default(60000),
            /// True to allow a different number of replicas than now (KIP-860).
            pub allow_replication_factor_change: bool = since(1).default(true),
            /// Topics with partitions to move.
            pub topics: Array<'a, ReassignableTopic<'a>> = since(0),
        }
    }

    structure! {
        /// Partitions of one topic to move.
        pub struct ReassignableTopic<'a> {
            /// Name of the topic.
            pub name: &'a str = since(0).entity(Entity::TopicName),
            /// Partitions whose move to start, change or cancel.
            pub partitions: Array<'a, ReassignablePartition<'a>> = since(0),
        }
    }

    structure! {
        /// New brokers of one partition.
        pub struct ReassignablePartition<'a> {
            /// Partition number within its topic.
            pub partition_index: i32 = since(0),
            /// Ids of the brokers that should have the partition, with the preferred leader first;
            /// null cancels the current move.
            pub replicas: Option<Array<'a, i32>> = since(0).nullable_since(0).default(None).entity(Entity::BrokerId),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Tells for each partition whether the move was accepted, not whether it has finished.
        #[api(45, Response, versions = 0..=1, flexible = 0..)]
        pub struct AlterPartitionReassignmentsResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// True if the replication factor was allowed to change (KIP-860).
            pub allow_replication_factor_change: bool = since(1).default(true).ignorable(),
            /// Error of the request as a whole; 0 for success.
            pub error_code: i16 = since(0),
            /// Message for the error of the whole request; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0),
            /// Outcome for each requested topic.
            pub responses: Array<'a, ReassignableTopicResponse<'a>> = since(0),
        }
    }

    structure! {
        /// Outcome for the partitions of one topic.
        pub struct ReassignableTopicResponse<'a> {
            /// Name of the topic.
            pub name: &'a str = since(0).entity(Entity::TopicName),
            /// Outcome for each partition of the topic.
            pub partitions: Array<'a, ReassignablePartitionResponse<'a>> = since(0),
        }
    }

    structure! {
        /// Outcome for one partition.
        pub struct ReassignablePartitionResponse<'a> {
            /// Partition number within its topic.
            pub partition_index: i32 = since(0),
            /// Error for this partition; 0 if the move was accepted.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0),
        }
    }
}
