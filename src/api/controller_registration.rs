//! ControllerRegistration (key 70): registers a KRaft controller with the active controller
//! (KIP-919).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Contains the endpoints and the supported features of the controller. Only controllers
        /// serve this API.
        #[api(70, Request, response = super::ControllerRegistrationResponse,
            versions = 0..=0, flexible = 0..)]
        #[listeners(controller)]
        pub struct ControllerRegistrationRequest<'a> {
            /// Node id of the controller that registers.
            pub controller_id: i32 = since(0),
            /// Id of the controller process, which changes with each restart.
            pub incarnation_id: Uuid = since(0),
            /// True if the controller is configured to migrate from ZooKeeper (KIP-866).
            pub zk_migration_ready: bool = since(0),
            /// Endpoints on which the controller can be reached.
            pub listeners: Array<'a, Listener<'a>> = since(0),
            /// Feature levels that the controller supports.
            pub features: Array<'a, Feature<'a>> = since(0),
        }
    }

    structure! {
        /// One endpoint of the controller.
        pub struct Listener<'a> {
            /// Listener name, for example CONTROLLER.
            pub name: &'a str = since(0).map_key(),
            /// Host name or address to connect to.
            pub host: &'a str = since(0),
            /// TCP port to connect to.
            pub port: u16 = since(0),
            /// 0 plaintext, 1 TLS, 2 SASL over plaintext, 3 SASL over TLS.
            pub security_protocol: i16 = since(0),
        }
    }

    structure! {
        /// Supported levels of one feature.
        pub struct Feature<'a> {
            /// Feature name, for example metadata.version.
            pub name: &'a str = since(0).map_key(),
            /// Lowest level that the controller supports.
            pub min_supported_version: i16 = since(0),
            /// Highest level that the controller supports.
            pub max_supported_version: i16 = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Confirms or refuses the registration.
        #[api(70, Response, versions = 0..=0, flexible = 0..)]
        pub struct ControllerRegistrationResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Error of the request; 0 for success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0),
        }
    }
}
