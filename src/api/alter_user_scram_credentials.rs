//! AlterUserScramCredentials (key 51): sets and removes SCRAM credentials of users (KIP-554).

pub use request::*;
pub use response::*;

mod request {
    use crate::define::prelude::*;

    message! {
        /// Removes and stores SCRAM credentials, never the password itself (KIP-554).
        #[api(51, Request, response = super::AlterUserScramCredentialsResponse,
            versions = 0..=0, flexible = 0..)]
        #[listeners(broker, controller)]
        pub struct AlterUserScramCredentialsRequest<'a> {
            /// Credentials to remove.
            pub deletions: Array<'a, ScramCredentialDeletion<'a>> = since(0),
            /// Credentials to create or to replace.
            pub upsertions: Array<'a, ScramCredentialUpsertion<'a>> = since(0),
        }
    }

    structure! {
        /// One credential to remove.
        pub struct ScramCredentialDeletion<'a> {
            /// User that owns the credential.
            pub name: &'a str = since(0),
            /// 1 for SCRAM-SHA-256, 2 for SCRAM-SHA-512.
            pub mechanism: i8 = since(0),
        }
    }

    structure! {
        /// One credential to store.
        pub struct ScramCredentialUpsertion<'a> {
            /// User that owns the credential.
            pub name: &'a str = since(0),
            /// 1 for SCRAM-SHA-256, 2 for SCRAM-SHA-512.
            pub mechanism: i8 = since(0),
            /// Rounds of the password hash; brokers accept 4096 to 16384.
            pub iterations: i32 = since(0),
            /// Salt of the password hash: random bytes that the client has chosen.
            pub salt: &'a [u8] = since(0),
            /// Password after hashing with the salt; the server derives its stored keys from it.
            pub salted_password: &'a [u8] = since(0),
        }
    }
}

mod response {
    use crate::define::prelude::*;

    message! {
        /// Tells for each user whether the changes were made (KIP-554).
        #[api(51, Response, versions = 0..=0, flexible = 0..)]
        pub struct AlterUserScramCredentialsResponse<'a> {
            /// Delay because the client exceeded a quota, in milliseconds; 0 for none.
            pub throttle_time_ms: i32 = since(0),
            /// Outcome for every user named in the request.
            pub results: Array<'a, AlterUserScramCredentialsResult<'a>> = since(0),
        }
    }

    structure! {
        /// Outcome for one user.
        pub struct AlterUserScramCredentialsResult<'a> {
            /// Name of the user.
            pub user: &'a str = since(0),
            /// Error for this user; 0 on success.
            pub error_code: i16 = since(0),
            /// Message for the error; null if there is none.
            pub error_message: Option<&'a str> = since(0).nullable_since(0),
        }
    }
}
