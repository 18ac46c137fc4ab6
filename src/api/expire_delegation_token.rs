//! ExpireDelegationToken (key 40): revokes a delegation token or changes when it expires (KIP-48).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Changes the expiry of a token or revokes it.
        #[api(40, Request, response = super::ExpireDelegationTokenResponse,
            versions = 0..=2, flexible = 2.., current = 1..=2)]
        #[listeners(broker, controller)]
        pub struct ExpireDelegationTokenRequest<'a> {
            /// HMAC that identifies the token.
            pub hmac: &'a [u8] = since(0),
            /// Time from now until the token expires, in milliseconds; a negative value revokes the
            /// token at once.
            pub expiry_time_period_ms: i64 = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Contains the new time at which the token expires.
        #[api(40, Response, versions = 0..=2, flexible = 2.., current = 1..=2)]
        pub struct ExpireDelegationTokenResponse<'a> {
            /// Error of the request; 0 for success.
            pub error_code: i16 = since(0),
            /// Time at which the token expires, in milliseconds since the Unix epoch.
            pub expiry_timestamp_ms: i64 = since(0),
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
        }
    }
}
