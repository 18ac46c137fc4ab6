//! Decides what the store does next. It does no I/O.

use crate::base::fingerprint::Fingerprint;
use crate::base::ids::{TopicId, ValueKey};
use crate::base::random::longest_backoff;
use crate::base::wakers::Interest;
use crate::consumer::Consumer;
use crate::consumer::assignment::Assignment;
use crate::context::Context;
use crate::group::Member;
use crate::outbox::Outbox;
use crate::outbox::census::Census;
use crate::outbox::eviction::Eviction;
use crate::outbox::format1::Comparison;
use crate::outbox::load::Load;
use crate::outbox::load_policy::LoadShare;
use crate::outbox::record::StoredRecord;
use crate::outbox::snapshot::Part;
use crate::persist::budget::{Budget, Demand};
use crate::persist::entry;
use crate::persist::hints::Hints;
use crate::persist::operation::{Item, Pass, StoreOp};
use crate::producer::record::PartitionId;
use crate::producer::sender::Sender;
use crate::status::cause::{Cause, StoreFault};
use crate::status::problems::Scope;
use core::ops::ControlFlow;

/// The number of bytes that are pushed before they are synced, unless a quarter of the record buffer is more.
const MAX_UNSYNCED: usize = 32 << 10;

/// The number of completed records after which the store is trimmed.
const TRIM_AFTER: u64 = 64;

/// The number of complete records behind an incomplete one from which a store is compacted, although it is not full.
const COMPACT_AFTER: u64 = 4_096;

/// The journal at work: its own state, and the parts whose state it saves and restores.
pub(crate) struct Journal<'c, 'd> {
    pub(super) state: &'c mut JournalState,
    pub(super) cx: &'c mut Context<'d>,
    pub(super) outbox: &'c mut Outbox<'d>,
    pub(super) sender: &'c mut Sender<'d>,
    pub(super) consumer: &'c mut Consumer<'d>,
    pub(super) member: &'c mut Member<'d>,
}

/// The client's view of its store.
#[derive(Default)]
pub(crate) struct JournalState {
    /// The id of this device. It is empty if neither the program nor the store has one.
    pub(super) device: Fingerprint,
    pub(super) identity_key: Option<ValueKey>,
    pub(super) max_key: u16,
    /// No key up to this one is free.
    pub(super) used_keys: u16,
    /// The number of values that are consumer offsets.
    pub(super) offsets: u16,
    pub(super) max_entry: usize,
    pub(super) max_value: usize,
    pub(super) budget: Budget,
    pub(super) hints: Hints,
    /// The value that is being saved. It stays here if that fails, or if the future is dropped.
    pub(super) saving: Option<(Item, ValueKey)>,
    pub(super) has_unsynced_values: bool,
    /// The memory that the pushed records have taken, until they are synced.
    unsynced_size: usize,
    run: Option<Run>,
    /// `true` if the values of partitions have room for the fields that only save round trips.
    pub(super) has_spare_room: bool,
    /// `true` if new records come before further values, so that acknowledgements do not starve them.
    is_push_turn: bool,
    room: Room,
    /// The numbers of complete records at the last trim and at the last compaction.
    trimmed_at: Option<u64>,
    compacted_at: u64,
    /// The number of consecutive rounds that have failed.
    failures: u8,
    pub(super) drop_hooks: Option<&'static DropHooks>,
    pub(super) dropping: Dropping,
    /// `true` if the store's compaction looks at entries, once one has run.
    pub(super) compacts: Option<bool>,
}

/// Saves of one kind that follow each other.
#[derive(Clone, Copy)]
enum Run {
    Partitions { last: PartitionId, is_retired: bool },
    Offsets,
}

/// The entry points of the code that drops records from a full store.
#[derive(Debug)]
pub(crate) struct DropHooks {
    pub(super) next_op: fn(&mut Journal<'_, '_>) -> Option<StoreOp>,
    pub(super) visit:
        fn(&mut Journal<'_, '_>, &mut Eviction, Option<&StoredRecord<'_>>) -> ControlFlow<()>,
    pub(super) end: fn(&mut Journal<'_, '_>, &Eviction),
}

/// The records that are dropped next, if the store is full.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum Dropping {
    /// Those of the longest backlog that the log surely does not have.
    #[default]
    Longest,
    /// The oldest of all.
    Oldest,
    Nothing,
}

