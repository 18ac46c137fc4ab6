//! The records of one partition that are in memory and may be sent.

use crate::producer::buffer::RecordBuffer;
use crate::producer::entry::{Entry, Position, State};
use crate::producer::record::split_timestamp;

/// A linked list through the record buffer, oldest record first, with a cursor at the next one to send.
#[derive(Clone, Copy, Default)]
pub(super) struct Queue {
    first: Option<Position>,
    last: Option<Position>,
    unsent: Option<Position>,
    len: u32,
    /// The number of records before `unsent`.
    sent: u32,
    /// The number of records that have been sent at least once.
    tried: u32,
    /// The size of all records.
    size: u32,
    /// The size of the records before `unsent`.
    sent_size: u32,
}

impl Queue {
    pub(super) fn len(&self) -> u32 {
        self.len
    }

    pub(super) fn is_empty(&self) -> bool {
        self.len == 0
    }

    pub(super) fn first(&self) -> Option<Position> {
        self.first
    }

    pub(super) fn tried(&self) -> u32 {
        self.tried
    }

    pub(super) fn last(&self) -> Option<Position> {
        self.last
    }

    /// Returns the number of records that were sent since the last rewind, and are not acknowledged.
    pub(super) fn sent(&self) -> u32 {
        self.sent
    }

    pub(super) fn unsent(&self) -> Option<Position> {
        self.unsent
    }

    pub(super) fn has_unsent(&self) -> bool {
        self.unsent.is_some()
    }

    pub(super) fn size(&self) -> u32 {
        self.size
    }

    pub(super) fn unsent_size(&self) -> u32 {
        self.size - self.sent_size
    }

    /// Returns `true` if the next record to send has been sent before.
    pub(super) fn is_retry(&self) -> bool {
        self.sent < self.tried
    }

    /// Returns the records, oldest first.
    pub(super) fn positions(&self, buffer: &RecordBuffer<'_>) -> impl Iterator<Item = Position> {
        core::iter::successors(self.first, |position| buffer.get(*position)?.next())
    }

    /// Returns the sizes of the unsent records, oldest first.
    pub(super) fn unsent_sizes(&self, buffer: &RecordBuffer<'_>) -> impl Iterator<Item = u32> {
        let first = self.unsent.and_then(|position| buffer.get(position));
        core::iter::successors(first, |entry| buffer.get(entry.next()?)).map(|entry| entry.len)
    }

    /// Returns the number of records whose number in the store is below `end`.
    pub(super) fn count_before(&self, buffer: &RecordBuffer<'_>, end: u64) -> u32 {
        self.positions(buffer)
            .take_while(|position| buffer.number(*position).is_some_and(|number| number < end))
            .count() as u32
    }

    /// Appends a record of `len` bytes.
    pub(super) fn push(&mut self, buffer: &mut RecordBuffer<'_>, position: Position, len: u32) {
        self.link(buffer, position);
        self.first.get_or_insert(position);
        self.unsent.get_or_insert(position);
        self.len += 1;
        self.size += len;
    }

    fn link(&mut self, buffer: &mut RecordBuffer<'_>, position: Position) {
        if let Some(last) = self.last.replace(position)
            && let Some(mut entry) = buffer.get(last)
            && let State::Queued { next, .. } = &mut entry.state
        {
            *next = Some(position);
            buffer.set(last, entry);
        }
    }

    /// Removes the oldest record from the queue and from the buffer.
    pub(super) fn pop(&mut self, buffer: &mut RecordBuffer<'_>) -> Option<Entry> {
        let entry = buffer.remove(self.first?)?;
        self.first = entry.next();
        self.last = self.first.and(self.last);
        self.len -= 1;
        self.size -= entry.len;
        self.tried = self.tried.saturating_sub(1);
        if self.sent > 0 {
            self.sent -= 1;
            self.sent_size -= entry.len;
        } else {
            self.unsent = self.first;
        }
        Some(entry)
    }

    /// Removes all but the `len` oldest records from the queue and from the buffer. None of them may be in flight.
    pub(super) fn truncate(&mut self, buffer: &mut RecordBuffer<'_>, len: u32) {
        self.last = len.checked_sub(1).and_then(|index| self.positions(buffer).nth(index as usize));
        let mut next = match self.last.and_then(|last| Some((last, buffer.get(last)?))) {
            Some((last, mut entry)) => {
                let next = entry.next();
                if let State::Queued { next, .. } = &mut entry.state {
                    *next = None;
                }
                buffer.set(last, entry);
                next
            }
            None => self.first.take(),
        };
        while let Some(entry) = next.and_then(|position| buffer.remove(position)) {
            (next, self.len, self.size) = (entry.next(), self.len - 1, self.size - entry.len);
        }
        self.tried = self.tried.min(self.len);
        if self.sent >= self.len {
            (self.unsent, self.sent, self.sent_size) = (None, self.len, self.size);
        }
    }

    /// Offers the unsent records and their timestamps to `append` until it declines one, and counts the others as sent. A retry ends where the
    /// first attempt did.
    pub(super) fn take_batch(
        &mut self,
        buffer: &mut RecordBuffer<'_>,
        mut append: impl FnMut(Option<i64>, &[u8]) -> bool,
    ) {
        let mut last = None;
        while let Some(position) = self.unsent
            && let Some((entry, record)) = buffer.record(position)
            && let (timestamp, record) = split_timestamp(record, entry.has_timestamp)
            && append(timestamp, record)
        {
            last = Some(position);
            self.unsent = entry.next();
            self.sent += 1;
            self.sent_size += entry.len;
            if entry.ends_batch && self.sent <= self.tried {
                break;
            }
        }
        if let Some(position) = last
            && let Some(entry) = buffer.get(position)
        {
            buffer.set(position, Entry { ends_batch: true, ..entry });
        }
        self.tried = self.tried.max(self.sent);
    }

    /// Goes back to the oldest record, so that all are sent again.
    pub(super) fn rewind(&mut self) {
        (self.unsent, self.sent, self.sent_size) = (self.first, 0, 0);
    }

    /// Forgets where batches ended, and returns the size of the first `count` records.
    pub(super) fn dissolve_batches(&self, buffer: &mut RecordBuffer<'_>, mut count: u64) -> u32 {
        let (mut next, mut size) = (self.first, 0);
        while let Some(position) = next
            && let Some(entry) = buffer.get(position)
        {
            if count > 0 {
                (size, count) = (size + entry.len, count - 1);
            }
            buffer.set(position, Entry { ends_batch: false, ..entry });
            next = entry.next();
        }
        size
    }

    /// Forgets that any record has been sent.
    pub(super) fn forget_attempts(&mut self, buffer: &mut RecordBuffer<'_>) {
        self.dissolve_batches(buffer, 0);
        self.tried = 0;
    }

    /// Prepares for a compaction of the buffer, which calls [`relocate`](Self::relocate) for each record in order.
    pub(super) fn begin_compaction(&mut self) {
        self.last = None;
    }

    pub(super) fn relocate(&mut self, buffer: &mut RecordBuffer<'_>, from: Position, to: Position) {
        from.forward(&mut self.first, to);
        from.forward(&mut self.unsent, to);
        self.link(buffer, to);
    }
}
