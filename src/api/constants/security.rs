//! Constants for ACLs, credentials, listeners and quotas.

#[cfg(doc)]
use crate::api::*;

/// The types of resources that ACLs protect.
///
/// Configurations have other numbers for their resources: see [`ConfigResource`](super::ConfigResource).
///
/// They are values of these fields:
/// - [`field@create_acls::AclCreation::resource_type`]
/// - [`field@describe_acls::DescribeAclsRequest::resource_type_filter`]
/// - [`field@describe_acls::DescribeAclsResource::resource_type`]
/// - [`field@delete_acls::DeleteAclsFilter::resource_type_filter`]
/// - [`field@delete_acls::DeleteAclsMatchingAcl::resource_type`]
pub enum ResourceType {}

impl ResourceType {
    /// A type that the sender does not know.
    pub const UNKNOWN: i8 = 0;
    /// Matches every type. Only filters may use it.
    pub const ANY: i8 = 1;
    /// A topic.
    pub const TOPIC: i8 = 2;
    /// A group.
    pub const GROUP: i8 = 3;
    /// The cluster, whose resource name is `kafka-cluster`.
    pub const CLUSTER: i8 = 4;
    /// A transactional id.
    pub const TRANSACTIONAL_ID: i8 = 5;
    /// A delegation token.
    pub const DELEGATION_TOKEN: i8 = 6;
    /// A user, as the owner of delegation tokens (KIP-373).
    pub const USER: i8 = 7;
}

/// The ways in which the resource name of an ACL is matched (KIP-290).
///
/// They are values of these fields:
/// - [`field@create_acls::AclCreation::resource_pattern_type`]
/// - [`field@describe_acls::DescribeAclsRequest::pattern_type_filter`]
/// - [`field@describe_acls::DescribeAclsResource::pattern_type`]
/// - [`field@delete_acls::DeleteAclsFilter::pattern_type_filter`]
/// - [`field@delete_acls::DeleteAclsMatchingAcl::pattern_type`]
pub enum PatternType {}

impl PatternType {
    /// A pattern type that the sender does not know.
    pub const UNKNOWN: i8 = 0;
    /// Matches ACLs that have exactly this name, with any pattern type. Only filters may use it.
    pub const ANY: i8 = 1;
    /// Matches all ACLs that apply to the named resource, including prefixes and `*`. Only filters may use it.
    pub const MATCH: i8 = 2;
    /// The name is a whole resource name, or `*` for all resources.
    pub const LITERAL: i8 = 3;
    /// The name is a prefix of resource names.
    pub const PREFIXED: i8 = 4;
}

/// The operations that an ACL allows or denies.
///
/// They are also the bit numbers in fields such as
/// [`field@metadata::MetadataResponseTopic::topic_authorized_operations`], so `1 << AclOperation::READ` is the mask
/// for reading.
///
/// They are values of these fields:
/// - [`field@create_acls::AclCreation::operation`]
/// - [`field@describe_acls::DescribeAclsRequest::operation`]
/// - [`field@describe_acls::AclDescription::operation`]
/// - [`field@delete_acls::DeleteAclsFilter::operation`]
/// - [`field@delete_acls::DeleteAclsMatchingAcl::operation`]
pub enum AclOperation {}

