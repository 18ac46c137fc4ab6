//! DeleteShareGroupOffsets (key 92): deletes the offsets of a share group in topics (KIP-932).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Deletes the offsets of a share group in all partitions of topics. The group must have no
        /// members.
        #[api(92, Request, response = super::DeleteShareGroupOffsetsResponse,
            versions = 0..=0, flexible = 0..)]
        #[listeners(broker)]
        pub struct DeleteShareGroupOffsetsRequest<'a> {
            /// Name of the share group.
            pub group_id: &'a str = since(0).entity(Entity::GroupId),
            /// Topics whose offsets to delete.
            pub topics: Array<'a, DeleteShareGroupOffsetsRequestTopic<'a>> = since(0),
        }
    }

    structure! {
        /// One topic whose offsets to delete.
        pub struct DeleteShareGroupOffsetsRequestTopic<'a> {
            /// Name of the topic.
            pub topic_name: &'a str = since(0).entity(Entity::TopicName),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// One result per topic.
        #[api(92, Response, versions = 0..=0, flexible = 0..)]
        pub struct DeleteShareGroupOffsetsResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Error of the request as a whole; 0 for success.
            pub error_code: i16 = since(0),
            /// Message for the error of the whole request; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Result for each topic.
            pub responses: Array<'a, DeleteShareGroupOffsetsResponseTopic<'a>> = since(0),
        }
    }

    structure! {
        /// Result for one topic.
        pub struct DeleteShareGroupOffsetsResponseTopic<'a> {
            /// Name of the topic.
            pub topic_name: &'a str = since(0).entity(Entity::TopicName),
            /// Id of the topic.
            pub topic_id: Uuid = since(0),
            /// Error for this topic; 0 for success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0).default(None),
        }
    }
}
