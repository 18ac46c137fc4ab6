//! A file of format 2: two headers, the journal, and the segments of the queue.
//!
//! The newest segment may be *open*: the table gives it more room than its entries take so far, so that a push does not
//! change the journal.
//!
//! [`recover`] creates or opens a container, [`space`] places its segments, and [`compact`] copies entries within it.

mod compact;
mod recover;
mod space;

use crate::store::file::cache::Cache;
use crate::store::file::disk::{had_room, is_full};
use crate::store::file::frame::new_salt;
use crate::store::file::header::{Header, Tail};
use crate::store::file::journal::{Journal, value_size};
use crate::store::file::medium::Medium;
use crate::store::file::table::{Entry, Segment, Splice};
use std::io::{self, ErrorKind};
use std::ops::{ControlFlow, Range};

const MIN_SEGMENT: u64 = 32 << 10;
const MAX_SEGMENT: u64 = 256 << 10;
/// The room in the journal that pushes leave for compaction. Values leave as much again for pushes.
const TABLE_RESERVE: u64 = 6 * Splice::SIZE;

pub(super) struct Container {
    medium: Medium,
    journal: Journal,
    cache: Cache,
    tail: Tail,
    /// The addresses of entries whose removal is not synced. They must not be overwritten yet.
    released: Vec<Range<u64>>,
    /// The most room that the client expects to need for values.
    value_reserve: u64,
    /// `true` if a value was saved since the file was opened.
    has_saved: bool,
    /// `true` if the last push found no room.
    is_full: bool,
    /// `true` if the disk may have been full since the file last shrank.
    is_space_scarce: bool,
}

impl Container {
    fn new(medium: Medium, journal: Journal) -> Self {
        Self {
            medium,
            tail: journal.header().tail,
            journal,
            cache: Cache::default(),
            released: Vec::new(),
            value_reserve: 0,
            has_saved: false,
            is_full: false,
            is_space_scarce: true,
        }
    }

    pub(super) fn header(&self) -> &Header {
        self.journal.header()
    }

    /// Returns the size of the frames of all entries.
    pub(super) fn backlog(&self) -> u64 {
        self.journal.table().bytes() - self.open_room().map_or(0, |room| room.len)
    }

    #[cfg(test)]
    pub(super) fn segment_count(&self) -> usize {
        self.journal.table().segments().len()
    }

    /// Grows the journal ahead of the values, as far as the disk allows.
    pub(super) fn reserve_values(&mut self, needed: u64, wanted: u64) -> io::Result<()> {
        self.value_reserve = wanted;
        let shortfall = needed.saturating_sub(self.value_room());
        if shortfall > 0 {
            had_room(self.grow_journal(self.journal.room() + shortfall))?;
        } else if self.journal.room() < 2 * self.journal.snapshot_size() {
            had_room(self.grow_journal(0))?;
        }
        Ok(())
    }

    /// Returns the size that all values may have without new disk space.
    pub(super) fn value_room(&self) -> u64 {
        self.header().capacity.saturating_sub(self.journal.table_size() + 2 * TABLE_RESERVE)
    }

    pub(super) fn value(&self, key: u16) -> &[u8] {
        self.journal.value(key)
    }

    pub(super) fn save(&mut self, key: u16, value: &[u8]) -> io::Result<()> {
        let growth = value_size(value).saturating_sub(value_size(self.value(key)));
        if growth > 0 && self.journal.room() < growth + 2 * TABLE_RESERVE {
            self.grow_journal(growth + 2 * TABLE_RESERVE)?;
        }
        self.journal.save(key, value);
        self.has_saved = true;
        Ok(())
    }

    /// Appends an entry, with at least the rank of the one before it. After an error, the entry is not stored.
    pub(super) fn push(&mut self, entry: Entry<'_>) -> io::Result<()> {
        let entry = Entry { rank: entry.rank.max(self.tail.rank), ..entry };
        let room = self.allocate(entry);
        self.is_full = room.as_ref().is_err_and(is_full);
        self.is_space_scarce |= self.is_full;
        let room = room?;
        let frame = room.frame_of(entry);
        self.medium.write_with(room.address, |out| frame.encode(room.salt, room.address, out));
        self.tail = Tail { position: room.position + entry.size(), rank: entry.rank };
        if room.len == entry.size() {
            self.seal_newest();
        }
        Ok(())
    }

