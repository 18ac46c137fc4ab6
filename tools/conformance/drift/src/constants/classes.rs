//! The classes of Kafka that define the numbers of our constants.

/// An enum of Kafka, or a class with static numbers.
pub(crate) struct Class {
    /// The type that has our constants.
    pub(crate) ours: &'static str,
    /// The name of the class, without `org.apache.kafka.`.
    pub(crate) name: &'static str,
    /// The names of the members to compare. `*` stands for the name of our constant.
    pub(crate) members: &'static str,
}

impl Class {
    /// Returns the name of our constant for a member of the class, or `None` if the member is about something else.
    pub(crate) fn constant<'m>(&self, member: &'m str) -> Option<&'m str> {
        let (prefix, suffix) = self.members.split_once('*')?;
        member.strip_prefix(prefix)?.strip_suffix(suffix)
    }
}

const fn class(ours: &'static str, name: &'static str, members: &'static str) -> Class {
    Class { ours, name, members }
}

/// The classes for each of our types. A constant that none of them defines is a difference, so the list of intended
/// differences has to name its source.
pub(crate) const CLASSES: &[Class] = &[
    class("AcknowledgeType", "clients.consumer.AcknowledgeType", "*"),
    class("AcknowledgeType", "clients.consumer.internals.Acknowledgements", "ACKNOWLEDGE_TYPE_*"),
    class("AclOperation", "common.acl.AclOperation", "*"),
    class("AclPermissionType", "common.acl.AclPermissionType", "*"),
    class("AlterConfigOp", "clients.admin.AlterConfigOp$OpType", "*"),
    class("ConfigResource", "common.config.ConfigResource$Type", "*"),
    class("ConfigSource", "common.requests.DescribeConfigsResponse$ConfigSource", "*"),
    class("ConfigType", "common.requests.DescribeConfigsResponse$ConfigType", "*"),
    class("ControlRequestType", "common.requests.AbstractControlRequest$Type", "*"),
    class("CoordinatorType", "common.requests.FindCoordinatorRequest$CoordinatorType", "*"),
    class("DeliveryState", "server.share.fetch.RecordState", "*"),
    class("ElectionType", "common.ElectionType", "*"),
    class("EndpointType", "clients.admin.EndpointType", "*"),
    class("IsolationLevel", "common.IsolationLevel", "*"),
    class("LeaderRecoveryState", "metadata.LeaderRecoveryState", "*"),
    class("ListOffsetsTimestamp", "common.requests.ListOffsetsRequest", "*_TIMESTAMP"),
    class("MemberEpoch", "common.requests.ConsumerGroupHeartbeatRequest", "*_MEMBER_EPOCH"),
    class("MemberEpoch", "common.requests.ShareGroupHeartbeatRequest", "*_MEMBER_EPOCH"),
    class("MemberEpoch", "common.requests.StreamsGroupHeartbeatRequest", "*_MEMBER_EPOCH"),
    class("PatternType", "common.resource.PatternType", "*"),
    class("QuotaMatchType", "common.requests.DescribeClientQuotasRequest", "MATCH_TYPE_*"),
    class("ReplicaId", "common.requests.FetchRequest", "*_REPLICA_ID"),
    class("ReplicaId", "common.requests.ListOffsetsRequest", "*_REPLICA_ID"),
    class("ReplicaId", "common.requests.OffsetsForLeaderEpochRequest", "*_REPLICA_ID"),
    class("ResourceType", "common.resource.ResourceType", "*"),
    class("ScramMechanism", "clients.admin.ScramMechanism", "*"),
    class("SecurityProtocol", "common.security.auth.SecurityProtocol", "*"),
    class("SessionEpoch", "common.requests.FetchMetadata", "*_EPOCH"),
    class("SessionEpoch", "common.requests.ShareRequestMetadata", "*_EPOCH"),
    class("ShareAcquireMode", "clients.consumer.internals.ShareAcquireMode", "*"),
    class("StreamsGroupStatus", "common.requests.StreamsGroupHeartbeatResponse$Status", "*"),
    class("TopologyDescriptionStatus", "clients.admin.StreamsGroupTopologyDescriptionStatus", "*"),
    class(
        "TopologyNodeType",
        "coordinator.group.streams.StreamsGroupTopologyDescriptionConverter",
        "NODE_TYPE_*",
    ),
    class("UpgradeType", "clients.admin.FeatureUpdate$UpgradeType", "*"),
];
