//! The calls that only a driver on a host makes.

use crate::base::wakers::Events;
use crate::client::Client;
use crate::producer::receipts::Receipt;
use crate::producer::record::Ticket;
use crate::status::report::Outcome;

impl Client<'_> {
    pub(crate) fn take_events(&mut self) -> Events {
        self.cx.wakers.take_events()
    }

    /// Lets the consumer allocate a buffer of up to `fetch` bytes. The producer's then shrinks, so that both fit into `total`.
    pub(crate) fn share_heap(&mut self, total: usize, fetch: usize) {
        self.producer.share_heap(total, fetch);
    }

    /// Lets the table of partitions to send to grow to `capacity` slots.
    pub(crate) fn allow_growth(&mut self, capacity: u16) {
        self.producer.allow_growth(capacity);
    }

    /// Has the offsets of processed records committed, without waiting for the interval.
    pub(crate) fn commit_processed(&mut self) {
        self.consumer.poll_processed(&mut self.cx);
    }

    pub(crate) fn keep_receipts(&mut self, count: usize) {
        self.producer.keep_receipts(count);
    }

    pub(crate) fn receipt(&self, ticket: Ticket) -> Option<Receipt> {
        self.producer.receipt(ticket).filter(|_| self.outcome(ticket) == Some(Outcome::Delivered))
    }

    /// Returns the outcome of a record for which the program waits, so it does not wait for the sync interval.
    pub(crate) fn poll_outcome(&mut self, ticket: Ticket) -> Option<Outcome> {
        self.producer.hurry(&mut self.cx, ticket);
        self.outcome(ticket)
    }

    /// Does the same until the record is stored.
    pub(crate) fn poll_stored(&mut self, ticket: Ticket) -> Option<()> {
        self.producer.hurry(&mut self.cx, ticket);
        self.is_stored(ticket).then_some(())
    }

    /// Lets new records wait in memory until the next [`release_intake`](Self::release_intake), or until the program waits for them.
    pub(crate) fn defer_intake(&mut self) {
        self.producer.defer_intake();
    }

    pub(crate) fn has_deferred_intake(&self) -> bool {
        self.producer.has_deferred_intake()
    }

    pub(crate) fn release_intake(&mut self) {
        self.producer.release_intake(&mut self.cx);
    }
}
