//! The records that wait to be acknowledged, in the order in which they were appended.

use crate::base::bytes::shift;
use crate::base::managed::ManagedSlice;
#[cfg(feature = "std")]
use crate::producer::entry::GAP;
use crate::producer::entry::{Entry, Marks, Position, State};
use crate::producer::record::split_timestamp;
use core::ops::Range;

/// A ring of entries, each followed by its record without a break. They can be removed in any order.
///
/// The *index* of an entry is the number of those that were appended before. It follows from the entry's place in the ring, so it
/// takes no memory, except that a compaction leaves a marker for each run of removed entries.
pub(crate) struct RecordBuffer<'d> {
    bytes: ManagedSlice<'d, u8>,
    /// The offset of the oldest entry.
    start: u32,
    /// The offset for the next entry.
    end: u32,
    /// The end of the entries at the end of memory, if newer ones begin at 0 again.
    wrap: Option<u32>,
    /// The size of all entries that have not been removed.
    used: u32,
    /// The size of the markers.
    marked: u32,
    /// The indexes from the oldest entry up to the next one.
    indexes: Range<u64>,
    is_exhausted: bool,
}

impl<'d> RecordBuffer<'d> {
    pub(super) fn new(bytes: ManagedSlice<'d, u8>) -> Self {
        Self {
            bytes,
            start: 0,
            end: 0,
            wrap: None,
            used: 0,
            marked: 0,
            indexes: 0..0,
            is_exhausted: false,
        }
    }

    /// Returns `true` if the last numbered record has found no room, and no entry has been removed since.
    pub(crate) fn is_exhausted(&self) -> bool {
        self.is_exhausted
    }

    pub(super) fn set_exhausted(&mut self, is_exhausted: bool) {
        self.is_exhausted = is_exhausted;
    }

    /// Returns the size of the longest record that fits into one of equal `parts` of the buffer.
    pub(crate) fn longest(&self, parts: usize) -> usize {
        (self.bytes.len() / parts).saturating_sub(Entry::SIZE).min(Entry::MAX_LEN)
    }

