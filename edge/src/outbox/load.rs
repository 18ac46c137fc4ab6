//! Reads stored records back, gives them their partitions, and queues them in the sender.
//!
//! The records of a partition that cannot send stay in the store, and a later pass picks them up.

use crate::base::ids::BacklogId;
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::outbox::Outbox;
use crate::outbox::catalog::{Catalog, Owner};
use crate::outbox::checkpoint::Event;
use crate::outbox::format1;
use crate::outbox::load_policy::{LoadPolicy, LoadShare};
use crate::outbox::reader::Reader;
use crate::outbox::record::StoredRecord;
use crate::outbox::stored_partition::StoredPartition;
use crate::producer::record::{PartitionId, Target};
use crate::producer::sender::Sender;
use core::ops::ControlFlow::{self, Break, Continue};

/// A pass through the store that loads records.
pub(crate) struct Load {
    reader: Reader,
    /// Gaps before this record are taken for compaction, unless the store reports damage.
    compacted_end: u64,
    share: LoadShare,
    /// In an express pass, the number of bytes that may still be loaded, whatever the share is.
    allowance: Option<usize>,
    /// `true` if the pass ends with the reserved records, since new records must find room in memory.
    is_for_reserved: bool,
    /// The number of backlogs and partitions that still take records.
    takers: u32,
    /// Each of them has got all of its records before this one.
    reached: u64,
    is_cut_short: bool,
}

impl Load {
    /// Begins a pass if the store has records to send, and there is room for them. Also returns the number from which the store
    /// has to be read.
    pub(crate) fn poll(
        outbox: &mut Outbox<'_>,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        share: LoadShare,
    ) -> Option<(Self, u64)> {
        let adjusted = LoadPolicy::new(outbox, sender).adjust(share);
        if !LoadPolicy::new(outbox, sender).has_room(adjusted) {
            unload_stalled(&mut outbox.catalog, sender, cx);
        }
        let policy = LoadPolicy::new(outbox, sender);
        if !policy.is_wanted(cx) {
            return None;
        }
        let allowance = policy.express_allowance(cx);
        if !policy.has_room(adjusted) {
            // Batches cannot grow any more.
            sender.flush(cx);
            allowance?;
        }
        Some(Self::begin(outbox, sender, cx, share, allowance))
    }

    fn begin(
        outbox: &mut Outbox<'_>,
        sender: &Sender<'_>,
        cx: &Context<'_>,
        share: LoadShare,
        allowance: Option<usize>,
    ) -> (Self, u64) {
        let policy = LoadPolicy::new(outbox, sender);
        let (loads_reserved, share) = (policy.loads_reserved(), policy.adjust(share));
        let is_for_reserved = loads_reserved && outbox.intake.drops_oldest() && allowance.is_none();
        let (mut start, mut takers) = (outbox.catalog.totals().stored, 0);
        for id in outbox.catalog.backlogs().ids() {
            let policy = LoadPolicy::new(outbox, sender);
            let can_assign = if allowance.is_some() {
                policy.can_assign_early(cx, id)
            } else {
                policy.can_assign(cx, id)
            };
            let Some(backlog) = outbox.catalog.backlog_mut(id) else { continue };
            backlog.set_loading(can_assign && !is_for_reserved);
            if backlog.is_loading() {
                (start, takers) = (start.min(backlog.cursor()), takers + 1);
            }
        }
        for id in sender.partitions().ids() {
            let is_loading = outbox.catalog.get(sender, id).is_some_and(|partition| {
                (allowance.is_none() || LoadPolicy::new(outbox, sender).is_short(partition))
                    && takes_next(partition, is_for_reserved)
            });
            let Some(checkpoint) = outbox.catalog.checkpoint_mut(id) else { continue };
            checkpoint.progress_mut().set_loading(is_loading);
            if is_loading {
                (start, takers) = (start.min(checkpoint.progress().next()), takers + 1);
            }
        }
        let start = start.max(outbox.catalog.totals().oldest);
        let pass = Self {
            reader: Reader::new(start),
            // A gap among reserved records would shift their sequence numbers.
            compacted_end: if loads_reserved {
                0
            } else {
                outbox.catalog.inventory().compacted_end()
            },
            share,
            allowance,
            is_for_reserved,
            takers,
            reached: start,
            is_cut_short: false,
        };
        let checkpoints = outbox.catalog.checkpoints().values();
        let loading = checkpoints.filter(|checkpoint| checkpoint.progress().is_loading());
        (pass, format1::first_to_read(loading, start))
    }

