//! The outbox across a restart: what it saves, in which order, and how it is restored.

use crate::base::ids::{BacklogId, TopicId, ValueKey};
use crate::base::wakers::Interest;
use crate::cluster::topics::TopicTag;
use crate::context::Context;
use crate::outbox::Outbox;
use crate::outbox::backlog::{Backlog, BacklogSnapshot};
use crate::outbox::checkpoint::snapshot::{PartitionSnapshot, Source};
use crate::outbox::checkpoint::{Checkpoint, Doubt, Event};
use crate::outbox::saved::Saved;
use crate::producer::identity::ProducerEpoch;
use crate::producer::record::PartitionId;
use crate::producer::sender::Sender;
use crate::status::cause::{Cause, Limit};
use crate::status::problems::Scope;

/// A part of the outbox that has a value in the store.
#[derive(Clone, Copy)]
pub(crate) enum Part {
    Identity,
    Backlog(BacklogId),
    Partition(PartitionId),
}

impl Outbox<'_> {
    /// Returns the next part to save, and the key that a backlog or partition has.
    ///
    /// The power can fail after each. So a new partition comes before a cursor that has passed its records, and both the cursor
    /// and the next epoch come before a slot is freed.
    pub(crate) fn next_unsaved(&self, sender: &Sender<'_>) -> Option<(Part, Option<ValueKey>)> {
        let identity =
            (self.catalog.identity(sender) == Saved::Dirty).then_some((Part::Identity, None));
        (self.unsaved_partition(false).or_else(|| self.unsaved_backlog(false)).or(identity))
            .or_else(|| self.unsaved_backlog(true))
            .or_else(|| self.unsaved_partition(true))
    }

    /// Returns the next partition to save after `last`, which `is_retired` or not, as long as nothing else can be more urgent.
    pub(crate) fn next_unsaved_after(
        &self,
        last: PartitionId,
        is_retired: bool,
    ) -> Option<(Part, Option<ValueKey>)> {
        let checkpoints = self.catalog.checkpoints();
        let mut later =
            checkpoints.ids_after(last).filter_map(|id| Some((id, checkpoints.get(id)?)));
        let (id, checkpoint) = later.find(|(_, checkpoint)| {
            checkpoint.saved() == Saved::Dirty && checkpoint.is_retired() == is_retired
        })?;
        // Only a partition with missing records can need a census between two passes.
        (checkpoint.reservation().missing() == 0).then_some((Part::Partition(id), checkpoint.key()))
    }

    pub(crate) fn is_retired(&self, id: PartitionId) -> bool {
        self.catalog.checkpoints().get(id).is_some_and(Checkpoint::is_retired)
    }

    fn unsaved_partition(&self, is_retired: bool) -> Option<(Part, Option<ValueKey>)> {
        let checkpoints = self.catalog.checkpoints();
        let id = checkpoints.position(|checkpoint| {
            checkpoint.saved() == Saved::Dirty && checkpoint.is_retired() == is_retired
        })?;
        Some((Part::Partition(id), checkpoints.get(id)?.key()))
    }

    fn unsaved_backlog(&self, is_retired: bool) -> Option<(Part, Option<ValueKey>)> {
        let backlogs = self.catalog.backlogs();
        let id = backlogs.position(|backlog| {
            backlog.saved() == Saved::Dirty && backlog.is_retired() == is_retired
        })?;
        Some((Part::Backlog(id), backlogs.get(id)?.key()))
    }

    /// Has the value with the producer id saved. It also has the cluster id and the totals.
    pub(crate) fn save_identity(&mut self, cx: &mut Context<'_>) {
        self.catalog.save_identity(cx);
    }

    pub(crate) fn snapshot_identity(&mut self, sender: &mut Sender<'_>) -> ProducerEpoch {
        self.catalog.handle_identity_saved();
        sender.identity_mut().snapshot()
    }

    /// Returns the value of a backlog and its topic, or `None` if its key becomes free.
    pub(crate) fn snapshot_backlog(
        &mut self,
        sender: &Sender<'_>,
        id: BacklogId,
        key: ValueKey,
    ) -> Option<(BacklogSnapshot, TopicId)> {
        let snapshot = self.catalog.backlogs_mut().snapshot(id, key)?;
        let backlog = self.catalog.backlogs().get(id)?;
        if backlog.is_retired() {
            let count = self.catalog.pending(sender, id);
            self.catalog.inventory_mut().count_discarded(count);
            self.catalog.backlogs_mut().remove(id);
            return None;
        }
        Some((snapshot, backlog.topic()))
    }

    /// Returns the value of a partition, or `None` if its key becomes free. The totals then include its complete records.
    pub(crate) fn snapshot_partition(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &Context<'_>,
        id: PartitionId,
        key: ValueKey,
    ) -> Option<PartitionSnapshot> {
        if self.is_retired(id) {
            self.catalog.remove(sender, id);
            return None;
        }
        let (delivered, refused) = self.catalog.checkpoint_mut(id)?.take_unsaved();
        self.catalog.inventory_mut().count_completed(delivered, refused);
        self.catalog.apply(sender, id, Event::Saving(key));
        let partition = self.catalog.get(sender, id)?;
        let (checkpoint, reservation) =
            (partition.checkpoint(), partition.checkpoint().reservation());
        Some(PartitionSnapshot {
            backlog: self.catalog.backlogs().get(checkpoint.backlog())?.key()?,
            source: checkpoint.source(),
            target: partition.target(),
            cluster_changes: cx.cluster.changes(),
            producer: partition.producer(),
            sequence: partition.sequence(),
            done: checkpoint.progress().done(),
            reserved: reservation.count(),
            reserved_end: reservation.end(),
            log_offset: partition.log_offset(),
            is_migrated: checkpoint.doubt() == Doubt::Migrated,
            is_uncertain: checkpoint.is_uncertain(),
            has_create_time: checkpoint.has_create_time(),
            topic_tag: checkpoint.topic_tag(),
            reserved_at: if reservation.count() > 0 { reservation.made_at() } else { 0 },
            search: checkpoint.search(),
        })
    }

    /// Notes that all pushed records and saved values survive a power cut, and lets the program know.
    pub(crate) fn handle_synced(&mut self, sender: &mut Sender<'_>, cx: &mut Context<'_>) {
        self.catalog.handle_synced(sender, self.intake.pushed_end());
        let (totals, held) = (self.catalog.totals(), self.review_held(sender, cx));
        sender.outcomes_mut().publish(totals.delivered, totals.undelivered(), held);
        [Interest::Room, Interest::Progress, Interest::Network]
            .into_iter()
            .for_each(|interest| cx.wake(interest));
    }

    /// Prepares to load a store. Forgets what an earlier attempt has restored.
    pub(crate) fn begin_restore(&mut self, sender: &mut Sender<'_>) {
        self.catalog.clear(sender);
    }

    pub(crate) fn restore_backlog(
        &mut self,
        key: ValueKey,
        name: &[u8],
        snapshot: &BacklogSnapshot,
    ) -> Result<(), Limit> {
        self.catalog
            .backlogs_mut()
            .add(Backlog::restore(key, name, snapshot))
            .then_some(())
            .ok_or(Limit::Topics)
    }

    /// Restores a partition, after the backlogs and the cluster.
    pub(crate) fn restore_partition(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        key: ValueKey,
        saved: &PartitionSnapshot,
    ) -> Result<(), Limit> {
        let backlog_id = self.catalog.backlogs().with_key(saved.backlog).unwrap_or(BacklogId::NONE);
        let mut partition = sender.new_partition(TopicId::NONE, saved.target, 0);
        partition.set_sequence(saved.producer, saved.sequence);
        partition.set_log_offset(saved.log_offset);
        if saved.source != Source::Index(partition.index()) {
            partition.close();
        }
        let mut checkpoint = Checkpoint::restore(backlog_id, key, saved);
        match (self.catalog.backlog_mut(backlog_id), saved.source) {
            // The cursor had passed the reserved records, and each partition that existed then was saved.
            (Some(backlog), Source::Index(_)) => backlog.advance_to(saved.reserved_end),
            // Format 1 does not say whether its records have asked for the index.
            (Some(backlog), Source::Format1) => {
                partition.set_pinned(backlog.routing().sticky != partition.index())
            }
            (None, _) => checkpoint.apply(Event::Retire),
        }
        let id = sender.partitions().vacancy().ok_or(Limit::ProducerPartitions)?;
        self.catalog.insert(sender, id, partition, checkpoint);

        if saved.cluster_changes != cx.cluster.changes() {
            self.catalog.begin_anew(sender, cx, id, TopicTag::NONE);
        } else if !saved.producer.is_valid() && sender.identity().current().is_valid() {
            // The partition may have given up the current epoch just before the power failed.
            sender.identity_mut().bump();
        }
        Ok(())
    }

    /// Gives up all sequence numbers, since the store may have lost newer values than those that were restored.
    pub(crate) fn distrust_store(&mut self, sender: &mut Sender<'_>, cx: &mut Context<'_>) {
        if !cx.problems.contains(Scope::Damage) {
            cx.raise(Scope::Damage, Cause::StateLost);
        }
        self.drop_all_sequences(sender, cx);
        if let pending @ 1.. = self.catalog.all_pending(sender) {
            self.catalog.risk_duplicates(sender, cx, pending);
        }
    }

    /// Gives up the producer id, and the sequence numbers of all partitions.
    pub(super) fn drop_all_sequences(&mut self, sender: &mut Sender<'_>, cx: &mut Context<'_>) {
        sender.identity_mut().renounce();
        sender.partitions().ids().for_each(|id| self.catalog.drop_sequence(sender, cx, id));
    }

    /// Takes charge of the records after the first census. The store takes records of up to `max_record` bytes, and has keys for
    /// `max_slots` partitions and as many backlogs.
    pub(crate) fn start(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        max_record: usize,
        max_slots: u16,
    ) {
        self.is_active = true;
        sender.partitions_mut().limit(max_slots);
        self.catalog.backlogs_mut().limit(max_slots);
        let stored = self.catalog.totals().stored;
        self.intake.start(stored, max_record);
        sender.start_with_inbox();
        sender.outcomes_mut().continue_after(stored);
        self.handle_synced(sender, cx);
        if self.first_needed() < self.catalog.totals().uncertain_end {
            sender.outcomes_mut().weaken_promise(cx);
        }
    }
}