    /// Gives the last half of the memory away, but at most `len` bytes. Returns `None` while entries are there.
    pub(super) fn split(&mut self, len: usize) -> Option<ManagedSlice<'d, u8>> {
        let rest = self.bytes.len() - len.min(self.bytes.len() / 2);
        if self.used > 0 && (self.wrap.is_some() || self.end as usize > rest) {
            return None;
        }
        let bytes = core::mem::replace(&mut self.bytes, ManagedSlice::Borrowed(&mut []));
        let (bytes, given) = match bytes {
            ManagedSlice::Borrowed(bytes) => {
                let (bytes, given) = bytes.split_at_mut_checked(rest)?;
                (bytes.into(), given.into())
            }
            #[cfg(feature = "std")]
            ManagedSlice::Owned(mut bytes) => {
                let given = bytes.split_off(rest);
                (bytes.into(), given.into())
            }
        };
        self.bytes = bytes;
        Some(given)
    }

    /// Returns the memory beyond `len` bytes to the allocator. Returns `None` while entries are there.
    #[cfg(feature = "std")]
    pub(super) fn shrink(&mut self, len: usize) -> Option<()> {
        if let ManagedSlice::Owned(bytes) = &mut self.bytes
            && len < bytes.len()
        {
            if self.used > 0 && (self.wrap.is_some() || self.end as usize > len) {
                return None;
            }
            bytes.truncate(len);
            bytes.shrink_to_fit();
        }
        Some(())
    }

    /// Returns `true` if a part of memory that is worth the effort would be free after [`compact`](Self::compact).
    /// This bounds how often entries are moved.
    pub(super) fn is_sparse(&self, len: usize) -> bool {
        let free = self.bytes.len() - (self.used + self.marked) as usize;
        free >= (Entry::SIZE + len).max(self.bytes.len() / 4)
    }

    /// Returns `true` if more than this number of eighths of the memory would be used with another `size` bytes.
    pub(crate) fn is_above(&self, eighths: usize, size: usize) -> bool {
        self.used as usize + size > self.bytes.len() / 8 * eighths
    }

    /// Returns the size of all entries.
    pub(crate) fn used(&self) -> usize {
        self.used as usize
    }

    pub(crate) fn capacity(&self) -> usize {
        self.bytes.len()
    }

    /// Appends an entry. Returns `None` if there is no room for it and its record.
    pub(super) fn append(&mut self, entry: Entry) -> Option<Position> {
        let size = entry.size();
        let limit = if self.wrap.is_some() { self.start } else { self.bytes.len() as u32 };
        if limit - self.end < size {
            if self.wrap.is_some() || self.start < size {
                return None;
            }
            (self.wrap, self.end) = (Some(self.end), 0);
        }
        let position = Position::new(self.end);
        self.end += size;
        self.used += size;
        self.indexes.end += 1;
        self.set(position, entry);
        Some(position)
    }

    /// Appends a gap for `len` bytes of entries, to a buffer that is not empty.
    #[cfg(feature = "std")]
    pub(super) fn append_gap(&mut self, len: usize) -> Option<Position> {
        let gap = Entry::new(GAP, len);
        self.append(gap).inspect(|_| self.used -= gap.size())
    }

    /// Puts an entry at the start of a gap, and leaves the rest as a gap. Returns `None` if it does not fit.
    #[cfg(feature = "std")]
    pub(super) fn fill_gap(&mut self, position: Position, entry: Entry) -> Option<Position> {
        let rest = self.get(position)?.len.checked_sub(entry.size())?;
        self.set(position, entry);
        self.set(Position::new(position.offset() + entry.size()), Entry::new(GAP, rest as usize));
        self.used += entry.size();
        Some(position)
    }

    /// Returns the room for the record of an entry, and for its number.
    pub(super) fn room(&mut self, position: Position) -> &mut [u8] {
        let end = position.offset() + self.get(position).map_or(0, |entry| entry.size());
        self.bytes
            .get_mut(position.offset() as usize + Entry::SIZE..end as usize)
            .unwrap_or_default()
    }

    #[cfg_attr(feature = "std", inline(always))]
    pub(super) fn get(&self, position: Position) -> Option<Entry> {
        self.bytes.get(position.offset() as usize..)?.first_chunk().map(Entry::unpack)
    }

    #[cfg_attr(feature = "std", inline(always))]
    pub(super) fn set(&mut self, position: Position, entry: Entry) {
        let bytes = self.bytes.get_mut(position.offset() as usize..);
        if let Some(bytes) = bytes.and_then(<[u8]>::first_chunk_mut) {
            *bytes = entry.pack();
        }
    }

    /// Sets or clears the `marks` of an entry.
    #[inline(never)]
    pub(super) fn mark(&mut self, position: Position, marks: Marks, is_set: bool) {
        let bytes = self.bytes.get_mut(position.offset() as usize..);
        if let Some(bytes) = bytes.and_then(<[u8]>::first_chunk_mut) {
            marks.apply(bytes, is_set);
        }
    }

    /// Returns an entry and its record, which begins with its timestamp if it has one.
    #[cfg_attr(feature = "std", inline(always))]
    pub(super) fn record(&self, position: Position) -> Option<(Entry, &[u8])> {
        let entry = self.get(position)?;
        let start = position.offset() as usize + Entry::SIZE;
        Some((entry, self.bytes.get(start..start + entry.len as usize)?))
    }

    /// Returns the timestamp that the program has given to a record.
    pub(super) fn timestamp(&self, position: Position) -> Option<i64> {
        let (entry, bytes) = self.record(position)?;
        split_timestamp(bytes, entry.has_timestamp).0
    }

    /// Returns the number of a record, if it [has one](Entry::is_numbered).
    pub(super) fn number(&self, position: Position) -> Option<u64> {
        let end = position.offset() + self.get(position).filter(|entry| entry.is_numbered)?.size();
        self.bytes.get(..end as usize)?.last_chunk().copied().map(u64::from_ne_bytes)
    }

    /// Writes the number of a record, if it has room for one.
    pub(super) fn set_number(&mut self, position: Position, number: u64) {
        if self.get(position).is_some_and(|entry| entry.is_numbered)
            && let Some(bytes) = self.room(position).last_chunk_mut()
        {
            *bytes = number.to_ne_bytes();
        }
    }

    /// Removes an entry, and returns it.
    pub(super) fn remove(&mut self, position: Position) -> Option<Entry> {
        let entry = self.get(position)?;
        self.set(position, Entry { state: State::Removed(1), ..entry });
        self.used -= entry.size();
        self.is_exhausted = false;
        if self.used == 0 {
            (self.start, self.end, self.wrap, self.marked) = (0, 0, None, 0);
            self.indexes.start = self.indexes.end;
        }
        while self.used > 0
            && let Some(oldest) = self.get(Position::new(self.start)).filter(Entry::is_removed)
        {
            self.start = self.offset_after(self.start, oldest);
            self.indexes.start += oldest.count();
            if oldest.len == 0 {
                self.marked = self.marked.saturating_sub(oldest.size());
            }
            if self.start == 0 {
                self.wrap = None;
            }
        }
        Some(entry)
    }

    fn offset_after(&self, offset: u32, entry: Entry) -> u32 {
        let after = offset + entry.size();
        if self.wrap == Some(after) { 0 } else { after }
    }

    pub(super) fn oldest(&self) -> Option<Position> {
        (self.used > 0).then(|| Position::new(self.start))
    }

    /// Returns `true` if the entry at `position` was appended before the one at `other`.
    pub(super) fn is_older(&self, position: Position, other: Position) -> bool {
        let age = |position: Position| position.offset().wrapping_sub(self.start);
        age(position) < age(other)
    }

    /// Returns the entry that was appended after this one. It may have been removed.
    pub(super) fn following(&self, position: Position) -> Option<Position> {
        let after = self.offset_after(position.offset(), self.get(position)?);
        (after != self.end).then(|| Position::new(after))
    }

    /// Returns the entries from `first` on that have not been removed.
    pub(super) fn entries(
        &self,
        first: Option<Position>,
    ) -> impl Iterator<Item = (Position, Entry)> {
        core::iter::successors(first, |position| self.following(*position))
            .filter_map(|position| Some((position, self.get(position)?)))
            .filter(|(_, entry)| !entry.is_removed())
    }

    /// Returns the entries that have not been removed, with their indexes.
    fn indexed(&self) -> impl Iterator<Item = (u64, Position)> {
        let mut next = self.indexes.start;
        core::iter::successors(self.oldest(), |position| self.following(*position)).filter_map(
            move |position| {
                let entry = self.get(position)?;
                next += entry.count();
                (!entry.is_removed()).then_some((next - 1, position))
            },
        )
    }

    pub(super) fn index_of(&self, position: Position) -> Option<u64> {
        self.indexed().find(|(_, other)| *other == position).map(|(index, _)| index)
    }

    /// Returns `true` if the entry with this index has not been removed.
    pub(super) fn contains(&self, index: u64) -> bool {
        self.indexed().find(|(other, _)| *other >= index).is_some_and(|(other, _)| other == index)
    }

    /// Moves all entries together. Calls `moved` with the buffer, and the old and the new position of each entry, in their
    /// order. The positions in entries are not changed. Their indexes stay valid only with `keeps_indexes`.
    ///
    /// If the entries were in two parts, and one is left, another call moves that to the start of memory.
    pub(super) fn compact(
        &mut self,
        keeps_indexes: bool,
        mut moved: impl FnMut(&mut Self, Position, Position),
    ) {
        let mut next = self.oldest();
        if self.wrap.is_none() {
            self.start = 0;
        }
        let (mut to, mut wrap, mut removed) = (self.start, None, 0);
        self.marked = 0;
        while let Some(from) = next
            && let Some(mut entry) = self.get(from)
        {
            next = self.following(from);
            if entry.is_removed() {
                removed += entry.count();
                let following = next.and_then(|next| self.get(next)).filter(Entry::is_removed);
                if !keeps_indexes
                    || following.is_some_and(|entry| removed + entry.count() <= u32::MAX.into())
                {
                    continue;
                }
                entry = Entry::new(State::Removed(core::mem::take(&mut removed) as u32), 0);
                self.set(from, entry);
                self.marked += entry.size();
            }
            // No entry moves past a later one: what did not fit at the end of memory before does not move there.
            if wrap.is_none() && self.bytes.len() as u32 - to < entry.size() {
                (wrap, to) = (Some(to), 0);
            }
            shift(&mut self.bytes, from.offset() as usize, to as usize, entry.size() as usize);
            if !entry.is_removed() {
                moved(self, from, Position::new(to));
            }
            to += entry.size();
        }
        (self.end, self.wrap) = (to, wrap);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::slots::SlotId;
    use std::vec::Vec;

    fn entry(number: u32, len: usize) -> Entry {
        Entry::new(State::Scratch { partition: SlotId::from_slot(number as u16) }, len)
    }

    /// Appends and removes entries at random, and compares the buffer with a list.
    #[test]
    fn entries_keep_their_order_and_content() {
        for seed in 0..200 {
            let mut random = fastrand::Rng::with_seed(seed);
            let mut buffer = RecordBuffer::new(vec![0; random.usize(40..600)].into());
            let mut known: Vec<(Position, Entry, Vec<u8>)> = Vec::new();
            let mut appended = Vec::new();
            for number in 0..500 {
                let record: Vec<u8> = (0..random.usize(..60)).map(|_| random.u8(..)).collect();
                let append = |buffer: &mut RecordBuffer<'_>| {
                    let position = buffer.append(entry(number, record.len()))?;
                    buffer.room(position).copy_from_slice(&record);
                    Some(position)
                };
                let mut position = append(&mut buffer);
                if position.is_none() && buffer.is_sparse(record.len()) {
                    buffer.compact(true, |_, from, to| {
                        let moved = known.iter_mut().find(|(position, ..)| *position == from);
                        moved.expect("an entry that was not removed").0 = to;
                    });
                    position = append(&mut buffer);
                }
                appended.extend(position.map(|_| entry(number, record.len())));
                match position {
                    Some(position) => known.push((position, entry(number, record.len()), record)),
                    None if known.is_empty() => assert!(record.len() > buffer.longest(1)),
                    None => {}
                }
                while !known.is_empty() && random.u8(..) < 120 {
                    // Often the oldest one.
                    let at = if random.bool() { 0 } else { random.usize(..known.len()) };
                    buffer.remove(known.remove(at).0);
                }

                let found: Vec<_> = (buffer.entries(buffer.oldest()))
                    .map(|(position, entry)| {
                        (position, entry, buffer.record(position).unwrap().1.to_vec())
                    })
                    .collect();
                assert_eq!(found, known, "seed {seed}, entry {number}");
                for (position, entry, _) in &known {
                    let index = buffer.index_of(*position).unwrap();
                    assert!(
                        appended[index as usize] == *entry && buffer.contains(index),
                        "seed {seed}"
                    );
                }
            }
        }
    }

    /// Returns a buffer of 100 bytes, and the positions of entries with 20 bytes each.
    fn buffer<const N: usize>() -> (RecordBuffer<'static>, [Position; N]) {
        let mut buffer = RecordBuffer::new(vec![0; 100].into());
        let positions = [0; N].map(|_| buffer.append(entry(0, 10)).unwrap());
        (buffer, positions)
    }

    #[test]
    fn memory_is_used_again_without_moving_entries() {
        let (mut buffer, [mut oldest, mut newest]) = buffer();
        for _ in 0..20 {
            let next = buffer
                .append(entry(0, 10))
                .expect("room after the newest or before the oldest entry");
            assert_eq!(buffer.following(newest), Some(next));
            buffer.remove(oldest);
            (oldest, newest) = (newest, next);
        }
    }

    #[test]
    fn a_buffer_is_full_up_to_the_last_byte() {
        let (mut buffer, [first, ..]) = buffer::<5>();
        assert!(buffer.append(entry(0, 0)).is_none());
        buffer.remove(first);
        assert_eq!(buffer.append(entry(0, 10)), Some(first));

        // Three of them take 60 bytes, and an eighth is rounded down to 12.
        let (buffer, _) = self::buffer::<3>();
        assert!(!buffer.is_above(5, 0) && buffer.is_above(5, 1));
    }

    /// Otherwise, entries would be moved for each record.
    #[test]
    fn entries_are_moved_only_for_a_quarter_of_the_memory() {
        let (mut buffer, [_, second, _, fourth, _]) = buffer();
        buffer.remove(second);
        assert!(!buffer.is_sparse(0));
        buffer.remove(fourth);
        assert!(buffer.is_sparse(0) && buffer.is_sparse(30) && !buffer.is_sparse(31));
    }

    #[test]
    fn memory_is_given_away_only_if_no_entry_is_there() {
        let (mut buffer, [first, second]) = buffer();
        // The last half is free, but not more.
        assert_eq!(buffer.split(100).expect("a free half").len(), 50);
        assert!(buffer.split(11).is_none());
        buffer.remove(first);
        // Its position is before the second one.
        buffer.append(entry(0, 10)).unwrap();
        assert!(buffer.split(1).is_none());
        let position = buffer.oldest().unwrap();
        buffer.remove(position);
        buffer.remove(buffer.oldest().unwrap());
        assert_eq!((buffer.split(11).expect("all is free").len(), second.offset()), (11, 20));
        assert_eq!(buffer.append(entry(0, 29)), Some(Position::new(0)));
    }
}
