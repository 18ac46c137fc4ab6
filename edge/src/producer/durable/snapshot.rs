//! The producer's state across a restart: what it saves, in which order, and how it is restored.

use crate::base::ids::{BacklogId, TopicId, ValueKey};
use crate::base::wakers::Interest;
use crate::cluster::topics::TopicTag;
use crate::context::Context;
use crate::producer::backlog::{Backlog, BacklogSnapshot};
use crate::producer::checkpoint::{Check, Checkpoint, Doubt, Search, Source};
use crate::producer::identity::ProducerEpoch;
use crate::producer::partition::Partition;
use crate::producer::record::{PartitionId, Target};
use crate::producer::saved::Saved;
use crate::producer::spool::Totals;
use crate::producer::topic::ProducedTopic;
use crate::producer::{Mode, Producer};
use crate::status::cause::{Cause, Limit};
use crate::status::problems::Scope;

/// The fields of a partition that survive a restart.
pub(crate) struct PartitionSnapshot {
    pub(crate) backlog: ValueKey,
    pub(crate) source: Source,
    pub(crate) target: Target,
    pub(crate) cluster_changes: u32,
    pub(crate) producer: ProducerEpoch,
    pub(crate) sequence: i32,
    pub(crate) done: u64,
    pub(crate) reserved: u32,
    pub(crate) reserved_end: u64,
    pub(crate) log_offset: i64,
    pub(crate) is_migrated: bool,
    pub(crate) is_uncertain: bool,
    pub(crate) has_create_time: bool,
    pub(crate) topic_tag: TopicTag,
    pub(crate) reserved_at: u32,
    pub(crate) search: Search,
}

impl PartitionSnapshot {
    /// Leaves out the fields that only save round trips.
    pub(crate) fn shorten(&mut self) {
        (self.topic_tag, self.reserved_at, self.search.end) = (TopicTag::NONE, 0, 0);
    }
}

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
        let (id, checkpoint) = later
            .find(|(_, known)| known.saved == Saved::Behind && known.is_retired == is_retired)?;
        // Only a partition with missing records can need a census between two passes.
        (checkpoint.missing == 0).then_some((Part::Partition(id), checkpoint.key))
    }

    pub(crate) fn is_retired(&self, id: PartitionId) -> bool {
        self.partitions.get(id).is_some_and(|known| known.checkpoint.is_retired)
    }

    fn unsaved_partition(&self, is_retired: bool) -> Option<(Part, Option<ValueKey>)> {
        let id = self.partitions.position(|known| {
            known.checkpoint.saved == Saved::Behind && known.checkpoint.is_retired == is_retired
        })?;
        Some((Part::Partition(id), self.partitions.get(id)?.checkpoint.key))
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
        let Partition { checkpoint, target, producer, sequence, .. } =
            self.partitions.get_mut(id)?;
        if checkpoint.is_retired {
            if let Some(backlog) = self.backlogs.get_mut(checkpoint.backlog) {
                backlog.remove_slot();
            }
            self.partitions.remove(id);
            return None;
        }
        (checkpoint.key, checkpoint.saved) = (Some(key), Saved::Unsynced);
        self.spool.totals.delivered +=
            u64::from(core::mem::take(&mut checkpoint.unsaved_delivered));
        self.spool.totals.refused += u64::from(core::mem::take(&mut checkpoint.unsaved_refused));
        Some(PartitionSnapshot {
            backlog: self.backlogs.get(checkpoint.backlog)?.key()?,
            source: checkpoint.source,
            target: *target,
            cluster_changes: cx.cluster.changes(),
            producer: *producer,
            sequence: *sequence,
            done: checkpoint.done,
            reserved: checkpoint.reserved,
            reserved_end: checkpoint.reserved_end,
            log_offset: checkpoint.log_offset,
            is_migrated: checkpoint.doubt == Doubt::Migrated,
            is_uncertain: checkpoint.is_uncertain,
            has_create_time: checkpoint.has_create_time,
            topic_tag: checkpoint.topic_tag,
            reserved_at: if checkpoint.reserved > 0 { checkpoint.reserved_at } else { 0 },
            search: checkpoint.search,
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
            let (has_records, checkpoint) = (partition.has_records(), &mut partition.checkpoint);
            if checkpoint.saved == Saved::Unsynced {
                checkpoint.saved.sync();
                checkpoint.reported = checkpoint.done;
            }
            if let Some(backlog) = self.backlogs.get(checkpoint.backlog)
                && checkpoint.done >= checkpoint.reserved_end
                && !checkpoint.is_format_1()
            {
                checkpoint.skip_to(backlog.floor());
            }
            if !checkpoint.is_format_1() && (has_records || checkpoint.saved != Saved::Current) {
                oldest = oldest.min(checkpoint.reported);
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
            source,
            target,
            producer,
            sequence,
            reserved,
            reserved_end,
            log_offset,
            is_uncertain,
            has_create_time,
            topic_tag,
            reserved_at,
            search,
            ..
        } = *snapshot;
        let backlog = self.backlogs.with_key(snapshot.backlog);
        let doubt = match reserved {
            0 => Doubt::None,
            _ if snapshot.is_migrated => Doubt::Migrated,
            _ => Doubt::Sent,
        };
        let new = Checkpoint::new(backlog.unwrap_or(BacklogId::NONE), source, snapshot.done);
        let mut checkpoint = Checkpoint {
            key: Some(key),
            reserved,
            reserved_end,
            log_offset,
            doubt,
            is_uncertain,
            has_create_time,
            topic_tag,
            reserved_at,
            search,
            // Only a partition that has had an acknowledgement knows an offset in the log.
            check: if reserved == 0 && sequence > 0 { Check::Passed } else { Check::Pending },
            ..new
        };
        match backlog.and_then(|id| self.backlogs.get_mut(id)) {
            // The cursor had passed the reserved records, and each partition that existed then was saved.
            Some(backlog) if source != Source::Format1 => backlog.advance_to(reserved_end),
            Some(_) => {}
            None => (checkpoint.is_retired, checkpoint.saved) = (true, Saved::Behind),
        }
        let new = Partition::new(TopicId::NONE, target, 0, self.settings.batch_size);
        let is_closed = source != Source::Index(new.index());
        // Format 1 does not say whether its records have asked for the index.
        let is_sticky = self
            .backlogs
            .get(checkpoint.backlog)
            .is_some_and(|known| known.routing().sticky == new.index());
        let is_pinned = source == Source::Format1 && !is_sticky;
        let id = self.partitions.vacancy().ok_or(Limit::ProducerPartitions)?;
        self.insert_partition(
            id,
            Partition { producer, sequence, checkpoint, is_closed, is_pinned, ..new },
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
