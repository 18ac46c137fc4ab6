//! The fields that contain secrets, which the inspector, `Debug` and `defmt` mask.

#[cfg(feature = "cluster-metadata")]
use super::cluster_metadata::{ConfigRecord, UserScramCredentialRecord};
use super::sasl_authenticate::{SaslAuthenticateRequest, SaslAuthenticateResponse};
#[cfg(feature = "all-apis")]
use super::{
    alter_configs::AlterableConfig,
    alter_user_scram_credentials::ScramCredentialUpsertion,
    create_delegation_token::CreateDelegationTokenResponse,
    create_topics::{CreatableTopicConfig, CreatableTopicConfigs},
    describe_configs::{DescribeConfigsResourceResult, DescribeConfigsSynonym},
    describe_delegation_token::DescribedDelegationToken,
    envelope::{EnvelopeRequest, EnvelopeResponse},
    expire_delegation_token::ExpireDelegationTokenRequest,
    incremental_alter_configs::AlterableConfig as AlteredConfig,
    renew_delegation_token::RenewDelegationTokenRequest,
};
use crate::schema::{Field, FieldId};

/// Finds the secrets among the fields of a message or structure.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SecretFinder {
    /// `true` if the last name of a configuration is that of a password.
    is_password: bool,
}

impl SecretFinder {
    /// Returns the state before the first field.
    pub(crate) const fn new() -> Self {
        Self { is_password: false }
    }

    /// Returns `true` if a chunk of `field` may be secret, whatever the fields before it were.
    pub(crate) fn may_be_secret(field: FieldId, bytes: &[u8]) -> bool {
        Self { is_password: true }.find(field, bytes, false)
    }

    /// Returns `true` if `bytes` are secret. They are the value of `field`, or a chunk of it if `is_whole` is `false`.
    /// Call this for the strings and bytes in their order.
    // Where `field` is a constant, inlining leaves only the arm for it.
    #[inline(always)]
    pub(crate) fn find(&mut self, field: FieldId, bytes: &[u8], is_whole: bool) -> bool {
        (is_secret(field) || self.find_password(field, bytes, is_whole)) && !bytes.is_empty()
    }

    /// Returns `true` if `field` is the value of a configuration that contains a password.
    #[inline(always)]
    fn find_password(&mut self, field: FieldId, bytes: &[u8], is_whole: bool) -> bool {
        #[cfg(feature = "all-apis")]
        match Field::new(field) {
            AlterableConfig::name
            | AlteredConfig::name
            | CreatableTopicConfig::name
            | CreatableTopicConfigs::name
            | DescribeConfigsResourceResult::name
            | DescribeConfigsSynonym::name => self.is_password = is_password(bytes, is_whole),
            AlterableConfig::value
            | AlteredConfig::value
            | CreatableTopicConfig::value
            | CreatableTopicConfigs::value
            | DescribeConfigsResourceResult::value
            | DescribeConfigsSynonym::value => return self.is_password,
            #[cfg(feature = "cluster-metadata")]
            ConfigRecord::name => self.is_password = is_password(bytes, is_whole),
            #[cfg(feature = "cluster-metadata")]
            ConfigRecord::value => return self.is_password,
            _ => {}
        }
        false
    }
}

/// Returns `true` for the bytes and strings that are always secret.
#[inline(always)]
fn is_secret(field: FieldId) -> bool {
    #[cfg(feature = "cluster-metadata")]
    if field == UserScramCredentialRecord::salt.id()
        || field == UserScramCredentialRecord::stored_key.id()
        || field == UserScramCredentialRecord::server_key.id()
    {
        return true;
    }
    #[cfg(feature = "all-apis")]
    if field == ScramCredentialUpsertion::salt.id()
        || field == ScramCredentialUpsertion::salted_password.id()
        || field == CreateDelegationTokenResponse::hmac.id()
        || field == DescribedDelegationToken::hmac.id()
        || field == ExpireDelegationTokenRequest::hmac.id()
        || field == RenewDelegationTokenRequest::hmac.id()
        || field == EnvelopeRequest::request_data.id()
        || field == EnvelopeResponse::response_data.id()
    {
        return true;
    }
    field == SaslAuthenticateRequest::auth_bytes.id()
        || field == SaslAuthenticateResponse::auth_bytes.id()
}

/// Returns `true` if the configuration with this name contains a password. A name that has not arrived as a whole is
/// taken for one.
fn is_password(name: &[u8], is_whole: bool) -> bool {
    // Parts of names also match the settings of listeners, which have a prefix, and those of plugins.
    const PARTS: &[&[u8]] = &[
        b"password",
        b"passphrase",
        b"secret",
        b"credential",
        b"jaas.config",
        b"keystore.key",
        // Kafka gives the certificates in key stores and trust stores the type PASSWORD too.
        b"store.certificate",
        b"user.info",
    ];
    // `windows` would link a panic, for the length 0.
    let has = |part: &[u8]| {
        let mut windows = (0..).map_while(|start| name.get(start..)?.get(..part.len()));
        windows.any(|window| window.eq_ignore_ascii_case(part))
    };
    !is_whole || PARTS.iter().any(|part| has(part))
}

#[cfg(all(test, feature = "inspect", feature = "cluster-metadata"))]
mod tests;
