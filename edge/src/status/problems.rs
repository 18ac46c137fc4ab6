//! The current problems of a client.

use crate::base::ids::{Endpoint, TopicId};
use crate::status::cause::Cause;

/// The newest problem. Any success ends it.
#[derive(Default)]
pub(crate) struct Problems(Option<Cause>);

/// The activity that has a problem. Only the part that does it raises and resolves its problems.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Scope {
    /// Connecting to an address, and exchanging requests with it.
    Connection(Endpoint),
    /// Refreshing the metadata of a topic.
    Metadata(TopicId),
    /// Getting a producer id.
    ProducerId,
    /// Producing to a partition.
    Produce(TopicId, i32),
    /// Subscribing to a topic that has no slot.
    Subscribe,
    /// Finding slots for the partitions of a subscribed topic.
    Assign(TopicId),
    /// Fetching from a partition.
    Fetch(TopicId, i32),
    /// Decoding the records of a partition.
    Decode(TopicId, i32),
    /// Committing the offset of a partition to the group.
    Commit(TopicId, i32),
    /// Being a member of the group.
    Group,
    /// Assigning partitions as the leader of a classic group.
    GroupLeader,
    /// Using the store.
    Store,
}

impl Problems {
    /// Records a problem. Returns `true` if that is a change.
    pub(crate) fn raise(&mut self, _: Scope, cause: Cause) -> bool {
        self.0.replace(cause) != Some(cause)
    }

    /// Ends the problem. Returns `true` if there was one.
    pub(crate) fn resolve(&mut self, _: Scope) -> bool {
        self.0.take().is_some()
    }

    pub(crate) fn newest(&self) -> Option<Cause> {
        self.0
    }
}
