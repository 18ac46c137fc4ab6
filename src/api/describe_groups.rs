//! DescribeGroups (key 15): returns the state, members and assignments of classic groups.

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Lists the groups to describe. Version 3 can ask for permitted operations (KIP-430), 6
        /// changes the response for unknown groups (KIP-1043).
        #[api(15, Request, response = super::DescribeGroupsResponse,
            versions = 0..=6, flexible = 5..)]
        #[listeners(broker)]
        pub struct DescribeGroupsRequest<'a> {
            /// Names of the groups.
            pub groups: Array<'a, &'a str> = since(0).entity(Entity::GroupId),
            /// True to also return the operations that the client may perform on each group
            /// (KIP-430).
            pub include_authorized_operations: bool = since(3),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Contains a result for each group. Version 4 adds static members (KIP-345). Unknown
        /// groups have an error since version 6, and the state Dead before (KIP-1043).
        #[api(15, Response, versions = 0..=6, flexible = 5..)]
        pub struct DescribeGroupsResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(1).ignorable(),
            /// Description of each group.
            pub groups: Array<'a, DescribedGroup<'a>> = since(0),
        }
    }

    structure! {
        /// State of one group.
        pub struct DescribedGroup<'a> {
            /// Error for this group; 0 for success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none (KIP-1043).
            pub error_message: Option<&'a str> = since(6).nullable_since(6).default(None),
            /// Name of the group.
            pub group_id: &'a str = since(0).entity(Entity::GroupId),
            /// Empty, PreparingRebalance, CompletingRebalance, Stable or Dead; may be empty on
            /// error.
            pub group_state: &'a str = since(0),
            /// Kind of group, such as `consumer` or `connect`; may be empty.
            pub protocol_type: &'a str = since(0),
            /// Name of the protocol of the group; for consumers, an assignor. Empty unless the
            /// state is Stable.
            pub protocol_data: &'a str = since(0),
            /// Members of the group; empty while Dead.
            pub members: Array<'a, DescribedGroupMember<'a>> = since(0),
            /// Operations that the client may perform on the group: bit n stands for ACL operation
            /// n; -2147483648 if they were not asked for (KIP-430).
            pub authorized_operations: i32 = since(3).default(-2147483648),
        }
    }

    structure! {
        /// One member of a group.
        pub struct DescribedGroupMember<'a> {
            /// Id of the member, from JoinGroup.
            pub member_id: &'a str = since(0),
            /// Name of a static member (`group.instance.id`, KIP-345); null for a dynamic member.
            pub group_instance_id: Option<&'a str> = since(4).nullable_since(4).default(None).ignorable(),
            /// Client id with which the member joined.
            pub client_id: &'a str = since(0),
            /// Address the member connected from.
            pub client_host: &'a str = since(0),
            /// Data that the member sent for the protocol, such as a ConsumerProtocolSubscription.
            /// Empty unless the state is Stable.
            pub member_metadata: &'a [u8] = since(0),
            /// Assignment of the member, such as a ConsumerProtocolAssignment. Empty unless the
            /// state is Stable.
            pub member_assignment: &'a [u8] = since(0),
        }
    }
}
