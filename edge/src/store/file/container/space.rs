//! Decides where segments go, and when the journal and the file grow and shrink.

use crate::store::file::container::{Container, MAX_SEGMENT, MIN_SEGMENT, TABLE_RESERVE};
use crate::store::file::disk::had_room;
use crate::store::file::header::{MAX_CAPACITY, MIN_CAPACITY, data_start};
use crate::store::file::medium::PAGE;
use crate::store::file::table::Splice;
use std::io::{self, ErrorKind};
use std::ops::Range;

/// The most free space that pushes leave in the file, for compaction on a full disk.
const SPARE: u64 = 32 << 10;
/// The free space that a file keeps when it shrinks.
const KEPT: u64 = 2 * MIN_SEGMENT;
/// Shrinking takes several syncs, and the next burst would grow the file again. So it waits for this much free space unless
/// space is scarce.
const SLACK: u64 = 16 << 20;
/// A gap that is this many times smaller than the backlog is used only if the file cannot grow.
const GAP_RATIO: u64 = 64;
/// Shrinking may copy the backlog, so it waits until the file is this many times as large.
const SHRINK_RATIO: u64 = 16;
/// The bytes of backlog for each byte that is reserved for future values.
const RESERVE_RATIO: u64 = 32;
/// The most room that the journal takes only to make snapshots rare.
const MAX_LOG: u64 = 2 << 20;

impl Container {
    pub(crate) fn max_len(&self) -> u64 {
        self.medium.max_len()
    }

    pub(crate) fn set_max_len(&mut self, len: u64) {
        self.medium.set_max_len(len);
    }

    /// Grows the file until it has room for `bytes` more of entries, though not always in one gap.
    pub(super) fn grow_for(&mut self, bytes: u64) -> io::Result<()> {
        self.medium.grow(self.len_with(self.header().capacity) + bytes)
    }

    /// Grows the file until an empty queue can take `bytes` of entries, with their part of the journal.
    pub(crate) fn grow_for_backlog(&mut self, bytes: u64) -> io::Result<()> {
        let table = bytes.div_ceil(MAX_SEGMENT) * Splice::SIZE + 2 * TABLE_RESERVE;
        let capacity = match bytes {
            // The journal grows only if it leaves this much room.
            0..MIN_SEGMENT => 0,
            _ => self.wanted_capacity(table, bytes),
        };
        self.medium.grow(data_start(capacity.max(self.header().capacity)) + bytes + spare(bytes))
    }

    /// Returns the length that the file needs with a journal of `capacity`.
    fn len_with(&self, capacity: u64) -> u64 {
        let backlog = self.backlog();
        data_start(capacity) + backlog + spare(backlog)
    }

    /// Returns free addresses in `within`: `needed` bytes that are allocated, and up to `wanted` in total.
    pub(super) fn find_gap(
        &mut self,
        needed: u64,
        wanted: u64,
        within: Range<u64>,
    ) -> io::Result<Option<Range<u64>>> {
        // The space of a journal that has shrunk is free only after its commit.
        self.journal.settle(&mut self.medium)?;
        // Short segments would make the table of a long backlog large.
        let worthwhile = (self.backlog() / GAP_RATIO).clamp(PAGE, MAX_SEGMENT);
        if let Some(gap) = self.first_gap(needed.max(worthwhile), wanted, &within)? {
            return Ok(Some(gap));
        }
        if !self.released.is_empty() {
            self.commit()?;
            return self.find_gap(needed, wanted, within);
        }
        self.first_gap(needed, wanted, &within)
    }

    fn first_gap(
        &mut self,
        needed: u64,
        wanted: u64,
        within: &Range<u64>,
    ) -> io::Result<Option<Range<u64>>> {
        let segments = self.journal.table().occupancy().ranges();
        let mut used: Vec<_> = segments.chain(self.released.iter().cloned()).collect();
        used.push(within.end..u64::MAX);
        used.sort_by_key(|range| range.start);
        let mut start = within.start.max(data_start(self.header().capacity));
        for range in used {
            if range.start.saturating_sub(start) >= needed {
                let end = range.start.min(start + wanted.max(needed));
                let allocated =
                    self.medium.grow(start + needed).and_then(|()| self.medium.probe(end));
                return Ok(had_room(allocated)?.then_some(start..end));
            }
            start = start.max(range.end);
        }
        Ok(None)
    }

