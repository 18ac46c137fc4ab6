//! Derives the modules of the messages, and the macros that visit them, from one list.

// The list starts with a `$`, since a macro cannot write that token for the macros that it defines.
macro_rules! list_messages {
    (
        $d:tt
        apis { $($key:literal, $is_basic:tt, $api:ident: $request:ident, $response:ident;)* }
        data { $(#[$doc:meta] $is_basic_data:tt, $module:ident: $($data:ident),+;)* }
    ) => {
        $(
            #[cfg(any(feature = "all-apis", $is_basic))]
            pub mod $api;
        )*

        /// Messages without an API key, which are stored in logs or contained in other messages.
        pub mod data {
            $(
                #[$doc]
                #[cfg(any(feature = "all-apis", $is_basic_data))]
                pub mod $module;
            )*
        }

        /// Calls the macro `$m` with all message types, as lines of the form `key, Role, path::Type;`.
        ///
        /// Requests and responses come first, in the order of their API keys. Headers and data messages
        /// follow, with the key -1.
        #[cfg(feature = "all-apis")]
        #[macro_export]
        macro_rules! for_each_message { ($d m:ident) => { $d m! {
            $(
                $key, Request, $crate::api::$api::$request;
                $key, Response, $crate::api::$api::$response;
            )*
            -1, Header, $crate::api::header::RequestHeader;
            -1, Header, $crate::api::header::ResponseHeader;
            $($(-1, Data, $crate::api::data::$module::$data;)+)*
        } } }

        /// Calls `$m` with lines of the form `#[cfg(..)] key, path::Request, path::Response;`, one for each API.
        macro_rules! for_each_api { ($d m:ident) => { $d m! { $(
            #[cfg(any(feature = "all-apis", $is_basic))]
            $key, $crate::api::$api::$request, $crate::api::$api::$response;
        )* } } }
        pub(crate) use for_each_api;

        /// The number of API keys, which count from 0 without gaps. It is the same with and without `all-apis`.
        pub(crate) const API_COUNT: usize = [$($key),*].len();

        /// The bodies of the messages that are compiled, except for those of `kip_179` and `cluster_metadata`.
        #[cfg(all(feature = "names", feature = "std"))]
        static BODIES: &[&[&crate::schema::StructSchema]] = {
            use crate::message::Message as _;
            &[
                &[header::RequestHeader::SCHEMA.body, header::ResponseHeader::SCHEMA.body],
                $(
                    #[cfg(any(feature = "all-apis", $is_basic))]
                    &[$api::$request::SCHEMA.body, $api::$response::SCHEMA.body],
                )*
                $(
                    #[cfg(any(feature = "all-apis", $is_basic_data))]
                    &[$(data::$module::$data::SCHEMA.body),+],
                )*
            ]
        };
    };
}
