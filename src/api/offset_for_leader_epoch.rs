//! OffsetForLeaderEpoch (key 23): finds where a leader epoch ends in a partition, to detect
//! truncated logs (KIP-101).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Sent by followers and, since KIP-320, by consumers. Version 2 adds a check of the leader
        /// epoch (KIP-320), 3 the replica id.
        #[api(23, Request, response = super::OffsetForLeaderEpochResponse,
            versions = 0..=4, flexible = 4.., current = 2..=4)]
        #[listeners(broker)]
        pub struct OffsetForLeaderEpochRequest<'a> {
            /// Broker id of a follower; -1 for a consumer, -2 for a debug consumer that may see
            /// everything.
            pub replica_id: i32 = since(3).default(-2).ignorable().entity(Entity::BrokerId),
            /// Topics with the partitions to look up.
            pub topics: Array<'a, OffsetForLeaderTopic<'a>> = since(0),
        }
    }

    structure! {
        /// Partitions of one topic to look up.
        pub struct OffsetForLeaderTopic<'a> {
            /// Topic that the partitions belong to.
            pub topic: &'a str = since(0).map_key().entity(Entity::TopicName),
            /// Partitions, each with the epoch to look up.
            pub partitions: Array<'a, OffsetForLeaderPartition<'a>> = since(0),
        }
    }

    structure! {
        /// Epoch to look up in one partition.
        pub struct OffsetForLeaderPartition<'a> {
            /// Partition number within the topic.
            pub partition: i32 = since(0),
            /// Leader epoch that the client knows, for the broker to check; -1 for no check.
            pub current_leader_epoch: i32 = since(2).default(-1).ignorable(),
            /// Epoch whose end to find.
            pub leader_epoch: i32 = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// End offsets by topic and partition. Version 1 also returns the epoch that was found
        /// (KIP-279).
        #[api(23, Response, versions = 0..=4, flexible = 4.., current = 2..=4)]
        pub struct OffsetForLeaderEpochResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(2).ignorable(),
            /// Results by topic.
            pub topics: Array<'a, OffsetForLeaderTopicResult<'a>> = since(0),
        }
    }

    structure! {
        /// Results for one topic.
        pub struct OffsetForLeaderTopicResult<'a> {
            /// Topic that the results are for.
            pub topic: &'a str = since(0).map_key().entity(Entity::TopicName),
            /// One result per partition.
            pub partitions: Array<'a, EpochEndOffset<'a>> = since(0),
        }
    }

    structure! {
        /// End of an epoch in one partition.
        pub struct EpochEndOffset<'a> {
            /// Error for this partition, such as FENCED_LEADER_EPOCH; 0 for success.
            pub error_code: i16 = since(0),
            /// Partition number within the topic.
            pub partition: i32 = since(0),
            /// Requested epoch or, if the log does not have it, the next lower one; -1 for none.
            pub leader_epoch: i32 = since(1).default(-1).ignorable(),
            /// Offset right after the last record of that epoch; -1 for none.
            pub end_offset: i64 = since(0).default(-1),
        }
    }
}