#[derive(Clone, Copy, Default, PartialEq)]
enum Room {
    #[default]
    Enough,
    Full,
    /// The store was full, and the next push shows whether it still is.
    Unknown,
}

impl JournalState {
    pub(crate) fn new(device: Fingerprint, drop_hooks: Option<&'static DropHooks>) -> Self {
        Self { device, drop_hooks, ..Self::default() }
    }

    pub(crate) fn is_full(&self) -> bool {
        self.room != Room::Enough
    }

    /// Returns `true` if the store has taken entries or values that a loss of power can take away.
    pub(crate) fn has_unsynced(&self) -> bool {
        self.has_unsynced_values || self.unsynced_size > 0
    }

    /// Notes that the keys of stored offsets are free, since the cluster was replaced.
    pub(crate) fn forget_cluster(&mut self) {
        (self.used_keys, self.offsets, self.budget.offset_bytes) = (0, 0, 0);
    }
}

impl<'c, 'd> Journal<'c, 'd> {
    pub(crate) fn new(
        state: &'c mut JournalState,
        cx: &'c mut Context<'d>,
        outbox: &'c mut Outbox<'d>,
        sender: &'c mut Sender<'d>,
        consumer: &'c mut Consumer<'d>,
        member: &'c mut Member<'d>,
    ) -> Self {
        Self { state, cx, outbox, sender, consumer, member }
    }

    /// Begins a round of operations, and returns the number of records so far. Later ones wait for the next round.
    pub(crate) fn begin_round(&mut self) -> u64 {
        // Others may have made room on the disk.
        self.recheck_room();
        self.state.run = None;
        // Another search for records to drop would find none, and its end would wake the driver for yet another round.
        if !self.sender.awaits_response() {
            self.state.dropping = Dropping::Longest;
        }
        self.outbox.inventory_mut().age_census();
        self.sender.outcomes().accepted()
    }

    /// Notes that the store may have more room than before.
    fn recheck_room(&mut self) {
        self.state.budget.invalidate();
        if self.state.room == Room::Full {
            self.state.room = Room::Unknown;
        }
    }

    /// Returns the next operation of the round that ends before the record `end`, if there is one.
    pub(crate) fn poll_op(&mut self, end: u64) -> Option<StoreOp> {
        let op = self.next_in_run().or_else(|| self.next_op());
        self.state.run = match op {
            Some(StoreOp::Save(Item::Producer(Part::Partition(last)), _)) => {
                Some(Run::Partitions { last, is_retired: self.outbox.is_retired(last) })
            }
            Some(StoreOp::Save(Item::Offset(_), Some(_))) => Some(Run::Offsets),
            _ => None,
        };
        match op {
            Some(StoreOp::Push(number)) if number >= end && self.state.unsynced_size == 0 => {
                self.state.is_push_turn = true;
                self.cx.wake(Interest::Store);
                return None;
            }
            Some(StoreOp::Push(_)) => self.state.is_push_turn = false,
            Some(_) => {}
            None => self.cx.wakers.end_store_work(),
        }
        op
    }

    /// Continues a run of saves. To look at all other work for each partition would take quadratic time.
    fn next_in_run(&self) -> Option<StoreOp> {
        let (item, key) = match (self.state.run?, self.state.saving) {
            (_, Some((item, key))) => (item, Some(key)),
            (Run::Partitions { last, is_retired }, None) => self
                .outbox
                .next_unsaved_after(last, is_retired)
                .map(|(part, key)| (Item::Producer(part), key))?,
            (Run::Offsets, None) => self
                .consumer
                .used_assignment()?
                .next_changed_offset()
                .map(|(id, key)| (Item::Offset(id), Some(key)))?,
        };
        Some(StoreOp::Save(item, key))
    }

