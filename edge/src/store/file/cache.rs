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
            *block = Block { salt: segment.salt, address: segment.address, ..Block::default() };
        }
        if block.end() < segment.addresses().end {
            block.extend(&medium.read(block.end()..segment.addresses().end)?, segment);
        }
        Ok(block)
    }
}

/// A range of the file, divided into frames and damaged ranges.
#[derive(Clone, Default)]
pub(super) struct Block {
    salt: u64,
    address: u64,
    bytes: Vec<u8>,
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
        self.address + self.bytes.len() as u64
    }

    fn extend(&mut self, bytes: &[u8], segment: Segment) {
        let mut offset = self.bytes.len();
        self.bytes.extend_from_slice(bytes);
        let len = self.bytes.len();
        let decode = |start: usize| {
            let frame =
                Frame::decode(self.bytes.get(start..)?, self.salt, self.address + start as u64)?;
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
    }
}
