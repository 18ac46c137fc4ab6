//! RenewDelegationToken (key 39): extends the lifetime of a delegation token (KIP-48).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Extends the lifetime of a token, up to its maximum lifetime.
        #[api(39, Request, response = super::RenewDelegationTokenResponse,
            versions = 0..=2, flexible = 2.., current = 1..=2)]
        #[listeners(broker, controller)]
        pub struct RenewDelegationTokenRequest<'a> {
            /// HMAC that identifies the token.
            pub hmac: &'a [u8] = since(0),
            /// Time from now until the token expires, in milliseconds; a negative value selects the
            /// broker's default.
            pub renew_period_ms: i64 = since(0).preset(-1),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Contains the new time at which the token expires.
        #[api(39, Response, versions = 0..=2, flexible = 2.., current = 1..=2)]
        pub struct RenewDelegationTokenResponse<'a> {
            /// Error of the request; 0 for success.
            pub error_code: i16 = since(0),
            /// Time at which the token expires, in milliseconds since the Unix epoch.
            pub expiry_timestamp_ms: i64 = since(0),
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
        }
    }
}
