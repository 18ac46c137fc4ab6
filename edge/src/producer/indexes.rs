//! The indexes of the producer's tables.

use crate::base::ids::BacklogId;
use crate::base::index::{Index, IndexMemory};
use crate::producer::record::PartitionId;

/// The number of indexes that a producer has.
pub(crate) const INDEXES: usize = 4;

/// An index for each key of partitions and backlogs. A slot is filed again whenever one of its keys changes.
pub(super) struct Indexes<'d> {
    pub(super) partitions_by_topic: Index<'d, PartitionId>,
    pub(super) partitions_by_target: Index<'d, PartitionId>,
    pub(super) backlogs_by_topic: Index<'d, BacklogId>,
    pub(super) backlogs_by_key: Index<'d, BacklogId>,
}

impl<'d> Indexes<'d> {
    pub(super) fn new([first, second, third, fourth]: [IndexMemory<'d>; INDEXES]) -> Self {
        Self {
            partitions_by_topic: Index::new(first),
            partitions_by_target: Index::new(second),
            backlogs_by_topic: Index::new(third),
            backlogs_by_key: Index::new(fourth),
        }
    }
}