    fn next_op(&mut self) -> Option<StoreOp> {
        loop {
            if self.state.unsynced_size > 0 {
                let limit = MAX_UNSYNCED.max(self.sender.buffer().capacity() / 4);
                let push = self.next_push().filter(|_| self.state.unsynced_size < limit);
                return push.or(Some(StoreOp::Sync));
            }
            let (demand, budget) = (self.demand(), &self.state.budget);
            if let Some((needed, wanted)) = budget.next_request(
                &demand,
                self.sender.partitions().allocated(),
                self.consumer.assignment().capacity(),
            ) {
                return Some(StoreOp::ReserveRoom { needed, wanted });
            }
            let new_backlogs = budget.new_backlogs(&demand);
            self.state.has_spare_room = budget.has_spare(&demand, 0);
            self.outbox.set_max_partitions(budget.max_partitions(&demand));
            if let Some(op) = self.next_write(&demand).or_else(|| self.next_read()) {
                return Some(op);
            }
            if !self.outbox.advance(self.sender, self.cx, new_backlogs) && !self.refuse_oversized()
            {
                if demand.new_offset.is_none() {
                    self.cx.resolve(Scope::StoredOffsets);
                } else {
                    self.cx.raise(Scope::StoredOffsets, Cause::Store(StoreFault::NoRoomForValues));
                }
                return self
                    .next_cleanup()
                    .or_else(|| self.next_push())
                    .or_else(|| self.next_overflow());
            }
        }
    }

    fn demand(&self) -> Demand {
        let offset = self
            .consumer
            .used_assignment()
            .and_then(Assignment::next_unstored_offset)
            .map(Item::Offset);
        Demand {
            partitions: self.sender.partitions().len(),
            member_id_len: Some(self.member.id(self.cx).len()).filter(|len| *len > 0),
            new_backlog: self
                .outbox
                .intake()
                .topic_without_backlog(self.outbox.catalog(), self.sender)
                .map(|topic| self.cx.topic_name(topic).len()),
            new_offset: offset.map(|item| self.name_len(item)),
        }
    }

    pub(crate) fn handle_reserved(&mut self, needed: usize, room: usize) {
        self.state.budget.handle_reserved(needed, room);
    }

    fn next_write(&mut self, demand: &Demand) -> Option<StoreOp> {
        if Census::is_needed(self.outbox.catalog()) {
            // Values and reports depend on its counts.
            return Some(self.begin_census());
        }
        if let Some((item, key)) = self.state.saving {
            return Some(StoreOp::Save(item, Some(key)));
        }
        if self.state.is_push_turn
            && !self.state.has_unsynced_values
            && let Some(push) = self.next_push()
        {
            return Some(push);
        }
        if let Some(removal) = self.next_hint_removal(demand) {
            return Some(removal);
        }
        // A clone must forget the member id before the store becomes its own.
        if self.member.has_unsaved_id() {
            return Some(StoreOp::SaveMember);
        }
        if let Some((part, key)) = self.outbox.next_unsaved(self.sender) {
            let key = if matches!(part, Part::Identity) { self.state.identity_key } else { key };
            return Some(StoreOp::Save(Item::Producer(part), key));
        }
        if let Some((id, key)) =
            self.consumer.used_assignment().and_then(Assignment::next_changed_offset)
        {
            return Some(StoreOp::Save(Item::Offset(id), Some(key)));
        }
        if self.consumer.used_assignment().is_some_and(Assignment::has_unchosen_offsets) {
            return Some(StoreOp::EvictOffset);
        }
        self.next_new_offset(demand)
            .or_else(|| self.next_hint_save(demand))
            .or(self.state.has_unsynced_values.then_some(StoreOp::Sync))
    }

    /// Saves an offset that has no key yet, or makes room for it.
    fn next_new_offset(&self, demand: &Demand) -> Option<StoreOp> {
        let id = self.consumer.used_assignment()?.next_unstored_offset()?;
        let (stored, budget) = (usize::from(self.state.offsets), &self.state.budget);
        if self.is_full_of_offsets(demand) {
            if let Some(topic) = self.consumer.assignment().next_unrestored() {
                return Some(StoreOp::LoadOffsets(topic));
            } else if stored > self.consumer.assignment().stored_offsets() {
                return Some(StoreOp::EvictOffset);
            }
        }
        budget.admits_offset(demand).then_some(StoreOp::Save(Item::Offset(id), None))
    }

