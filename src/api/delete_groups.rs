//! DeleteGroups (key 42): deletes groups that have no members, along with their committed offsets
//! (KIP-229).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Lists the groups to delete. Version 3 changes only the response (KIP-1331).
        #[api(42, Request, response = super::DeleteGroupsResponse,
            versions = 0..=3, flexible = 2..)]
        #[listeners(broker)]
        pub struct DeleteGroupsRequest<'a> {
            /// Ids of the groups to delete, which must have no members.
            pub groups_names: Array<'a, &'a str> = since(0).entity(Entity::GroupId),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Tells for each group whether it was deleted. Version 3 adds error messages (KIP-1331).
        #[api(42, Response, versions = 0..=3, flexible = 2..)]
        pub struct DeleteGroupsResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// One result per group of the request.
            pub results: Array<'a, DeletableGroupResult<'a>> = since(0),
        }
    }

    structure! {
        /// Result for one group.
        pub struct DeletableGroupResult<'a> {
            /// Group that the result is for.
            pub group_id: &'a str = since(0).map_key().entity(Entity::GroupId),
            /// Error for this group, such as NON_EMPTY_GROUP; 0 when it was deleted.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(3).nullable_since(3).default(None).ignorable(),
        }
    }
}
