//! Drops the oldest records of a full store.
//!
//! Usually, the *floor* of the longest backlog rises. Records before it are complete, except those that are or were reserved, since
//! the log may have them. If that makes no room, the oldest records of all topics go, and `oldest` rises instead.
//!
//! Either way, the value of one backlog completes the records and counts them. It must be saved before any other.

use crate::base::ids::{BacklogId, ValueKey};
use crate::context::Context;
use crate::outbox::backlog::Backlog;
use crate::outbox::catalog::{Catalog, Owner};
use crate::outbox::census::Census;
use crate::outbox::checkpoint::Event;
use crate::outbox::format1;
use crate::outbox::reader::Reader;
use crate::outbox::record::StoredRecord;
use crate::producer::record::PartitionId;
use crate::producer::sender::Sender;
use crate::status::report::RefusalCause;
use core::ops::ControlFlow::{self, Break, Continue};

/// A pass drops one of this number of parts of the waiting records. That bounds how often the store is compacted.
const PARTS: u64 = 16;

/// A pass through the store that drops records.
pub(crate) struct Eviction {
    reader: Reader,
    /// The backlog whose floor rises, or `None` if the oldest records of all backlogs go.
    victim: Option<BacklogId>,
    /// The number of records that are yet to be dropped.
    left: u64,
    /// The backlog to save, once a record is dropped.
    unsaved: Option<(BacklogId, ValueKey)>,
    /// `true` if a reservation was cancelled, so that the next pass can drop its records.
    has_cancelled: bool,
}

/// The fate of a record that a pass wants to drop.
enum Choice {
    Stays,
    Goes { may_be_written: bool },
}

impl Eviction {
    /// Begins a pass over the longest backlog or, if it `is_strict`, over all. Also returns the number from which the store has to
    /// be read. Returns `None` if nothing can be dropped now.
    pub(crate) fn begin(
        catalog: &Catalog<'_>,
        sender: &Sender<'_>,
        is_strict: bool,
    ) -> Option<(Self, u64)> {
        let (longest, backlog) =
            catalog.backlogs().iter().max_by_key(|(id, _)| catalog.pending(sender, *id))?;
        let waiting = catalog.all_pending(sender);
        // A response may make room, and its batch cannot be given up before.
        if waiting == 0
            || is_strict && sender.awaits_response()
            || format1::has_old_entries(catalog)
        {
            return None;
        }
        let start = catalog.totals().oldest.max(if is_strict { 0 } else { backlog.floor() });
        let pass = Self {
            reader: Reader::new(start),
            victim: (!is_strict).then_some(longest),
            left: if is_strict { waiting } else { catalog.pending(sender, longest) }
                .div_ceil(PARTS),
            unsaved: None,
            has_cancelled: false,
        };
        Some((pass, start))
    }

    /// Returns the backlog that has to be saved next, once a record is dropped.
    pub(crate) fn unsaved(&self) -> Option<(BacklogId, ValueKey)> {
        self.unsaved
    }

    /// Takes an entry, which is `None` if it is damaged. Breaks if enough are dropped.
    pub(crate) fn visit(
        &mut self,
        catalog: &mut Catalog<'_>,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        entry: Option<&StoredRecord<'_>>,
    ) -> ControlFlow<()> {
        let Some(visit) =
            self.reader.next(catalog, sender, entry, catalog.inventory().compacted_end())
        else {
            return Continue(());
        };
        if visit.is_uncounted
            || !visit.gap.is_empty() && !catalog.inventory_mut().accounts_for_gap()
        {
            return Break(());
        }
        // The census has not counted a damaged record as lost if it is in memory, so it has to be dropped like any other.
        if let Some((id, backlog, number)) =
            visit.gap.into_iter().find_map(|number| self.loaded(catalog, sender, number))
        {
            if let Choice::Goes { may_be_written } =
                self.drop_assigned(catalog, sender, cx, id, number)
            {
                self.count(catalog, sender, backlog, number, may_be_written);
            }
            return Break(());
        }
        let backlog = catalog
            .backlogs()
            .with_key(visit.record.owner)
            .filter(|id| self.victim.is_none_or(|victim| victim == *id));
        let Some((backlog, owner)) = backlog.zip(visit.owner) else { return Continue(()) };
        let choice = match owner {
            Owner::Backlog(..)
                if catalog.backlog_mut(backlog).is_some_and(Backlog::drop_unassigned) =>
            {
                Choice::Goes { may_be_written: false }
            }
            Owner::Backlog(..) => Choice::Stays,
            Owner::Partition(id) => {
                self.drop_assigned(catalog, sender, cx, id, visit.record.number)
            }
        };
        match choice {
            Choice::Goes { may_be_written } => {
                self.count(catalog, sender, backlog, visit.record.number, may_be_written)
            }
            // `oldest` cannot pass a record that stays.
            Choice::Stays if self.victim.is_none() => return Break(()),
            Choice::Stays => {}
        }
        if self.left == 0 { Break(()) } else { Continue(()) }
    }

