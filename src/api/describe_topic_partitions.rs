//! DescribeTopicPartitions (key 75): describes topics page by page (KIP-966).

pub use request::DescribeTopicPartitionsRequest;
pub use response::DescribeTopicPartitionsResponse;

/// The request and its structures. The response has other structures with the same names, so each
/// has its own module.
pub mod request {
    use crate::define::prelude::*;

    message! {
        /// Asks for topics and their partitions, with eligible leader replicas, one page at a time.
        #[api(75, Request, response = super::DescribeTopicPartitionsResponse,
            versions = 0..=0, flexible = 0..)]
        #[listeners(broker)]
        pub struct DescribeTopicPartitionsRequest<'a> {
            /// Topics to describe; empty for all.
            pub topics: Array<'a, TopicRequest<'a>> = since(0),
            /// Limit for the number of partitions in the response; the broker may return fewer.
            pub response_partition_limit: i32 = since(0).default(2000),
            /// Start of the page; null for the first page.
            pub cursor: Option<Cursor<'a>> = since(0).nullable_since(0).default(None),
        }
    }

    structure! {
        /// One topic to describe.
        pub struct TopicRequest<'a> {
            /// Name of the topic.
            pub name: &'a str = since(0).entity(Entity::TopicName),
        }
    }

    structure! {
        /// Partition with which a page begins.
        pub struct Cursor<'a> {
            /// Topic with which the page begins.
            pub topic_name: &'a str = since(0).entity(Entity::TopicName),
            /// Partition of that topic with which the page begins.
            pub partition_index: i32 = since(0),
        }
    }
}

/// The response and its structures.
pub mod response {
    use crate::define::prelude::*;

    message! {
        /// One page of topics and partitions.
        #[api(75, Response, versions = 0..=0, flexible = 0..)]
        pub struct DescribeTopicPartitionsResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0).ignorable(),
            /// Topics on this page.
            pub topics: Array<'a, DescribeTopicPartitionsResponseTopic<'a>> = since(0),
            /// Cursor to send for the next page; null on the last one.
            pub next_cursor: Option<Cursor<'a>> = since(0).nullable_since(0).default(None),
        }
    }

    structure! {
        /// One topic, or part of its partitions.
        pub struct DescribeTopicPartitionsResponseTopic<'a> {
            /// Error of this topic; 0 for none.
            pub error_code: i16 = since(0),
            /// Name of the topic; may be null.
            pub name: Option<&'a str> = since(0).nullable_since(0).map_key().entity(Entity::TopicName),
            /// Id of the topic.
            pub topic_id: Uuid = since(0).ignorable(),
            /// True for topics that Kafka keeps for itself, such as `__consumer_offsets`.
            pub is_internal: bool = since(0).ignorable(),
            /// Partitions of the topic that fit on this page.
            pub partitions: Array<'a, DescribeTopicPartitionsResponsePartition<'a>> = since(0),
            /// Operations that the client may perform on the topic: bit n stands for ACL operation
            /// n; -2147483648 if unknown.
            pub topic_authorized_operations: i32 = since(0).default(-2147483648),
        }
    }

    structure! {
        /// One partition and its replicas.
        pub struct DescribeTopicPartitionsResponsePartition<'a> {
            /// Error of this partition; 0 for none.
            pub error_code: i16 = since(0),
            /// Index of the partition.
            pub partition_index: i32 = since(0),
            /// Broker that leads the partition; -1 if there is none.
            pub leader_id: i32 = since(0).entity(Entity::BrokerId),
            /// Epoch of the leader; -1 if unknown.
            pub leader_epoch: i32 = since(0).default(-1).ignorable(),
            /// Brokers that have a replica.
            pub replica_nodes: Array<'a, i32> = since(0).entity(Entity::BrokerId),
            /// Brokers whose replica is in sync with the leader.
            pub isr_nodes: Array<'a, i32> = since(0).entity(Entity::BrokerId),
            /// Brokers outside the ISR that can be elected without loss of data; null if unknown
            /// (KIP-966).
            pub eligible_leader_replicas: Option<Array<'a, i32>> = since(0).nullable_since(0).default(None).entity(Entity::BrokerId),
            /// Brokers that were eligible leader replicas before, but no longer are; null if
            /// unknown.
            pub last_known_elr: Option<Array<'a, i32>> = since(0).nullable_since(0).default(None).entity(Entity::BrokerId),
            /// Brokers whose replica is offline.
            pub offline_replicas: Array<'a, i32> = since(0).ignorable().entity(Entity::BrokerId),
        }
    }

    structure! {
        /// Partition with which a page begins.
        pub struct Cursor<'a> {
            /// Topic with which the next page begins.
            pub topic_name: &'a str = since(0).entity(Entity::TopicName),
            /// Partition of that topic with which the next page begins.
            pub partition_index: i32 = since(0),
        }
    }
}
