//! AddOffsetsToTxn (key 25): announces that a transaction will commit a group's offsets (KIP-98).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Adds the offsets partition of a consumer group to an open transaction. Version 2 adds
        /// the error PRODUCER_FENCED (KIP-588), 4 TRANSACTION_ABORTABLE (KIP-890).
        #[api(25, Request, response = super::AddOffsetsToTxnResponse,
            versions = 0..=4, flexible = 3..)]
        #[listeners(broker)]
        pub struct AddOffsetsToTxnRequest<'a> {
            /// Transactional id of the producer.
            pub transactional_id: &'a str = since(0).entity(Entity::TransactionalId),
            /// Producer id that belongs to the transactional id.
            pub producer_id: i64 = since(0).entity(Entity::ProducerId),
            /// Epoch of the producer; brokers refuse an outdated epoch.
            pub producer_epoch: i16 = since(0),
            /// Consumer group whose offsets the transaction will commit.
            pub group_id: &'a str = since(0).entity(Entity::GroupId),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Tells whether the group's offsets are now part of the transaction. Since version 1, the
        /// broker answers before it throttles (KIP-219).
        #[api(25, Response, versions = 0..=4, flexible = 3..)]
        pub struct AddOffsetsToTxnResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Error of the request; 0 for success.
            pub error_code: i16 = since(0),
        }
    }
}
