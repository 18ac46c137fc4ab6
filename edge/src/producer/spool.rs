//! The store's queue of records, as the producer sees it.

use crate::base::ids::ValueKey;
use crate::producer::entry::Position;
use crate::producer::record::Target;
use crate::producer::saved::Saved;
use crate::status::report::{Outcome, Reason};
use core::ops::Range;

/// The state of the queue. Records are numbered in the order in which they were accepted, over the life of the store.
#[derive(Default)]
pub(super) struct Spool {
    /// The number of stored and of dropped records at the last sync. The program may know of those.
    pub(super) synced_end: u64,
    pub(super) synced_drops: u64,
    /// The oldest record in memory that the store does not have, and its number.
    pub(super) unpushed: Option<Position>,
    pub(super) pushed_end: u64,
    /// The memory that the records from there on take.
    pub(super) unpushed_size: u32,
    /// The number of this run's records that the store may take, unless it takes each at once.
    pub(super) released: Option<u64>,
    /// The counts as of the values that were saved so far.
    pub(super) totals: Totals,
    /// Before this record, compaction has left gaps that are no damage.
    pub(super) compacted_end: u64,
    /// The highest number of records with which the store was full in this run, or 0.
    pub(super) capacity: u64,
    /// `true` if the store has only its reserve left.
    pub(super) is_nearly_full: bool,
    /// The state of the value with the producer id, unless that has changed since.
    pub(super) identity: Saved,
    pub(super) census: CensusState,
    pub(super) lost: LostRanges,
    /// `true` if the next record to load has not found room, and nothing has left the buffer since.
    pub(super) lacks_room: bool,
    /// `true` if the next record to push waits for a backlog slot.
    pub(super) lacks_backlog: bool,
    /// The number of partitions for whose values the store has room.
    pub(super) max_partitions: usize,
    /// The program's decision on inherited records, until it is carried out.
    pub(super) inheritance: Option<Inheritance>,
}

/// The counts of records over the life of a store. Each value has a copy, and the highest counts hold.
#[derive(Clone, Copy, Default)]
pub(crate) struct Totals {
    /// All records before this one are complete.
    pub(crate) oldest: u64,
    /// The number after the newest record that the store has synced.
    pub(crate) stored: u64,
    pub(crate) delivered: u64,
    pub(crate) refused: u64,
    pub(crate) lost: u64,
    pub(crate) discarded: u64,
    pub(crate) uncertain: u64,
    /// No record from this one on is uncertain.
    pub(crate) uncertain_end: u64,
    /// The number of refused records that were dropped from a full store.
    pub(crate) dropped: u64,
    /// The [`mark`](Self::mark) at which the store was last found full, or 0.
    pub(crate) full_mark: u64,
}

impl Totals {
    pub(crate) fn completed(&self) -> u64 {
        self.delivered + self.refused + self.lost + self.discarded
    }

    /// Returns a number that rises whenever a record is stored or completes.
    pub(super) fn mark(&self) -> u64 {
        1 + self.stored + self.completed()
    }
}

/// The age of the counts of records that are only in the store.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum CensusState {
    #[default]
    Needed,
    /// They account for each gap that the next pass meets.
    Fresh,
    Old,
}

/// The program's decision on the records that a cloned store has inherited.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Inheritance {
    Send,
    Discard,
}

/// A record as the store keeps it.
#[derive(Clone, Copy)]
pub(crate) struct StoredRecord<'r> {
    /// The key of its backlog or, in format 1, of its partition.
    pub(crate) owner: ValueKey,
    pub(crate) number: u64,
    /// `None` in format 1.
    pub(crate) target: Option<Target>,
    /// `true` if `bytes` begin with the record's own timestamp.
    pub(crate) has_timestamp: bool,
    pub(crate) bytes: &'r [u8],
}

/// The records of this run that the store has lost. If there are too many ranges, one more covers the rest.
#[derive(Clone, Default)]
pub(super) struct LostRanges {
    exact: [Range<u64>; 4],
    rest: Range<u64>,
}

impl LostRanges {
    pub(super) fn add(&mut self, new: Range<u64>) {
        let can_take =
            |old: &&mut Range<u64>| old.is_empty() || old.start <= new.end && new.start <= old.end;
        let old = self.exact.iter_mut().find(can_take).unwrap_or(&mut self.rest);
        *old = if old.is_empty() { new } else { old.start.min(new.start)..old.end.max(new.end) };
    }

    /// Returns the outcome of a record that no broker has refused, once it is complete.
    pub(super) fn outcome(&self, number: u64) -> Outcome {
        if self.exact.iter().any(|range| range.contains(&number)) {
            Outcome::Refused(Reason::Invalid)
        } else if self.rest.contains(&number) {
            Outcome::Unknown
        } else {
            Outcome::Delivered
        }
    }
}
