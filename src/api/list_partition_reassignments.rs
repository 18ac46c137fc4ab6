//! ListPartitionReassignments (key 46): lists the partitions that are being moved to other brokers
//! (KIP-455).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Asks which partitions are being moved to other brokers.
        #[api(46, Request, response = super::ListPartitionReassignmentsResponse,
            versions = 0..=0, flexible = 0..)]
        #[listeners(broker, controller)]
        pub struct ListPartitionReassignmentsRequest<'a> {
            /// Time to wait for the answer, in milliseconds.
            pub timeout_ms: i32 = since(0).default(60000),
            /// Topics to look up; null for all.
            pub topics: Option<Array<'a, ListPartitionReassignmentsTopics<'a>>> = since(0).nullable_since(0).default(None),
        }
    }

    structure! {
        /// Partitions of one topic to look at.
        pub struct ListPartitionReassignmentsTopics<'a> {
            /// Name of the topic.
            pub name: &'a str = since(0).entity(Entity::TopicName),
            /// Partition numbers within the topic.
            pub partition_indexes: Array<'a, i32> = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Lists only partitions that are being moved.
        #[api(46, Response, versions = 0..=0, flexible = 0..)]
        pub struct ListPartitionReassignmentsResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Error of the request as a whole; 0 for success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0),
            /// Moved partitions by topic.
            pub topics: Array<'a, OngoingTopicReassignment<'a>> = since(0),
        }
    }

    structure! {
        /// Moved partitions of one topic.
        pub struct OngoingTopicReassignment<'a> {
            /// Name of the topic.
            pub name: &'a str = since(0).entity(Entity::TopicName),
            /// Partitions that are being moved.
            pub partitions: Array<'a, OngoingPartitionReassignment<'a>> = since(0),
        }
    }

    structure! {
        /// One partition that is being moved.
        pub struct OngoingPartitionReassignment<'a> {
            /// Partition number within its topic.
            pub partition_index: i32 = since(0),
            /// Brokers that have a replica, including those that are getting or losing it.
            pub replicas: Array<'a, i32> = since(0).entity(Entity::BrokerId),
            /// Brokers that get a replica.
            pub adding_replicas: Array<'a, i32> = since(0).entity(Entity::BrokerId),
            /// Brokers that lose their replica at the end of the move.
            pub removing_replicas: Array<'a, i32> = since(0).entity(Entity::BrokerId),
        }
    }
}