impl AclOperation {
    /// An operation that the sender does not know.
    pub const UNKNOWN: i8 = 0;
    /// Matches ACLs with any operation. Only filters may use it.
    pub const ANY: i8 = 1;
    /// All operations.
    pub const ALL: i8 = 2;
    /// Fetching from a topic, or joining a group and committing its offsets.
    pub const READ: i8 = 3;
    /// Producing to a topic, or using a transactional id.
    pub const WRITE: i8 = 4;
    /// Creating a topic.
    pub const CREATE: i8 = 5;
    /// Deleting a topic, its records or a group.
    pub const DELETE: i8 = 6;
    /// Changing a resource, such as the partitions of a topic or the ACLs of the cluster.
    pub const ALTER: i8 = 7;
    /// Reading the metadata of a resource.
    pub const DESCRIBE: i8 = 8;
    /// Sending the requests that brokers and controllers send to each other.
    pub const CLUSTER_ACTION: i8 = 9;
    /// Reading the configuration of a resource.
    pub const DESCRIBE_CONFIGS: i8 = 10;
    /// Changing the configuration of a resource.
    pub const ALTER_CONFIGS: i8 = 11;
    /// Producing idempotently. Since Kafka 2.8, `WRITE` on any topic also permits that (KIP-679).
    pub const IDEMPOTENT_WRITE: i8 = 12;
    /// Creating delegation tokens for another user (KIP-373).
    pub const CREATE_TOKENS: i8 = 13;
    /// Listing the delegation tokens of another user (KIP-373).
    pub const DESCRIBE_TOKENS: i8 = 14;
    /// Using a transactional id in a two-phase commit (KIP-939).
    pub const TWO_PHASE_COMMIT: i8 = 15;
}

/// The effects of an ACL.
///
/// They are values of these fields:
/// - [`field@create_acls::AclCreation::permission_type`]
/// - [`field@describe_acls::DescribeAclsRequest::permission_type`]
/// - [`field@describe_acls::AclDescription::permission_type`]
/// - [`field@delete_acls::DeleteAclsFilter::permission_type`]
/// - [`field@delete_acls::DeleteAclsMatchingAcl::permission_type`]
pub enum AclPermissionType {}

impl AclPermissionType {
    /// An effect that the sender does not know.
    pub const UNKNOWN: i8 = 0;
    /// Matches ACLs with either effect. Only filters may use it.
    pub const ANY: i8 = 1;
    /// Denies the operation, even if another ACL allows it.
    pub const DENY: i8 = 2;
    /// Allows the operation.
    pub const ALLOW: i8 = 3;
}

/// The mechanisms of stored SCRAM credentials (KIP-554).
///
/// They are values of these fields:
/// - [`field@alter_user_scram_credentials::ScramCredentialUpsertion::mechanism`]
/// - [`field@alter_user_scram_credentials::ScramCredentialDeletion::mechanism`]
/// - [`field@describe_user_scram_credentials::CredentialInfo::mechanism`]
pub enum ScramMechanism {}

impl ScramMechanism {
    /// A mechanism that the sender does not know.
    pub const UNKNOWN: i8 = 0;
    /// SCRAM with SHA-256.
    pub const SCRAM_SHA_256: i8 = 1;
    /// SCRAM with SHA-512.
    pub const SCRAM_SHA_512: i8 = 2;
}

/// The security protocols of listeners.
///
/// They are values of these fields:
/// - [`field@broker_registration::Listener::security_protocol`]
/// - [`field@controller_registration::Listener::security_protocol`]
/// - [`field@update_metadata::UpdateMetadataEndpoint::security_protocol`]
#[doc(alias = "security.protocol")]
pub enum SecurityProtocol {}

impl SecurityProtocol {
    /// Neither TLS nor SASL.
    pub const PLAINTEXT: i16 = 0;
    /// TLS without SASL.
    pub const SSL: i16 = 1;
    /// SASL without TLS.
    pub const SASL_PLAINTEXT: i16 = 2;
    /// SASL over TLS.
    pub const SASL_SSL: i16 = 3;
}

/// The ways in which a filter for quotas matches the name of an entity (KIP-546).
///
/// They are values of [`field@describe_client_quotas::ComponentData::match_type`].
pub enum QuotaMatchType {}

impl QuotaMatchType {
    /// Matches the entity that the filter names.
    pub const EXACT: i8 = 0;
    /// Matches the default entity.
    pub const DEFAULT: i8 = 1;
    /// Matches any entity of the type.
    pub const SPECIFIED: i8 = 2;
}
