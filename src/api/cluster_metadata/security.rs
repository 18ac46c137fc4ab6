//! Records of ACLs, SCRAM credentials and delegation tokens.

use crate::define::prelude::*;

message! {
    /// Creates an ACL of the standard authorizer (KIP-801).
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct AccessControlEntryRecord<'a> {
        /// Id by which the ACL is removed.
        pub id: Uuid = since(0),
        /// 2 for a topic, 3 for a group, 4 for the cluster, 5 for a transactional id, 6 for a delegation token, 7
        /// for a user.
        pub resource_type: i8 = since(0),
        /// Name or prefix of the resources; `*` for all.
        pub resource_name: &'a str = since(0),
        /// 3 if `resource_name` is a whole name, 4 if it is a prefix.
        pub pattern_type: i8 = since(0),
        /// Principal that the ACL applies to, for example `User:alice`.
        pub principal: &'a str = since(0),
        /// Address that the client connects from; `*` for any.
        pub host: &'a str = since(0),
        /// Operation, for example 2 for all, 3 for read, 4 for write.
        pub operation: i8 = since(0),
        /// 2 denies the operation, 3 allows it.
        pub permission_type: i8 = since(0),
    }
}

message! {
    /// Deletes an ACL.
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct RemoveAccessControlEntryRecord<'a> {
        /// Id from the AccessControlEntryRecord.
        pub id: Uuid = since(0),
    }
}

message! {
    /// Sets the SCRAM credential of a user for one mechanism.
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct UserScramCredentialRecord<'a> {
        /// Name of the user.
        pub name: &'a str = since(0),
        /// 1 for SCRAM-SHA-256, 2 for SCRAM-SHA-512.
        pub mechanism: i8 = since(0),
        /// Salt with which the password was hashed.
        pub salt: &'a [u8] = since(0),
        /// StoredKey of RFC 5802, which checks the proof of the client.
        pub stored_key: &'a [u8] = since(0),
        /// ServerKey of RFC 5802, which signs the last message of the broker.
        pub server_key: &'a [u8] = since(0),
        /// Number of rounds with which the password was hashed.
        pub iterations: i32 = since(0),
    }
}

message! {
    /// Deletes the SCRAM credential of a user for one mechanism.
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct RemoveUserScramCredentialRecord<'a> {
        /// Name of the user.
        pub name: &'a str = since(0),
        /// 1 for SCRAM-SHA-256, 2 for SCRAM-SHA-512.
        pub mechanism: i8 = since(0),
    }
}

message! {
    /// Creates or renews a delegation token. Its HMAC is not stored.
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct DelegationTokenRecord<'a> {
        /// Principal that the token logs in as.
        pub owner: &'a str = since(0),
        /// Principal that asked for the token.
        pub requester: &'a str = since(0),
        /// Other principals that may renew it.
        pub renewers: Array<'a, &'a str> = since(0),
        /// Time of its creation in milliseconds since 1970.
        pub issue_timestamp: i64 = since(0),
        /// Time in milliseconds since 1970 beyond which no renewal extends it.
        pub max_timestamp: i64 = since(0),
        /// Time in milliseconds since 1970 at which it expires without a renewal.
        pub expiration_timestamp: i64 = since(0),
        /// Id of the token.
        pub token_id: &'a str = since(0),
    }
}

message! {
    /// Deletes a delegation token that has expired.
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct RemoveDelegationTokenRecord<'a> {
        /// Id of the token.
        pub token_id: &'a str = since(0),
    }
}
