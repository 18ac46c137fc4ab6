//! Creates a container, or opens one after a crash or damage.

use crate::store::file::container::space::capacity_for;
use crate::store::file::container::{Container, TABLE_RESERVE};
use crate::store::file::disk::had_room;
use crate::store::file::frame::{Frame, OVERHEAD, new_salt};
use crate::store::file::header::{Header, data_start};
use crate::store::file::journal::Journal;
use crate::store::file::medium::Medium;
use crate::store::file::table::{Segment, Splice};
use std::collections::BTreeMap;
use std::io;

impl Container {
    /// Overwrites a file with a container that has `values` and no entries.
    pub(crate) fn create(
        medium: Medium,
        values: &BTreeMap<u8, Vec<u8>>,
        has_lost_values: bool,
    ) -> io::Result<Self> {
        let mut journal = Journal::new(Header { has_lost_values, ..Header::default() });
        for (key, value) in values {
            journal.save((*key).into(), value);
        }
        let capacity = capacity_for(journal.snapshot_size() + 2 * TABLE_RESERVE);
        Self::new(medium, journal).start(capacity)
    }

    /// Opens a container. Everything in it is durable once this returns.
    pub(crate) fn open(mut medium: Medium, header: Header) -> io::Result<Self> {
        let mut journal = Journal::new(header);
        let is_damaged = journal.replay(&mut medium)?;
        let mut container = Self::new(medium, journal);
        container.recover_tail()?;
        container.confine_segments();
        if is_damaged {
            container.mark_missing_segments();
        }
        // The disk may still have an older header, whose journal the snapshot is about to overwrite.
        header.write(&mut container.medium);
        container.medium.sync()?;
        container.start(header.capacity)
    }

    /// Writes a snapshot. This restores both copies of the journal, and its new salt invalidates unsynced remains.
    fn start(mut self, capacity: u64) -> io::Result<Self> {
        self.medium.grow(data_start(capacity))?;
        self.journal.restart(&mut self.medium, self.tail, capacity)?;
        Ok(self)
    }

    /// Keeps the entries after the header's tail up to the first invalid frame, and seals their segment.
    fn recover_tail(&mut self) -> io::Result<()> {
        let synced = self.tail.position;
        let segments = self.journal.table().segments().clone();
        for segment in segments.iter().filter(|segment| segment.end() > synced) {
            let unsynced = segment.clip(synced..u64::MAX);
            let (bytes, mut len) = (self.medium.read(unsynced.addresses())?, 0);
            while let Some(rest) = bytes.get(len as usize..)
                && let Some(frame) = Frame::decode(rest, segment.salt, unsynced.address + len)
            {
                self.tail.rank = self.tail.rank.max(segment.entry_of(frame).rank);
                len += frame.size();
            }
            // If a sync of the last process has failed, these bytes may be only in the page cache.
            had_room(
                self.medium
                    .rewrite(unsynced.address, bytes.get(..len as usize).unwrap_or_default()),
            )?;
            self.tail.position = unsynced.position + len;
            if len < unsynced.len {
                self.journal.splice(Splice { segment: self.used_part(segment), end: u64::MAX });
                break;
            }
        }
        Ok(())
    }

    /// Keeps ranks in order if a seal was lost, and the segments of a truncated file from claiming space far after its end.
    fn confine_segments(&mut self) {
        let mut max_rank = self.tail.rank;
        for segment in self.journal.table().segments().clone().into_iter().rev() {
            max_rank = max_rank.min(segment.max_rank);
            let address = segment.address.min(self.medium.len());
            self.journal.splice(Splice::insert(Segment { address, max_rank, ..segment }));
        }
    }

    /// Puts a segment that reads as damaged wherever the table may have lost one.
    fn mark_missing_segments(&mut self) {
        let mut segments = self.journal.table().segments().clone();
        segments.push_back(Segment {
            position: self.tail.position,
            base_rank: self.tail.rank,
            ..Segment::default()
        });
        let mut previous = Segment::default();
        for next in segments {
            if previous.end() + OVERHEAD <= next.position && self.journal.room() >= Splice::SIZE {
                let rank = next.base_rank.max(previous.max_rank);
                self.journal.splice(Splice::insert(Segment {
                    position: previous.end(),
                    address: 0,
                    len: OVERHEAD,
                    salt: new_salt(),
                    base_rank: rank,
                    max_rank: rank,
                }));
            }
            previous = next;
        }
    }
}
