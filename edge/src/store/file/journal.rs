//! The journal: a mirrored log of the changes to the values and the segment table.
//!
//! When its pair of areas is used up, it starts again in the other pair with a snapshot. So it needs no new disk space as
//! long as the snapshot fits, which callers check with [`Journal::room`].

use crate::store::file::frame::{Frame, OVERHEAD, new_salt};
use crate::store::file::header::{Header, Tail};
use crate::store::file::medium::Medium;
use crate::store::file::table::{Splice, Table};
use std::io::{self, ErrorKind};

/// The tag of a splice. Lower tags are the keys of values.
const SPLICE: u32 = 1 << 16;
/// One sync for the data, and one for each copy of the header.
const SYNCS_WITH_HEADERS: u8 = 3;

#[derive(Default)]
pub(super) struct Journal {
    /// The values by key. The client uses keys without gaps.
    values: Vec<Vec<u8>>,
    /// The size of the frames of `values`.
    value_bytes: u64,
    table: Table,
    /// The header to write after the next sync.
    header: Header,
    /// The number of syncs that remain of a commit. Between calls, it is 0 unless one has failed.
    syncs_due: u8,
    /// The length of the log with `pending`. If it exceeds the capacity, the next commit writes a snapshot.
    len: u64,
    /// The frames that the medium does not have yet.
    pending: Vec<u8>,
}

impl Journal {
    /// Returns an empty journal. Call [`restart`](Self::restart) before the first commit.
    pub(super) fn new(header: Header) -> Self {
        Self { header, ..Self::default() }
    }

    /// Applies the log in the file. Returns `true` if a synced part is damaged in both copies.
    pub(super) fn replay(&mut self, medium: &mut Medium) -> io::Result<bool> {
        let Header { capacity, salt, journal_len, .. } = self.header;
        let [first, second] =
            self.header.mirrors().map(|at| medium.read(at..medium.len().min(at + capacity)));
        let (mirrors, mut offset, mut is_damaged) = ([first?, second?], 0, false);
        while offset < mirrors[0].len() as u64 {
            let mut rests = mirrors.iter().filter_map(|mirror| mirror.get(offset as usize..));
            match rests.find_map(|rest| Frame::decode(rest, salt, offset)) {
                Some(frame) => {
                    self.apply(frame);
                    offset += frame.size();
                }
                None if offset < journal_len => (offset, is_damaged) = (offset + 1, true),
                None => break,
            }
        }
        is_damaged |= offset < journal_len;
        self.header.has_lost_values |= is_damaged;
        Ok(is_damaged)
    }

    fn apply(&mut self, frame: Frame<'_>) {
        if let Ok(key) = u16::try_from(frame.tag) {
            self.set(key, frame.payload);
        } else if let Some(splice) = Splice::decode(frame.payload) {
            self.table.apply(splice);
            if splice.segment.len == 0 {
                // The removed entries can be newer than the header.
                self.header.tail.rank = self.header.tail.rank.max(splice.segment.max_rank);
            }
        }
    }

    pub(super) fn header(&self) -> &Header {
        &self.header
    }

    pub(super) fn table(&self) -> &Table {
        &self.table
    }

    pub(super) fn value(&self, key: u16) -> &[u8] {
        self.values.get(usize::from(key)).map_or(&[], Vec::as_slice)
    }

    pub(super) fn snapshot_size(&self) -> u64 {
        self.value_bytes + self.table_size()
    }

    pub(super) fn table_size(&self) -> u64 {
        self.table.segments().len() as u64 * Splice::SIZE
    }

    /// Returns the number of bytes by which the snapshot may grow.
    pub(super) fn room(&self) -> u64 {
        self.header.capacity.saturating_sub(self.snapshot_size())
    }

    pub(super) fn save(&mut self, key: u16, value: &[u8]) {
        if self.value(key) != value {
            self.set(key, value);
            self.append(Frame { tag: key.into(), payload: value });
        }
    }

    fn set(&mut self, key: u16, value: &[u8]) {
        let index = usize::from(key);
        self.values.resize(self.values.len().max(index + 1), Vec::new());
        if let Some(stored) = self.values.get_mut(index) {
            self.value_bytes = self.value_bytes + value_size(value) - value_size(stored);
            value.clone_into(stored);
            stored.shrink_to(2 * value.len());
        }
    }

