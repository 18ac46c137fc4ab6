//! SyncGroup (key 14): sends the assignments of a classic group from its leader to its members.

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Asks for the member's assignment. The leader also sends the assignments of all members.
        /// Version 3 adds static members (KIP-345), 5 a check of the protocol (KIP-559).
        #[api(14, Request, response = super::SyncGroupResponse, versions = 0..=5, flexible = 4..)]
        #[listeners(broker)]
        pub struct SyncGroupRequest<'a> {
            /// Id of the group.
            pub group_id: &'a str = since(0).entity(Entity::GroupId),
            /// Generation of the group, from JoinGroup.
            pub generation_id: i32 = since(0),
            /// Id of the member, from JoinGroup.
            pub member_id: &'a str = since(0),
            /// Name of a static member (`group.instance.id`, KIP-345); null for a dynamic member.
            pub group_instance_id: Option<&'a str> = since(3).nullable_since(3).default(None),
            /// Kind of group, such as `consumer` or `connect`. Has to be that of the group
            /// (KIP-559). Brokers refuse null.
            pub protocol_type: Option<&'a str> = since(5).nullable_since(5).default(None).ignorable(),
            /// Protocol that JoinGroup returned; for consumers, an assignor (KIP-559). Brokers
            /// refuse null.
            pub protocol_name: Option<&'a str> = since(5).nullable_since(5).default(None).ignorable(),
            /// Assignments of all members, from the leader; empty from others. If the leader sends
            /// none, no member gets any partitions.
            pub assignments: Array<'a, SyncGroupRequestAssignment<'a>> = since(0),
        }
    }

    structure! {
        /// Assignment of one member.
        pub struct SyncGroupRequestAssignment<'a> {
            /// Id of the member.
            pub member_id: &'a str = since(0),
            /// Data for the member, which the broker passes on; for consumers, a
            /// ConsumerProtocolAssignment.
            pub assignment: &'a [u8] = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Contains the member's assignment. Since version 2, the broker answers before it
        /// throttles (KIP-219). Version 5 adds the protocol (KIP-559).
        #[api(14, Response, versions = 0..=5, flexible = 4..)]
        pub struct SyncGroupResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(1).ignorable(),
            /// Error of the request; 0 for success. After REBALANCE_IN_PROGRESS, the member has to
            /// join again.
            pub error_code: i16 = since(0),
            /// Kind of group, such as `consumer` or `connect`; null on an error (KIP-559).
            pub protocol_type: Option<&'a str> = since(5).nullable_since(5).default(None).ignorable(),
            /// Protocol of the group; for consumers, an assignor; null on an error (KIP-559).
            pub protocol_name: Option<&'a str> = since(5).nullable_since(5).default(None).ignorable(),
            /// Data that the leader sent for this member; empty if there is none.
            pub assignment: &'a [u8] = since(0),
        }
    }
}
