//! SaslHandshake (key 17): agrees on the SASL mechanism of a connection (KIP-43).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Proposes a mechanism. After version 0, SASL tokens are sent without Kafka's headers;
        /// after version 1, they are sent in SaslAuthenticate (KIP-152).
        #[api(17, Request, response = super::SaslHandshakeResponse, versions = 0..=1)]
        #[listeners(broker, controller)]
        pub struct SaslHandshakeRequest<'a> {
            /// Mechanism that the client wants to use, such as `PLAIN` or `SCRAM-SHA-256`.
            pub mechanism: &'a str = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Accepts the mechanism, or lists those that the broker supports.
        #[api(17, Response, versions = 0..=1)]
        pub struct SaslHandshakeResponse<'a> {
            /// Error of the request, such as UNSUPPORTED_SASL_MECHANISM; 0 for success.
            pub error_code: i16 = since(0),
            /// Mechanisms that the broker supports.
            pub mechanisms: Array<'a, &'a str> = since(0),
        }
    }
}