    /// Makes room for `needed` more bytes in the journal, and for its reserve if the disk allows.
    pub(super) fn grow_journal(&mut self, needed: u64) -> io::Result<()> {
        // On a full disk, the space in the file is better used for entries.
        if !self.is_full {
            had_room(self.grow_journal_to(self.wanted_capacity(needed, self.backlog())))?;
        }
        self.grow_journal_to(capacity_for(self.journal.snapshot_size() + needed))
    }

    fn wanted_capacity(&self, needed: u64, backlog: u64) -> u64 {
        let size = self.journal.snapshot_size() + needed;
        let reserve = self.value_reserve.min(backlog / RESERVE_RATIO);
        capacity_for(size + reserve.max(MAX_LOG.min(3 * size)))
    }

    fn grow_journal_to(&mut self, capacity: u64) -> io::Result<()> {
        if capacity <= self.header().capacity {
            return Ok(());
        } else if capacity > MAX_CAPACITY || data_start(capacity) > self.max_len() / 2 {
            return Err(ErrorKind::StorageFull.into());
        }
        let start = data_start(capacity);
        self.medium.grow(self.len_with(capacity) + MIN_SEGMENT)?;
        self.move_into(start..u64::MAX)?;
        if self.journal.table().segments().iter().any(|segment| segment.address < start) {
            return Err(ErrorKind::StorageFull.into());
        }
        self.medium.probe(start)?;
        self.journal.restart(&mut self.medium, self.tail, capacity)
    }

    /// Returns space to the file system if most of the file is free, or all that exceeds its limit. Needs no new space.
    pub(crate) fn shrink(&mut self) -> io::Result<()> {
        let capacity =
            self.wanted_capacity(2 * TABLE_RESERVE, self.backlog()).min(self.header().capacity);
        let slack = if self.is_space_scarce { KEPT + MIN_SEGMENT } else { SLACK };
        if self.medium.len() > data_start(capacity) + SHRINK_RATIO * self.backlog() + slack {
            self.pack(capacity)?;
        }
        self.enforce_limit()
    }

    /// Moves the entries to the front, after a journal of `capacity`, and truncates the file.
    fn pack(&mut self, capacity: u64) -> io::Result<()> {
        if capacity < self.header().capacity {
            self.journal.restart(&mut self.medium, self.tail, capacity)?;
        }
        let len = data_start(capacity) + 2 * self.backlog() + KEPT;
        self.move_into(0..len)?;
        self.medium.truncate(len.max(self.journal.table().occupancy().end()))?;
        self.is_space_scarce &= self.backlog() > PAGE;
        Ok(())
    }

    /// Fits a file that was written with a higher limit into the current one, as soon as its contents allow.
    fn enforce_limit(&mut self) -> io::Result<()> {
        let (max_len, table) = (self.max_len(), self.journal.table());
        let end = table.occupancy().end();
        let least = capacity_for(self.journal.snapshot_size() + 2 * TABLE_RESERVE);
        let capacity = self.header().capacity;
        if data_start(capacity) > max_len / 2 && least < capacity {
            self.journal.restart(&mut self.medium, self.tail, least)?;
        }
        if self.medium.len() > max_len && end.max(data_start(self.header().capacity)) <= max_len {
            self.commit()?;
            self.medium.truncate(max_len)?;
        }
        Ok(())
    }
}

fn spare(backlog: u64) -> u64 {
    SPARE.min(backlog / 2)
}

/// Returns the smallest capacity of a journal that holds `bytes`.
pub(super) fn capacity_for(bytes: u64) -> u64 {
    bytes.div_ceil(MIN_CAPACITY).next_power_of_two() * MIN_CAPACITY
}
