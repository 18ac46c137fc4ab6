//! EndTxn (key 26): commits or aborts a transaction (KIP-98).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Tells the transaction coordinator to finish the running transaction. In version 5, this
        /// always raises the producer epoch (KIP-890).
        #[api(26, Request, response = super::EndTxnResponse, versions = 0..=5, flexible = 3..)]
        #[listeners(broker)]
        pub struct EndTxnRequest<'a> {
            /// Transactional id whose transaction ends.
            pub transactional_id: &'a str = since(0).entity(Entity::TransactionalId),
            /// Producer id that runs the transaction.
            pub producer_id: i64 = since(0).entity(Entity::ProducerId),
            /// Epoch of this producer id.
            pub producer_epoch: i16 = since(0),
            /// True to commit the transaction; false, the default, to abort it.
            pub committed: bool = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Result of the commit or abort. Version 5 returns the producer id and epoch for the next
        /// transaction (KIP-890).
        #[api(26, Response, versions = 0..=5, flexible = 3..)]
        pub struct EndTxnResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Error of the request, TRANSACTION_ABORTABLE included from version 4; 0 for success.
            pub error_code: i16 = since(0),
            /// Producer id for the next transaction, since version 5; -1 if unknown.
            pub producer_id: i64 = since(5).default(-1).ignorable().entity(Entity::ProducerId),
            /// Producer epoch for the next transaction, since version 5; -1 if unknown.
            pub producer_epoch: i16 = since(5).default(-1).ignorable(),
        }
    }
}
