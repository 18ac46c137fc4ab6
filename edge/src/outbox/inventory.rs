//! Counts the records of a store over its whole life, and knows which gaps in their numbers are no damage.

use crate::base::ids::BacklogId;
use crate::outbox::lost::LostRanges;
use crate::status::report::Outcome;

/// The counts of a store's records. They are numbered in the order in which they were accepted.
#[derive(Default)]
pub(crate) struct Inventory {
    /// The counts as of the values that were saved so far.
    totals: Totals,
    /// The numbers of stored and of dropped records at the last sync. The program may know only of those.
    synced_end: u64,
    synced_drops: u64,
    /// The backlog that has dropped records last, or [`BacklogId::NONE`] if the oldest of all have gone.
    dropped_backlog: BacklogId,
    /// No ticket of those records has a lower index.
    dropped_from: u32,
    /// Before this record, compaction has left gaps that are no damage.
    compacted_end: u64,
    census: CensusAge,
    lost: LostRanges,
    /// A bit for each range of `lost` that can also cover records that were complete, or in memory, before the damage.
    vague_losses: u8,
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
        self.delivered + self.undelivered()
    }

    /// Returns the number of records that are complete without being delivered.
    pub(super) fn undelivered(&self) -> u64 {
        self.refused + self.lost + self.discarded
    }

    /// Returns a number that rises whenever a record is stored or completes.
    fn mark(&self) -> u64 {
        1 + self.stored + self.completed()
    }
}

/// The age of the counts of records that are only in the store.
#[derive(Clone, Copy, Default, PartialEq)]
enum CensusAge {
    /// They have to be counted.
    #[default]
    Needed,
    /// They account for each gap that the next pass meets.
    Fresh,
    Old,
}

impl Inventory {
    pub(crate) fn totals(&self) -> &Totals {
        &self.totals
    }

    /// Takes the saved totals of a store whose records `may_be_compacted`.
    pub(crate) fn restore(&mut self, totals: Totals, may_be_compacted: bool) {
        self.totals = totals;
        if may_be_compacted {
            self.handle_compaction();
        }
    }

    /// Returns the number after that of the newest record that survives a power cut.
    pub(crate) fn synced_end(&self) -> u64 {
        self.synced_end
    }

    /// Returns the number of dropped records that a power cut does not bring back.
    pub(crate) fn synced_drops(&self) -> u64 {
        self.synced_drops
    }

    /// Notes a sync of the records before `end`. All before `oldest` are complete.
    pub(super) fn handle_synced(&mut self, end: u64, oldest: u64) {
        (self.totals.stored, self.totals.oldest) = (end, self.totals.oldest.max(oldest));
        (self.synced_end, self.synced_drops) = (end, self.totals.dropped);
    }

    /// Counts the records that the value of a partition is about to complete.
    pub(super) fn count_completed(&mut self, delivered: u32, refused: u16) {
        self.totals.delivered += u64::from(delivered);
        self.totals.refused += u64::from(refused);
    }

    /// Counts the record with this number, which is refused instead of being pushed. Earlier records must be synced.
    pub(super) fn count_unpushed(&mut self, number: u64) {
        self.totals.stored = number + 1;
        self.totals.refused += 1;
    }

    pub(super) fn count_discarded(&mut self, count: u64) {
        self.totals.discarded += count;
    }

    /// Notes that a pass drops records of a `victim`, or of all backlogs. None has a ticket with an index below `first`.
    pub(super) fn begin_drops(&mut self, victim: Option<BacklogId>, first: u64) {
        self.dropped_backlog = victim.unwrap_or(BacklogId::NONE);
        self.dropped_from = first.try_into().unwrap_or(u32::MAX);
    }

    /// Returns `true` if a drop that is not synced yet may cover a record of a `backlog`, given its ticket's index and its number.
    pub(super) fn may_undo_drop(
        &self,
        backlog: Option<BacklogId>,
        index: u64,
        number: u64,
    ) -> bool {
        self.synced_drops != self.totals.dropped
            && index >= self.dropped_from.into()
            && match self.dropped_backlog {
                BacklogId::NONE => number < self.totals.oldest,
                victim => backlog == Some(victim),
            }
    }

