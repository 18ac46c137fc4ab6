//! OffsetDelete (key 47): deletes committed offsets of a consumer group (KIP-496).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Deletes the offsets of partitions. Brokers refuse this for topics to which the group
        /// still subscribes.
        #[api(47, Request, response = super::OffsetDeleteResponse, versions = 0..=0)]
        #[listeners(broker)]
        pub struct OffsetDeleteRequest<'a> {
            /// Name of the group.
            pub group_id: &'a str = since(0).entity(Entity::GroupId),
            /// Topics whose offsets are to be deleted.
            pub topics: Array<'a, OffsetDeleteRequestTopic<'a>> = since(0),
        }
    }

    structure! {
        /// Partitions of one topic.
        pub struct OffsetDeleteRequestTopic<'a> {
            /// Name of the topic.
            pub name: &'a str = since(0).map_key().entity(Entity::TopicName),
            /// Partitions whose offset to delete.
            pub partitions: Array<'a, OffsetDeleteRequestPartition<'a>> = since(0),
        }
    }

    structure! {
        /// One partition.
        pub struct OffsetDeleteRequestPartition<'a> {
            /// Partition number within its topic.
            pub partition_index: i32 = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// One result per partition.
        #[api(47, Response, versions = 0..=0)]
        pub struct OffsetDeleteResponse<'a> {
            /// Error of the request as a whole; 0 for success.
            pub error_code: i16 = since(0),
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0).ignorable(),
            /// Results by topic.
            pub topics: Array<'a, OffsetDeleteResponseTopic<'a>> = since(0),
        }
    }

    structure! {
        /// Results of one topic.
        pub struct OffsetDeleteResponseTopic<'a> {
            /// Name of the topic.
            pub name: &'a str = since(0).map_key().entity(Entity::TopicName),
            /// Results by partition.
            pub partitions: Array<'a, OffsetDeleteResponsePartition<'a>> = since(0),
        }
    }

    structure! {
        /// Result for one partition.
        pub struct OffsetDeleteResponsePartition<'a> {
            /// Partition number within its topic.
            pub partition_index: i32 = since(0).map_key(),
            /// Error for this partition; 0 for success.
            pub error_code: i16 = since(0),
        }
    }
}
