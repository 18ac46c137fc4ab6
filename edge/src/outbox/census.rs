//! Counts the records in the store, at the start and after damage. Those that are neither there nor complete are lost.

use crate::context::Context;
use crate::outbox::backlog::Backlog;
use crate::outbox::catalog::{Catalog, Owner};
use crate::outbox::checkpoint::Event;
use crate::outbox::lost::LostRanges;
use crate::outbox::reader::Reader;
use crate::outbox::record::StoredRecord;
use crate::producer::record::{PartitionId, Target};
use crate::producer::sender::Sender;
use crate::status::cause::Cause;
use crate::status::problems::Scope;
use core::ops::Range;

/// A pass through the store that counts the records of each backlog and partition.
pub(crate) struct Census {
    reader: Reader,
    /// The lost ranges, with the gaps so far. A gap is harmless if its records were complete.
    gaps: LostRanges,
}

impl Census {
    /// Returns `true` if the counts cannot be trusted.
    pub(crate) fn is_needed(catalog: &Catalog<'_>) -> bool {
        // The missing records of a cancelled reservation have yet to be counted as lost.
        let mut reservations =
            catalog.checkpoints().values().map(|checkpoint| checkpoint.reservation());
        catalog.inventory().needs_census()
            || reservations.any(|reservation| reservation.missing() > 0 && reservation.count() == 0)
    }

    /// Forgets the counts of all records that are not in memory. The store has to be read from its oldest incomplete record on.
    pub(crate) fn begin(catalog: &mut Catalog<'_>, sender: &mut Sender<'_>) -> Self {
        catalog.inventory_mut().request_census();
        catalog.backlogs_mut().values_mut().for_each(Backlog::begin_census);
        for id in sender.partitions().ids() {
            if let Some(((partition, buffer), checkpoint)) =
                sender.queue_mut(id).zip(catalog.checkpoint_mut(id))
            {
                partition.withdraw_all();
                checkpoint.begin_census(
                    partition.queue().count_before(buffer, checkpoint.reservation().end()),
                );
            }
        }
        Self {
            reader: Reader::new(catalog.totals().oldest),
            gaps: catalog.inventory().lost().clone(),
        }
    }

    /// Counts an entry, which is `None` if it is damaged.
    pub(crate) fn visit(
        &mut self,
        catalog: &mut Catalog<'_>,
        sender: &mut Sender<'_>,
        entry: Option<&StoredRecord<'_>>,
    ) {
        let Some(visit) =
            self.reader.next(catalog, sender, entry, catalog.inventory().compacted_end())
        else {
            return;
        };
        self.note_gap(sender, visit.gap);
        if visit.is_uncounted {
            if sender.is_started() {
                // Its push has failed, and will be repeated.
                return;
            }
            catalog.inventory_mut().count_found(visit.record.number);
        }
        match visit.owner {
            Some(Owner::Backlog(id, _)) => {
                catalog.backlog_mut(id).into_iter().for_each(Backlog::count_record)
            }
            Some(Owner::Partition(id)) => count_assigned(catalog, sender, id, visit.record),
            None => {}
        }
    }

    /// Keeps a gap if records of this run may be in it, since only those have tickets.
    fn note_gap(&mut self, sender: &Sender<'_>, gap: Range<u64>) {
        if !gap.is_empty() && sender.is_started() && gap.end > sender.outcomes().first() {
            self.gaps.add(gap);
        }
    }

    /// Counts the records that were not found as lost.
    pub(crate) fn end(
        &mut self,
        catalog: &mut Catalog<'_>,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
    ) {
        let before = *catalog.totals();
        self.note_gap(
            sender,
            self.reader.gap_start(catalog.inventory().compacted_end())..before.stored,
        );
        let (mut unsaved, mut missing) = (0, 0);
        for id in sender.partitions().ids() {
            let Some(checkpoint) = catalog.checkpoint_mut(id) else { continue };
            unsaved += checkpoint.progress().unsaved();
            if let count @ 1.. = checkpoint.end_census() {
                missing += u64::from(count);
                catalog.apply(sender, id, Event::RecordsMissing);
            }
        }
        let incomplete = unsaved + catalog.all_pending(sender);
        catalog.inventory_mut().end_census(incomplete);

        let lost = catalog.totals().lost;
        if lost > before.lost || missing > 0 {
            catalog.inventory_mut().set_lost(self.gaps.clone(), before.lost, missing);
        }
        if lost > before.lost {
            cx.raise(Scope::Damage, Cause::RecordsLost);
        }
        if lost != before.lost {
            if sender.is_started() {
                // The status shows lost records at once, and they are among the refused ones.
                let outcomes = sender.outcomes_mut();
                outcomes.publish(
                    outcomes.delivered(),
                    outcomes.refused() + lost - before.lost,
                    outcomes.held(),
                );
            }
            catalog.save_identity(cx);
        }
    }
}

/// Counts a record of the partition `id`, unless it is in memory.
fn count_assigned(
    catalog: &mut Catalog<'_>,
    sender: &mut Sender<'_>,
    id: PartitionId,
    record: &StoredRecord<'_>,
) {
    let checkpoint = catalog
        .checkpoint_mut(id)
        .filter(|checkpoint| record.number >= checkpoint.progress().next());
    let Some((checkpoint, partition)) = checkpoint.zip(sender.partition_mut(id)) else { return };
    partition.announce();
    partition.set_pinned(partition.is_pinned() || matches!(record.target, Some(Target::Index(_))));
    if !checkpoint.count_record(record.number) {
        catalog.apply(sender, id, Event::RecordReturned);
    }
}
