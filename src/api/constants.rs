//! Names for the numbers that Kafka's requests and responses use as enumerations.
//!
//! Each constant is a plain integer with the type of its fields. It works wherever the number does, also as a
//! pattern, and compiles to the same code.
//!
//! ```
//! use kafka_codec::api::constants::ConfigResource;
//! use kafka_codec::api::describe_configs::DescribeConfigsResource;
//!
//! let resource = DescribeConfigsResource {
//!     resource_type: ConfigResource::TOPIC,
//!     resource_name: "readings",
//!     ..Default::default()
//! };
//! let kind = match resource.resource_type {
//!     ConfigResource::TOPIC => "topic",
//!     ConfigResource::BROKER => "broker",
//!     // A newer Kafka may send a number that has no constant yet.
//!     _ => "other",
//! };
//! assert_eq!(kind, "topic");
//! ```
//!
//! The types have no values. They only group the constants, and their documentation lists the fields. Import them by
//! name: [`list_config_resources`](super::list_config_resources) has a `ConfigResource` too, so glob imports of both
//! modules make that name ambiguous.
//!
//! These numbers have their names elsewhere:
//!
//! | Number | Type |
//! |---|---|
//! | API keys | [`ApiKey`](crate::ApiKey) |
//! | Error codes | [`ErrorCode`](crate::ErrorCode) |
//! | Codecs, also those of client metrics | [`Compression`](crate::record::Compression) |
//! | Types of control records | [`ControlType`](crate::record::ControlType) |

// The submodules group the constants by subject: `cluster`, `configs`, `groups`, `partitions` and `security`.

// `cargo drift` reads the constants from these files, so each is one line with a decimal number.
mod cluster;
mod configs;
mod groups;
mod partitions;
mod security;

pub use cluster::{
    ControlRequestType, ElectionType, EndpointType, LeaderRecoveryState, UpgradeType,
};
pub use configs::{AlterConfigOp, ConfigResource, ConfigSource, ConfigType};
pub use groups::{
    AcknowledgeType, CoordinatorType, DeliveryState, MemberEpoch, MemberType, ShareAcquireMode,
    StreamsGroupStatus, TopologyDescriptionStatus, TopologyNodeType,
};
pub use partitions::{Acks, IsolationLevel, ListOffsetsTimestamp, ReplicaId, SessionEpoch};
pub use security::{
    AclOperation, AclPermissionType, PatternType, QuotaMatchType, ResourceType, ScramMechanism,
    SecurityProtocol,
};
