//! DescribeTransactions (key 65): shows the state of transactions, by transactional id (KIP-664).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Asks a transaction coordinator for the state of transactional ids.
        #[api(65, Request, response = super::DescribeTransactionsResponse,
            versions = 0..=0, flexible = 0..)]
        #[listeners(broker)]
        pub struct DescribeTransactionsRequest<'a> {
            /// Transactional ids to look up; an empty array finds nothing.
            pub transactional_ids: Array<'a, &'a str> = since(0).entity(Entity::TransactionalId),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Contains the state of each requested transactional id.
        #[api(65, Response, versions = 0..=0, flexible = 0..)]
        pub struct DescribeTransactionsResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// One entry per transactional id.
            pub transaction_states: Array<'a, TransactionState<'a>> = since(0),
        }
    }

    structure! {
        /// State of one transactional id.
        pub struct TransactionState<'a> {
            /// Error for this id; 0 when the state follows.
            pub error_code: i16 = since(0),
            /// Transactional id that the entry is for.
            pub transactional_id: &'a str = since(0).entity(Entity::TransactionalId),
            /// State by name: Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit and so
            /// on.
            pub transaction_state: &'a str = since(0),
            /// Time after which the coordinator aborts the transaction, in milliseconds.
            pub transaction_timeout_ms: i32 = since(0),
            /// Time at which the transaction began, in milliseconds since the Unix epoch; negative
            /// if there is none.
            pub transaction_start_time_ms: i64 = since(0),
            /// Producer id that belongs to the transactional id at present.
            pub producer_id: i64 = since(0).entity(Entity::ProducerId),
            /// Epoch of this producer id.
            pub producer_epoch: i16 = since(0),
            /// Partitions in the transaction. While it is committed or aborted, only those that
            /// have no marker yet.
            pub topics: Array<'a, TopicData<'a>> = since(0),
        }
    }

    structure! {
        /// Partitions of one topic.
        pub struct TopicData<'a> {
            /// Topic that the partitions belong to.
            pub topic: &'a str = since(0).map_key().entity(Entity::TopicName),
            /// Partition numbers within the topic.
            pub partitions: Array<'a, i32> = since(0),
        }
    }
}