    /// Returns `true` if a new offset has to replace one of a topic that is not subscribed.
    fn is_full_of_offsets(&self, demand: &Demand) -> bool {
        let (stored, budget) = (self.state.offsets, &self.state.budget);
        stored > self.state.max_key / 2
            || budget.is_exceeded(demand)
            // Offsets for which the consumer has no slots must not crowd the producer out.
            || usize::from(stored) >= self.consumer.assignment().capacity() && !budget.has_spare(demand, 0)
    }

    /// Returns `true` if offsets of other topics may have replaced those of a topic. No value records that, but the store is then
    /// still full.
    pub(crate) fn may_have_evicted(&self, topic: TopicId) -> bool {
        let new_offset = Some(self.cx.topic_name(topic).len());
        self.state.offsets > 0 && self.is_full_of_offsets(&Demand { new_offset, ..self.demand() })
    }

    pub(super) fn next_read(&mut self) -> Option<StoreOp> {
        if let Some((id, key)) = self.outbox.catalog_mut().poll_unnamed(self.sender, self.cx) {
            return Some(StoreOp::LoadName(id, key));
        }
        if let Some(topic) = self.consumer.used_assignment().and_then(Assignment::next_unrestored) {
            return Some(StoreOp::LoadOffsets(topic));
        }
        if let Some(op) = self.next_recall() {
            return Some(op);
        }
        if let Some(comparison) = Comparison::next(self.outbox.catalog()) {
            return Some(StoreOp::Read(Pass::Comparison(comparison), 0));
        }
        let share = match self.consumer.used().and_then(Consumer::wanted_memory) {
            _ if self.state.is_full() && !self.is_dropping() => LoadShare::Largest,
            _ if self.is_held_back() => LoadShare::Largest,
            Some(_) => LoadShare::Smallest,
            None => LoadShare::Normal,
        };
        let (load, start) = Load::poll(self.outbox, self.sender, self.cx, share)?;
        Some(StoreOp::Read(Pass::Load(load), start))
    }

    /// Returns `true` if the next record has found no room in this round, or may not use it.
    pub(super) fn has_no_room(&self) -> bool {
        self.state.room == Room::Full || self.is_held_back()
    }

    /// Returns `true` if the next record has to stay out of the store's reserve.
    fn is_held_back(&self) -> bool {
        self.outbox.intake().is_held_back(self.outbox.catalog(), self.sender, self.cx)
    }

    fn next_cleanup(&self) -> Option<StoreOp> {
        let totals = self.outbox.totals();
        let is_full = self.has_no_room();
        let completed = totals.completed();
        let oldest = self.outbox.first_needed();
        if is_full && self.state.trimmed_at != Some(completed)
            || completed >= self.state.trimmed_at.unwrap_or(0) + TRIM_AFTER
        {
            return Some(StoreOp::Trim(oldest));
        }
        let (pending, garbage) = (
            totals.stored.saturating_sub(completed),
            completed.saturating_sub(self.state.compacted_at.max(oldest)),
        );
        let is_pinned = is_full && (self.is_dropping() || !self.outbox.is_delivering(self.sender));
        (garbage >= if is_pinned { 1 } else { pending.max(COMPACT_AFTER) })
            .then_some(StoreOp::Compact)
    }

    fn next_push(&self) -> Option<StoreOp> {
        let (number, fits) = self.unpushed()?;
        let is_deferred = self.outbox.intake().is_deferred(number - self.sender.outcomes().first());
        let may_push = self.state.room != Room::Full && !is_deferred;
        (fits && may_push && !self.is_held_back()).then_some(StoreOp::Push(number))
    }

    pub(crate) fn handle_pushed(&mut self) {
        (self.state.room, self.state.dropping) = (Room::Enough, Dropping::Longest);
        let (intake, catalog) = self.outbox.intake_mut();
        self.state.unsynced_size += intake.handle_pushed(catalog, self.sender, self.cx);
    }

    pub(crate) fn set_nearly_full(&mut self, is_nearly_full: bool) {
        self.outbox.intake_mut().0.set_nearly_full(is_nearly_full);
    }

    pub(crate) fn handle_full(&mut self) {
        let (intake, catalog) = self.outbox.intake_mut();
        intake.handle_full(catalog, self.sender);
        if core::mem::replace(&mut self.state.room, Room::Full) == Room::Enough {
            self.cx.wake(Interest::Status);
        }
    }

