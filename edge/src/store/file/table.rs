//! The segment table, which maps the queue to the file and is its sparse index.
//!
//! A *position* is a byte offset in the queue, and an *address* is one in the file.

use crate::store::file::frame::{Frame, LONGEST, OVERHEAD, decode_words, encode_words};
use crate::store::file::header::MAX_OFFSET;
use crate::store::file::occupancy::Occupancy;
use std::collections::VecDeque;
use std::ops::Range;

/// The segments, ordered by position and thus by rank.
#[derive(Default)]
pub(super) struct Table {
    segments: VecDeque<Segment>,
    occupancy: Occupancy,
    bytes: u64,
}

impl Table {
    pub(super) fn segments(&self) -> &VecDeque<Segment> {
        &self.segments
    }

    pub(super) fn occupancy(&self) -> &Occupancy {
        &self.occupancy
    }

    /// Returns the total length of the segments.
    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Returns the addresses of the bytes at `positions`.
    pub(super) fn addresses(&self, positions: Range<u64>) -> impl Iterator<Item = Range<u64>> {
        let segments = self.segments.range(self.overlap(&positions));
        segments.map(move |segment| segment.clip(positions.clone()).addresses())
    }

    /// Returns the number of segments that `splice` would add.
    pub(super) fn growth(&self, splice: Splice) -> u64 {
        let (old, new) = self.plan(splice);
        new.len().saturating_sub(old.len()) as u64
    }

    pub(super) fn apply(&mut self, splice: Splice) {
        let (old, new) = self.plan(splice);
        for segment in self.segments.range(old.clone()) {
            self.bytes -= segment.len;
            self.occupancy.remove(segment.addresses());
        }
        self.segments.drain(old.end.min(old.start + new.len())..old.end);
        for (index, segment) in (old.start..).zip(new) {
            self.bytes += segment.len;
            self.occupancy.add(segment.addresses());
            // Replacing in place saves moving the other segments.
            match self.segments.get_mut(index) {
                Some(slot) if old.contains(&index) => *slot = segment,
                _ => self.segments.insert(index, segment),
            }
        }
    }

    /// Returns the indices of the segments that `splice` touches, and their replacement.
    fn plan(&self, Splice { segment, end }: Splice) -> (Range<usize>, Vec<Segment>) {
        let indices = self.overlap(&(segment.position..end));
        let old = self.segments.range(indices.clone());
        let before = old.clone().next().map(|first| Segment {
            max_rank: first.max_rank.min(segment.base_rank),
            ..first.clip(0..segment.position)
        });
        let after = old.last().map(|last| last.clip(end..u64::MAX));
        let new = [before, Some(segment), after].into_iter().flatten();
        (indices, new.filter(|segment| segment.len > 0).collect())
    }

    fn overlap(&self, positions: &Range<u64>) -> Range<usize> {
        let start = self.segments.partition_point(|segment| segment.end() <= positions.start);
        let end = self.segments.partition_point(|segment| segment.position < positions.end);
        start..end.max(start)
    }
}

/// Consecutive entries that are contiguous in the file.
#[derive(Clone, Copy, Default)]
pub(super) struct Segment {
    pub(super) position: u64,
    pub(super) address: u64,
    pub(super) len: u64,
    pub(super) salt: u64,
    /// The rank to which the tags of the frames are relative.
    pub(super) base_rank: u64,
    /// No entry of this segment has a higher rank, and no later entry a lower one.
    pub(super) max_rank: u64,
}

/// The bit in a tag that marks a placeholder for lost entries.
const LOST: u32 = 1 << 31;

impl Segment {
    pub(super) fn end(&self) -> u64 {
        self.position + self.len
    }

    pub(super) fn addresses(&self) -> Range<u64> {
        self.address..self.address + self.len
    }

    /// Returns the part that is within `positions`.
    pub(super) fn clip(&self, positions: Range<u64>) -> Self {
        let position = positions.start.clamp(self.position, self.end());
        let len = positions.end.clamp(position, self.end()) - position;
        Self { position, address: self.address + (position - self.position), len, ..*self }
    }

    /// Returns `true` if a tag can express `rank`.
    pub(super) fn can_hold(&self, rank: u64) -> bool {
        rank.wrapping_sub(self.base_rank) < LOST.into()
    }

    pub(super) fn frame_of<'a>(&self, entry: Entry<'a>) -> Frame<'a> {
        let lost = if entry.bytes.is_none() { LOST } else { 0 };
        let tag = entry.rank.wrapping_sub(self.base_rank) as u32 | lost;
        Frame { tag, payload: entry.bytes.unwrap_or_default() }
    }

    pub(super) fn entry_of<'a>(&self, frame: Frame<'a>) -> Entry<'a> {
        let rank = self.base_rank.saturating_add((frame.tag & !LOST).into());
        Entry { rank, bytes: (frame.tag & LOST == 0).then_some(frame.payload) }
    }
}

/// An element of the queue.
#[derive(Clone, Copy)]
pub(super) struct Entry<'a> {
    /// The number plus 1, or 0 before the first numbered entry. For lost entries, an upper bound.
    pub(super) rank: u64,
    /// `None` stands for any number of lost entries.
    pub(super) bytes: Option<&'a [u8]>,
}

impl Entry<'_> {
    /// Returns the size of the entry's frame.
    pub(super) fn size(&self) -> u64 {
        OVERHEAD + self.bytes.unwrap_or_default().len() as u64
    }
}

/// The only kind of change to the table: `segment`, which may be empty, replaces everything from its position to `end`.
#[derive(Clone, Copy)]
pub(super) struct Splice {
    pub(super) segment: Segment,
    pub(super) end: u64,
}

impl Splice {
    const WORDS: usize = 7;
    /// The size of a splice's frame.
    pub(super) const SIZE: u64 = OVERHEAD + (Self::WORDS * size_of::<u64>()) as u64;

    pub(super) fn insert(segment: Segment) -> Self {
        Self { segment, end: segment.end() }
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        let Segment { position, address, len, salt, base_rank, max_rank } = self.segment;
        encode_words(&[position, self.end, address, len, salt, base_rank, max_rank])
    }

    pub(super) fn decode(bytes: &[u8]) -> Option<Self> {
        let [position, end, address, len, salt, base_rank, max_rank] =
            decode_words::<{ Self::WORDS }>(bytes)?;
        let segment = Segment { position, address, len, salt, base_rank, max_rank };
        let is_valid = position.max(address) < MAX_OFFSET
            && len <= OVERHEAD + LONGEST as u64
            && segment.end() <= end;
        is_valid.then_some(Self { segment, end })
    }
}
