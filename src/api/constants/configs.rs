//! Constants of the APIs that describe and alter configurations.

#[cfg(doc)]
use crate::api::*;

/// The types of resources that have a configuration.
///
/// ACLs have other numbers for their resources: see [`ResourceType`](super::ResourceType).
///
/// They are values of these fields:
/// - [`field@describe_configs::DescribeConfigsResource::resource_type`]
/// - [`field@describe_configs::DescribeConfigsResult::resource_type`]
/// - [`field@alter_configs::AlterConfigsResource::resource_type`]
/// - [`field@alter_configs::AlterConfigsResourceResponse::resource_type`]
/// - [`field@incremental_alter_configs::AlterConfigsResource::resource_type`]
/// - [`field@incremental_alter_configs::AlterConfigsResourceResponse::resource_type`]
/// - [`field@list_config_resources::ListConfigResourcesRequest::resource_types`]
/// - [`field@list_config_resources::ConfigResource::resource_type`]
pub enum ConfigResource {}

impl ConfigResource {
    /// A type that the sender does not know.
    pub const UNKNOWN: i8 = 0;
    /// A topic.
    pub const TOPIC: i8 = 2;
    /// The broker whose id is the resource name, or the defaults of all brokers if the name is empty.
    pub const BROKER: i8 = 4;
    /// The log levels of a broker (KIP-412).
    pub const BROKER_LOGGER: i8 = 8;
    /// A subscription to the metrics of clients (KIP-714).
    pub const CLIENT_METRICS: i8 = 16;
    /// A group (KIP-848).
    pub const GROUP: i8 = 32;
}

/// The origins of a configuration value.
///
/// Where the broker has not set it, `config_source` is -1, not [`UNKNOWN`](Self::UNKNOWN).
///
/// They are values of these fields:
/// - [`field@describe_configs::DescribeConfigsResourceResult::config_source`]
/// - [`field@describe_configs::DescribeConfigsSynonym::source`]
/// - [`field@create_topics::CreatableTopicConfigs::config_source`]
pub enum ConfigSource {}

impl ConfigSource {
    /// An origin that the sender does not know.
    pub const UNKNOWN: i8 = 0;
    /// The configuration of the topic.
    pub const TOPIC_CONFIG: i8 = 1;
    /// A value that was set for one broker at run time.
    pub const DYNAMIC_BROKER_CONFIG: i8 = 2;
    /// A value that was set for all brokers at run time.
    pub const DYNAMIC_DEFAULT_BROKER_CONFIG: i8 = 3;
    /// The properties file with which the broker started.
    pub const STATIC_BROKER_CONFIG: i8 = 4;
    /// Kafka's built-in default.
    pub const DEFAULT_CONFIG: i8 = 5;
    /// A log level of the running broker.
    pub const DYNAMIC_BROKER_LOGGER_CONFIG: i8 = 6;
    /// A subscription to the metrics of clients.
    pub const CLIENT_METRICS_CONFIG: i8 = 7;
    /// The configuration of the group.
    pub const GROUP_CONFIG: i8 = 8;
}

/// The data types of configuration values, which are all sent as strings.
///
/// They are values of [`field@describe_configs::DescribeConfigsResourceResult::config_type`].
pub enum ConfigType {}

impl ConfigType {
    /// A type that the sender does not know.
    pub const UNKNOWN: i8 = 0;
    /// `true` or `false`.
    pub const BOOLEAN: i8 = 1;
    /// Any text.
    pub const STRING: i8 = 2;
    /// A 32-bit integer.
    pub const INT: i8 = 3;
    /// A 16-bit integer.
    pub const SHORT: i8 = 4;
    /// A 64-bit integer.
    pub const LONG: i8 = 5;
    /// A 64-bit floating-point number.
    pub const DOUBLE: i8 = 6;
    /// A list with commas between its items.
    pub const LIST: i8 = 7;
    /// The name of a Java class.
    pub const CLASS: i8 = 8;
    /// A secret, which brokers do not return.
    pub const PASSWORD: i8 = 9;
}

/// The operations that change one configuration value (KIP-339).
///
/// They are values of [`field@incremental_alter_configs::AlterableConfig::config_operation`].
#[doc(alias = "OpType")]
pub enum AlterConfigOp {}

impl AlterConfigOp {
    /// Sets the value.
    pub const SET: i8 = 0;
    /// Removes the value, so that the default applies.
    pub const DELETE: i8 = 1;
    /// Adds items to a list.
    pub const APPEND: i8 = 2;
    /// Removes items from a list.
    pub const SUBTRACT: i8 = 3;
}
