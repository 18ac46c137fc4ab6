//! FindCoordinator (key 10): finds the broker that coordinates a group or a transactional id.

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Asks any broker for the coordinators of groups or transactional ids. Version 1 adds
        /// transactional ids (KIP-98), 4 several keys in one request (KIP-699), 6 share groups
        /// (KIP-932).
        #[api(10, Request, response = super::FindCoordinatorResponse,
            versions = 0..=6, flexible = 3..)]
        #[listeners(broker)]
        pub struct FindCoordinatorRequest<'a> {
            /// Group id or transactional id, up to version 3.
            pub key: &'a str = versions(0, 3),
            /// Type of the keys: 0 for group ids, 1 for transactional ids, 2 for share partitions.
            /// With the wrong type, the broker returns a wrong coordinator.
            pub key_type: i8 = since(1),
            /// Keys to look up, since version 4 (KIP-699). For type 2 they have the form
            /// groupId:topicId:partition.
            pub coordinator_keys: Array<'a, &'a str> = since(4),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Addresses of coordinators. Up to version 3 there is one, in the fields here; since
        /// version 4, they are in `coordinators` (KIP-699). Since version 2, the broker answers
        /// before it throttles (KIP-219).
        #[api(10, Response, versions = 0..=6, flexible = 3..)]
        pub struct FindCoordinatorResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(1).ignorable(),
            /// Error of the request, up to version 3; 0 for success.
            pub error_code: i16 = versions(0, 3),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = versions(1, 3).nullable_since(1).ignorable(),
            /// Broker id of the coordinator; -1 if there is none.
            pub node_id: i32 = versions(0, 3).entity(Entity::BrokerId),
            /// Host name or address of the coordinator.
            pub host: &'a str = versions(0, 3),
            /// TCP port of the coordinator.
            pub port: i32 = versions(0, 3),
            /// Results by key, since version 4 (KIP-699).
            pub coordinators: Array<'a, Coordinator<'a>> = since(4),
        }
    }

    structure! {
        /// Result for one key.
        pub struct Coordinator<'a> {
            /// Key from the request.
            pub key: &'a str = since(4),
            /// Broker id of the coordinator; -1 if there is none.
            pub node_id: i32 = since(4).entity(Entity::BrokerId),
            /// Host name or address of the coordinator.
            pub host: &'a str = since(4),
            /// TCP port of the coordinator.
            pub port: i32 = since(4),
            /// Error for this key; 0 for success.
            pub error_code: i16 = since(4),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(4).nullable_since(4).ignorable(),
        }
    }
}
