//! The value of a partition in the store.

use crate::base::ids::ValueKey;
use crate::cluster::topics::TopicTag;
use crate::outbox::checkpoint::findings::Search;
use crate::producer::identity::ProducerEpoch;
use crate::producer::record::Target;

/// The fields of a partition that survive a restart.
pub(crate) struct PartitionSnapshot {
    pub(crate) backlog: ValueKey,
    pub(crate) source: Source,
    pub(crate) target: Target,
    /// The number of times that the cluster had been replaced when this was saved.
    pub(crate) cluster_changes: u32,
    pub(crate) producer: ProducerEpoch,
    /// The sequence number of the oldest incomplete record.
    pub(crate) sequence: i32,
    /// All records of the partition before this number are complete.
    pub(crate) done: u64,
    /// The number of records that have sequence numbers, and may be in the log.
    pub(crate) reserved: u32,
    /// The number after that of the newest record that is or was reserved.
    pub(crate) reserved_end: u64,
    /// The offset at which a search for the reserved records begins.
    pub(crate) log_offset: i64,
    pub(crate) is_migrated: bool,
    pub(crate) is_uncertain: bool,
    pub(crate) has_create_time: bool,
    pub(crate) topic_tag: TopicTag,
    /// A Unix time in seconds that no timestamp of the reserved records is before, or 0.
    pub(crate) reserved_at: u32,
    pub(crate) search: Search,
}

/// The stored records that belong to a partition.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Source {
    /// Those that the backlog routes to this index.
    Index(i32),
    /// Entries of store format 1 with the key of the checkpoint. They have their own numbers.
    Format1,
}

impl PartitionSnapshot {
    /// Leaves out the fields that only save round trips. The topic tag is one of them while no record is reserved.
    pub(crate) fn shorten(&mut self) {
        (self.reserved_at, self.search.end) = (0, 0);
        if self.reserved == 0 {
            self.topic_tag = TopicTag::NONE;
        }
    }

    /// Leaves out the topic tag. The log offset may then be one in an earlier topic, so a search from there can miss the batch.
    pub(crate) fn drop_tag(&mut self) {
        self.search.has_hole |=
            core::mem::replace(&mut self.topic_tag, TopicTag::NONE) != TopicTag::NONE;
    }
}
