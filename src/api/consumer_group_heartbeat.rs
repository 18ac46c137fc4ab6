//! ConsumerGroupHeartbeat (key 68): joins a consumer group of the new rebalance protocol, stays in
//! it or leaves it (KIP-848).

pub use request::ConsumerGroupHeartbeatRequest;
pub use response::ConsumerGroupHeartbeatResponse;

/// The request and its structures. The response has other structures with the same names, so each
/// has its own module.
pub mod request {
    use crate::define::prelude::*;

    message! {
        /// Membership, subscription and partitions of one consumer; unchanged parts may be left
        /// out. Version 1 adds the regular expression, and lets the client choose its member id
        /// (KIP-1082).
        #[api(68, Request, response = super::ConsumerGroupHeartbeatResponse,
            versions = 0..=1, flexible = 0..)]
        #[listeners(broker)]
        pub struct ConsumerGroupHeartbeatRequest<'a> {
            /// Consumer group to be a member of.
            pub group_id: &'a str = since(0).entity(Entity::GroupId),
            /// Id of the member. Since version 1, the client has to choose it, and keeps it until
            /// its process ends.
            pub member_id: &'a str = since(0),
            /// Epoch of the member; 0 to join, -1 to leave, -2 to leave for a while as a static
            /// member.
            pub member_epoch: i32 = since(0),
            /// Static member name (`group.instance.id`); null for a dynamic member or when
            /// unchanged.
            pub instance_id: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Rack of the consumer; null for none or when unchanged.
            pub rack_id: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Time that the member has to give up partitions, in milliseconds; -1 when unchanged,
            /// which is not allowed when joining.
            pub rebalance_timeout_ms: i32 = since(0).default(-1),
            /// Topics subscribed to by name; null when unchanged.
            pub subscribed_topic_names: Option<Array<'a, &'a str>> = since(0).nullable_since(0).default(None).entity(Entity::TopicName),
            /// Pattern of topic names, matched by the broker; null when unchanged.
            pub subscribed_topic_regex: Option<&'a str> = since(1).nullable_since(1).default(None),
            /// Assignor that the coordinator should run; null for no preference or when unchanged.
            pub server_assignor: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Partitions that the member has now; null when unchanged. Has to be empty when
            /// joining.
            pub topic_partitions: Option<Array<'a, TopicPartitions<'a>>> = since(0).nullable_since(0).default(None),
        }
    }

    structure! {
        /// Partitions of one topic that the member has.
        pub struct TopicPartitions<'a> {
            /// Id of the topic.
            pub topic_id: Uuid = since(0),
            /// Partition numbers within the topic.
            pub partitions: Array<'a, i32> = since(0),
        }
    }

    impl<'a> ConsumerGroupHeartbeatRequest<'a> {
        /// Returns a request to join a group and read these topics. In a rebalance, the member has
        /// 5 minutes to give up partitions.
        ///
        /// `member_id` has to be unique, such as a random UUID.
        #[inline]
        pub fn join(group_id: &'a str, member_id: &'a str, topics: Array<'a, &'a str>) -> Self {
            Self {
                group_id,
                member_id,
                rebalance_timeout_ms: 300_000,
                subscribed_topic_names: Some(topics),
                topic_partitions: Some(Array::default()),
                ..Self::default()
            }
        }

        /// Returns a request which tells that the member is alive and nothing has changed.
        /// `member_epoch` is the epoch from the last response.
        #[inline]
        pub fn stay(group_id: &'a str, member_id: &'a str, member_epoch: i32) -> Self {
            Self { group_id, member_id, member_epoch, ..Self::default() }
        }
    }
}

/// The response and its structures.
pub mod response {
    use crate::define::prelude::*;

    message! {
        /// The member's new epoch, when to send the next heartbeat and, where needed, the
        /// partitions to work on.
        #[api(68, Response, versions = 0..=1, flexible = 0..)]
        pub struct ConsumerGroupHeartbeatResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Error of the heartbeat, such as FENCED_MEMBER_EPOCH; 0 for success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Id of the member, which the coordinator may have chosen in version 0 (KIP-1082);
            /// null on an error.
            pub member_id: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Epoch to send with the next heartbeat.
            pub member_epoch: i32 = since(0),
            /// Time until the next heartbeat is due, in milliseconds.
            pub heartbeat_interval_ms: i32 = since(0),
            /// Partitions that the member should have; null if the response contains no assignment.
            pub assignment: Option<Assignment<'a>> = since(0).nullable_since(0).default(None),
        }
    }

    structure! {
        /// Complete assignment of the member.
        pub struct Assignment<'a> {
            /// Partitions by topic. The member can read them at once.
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
