//! The records that wait in the buffer for a keeper to take them out.

use crate::base::ids::TopicId;
use crate::producer::buffer::RecordBuffer;
use crate::producer::entry::{Entry, Position, State};
use crate::producer::record::Target;

/// The records in the buffer that have no partition, if their keeper takes them out in the order in which they were accepted.
#[derive(Default)]
pub(crate) struct Inbox {
    oldest: Option<Position>,
    /// The memory that the records take.
    size: u32,
}

/// A record in the inbox.
#[derive(Clone, Copy)]
pub(crate) struct Arrival<'b> {
    pub(crate) topic: TopicId,
    pub(crate) target: Target,
    /// `true` if `bytes` begin with the record's own timestamp.
    pub(crate) has_timestamp: bool,
    pub(crate) bytes: &'b [u8],
}

impl Inbox {
    /// Returns an inbox with all records of a buffer. None of them may have a partition.
    pub(super) fn with_all(buffer: &RecordBuffer<'_>) -> Self {
        Self { oldest: buffer.oldest(), size: buffer.used() as u32 }
    }

    /// Returns the memory that the records take.
    pub(crate) fn size(&self) -> usize {
        self.size as usize
    }

    pub(crate) fn oldest<'b>(&self, buffer: &'b RecordBuffer<'_>) -> Option<Arrival<'b>> {
        arrival(buffer, self.oldest?)
    }

    /// Returns the records, oldest first.
    #[cfg(feature = "std")]
    pub(crate) fn iter<'b>(
        &self,
        buffer: &'b RecordBuffer<'_>,
    ) -> impl Iterator<Item = Arrival<'b>> {
        buffer.entries(self.oldest).filter_map(|(position, _)| arrival(buffer, position))
    }

    /// Adds the newest entry of the buffer.
    pub(super) fn push(&mut self, position: Position, entry: Entry) {
        self.oldest.get_or_insert(position);
        self.size += entry.size();
    }

    /// Removes the oldest record from the inbox and from the buffer.
    pub(super) fn pop(&mut self, buffer: &mut RecordBuffer<'_>) -> Option<Entry> {
        let position = self.oldest?;
        self.oldest = (buffer.entries(buffer.following(position)))
            .find(|(_, entry)| matches!(entry.state, State::Unpartitioned { .. }))
            .map(|(position, _)| position);
        let entry = buffer.remove(position)?;
        self.size -= entry.size();
        Some(entry)
    }

    /// Notes that a compaction of the buffer has moved an entry.
    pub(super) fn relocate(&mut self, from: Position, to: Position) {
        from.forward(&mut self.oldest, to);
    }
}

fn arrival<'b>(buffer: &'b RecordBuffer<'_>, position: Position) -> Option<Arrival<'b>> {
    let (entry, bytes) = buffer.record(position)?;
    let State::Unpartitioned { topic, target } = entry.state else { return None };
    Some(Arrival { topic, target, has_timestamp: entry.has_timestamp, bytes })
}
