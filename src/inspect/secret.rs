//! Finds the secrets in messages, which are masked.

use crate::api::alter_configs::AlterableConfig;
use crate::api::alter_user_scram_credentials::ScramCredentialUpsertion;
#[cfg(feature = "cluster-metadata")]
use crate::api::cluster_metadata::{ConfigRecord, UserScramCredentialRecord};
use crate::api::create_delegation_token::CreateDelegationTokenResponse;
use crate::api::create_topics::{CreatableTopicConfig, CreatableTopicConfigs};
use crate::api::describe_configs::{DescribeConfigsResourceResult, DescribeConfigsSynonym};
use crate::api::describe_delegation_token::DescribedDelegationToken;
use crate::api::envelope::{EnvelopeRequest, EnvelopeResponse};
use crate::api::expire_delegation_token::ExpireDelegationTokenRequest;
use crate::api::incremental_alter_configs::AlterableConfig as AlteredConfig;
use crate::api::renew_delegation_token::RenewDelegationTokenRequest;
use crate::api::sasl_authenticate::{SaslAuthenticateRequest, SaslAuthenticateResponse};
use crate::stream::{Chunk, EventKind};

/// Finds the secrets in a message: what a login sends, SCRAM credentials, delegation tokens, and passwords in
/// configurations. Messages inside of an Envelope are secret as a whole, since they can contain all of these.
///
/// The only records that are searched are the metadata records of a [`Log`](super::Log).
#[derive(Clone, Copy, Debug, Default)]
pub struct Secrets {
    /// `true` if the last name of a configuration is that of a password.
    is_password: bool,
}

impl Secrets {
    /// Returns the state at the start of a message.
    pub const fn new() -> Self {
        Self { is_password: false }
    }

    /// Returns `true` if the event has a value that is secret. Call this for each event of the message, in order.
    pub fn find(&mut self, event: &EventKind<'_>) -> bool {
        match event {
            EventKind::Bytes(
                SaslAuthenticateRequest::auth_bytes
                | SaslAuthenticateResponse::auth_bytes
                | ScramCredentialUpsertion::salt
                | ScramCredentialUpsertion::salted_password
                | CreateDelegationTokenResponse::hmac
                | DescribedDelegationToken::hmac
                | ExpireDelegationTokenRequest::hmac
                | RenewDelegationTokenRequest::hmac
                | EnvelopeRequest::request_data
                | EnvelopeResponse::response_data,
                chunk,
            ) => !chunk.bytes.is_empty(),
            EventKind::Str(
                AlterableConfig::name
                | AlteredConfig::name
                | CreatableTopicConfig::name
                | CreatableTopicConfigs::name
                | DescribeConfigsResourceResult::name
                | DescribeConfigsSynonym::name,
                name,
            ) => {
                self.is_password = is_password(name);
                false
            }
            EventKind::Str(
                AlterableConfig::value
                | AlteredConfig::value
                | CreatableTopicConfig::value
                | CreatableTopicConfigs::value
                | DescribeConfigsResourceResult::value
                | DescribeConfigsSynonym::value,
                chunk,
            ) => self.is_password && !chunk.bytes.is_empty(),
            #[cfg(feature = "cluster-metadata")]
            EventKind::Bytes(
                UserScramCredentialRecord::salt
                | UserScramCredentialRecord::stored_key
                | UserScramCredentialRecord::server_key,
                chunk,
            ) => !chunk.bytes.is_empty(),
            #[cfg(feature = "cluster-metadata")]
            EventKind::Str(ConfigRecord::name, name) => {
                self.is_password = is_password(name);
                false
            }
            #[cfg(feature = "cluster-metadata")]
            EventKind::Str(ConfigRecord::value, chunk) => {
                self.is_password && !chunk.bytes.is_empty()
            }
            _ => false,
        }
    }
}

/// Returns `true` if the configuration with this name contains a password. A name that has not arrived as a whole is
/// taken for one.
fn is_password(name: &Chunk<'_>) -> bool {
    const PARTS: [&[u8]; 6] =
        [b"password", b"secret", b"credential", b"jaas.config", b"keystore.key", b"user.info"];
    let has = |part: &[u8]| {
        name.bytes.windows(part.len()).any(|window| window.eq_ignore_ascii_case(part))
    };
    !(name.is_first && name.is_last()) || PARTS.iter().any(|part| has(part))
}
