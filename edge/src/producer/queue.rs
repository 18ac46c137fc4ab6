//! The records of one partition that are in memory and may be sent.

use crate::producer::buffer::RecordBuffer;
use crate::producer::entry::{Entry, Marks, Position, State};
use crate::producer::record::split_timestamp;

/// A linked list through the record buffer, oldest record first, with a cursor at the next one to send.
#[derive(Clone, Copy, Default)]
pub(crate) struct Queue {
    first: Option<Position>,
    last: Option<Position>,
    unsent: Option<Position>,
    /// The next record of [`walk_batch`](Self::walk_batch).
    walk: Option<Position>,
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
    pub(crate) fn len(&self) -> u32 {
        self.len
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.len == 0
    }

    pub(super) fn first(&self) -> Option<Position> {
        self.first
    }

    pub(crate) fn tried(&self) -> u32 {
        self.tried
    }

    pub(super) fn last(&self) -> Option<Position> {
        self.last
    }

    /// Returns the number of records that were sent since the last rewind, and are not acknowledged.
    pub(crate) fn sent(&self) -> u32 {
        self.sent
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

    /// Returns the size of the next record to send, or 0 if there is none.
    pub(super) fn next_size(&self, buffer: &RecordBuffer<'_>) -> u32 {
        self.unsent_sizes(buffer).next().unwrap_or(0)
    }

    /// Returns the number of the record at `index`, if records have numbers.
    pub(crate) fn number_at(&self, buffer: &RecordBuffer<'_>, index: u32) -> Option<u64> {
        // The last one is found without a walk.
        let position = if index + 1 == self.len {
            self.last
        } else {
            self.positions(buffer).nth(index as usize)
        };
        buffer.number(position?)
    }

    /// Returns the oldest of the records' own timestamps.
    pub(crate) fn oldest_timestamp(&self, buffer: &RecordBuffer<'_>) -> Option<i64> {
        self.positions(buffer).filter_map(|position| buffer.timestamp(position)).min()
    }

    /// Returns the number of records whose own number is below `end`.
    pub(crate) fn count_before(&self, buffer: &RecordBuffer<'_>, end: u64) -> u32 {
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

    /// Offers up to `limit` unsent records and their timestamps to `append` until it declines one, and counts the others as sent. A
    /// retry ends where the first attempt did.
    ///
    /// The batch ends before a record that is marked as invalid. With `skips_invalid`, it leaves the record out instead.
    pub(super) fn take_batch(
        &mut self,
        buffer: &mut RecordBuffer<'_>,
        limit: u32,
        skips_invalid: bool,
        mut append: impl FnMut(Option<i64>, &[u8]) -> bool,
    ) {
        if let Some(first) = self.unsent {
            // An invalid record is usually refused before it comes first. If not, it is sent, since no batch may be empty.
            buffer.mark(first, Marks::INVALID, false);
        }
        let (mut last, end) = (None, self.sent + limit);
        while let Some(position) = self.unsent.filter(|_| self.sent < end)
            && let Some((entry, record)) = buffer.record(position)
            && let (timestamp, record) = split_timestamp(record, entry.has_timestamp)
            && if entry.is_invalid { skips_invalid } else { append(timestamp, record) }
        {
            last = Some(position);
            self.unsent = entry.next();
            self.sent += 1;
            self.sent_size += entry.len;
            if entry.ends_batch && self.sent <= self.tried {
                break;
            }
        }
        if let Some(last) = last {
            buffer.mark(last, Marks::ENDS_BATCH, true);
        }
        self.tried = self.tried.max(self.sent);
    }

    /// Lets [`walk_batch`](Self::walk_batch) begin with the oldest record.
    pub(super) fn begin_walk(&mut self) {
        self.walk = self.first;
    }

    /// Returns the next record that was sent in the oldest batch, or `None` after its end.
    pub(super) fn walk_batch(&mut self, buffer: &RecordBuffer<'_>) -> Option<Position> {
        loop {
            let position = self.walk?;
            let entry = buffer.get(position)?;
            self.walk = entry.next().filter(|_| !entry.ends_batch);
            if !entry.is_invalid {
                return Some(position);
            }
        }
    }

    /// Goes back to the oldest record, so that all are sent again.
    pub(super) fn rewind(&mut self) {
        (self.unsent, self.sent, self.sent_size) = (self.first, 0, 0);
    }

    /// Clears the `marks` of all records, and returns the size of the first `count`, which must have been sent.
    #[inline(never)]
    pub(super) fn unmark(&self, buffer: &mut RecordBuffer<'_>, marks: Marks, count: u32) -> u32 {
        let (mut next, mut index, mut size) = (self.first, 0, 0);
        // Only records that have been sent have marks, and a long queue can have many others.
        while let Some(position) = next.filter(|_| index < self.tried)
            && let Some(entry) = buffer.get(position)
        {
            size += if index < count { entry.len } else { 0 };
            buffer.mark(position, marks, false);
            (next, index) = (entry.next(), index + 1);
        }
        size
    }

    /// Forgets that any record has been sent.
    pub(super) fn forget_attempts(&mut self, buffer: &mut RecordBuffer<'_>) {
        self.unmark(buffer, Marks::ALL, 0);
        self.tried = 0;
    }

    /// Prepares for a compaction of the buffer, which calls [`relocate`](Self::relocate) for each record in order.
    pub(super) fn begin_compaction(&mut self) {
        self.last = None;
    }

    pub(super) fn relocate(&mut self, buffer: &mut RecordBuffer<'_>, from: Position, to: Position) {
        from.forward(&mut self.first, to);
        from.forward(&mut self.unsent, to);
        from.forward(&mut self.walk, to);
        self.link(buffer, to);
    }
}
