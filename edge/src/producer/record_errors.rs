//! Marks the records that a Produce response names as invalid (KIP-467), so that they are refused without another request.
//!
//! The client believes an index only if the record can have that fault: if it has no key, or its own timestamp. A wrong index then
//! costs requests, but refuses no record that has a key and the client's timestamp.

use crate::producer::Producer;
use crate::producer::entry::Marks;
use crate::producer::partition::{Partition, Pipeline};
use crate::producer::record::{PartitionId, Property, has_key};
use core::ops::Range;
use kafka_codec::ErrorCode;

/// The progress through the `record_errors` of a batch. The partition's queue has the position that belongs to it.
#[derive(Clone, Copy, Default)]
pub(super) struct RecordErrors {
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
}

impl Producer<'_> {
    /// Takes the next `index` in the `record_errors` of a partition's oldest batch in flight, which has failed with `error`.
    #[inline(never)]
    pub(super) fn handle_record_error(
        &mut self,
        id: PartitionId,
        errors: &mut RecordErrors,
        error: ErrorCode,
        index: i32,
    ) -> Option<()> {
        // A batch behind one that has failed is sent again anyway.
        let is_first = |partition: &&mut Partition| partition.pipeline == Pipeline::Open;
        let queue = &mut self.partitions.get_mut(id).filter(is_first)?.queue;
        let state = core::mem::replace(&mut errors.state, State::Malformed);
        if state == State::Malformed {
            return None;
        } else if errors.end == 0 {
            queue.begin_walk();
        }
        let (mut previous, mut named) = (None, None);
        // A negative index is beyond the end of the batch.
        while errors.end <= index as u32 {
            previous = named.replace(queue.walk_batch(&self.buffer)?);
            errors.end += 1;
        }
        let named = named?;
        let (entry, record) = self.buffer.record(named)?;
        let is_invalid = match error {
            ErrorCode::InvalidRecord => !has_key(record, entry.has_timestamp),
            ErrorCode::InvalidTimestamp if entry.has_timestamp => true,
            // The client's clock may be wrong, which is not the record's fault.
            _ => {
                errors.state = state;
                return None;
            }
        };
        errors.state = State::Used;
        if is_invalid {
            self.buffer.mark(named, Marks::INVALID, true);
        } else {
            // The broker may have a rule of its own. It decides on the record in a batch without others.
            self.buffer.mark(previous.unwrap_or(named), Marks::ENDS_BATCH, true);
            self.buffer.mark(named, Marks::ENDS_BATCH, true);
        }
        Some(())
    }

    /// Takes back the marks of a response unless its batch was given up, since a retry must have the same records.
    pub(super) fn review_record_errors(&mut self, id: PartitionId, errors: RecordErrors) {
        if let Some(Partition { queue, pipeline, .. }) = self.partitions.get(id)
            && errors.state != State::Unused
            && *pipeline != Pipeline::Renumbering
        {
            queue.unmark(&mut self.buffer, Marks::INVALID, 0);
        }
    }

    /// Returns `true` if one of these queued `records` of a partition has a `property`.
    #[inline(never)]
    pub(super) fn has_record(
        &self,
        id: PartitionId,
        records: &Range<u64>,
        property: Property,
    ) -> bool {
        let has_property = |position| {
            self.buffer.record(position).is_some_and(|(entry, bytes)| match property {
                Property::OwnTimestamp => entry.has_timestamp,
                Property::Keyless => !has_key(bytes, entry.has_timestamp),
            })
        };
        self.partitions.get(id).is_some_and(|partition| {
            (partition.completed..records.end)
                .zip(partition.queue.positions(&self.buffer))
                .any(|(number, position)| number >= records.start && has_property(position))
        })
    }
}
