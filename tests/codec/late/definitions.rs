//! Defines messages before and after each kind of change that Kafka makes.
#![allow(unreachable_pub, reason = "the macros define public structs")]

pub(super) mod before {
    use kafka_codec::define::since;
    use kafka_codec::{Array, message, structure};

    message! {
        #[api(60, Request, response = SiteResponse, versions = 0..=2, flexible = 1..)]
        pub struct SiteRequest<'a> {
            pub name: &'a str = since(0),
            pub size: i16 = since(0),
            pub note: &'a str = since(0),
            pub nodes: Array<'a, Node<'a>> = since(0),
            pub epoch: i32 = since(1).tagged(0).default(-1),
        }
    }
    structure! {
        pub struct Node<'a> {
            pub id: i32 = since(0),
            pub r#type: i8 = since(0),
        }
    }
    message! {
        #[api(60, Response, versions = 0..=2, flexible = 1..)]
        pub struct SiteResponse<'a> {
            pub error_code: i16 = since(0),
        }
    }
}

pub(super) mod after {
    use kafka_codec::define::{since, versions};
    use kafka_codec::{Array, Uuid, message, structure};

    message! {
        /// Version 3 only changes the meaning, 4 adds fields, and 5 replaces some and has request header 3.
        #[api(60, Request, response = SiteResponse, versions = 0..=2, flexible = 1..)]
        #[latest(versions = 0..=5, flexible = 1.., current = 1..=5, unstable = 5..=5, header = 5..=5 => 3)]
        pub struct SiteRequest<'a> {
            late first: bool = since(4).default(true),
            pub name: &'a str = versions(0, 4),
            /// Replaces `name`.
            late id: Uuid = since(5),
            pub size: i16 = versions(0, 4),
            /// Widens `size`.
            late wide_size: i64 = since(5),
            pub note: &'a str = versions(0, 4),
            /// Makes `note` nullable.
            late nullable_note: Option<&'a str> = since(5).nullable_since(5).default(None),
            pub nodes: Array<'a, Node<'a>> = since(0),
            /// Has a new structure.
            late links: Array<'a, Link<'a>> = since(4),
            pub epoch: i32 = since(1).tagged(0).default(-1),
            /// A tag in an existing version.
            late owner: &'a str = since(1).tagged(1),
            /// A tag in a new version, whose structure has late fields too.
            late leader: Node<'a> = since(4).tagged(2).ignorable(),
        }
    }
    structure! {
        pub struct Node<'a> {
            pub id: i32 = since(0),
            late zone: &'a str = since(4).ignorable(),
            late weight: i32 = since(4).default(-1),
            pub r#type: i8 = since(0),
            /// A tagged string in the element of an array.
            late rack: &'a str = since(4).tagged(0),
        }
    }
    structure! {
        pub struct Link<'a> {
            pub from: i32 = since(0),
        }
    }
    message! {
        #[api(60, Response, versions = 0..=2, flexible = 1..)]
        #[latest(versions = 0..=5, flexible = 1..)]
        pub struct SiteResponse<'a> {
            pub error_code: i16 = since(0),
            late error_message: &'a str = since(4).ignorable(),
        }
    }
    message! {
        /// Had no field. It gains one before it becomes flexible.
        #[message(Data, versions = 0..=0)]
        #[latest(versions = 0..=2, flexible = 2..)]
        pub struct Marker<'a> {
            late data: &'a [u8] = since(1)
        }
    }
    message! {
        /// The request header with KIP-1313.
        #[message(Header, versions = 0..=2, flexible = 2.., current = 1..=2)]
        #[latest(versions = 0..=3, flexible = 2.., current = 1..=3)]
        pub struct RequestHeader<'a> {
            pub request_api_key: i16 = since(0),
            pub request_api_version: i16 = since(0),
            pub correlation_id: i32 = since(0),
            pub client_id: Option<&'a str> = since(1).nullable_since(1).ignorable().classic(),
            late client_instance_id: Uuid = since(3).tagged(0).ignorable(),
        }
    }
}
