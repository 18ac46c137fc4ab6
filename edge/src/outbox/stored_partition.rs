//! A partition of the sender, together with its checkpoint.

use crate::base::ids::{BacklogId, NodeId};
use crate::outbox::checkpoint::findings::{Findings, Search};
use crate::outbox::checkpoint::snapshot::Source;
use crate::outbox::checkpoint::{Checkpoint, Doubt};
use crate::producer::partition::Partition;
use core::ops::Deref;

/// A view of a partition whose records are in the store.
#[derive(Clone, Copy)]
pub(crate) struct StoredPartition<'p> {
    partition: &'p Partition,
    checkpoint: &'p Checkpoint,
}

impl Deref for StoredPartition<'_> {
    type Target = Partition;

    fn deref(&self) -> &Partition {
        self.partition
    }
}

impl<'p> StoredPartition<'p> {
    pub(super) fn new(partition: &'p Partition, checkpoint: &'p Checkpoint) -> Self {
        Self { partition, checkpoint }
    }

    pub(super) fn checkpoint(self) -> &'p Checkpoint {
        self.checkpoint
    }

    /// Returns the number of records that have sequence numbers.
    pub(super) fn reserved(self) -> u32 {
        self.checkpoint.reservation().count()
    }

    pub(super) fn doubt(self) -> Doubt {
        self.checkpoint.doubt()
    }

    /// Returns the leader's answers so far.
    pub(super) fn findings(self) -> Findings {
        self.checkpoint.findings().copied().unwrap_or_default()
    }

    pub(super) fn search(self) -> Search {
        self.checkpoint.search()
    }

    /// Returns `true` if a routing with up to `count` partitions can give records of a backlog to this one.
    pub(super) fn is_routed_by(self, backlog: BacklogId, count: i32) -> bool {
        self.checkpoint.backlog() == backlog
            && matches!(self.checkpoint.source(), Source::Index(index) if index < count)
    }

    /// Returns the leader, if it has to be asked which records it has.
    pub(super) fn recovers_at(self) -> Option<NodeId> {
        self.leader().filter(|_| {
            self.has_records() && self.checkpoint.findings().is_some() && !self.is_in_flight()
        })
    }

    /// Returns `true` if records may be loaded. Of those that a broker keeps refusing, only one is, to find out when it
    /// accepts them.
    pub(super) fn accepts_load(self) -> bool {
        let can_send = self.expects_leader() && self.doubt() != Doubt::Migrated;
        self.skips_next() || can_send && (!self.keeps_failing() || self.queue().is_empty())
    }

    /// Returns `true` if the store has records that may be loaded now.
    pub(super) fn wants_load(self) -> bool {
        self.unqueued() > 0
            && self.accepts_load()
            && (!self.checkpoint.progress().waits_at_floor() || self.queue().is_empty())
    }

    /// Returns `true` if the next record to load already has a sequence number.
    pub(super) fn loads_reserved(self) -> bool {
        self.reserved() > self.queue().len() && self.wants_load()
    }

    /// Returns `true` if the log surely has the next record to load. It is not known which sequence numbers missing ones had.
    pub(super) fn skips_next(self) -> bool {
        self.checkpoint.left_to_skip() > self.checkpoint.reservation().missing()
            && self.queue().is_empty()
            && self.unqueued() > 0
    }
}
