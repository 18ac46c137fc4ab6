//! UnregisterBroker (key 64): removes the registration of a broker from a KRaft cluster (KIP-631).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Removes the registration of a broker that will not return.
        #[api(64, Request, response = super::UnregisterBrokerResponse,
            versions = 0..=0, flexible = 0..)]
        #[listeners(broker, controller)]
        pub struct UnregisterBrokerRequest<'a> {
            /// Id of the broker to remove.
            pub broker_id: i32 = since(0).entity(Entity::BrokerId),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Tells whether the broker was removed.
        #[api(64, Response, versions = 0..=0, flexible = 0..)]
        pub struct UnregisterBrokerResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Error of the request; 0 for success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0),
        }
    }
}
