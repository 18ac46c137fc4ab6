//! PushTelemetry (key 72): a client sends its metrics to the broker (KIP-714).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Contains the metrics that the response of GetTelemetrySubscriptions asked for.
        #[api(72, Request, response = super::PushTelemetryResponse,
            versions = 0..=0, flexible = 0..)]
        #[listeners(broker)]
        pub struct PushTelemetryRequest<'a> {
            /// Id given to the client by GetTelemetrySubscriptions.
            pub client_instance_id: Uuid = since(0),
            /// Id of the subscription, from GetTelemetrySubscriptions.
            pub subscription_id: i32 = since(0),
            /// True if this is the last request before the client closes.
            pub terminating: bool = since(0),
            /// Codec of the metrics: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd.
            pub compression_type: i8 = since(0),
            /// Metrics in OpenTelemetry's protobuf format (MetricsData v1), compressed with
            /// `compression_type`.
            pub metrics: &'a [u8] = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Confirms or refuses the metrics.
        #[api(72, Response, versions = 0..=0, flexible = 0..)]
        pub struct PushTelemetryResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Error of the request; 0 for success.
            pub error_code: i16 = since(0),
        }
    }
}
