//! ConsumerProtocolAssignment: the partitions one member of a classic consumer group may read.

use crate::define::prelude::*;

message! {
    /// Assignment in SyncGroup for the protocol type `consumer`, after a two-byte version. All
    /// versions are the same; their numbers follow those of the subscription.
    #[message(Data, versions = 0..=3)]
    pub struct ConsumerProtocolAssignment<'a> {
        /// Partitions of the member, by topic.
        pub assigned_partitions: Array<'a, TopicPartition<'a>> = since(0),
        /// Any data of the assignor; null for none.
        pub user_data: Option<&'a [u8]> = since(0).nullable_since(0).default(None),
    }
}

structure! {
    /// Assigned partitions of one topic.
    pub struct TopicPartition<'a> {
        /// Name of the topic.
        pub topic: &'a str = since(0).map_key().entity(Entity::TopicName),
        /// Partition numbers within that topic.
        pub partitions: Array<'a, i32> = since(0),
    }
}
