//! The producer's state across a restart: what it saves, in which order, and how it is restored.

use crate::base::ids::{BacklogId, TopicId, ValueKey};
use crate::base::wakers::Interest;
use crate::producer::checkpoint::snapshot::{PartitionSnapshot, Source};
use crate::producer::checkpoint::{Checkpoint, Doubt, Event};

use crate::context::Context;
use crate::producer::backlog::{Backlog, BacklogSnapshot};
use crate::producer::identity::ProducerEpoch;
use crate::producer::partition::Partition;
use crate::producer::record::PartitionId;
use crate::producer::saved::Saved;
use crate::producer::spool::Totals;
use crate::producer::topic::ProducedTopic;
use crate::producer::{Mode, Producer};
use crate::status::cause::{Cause, Limit};
use crate::status::problems::Scope;

/// A part of the producer that has a value in the store.
#[derive(Clone, Copy)]
pub(crate) enum Part {
    Identity,
    Backlog(BacklogId),
    Partition(PartitionId),
}

impl Producer<'_> {
    /// Returns the next part to save, and the key that a backlog or partition has.
    ///
    /// The power can fail after each. So a new partition comes before a cursor that has passed its records, and both the cursor
    /// and the next epoch come before a slot is freed.
    pub(crate) fn next_unsaved(&self) -> Option<(Part, Option<ValueKey>)> {
        let identity = (self.identity.has_changed() || self.spool.identity == Saved::Behind)
            .then_some((Part::Identity, None));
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
        let mut later = self
            .partitions
            .ids_after(last)
            .filter_map(|id| Some((id, &self.partitions.get(id)?.checkpoint)));
        let (id, checkpoint) = later.find(|(_, known)| {
            known.saved() == Saved::Behind && known.is_retired() == is_retired
        })?;
        // Only a partition with missing records can need a census between two passes.
        (checkpoint.reservation().missing() == 0).then_some((Part::Partition(id), checkpoint.key()))
    }

    pub(crate) fn is_retired(&self, id: PartitionId) -> bool {
        self.partitions.get(id).is_some_and(|known| known.checkpoint.is_retired())
    }

    fn unsaved_partition(&self, is_retired: bool) -> Option<(Part, Option<ValueKey>)> {
        let id = self.partitions.position(|known| {
            known.checkpoint.saved() == Saved::Behind && known.checkpoint.is_retired() == is_retired
        })?;
        Some((Part::Partition(id), self.partitions.get(id)?.checkpoint.key()))
    }

    fn unsaved_backlog(&self, is_retired: bool) -> Option<(Part, Option<ValueKey>)> {
        let id = self
            .backlogs
            .position(|known| known.saved() == Saved::Behind && known.is_retired() == is_retired)?;
        Some((Part::Backlog(id), self.backlogs.get(id)?.key()))
    }

    pub(crate) fn totals(&self) -> &Totals {
        &self.spool.totals
    }

    pub(crate) fn snapshot_identity(&mut self) -> ProducerEpoch {
        self.spool.identity = Saved::Unsynced;
        self.identity.snapshot()
    }

    /// Returns the value of a backlog and its topic, or `None` if its key becomes free.
    pub(crate) fn snapshot_backlog(
        &mut self,
        id: BacklogId,
        key: ValueKey,
    ) -> Option<(BacklogSnapshot, TopicId)> {
        let (snapshot, backlog) = (self.backlogs.snapshot(id, key)?, self.backlogs.get(id)?);
        let (topic, is_retired) = (backlog.topic(), backlog.is_retired());
        if is_retired {
            self.spool.totals.discarded += self.pending(id);
            self.backlogs.remove(id);
            return None;
        }
        Some((snapshot, topic))
    }

    /// Returns the value of a partition, or `None` if its key becomes free. The totals then include its complete records.
    pub(crate) fn snapshot_partition(
        &mut self,
        cx: &Context<'_>,
        id: PartitionId,
        key: ValueKey,
    ) -> Option<PartitionSnapshot> {
        let partition = self.partitions.get_mut(id)?;
        let checkpoint = &mut partition.checkpoint;
        if checkpoint.is_retired() {
            if let Some(backlog) = self.backlogs.get_mut(checkpoint.backlog()) {
                backlog.remove_slot();
            }
            self.partitions.remove(id);
            return None;
        }
        let (delivered, refused) = checkpoint.take_unsaved();
        self.spool.totals.delivered += u64::from(delivered);
        self.spool.totals.refused += u64::from(refused);
        partition.apply(Event::Saving(key));
        let Partition { checkpoint, target, producer, sequence, log_offset, .. } = partition;
        Some(PartitionSnapshot {
            backlog: self.backlogs.get(checkpoint.backlog())?.key()?,
            source: checkpoint.source(),
            target: *target,
            cluster_changes: cx.cluster.changes(),
            producer: *producer,
            sequence: *sequence,
            done: checkpoint.progress().done(),
            reserved: checkpoint.reservation().count(),
            reserved_end: checkpoint.reservation().end(),
            log_offset: *log_offset,
            is_migrated: checkpoint.doubt() == Doubt::Migrated,
            is_uncertain: checkpoint.is_uncertain(),
            has_create_time: checkpoint.has_create_time(),
            topic_tag: checkpoint.topic_tag(),
            reserved_at: if checkpoint.reservation().count() > 0 {
                checkpoint.reservation().made_at()
            } else {
                0
            },
            search: checkpoint.search(),
        })
    }

    /// Notes that all pushed records and saved values survive a loss of power, and lets the program know.
    pub(crate) fn handle_synced(&mut self, cx: &mut Context<'_>) {
        self.spool.identity.sync();
        let mut oldest = self.spool.pushed_end;
        for backlog in self.backlogs.values_mut() {
            backlog.handle_synced();
            if backlog.unassigned() > 0 {
                oldest = oldest.min(backlog.cursor());
            }
        }
        for partition in self.partitions.values_mut() {
            partition.apply(Event::Synced);
            let (has_records, checkpoint) = (partition.has_records(), &mut partition.checkpoint);
            if let Some(backlog) = self.backlogs.get(checkpoint.backlog())
                && checkpoint.progress().done() >= checkpoint.reservation().end()
                && !checkpoint.is_format_1()
            {
                checkpoint.skip_dropped(backlog.floor());
            }
            if !checkpoint.is_format_1() && (has_records || checkpoint.saved() != Saved::Current) {
                oldest = oldest.min(checkpoint.progress().reported());
            }
        }
        let totals = &mut self.spool.totals;
        (totals.stored, totals.oldest) = (self.spool.pushed_end, totals.oldest.max(oldest));
        (self.spool.synced_end, self.spool.synced_drops) = (totals.stored, totals.dropped);
        let (delivered, refused) =
            (totals.delivered, totals.refused + totals.lost + totals.discarded);
        let held = self.report_held(cx);
        self.outcomes.publish(delivered, refused, held);
        [Interest::Room, Interest::Progress, Interest::Network]
            .into_iter()
            .for_each(|interest| cx.wake(interest));
    }

    /// Prepares to load a store. Forgets what an earlier attempt has restored.
    pub(crate) fn begin_restore(&mut self) {
        self.partitions.clear();
        self.backlogs.clear();
    }

    pub(crate) fn restore_identity(&mut self, cx: &mut Context<'_>, identity: ProducerEpoch) {
        self.identity.restore(cx, identity);
    }

    pub(crate) fn restore_totals(&mut self, totals: Totals, may_be_compacted: bool) {
        self.spool.totals = totals;
        if may_be_compacted {
            self.handle_compaction();
        }
    }

    pub(crate) fn restore_backlog(
        &mut self,
        key: ValueKey,
        name: &[u8],
        snapshot: &BacklogSnapshot,
    ) -> Result<(), Limit> {
        self.backlogs.add(Backlog::restore(key, name, snapshot)).then_some(()).ok_or(Limit::Topics)
    }

    /// Restores a partition, after the backlogs and the cluster.
    pub(crate) fn restore_partition(
        &mut self,
        cx: &mut Context<'_>,
        key: ValueKey,
        snapshot: &PartitionSnapshot,
    ) -> Result<(), Limit> {
        let PartitionSnapshot {
            source, target, producer, sequence, reserved_end, log_offset, ..
        } = *snapshot;
        let backlog = self.backlogs.with_key(snapshot.backlog);
        let mut checkpoint = Checkpoint::restore(backlog.unwrap_or(BacklogId::NONE), key, snapshot);
        match backlog.and_then(|id| self.backlogs.get_mut(id)) {
            // The cursor had passed the reserved records, and each partition that existed then was saved.
            Some(backlog) if source != Source::Format1 => backlog.advance_to(reserved_end),
            Some(_) => {}
            None => checkpoint.apply(Event::Retire),
        }
        let new = Partition::new(TopicId::NONE, target, 0, self.settings.batch_size);
        let is_closed = source != Source::Index(new.index());
        // Format 1 does not say whether its records have asked for the index.
        let is_sticky = self
            .backlogs
            .get(checkpoint.backlog())
            .is_some_and(|known| known.routing().sticky == new.index());
        let is_pinned = source == Source::Format1 && !is_sticky;
        let id = self.partitions.vacancy().ok_or(Limit::ProducerPartitions)?;
        self.insert_partition(
            id,
            Partition {
                producer,
                sequence,
                log_offset,
                permit: checkpoint.permit(),
                checkpoint,
                is_closed,
                is_pinned,
                ..new
            },
        );

        if snapshot.cluster_changes != cx.cluster.changes() {
            self.abandon_attempt(cx, id);
        } else if !producer.is_valid() && self.identity.current().is_valid() {
            // It may have given up the current epoch just before the power failed.
            self.identity.bump();
        }
        Ok(())
    }

    /// Takes a new producer id for all batches that are not in doubt.
    pub(crate) fn renounce_id(&mut self) {
        self.identity.renounce();
    }

    /// Gives up all sequence numbers, since the store may have lost newer values than those that were restored.
    pub(crate) fn distrust_store(&mut self, cx: &mut Context<'_>) {
        if !cx.problems.contains(Scope::Damage) {
            cx.raise(Scope::Damage, Cause::StateLost);
        }
        self.identity.renounce();
        self.partitions
            .values_mut()
            .for_each(|partition| partition.drop_producer(&mut self.identity));
        if let pending @ 1.. = self.backlogs.ids().map(|id| self.pending(id)).sum() {
            self.risk_duplicates(cx, pending);
        }
    }

    /// Returns the number of partition slots.
    pub(crate) fn capacity(&self) -> usize {
        self.partitions.capacity()
    }

    /// Starts after the first census, with a store that takes records of up to `max_record` bytes, and has keys for
    /// `max_slots` partitions and as many backlogs.
    pub(crate) fn start_durable(
        &mut self,
        cx: &mut Context<'_>,
        max_record: usize,
        max_slots: u16,
    ) {
        self.mode = Mode::Durable { max_record };
        self.partitions.limit(max_slots);
        self.backlogs.limit(max_slots);
        self.topics.values_mut().for_each(ProducedTopic::hand_over);
        let stored = self.spool.totals.stored;
        (self.spool.pushed_end, self.spool.unpushed) = (stored, self.buffer.oldest());
        self.spool.unpushed_size = self.buffer.used() as u32;
        self.outcomes.continue_after(stored);
        self.handle_synced(cx);
        let oldest = if self.has_format_1() { 0 } else { self.spool.totals.oldest };
        if oldest < self.spool.totals.uncertain_end {
            self.outcomes.weaken_promise(cx);
        }
    }
}
