//! Drops the oldest records of a full store.
//!
//! Usually, the *floor* of the longest backlog rises. Records before it are complete, except those that are or were reserved, since
//! the log may have them. If that makes no room, the oldest records of all topics go, and `oldest` rises instead.
//!
//! Either way, the value of one backlog completes the records and counts them. It must be saved before any other.

use crate::base::ids::{BacklogId, ValueKey};
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::checkpoint::Event;
use crate::producer::durable::census::Numbering;
use crate::producer::durable::whereabouts::Owner;
use crate::producer::record::PartitionId;
use crate::producer::spool::StoredRecord;
use crate::status::report::RefusalCause;
use core::ops::ControlFlow::{self, Break, Continue};

/// A pass drops one of this number of parts of the waiting records. That bounds how often the store is compacted.
const PARTS: u64 = 16;

/// The progress of a pass through the store that drops records.
pub(crate) struct Eviction {
    numbering: Numbering,
    /// The backlog whose floor rises, or `None` if the oldest records of all backlogs go.
    victim: Option<BacklogId>,
    /// The number of records that are yet to be dropped.
    left: u64,
    /// The backlog to save, once a record is dropped.
    unsaved: Option<(BacklogId, ValueKey)>,
    /// `true` if a reservation was cancelled, so that the next pass can drop its records.
    has_cancelled: bool,
}

impl Eviction {
    pub(crate) fn unsaved(&self) -> Option<(BacklogId, ValueKey)> {
        self.unsaved
    }
}

