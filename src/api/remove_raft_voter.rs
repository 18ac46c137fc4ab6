//! RemoveRaftVoter (key 81): removes a controller from the voters of the metadata quorum (KIP-853).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Asks the quorum leader to remove a voter (KIP-853).
        #[api(81, Request, response = super::RemoveRaftVoterResponse,
            versions = 0..=0, flexible = 0..)]
        #[listeners(controller, broker)]
        pub struct RemoveRaftVoterRequest<'a> {
            /// Id of the cluster that the sender expects, for the receiver to check; null for no
            /// check.
            pub cluster_id: Option<&'a str> = since(0).nullable_since(0).preset(None),
            /// Node id of the voter to remove.
            pub voter_id: i32 = since(0),
            /// Id of the log directory in which that voter keeps the metadata log.
            pub voter_directory_id: Uuid = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Tells whether the voter was removed (KIP-853).
        #[api(81, Response, versions = 0..=0, flexible = 0..)]
        pub struct RemoveRaftVoterResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Error of the request; 0 for success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0).ignorable(),
        }
    }
}
