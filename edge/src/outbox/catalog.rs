//! Knows the owner of each incomplete record in the store: a backlog until it has a partition, and then that partition.
//!
//! [`names`] finds the topics of the backlogs.

mod names;

use crate::base::ids::{BacklogId, TopicId};
use crate::base::index::IndexMemory;
use crate::base::slots::{SlotMemory, Slots};
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::outbox::backlog::Backlog;
use crate::outbox::backlog::table::Backlogs;
use crate::outbox::checkpoint::snapshot::Source;
use crate::outbox::checkpoint::{Checkpoint, Event};
use crate::outbox::inventory::{Inventory, Totals};
use crate::outbox::saved::Saved;
use crate::outbox::stored_partition::StoredPartition;
use crate::producer::partition::Partition;
use crate::producer::record::{PartitionId, Target};
use crate::producer::sender::Sender;
use kafka_codec::tuned;

/// The state that the values of a store describe.
///
/// Each partition of the sender has a checkpoint with the same id, and the permit that follows from it.
pub(crate) struct Catalog<'d> {
    backlogs: Backlogs<'d>,
    checkpoints: Slots<'d, PartitionId, Checkpoint>,
    inventory: Inventory,
    /// The state of the value with the producer id, unless the sender has changed that since.
    identity: Saved,
}

/// The memory of an outbox.
pub(crate) struct OutboxMemory<'d> {
    /// A slot for each partition slot of the sender.
    pub(crate) checkpoints: SlotMemory<'d, Checkpoint>,
    pub(crate) backlogs: SlotMemory<'d, Backlog>,
    /// Each has a link for each backlog slot.
    pub(crate) indexes: [IndexMemory<'d>; 2],
}

/// The owner of a record that is incomplete, as far as the store knows.
#[derive(Clone, Copy)]
pub(super) enum Owner {
    /// The record has no partition yet, and would get the one with this index.
    Backlog(BacklogId, i32),
    Partition(PartitionId),
}

impl<'d> Catalog<'d> {
    pub(super) fn new(memory: OutboxMemory<'d>) -> Self {
        Self {
            backlogs: Backlogs::new(memory.backlogs, memory.indexes),
            checkpoints: Slots::new(memory.checkpoints),
            inventory: Inventory::default(),
            identity: Saved::Current,
        }
    }

    /// Lets the table of checkpoints grow to `capacity` slots.
    #[cfg(feature = "std")]
    pub(super) fn allow_growth(&mut self, capacity: u16) {
        self.checkpoints.allow_growth(capacity);
    }

