//! CreateDelegationToken (key 38): creates a delegation token, a secret that replaces the owner's
//! credentials (KIP-48).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Asks for a token with a limited lifetime. Version 3 lets the requester name another
        /// owner (KIP-373).
        #[api(38, Request, response = super::CreateDelegationTokenResponse,
            versions = 0..=3, flexible = 2.., current = 1..=3)]
        #[listeners(broker, controller)]
        pub struct CreateDelegationTokenRequest<'a> {
            /// Principal type of the future owner; null makes the requester the owner.
            pub owner_principal_type: Option<&'a str> = since(3).nullable_since(3),
            /// Principal name of the future owner; null makes the requester the owner.
            pub owner_principal_name: Option<&'a str> = since(3).nullable_since(3),
            /// Principals that may renew the token besides its owner.
            pub renewers: Array<'a, CreatableRenewers<'a>> = since(0),
            /// Maximum lifetime of the token including renewals, in milliseconds; -1 for the
            /// broker's limit.
            pub max_lifetime_ms: i64 = since(0),
        }
    }

    structure! {
        /// One principal that may renew the token.
        pub struct CreatableRenewers<'a> {
            /// Principal type, normally `User`.
            pub principal_type: &'a str = since(0),
            /// Principal name, such as the user's name.
            pub principal_name: &'a str = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Contains the new token with its secret and its time limits. Version 3 adds the principal
        /// that requested it (KIP-373).
        #[api(38, Response, versions = 0..=3, flexible = 2.., current = 1..=3)]
        pub struct CreateDelegationTokenResponse<'a> {
            /// Error of the request; 0 when the token was issued.
            pub error_code: i16 = since(0),
            /// Principal type of the owner.
            pub principal_type: &'a str = since(0),
            /// Principal name of the owner.
            pub principal_name: &'a str = since(0),
            /// Type of the principal that requested the token.
            pub token_requester_principal_type: &'a str = since(3),
            /// Name of the principal that requested the token.
            pub token_requester_principal_name: &'a str = since(3),
            /// Time of issue, in milliseconds since the Unix epoch.
            pub issue_timestamp_ms: i64 = since(0),
            /// Time at which the token expires unless it is renewed, in milliseconds since the Unix
            /// epoch.
            pub expiry_timestamp_ms: i64 = since(0),
            /// Time at which the token expires even if it is renewed, in milliseconds since the
            /// Unix epoch.
            pub max_timestamp_ms: i64 = since(0),
            /// Token id, used as the user name when logging in with SCRAM.
            pub token_id: &'a str = since(0),
            /// Secret of the token; its base64 form is the SCRAM password. Keep it out of logs.
            pub hmac: &'a [u8] = since(0),
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
        }
    }
}
