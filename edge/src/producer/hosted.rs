//! The producer on a host: it shares a heap with the consumer, keeps receipts, and syncs its store at intervals.

use crate::base::ids::TopicId;
use crate::base::index::{Index, Link};
use crate::base::log::emit;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::entry::{Entry, Position};
use crate::producer::receipts::{Receipt, Receipts};
use crate::producer::record::{PartitionId, Target, Ticket};

impl Producer<'_> {
    /// Lets the consumer allocate a buffer of up to `fetch` bytes. The record buffer then shrinks, so that both fit into `total`.
    pub(crate) fn share_heap(&mut self, total: usize, fetch: usize) {
        self.heap = Some((total, fetch));
    }

    /// Lets the table of partitions grow to `capacity` slots, before it has any.
    pub(crate) fn allow_growth(&mut self, capacity: u16) {
        self.partitions.allow_growth(capacity);
        let index = || Index::new(vec![Link::NONE; self.partitions.capacity()].into());
        (self.indexes.partitions_by_topic, self.indexes.partitions_by_target) = (index(), index());
    }

    /// Logs once that a record waits for a slot. Devices do not, since they often have few slots on purpose.
    pub(super) fn warn_of_slots(&mut self) {
        if self.is_hosted() && !core::mem::replace(&mut self.has_warned_of_slots, true) {
            emit!(
                warn,
                "partitions take turns in {} slots, which is slow: raise max_partitions",
                self.capacity()
            );
        }
    }

    /// Keeps the receipts of this number of records.
    pub(crate) fn keep_receipts(&mut self, count: usize) {
        self.receipts = Receipts::new(count);
    }

    /// Returns `true` if the record with this index is in the buffer.
    pub(super) fn is_buffered(&self, index: u64) -> bool {
        // A receipt saves the search.
        self.receipts.get(index).is_none() && self.buffer.contains_number(index)
    }

    /// Adds the entry of a new record beside the others of its partition, if it is sure to get that partition at once.
    pub(super) fn insert_new(
        &mut self,
        cx: &Context<'_>,
        topic: TopicId,
        target: Target,
        entry: Entry,
    ) -> Option<(Position, PartitionId)> {
        let state = self.topics.get(topic)?;
        let is_settled = state.unpartitioned() == 0 && state.is_current() && !state.has_shrunk();
        if !entry.is_numbered || !is_settled || target == Target::Any || self.may_be_old(cx, topic)
        {
            return None;
        }
        let id = self.open_partition(topic, target.resolve(cx.topics.partition_count(topic)))?;
        Some((self.insert_queued(id, entry)?, id))
    }

    /// Adds an entry beside the others of a partition, if that pays off.
    pub(super) fn insert_queued(&mut self, id: PartitionId, entry: Entry) -> Option<Position> {
        let queue = &self.partitions.get(id).filter(|_| self.is_hosted())?.queue;
        self.buffer.insert_after(queue.last()?, queue.size(), entry)
    }

    /// Returns the receipt of a record, if it is still kept. The program may not know of the delivery yet.
    pub(crate) fn receipt(&self, ticket: Ticket) -> Option<Receipt> {
        self.receipts.get(ticket.index)
    }

    /// Lets new records wait in memory until the next [`release_intake`](Self::release_intake), so that they share a sync.
    pub(crate) fn defer_intake(&mut self) {
        self.spool.released = Some(0);
    }

    pub(crate) fn has_deferred_intake(&self) -> bool {
        self.spool.released.is_some_and(|released| released < self.accepted_in_run())
    }

    /// Lets the store take a record at once, since the program waits for it.
    pub(crate) fn hurry(&mut self, cx: &mut Context<'_>, ticket: Ticket) {
        if self.spool.released.is_some_and(|released| released <= ticket.index) {
            self.release_intake(cx);
        }
    }
}
