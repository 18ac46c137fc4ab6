//! UnregisterController (key 94): removes the registration of a KRaft controller from the cluster
//! (KIP-1312).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Removes a controller that has been taken out of service.
        #[api(94, Request, response = super::UnregisterControllerResponse,
            versions = 0..=0, flexible = 0..)]
        #[listeners(broker, controller)]
        pub struct UnregisterControllerRequest<'a> {
            /// Node id of the controller to forget.
            pub controller_id: i32 = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Tells whether the registration was removed.
        #[api(94, Response, versions = 0..=0, flexible = 0..)]
        pub struct UnregisterControllerResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Error of the request; 0 for success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0),
        }
    }
}
