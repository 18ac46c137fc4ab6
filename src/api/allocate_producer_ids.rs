//! AllocateProducerIds (key 67): gives a broker a block of producer ids (KIP-730).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Sent by a broker that needs fresh producer ids to hand out to its producers. Only
        /// controllers serve this API, or brokers with ZooKeeper.
        #[api(67, Request, response = super::AllocateProducerIdsResponse,
            versions = 0..=0, flexible = 0..)]
        #[listeners(controller)]
        pub struct AllocateProducerIdsRequest<'a> {
            /// Id of the broker that sends the request.
            pub broker_id: i32 = since(0).entity(Entity::BrokerId),
            /// Epoch the broker got when it registered; -1 when not known.
            pub broker_epoch: i64 = since(0).default(-1),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Contains a block of consecutive producer ids, which the broker can assign to producers.
        #[api(67, Response, versions = 0..=0, flexible = 0..)]
        pub struct AllocateProducerIdsResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Kafka error code for the whole request; 0 for success.
            pub error_code: i16 = since(0),
            /// Lowest producer id of the block.
            pub producer_id_start: i64 = since(0).entity(Entity::ProducerId),
            /// Number of ids in the block.
            pub producer_id_len: i32 = since(0),
        }
    }
}
