//! EndTxn (key 26): commits or aborts a transaction (KIP-98).
//!
//! [`EndTxnRequest`] has no `Default`, which would abort the transaction. Write it with [`compose!`](crate::compose!).
//!
//! From Kafka 4.0 on, `call` and `send` choose version 5, which gives the producer a new epoch. So take the producer id and epoch
//! for the next transaction from the response, unless they are -1, and begin its sequence numbers at 0. With the old epoch, that
//! transaction fails with PRODUCER_FENCED.

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Tells the coordinator to finish the running transaction. Version 5 raises the producer
        /// epoch (KIP-890), so a next transaction with the old one fails with PRODUCER_FENCED.
        #[api(26, Request, response = super::EndTxnResponse, versions = 0..=5, flexible = 3..)]
        #[listeners(broker)]
        #[has_default(false)]
        pub struct EndTxnRequest<'a> {
            /// Transactional id whose transaction ends.
            pub transactional_id: &'a str = since(0).entity(Entity::TransactionalId),
            /// Producer id that runs the transaction.
            pub producer_id: i64 = since(0).entity(Entity::ProducerId),
            /// Epoch of this producer id.
            pub producer_epoch: i16 = since(0),
            /// True to commit the transaction; false to abort it.
            pub committed: bool = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Result of the commit or abort. Version 5 returns the producer id and epoch that the next
        /// transaction has to use (KIP-890).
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