impl Producer<'_> {
    /// Begins a pass over the longest backlog or, if it `is_strict`, over all. Also returns the number from which the store has to
    /// be read. Returns `None` if nothing can be dropped now.
    pub(crate) fn begin_eviction(&self, is_strict: bool) -> Option<(Eviction, u64)> {
        let (longest, backlog) = self.backlogs.iter().max_by_key(|(id, _)| self.pending(*id))?;
        let waiting: u64 = self.backlogs.ids().map(|id| self.pending(id)).sum();
        // A response may make room, and its batch cannot be given up before.
        if waiting == 0 || is_strict && self.awaits_response() || self.has_format_1() {
            return None;
        }
        let start = self.spool.totals.oldest.max(if is_strict { 0 } else { backlog.floor() });
        let pass = Eviction {
            numbering: Numbering::new(start),
            victim: (!is_strict).then_some(longest),
            left: if is_strict { waiting } else { self.pending(longest) }.div_ceil(PARTS),
            unsaved: None,
            has_cancelled: false,
        };
        Some((pass, start))
    }

    pub(crate) fn awaits_response(&self) -> bool {
        self.partitions.values().any(|known| !known.flights.is_empty())
    }

    /// Takes an entry, which is `None` if it is damaged. Breaks if enough are dropped.
    pub(crate) fn evict(
        &mut self,
        cx: &mut Context<'_>,
        pass: &mut Eviction,
        entry: Option<&StoredRecord<'_>>,
    ) -> ControlFlow<()> {
        let Some((record, gap)) = pass.numbering.next(entry, self.spool.compacted_end) else {
            return Continue(());
        };
        if record.target.is_none() {
            return Continue(());
        } else if record.number >= self.spool.totals.stored
            || self.pass_gap(!gap.is_empty()).is_none()
        {
            return Break(());
        }
        let backlog = self.backlogs.position(|known| known.key() == Some(record.owner));
        let Some(id) = backlog.filter(|id| pass.victim.is_none_or(|victim| victim == *id)) else {
            return Continue(());
        };
        let result = match self.owner(record) {
            Some(Owner::Backlog(..)) => self.drop_unassigned(pass, id, record.number),
            Some(Owner::Partition(partition)) => {
                self.drop_assigned(cx, pass, partition, record.number)
            }
            None => Some(()),
        };
        // `oldest` cannot pass a record that stays.
        let is_blocked = result.is_none() && pass.victim.is_none();
        if is_blocked || pass.left == 0 { Break(()) } else { Continue(()) }
    }

    fn drop_unassigned(&mut self, pass: &mut Eviction, id: BacklogId, number: u64) -> Option<()> {
        let backlog = self.backlogs.get_mut(id)?;
        backlog.drop_unassigned().then_some(())?;
        self.count_dropped(pass, id, number, false)
    }

    /// Returns `None` if the record has to stay.
    fn drop_assigned(
        &mut self,
        cx: &mut Context<'_>,
        pass: &mut Eviction,
        id: PartitionId,
        number: u64,
    ) -> Option<()> {
        let partition =
            self.partitions.get_mut(id).filter(|known| known.appended > known.completed)?;
        let checkpoint = &mut partition.checkpoint;
        let was_reserved = number < checkpoint.reservation().end();
        if number < checkpoint.progress().done()
            || was_reserved && (pass.victim.is_some() || !partition.flights.is_empty())
        {
            return None;
        }
        if was_reserved && checkpoint.reservation().count() > 0 {
            // The store has to know the new epoch first. Otherwise, later records would get these sequence numbers.
            if partition.has_attempt() {
                self.distrust(cx, id, 0);
            }
            self.bump_epoch(cx, id);
            self.partitions.get_mut(id)?.apply(Event::Cancel);
            pass.has_cancelled = true;
            return None;
        }
        if number < checkpoint.progress().next() {
            let next = if was_reserved {
                checkpoint.progress().done()
            } else {
                checkpoint.progress().done().max(checkpoint.reservation().end())
            };
            checkpoint.progress_mut().set_next(next);
            let kept = partition.queue.count_before(&self.buffer, checkpoint.progress().next());
            partition.queue.truncate(&mut self.buffer, kept);
            self.spool.lacks_room = false;
        }
        partition.appended -= 1;
        if was_reserved {
            checkpoint.drop_cancelled();
        }
        let backlog = checkpoint.backlog();
        self.count_dropped(pass, backlog, number, was_reserved)
    }

    fn count_dropped(
        &mut self,
        pass: &mut Eviction,
        id: BacklogId,
        number: u64,
        may_be_written: bool,
    ) -> Option<()> {
        let (backlog, totals) = (self.backlogs.get_mut(id)?, &mut self.spool.totals);
        match pass.victim {
            Some(_) => backlog.raise_floor(number + 1),
            None => totals.oldest = number + 1,
        }
        (totals.refused, totals.dropped) = (totals.refused + 1, totals.dropped + 1);
        (pass.left, pass.unsaved) = (pass.left - 1, pass.unsaved.or(Some(id).zip(backlog.key())));
        // Records of earlier runs have no tickets.
        if number >= self.outcomes.first() {
            self.outcomes.note_refusal(number, RefusalCause::Dropped, may_be_written);
        }
        Some(())
    }

    /// Ends a pass. Returns `false` if another one like it would change nothing.
    pub(crate) fn end_eviction(&mut self, cx: &mut Context<'_>, pass: &Eviction) -> bool {
        // Records that linger would be dropped before they are sent.
        self.flush(cx);
        self.age_census();
        pass.unsaved.is_some() || pass.has_cancelled || self.needs_census()
    }

    /// Returns `true` if a stored record may join the queue of its partition.
    ///
    /// A reservation covers all numbers from `done` on, so it must not reach across dropped records. Those after them wait until
    /// the older ones are complete.
    pub(super) fn passes_floor(&mut self, id: PartitionId, number: u64) -> bool {
        let Some(partition) = self.partitions.get_mut(id) else { return false };
        let checkpoint = &mut partition.checkpoint;
        let floor = self.backlogs.get(checkpoint.backlog()).map_or(0, |known| known.floor());
        checkpoint.progress_mut().set_waits_at_floor(false);
        if (checkpoint.progress().done().max(checkpoint.reservation().end()) + 1..=number)
            .contains(&floor)
            && !checkpoint.is_format_1()
        {
            match partition.queue.first().and_then(|first| self.buffer.number(first)) {
                Some(first) => checkpoint.progress_mut().set_waits_at_floor(first < floor),
                None => checkpoint.skip_dropped(floor),
            }
        }
        !checkpoint.progress().waits_at_floor()
    }
}
