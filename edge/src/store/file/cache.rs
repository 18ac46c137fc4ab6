//! The decoded contents of the segments that were read last.

use crate::store::file::frame::{Frame, OVERHEAD};
use crate::store::file::medium::Medium;
use crate::store::file::table::{Entry, Segment};
use std::io;
use std::ops::Range;

/// Enough for a client that forgets, resends and reads new entries in three different segments.
const BLOCKS: usize = 4;

#[derive(Default)]
pub(super) struct Cache {
    /// The most recently used block is first.
    blocks: [Block; BLOCKS],
}

impl Cache {
    /// Returns a block that contains `segment`. Reads only the part that is not cached.
    pub(super) fn load(&mut self, medium: &mut Medium, segment: Segment) -> io::Result<&Block> {
        let found = self.blocks.iter().position(|block| {
            block.salt == segment.salt && (block.address..=block.end()).contains(&segment.address)
        });
        if let Some(newer) = self.blocks.get_mut(..=found.unwrap_or(BLOCKS - 1)) {
            newer.rotate_right(1);
        }
        let [block, ..] = &mut self.blocks;
        if found.is_none() {
            block.reset(segment);
        }
        if block.end() < segment.addresses().end {
            block.extend(medium, segment)?;
        }
        Ok(block)
    }
}

/// A range of the file, divided into frames and damaged ranges.
#[derive(Clone, Default)]
pub(super) struct Block {
    salt: u64,
    address: u64,
    /// The contents are the first `len` bytes. The rest is kept so that it need not be initialized again.
    bytes: Vec<u8>,
    len: usize,
    items: Vec<Item>,
}

#[derive(Clone)]
struct Item {
    range: Range<usize>,
    rank: u64,
    is_lost: bool,
}

impl Block {
    /// Returns the entries of `segment` from `rank` on, with their positions.
    pub(super) fn entries(
        &self,
        segment: Segment,
        rank: u64,
    ) -> impl Iterator<Item = (Range<u64>, Entry<'_>)> {
        let start = (segment.address - self.address) as usize;
        let position = move |offset: usize| segment.position + offset.saturating_sub(start) as u64;
        let skipped =
            self.items.partition_point(|item| item.range.start < start || item.rank < rank);
        let entries = self.items.iter().skip(skipped).map(move |Item { range, rank, is_lost }| {
            let bytes = self.bytes.get(range.start + OVERHEAD as usize..range.end);
            let entry = Entry { rank: *rank, bytes: bytes.filter(|_| !is_lost) };
            (position(range.start)..position(range.end), entry)
        });
        entries.take_while(move |(positions, _)| positions.end <= segment.end())
    }

    fn end(&self) -> u64 {
        self.address + self.len as u64
    }

    fn reset(&mut self, segment: Segment) {
        (self.salt, self.address, self.len) = (segment.salt, segment.address, 0);
        self.items.clear();
    }

    /// Reads and decodes the rest of `segment`.
    fn extend(&mut self, medium: &mut Medium, segment: Segment) -> io::Result<()> {
        let (mut offset, len) = (self.len, (segment.addresses().end - self.address) as usize);
        self.bytes.resize(len.max(self.bytes.len()), 0);
        medium.read_into(self.end(), self.bytes.get_mut(offset..len).unwrap_or_default())?;
        self.len = len;
        let decode = |start: usize| {
            let frame =
                Frame::decode(self.bytes.get(start..len)?, self.salt, self.address + start as u64)?;
            Some((start, segment.entry_of(frame), start + frame.size() as usize))
        };
        while let Some((start, Entry { rank, bytes }, end)) = (offset..len).find_map(decode) {
            if offset < start {
                self.items.push(Item { range: offset..start, rank, is_lost: true });
            }
            self.items.push(Item { range: start..end, rank, is_lost: bytes.is_none() });
            offset = end;
        }
        if offset < len {
            self.items.push(Item { range: offset..len, rank: segment.max_rank, is_lost: true });
        }
        Ok(())
    }
}
