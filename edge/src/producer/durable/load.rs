//! Reads stored records back to send them.
//!
//! The records of a partition that cannot send stay in the store, and a later pass picks them up.

use crate::base::bytes::copy;
use crate::base::ids::BacklogId;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::checkpoint::{Doubt, Event};
use crate::producer::durable::census::Numbering;
use crate::producer::durable::whereabouts::Owner;
use crate::producer::entry::{Entry, State};
use crate::producer::partition::Partition;
use crate::producer::record::{PartitionId, Target};

use crate::producer::spool::{CensusState, StoredRecord};
use core::ops::ControlFlow;

/// The other demands on the buffer, as the eighths of it that loaded records may use.
#[derive(Clone, Copy)]
pub(crate) enum Pressure {
    /// The consumer waits for its share of the memory.
    ConsumerWaiting = 1,
    /// New records need room on their way to the store.
    Normal = 2,
    /// New records wait until stored ones are delivered.
    StoreFull = 6,
}

/// The progress of one pass through the store.
pub(crate) struct Load {
    numbering: Numbering,
    /// Gaps before this record are taken for compaction, unless the store reports damage.
    compacted_end: u64,
    pressure: Pressure,
    /// The number of bytes that may still be loaded, whatever the pressure is, if the pass is only for short backlogs.
    allowance: Option<usize>,
    /// `true` if the pass ends with the reserved records, since new records must find room in memory.
    is_for_reserved: bool,
    /// The number of backlogs and partitions that still take records.
    takers: u32,
    /// Each of them has got all of its records before this one.
    reached: u64,
    is_cut_short: bool,
}

impl Partition {
    /// Returns `true` if the store has records of the partition that are not in memory.
    fn has_spilled(&self) -> bool {
        self.spilled() > 0
    }

    pub(super) fn spilled(&self) -> u64 {
        self.appended.saturating_sub(self.next_to_queue())
    }

    /// Returns the memory that the loaded records take.
    pub(crate) fn loaded_size(&self) -> usize {
        self.queue.size() as usize + self.queue.len() as usize * (Entry::SIZE + size_of::<u64>())
    }

    /// Returns `true` if records may be loaded. Of those that a broker keeps refusing, only one is, to find out when it
    /// accepts them.
    fn accepts_load(&self) -> bool {
        let can_send =
            (self.leader.is_some() || self.is_new) && self.checkpoint.doubt() != Doubt::Migrated;
        self.skips_next() || can_send && (!self.keeps_failing() || self.queue.is_empty())
    }

    /// Returns `true` if the log surely has the next record to load. It is not known which sequence numbers missing ones had.
    pub(super) fn skips_next(&self) -> bool {
        self.checkpoint.left_to_skip() > self.checkpoint.reservation().missing()
            && self.queue.is_empty()
            && self.has_spilled()
    }

    /// Returns `true` if the next record to load already has a sequence number.
    fn loads_reserved(&self) -> bool {
        self.checkpoint.reservation().count() > self.queue.len() && self.wants_load()
    }

    fn takes_next(&self, is_for_reserved: bool) -> bool {
        if is_for_reserved { self.loads_reserved() } else { self.wants_load() }
    }

    pub(super) fn wants_load(&self) -> bool {
        self.has_spilled()
            && self.accepts_load()
            && (!self.checkpoint.progress().waits_at_floor() || self.queue.is_empty())
    }
}

