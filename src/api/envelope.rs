//! Envelope (key 58): carries a client's request from a broker to the controller (KIP-590).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Contains a request that a broker forwards, and the identity of its sender (KIP-590).
        /// Only controllers serve this API, or brokers with ZooKeeper.
        #[api(58, Request, response = super::EnvelopeResponse, versions = 0..=0, flexible = 0..)]
        #[listeners(controller)]
        pub struct EnvelopeRequest<'a> {
            /// The forwarded request: its header followed by its body.
            pub request_data: &'a [u8] = since(0),
            /// Client's principal, serialized by the broker's principal builder (by default as
            /// DefaultPrincipalData, after a two-byte version); may be null.
            pub request_principal: Option<&'a [u8]> = since(0).nullable_since(0),
            /// Raw IP address of the client: 4 or 16 bytes.
            pub client_host_address: &'a [u8] = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Contains the controller's response to the forwarded request (KIP-590).
        #[api(58, Response, versions = 0..=0, flexible = 0..)]
        pub struct EnvelopeResponse<'a> {
            /// Answer to the forwarded request: its header followed by its body; null if there is
            /// none.
            pub response_data: Option<&'a [u8]> = since(0).nullable_since(0).default(None),
            /// Error of the forwarding itself, not of the forwarded request; 0 if there is none.
            pub error_code: i16 = since(0),
        }
    }
}
