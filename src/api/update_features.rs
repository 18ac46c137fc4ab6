//! UpdateFeatures (key 57): raises, lowers or removes cluster-wide feature levels (KIP-584).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Changes finalized feature levels (KIP-584). Version 1 adds dry runs and kinds of
        /// downgrade (KIP-778), 2 changes the response only (KIP-1022).
        #[api(57, Request, response = super::UpdateFeaturesResponse,
            versions = 0..=2, flexible = 0..)]
        #[listeners(broker, controller)]
        pub struct UpdateFeaturesRequest<'a> {
            /// Time that the controller may take, in milliseconds; one minute by default.
            pub timeout_ms: i32 = since(0).default(60000),
            /// Features to change.
            pub feature_updates: Array<'a, FeatureUpdateKey<'a>> = since(0),
            /// True to check the request without applying it (KIP-778).
            pub validate_only: bool = since(1),
        }
    }

    structure! {
        /// One feature to change.
        pub struct FeatureUpdateKey<'a> {
            /// Name of the feature, such as metadata.version.
            pub feature: &'a str = since(0).map_key(),
            /// Level to finalize; below 1 removes the feature.
            pub max_version_level: i16 = since(0),
            /// True to allow a lower level, in version 0. Replaced by `upgrade_type` in version 1.
            pub allow_downgrade: bool = versions(0, 0),
            /// Kind of change: 1 upgrade, 2 downgrade without loss of metadata, 3 any downgrade
            /// (KIP-778).
            pub upgrade_type: i8 = since(1).default(1),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Tells whether the changes were made. Since version 2, there are no results for each
        /// feature (KIP-1022).
        #[api(57, Response, versions = 0..=2, flexible = 0..)]
        pub struct UpdateFeaturesResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Error of the whole request; 0 if there is none.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0),
            /// Outcome by feature; up to version 1.
            pub results: Array<'a, UpdatableFeatureResult<'a>> = versions(0, 1).ignorable(),
        }
    }

    structure! {
        /// Outcome for one feature; up to version 1.
        pub struct UpdatableFeatureResult<'a> {
            /// Name of the feature.
            pub feature: &'a str = since(0).map_key(),
            /// Error for this feature; 0 on success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0),
        }
    }
}
