//! The extras of a producer on a host: it shares a heap with the consumer, keeps receipts, and has a buffer larger than the caches.
//!
//! All records in its buffer have numbers. `no_host.rs` stands in for this file on a device.
//!
//! [`receipts`] keeps the partitions and offsets of recent records, and [`runs`] keeps the records of a long queue together.

pub(crate) mod receipts;
mod runs;

use crate::base::log::emit;
use crate::base::managed::ManagedSlice;
use crate::producer::buffer::RecordBuffer;
use crate::producer::entry::{Entry, Position};
use crate::producer::host::receipts::{Receipt, Receipts};
use crate::producer::queue::Queue;

/// The state that a producer has only on a host.
pub(crate) struct Host {
    /// The bytes for the record buffer and the fetch buffer together.
    total: usize,
    /// The most bytes for the fetch buffer.
    fetch: usize,
    receipts: Receipts,
    /// `true` once the log says that partitions take turns in their slots.
    has_warned_of_slots: bool,
}

impl Host {
    /// Returns the extras for a host that keeps the receipts of `receipts` records.
    pub(crate) fn new(total: usize, fetch: usize, receipts: usize) -> Self {
        Self { total, fetch, receipts: Receipts::new(receipts), has_warned_of_slots: false }
    }

    /// Returns the receipt for the ticket with this index, if it is still kept. The program may not know of the delivery yet.
    pub(crate) fn receipt(&self, index: u64) -> Option<Receipt> {
        self.receipts.get(index)
    }

    /// Keeps the receipt for the ticket with this index. A negative `offset` is unknown.
    pub(super) fn add_receipt(&mut self, index: u64, partition: i32, offset: i64) {
        self.receipts.add(index, partition, offset);
    }

    /// Returns `true` if the record whose ticket has this index is in the buffer.
    pub(super) fn is_buffered(&self, buffer: &RecordBuffer<'_>, index: u64) -> bool {
        // A receipt saves the search.
        self.receipts.get(index).is_none() && buffer.contains_number(index)
    }

    /// Adds an entry beside the others of a queue, if that pays off.
    pub(super) fn insert(
        &self,
        buffer: &mut RecordBuffer<'_>,
        queue: &Queue,
        entry: Entry,
    ) -> Option<Position> {
        buffer.insert_after(queue.last()?, queue.size(), entry)
    }

    /// Allocates a fetch buffer of up to `len` bytes, and shrinks the record buffer accordingly. Returns `None` while records
    /// need the room.
    pub(super) fn cede_memory(
        &self,
        buffer: &mut RecordBuffer<'_>,
        len: usize,
    ) -> Option<ManagedSlice<'static, u8>> {
        let len = len.min(self.fetch);
        buffer.shrink(self.total.saturating_sub(len)).map(|()| vec![0; len].into())
    }

    /// Logs once that a record waits for one of the `slots`. Devices do not, since they often have few slots on purpose.
    pub(super) fn warn_of_slots(&mut self, slots: usize) {
        if !core::mem::replace(&mut self.has_warned_of_slots, true) {
            emit!(
                warn,
                "partitions take turns in {} slots, which is slow: raise max_partitions",
                slots
            );
        }
    }
}