    /// Returns the partition that has the record `number` in memory, and its backlog, if the pass must not skip that record.
    fn loaded(
        &self,
        catalog: &Catalog<'_>,
        sender: &Sender<'_>,
        number: u64,
    ) -> Option<(PartitionId, BacklogId, u64)> {
        catalog.checkpoints().iter().find_map(|(id, checkpoint)| {
            let (queue, buffer) = (sender.partitions().get(id)?.queue(), sender.buffer());
            let is_affected = self.victim.is_none_or(|victim| {
                victim == checkpoint.backlog() && number >= checkpoint.reservation().end()
            });
            (is_affected
                && queue.count_before(buffer, number + 1) > queue.count_before(buffer, number))
            .then_some((id, checkpoint.backlog(), number))
        })
    }

    /// Takes the record with this number from the partition `id`, unless it has to stay.
    fn drop_assigned(
        &mut self,
        catalog: &mut Catalog<'_>,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        id: PartitionId,
        number: u64,
    ) -> Choice {
        let Some(((partition, buffer), checkpoint)) =
            sender.queue_mut(id).zip(catalog.checkpoint_mut(id))
        else {
            return Choice::Stays;
        };
        let (done, reservation) = (checkpoint.progress().done(), *checkpoint.reservation());
        let was_reserved = number < reservation.end();
        if partition.waiting() == 0
            || number < done
            || was_reserved && (self.victim.is_some() || partition.is_in_flight())
        {
            return Choice::Stays;
        }
        if was_reserved && reservation.count() > 0 {
            // The store has to know the new epoch first. Otherwise, later records would get these sequence numbers.
            catalog.abandon_attempt(sender, cx, id);
            catalog.apply(sender, id, Event::Cancel);
            self.has_cancelled = true;
            return Choice::Stays;
        }
        let was_loaded = number < checkpoint.progress().next();
        if was_loaded {
            let next = if was_reserved { done } else { done.max(reservation.end()) };
            checkpoint.progress_mut().set_next(next);
            partition.unqueue_after(buffer, partition.queue().count_before(buffer, next));
        }
        partition.withdraw();
        if was_reserved {
            checkpoint.drop_cancelled();
        }
        if was_loaded {
            // The store may have lost one of the records that have left memory.
            catalog.inventory_mut().age_census();
        }
        // A record that may be in the log has counted as uncertain since it lost its sequence number.
        Choice::Goes { may_be_written: was_reserved && number < catalog.totals().uncertain_end }
    }

    /// Completes and counts the record with this number, which the backlog `id` has had.
    fn count(
        &mut self,
        catalog: &mut Catalog<'_>,
        sender: &mut Sender<'_>,
        id: BacklogId,
        number: u64,
        may_be_written: bool,
    ) {
        if self.unsaved.is_none() {
            catalog
                .inventory_mut()
                .begin_drops(self.victim, number.saturating_sub(sender.outcomes().first()));
        }
        let Some(backlog) = catalog.backlog_mut(id) else { return };
        (self.left, self.unsaved) = (self.left - 1, self.unsaved.or(Some(id).zip(backlog.key())));
        match self.victim {
            Some(_) => backlog.raise_floor(number + 1),
            None => catalog.inventory_mut().drop_before(number + 1),
        }
        catalog.inventory_mut().count_dropped();
        // Records of earlier runs have no tickets.
        if number >= sender.outcomes().first() {
            sender.outcomes_mut().note_refusal(number, RefusalCause::Dropped, may_be_written);
        }
    }

    /// Ends the pass. Returns `false` if another one like it would change nothing.
    pub(crate) fn end(
        &self,
        catalog: &mut Catalog<'_>,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
    ) -> bool {
        // Records that linger would be dropped before they are sent.
        sender.flush(cx);
        // After a pass that has dropped nothing, the next one must get past the gaps without another census.
        if self.unsaved.is_some() {
            catalog.inventory_mut().age_census();
        }
        self.unsaved.is_some() || self.has_cancelled || Census::is_needed(catalog)
    }
}
