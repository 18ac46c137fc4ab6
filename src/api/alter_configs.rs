//! AlterConfigs (key 33): replaces the whole dynamic configuration of topics, brokers and other
//! resources (KIP-133).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Sets the dynamic configuration of each resource, and removes all keys that are left out.
        /// IncrementalAlterConfigs (KIP-339) changes single keys instead.
        #[api(33, Request, response = super::AlterConfigsResponse,
            versions = 0..=2, flexible = 2..)]
        #[listeners(broker, controller)]
        pub struct AlterConfigsRequest<'a> {
            /// Resources to configure, each with its complete set of settings. Kafka 4.4 never responds
            /// to a request that names a resource twice.
            pub resources: Array<'a, AlterConfigsResource<'a>> = since(0),
            /// True to check the settings without applying them.
            pub validate_only: bool = since(0),
        }
    }

    structure! {
        /// New configuration of one resource.
        pub struct AlterConfigsResource<'a> {
            /// Kind of resource: 2 topic, 4 broker, 8 broker logger, 16 client metrics, 32 group.
            pub resource_type: i8 = since(0).map_key(),
            /// Name of the resource, such as a topic name or a broker id as text.
            pub resource_name: &'a str = since(0).map_key(),
            /// Keys to set; all others are removed from the dynamic configuration.
            pub configs: Array<'a, AlterableConfig<'a>> = since(0),
        }
    }

    structure! {
        /// One key with its value.
        pub struct AlterableConfig<'a> {
            /// Configuration key, such as `retention.ms`.
            pub name: &'a str = since(0).map_key(),
            /// Value to set, always as text; brokers refuse null.
            pub value: Option<&'a str> = since(0).nullable_since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Tells for each resource whether its configuration was accepted.
        #[api(33, Response, versions = 0..=2, flexible = 2..)]
        pub struct AlterConfigsResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// One result per resource of the request.
            pub responses: Array<'a, AlterConfigsResourceResponse<'a>> = since(0),
        }
    }

    structure! {
        /// Result for one resource.
        pub struct AlterConfigsResourceResponse<'a> {
            /// Error for this resource; 0 for success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0),
            /// Kind of resource, with the numbers of the request.
            pub resource_type: i8 = since(0),
            /// Name of the resource, as in the request.
            pub resource_name: &'a str = since(0),
        }
    }
}