    pub(super) fn backlogs(&self) -> &Backlogs<'d> {
        &self.backlogs
    }

    pub(super) fn backlogs_mut(&mut self) -> &mut Backlogs<'d> {
        &mut self.backlogs
    }

    pub(super) fn backlog_mut(&mut self, id: BacklogId) -> Option<&mut Backlog> {
        self.backlogs.get_mut(id)
    }

    pub(super) fn inventory(&self) -> &Inventory {
        &self.inventory
    }

    pub(super) fn inventory_mut(&mut self) -> &mut Inventory {
        &mut self.inventory
    }

    pub(super) fn totals(&self) -> &Totals {
        self.inventory.totals()
    }

    pub(super) fn checkpoints(&self) -> &Slots<'d, PartitionId, Checkpoint> {
        &self.checkpoints
    }

    /// Returns a checkpoint for a change that is no transition. Transitions use [`apply`](Self::apply).
    pub(super) fn checkpoint_mut(&mut self, id: PartitionId) -> Option<&mut Checkpoint> {
        self.checkpoints.get_mut(id)
    }

    /// Makes a transition of a partition's checkpoint, and gives the sender the permit that follows from it.
    #[inline(never)]
    pub(super) fn apply(&mut self, sender: &mut Sender<'_>, id: PartitionId, event: Event) {
        if let Some((checkpoint, partition)) =
            self.checkpoints.get_mut(id).zip(sender.partition_mut(id))
        {
            checkpoint.apply(event);
            partition.set_permit(checkpoint.permit());
        }
    }

    tuned! {
        pub(super) fn get<'p>(
            &'p self,
            sender: &'p Sender<'_>,
            id: PartitionId,
        ) -> Option<StoredPartition<'p>> {
            Some(StoredPartition::new(sender.partitions().get(id)?, self.checkpoints.get(id)?))
        }
    }

    pub(super) fn partitions<'p>(
        &'p self,
        sender: &'p Sender<'_>,
    ) -> impl Iterator<Item = StoredPartition<'p>> {
        self.checkpoints.ids().filter_map(|id| self.get(sender, id))
    }

    /// Returns the partitions of a backlog, which have its topic.
    pub(super) fn partitions_of<'p>(
        &'p self,
        sender: &'p Sender<'_>,
        backlog: BacklogId,
    ) -> impl Iterator<Item = StoredPartition<'p>> {
        let topic = self.backlogs.get(backlog).map_or(TopicId::NONE, Backlog::topic);
        let partitions =
            sender.partitions().in_topic(topic).filter_map(|(id, _)| self.get(sender, id));
        partitions.filter(move |partition| partition.checkpoint().backlog() == backlog)
    }

    /// Puts a partition and its checkpoint into the free slot `id`.
    pub(super) fn insert(
        &mut self,
        sender: &mut Sender<'_>,
        id: PartitionId,
        mut partition: Partition,
        checkpoint: Checkpoint,
    ) {
        if let Some(backlog) = self.backlogs.get_mut(checkpoint.backlog()) {
            backlog.add_slot();
            if partition.is_closed() {
                backlog.note_redirection();
            }
        }
        partition.set_permit(checkpoint.permit());
        sender.partitions_mut().insert(id, partition);
        self.checkpoints.insert(id, checkpoint);
    }

    /// Frees the slot of a partition.
    pub(super) fn remove(&mut self, sender: &mut Sender<'_>, id: PartitionId) {
        if let Some(backlog) = self
            .checkpoints
            .get(id)
            .and_then(|checkpoint| self.backlogs.get_mut(checkpoint.backlog()))
        {
            backlog.remove_slot();
        }
        sender.partitions_mut().remove(id);
        self.checkpoints.remove(id);
    }

    /// Frees all slots. No record may be in memory.
    pub(super) fn clear(&mut self, sender: &mut Sender<'_>) {
        sender.partitions_mut().clear();
        self.checkpoints.clear();
        self.backlogs.clear();
    }

    /// Has the next saves free the slots of a backlog and of its partitions. Its records are discarded, and none may be in memory.
    pub(super) fn retire_backlog(&mut self, sender: &mut Sender<'_>, backlog: BacklogId) {
        if let Some(backlog) = self.backlogs.get_mut(backlog) {
            backlog.retire();
        }
        for id in self.checkpoints.ids() {
            if self.checkpoints.get(id).is_some_and(|checkpoint| checkpoint.backlog() == backlog) {
                self.apply(sender, id, Event::Retire);
            }
        }
        // If one of the partitions comes back, its sequence numbers begin at 0.
        sender.identity_mut().bump();
    }

    /// Returns the owner of the record with this `number`, which a backlog has taken for `target`, or `None` if it is complete.
    pub(super) fn owner(
        &self,
        sender: &Sender<'_>,
        id: BacklogId,
        target: Target,
        number: u64,
    ) -> Option<Owner> {
        let backlog = self.backlogs.get(id).filter(|_| number >= self.totals().oldest)?;
        let index = backlog.routing().index(target);
        if number >= backlog.cursor() {
            return Some(Owner::Backlog(id, index));
        }
        let partition = self.routed_partition(sender, id, index)?;
        let checkpoint = self.checkpoints.get(partition)?;
        let is_dropped = (checkpoint.reservation().end()..backlog.floor()).contains(&number);
        (number >= checkpoint.progress().reported() && !is_dropped)
            .then_some(Owner::Partition(partition))
    }

    /// Returns the slot for the records that a backlog routes to `index`.
    pub(super) fn routed_partition(
        &self,
        sender: &Sender<'_>,
        id: BacklogId,
        index: i32,
    ) -> Option<PartitionId> {
        let is_routed = |(slot, _): &(PartitionId, _)| {
            self.checkpoints.get(*slot).is_some_and(|checkpoint| {
                checkpoint.backlog() == id && checkpoint.source() == Source::Index(index)
            })
        };
        let (backlog, partitions) = (self.backlogs.get(id)?, sender.partitions());
        let found = partitions.at(backlog.topic(), Target::Index(index)).find(is_routed);
        let redirected = || partitions.in_topic(backlog.topic()).find(is_routed);
        found.or_else(|| backlog.has_redirected().then(redirected)?).map(|(id, _)| id)
    }

    /// Returns the number of incomplete records of a backlog.
    pub(super) fn pending(&self, sender: &Sender<'_>, id: BacklogId) -> u64 {
        let assigned = |partition: StoredPartition<'_>| {
            partition.waiting() + u64::from(partition.checkpoint().reservation().missing())
        };
        self.backlogs.get(id).map_or(0, Backlog::unassigned)
            + self.partitions_of(sender, id).map(assigned).sum::<u64>()
    }

    /// Returns the number of incomplete records of all backlogs.
    pub(super) fn all_pending(&self, sender: &Sender<'_>) -> u64 {
        self.backlogs.ids().map(|id| self.pending(sender, id)).sum()
    }

    /// Returns `true` if records are on their way to a broker that takes them.
    pub(super) fn is_delivering(&self, sender: &Sender<'_>) -> bool {
        self.partitions(sender).any(|partition| {
            !partition.queue().is_empty() && partition.accepts_load() && partition.failures() == 0
        })
    }

    /// Returns the state of the value with the producer id.
    pub(super) fn identity(&self, sender: &Sender<'_>) -> Saved {
        if sender.identity().has_changed() { Saved::Dirty } else { self.identity }
    }

    /// Has the value with the producer id saved. It also has the cluster id and the totals.
    pub(super) fn save_identity(&mut self, cx: &mut Context<'_>) {
        self.identity = Saved::Dirty;
        cx.wake(Interest::Store);
    }

    pub(super) fn handle_identity_saved(&mut self) {
        self.identity = Saved::Unsynced;
    }

    /// Notes that all saved values, and the records before `end`, survive a power cut.
    pub(super) fn handle_synced(&mut self, sender: &mut Sender<'_>, end: u64) {
        self.identity.sync();
        let mut oldest = end;
        for backlog in self.backlogs.values_mut() {
            backlog.handle_synced();
            if backlog.unassigned() > 0 {
                oldest = oldest.min(backlog.cursor());
            }
        }
        for id in self.checkpoints.ids() {
            if self
                .checkpoints
                .get(id)
                .is_some_and(|checkpoint| checkpoint.saved() == Saved::Unsynced)
            {
                self.apply(sender, id, Event::Synced);
            }
            let Some(checkpoint) =
                self.checkpoints.get_mut(id).filter(|checkpoint| !checkpoint.is_format_1())
            else {
                continue;
            };
            if let Some(backlog) = self.backlogs.get(checkpoint.backlog())
                && checkpoint.progress().done() >= checkpoint.reservation().end()
            {
                checkpoint.skip_dropped(backlog.floor());
            }
            if checkpoint.saved() != Saved::Current
                || sender.partitions().get(id).is_some_and(Partition::has_records)
            {
                oldest = oldest.min(checkpoint.progress().reported());
            }
        }
        self.inventory.handle_synced(end, oldest);
    }

    /// Lets the sequence numbers of a partition begin at 0 in a new epoch, which cancels its reservation.
    pub(super) fn drop_sequence(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        id: PartitionId,
    ) {
        if sender.drop_sequence(id) {
            self.apply(sender, id, Event::Cancel);
            cx.wake(Interest::Store);
        }
    }

    /// Reports that the unacknowledged records of a partition, except for the first `confirmed`, may be written twice.
    pub(super) fn count_as_uncertain(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        id: PartitionId,
        confirmed: u32,
    ) {
        let Some(partition) =
            self.get(sender, id).filter(|partition| !partition.checkpoint().is_uncertain())
        else {
            return;
        };
        let count = partition.reserved().max(partition.queue().tried()).saturating_sub(confirmed);
        self.apply(sender, id, Event::CountedAsUncertain);
        self.risk_duplicates(sender, cx, count.into());
    }

    /// Gives up the sequence numbers of a partition. A batch that may be in the log with them becomes uncertain.
    pub(super) fn abandon_attempt(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        id: PartitionId,
    ) {
        if sender.partitions().get(id).is_some_and(Partition::has_attempt) {
            self.count_as_uncertain(sender, cx, id, 0);
        }
        self.drop_sequence(sender, cx, id);
    }

    /// Lowers the promise for the rest of the run, and counts the records that may be written twice.
    pub(super) fn risk_duplicates(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        count: u64,
    ) {
        sender.outcomes_mut().weaken_promise(cx);
        self.inventory.count_uncertain(count);
    }
}
