//! Counts the records in the store, at the start and after damage. Those that are neither there nor complete are lost.

use crate::base::ids::ValueKey;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::checkpoint::Event;
use crate::producer::durable::whereabouts::Owner;
use crate::producer::record::Target;
use crate::producer::spool::{CensusState, LostRanges, StoredRecord};
use crate::status::cause::Cause;
use crate::status::problems::Scope;
use core::ops::Range;

/// Follows the numbers in a pass through the store, to find repeated and missing records.
pub(super) struct Numbering {
    /// The number that the next record should have.
    pub(super) expected: u64,
    /// `true` if the store has skipped damage since the last record.
    follows_damage: bool,
    last_of_format_1: Option<(ValueKey, u64)>,
}

impl Numbering {
    pub(super) fn new(expected: u64) -> Self {
        Self { expected, follows_damage: false, last_of_format_1: None }
    }

    /// Takes the next entry, which is `None` if it is damaged. Unless its record is to be skipped, returns it, with the
    /// numbers before it that damage may have taken.
    pub(super) fn next<'e, 'r>(
        &mut self,
        entry: Option<&'e StoredRecord<'r>>,
        compacted_end: u64,
    ) -> Option<(&'e StoredRecord<'r>, Range<u64>)> {
        let follows_damage = core::mem::replace(&mut self.follows_damage, entry.is_none());
        let record = entry?;
        if record.target.is_none() {
            let name = (record.owner, record.number);
            return (self.last_of_format_1.replace(name) != Some(name)).then_some((record, 0..0));
        }
        if record.number < self.expected {
            return None;
        }
        let start = core::mem::replace(&mut self.expected, record.number + 1);
        Some((record, if follows_damage { start } else { start.max(compacted_end) }..record.number))
    }
}

/// The progress of a census.
pub(crate) struct Census {
    numbering: Numbering,
    /// The lost ranges, with the gaps so far. A gap is harmless if its records were complete.
    gaps: LostRanges,
}

impl Producer<'_> {
    pub(crate) fn needs_census(&self) -> bool {
        let is_cancelled = |missing, reserved| missing > 0 && reserved == 0;
        self.spool.census == CensusState::Needed
            || self.partitions.values().any(|known| {
                is_cancelled(
                    known.checkpoint.reservation().missing(),
                    known.checkpoint.reservation().count(),
                )
            })
    }

    /// Begins a census. Also returns the number from which the store has to be read.
    pub(crate) fn begin_census(&mut self) -> (Census, u64) {
        self.spool.census = CensusState::Needed;
        self.backlogs.values_mut().for_each(|backlog| backlog.begin_census());
        for partition in self.partitions.values_mut() {
            partition.appended = partition.next_to_queue();
            let loaded = partition
                .queue
                .count_before(&self.buffer, partition.checkpoint.reservation().end());
            partition.checkpoint.begin_census(loaded);
        }
        let oldest = self.spool.totals.oldest;
        let census = Census { numbering: Numbering::new(oldest), gaps: self.spool.lost.clone() };
        (census, if self.has_format_1() { 0 } else { oldest })
    }

    /// Counts an entry, which is `None` if it is damaged.
    pub(crate) fn count(
        &mut self,
        census: &mut Census,
        entry: Option<&StoredRecord<'_>>,
    ) -> Option<()> {
        let (record, gap) = census.numbering.next(entry, self.spool.compacted_end)?;
        self.note_gap(census, gap);
        if record.target.is_some() && record.number >= self.spool.totals.stored {
            if self.is_started() {
                // Its push has failed, and will be repeated.
                return None;
            }
            self.spool.totals.stored = record.number + 1;
        }
        let partition = match self.owner(record)? {
            Owner::Backlog(id, _) => {
                self.backlogs.get_mut(id)?.count_record();
                return Some(());
            }
            Owner::Partition(id) => self
                .partitions
                .get_mut(id)
                .filter(|known| record.number >= known.checkpoint.progress().next())?,
        };
        partition.appended += 1;
        partition.is_pinned |= matches!(record.target, Some(Target::Index(_)));
        if !partition.checkpoint.count_record(record.number) {
            partition.apply(Event::RecordReturned);
        }
        Some(())
    }

    fn note_gap(&self, census: &mut Census, gap: Range<u64>) {
        if !gap.is_empty() && self.is_started() && gap.end > self.outcomes.first() {
            census.gaps.add(gap);
        }
    }

    pub(crate) fn end_census(&mut self, cx: &mut Context<'_>, census: &mut Census) {
        let totals = self.spool.totals;
        let Numbering { expected, follows_damage, .. } = census.numbering;
        let start = if follows_damage { expected } else { expected.max(self.spool.compacted_end) };
        self.note_gap(census, start..totals.stored);

        let mut accounted = totals.refused + totals.discarded;
        let mut has_missing = false;
        for partition in self.partitions.values_mut() {
            accounted += partition.checkpoint.progress().unsaved();
            if partition.checkpoint.end_census() {
                has_missing = true;
                partition.apply(Event::RecordsMissing);
            }
        }
        accounted += self.backlogs.ids().map(|id| self.pending(id)).sum::<u64>();
        // If the store has lost values, delivered records can be incomplete again.
        let rest = totals.stored.saturating_sub(accounted);
        self.spool.totals.delivered = totals.delivered.min(rest);
        self.spool.totals.lost = rest.saturating_sub(totals.delivered);
        self.spool.census = CensusState::Fresh;

        let has_lost_more = self.spool.totals.lost > totals.lost;
        if has_lost_more || has_missing {
            self.spool.lost = census.gaps.clone();
        }
        if has_lost_more {
            cx.raise(Scope::Damage, Cause::RecordsLost);
        }
        if self.spool.totals.lost != totals.lost {
            self.save_identity(cx);
        }
    }

    /// Notes that time has passed since the last census, so that a gap may be newer.
    pub(crate) fn age_census(&mut self) {
        if self.spool.census == CensusState::Fresh {
            self.spool.census = CensusState::Old;
        }
    }

    /// Notes that the store is removing complete records from between the others.
    pub(crate) fn handle_compaction(&mut self) {
        self.spool.compacted_end = self.spool.totals.stored;
    }
}
