//! ApiVersions (key 18): asks a broker or controller which versions of each API it supports
//! (KIP-35).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Asks for the supported APIs, usually as the first request on a connection. Version 3
        /// adds the client's software (KIP-511), 5 the cluster and node that the client expects
        /// (KIP-1242).
        #[api(18, Request, response = super::ApiVersionsResponse, versions = 0..=5, flexible = 3..)]
        #[listeners(broker, controller)]
        pub struct ApiVersionsRequest<'a> {
            /// Name of the client's software: letters, digits, dots and dashes, with a letter or
            /// digit at both ends (KIP-511). For an empty name, the default, brokers return
            /// INVALID_REQUEST and no APIs.
            pub client_software_name: &'a str = since(3).ignorable(),
            /// Version of the client's software, with the same rules (KIP-511).
            pub client_software_version: &'a str = since(3).ignorable(),
            /// Id of the cluster that the client expects; null if unknown (KIP-1242).
            pub cluster_id: Option<&'a str> = since(5).nullable_since(5).default(None).ignorable(),
            /// Id of the node that the client expects; -1 if unknown (KIP-1242).
            pub node_id: i32 = since(5).default(-1).ignorable(),
        }
    }

    impl<'a> ApiVersionsRequest<'a> {
        /// Returns a request with the name and version of the client's software, which brokers show
        /// in their metrics.
        #[inline]
        pub fn new(client_software_name: &'a str, client_software_version: &'a str) -> Self {
            Self { client_software_name, client_software_version, ..Self::default() }
        }
    }
}

mod response {
    use crate::define::prelude::*;
    use crate::{ApiKey, TaggedFields};
    use core::ops::RangeInclusive;

    message! {
        /// Lists APIs and features. Its header has no tagged fields in any version. If the node
        /// does not support the version of the request, it answers in version 0 with
        /// UNSUPPORTED_VERSION (35).
        #[api(18, Response, versions = 0..=5, flexible = 3.., header = 0..=5 => 0)]
        pub struct ApiVersionsResponse<'a> {
            /// Error of the request; 0 for success, 35 if its version is not supported.
            pub error_code: i16 = since(0),
            /// Supported versions of each API; with error 35, at least those of ApiVersions.
            pub api_keys: Array<'a, ApiVersion<'a>> = since(0),
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(1).ignorable(),
            /// Versions of features that the node supports (KIP-584). Before version 4 of this
            /// response, features whose minimum is 0 are missing.
            pub supported_features: Array<'a, SupportedFeatureKey<'a>> = since(3).tagged(0).ignorable(),
            /// Number that grows when the finalized features change; -1 if unknown.
            pub finalized_features_epoch: i64 = since(3).tagged(1).default(-1).ignorable(),
            /// Versions of features that the whole cluster uses. Not valid if the epoch is -1.
            pub finalized_features: Array<'a, FinalizedFeatureKey<'a>> = since(3).tagged(2).ignorable(),
            /// True if a KRaft controller is configured to migrate from ZooKeeper (KIP-866).
            pub zk_migration_ready: bool = since(3).tagged(3).ignorable(),
        }
    }

    structure! {
        /// Supported versions of one API.
        pub struct ApiVersion<'a> {
            /// Key of the API, such as 18 for ApiVersions.
            pub api_key: i16 = since(0).map_key(),
            /// Lowest version that the node supports.
            pub min_version: i16 = since(0),
            /// Highest version that the node supports.
            pub max_version: i16 = since(0),
        }
    }

    impl ApiVersion<'_> {
        /// Returns the versions of an API that a server supports, such as `0..=4`.
        pub const fn new(api_key: ApiKey, versions: RangeInclusive<i16>) -> Self {
            let (min_version, max_version) = (*versions.start(), *versions.end());
            let unknown_tagged_fields = TaggedFields::None;
            Self { api_key: api_key.0, min_version, max_version, unknown_tagged_fields }
        }
    }

    structure! {
        /// Supported versions of one feature.
        pub struct SupportedFeatureKey<'a> {
            /// Name of the feature, such as metadata.version.
            pub name: &'a str = since(3).map_key(),
            /// Lowest version that the node supports.
            pub min_version: i16 = since(3),
            /// Highest version that the node supports.
            pub max_version: i16 = since(3),
        }
    }

    structure! {
        /// Versions of one feature that the cluster uses.
        pub struct FinalizedFeatureKey<'a> {
            /// Name of the feature, such as metadata.version.
            pub name: &'a str = since(3).map_key(),
            /// Highest version that the cluster uses.
            pub max_version_level: i16 = since(3),
            /// Lowest version that the cluster uses.
            pub min_version_level: i16 = since(3),
        }
    }
}
