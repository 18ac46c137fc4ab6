//! AddRaftVoter (key 80): adds a controller to the voters of the metadata quorum (KIP-853).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Asks the quorum leader to make a replica a voter (KIP-853). Version 1 can ask for a
        /// response before the change is committed (KIP-1186).
        #[api(80, Request, response = super::AddRaftVoterResponse,
            versions = 0..=1, flexible = 0..)]
        #[listeners(controller, broker)]
        pub struct AddRaftVoterRequest<'a> {
            /// Id of the cluster that the sender expects, for the receiver to check; null for no
            /// check.
            pub cluster_id: Option<&'a str> = since(0).nullable_since(0).preset(None),
            /// Time after which the leader gives up and returns an error, in milliseconds.
            pub timeout_ms: i32 = since(0).preset(30_000),
            /// Node id of the replica that becomes a voter.
            pub voter_id: i32 = since(0),
            /// Id of the log directory in which that replica keeps the metadata log.
            pub voter_directory_id: Uuid = since(0),
            /// Endpoints at which the other voters reach the new one.
            pub listeners: Array<'a, Listener<'a>> = since(0),
            /// True to get the response after the change is committed; false to get it as soon as
            /// the change is in the leader's own log.
            pub ack_when_committed: bool = since(1).default(true),
        }
    }

    structure! {
        /// One endpoint of the new voter.
        pub struct Listener<'a> {
            /// Listener name, such as CONTROLLER.
            pub name: &'a str = since(0).map_key(),
            /// Host name or address.
            pub host: &'a str = since(0),
            /// TCP port.
            pub port: u16 = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Tells whether the voter was added.
        #[api(80, Response, versions = 0..=1, flexible = 0..)]
        pub struct AddRaftVoterResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Error of the request; 0 for success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0).ignorable(),
        }
    }
}
