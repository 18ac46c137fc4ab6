//! The permissions of clients.

use crate::error::{Result, ensure};
use kafka_codec::ErrorCode;

/// The ACLs of a cluster. They apply to all clients, and allow whatever they do not deny.
#[derive(Debug, Default)]
pub(crate) struct Acls {
    /// The denied operations, each with the name of its resource.
    denied: Vec<(Operation, String)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Operation {
    ReadTopic,
    WriteTopic,
    UseGroup,
    /// Applies to [`CLUSTER`].
    IdempotentWrite,
}

/// The name of the cluster as a resource.
pub(crate) const CLUSTER: &str = "kafka-cluster";

impl Acls {
    pub(crate) fn set(&mut self, operation: Operation, resource: &str, is_allowed: bool) {
        let entry = (operation, resource.into());
        self.denied.retain(|other| *other != entry);
        if !is_allowed {
            self.denied.push(entry);
        }
    }

    pub(crate) fn check(&self, operation: Operation, resource: &str) -> Result {
        let error = match operation {
            Operation::ReadTopic | Operation::WriteTopic => ErrorCode::TopicAuthorizationFailed,
            Operation::UseGroup => ErrorCode::GroupAuthorizationFailed,
            Operation::IdempotentWrite => ErrorCode::ClusterAuthorizationFailed,
        };
        ensure(!self.denied.iter().any(|(own, name)| *own == operation && name == resource), error)
    }

    /// Checks DESCRIBE on a topic, which both READ and WRITE imply.
    pub(crate) fn check_describe(&self, topic: &str) -> Result {
        self.check(Operation::ReadTopic, topic).or(self.check(Operation::WriteTopic, topic))
    }
}
