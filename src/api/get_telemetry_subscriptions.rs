//! GetTelemetrySubscriptions (key 71): asks which metrics to push (KIP-714).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Sent before the first PushTelemetry request, and again when the subscription may have
        /// changed.
        #[api(71, Request, response = super::GetTelemetrySubscriptionsResponse,
            versions = 0..=0, flexible = 0..)]
        #[listeners(broker)]
        pub struct GetTelemetrySubscriptionsRequest<'a> {
            /// Id of the client instance; zero in the first request, to get one from the broker.
            pub client_instance_id: Uuid = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Tells the client which metrics to push, how often and in which format.
        #[api(71, Response, versions = 0..=0, flexible = 0..)]
        pub struct GetTelemetrySubscriptionsResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Error of the request; 0 for success.
            pub error_code: i16 = since(0),
            /// Id that the client has to use from now on; may be zero if the request already had
            /// one.
            pub client_instance_id: Uuid = since(0),
            /// Id of this subscription, which each PushTelemetry request has to contain.
            pub subscription_id: i32 = since(0),
            /// Allowed codecs: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd.
            pub accepted_compression_types: Array<'a, i8> = since(0),
            /// Time between two PushTelemetry requests, in milliseconds.
            pub push_interval_ms: i32 = since(0),
            /// Maximum size of the metrics in a request, in bytes.
            pub telemetry_max_bytes: i32 = since(0),
            /// True to send counters as the change since the last request, false to send totals.
            pub delta_temporality: bool = since(0),
            /// Prefixes of the metrics to push; an empty array selects none, and a single empty
            /// string all.
            pub requested_metrics: Array<'a, &'a str> = since(0),
        }
    }
}
