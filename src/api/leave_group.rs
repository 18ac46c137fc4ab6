//! LeaveGroup (key 13): removes members from a classic group.

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Removes one member up to version 2, and any number since version 3 (KIP-345). Version 5
        /// adds the reason (KIP-800).
        #[api(13, Request, response = super::LeaveGroupResponse, versions = 0..=5, flexible = 4..)]
        #[listeners(broker)]
        pub struct LeaveGroupRequest<'a> {
            /// Id of the group.
            pub group_id: &'a str = since(0).entity(Entity::GroupId),
            /// Id of the member that leaves, up to version 2.
            pub member_id: &'a str = versions(0, 2),
            /// Members that leave, since version 3. Without any, the request succeeds and does
            /// nothing.
            pub members: Array<'a, MemberIdentity<'a>> = since(3),
        }
    }

    structure! {
        /// One member that leaves.
        pub struct MemberIdentity<'a> {
            /// Id that the coordinator gave the member; empty to remove a static member by its
            /// name.
            pub member_id: &'a str = since(3),
            /// Name of a static member (`group.instance.id`, KIP-345); null for a dynamic member.
            pub group_instance_id: Option<&'a str> = since(3).nullable_since(3).default(None),
            /// Reason for leaving, for the broker's log; null for none (KIP-800).
            pub reason: Option<&'a str> = since(5).nullable_since(5).default(None).ignorable(),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Tells whether the members were removed; since version 3, for each of them (KIP-345).
        #[api(13, Response, versions = 0..=5, flexible = 4..)]
        pub struct LeaveGroupResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(1).ignorable(),
            /// Error of the whole request; 0 for success.
            pub error_code: i16 = since(0),
            /// Results by member.
            pub members: Array<'a, MemberResponse<'a>> = since(3),
        }
    }

    structure! {
        /// Result for one member.
        pub struct MemberResponse<'a> {
            /// Id of the member, from the request.
            pub member_id: &'a str = since(3),
            /// Name of a static member; null for a dynamic member.
            pub group_instance_id: Option<&'a str> = since(3).nullable_since(3),
            /// Error for this member; 0 for success.
            pub error_code: i16 = since(3),
        }
    }
}
