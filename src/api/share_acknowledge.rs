//! ShareAcknowledge (key 79): a member of a share group acknowledges records (KIP-932).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Acknowledges records without fetching more (KIP-932). Version 0 was a preview that ended
        /// with Kafka 4.0; version 2 can renew the lock of records (KIP-1222).
        #[api(79, Request, response = super::ShareAcknowledgeResponse,
            versions = 0..=2, flexible = 0.., current = 1..=2, unstable = 0..=0)]
        #[listeners(broker)]
        pub struct ShareAcknowledgeRequest<'a> {
            /// Id of the share group; the type allows null, which names no group.
            pub group_id: Option<&'a str> = since(0).nullable_since(0).default(None).entity(Entity::GroupId),
            /// Id of the member that acknowledges; the type allows null, which names no member.
            pub member_id: Option<&'a str> = since(0).nullable_since(0),
            /// Number of this request in the share session; -1 ends the session. Brokers refuse 0,
            /// since only ShareFetch can begin a session.
            pub share_session_epoch: i32 = since(0),
            /// True if any acknowledgement has type 4, renew (KIP-1222).
            pub is_renew_ack: bool = since(2),
            /// Acknowledgements by topic.
            pub topics: Array<'a, AcknowledgeTopic<'a>> = since(0),
        }
    }

    structure! {
        /// Acknowledgements in one topic.
        pub struct AcknowledgeTopic<'a> {
            /// Id of the topic.
            pub topic_id: Uuid = since(0).map_key(),
            /// Acknowledgements by partition.
            pub partitions: Array<'a, AcknowledgePartition<'a>> = since(0),
        }
    }

    structure! {
        /// Acknowledgements in one partition.
        pub struct AcknowledgePartition<'a> {
            /// Partition number within the topic.
            pub partition_index: i32 = since(0).map_key(),
            /// Ranges of offsets to acknowledge.
            pub acknowledgement_batches: Array<'a, AcknowledgementBatch<'a>> = since(0),
        }
    }

    structure! {
        /// One range of offsets.
        pub struct AcknowledgementBatch<'a> {
            /// First offset of the range.
            pub first_offset: i64 = since(0),
            /// Last offset of the range, inclusive.
            pub last_offset: i64 = since(0),
            /// Types of the acknowledgements: 0 for a gap, 1 accepts the records, 2 releases them,
            /// 3 rejects them, 4 renews their lock (KIP-1222). One type for the whole range, or one
            /// for each offset.
            pub acknowledge_types: Array<'a, i8> = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Outcome for each partition (KIP-932). Version 2 tells how long records stay locked
        /// (KIP-1222).
        #[api(79, Response, versions = 0..=2, flexible = 0.., current = 1..=2, unstable = 0..=0)]
        pub struct ShareAcknowledgeResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Error of the whole request; 0 if there is none.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Time for which records are locked for the member that acquired them, in
            /// milliseconds.
            pub acquisition_lock_timeout_ms: i32 = since(2).ignorable(),
            /// Outcome by topic.
            pub responses: Array<'a, ShareAcknowledgeTopicResponse<'a>> = since(0),
            /// Addresses of new leaders, for partitions that failed with NOT_LEADER_OR_FOLLOWER.
            pub node_endpoints: Array<'a, NodeEndpoint<'a>> = since(0),
        }
    }

    structure! {
        /// Outcome within one topic.
        pub struct ShareAcknowledgeTopicResponse<'a> {
            /// Id of the topic.
            pub topic_id: Uuid = since(0).map_key(),
            /// Outcome by partition.
            pub partitions: Array<'a, PartitionData<'a>> = since(0),
        }
    }

    structure! {
        /// Outcome for one partition.
        pub struct PartitionData<'a> {
            /// Partition number within the topic.
            pub partition_index: i32 = since(0),
            /// Error for this partition; 0 on success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Leader of the partition as the broker knows it.
            pub current_leader: LeaderIdAndEpoch<'a> = since(0),
        }
    }

    structure! {
        /// Leader of a partition.
        pub struct LeaderIdAndEpoch<'a> {
            /// Broker id of the leader; -1 if none is known.
            pub leader_id: i32 = since(0),
            /// Newest leader epoch known.
            pub leader_epoch: i32 = since(0),
        }
    }

    structure! {
        /// Address of one broker.
        pub struct NodeEndpoint<'a> {
            /// Id of the broker.
            pub node_id: i32 = since(0).map_key().entity(Entity::BrokerId),
            /// Host name or address.
            pub host: &'a str = since(0),
            /// TCP port.
            pub port: i32 = since(0),
            /// Rack of the broker; null if it has none.
            pub rack: Option<&'a str> = since(0).nullable_since(0).default(None),
        }
    }
}