    pub(crate) fn handle_synced(&mut self) {
        self.state.is_push_turn = core::mem::take(&mut self.state.has_unsynced_values);
        self.state.unsynced_size = 0;
        self.state.budget.invalidate();
        if let Some(assignment) = self.consumer.used_assignment_mut() {
            assignment.end_store_commits();
        }
        self.outbox.handle_synced(self.sender, self.cx);
    }

    pub(crate) fn begin_census(&mut self) -> StoreOp {
        let census = Census::begin(self.outbox.catalog_mut(), self.sender);
        StoreOp::Read(Pass::Census(census), self.outbox.first_needed())
    }

    /// Takes the next entry of a pass. Breaks if no more are needed.
    pub(crate) fn visit(&mut self, pass: &mut Pass, entry: &[u8]) -> ControlFlow<()> {
        let record = entry::decode(entry);
        match pass {
            Pass::Census(census) => {
                census.visit(self.outbox.catalog_mut(), self.sender, record.as_ref());
                ControlFlow::Continue(())
            }
            Pass::Load(load) => load.visit(self.outbox, self.sender, self.cx, record.as_ref()),
            Pass::Comparison(comparison) => comparison.visit(record.as_ref()),
            Pass::Eviction(eviction) => {
                self.state.drop_hooks.map_or(ControlFlow::Break(()), |hooks| {
                    (hooks.visit)(self, eviction, record.as_ref())
                })
            }
        }
    }

    pub(crate) fn end_pass(&mut self, pass: &mut Pass) {
        match pass {
            Pass::Census(census) => census.end(self.outbox.catalog_mut(), self.sender, self.cx),
            Pass::Load(load) => load.end(self.outbox.catalog_mut()),
            Pass::Comparison(comparison) => {
                comparison.end(self.outbox.catalog_mut(), self.sender, self.cx)
            }
            Pass::Eviction(eviction) => {
                _ = self.state.drop_hooks.map(|hooks| (hooks.end)(self, eviction))
            }
        }
        self.cx.wake(Interest::Network);
    }

    /// Returns `true` if [`StoreOp::Trim`] has to stop at an entry.
    pub(crate) fn ends_trim(&self, entry: &[u8]) -> bool {
        entry::decode(entry).is_some_and(|record| match record.target {
            Some(_) => record.number >= self.outbox.totals().oldest,
            None => self.outbox.is_needed(self.sender, &record),
        })
    }

    pub(crate) fn handle_trimmed(&mut self) {
        self.state.trimmed_at = Some(self.outbox.totals().completed());
        self.recheck_room();
    }

    /// Returns `true` if [`StoreOp::Compact`] has to keep an entry.
    pub(crate) fn survives_compaction(&mut self, entry: &[u8]) -> bool {
        self.state.compacts = Some(true);
        self.outbox.inventory_mut().handle_compaction();
        entry::decode(entry).is_some_and(|record| self.outbox.is_needed(self.sender, &record))
    }

    pub(crate) fn handle_compacted(&mut self) {
        self.state.compacts.get_or_insert(false);
        self.state.compacted_at = self.outbox.totals().completed();
        self.recheck_room();
    }

    /// Returns `true` if records or values wait for room in the store.
    pub(crate) fn lacks_room(&self) -> bool {
        self.state.is_full()
            || [Scope::Intake, Scope::StoredOffsets]
                .iter()
                .any(|scope| self.cx.problems.contains(*scope))
    }

    /// Returns the milliseconds until the next round, if the last one has failed.
    pub(crate) fn backoff(&self) -> Option<u32> {
        (self.state.failures > 0).then(|| longest_backoff(self.state.failures))
    }

    /// Notes whether the store works.
    pub(crate) fn end_round(&mut self, result: Result<(), Cause>) {
        self.state.failures =
            if result.is_ok() { 0 } else { self.state.failures.saturating_add(1) };
        self.release_connections(result.is_err());
        match result {
            Ok(()) => self.cx.resolve(Scope::Store),
            Err(cause) => {
                self.cx.wakers.end_store_work();
                self.cx.raise(Scope::Store, cause);
                self.cx.wake(Interest::Network);
            }
        }
    }
}
