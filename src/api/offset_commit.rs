//! OffsetCommit (key 8): stores the offsets up to which a group has processed its partitions.

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Sends offsets to the coordinator of the group. Version 6 adds leader epochs (KIP-320), 7
        /// static members (KIP-345), 9 the consumer protocol, 10 topic ids (both KIP-848).
        #[api(8, Request, response = super::OffsetCommitResponse,
            versions = 0..=10, flexible = 8.., current = 2..=10)]
        #[listeners(broker)]
        pub struct OffsetCommitRequest<'a> {
            /// Id of the group.
            pub group_id: &'a str = since(0).entity(Entity::GroupId),
            /// Generation of a classic group, or epoch of the member in the consumer protocol;
            /// -1 from clients that are not members.
            pub generation_id_or_member_epoch: i32 = since(1).default(-1).ignorable(),
            /// Id of the member; empty from clients that are not members.
            pub member_id: &'a str = since(1).ignorable(),
            /// Name of a static member (`group.instance.id`, KIP-345); null for a dynamic member.
            pub group_instance_id: Option<&'a str> = since(7).nullable_since(7).default(None),
            /// Time to keep the offsets, in milliseconds; -1 for the broker's setting. Only in
            /// versions 2 to 4 (KIP-211), so `call` and `send` choose one of those for any other value.
            // Kafka's schema calls this ignorable, but a broker that does not get it deletes the offsets early.
            pub retention_time_ms: i64 = versions(2, 4).default(-1),
            /// Offsets to commit, by topic.
            pub topics: Array<'a, OffsetCommitRequestTopic<'a>> = since(0),
        }
    }

    structure! {
        /// Offsets of one topic.
        pub struct OffsetCommitRequestTopic<'a> {
            /// Name of the topic, up to version 9.
            pub name: &'a str = versions(0, 9).ignorable().entity(Entity::TopicName),
            /// Id of the topic, since version 10 (KIP-848).
            pub topic_id: Uuid = since(10).ignorable(),
            /// Offsets by partition.
            pub partitions: Array<'a, OffsetCommitRequestPartition<'a>> = since(0),
        }
    }

    structure! {
        /// Offset of one partition.
        pub struct OffsetCommitRequestPartition<'a> {
            /// Partition number within the topic.
            pub partition_index: i32 = since(0),
            /// Offset of the next record to read: one more than that of the last processed record.
            pub committed_offset: i64 = since(0),
            /// Time of the commit, in milliseconds since the Unix epoch; -1 for the broker's clock.
            /// Only in version 1.
            pub commit_timestamp: i64 = versions(1, 1).default(-1),
            /// Leader epoch of the last processed record, to detect a truncated log; -1 if unknown
            /// (KIP-320).
            pub committed_leader_epoch: i32 = since(6).default(-1).ignorable(),
            /// Any text that the client wants to store with the offset; may be null.
            pub committed_metadata: Option<&'a str> = since(0).nullable_since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Tells whether the offsets were stored. Since version 4, the broker answers before it
        /// throttles (KIP-219). Version 9 adds errors of the consumer protocol, 10 topic ids (both
        /// KIP-848).
        #[api(8, Response, versions = 0..=10, flexible = 8.., current = 2..=10)]
        pub struct OffsetCommitResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(3).ignorable(),
            /// Results by topic.
            pub topics: Array<'a, OffsetCommitResponseTopic<'a>> = since(0),
        }
    }

    structure! {
        /// Results for one topic.
        pub struct OffsetCommitResponseTopic<'a> {
            /// Name of the topic, up to version 9.
            pub name: &'a str = versions(0, 9).ignorable().entity(Entity::TopicName),
            /// Id of the topic, since version 10 (KIP-848).
            pub topic_id: Uuid = since(10).ignorable(),
            /// Results by partition.
            pub partitions: Array<'a, OffsetCommitResponsePartition<'a>> = since(0),
        }
    }

    structure! {
        /// Result for one partition.
        pub struct OffsetCommitResponsePartition<'a> {
            /// Partition number within the topic.
            pub partition_index: i32 = since(0),
            /// Error for this partition; 0 for success.
            pub error_code: i16 = since(0),
        }
    }
}
