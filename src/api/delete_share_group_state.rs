//! DeleteShareGroupState (key 86): deletes the stored state of share-partitions (KIP-932).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Asks a share coordinator to delete the state of a share group in partitions.
        #[api(86, Request, response = super::DeleteShareGroupStateResponse,
            versions = 0..=0, flexible = 0..)]
        #[listeners(broker)]
        pub struct DeleteShareGroupStateRequest<'a> {
            /// Id of the share group.
            pub group_id: &'a str = since(0),
            /// Partitions whose state to delete, by topic.
            pub topics: Array<'a, DeleteStateData<'a>> = since(0),
        }
    }

    structure! {
        /// Partitions of one topic.
        pub struct DeleteStateData<'a> {
            /// Id of the topic.
            pub topic_id: Uuid = since(0),
            /// Partitions whose state to delete.
            pub partitions: Array<'a, PartitionData<'a>> = since(0),
        }
    }

    structure! {
        /// One partition.
        pub struct PartitionData<'a> {
            /// Index of the partition.
            pub partition: i32 = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Contains a result for each partition.
        #[api(86, Response, versions = 0..=0, flexible = 0..)]
        pub struct DeleteShareGroupStateResponse<'a> {
            /// Results by topic.
            pub results: Array<'a, DeleteStateResult<'a>> = since(0),
        }
    }

    structure! {
        /// Results for one topic.
        pub struct DeleteStateResult<'a> {
            /// Id of the topic.
            pub topic_id: Uuid = since(0),
            /// Results by partition.
            pub partitions: Array<'a, PartitionResult<'a>> = since(0),
        }
    }

    structure! {
        /// Result for one partition.
        pub struct PartitionResult<'a> {
            /// Index of the partition.
            pub partition: i32 = since(0),
            /// Error for this partition; 0 for success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0).default(None),
        }
    }
}
