//! WriteTxnMarkers (key 27): makes partition leaders log the end of transactions (KIP-98).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Sent between brokers by the transaction coordinator. Version 2 adds the transaction
        /// version (KIP-1228).
        #[api(27, Request, response = super::WriteTxnMarkersResponse,
            versions = 0..=2, flexible = 1.., current = 1..=2)]
        #[listeners(broker)]
        pub struct WriteTxnMarkersRequest<'a> {
            /// Transactions that end.
            pub markers: Array<'a, WritableTxnMarker<'a>> = since(0),
        }
    }

    structure! {
        /// End of one transaction.
        pub struct WritableTxnMarker<'a> {
            /// Producer whose transaction ends.
            pub producer_id: i64 = since(0).entity(Entity::ProducerId),
            /// Epoch of that producer.
            pub producer_epoch: i16 = since(0),
            /// Outcome: true for commit, false for abort.
            pub transaction_result: bool = since(0),
            /// Topics with partitions that take the marker.
            pub topics: Array<'a, WritableTxnMarkerTopic<'a>> = since(0),
            /// Epoch of the transaction coordinator: the leader epoch of its partition of the
            /// transaction log.
            pub coordinator_epoch: i32 = since(0),
            /// Transaction protocol: 0 or 1 for the old one, 2 for the one of KIP-890.
            pub transaction_version: i8 = since(2).ignorable(),
        }
    }

    structure! {
        /// Partitions of one topic.
        pub struct WritableTxnMarkerTopic<'a> {
            /// Name of the topic.
            pub name: &'a str = since(0).entity(Entity::TopicName),
            /// Partition numbers within the topic.
            pub partition_indexes: Array<'a, i32> = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// One result per producer and partition.
        #[api(27, Response, versions = 0..=2, flexible = 1.., current = 1..=2)]
        pub struct WriteTxnMarkersResponse<'a> {
            /// Results by transaction.
            pub markers: Array<'a, WritableTxnMarkerResult<'a>> = since(0),
        }
    }

    structure! {
        /// Results of one transaction.
        pub struct WritableTxnMarkerResult<'a> {
            /// Producer whose transaction ends.
            pub producer_id: i64 = since(0).entity(Entity::ProducerId),
            /// Results by topic.
            pub topics: Array<'a, WritableTxnMarkerTopicResult<'a>> = since(0),
        }
    }

    structure! {
        /// Results of one topic.
        pub struct WritableTxnMarkerTopicResult<'a> {
            /// Name of the topic.
            pub name: &'a str = since(0).entity(Entity::TopicName),
            /// Results by partition.
            pub partitions: Array<'a, WritableTxnMarkerPartitionResult<'a>> = since(0),
        }
    }

    structure! {
        /// Result for one partition.
        pub struct WritableTxnMarkerPartitionResult<'a> {
            /// Partition number within its topic.
            pub partition_index: i32 = since(0),
            /// Error for this partition; 0 for success.
            pub error_code: i16 = since(0),
        }
    }
}
