//! The producer's calls for a host: it shares a heap with the consumer, keeps receipts, and syncs its store at intervals.

use crate::context::Context;
use crate::producer::Producer;
use crate::producer::receipts::{Receipt, Receipts};
use crate::producer::record::Ticket;

impl Producer<'_> {
    /// Lets the consumer allocate a buffer of up to `fetch` bytes. The record buffer then shrinks, so that both fit into `total`.
    pub(crate) fn share_heap(&mut self, total: usize, fetch: usize) {
        self.heap = Some((total, fetch));
    }

    /// Keeps the receipts of this number of records.
    pub(crate) fn keep_receipts(&mut self, count: usize) {
        self.receipts = Receipts::new(count);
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
