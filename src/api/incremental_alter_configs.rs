//! IncrementalAlterConfigs (key 44): changes single settings and leaves the rest (KIP-339).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Changes settings one by one, unlike AlterConfigs, which replaces them all (KIP-339).
        #[api(44, Request, response = super::IncrementalAlterConfigsResponse,
            versions = 0..=1, flexible = 1..)]
        #[listeners(broker, controller)]
        pub struct IncrementalAlterConfigsRequest<'a> {
            /// Resources to change, each with its settings. A resource that is named twice gets
            /// INVALID_REQUEST.
            pub resources: Array<'a, AlterConfigsResource<'a>> = since(0),
            /// True to check the request without applying it.
            pub validate_only: bool = since(0),
        }
    }

    structure! {
        /// One resource to change.
        pub struct AlterConfigsResource<'a> {
            /// 2 topic, 4 broker, 8 broker logger, 16 client metrics, 32 group.
            pub resource_type: i8 = since(0).map_key(),
            /// Name of the resource, such as a topic name or a broker id as text. For brokers, an
            /// empty name sets the default of all brokers.
            pub resource_name: &'a str = since(0).map_key(),
            /// Settings to change; those not listed stay as they are.
            pub configs: Array<'a, AlterableConfig<'a>> = since(0),
        }
    }

    structure! {
        /// One setting to change.
        pub struct AlterableConfig<'a> {
            /// Key of the setting.
            pub name: &'a str = since(0).map_key(),
            /// 0 sets the value, 1 returns to the default, 2 adds values to a list, 3 removes
            /// values from a list.
            pub config_operation: i8 = since(0).map_key(),
            /// Value to set, or values to add or remove; null for operation 1.
            pub value: Option<&'a str> = since(0).nullable_since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Outcome for each resource (KIP-339).
        #[api(44, Response, versions = 0..=1, flexible = 1..)]
        pub struct IncrementalAlterConfigsResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Outcome by resource.
            pub responses: Array<'a, AlterConfigsResourceResponse<'a>> = since(0),
        }
    }

    structure! {
        /// Outcome for one resource.
        pub struct AlterConfigsResourceResponse<'a> {
            /// Error for this resource; 0 on success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0),
            /// Type as in the request.
            pub resource_type: i8 = since(0),
            /// Name as in the request.
            pub resource_name: &'a str = since(0),
        }
    }
}
