//! DescribeConfigs (key 32): reads the configuration of topics, brokers and other resources
//! (KIP-133).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Asks for all keys of resources, or for some of them. Version 1 can ask for synonyms
        /// (KIP-226), 3 for documentation (KIP-569).
        #[api(32, Request, response = super::DescribeConfigsResponse,
            versions = 0..=4, flexible = 4.., current = 1..=4)]
        #[listeners(broker, controller)]
        pub struct DescribeConfigsRequest<'a> {
            /// Resources to read the configuration of.
            pub resources: Array<'a, DescribeConfigsResource<'a>> = since(0),
            /// True to also return the other settings from which each value could come.
            pub include_synonyms: bool = since(1),
            /// True to also return the help text of each key.
            pub include_documentation: bool = since(3),
        }
    }

    structure! {
        /// One resource, and the keys to return.
        pub struct DescribeConfigsResource<'a> {
            /// Kind of resource: 2 topic, 4 broker, 8 broker logger, 16 client metrics, 32 group.
            pub resource_type: i8 = since(0),
            /// Name of the resource, such as a topic name or a broker id as text.
            pub resource_name: &'a str = since(0),
            /// Keys to return; null returns every key.
            pub configuration_keys: Option<Array<'a, &'a str>> = since(0).nullable_since(0).preset(None),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// The requested settings. Version 1 replaces the default flag with source and synonyms
        /// (KIP-226); version 3 adds type and documentation (KIP-569).
        #[api(32, Response, versions = 0..=4, flexible = 4.., current = 1..=4)]
        pub struct DescribeConfigsResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// One result per resource of the request.
            pub results: Array<'a, DescribeConfigsResult<'a>> = since(0),
        }
    }

    structure! {
        /// Settings of one resource.
        pub struct DescribeConfigsResult<'a> {
            /// Error for this resource; 0 when its settings follow.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0),
            /// Kind of resource, with the numbers of the request.
            pub resource_type: i8 = since(0),
            /// Name of the resource, as in the request.
            pub resource_name: &'a str = since(0),
            /// Requested settings.
            pub configs: Array<'a, DescribeConfigsResourceResult<'a>> = since(0),
        }
    }

    structure! {
        /// One key with its value, and the origin of the value.
        pub struct DescribeConfigsResourceResult<'a> {
            /// Configuration key, such as `retention.ms`.
            pub name: &'a str = since(0),
            /// Current value as text; null when unset, or hidden because it is sensitive.
            pub value: Option<&'a str> = since(0).nullable_since(0),
            /// True if clients cannot change the key.
            pub read_only: bool = since(0),
            /// True if the value is the default. Only in version 0.
            pub is_default: bool = versions(0, 0),
            /// Origin of the value: 1 topic, 2 broker, 3 cluster-wide default, 4 server.properties,
            /// 5 built-in default, 6 logger, 7 client metrics, 8 group; -1 if unknown.
            pub config_source: i8 = since(1).default(-1).ignorable(),
            /// True if the value is secret, such as a password. It is not returned.
            pub is_sensitive: bool = since(0),
            /// All settings from which the value can come, in order of precedence; empty unless
            /// asked for.
            pub synonyms: Array<'a, DescribeConfigsSynonym<'a>> = since(1).ignorable(),
            /// Data type: 0 unknown, 1 boolean, 2 string, 3 int, 4 short, 5 long, 6 double, 7 list,
            /// 8 class, 9 password.
            pub config_type: i8 = since(3).ignorable(),
            /// Help text of the key; null unless asked for.
            pub documentation: Option<&'a str> = since(3).nullable_since(3).ignorable(),
        }
    }

    structure! {
        /// One setting from which the value can come.
        pub struct DescribeConfigsSynonym<'a> {
            /// Key under which the setting is stored, such as `log.retention.ms`.
            pub name: &'a str = since(1),
            /// Value of the setting; null when unset or sensitive.
            pub value: Option<&'a str> = since(1).nullable_since(1),
            /// Origin of the setting, numbered as in `config_source`.
            pub source: i8 = since(1),
        }
    }
}