    /// Returns the unused part of an open segment that has disk space for `entry`.
    fn allocate(&mut self, entry: Entry<'_>) -> io::Result<Segment> {
        if self.medium.is_congested() {
            self.commit()?;
        }
        self.grow_for(entry.size())?;
        if let Some(room) = self.open_room()
            && self.claim(room, entry)?
        {
            return Ok(room);
        }
        self.seal();
        self.grow_journal(TABLE_RESERVE)?;
        let wanted = self.backlog().clamp(MIN_SEGMENT, MAX_SEGMENT);
        let gap =
            self.find_gap(entry.size(), wanted, 0..u64::MAX)?.ok_or(ErrorKind::StorageFull)?;
        let segment = open_segment(self.tail.position, gap, entry.rank);
        self.journal.splice(Splice::insert(segment));
        Ok(segment)
    }

    /// Allocates disk space for `entry` at the start of `room`. Returns `false` if it does not fit.
    fn claim(&mut self, room: Segment, entry: Entry<'_>) -> io::Result<bool> {
        let fits = entry.size() <= room.len && room.can_hold(entry.rank);
        Ok(fits && had_room(self.medium.grow(room.address + entry.size()))?)
    }

    /// Returns the unused part of the open segment.
    fn open_room(&self) -> Option<Segment> {
        let newest = self.journal.table().segments().back()?;
        Some(newest.clip(self.tail.position..u64::MAX)).filter(|room| room.len > 0)
    }

    /// Frees the unused part of the open segment.
    fn seal(&mut self) {
        if self.open_room().is_some() {
            self.seal_newest();
        }
    }

    fn seal_newest(&mut self) {
        if let Some(newest) = self.journal.table().segments().back() {
            self.journal.splice(Splice { segment: self.used_part(newest), end: u64::MAX });
        }
    }

    fn used_part(&self, segment: &Segment) -> Segment {
        let max_rank = segment.max_rank.min(self.tail.rank);
        Segment { max_rank, ..segment.clip(0..self.tail.position) }
    }

    /// Returns the first segment that ends after `position` and may have entries from `rank` on.
    fn next_segment(&self, position: u64, rank: u64) -> Option<Segment> {
        let segments = self.journal.table().segments();
        let index =
            segments.partition_point(|other| other.end() <= position || other.max_rank < rank);
        let segment = self.used_part(segments.get(index)?);
        (segment.end() > position && segment.max_rank >= rank).then_some(segment)
    }

    /// Calls `each` for the entries from `rank` on. Returns the position of the one at which it breaks, or of the tail.
    pub(super) fn read(
        &mut self,
        rank: u64,
        mut each: impl FnMut(Entry<'_>) -> ControlFlow<()>,
    ) -> io::Result<u64> {
        let mut position = 0;
        while let Some(segment) = self.next_segment(position, rank) {
            let mut entries = self.cache.load(&mut self.medium, segment)?.entries(segment, rank);
            if let Some((positions, _)) = entries.find(|(_, entry)| each(*entry).is_break()) {
                return Ok(positions.start);
            }
            position = segment.end();
        }
        Ok(self.tail.position)
    }

    /// Forgets the entries before `position`.
    pub(super) fn forget(&mut self, position: u64) {
        if self.next_segment(0, 0).is_some_and(|oldest| oldest.position < position) {
            // If no entry remains, recovery finds the newest rank only here.
            let max_rank = if position == self.tail.position { self.tail.rank } else { 0 };
            self.replace(Splice {
                segment: Segment { max_rank, ..Segment::default() },
                end: position,
            });
        }
    }

    pub(super) fn forget_all(&mut self) {
        self.forget(self.tail.position);
    }

    fn replace(&mut self, splice: Splice) {
        self.released.extend(self.journal.table().addresses(splice.segment.position..splice.end));
        self.journal.splice(splice);
    }

    /// Makes all changes survive the end of the process.
    pub(super) fn flush(&mut self) -> io::Result<()> {
        self.journal.flush(&mut self.medium, self.tail)
    }

    /// Commits at the client's request. Only then has it saved all values that replace lost ones.
    pub(super) fn sync(&mut self) -> io::Result<()> {
        self.commit()?;
        if self.has_saved {
            self.journal.clear_lost_values(&mut self.medium)?;
        }
        Ok(())
    }

    /// Makes all changes survive a loss of power.
    pub(super) fn commit(&mut self) -> io::Result<()> {
        self.journal.commit(&mut self.medium, self.tail)?;
        self.released.clear();
        Ok(())
    }
}

/// Returns a new segment that takes all of `gap`.
fn open_segment(position: u64, gap: Range<u64>, base_rank: u64) -> Segment {
    let (address, len) = (gap.start, gap.end - gap.start);
    Segment { position, address, len, salt: new_salt(), base_rank, max_rank: u64::MAX }
}
