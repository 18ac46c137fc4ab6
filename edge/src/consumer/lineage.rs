//! The log to which an offset belongs.

use crate::cluster::topics::TopicTag;

/// Identifies the log in which an offset was valid.
#[derive(Clone, Copy)]
pub(crate) struct Lineage {
    pub(super) topic: TopicTag,
    pub(super) leader_epoch: i32,
}

impl Lineage {
    pub(crate) const UNKNOWN: Self = Self::new(TopicTag::NONE, -1);

    /// `leader_epoch` is -1 if it is not known.
    pub(crate) const fn new(topic: TopicTag, leader_epoch: i32) -> Self {
        Self { topic, leader_epoch }
    }

    pub(crate) fn topic(self) -> TopicTag {
        self.topic
    }

    pub(crate) fn leader_epoch(self) -> i32 {
        self.leader_epoch
    }
}
