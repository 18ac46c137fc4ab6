//! ShareGroupHeartbeat (key 76): joins a share group, stays in it or leaves it (KIP-932).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Membership and subscription of one share consumer; unchanged parts may be left out.
        /// Version 0 was a preview that ended with Kafka 4.0.
        #[api(76, Request, response = super::ShareGroupHeartbeatResponse,
            versions = 0..=1, flexible = 0.., current = 1..=1, unstable = 0..=0)]
        #[listeners(broker)]
        pub struct ShareGroupHeartbeatRequest<'a> {
            /// Share group to be a member of.
            pub group_id: &'a str = since(0).entity(Entity::GroupId),
            /// Id of the member, which the client chooses and keeps until its process ends.
            pub member_id: &'a str = since(0),
            /// Epoch of the member; 0 to join, -1 to leave.
            pub member_epoch: i32 = since(0),
            /// Rack of the consumer; null for none or when unchanged.
            pub rack_id: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Topics subscribed to; null when unchanged.
            pub subscribed_topic_names: Option<Array<'a, &'a str>> = since(0).nullable_since(0).default(None).entity(Entity::TopicName),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// The member's new epoch, when to send the next heartbeat and, where needed, the
        /// partitions to fetch from.
        #[api(76, Response, versions = 0..=1, flexible = 0.., current = 1..=1, unstable = 0..=0)]
        pub struct ShareGroupHeartbeatResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Error of the heartbeat, such as UNKNOWN_MEMBER_ID; 0 for success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Id of the member, as the client chose it; null on error.
            pub member_id: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Epoch to send with the next heartbeat.
            pub member_epoch: i32 = since(0),
            /// Time until the next heartbeat is due, in milliseconds.
            pub heartbeat_interval_ms: i32 = since(0),
            /// Partitions to fetch from; null if the response contains no assignment.
            pub assignment: Option<Assignment<'a>> = since(0).nullable_since(0).default(None),
        }
    }

    structure! {
        /// Complete assignment of the member.
        pub struct Assignment<'a> {
            /// Partitions by topic; other members may share them.
            pub topic_partitions: Array<'a, TopicPartitions<'a>> = since(0),
        }
    }

    structure! {
        /// Assigned partitions of one topic.
        pub struct TopicPartitions<'a> {
            /// Id of the topic.
            pub topic_id: Uuid = since(0),
            /// Partition numbers within the topic.
            pub partitions: Array<'a, i32> = since(0),
        }
    }
}