    pub(super) fn count_dropped(&mut self) {
        self.totals.refused += 1;
        self.totals.dropped += 1;
    }

    /// Lets all records before `end` count as complete, since they are dropped.
    pub(super) fn drop_before(&mut self, end: u64) {
        self.totals.oldest = end;
    }

    /// Counts records that may be written twice.
    pub(super) fn count_uncertain(&mut self, count: u64) {
        if count > 0 {
            self.totals.uncertain += count;
            self.totals.uncertain_end = self.totals.stored;
        }
    }

    /// Notes for later runs that the store is full.
    pub(super) fn mark_full(&mut self) {
        self.totals.full_mark = self.totals.mark();
    }

    /// Returns `true` if no record was stored or has completed since the store was full.
    pub(super) fn is_marked_full(&self) -> bool {
        self.totals.full_mark == self.totals.mark()
    }

    /// Returns the number before which a gap can come from compaction.
    pub(super) fn compacted_end(&self) -> u64 {
        self.compacted_end
    }

    /// Notes that the store is removing complete records from between the others.
    pub(crate) fn handle_compaction(&mut self) {
        self.compacted_end = self.totals.stored;
    }

    pub(super) fn needs_census(&self) -> bool {
        self.census == CensusAge::Needed
    }

    pub(super) fn request_census(&mut self) {
        self.census = CensusAge::Needed;
    }

    /// Notes that time has passed since the last census, so that a gap may be newer.
    pub(crate) fn age_census(&mut self) {
        if self.census == CensusAge::Fresh {
            self.census = CensusAge::Old;
        }
    }

    /// Returns `true` if the counts account for a gap that a pass has met. Otherwise, requests a census.
    pub(super) fn accounts_for_gap(&mut self) -> bool {
        if self.census != CensusAge::Fresh {
            self.request_census();
        }
        self.census == CensusAge::Fresh
    }

    /// Counts a record that the first census has found, and that no saved value knows of.
    pub(super) fn count_found(&mut self, number: u64) {
        self.totals.stored = number + 1;
    }

    /// Ends a census that has found `incomplete` records, counting those whose completion is not saved. The rest is lost.
    pub(super) fn end_census(&mut self, incomplete: u64) {
        let Totals { stored, delivered, refused, discarded, .. } = self.totals;
        let rest = stored.saturating_sub(refused + discarded + incomplete);
        // If the store has lost values, delivered records can be incomplete again.
        (self.totals.delivered, self.totals.lost) =
            (delivered.min(rest), rest.saturating_sub(delivered));
        self.census = CensusAge::Fresh;
    }

    pub(super) fn lost(&self) -> &LostRanges {
        &self.lost
    }

    /// Takes the `gaps` of a census. `before` records were lost before it, and `missing` reserved ones are not counted as lost yet.
    pub(super) fn set_lost(&mut self, gaps: LostRanges, before: u64, missing: u64) {
        // A gap does not show which of its records were complete.
        if self.vague_losses != 0
            || gaps.count() + before > self.lost.count() + self.totals.lost + missing
        {
            self.vague_losses |= gaps.changes_since(&self.lost);
        }
        self.lost = gaps;
    }

    /// Returns the outcome of a complete record that no broker has refused.
    pub(super) fn outcome(&self, number: u64) -> Outcome {
        self.lost.outcome(number, self.vague_losses)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::status::report::Reason;

    #[test]
    fn a_lost_record_stays_refused_if_a_later_gap_has_complete_records() {
        let (mut inventory, mut gaps) = (Inventory::default(), LostRanges::default());
        for (gap, before) in [(33..34, 0), (40..45, 1)] {
            gaps.add(gap);
            inventory.totals.lost += 1;
            inventory.set_lost(gaps.clone(), before, 0);
            assert_eq!(inventory.outcome(33), Outcome::Refused(Reason::Invalid));
        }
        assert_eq!(
            [39, 40].map(|number| inventory.outcome(number)),
            [Outcome::Delivered, Outcome::Unknown]
        );
    }
}
