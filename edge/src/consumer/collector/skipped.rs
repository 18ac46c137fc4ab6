//! Remembers the long records that the program has skipped before a checksum has vouched for them.
//!
//! Damage can give a record a wrong offset, or make a short one look long. So if their batch fails its checksum, the position
//! returns to the first of them. The program has seen nothing else since then, because it gets other records only once all bytes
//! before them are known to be intact.

use crate::consumer::partition::AssignmentId;
use core::ops::Range;

#[derive(Default)]
pub(super) struct Skipped {
    /// The unverified records of the streamed batch. The range ends early at a jump in their offsets, which may be the damage.
    unverified: Option<Range<i64>>,
    /// The partition whose position has returned to such records, and their range.
    repeated: Option<(AssignmentId, Range<i64>)>,
}

impl Skipped {
    /// Notes that the position moves from `position` past the unverified record at `offset`.
    pub(super) fn add(&mut self, position: i64, offset: i64) {
        let range = self.unverified.get_or_insert(position..position);
        if range.end == offset {
            range.end = offset.saturating_add(1);
        }
    }

    /// Forgets the unverified records, since they have turned out to be intact, or another batch begins.
    pub(super) fn settle(&mut self) {
        self.unverified = None;
    }

    /// Notes that the streamed batch of `partition` is corrupt. Returns the offset to return to, if it has unverified records.
    pub(super) fn repeat(&mut self, partition: AssignmentId) -> Option<i64> {
        let (_, range) = self.repeated.insert((partition, self.unverified.take()?));
        Some(range.start)
    }

    /// Returns `true` if the program has skipped a record before. If that is long again, it was not misread, and stays skipped.
    pub(super) fn is_repeated(&self, partition: AssignmentId, offset: i64) -> bool {
        self.repeated
            .as_ref()
            .is_some_and(|(own, range)| *own == partition && range.contains(&offset))
    }

    /// Lets the program get all records again, since it has got past them, or its position may move.
    pub(super) fn forget_repeated(&mut self) {
        self.repeated = None;
    }
}