    /// Takes an entry, which is `None` if it is damaged. Breaks if no more are wanted.
    pub(crate) fn visit(
        &mut self,
        outbox: &mut Outbox<'_>,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        entry: Option<&StoredRecord<'_>>,
    ) -> ControlFlow<()> {
        let Some(visit) = self.reader.next(&outbox.catalog, sender, entry, self.compacted_end)
        else {
            return Continue(());
        };
        if visit.is_uncounted {
            return Break(());
        }
        let flow = match visit.owner {
            _ if !visit.gap.is_empty() && !outbox.catalog.inventory_mut().accounts_for_gap() => {
                Break(())
            }
            Some(Owner::Backlog(id, index)) => {
                self.assign(outbox, sender, cx, visit.record, id, index)
            }
            Some(Owner::Partition(id)) => self.load_assigned(outbox, sender, cx, visit.record, id),
            None => Continue(()),
        };
        if flow.is_continue() {
            self.reached = self.reader.expected();
        }
        self.is_cut_short = flow.is_break() || self.takers == 0;
        if self.is_cut_short { Break(()) } else { Continue(()) }
    }

    /// Gives the record at the cursor of a backlog to the partition `index`. Breaks if the record cannot be passed.
    fn assign(
        &mut self,
        outbox: &mut Outbox<'_>,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        record: &StoredRecord<'_>,
        backlog: BacklogId,
        index: i32,
    ) -> ControlFlow<()> {
        let Outbox { catalog, router, .. } = outbox;
        if !catalog.backlogs().get(backlog).is_some_and(|backlog| backlog.is_loading()) {
            return Continue(());
        }
        let is_routable = poll_routable(catalog, sender, cx, record, backlog, index);
        let slot = is_routable.then(|| {
            let routed = catalog.routed_partition(sender, backlog, index);
            routed.or_else(|| {
                router.add_partition(catalog, sender, cx, backlog, index, record.number)
            })
        });
        if let Some(Some(id)) = slot {
            self.announce(outbox, sender, cx, record, id)?;
        }
        let Some(backlog) = outbox.catalog.backlog_mut(backlog) else { return Break(()) };
        match slot {
            Some(Some(_)) => backlog.assign(record.number),
            Some(None) => backlog.await_slot(record.number),
            None => {}
        }
        backlog.set_loading(
            slot.flatten().is_some() && backlog.unassigned() > 0 && backlog.candidate().is_some(),
        );
        self.takers -= u32::from(!backlog.is_loading());
        Continue(())
    }

    /// Makes a record the newest of the partition `id`, and queues it if all earlier ones are queued. Breaks if there is no room.
    fn announce(
        &mut self,
        outbox: &mut Outbox<'_>,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        record: &StoredRecord<'_>,
        id: PartitionId,
    ) -> ControlFlow<()> {
        let Some((partition, checkpoint)) =
            sender.partition_mut(id).zip(outbox.catalog.checkpoint_mut(id))
        else {
            return Break(());
        };
        if checkpoint.progress().is_loading() {
            // The pass should have met all of its earlier records.
            outbox.catalog.inventory_mut().request_census();
            return Break(());
        }
        if !partition.has_records() {
            partition.set_pinned(false);
            checkpoint.continue_at(record.number);
        }
        if partition.leader().is_none() {
            cx.topics.invalidate(partition.topic());
        }
        partition
            .set_pinned(partition.is_pinned() || matches!(record.target, Some(Target::Index(_))));
        if partition.unqueued() == 0 {
            checkpoint.progress_mut().set_next(record.number);
            if StoredPartition::new(partition, checkpoint).accepts_load() {
                self.enqueue(outbox, sender, cx, record, id)?;
            }
        }
        if let Some(partition) = sender.partition_mut(id) {
            partition.announce();
        }
        Continue(())
    }

    /// Loads a record that already has the partition `id`. Breaks if the record cannot be passed.
    fn load_assigned(
        &mut self,
        outbox: &mut Outbox<'_>,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        record: &StoredRecord<'_>,
        id: PartitionId,
    ) -> ControlFlow<()> {
        let Some(partition) = outbox.catalog.get(sender, id) else { return Break(()) };
        let (checkpoint, skips) = (partition.checkpoint(), partition.skips_next());
        if !checkpoint.progress().is_loading() || record.number < checkpoint.progress().next() {
            return Continue(());
        }
        if format1::follows_gap(checkpoint, record)
            && !outbox.catalog.inventory_mut().accounts_for_gap()
        {
            return Break(());
        }
        if skips {
            outbox.catalog.apply(sender, id, Event::Skipped(record.number));
            sender.skip_delivered(id, record.number);
        } else {
            self.enqueue(outbox, sender, cx, record, id)?;
        }
        let is_loading = outbox
            .catalog
            .get(sender, id)
            .is_some_and(|partition| takes_next(partition, self.is_for_reserved));
        if let Some(checkpoint) = outbox.catalog.checkpoint_mut(id) {
            checkpoint.progress_mut().set_loading(is_loading);
        }
        self.takers -= u32::from(!is_loading);
        Continue(())
    }

