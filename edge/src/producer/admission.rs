//! Keeps topics and partitions that are missing or forbidden from taking the room that others need.
//!
//! Their records wait, since somebody may create the topic or the ACL. But together they get only half of the room.

use crate::base::ids::TopicId;
use crate::context::Context;
use crate::producer::record::{SendError, Target};
use crate::producer::sender::Sender;

/// The number of rejections after which a topic is not just being created. The default backoffs add up to about 20 seconds.
pub(crate) const PATIENCE: u8 = 10;

/// The cluster's rejections of topics and partitions, and the records that wait because of them.
#[derive(Clone, Copy)]
pub(crate) struct Rejections<'a> {
    sender: &'a Sender<'a>,
    cx: &'a Context<'a>,
}

/// A number of records, and the size of those that are in memory.
#[derive(Clone, Copy, Default)]
pub(crate) struct Amount {
    pub(crate) count: u64,
    pub(crate) size: usize,
}

impl<'a> Rejections<'a> {
    pub(crate) fn new(sender: &'a Sender<'_>, cx: &'a Context<'_>) -> Self {
        Self { sender, cx }
    }

    /// Returns the number of consecutive failures of a topic that is missing or forbidden, and otherwise 0.
    pub(crate) fn of_topic(self, topic: TopicId) -> u8 {
        if self.cx.topics.is_refused(topic) {
            self.cx.topics.failures(topic)
        } else {
            self.sender.topic(topic).denials()
        }
    }

    /// Returns the number of consecutive rejections of the records with a `target`, whose topic or partition may be missing.
    pub(crate) fn of(self, topic: TopicId, target: Target) -> u8 {
        if is_missing(self.cx, topic, target) {
            self.cx.topics.failures(topic)
        } else {
            self.of_topic(topic)
        }
    }

    /// Checks that a topic may have another record. One that is rejected may not if rejected records are `crowding` others out.
    pub(crate) fn check_share(
        self,
        topic: TopicId,
        target: Target,
        crowding: impl FnOnce() -> bool,
    ) -> Result<(), SendError> {
        match self.of(topic, target) {
            0 => Ok(()),
            _ if !crowding() => Ok(()),
            1..PATIENCE => Err(SendError::Full),
            // Otherwise, a task that sends to several topics would wait for ever.
            _ => Err(SendError::Topics),
        }
    }

    /// Returns `true` if the program has sent to a topic that is not rejected.
    pub(crate) fn has_working_topic(self) -> bool {
        self.sender.topics().iter().any(|(id, _)| self.of_topic(id) == 0)
    }

    /// Returns the records of the partitions that were rejected at least this number of `times`.
    pub(crate) fn in_partitions(self, times: u8) -> Amount {
        let mut amount = Amount::default();
        for partition in self.sender.partitions().values() {
            if self.of(partition.topic(), partition.target()) >= times {
                amount.count += partition.waiting();
                amount.size += partition.queue().size() as usize;
            }
        }
        amount
    }

    /// Returns those records, and the ones of such topics that are in the buffer without a partition.
    pub(super) fn in_buffer(self, times: u8) -> Amount {
        // Missing partitions keep their slots, so the records without one count too.
        let lacks_partition = |topic| {
            let missing =
                self.sender.missing_partition(topic, self.cx.topics.partition_count(topic));
            missing.is_some_and(|index| self.of(topic, Target::Index(index)) >= times)
        };
        let mut amount = self.in_partitions(times);
        for (id, topic) in self.sender.topics().iter() {
            if self.of_topic(id) >= times || lacks_partition(id) {
                amount.count += u64::from(topic.unpartitioned());
                amount.size += topic.unpartitioned_size() as usize;
            }
        }
        amount
    }
}

/// Returns `true` if `target` names a partition that the topic is known to lack.
pub(crate) fn is_missing(cx: &Context<'_>, topic: TopicId, target: Target) -> bool {
    matches!(target, Target::Index(index) if (1..=index).contains(&cx.topics.partition_count(topic)))
}
