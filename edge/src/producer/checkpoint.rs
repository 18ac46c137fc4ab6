//! The producer's state across a restart: what it saves, how it is restored, and how it resumes.

use crate::base::ids::TopicId;
use crate::base::time::Time;
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::producer::backlog::StoredRecord;
use crate::producer::partition::{Partition, Saved};
use crate::producer::record::{PartitionId, Target};
use crate::producer::{Mode, Producer};
use crate::status::report::{Fate, Promise};

/// The fields of a [`Partition`] that survive a restart.
pub(crate) struct Checkpoint {
    pub(crate) topic: TopicId,
    pub(crate) target: Target,
    pub(crate) is_sticky: bool,
    pub(crate) epoch: i16,
    pub(crate) sequence_base: u64,
    pub(crate) completed: u64,
    pub(crate) log_offset: i64,
}

impl Producer<'_> {
    pub(crate) fn has_unsaved_id(&self) -> bool {
        self.identity.is_unsaved
    }

    /// Returns the producer id for the store. No batch may be sent until it is saved.
    pub(crate) fn checkpoint_id(&mut self) -> Option<i64> {
        self.identity.is_unsaved = false;
        self.identity.id
    }

    /// Returns the state of a partition for the store. No batch may be sent until it is saved.
    pub(crate) fn checkpoint(&mut self, id: PartitionId) -> Option<Checkpoint> {
        let partition = self.partitions.get_mut(id)?;
        partition.saved = Saved::Current;
        let Partition {
            topic, target, is_sticky, epoch, sequence_base, completed, log_offset, ..
        } = *partition;
        Some(Checkpoint { topic, target, is_sticky, epoch, sequence_base, completed, log_offset })
    }

    /// Prepares to load a store that has room for `max_partitions`. Forgets what an earlier attempt has restored.
    pub(crate) fn begin_restore(&mut self, max_partitions: u16) {
        self.partitions.clear();
        self.partitions.limit(max_partitions);
    }

    pub(crate) fn restore_id(&mut self, id: Option<i64>) {
        self.identity.id = id;
    }

    /// Restores the partition of the next slot. Returns `None` if there is no slot left.
    pub(crate) fn restore_partition(&mut self, checkpoint: &Checkpoint) -> Option<()> {
        let Checkpoint { topic, target, is_sticky, epoch, sequence_base, completed, log_offset } =
            *checkpoint;
        let new = Partition::new(topic, target, epoch, completed, self.settings.batch_size);
        let partition =
            Partition { is_sticky, sequence_base, log_offset, saved: Saved::Current, ..new };
        self.identity.last_epoch = self.identity.last_epoch.max(epoch);
        self.partitions.insert(self.partitions.vacancy()?, partition);
        Some(())
    }

    /// Counts a record that is in the store, without loading it.
    pub(crate) fn restore_record(&mut self, record: StoredRecord<'_>) {
        if let Some(partition) = self.partitions.get_mut(record.partition) {
            partition.appended = partition.appended.max(record.number + 1);
            partition.restored = Some((partition.appended - partition.completed) as u32);
        }
    }

    /// Starts with a store that takes records of up to `max_record` bytes, after everything in it was restored.
    pub(crate) fn start_durable(&mut self, cx: &mut Context<'_>, max_record: usize) {
        for partition in self.partitions.values() {
            self.ledger.accepted += partition.appended;
            self.ledger.stored += partition.appended;
            self.ledger.delivered += partition.completed;
        }
        (self.mode, self.guarantee) = (Mode::Durable { max_record }, Promise::Once);
        // The store may contain records to send, and records that the cluster has.
        (self.backlog.has_spilled, self.backlog.trimmable) = (true, 1);
        self.start(cx);
    }

    /// Notes the end of a partition's log. If the producer has never written to it, its records will come after that.
    pub(crate) fn observe_log_end(&mut self, cx: &mut Context<'_>, id: PartitionId, offset: i64) {
        if let Some(partition) = self.partitions.get_mut(id).filter(|known| known.log_offset < 0) {
            (partition.log_offset, partition.saved) = (offset, Saved::Invalid);
            cx.wake(Interest::Store);
        }
    }

    /// Holds the next request of a partition back until `time`.
    pub(crate) fn postpone(&mut self, id: PartitionId, time: Time) {
        if let Some(partition) = self.partitions.get_mut(id) {
            partition.schedule_retry(time);
        }
    }

    /// Resumes a partition after recovery. `found` is the number after the last record that the leader has, if it has any.
    pub(crate) fn resume(&mut self, cx: &mut Context<'_>, id: PartitionId, found: Option<u64>) {
        let Some(partition) = self.partitions.get_mut(id) else { return };
        // If the leader has more, the store has lost them, and their numbers now stand for other records.
        let most = partition.restored.take().unwrap_or(u32::MAX);
        let end = found.unwrap_or(0).min(partition.completed + u64::from(most));
        self.complete(cx, id, end, Fate::Delivered);

        let Some(partition) = self.partitions.get_mut(id) else { return };
        partition.rewind();
        partition.is_recovered = true;
        if let Some(spilled) = end.checked_sub(partition.completed) {
            self.ledger.delivered += spilled;
            self.backlog.trimmable += spilled as u32;
            partition.completed = end;
        }
        if !partition.has_records() {
            // No acknowledgement will follow.
            cx.resolve(partition.scope());
        }
        if found.is_some_and(|found| found != partition.completed) {
            self.bump_epoch(cx, id);
        }
        // Its slot may be free for another partition.
        self.assign_unpartitioned(cx);
    }

    /// Resumes a partition after its last acknowledged record, since the leader does not say which ones it has.
    pub(crate) fn resume_unverified(&mut self, cx: &mut Context<'_>, id: PartitionId) {
        self.guarantee = Promise::AtLeastOnce;
        self.resume(cx, id, None);
    }
}
