//! The indexes of the producer's tables.

use crate::base::index::{Index, IndexMemory};
use crate::producer::record::PartitionId;

/// The number of indexes that a producer has.
pub(crate) const INDEXES: usize = 4;

/// An index for each key of partitions and backlogs. A slot is filed again whenever one of its keys changes.
pub(super) struct Indexes<'d> {
    pub(super) partitions_by_topic: Index<'d, PartitionId>,
    pub(super) partitions_by_target: Index<'d, PartitionId>,
}

impl<'d> Indexes<'d> {
    pub(super) fn new([first, second]: [IndexMemory<'d>; 2]) -> Self {
        Self { partitions_by_topic: Index::new(first), partitions_by_target: Index::new(second) }
    }
}
