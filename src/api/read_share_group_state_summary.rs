//! ReadShareGroupStateSummary (key 87): reads the positions of share groups, without the state of
//! single records (KIP-932).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Sent by brokers to the share coordinator, which stores the state. Version 1 only changes
        /// the response (KIP-1226).
        #[api(87, Request, response = super::ReadShareGroupStateSummaryResponse,
            versions = 0..=1, flexible = 0..)]
        #[listeners(broker)]
        pub struct ReadShareGroupStateSummaryRequest<'a> {
            /// Share group to read the state of.
            pub group_id: &'a str = since(0),
            /// Topics with the partitions to read.
            pub topics: Array<'a, ReadStateSummaryData<'a>> = since(0),
        }
    }

    structure! {
        /// Partitions of one topic to read.
        pub struct ReadStateSummaryData<'a> {
            /// Id of the topic.
            pub topic_id: Uuid = since(0),
            /// Partitions to read.
            pub partitions: Array<'a, PartitionData<'a>> = since(0),
        }
    }

    structure! {
        /// One partition to read.
        pub struct PartitionData<'a> {
            /// Partition number within the topic.
            pub partition: i32 = since(0),
            /// Leader epoch of the share partition that the sender knows.
            pub leader_epoch: i32 = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Start offset and epochs of each share partition. Version 1 adds a count to compute the
        /// lag (KIP-1226).
        #[api(87, Response, versions = 0..=1, flexible = 0..)]
        pub struct ReadShareGroupStateSummaryResponse<'a> {
            /// Results by topic.
            pub results: Array<'a, ReadStateSummaryResult<'a>> = since(0),
        }
    }

    structure! {
        /// Results for one topic.
        pub struct ReadStateSummaryResult<'a> {
            /// Id of the topic.
            pub topic_id: Uuid = since(0),
            /// One result per partition.
            pub partitions: Array<'a, PartitionResult<'a>> = since(0),
        }
    }

    structure! {
        /// Summary of one share partition.
        pub struct PartitionResult<'a> {
            /// Partition number within the topic.
            pub partition: i32 = since(0),
            /// Error for this partition; 0 for success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0).default(None),
            /// Epoch of the stored state of the share partition.
            pub state_epoch: i32 = since(0),
            /// Leader epoch that is stored for the share partition.
            pub leader_epoch: i32 = since(0),
            /// First offset that the group has not finished processing.
            pub start_offset: i64 = since(0),
            /// Number of offsets, from the start offset on, that are already processed (KIP-1226);
            /// -1 if unknown.
            pub delivery_complete_count: i32 = since(1).default(-1).ignorable(),
        }
    }
}
