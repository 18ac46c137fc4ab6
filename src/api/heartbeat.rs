//! Heartbeat (key 12): shows that a member of a classic group is alive, and tells it about
//! rebalances.

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Tells the coordinator that a member of the group is alive. Version 3 adds static members
        /// (KIP-345).
        #[api(12, Request, response = super::HeartbeatResponse, versions = 0..=4, flexible = 4..)]
        #[listeners(broker)]
        pub struct HeartbeatRequest<'a> {
            /// Id of the group.
            pub group_id: &'a str = since(0).entity(Entity::GroupId),
            /// Generation of the group, from JoinGroup.
            pub generation_id: i32 = since(0),
            /// Id of the member, from JoinGroup.
            pub member_id: &'a str = since(0),
            /// Name of a static member (`group.instance.id`, KIP-345); null for a dynamic member.
            pub group_instance_id: Option<&'a str> = since(3).nullable_since(3).default(None),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Tells whether the member still belongs to the group. After REBALANCE_IN_PROGRESS, it has
        /// to join again.
        #[api(12, Response, versions = 0..=4, flexible = 4..)]
        pub struct HeartbeatResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(1).ignorable(),
            /// Error of the request, such as REBALANCE_IN_PROGRESS; 0 for success.
            pub error_code: i16 = since(0),
        }
    }
}
