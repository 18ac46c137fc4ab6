//! Marks the records that a Produce response names as invalid (KIP-467), so that they are refused without another request.
//!
//! The client believes an index only if the record can have that fault: if it has no key, or its own timestamp. A wrong index then
//! costs requests, but refuses no record that has a key and the client's timestamp.

use crate::producer::buffer::RecordBuffer;
use crate::producer::entry::Marks;
use crate::producer::queue::Queue;
use crate::producer::record::has_key;
use kafka_codec::ErrorCode;

/// The progress through the `record_errors` of a batch. The partition's queue has the position that belongs to it.
#[derive(Clone, Copy, Default)]
pub(crate) struct RecordErrors {
    /// The index after the last one that was named.
    end: u32,
    state: State,
}

#[derive(Clone, Copy, Default, PartialEq)]
enum State {
    /// No index has changed the next batch.
    #[default]
    Unused,
    Used,
    /// An index is out of order or outside the batch, so none is believed.
    Malformed,
}

impl RecordErrors {
    /// Returns the number of records up to the last one that was named, or 0 if the indexes are of no use.
    pub(super) fn checked(self) -> u32 {
        if self.state == State::Used { self.end } else { 0 }
    }

    /// Returns `true` if records may have been marked.
    pub(crate) fn has_marked(self) -> bool {
        self.state != State::Unused
    }

    /// Takes the next `index` of an invalid record in the oldest batch of a queue, which has failed with `error`.
    /// Returns `None` if the index is not believed.
    #[inline(never)]
    pub(super) fn add(
        &mut self,
        queue: &mut Queue,
        buffer: &mut RecordBuffer<'_>,
        error: ErrorCode,
        index: i32,
    ) -> Option<()> {
        let state = core::mem::replace(&mut self.state, State::Malformed);
        if state == State::Malformed {
            return None;
        } else if self.end == 0 {
            queue.begin_walk();
        }
        let (mut previous, mut named) = (None, None);
        // A negative index is beyond the end of the batch.
        while self.end <= index as u32 {
            previous = named.replace(queue.walk_batch(buffer)?);
            self.end += 1;
        }
        let named = named?;
        let (entry, record) = buffer.record(named)?;
        let is_invalid = match error {
            ErrorCode::InvalidRecord => !has_key(record, entry.has_timestamp),
            ErrorCode::InvalidTimestamp if entry.has_timestamp => true,
            // The client's clock may be wrong, which is not the record's fault.
            _ => {
                self.state = state;
                return None;
            }
        };
        self.state = State::Used;
        if is_invalid {
            buffer.mark(named, Marks::INVALID, true);
        } else {
            // The broker may have a rule of its own. It decides on the record in a batch without others.
            buffer.mark(previous.unwrap_or(named), Marks::ENDS_BATCH, true);
            buffer.mark(named, Marks::ENDS_BATCH, true);
        }
        Some(())
    }
}
