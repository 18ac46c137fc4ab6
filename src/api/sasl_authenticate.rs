//! SaslAuthenticate (key 36): does one step of a SASL login (KIP-152).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Sends a SASL token, after SaslHandshake version 1 has chosen the mechanism. Version 2 is
        /// flexible (KIP-482).
        #[api(36, Request, response = super::SaslAuthenticateResponse,
            versions = 0..=2, flexible = 2..)]
        #[listeners(broker, controller)]
        pub struct SaslAuthenticateRequest<'a> {
            /// Token of the client, in the format of the mechanism. It may contain a password.
            pub auth_bytes: &'a [u8] = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Contains a token of the broker. Version 1 adds the lifetime of the session (KIP-368).
        #[api(36, Response, versions = 0..=2, flexible = 2..)]
        pub struct SaslAuthenticateResponse<'a> {
            /// Error of this step; 0 for success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0),
            /// Token of the broker, in the format of the mechanism.
            pub auth_bytes: &'a [u8] = since(0),
            /// Time after which the client has to log in again, in milliseconds; 0 for no limit
            /// (KIP-368).
            pub session_lifetime_ms: i64 = since(1).ignorable(),
        }
    }
}
