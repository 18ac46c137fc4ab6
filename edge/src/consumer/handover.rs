//! The second partition of a key that has moved, since its topic has grown.

use crate::base::time::Time;
use crate::consumer::lineage::Lineage;

/// The time for which producers may still write to the old partition: the default of `metadata.max.age.ms`, and a minute.
const DURATION: Time = 6 * 60_000;

/// The number of restarts that stands for that time, which a device cannot measure while it is off.
const RESTARTS: u8 = 8;

/// The position in the partition that is not being read, while a key's old and new partitions take turns in one slot.
#[derive(Clone, Copy)]
#[repr(Rust, packed(4))]
pub(crate) struct Handover {
    pub(super) index: i32,
    /// The encoded [`Bookmark`](crate::consumer::offset::Bookmark).
    pub(super) bookmark: i64,
    pub(super) lineage: Lineage,
    /// The number of restarts since the key has moved.
    pub(super) restarts: u8,
    /// The time from which no producer writes to the old partition.
    pub(super) ends_at: Time,
    /// `true` until the old partition has been read to its end in this run.
    pub(super) owes_visit: bool,
    /// `true` if the old partition is given up when it has next been read to its end.
    pub(super) is_last_visit: bool,
}

impl Handover {
    /// Returns a handover with the parts that a store keeps.
    pub(crate) const fn new(index: i32, bookmark: i64, lineage: Lineage, restarts: u8) -> Self {
        Self {
            index,
            bookmark,
            lineage,
            restarts,
            ends_at: 0,
            owes_visit: true,
            is_last_visit: false,
        }
    }

    /// Returns the arguments of [`new`](Self::new).
    pub(crate) fn parts(self) -> (i32, i64, Lineage, u8) {
        (self.index, self.bookmark, self.lineage, self.restarts)
    }

    /// Returns the handover for a key that moves `now`.
    pub(super) fn begin(self, now: Time) -> Self {
        Self { ends_at: now + DURATION, ..Self::new(self.index, self.bookmark, self.lineage, 0) }
    }

    /// Returns a stored handover as it continues after a restart.
    pub(super) fn resume(self, now: Time) -> Self {
        let restarts = self.restarts.saturating_add(1);
        Self { restarts, is_last_visit: restarts >= RESTARTS, ..self.begin(now) }
    }
}