impl Producer<'_> {
    /// Returns `true` if the store has records to send, and there is room for them.
    pub(crate) fn poll_load(&mut self, cx: &mut Context<'_>, pressure: Pressure) -> bool {
        let pressure = self.adjust(pressure);
        if !self.has_room(pressure) {
            self.spill_stalled();
        }
        let is_wanted = self.partitions.values().any(Partition::wants_load)
            || !self.awaits_metadata(cx) && self.backlogs.ids().any(|id| self.can_assign(cx, id));
        if is_wanted && !self.has_room(pressure) {
            // Batches cannot grow any more.
            self.flush(cx);
            return self.express_allowance(cx).is_some();
        }
        is_wanted
    }

    /// Returns `true` if a backlog is about to get its metadata. Waiting for it saves a pass through the store.
    pub(super) fn awaits_metadata(&self, cx: &Context<'_>) -> bool {
        self.backlogs.values().any(|known| {
            known.unassigned() > 0
                && known.candidate().is_none()
                && cx.topics.expects_refresh(known.topic())
        })
    }

    fn adjust(&self, pressure: Pressure) -> Pressure {
        // A broker recognizes a batch only if it is sent again whole.
        let needs_more =
            self.spool.lacks_backlog || self.partitions.values().any(Partition::loads_reserved);
        if needs_more { Pressure::StoreFull } else { pressure }
    }

    /// Returns `true` if the next pass loads further reserved records of a partition.
    pub(super) fn can_load_reserved(&self, partition: &Partition) -> bool {
        partition.loads_reserved() && self.has_room(Pressure::StoreFull)
    }

    /// Returns the memory that the loaded records of all partitions take.
    pub(crate) fn loaded_size(&self) -> usize {
        self.buffer.used() - self.spool.unpushed_size as usize
    }

    fn has_room(&self, pressure: Pressure) -> bool {
        // New records do not count, since a program that always has some would otherwise stop all deliveries.

        !self.spool.lacks_room
            && self.loaded_size() <= self.buffer.capacity() / 8 * pressure as usize
            && !self.buffer.is_above(Pressure::StoreFull as usize, 0)
    }

    /// Removes the records from memory that cannot be sent at the moment.
    fn spill_stalled(&mut self) {
        for partition in self.partitions.values_mut() {
            // A partition that has a leader keeps one record, which would otherwise be loaded again at once.
            let probes = u32::from(partition.leader.is_some());
            if !partition.accepts_load()
                && partition.queue.len() > probes
                && partition.flights.is_empty()
            {
                while partition.queue.pop(&mut self.buffer).is_some() {}
                partition.rewind();
                let done = partition.checkpoint.progress().done();
                partition.checkpoint.progress_mut().set_next(done);
                self.spool.lacks_room = false;
            }
        }
    }

    /// Returns `true` if records are on their way to a broker that takes them.
    pub(crate) fn is_draining_store(&self) -> bool {
        self.partitions
            .values()
            .any(|known| !known.queue.is_empty() && known.accepts_load() && known.failures == 0)
    }

    /// Returns `true` if stored records follow as soon as those in flight have made room, whichever broker they are for.
    pub(crate) fn is_reloading(&self) -> bool {
        self.is_durable()
            && !self.has_room(Pressure::Normal)
            && self.backlogs.values().any(|known| known.unassigned() > 0)
            && self
                .partitions
                .values()
                .any(|known| !known.flights.is_empty() && known.failures == 0)
    }

    /// Begins a pass. Also returns the number from which the store has to be read.
    pub(crate) fn begin_load(&mut self, cx: &Context<'_>, pressure: Pressure) -> (Load, u64) {
        let (mut start, mut takers, mut has_format_1) = (self.spool.totals.stored, 0, false);
        let allowance = self.express_allowance(cx);
        let loads_reserved = self.partitions.values().any(Partition::loads_reserved);
        let is_for_reserved = loads_reserved && self.settings.drops_oldest && allowance.is_none();
        for id in self.backlogs.ids() {
            let can_assign = if allowance.is_some() {
                self.can_assign_early(cx, id)
            } else {
                self.can_assign(cx, id)
            };
            let Some(backlog) = self.backlogs.get_mut(id) else { continue };
            backlog.set_loading(can_assign && !is_for_reserved);
            if backlog.is_loading() {
                (start, takers) = (start.min(backlog.cursor()), takers + 1);
            }
        }
        for id in self.partitions.ids() {
            let takes_part = self
                .partitions
                .get(id)
                .is_some_and(|known| allowance.is_none() || self.is_short(known));
            let Some(partition) = self.partitions.get_mut(id) else { continue };
            let is_loading = takes_part && partition.takes_next(is_for_reserved);
            partition.checkpoint.progress_mut().set_loading(is_loading);
            if partition.checkpoint.progress().is_loading() {
                (start, takers) = (start.min(partition.checkpoint.progress().next()), takers + 1);
                has_format_1 |= partition.checkpoint.is_format_1();
            }
        }
        let start = start.max(self.spool.totals.oldest);
        let pass = Load {
            numbering: Numbering::new(start),
            // A gap among reserved records would shift their sequence numbers.
            compacted_end: if loads_reserved { 0 } else { self.spool.compacted_end },
            pressure: self.adjust(pressure),
            allowance,
            is_for_reserved,
            takers,
            reached: start,
            is_cut_short: false,
        };
        (pass, if has_format_1 { 0 } else { start })
    }

    /// Takes an entry, which is `None` if it is damaged. Breaks if no more are wanted.
    pub(crate) fn load(
        &mut self,
        cx: &mut Context<'_>,
        pass: &mut Load,
        entry: Option<&StoredRecord<'_>>,
    ) -> ControlFlow<()> {
        let Some((record, gap)) = pass.numbering.next(entry, pass.compacted_end) else {
            return ControlFlow::Continue(());
        };
        if record.target.is_some() && record.number >= self.spool.totals.stored {
            return ControlFlow::Break(());
        }
        let passed = self.pass_gap(!gap.is_empty()).and_then(|()| match self.owner(record) {
            Some(Owner::Backlog(id, index)) => self.assign_stored(cx, pass, record, id, index),
            Some(Owner::Partition(id)) => self.load_spilled(cx, pass, record, id),
            None => Some(()),
        });
        if passed.is_some() {
            pass.reached = pass.numbering.expected;
        }
        pass.is_cut_short = passed.is_none() || pass.takers == 0;
        if pass.is_cut_short { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }

    /// Returns `None` if there is a gap that a census has to account for first.
    pub(super) fn pass_gap(&mut self, is_gap: bool) -> Option<()> {
        if is_gap && self.spool.census != CensusState::Fresh {
            self.spool.census = CensusState::Needed;
            return None;
        }
        Some(())
    }

    /// Gives the record at the cursor of a backlog to its partition. Returns `None` to end the pass.
    fn assign_stored(
        &mut self,
        cx: &mut Context<'_>,
        pass: &mut Load,
        record: &StoredRecord<'_>,
        backlog: BacklogId,
        index: i32,
    ) -> Option<()> {
        if !self.backlogs.get(backlog)?.is_loading() {
            return Some(());
        }
        if !self.poll_routable(cx, record, backlog, index) {
            self.backlogs.get_mut(backlog)?.set_loading(false);
            pass.takers -= 1;
            return Some(());
        }
        let id = self
            .routed_partition(backlog, index)
            .or_else(|| self.add_routed_partition(backlog, index, record.number, cx));
        let Some(id) = id else {
            let backlog = self.backlogs.get_mut(backlog)?;
            backlog.await_slot(record.number);
            backlog.set_loading(false);
            pass.takers -= 1;
            return Some(());
        };
        let partition = self.partitions.get_mut(id)?;
        if partition.checkpoint.progress().is_loading() {
            // The pass should have met all of its earlier records.
            self.spool.census = CensusState::Needed;
            return None;
        }
        if !partition.has_records() {
            partition.is_pinned = false;
            partition.checkpoint.continue_at(record.number);
        }
        if partition.leader.is_none() {
            cx.topics.invalidate(partition.topic);
        }
        partition.is_pinned |= matches!(record.target, Some(Target::Index(_)));
        if !partition.has_spilled() {
            partition.checkpoint.progress_mut().set_next(record.number);
            if partition.accepts_load() && self.passes_floor(id, record.number) {
                self.enqueue_stored(cx, pass, record, id)?;
            }
        }
        self.partitions.get_mut(id)?.appended += 1;

        let backlog = self.backlogs.get_mut(backlog)?;
        backlog.assign(record.number);
        backlog.set_loading(backlog.unassigned() > 0 && backlog.candidate().is_some());
        pass.takers -= u32::from(!backlog.is_loading());
        Some(())
    }

    /// Loads a record that already has its partition. Returns `None` to end the pass.
    fn load_spilled(
        &mut self,
        cx: &mut Context<'_>,
        pass: &mut Load,
        record: &StoredRecord<'_>,
        id: PartitionId,
    ) -> Option<()> {
        let checkpoint = &self.partitions.get(id)?.checkpoint;
        if !checkpoint.progress().is_loading() || record.number < checkpoint.progress().next() {
            return Some(());
        }
        self.pass_gap(checkpoint.is_format_1() && record.number > checkpoint.progress().next())?;
        let partition = self.partitions.get_mut(id)?;
        if partition.skips_next() {
            partition.checkpoint.progress_mut().set_next(record.number + 1);
            partition.apply(Event::Skipped(record.number));
            partition.advance(true);
            #[cfg(feature = "std")]
            if let Some(index) = record.number.checked_sub(self.outcomes.first()) {
                self.receipts.add(index, partition.index(), -1);
            }
        } else if self.passes_floor(id, record.number) {
            self.enqueue_stored(cx, pass, record, id)?;
        }
        let partition = self.partitions.get_mut(id)?;
        let is_loading = partition.takes_next(pass.is_for_reserved);
        partition.checkpoint.progress_mut().set_loading(is_loading);
        pass.takers -= u32::from(!partition.checkpoint.progress().is_loading());
        Some(())
    }

    /// Copies a record to the queue of its partition. Returns `None` if there is no room.
    fn enqueue_stored(
        &mut self,
        cx: &mut Context<'_>,
        pass: &mut Load,
        record: &StoredRecord<'_>,
        id: PartitionId,
    ) -> Option<()> {
        if !pass.allowance.map_or(self.has_room(pass.pressure), |left| left > 0) {
            return None;
        }
        let entry = Entry {
            is_numbered: true,
            has_timestamp: record.has_timestamp,
            ..Entry::new(State::Queued { partition: id, next: None }, record.bytes.len())
        };
        pass.allowance = pass.allowance.map(|left| left.saturating_sub(entry.size() as usize));
        #[cfg(feature = "std")]
        let position = self.insert_queued(id, entry).or_else(|| self.allocate(entry));
        #[cfg(not(feature = "std"))]
        let position = self.allocate(entry);
        self.spool.lacks_room = position.is_none();
        let (bytes, number) = self.buffer.room(position?).split_last_chunk_mut()?;
        copy(record.bytes, bytes);
        *number = record.number.to_ne_bytes();
        self.enqueue(cx, position?, entry, id);
        self.partitions.get_mut(id)?.checkpoint.progress_mut().set_next(record.number + 1);
        Some(())
    }

    pub(crate) fn end_load(&mut self, pass: &Load) {
        if !pass.is_cut_short && pass.takers > 0 {
            // The store has fewer records than were counted.
            self.spool.census = CensusState::Needed;
            return;
        }
        self.age_census();
        // The next pass need not read the records of others again.
        for backlog in self.backlogs.values_mut().filter(|known| known.is_loading()) {
            backlog.advance_to(pass.reached);
        }
        for checkpoint in self.partitions.values_mut().map(|known| &mut known.checkpoint) {
            if checkpoint.progress().is_loading() && !checkpoint.is_format_1() {
                let next = checkpoint.progress().next().max(pass.reached);
                checkpoint.progress_mut().set_next(next);
            }
        }
    }
}
