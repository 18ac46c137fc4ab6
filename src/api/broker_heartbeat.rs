//! BrokerHeartbeat (key 63): keeps a broker's registration with the controller alive (KIP-631).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Sent periodically by a registered broker to the active controller (KIP-631). Only
        /// controllers serve this API. Version 1 reports failed log directories (KIP-858), 2
        /// cordoned ones (KIP-1066).
        #[api(63, Request, response = super::BrokerHeartbeatResponse,
            versions = 0..=2, flexible = 0..)]
        #[listeners(controller)]
        pub struct BrokerHeartbeatRequest<'a> {
            /// Id of the broker that reports.
            pub broker_id: i32 = since(0).entity(Entity::BrokerId),
            /// Epoch the controller gave that broker at registration; -1 if it has none.
            pub broker_epoch: i64 = since(0).default(-1),
            /// Offset that the broker has reached in the metadata log.
            pub current_metadata_offset: i64 = since(0),
            /// True if the broker asks to be fenced, so that it leads no partitions.
            pub want_fence: bool = since(0),
            /// True if the broker wants to shut down once others lead its partitions.
            pub want_shut_down: bool = since(0),
            /// Ids of the log directories that have failed; empty if all work (KIP-858).
            pub offline_log_dirs: Array<'a, Uuid> = since(1).tagged(0),
            /// Ids of the log directories that accept no new partitions (KIP-1066); null until the
            /// broker has reached its RECOVERY state.
            pub cordoned_log_dirs: Option<Array<'a, Uuid>> = since(2).nullable_since(2).tagged(1).default(None),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Tells the broker its state in the controller. All versions are the same.
        #[api(63, Response, versions = 0..=2, flexible = 0..)]
        pub struct BrokerHeartbeatResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Error of the request; 0 for success.
            pub error_code: i16 = since(0),
            /// True if the broker has almost caught up with the metadata log.
            pub is_caught_up: bool = since(0),
            /// True if the controller has fenced the broker.
            pub is_fenced: bool = since(0).default(true),
            /// True if the broker may shut down now.
            pub should_shut_down: bool = since(0),
        }
    }
}