    /// Copies a record to the queue of the partition `id`, unless it has to wait at the floor. Breaks if there is no room.
    fn enqueue(
        &mut self,
        outbox: &mut Outbox<'_>,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        record: &StoredRecord<'_>,
        id: PartitionId,
    ) -> ControlFlow<()> {
        if !passes_floor(&mut outbox.catalog, sender, id, record.number) {
            return Continue(());
        }
        if !self
            .allowance
            .map_or_else(|| LoadPolicy::new(outbox, sender).has_room(self.share), |left| left > 0)
        {
            return Break(());
        }
        let Some(size) =
            sender.enqueue_copy(cx, id, record.number, record.has_timestamp, record.bytes)
        else {
            return Break(());
        };
        self.allowance = self.allowance.map(|left| left.saturating_sub(size));
        if let Some(checkpoint) = outbox.catalog.checkpoint_mut(id) {
            checkpoint.progress_mut().set_next(record.number + 1);
        }
        Continue(())
    }

    pub(crate) fn end(&self, catalog: &mut Catalog<'_>) {
        if !self.is_cut_short && self.takers > 0 {
            // The store has fewer records than were counted.
            return catalog.inventory_mut().request_census();
        }
        catalog.inventory_mut().age_census();
        // The next pass need not read the records of others again.
        for backlog in catalog.backlogs_mut().values_mut().filter(|backlog| backlog.is_loading()) {
            backlog.advance_to(self.reached);
        }
        for id in catalog.checkpoints().ids() {
            let Some(checkpoint) =
                catalog.checkpoint_mut(id).filter(|checkpoint| !checkpoint.is_format_1())
            else {
                continue;
            };
            let progress = checkpoint.progress_mut();
            if progress.is_loading() {
                progress.set_next(progress.next().max(self.reached));
            }
        }
    }
}

fn takes_next(partition: StoredPartition<'_>, is_for_reserved: bool) -> bool {
    if is_for_reserved { partition.loads_reserved() } else { partition.wants_load() }
}

/// Removes the records from memory that cannot be sent at the moment.
fn unload_stalled(catalog: &mut Catalog<'_>, sender: &mut Sender<'_>, cx: &mut Context<'_>) {
    for id in sender.partitions().ids() {
        let Some(((partition, buffer), checkpoint)) =
            sender.queue_mut(id).zip(catalog.checkpoint_mut(id))
        else {
            continue;
        };
        // A partition that has a leader keeps one record, which would otherwise be loaded again at once.
        let probes = u32::from(partition.leader().is_some());
        if partition.queue().len() > probes
            && !partition.is_in_flight()
            && !StoredPartition::new(partition, checkpoint).accepts_load()
        {
            partition.unqueue_after(buffer, 0);
            partition.rewind();
            let progress = checkpoint.progress_mut();
            progress.set_next(progress.done());
            cx.wake(Interest::Room);
        }
    }
}

/// Returns `true` if the record with this number may join the queue of its partition.
///
/// A reservation covers all of a partition's records from the oldest incomplete one on, so it must not reach across dropped ones.
/// The records after those wait until the older ones are complete.
fn passes_floor(
    catalog: &mut Catalog<'_>,
    sender: &Sender<'_>,
    id: PartitionId,
    number: u64,
) -> bool {
    let Some(partition) = catalog.get(sender, id) else { return false };
    let checkpoint = partition.checkpoint();
    let floor = catalog.backlogs().get(checkpoint.backlog()).map_or(0, |backlog| backlog.floor());
    let crosses = (checkpoint.progress().done().max(checkpoint.reservation().end()) + 1..=number)
        .contains(&floor);
    let oldest = crosses.then(|| partition.queue().number_at(sender.buffer(), 0));
    let waits = oldest.flatten().is_some_and(|oldest| oldest < floor);
    let Some(checkpoint) = catalog.checkpoint_mut(id) else { return false };
    if oldest == Some(None) {
        checkpoint.skip_dropped(floor);
    }
    checkpoint.progress_mut().set_waits_at_floor(waits);
    !waits
}

/// Returns `true` if a record may go to the partition `index`, although its topic may have grown since the last run.
///
/// A new record that follows the last ones into their partition goes ahead, and the metadata is refreshed after it. Other
/// records with a key wait for that.
fn poll_routable(
    catalog: &mut Catalog<'_>,
    sender: &Sender<'_>,
    cx: &mut Context<'_>,
    record: &StoredRecord<'_>,
    id: BacklogId,
    index: i32,
) -> bool {
    let Some(topic) = catalog
        .backlogs()
        .get(id)
        .map(|backlog| backlog.topic())
        .filter(|topic| cx.topics.is_recalled(*topic))
    else {
        return true;
    };
    let is_expired = cx.topics.is_expired(topic, cx.now());
    if !matches!(record.target, Some(Target::Hash(_)))
        || !is_expired && cx.clock.trusted_seconds() != 0
    {
        return true;
    }
    let goes_ahead = record.number >= sender.outcomes().first()
        && catalog.partitions_of(sender, id).map(|partition| partition.index()).eq([index]);
    if is_expired || !goes_ahead {
        cx.topics.invalidate(topic);
    }
    if !goes_ahead && let Some(backlog) = catalog.backlog_mut(id) {
        backlog.set_candidate(None);
    }
    goes_ahead
}
