//! ReadShareGroupState (key 84): reads the stored state of share-partitions (KIP-932).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Asks a share coordinator for the stored state of partitions of a share group.
        #[api(84, Request, response = super::ReadShareGroupStateResponse,
            versions = 0..=0, flexible = 0..)]
        #[listeners(broker)]
        pub struct ReadShareGroupStateRequest<'a> {
            /// Id of the share group.
            pub group_id: &'a str = since(0),
            /// Partitions to read, by topic.
            pub topics: Array<'a, ReadStateData<'a>> = since(0),
        }
    }

    structure! {
        /// Partitions of one topic.
        pub struct ReadStateData<'a> {
            /// Id of the topic.
            pub topic_id: Uuid = since(0),
            /// Partitions to read.
            pub partitions: Array<'a, PartitionData<'a>> = since(0),
        }
    }

    structure! {
        /// One partition.
        pub struct PartitionData<'a> {
            /// Index of the partition.
            pub partition: i32 = since(0),
            /// Leader epoch of the partition; the coordinator refuses an older one.
            pub leader_epoch: i32 = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Contains the stored state of each partition.
        #[api(84, Response, versions = 0..=0, flexible = 0..)]
        pub struct ReadShareGroupStateResponse<'a> {
            /// State by topic.
            pub results: Array<'a, ReadStateResult<'a>> = since(0),
        }
    }

    structure! {
        /// State for one topic.
        pub struct ReadStateResult<'a> {
            /// Id of the topic.
            pub topic_id: Uuid = since(0),
            /// State by partition.
            pub partitions: Array<'a, PartitionResult<'a>> = since(0),
        }
    }

    structure! {
        /// State of one partition, or why there is none.
        pub struct PartitionResult<'a> {
            /// Index of the partition.
            pub partition: i32 = since(0),
            /// Error for this partition; 0 for success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Epoch of the state.
            pub state_epoch: i32 = since(0),
            /// First offset that the group has not finished processing; -1 if unset.
            pub start_offset: i64 = since(0),
            /// Delivery states, by range of offsets.
            pub state_batches: Array<'a, StateBatch<'a>> = since(0),
        }
    }

    structure! {
        /// Range of offsets with one delivery state.
        pub struct StateBatch<'a> {
            /// First offset of the range.
            pub first_offset: i64 = since(0),
            /// Last offset of the range, inclusive.
            pub last_offset: i64 = since(0),
            /// State of the records: 0 available, 2 acknowledged, 4 archived.
            pub delivery_state: i8 = since(0),
            /// Number of times that the records have been delivered.
            pub delivery_count: i16 = since(0),
        }
    }
}
