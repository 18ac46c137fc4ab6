//! The position in a partition, or the step in finding it.

mod lookups;
mod moves;

use crate::consumer::lineage::Lineage;
use crate::consumer::offset::Offset;
use crate::consumer::start::StartAt;

#[derive(Clone, Copy)]
pub(super) struct Position {
    phase: Phase,
    /// The log to which the offsets belong.
    lineage: Lineage,
}

#[derive(Clone, Copy)]
enum Phase {
    /// OffsetFetch asks for the group's offset. If there is none, the partition begins at the target.
    AwaitingGroupOffset(Target),
    /// ListOffsets asks for an end of the log. For an offset or a time, that is the newest end, so that no record can arrive unseen
    /// after the search.
    Locating(Target),
    /// ListOffsets asks whether a record has the target's time, or a later one. If none has, reading begins at the end of the log,
    /// unless a failure has made that unknown again.
    SearchingTime(Target, Option<Offset>),
    Reading(Cursor),
}

/// A position whose offset is not known yet.
#[derive(Clone, Copy)]
#[repr(Rust, packed(4))]
struct Target {
    start: StartAt,
    /// `true` if the program has moved there, and `false` if the partition starts there.
    is_seek: bool,
}

#[derive(Clone, Copy)]
#[repr(Rust, packed(4))]
struct Cursor {
    /// The offset of the next record for the program.
    next: i64,
    /// The offset after the batches that have arrived.
    fetched: i64,
    /// The offset up to which a broker has last said that there are committed records.
    end: Option<Offset>,
    /// `true` if the client has kept fetching since then.
    has_current_end: bool,
    check: Option<RangeCheck>,
}

/// The question that ListOffsets answers after a broker has called the position out of range.
#[derive(Clone, Copy)]
enum RangeCheck {
    IsAfterEnd,
    IsBeforeStart,
}

impl Position {
    pub(super) fn new(start: StartAt) -> Self {
        Self { phase: Phase::Locating(Target { start, is_seek: false }), lineage: Lineage::UNKNOWN }
    }

    fn cursor(&self) -> Option<&Cursor> {
        if let Phase::Reading(cursor) = &self.phase { Some(cursor) } else { None }
    }

    fn target(&self) -> Option<Target> {
        match self.phase {
            Phase::AwaitingGroupOffset(target)
            | Phase::Locating(target)
            | Phase::SearchingTime(target, _) => Some(target),
            Phase::Reading(_) => None,
        }
    }

    /// Calls `change` if the offset is known.
    fn update(&mut self, change: impl FnOnce(&mut Cursor)) {
        if let Phase::Reading(cursor) = &mut self.phase {
            change(cursor);
        }
    }
}