    pub(super) fn splice(&mut self, splice: Splice) {
        self.table.apply(splice);
        self.append(Frame { tag: SPLICE, payload: &splice.encode() });
    }

    fn append(&mut self, frame: Frame<'_>) {
        if self.len + frame.size() <= self.header.capacity {
            frame.encode(self.header.salt, self.len, &mut self.pending);
        }
        self.len += frame.size();
    }

    /// Makes all changes survive the end of the process.
    pub(super) fn flush(&mut self, medium: &mut Medium, tail: Tail) -> io::Result<()> {
        if self.syncs_due > 0 || self.len > self.header.capacity {
            return self.commit(medium, tail);
        }
        self.write_pending(medium);
        medium.flush()
    }

    /// Makes all changes, and the entries before `tail`, survive a loss of power.
    pub(super) fn commit(&mut self, medium: &mut Medium, tail: Tail) -> io::Result<()> {
        if self.len > self.header.capacity {
            return self.restart(medium, tail, self.header.capacity);
        }
        if (self.len, tail) != (self.header.journal_len, self.header.tail) {
            self.write_pending(medium);
            (self.header.journal_len, self.header.tail) = (self.len, tail);
            return self.sync(medium);
        }
        self.settle(medium)
    }

    /// Syncs the writes that the medium has, and then writes a header.
    pub(super) fn sync(&mut self, medium: &mut Medium) -> io::Result<()> {
        self.syncs_due = self.syncs_due.max(1);
        self.settle(medium)
    }

    /// Commits with a snapshot in areas of `capacity` bytes. They must be allocated, and free of entries.
    pub(super) fn restart(
        &mut self,
        medium: &mut Medium,
        tail: Tail,
        capacity: u64,
    ) -> io::Result<()> {
        self.settle(medium)?;
        if self.snapshot_size() > capacity {
            return Err(ErrorKind::StorageFull.into());
        }
        // Capacities differ by powers of two, so the second pair of a journal lies after the whole of any smaller one.
        if capacity < self.header.capacity && self.header.pair == 0 {
            self.restart(medium, tail, self.header.capacity)?;
        }
        let pair = if capacity > self.header.capacity { 1 } else { 1 - self.header.pair };
        let (salt, mut log) = (new_salt(), Vec::new());
        for segment in self.table.segments() {
            let payload = &Splice::insert(*segment).encode();
            Frame { tag: SPLICE, payload }.encode(salt, log.len() as u64, &mut log);
        }
        for (tag, payload) in (0..).zip(&self.values).filter(|(_, value)| !value.is_empty()) {
            Frame { tag, payload }.encode(salt, log.len() as u64, &mut log);
        }
        (self.len, self.pending) = (log.len() as u64, log);
        self.header = Header { capacity, pair, salt, journal_len: self.len, tail, ..self.header };
        self.write_pending(medium);
        self.syncs_due = SYNCS_WITH_HEADERS;
        self.settle(medium)
    }

    pub(super) fn clear_lost_values(&mut self, medium: &mut Medium) -> io::Result<()> {
        if self.header.has_lost_values {
            (self.header.has_lost_values, self.syncs_due) = (false, SYNCS_WITH_HEADERS);
        }
        self.settle(medium)
    }

    /// Completes the commit that has begun, if any.
    pub(super) fn settle(&mut self, medium: &mut Medium) -> io::Result<()> {
        while self.syncs_due > 0 {
            medium.sync()?;
            self.syncs_due -= 1;
            self.header.sequence += 1;
            self.header.write(medium);
        }
        medium.flush()
    }

    fn write_pending(&mut self, medium: &mut Medium) {
        for mirror in self.header.mirrors() {
            medium.write(mirror + self.len - self.pending.len() as u64, &self.pending);
        }
        self.pending.clear();
    }
}

/// Returns the size of a value in a snapshot.
pub(super) fn value_size(value: &[u8]) -> u64 {
    if value.is_empty() { 0 } else { OVERHEAD + value.len() as u64 }
}
