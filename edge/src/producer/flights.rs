//! The batches of a partition that wait for their responses.

use crate::base::ids::ConnectionId;
use crate::connection::MAX_IN_FLIGHT;

/// Tells the Produce requests in flight apart.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct RequestId {
    pub(super) connection: ConnectionId,
    pub(super) serial: u8,
}

/// The batches in flight, oldest first. They are all on one connection, so their responses come in this order.
#[derive(Clone, Copy)]
pub(super) struct Flights {
    connection: ConnectionId,
    len: u8,
    serials: [u8; MAX_IN_FLIGHT],
    /// The number of records in each batch, and 0 after the last one.
    counts: [u32; MAX_IN_FLIGHT],
}

impl Flights {
    pub(super) const NONE: Self =
        Self { connection: ConnectionId::new(0), len: 0, serials: [0; _], counts: [0; _] };

    pub(super) fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Returns `true` if another batch may follow on this connection.
    pub(super) fn admits(&self, connection: ConnectionId) -> bool {
        self.is_empty() || self.connection == connection && usize::from(self.len) < MAX_IN_FLIGHT
    }

    /// Adds a batch of `count` records.
    pub(super) fn push(&mut self, request: RequestId, count: u32) {
        let mut batches = self.serials.iter_mut().zip(&mut self.counts);
        if let Some((serial, records)) = batches.nth(self.len.into()) {
            (*serial, *records) = (request.serial, count);
            (self.connection, self.len) = (request.connection, self.len + 1);
        }
    }

    /// Returns `true` if the oldest batch is in this request.
    pub(super) fn awaits(&self, request: RequestId) -> bool {
        let [serial, ..] = self.serials;
        !self.is_empty() && request == RequestId { connection: self.connection, serial }
    }

    /// Returns the number of records in the oldest batch, and in all.
    pub(super) fn records(&self) -> (u32, u32) {
        let [oldest, ..] = self.counts;
        (oldest, self.counts.iter().sum())
    }

    /// Removes the oldest batch.
    pub(super) fn pop(&mut self) {
        // `rotate_left` would link `memmove`.
        let mut moved = (0, 0);
        for (serial, count) in self.serials.iter_mut().zip(&mut self.counts).rev() {
            moved = (core::mem::replace(serial, moved.0), core::mem::replace(count, moved.1));
        }
        self.len = self.len.saturating_sub(1);
    }

    pub(super) fn len(&self) -> u8 {
        self.len
    }
}
