//! DescribeProducers (key 61): lists the idempotent and transactional producers of partitions
//! (KIP-664).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Asks a broker for the producer state of its partitions, for instance to find hanging
        /// transactions.
        #[api(61, Request, response = super::DescribeProducersResponse,
            versions = 0..=0, flexible = 0..)]
        #[listeners(broker)]
        pub struct DescribeProducersRequest<'a> {
            /// Topics with the partitions to inspect.
            pub topics: Array<'a, TopicRequest<'a>> = since(0),
        }
    }

    structure! {
        /// Partitions of one topic to inspect.
        pub struct TopicRequest<'a> {
            /// Topic that the partitions belong to.
            pub name: &'a str = since(0).map_key().entity(Entity::TopicName),
            /// Partition numbers within the topic.
            pub partition_indexes: Array<'a, i32> = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Producer state by topic and partition.
        #[api(61, Response, versions = 0..=0, flexible = 0..)]
        pub struct DescribeProducersResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Results by topic.
            pub topics: Array<'a, TopicResponse<'a>> = since(0),
        }
    }

    structure! {
        /// Results for one topic.
        pub struct TopicResponse<'a> {
            /// Topic that the results are for.
            pub name: &'a str = since(0).entity(Entity::TopicName),
            /// One result per partition.
            pub partitions: Array<'a, PartitionResponse<'a>> = since(0),
        }
    }

    structure! {
        /// Producers of one partition.
        pub struct PartitionResponse<'a> {
            /// Partition number within the topic.
            pub partition_index: i32 = since(0),
            /// Error for this partition; 0 for success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Producers with state in this partition; empty for none.
            pub active_producers: Array<'a, ProducerState<'a>> = since(0),
        }
    }

    structure! {
        /// State of one producer.
        pub struct ProducerState<'a> {
            /// Id that the producer writes with.
            pub producer_id: i64 = since(0).entity(Entity::ProducerId),
            /// Epoch of the producer. It has 16 bits in other messages.
            pub producer_epoch: i32 = since(0),
            /// Sequence number of the producer's latest record; -1 for none.
            pub last_sequence: i32 = since(0).default(-1),
            /// Timestamp of the producer's latest batch, in milliseconds since the Unix epoch; -1
            /// for none.
            pub last_timestamp: i64 = since(0).default(-1),
            /// Epoch of the transaction coordinator that last wrote a marker for this producer; -1
            /// for none.
            pub coordinator_epoch: i32 = since(0),
            /// Offset at which the producer's open transaction begins; -1 if none is open.
            pub current_txn_start_offset: i64 = since(0).default(-1),
        }
    }
}
