//! Gives slots to the partitions of stored records, frees them, and follows a topic's number of partitions.

use crate::base::ids::{BacklogId, TopicId};
use crate::base::time::Time;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::backlog::Origin;
use crate::producer::checkpoint::snapshot::Source;
use crate::producer::checkpoint::{Checkpoint, Event};
use crate::producer::partition::Partition;
use crate::producer::record::{PartitionId, Target};

/// The number of failures after which a partition no longer holds up its topic's other records. It outlasts a leader election.
const STUCK: u8 = 10;
/// The time for which a new partition of a long backlog lets those of short ones go first.
const HEAD_START: Time = 30_000;

impl Partition {
    /// Returns `true` if a routing with up to `count` partitions can give records of a backlog to this one.
    fn is_routed_by(&self, backlog: BacklogId, count: i32) -> bool {
        self.checkpoint.backlog() == backlog
            && matches!(self.checkpoint.source(), Source::Index(index) if index < count)
    }
}

impl Producer<'_> {
    /// Returns `true` if the records of a backlog can get their partitions now.
    pub(super) fn can_assign(&self, cx: &Context<'_>, id: BacklogId) -> bool {
        let Some(backlog) = self.backlogs.get(id) else { return false };
        if backlog.unassigned() == 0
            || backlog.candidate().is_none()
            || backlog.awaits_slot()
            || self.yields_slot(backlog)
            || !self.topic(backlog.topic()).is_current()
        {
            return false;
        }
        let (old, new) = (backlog.routing().count, cx.topics.partition_count(backlog.topic()));
        // Even a record that names an index beyond both counts would get into a slot that was redirected from there.
        if self.partitions_of(id).any(|known| known.is_closed && known.is_routed_by(id, i32::MAX)) {
            return false;
        }
        let mut routed =
            self.partitions_of(id).filter(|known| known.is_routed_by(id, old.max(new)));
        let is_stuck = |known: &Partition| {
            known.has_records()
                && (known.failures >= STUCK || known.is_pinned && known.index() >= new)
        };
        // A new routing waits until the records of the old one are delivered, unless they cannot be.
        old == new || routed.any(is_stuck)
    }

    pub(crate) fn set_max_partitions(&mut self, count: usize) {
        self.spool.max_partitions = count;
    }

    /// Returns the number of further partitions for which there are slots, and room in the store.
    pub(super) fn free_slots(&self) -> usize {
        self.partitions
            .capacity()
            .min(self.spool.max_partitions)
            .saturating_sub(self.partitions.len())
    }

    /// Returns `true` if a backlog that has a slot may take another. Up to half of them are kept for backlogs that have none, since
    /// a partition that fails cannot give its slot back.
    fn has_spare_slot(&self) -> bool {
        let free = self.free_slots();
        if free > self.partitions.len().min(self.backlogs.len().max(1)) {
            return true;
        }
        let in_use = self
            .backlogs
            .values()
            .filter(|known| known.topic() != TopicId::NONE || known.unassigned() > 0);

        let without_slot = in_use.filter(|known| !known.has_slot()).count();
        // Missing partitions can wait for ever, so they also leave one for a topic that has yet to come.
        let has_missing = || {
            self.partitions.values().any(|known| {
                let backlog = self.backlogs.get(known.checkpoint.backlog());
                backlog
                    .is_some_and(|backlog| (1..=known.index()).contains(&backlog.routing().count))
            })
        };
        free > without_slot && (free > 1 || !has_missing())
    }

    /// Returns a free slot, if a backlog may have one.
    fn partition_vacancy(&self, backlog: BacklogId, has_spare: bool) -> Option<PartitionId> {
        let is_allowed = has_spare || self.lacks_slot(backlog) && self.free_slots() > 0;
        self.partitions.vacancy().filter(|_| is_allowed)
    }

    /// Adds a partition whose first record is at `first`. Returns `None` if the backlog has to wait for a slot.
    pub(super) fn add_routed_partition(
        &mut self,
        backlog: BacklogId,
        index: i32,
        first: u64,
        cx: &Context<'_>,
    ) -> Option<PartitionId> {
        let (id, owner) =
            (self.partition_vacancy(backlog, self.has_spare_slot())?, self.backlogs.get(backlog)?);
        let mut partition =
            Partition::new(owner.topic(), Target::Index(index), 0, self.settings.batch_size);
        partition.set_checkpoint(Checkpoint::new(backlog, Source::Index(index), first));
        // Recovery takes the partition that has waited longest, so those of short backlogs come first.
        partition.retry_at = cx.now().saturating_sub(if owner.is_short() { HEAD_START } else { 0 });
        let is_first = self.partitions_at(owner.topic(), partition.target).next().is_none();
        let candidate = owner.candidate().filter(|(candidate, _)| is_first && *candidate == index);
        // Either saves a Metadata request.
        partition.leader = candidate
            .map(|(_, leader)| leader)
            .or_else(|| self.leader_of_new(cx, owner.topic(), index));
        partition.is_new = partition.leader.is_none();
        self.insert_partition(id, partition);
        Some(id)
    }

    /// Frees slots, or changes a routing. Returns `false` if there is nothing to do.
    pub(super) fn advance_routing(&mut self, cx: &mut Context<'_>) -> bool {
        self.retire_idle(&mut |known| known.is_closed)
            || self.partitions.len() > self.spool.max_partitions && self.retire_some()
            || self.backlogs.values().any(|known| known.awaits_slot()) && self.provide_slot(cx)
            || self.backlogs.ids().filter(|id| self.advance_backlog(cx, *id)).count() > 0
    }

    /// Frees a partition slot, or lets the waiting backlogs go on if there is one. Returns `false` if all slots are busy.
    fn provide_slot(&mut self, cx: &mut Context<'_>) -> bool {
        let (has_spare, mut has_provided) = (self.has_spare_slot(), false);
        // They share one pass through the store, in which the oldest record gets the slot.
        for id in self.backlogs.ids() {
            if self.partition_vacancy(id, has_spare).is_some()
                && let Some(backlog) = self.backlogs.get_mut(id)
            {
                has_provided |= backlog.offer_slot();
            }
        }
        if !has_provided {
            self.handle_lack_of_slots(cx);
        }
        has_provided || self.retire_some()
    }

    fn advance_backlog(&mut self, cx: &mut Context<'_>, id: BacklogId) -> bool {
        if self.backlogs.get(id).is_some_and(|known| known.origin() == Origin::Released)
            && self.pending(id) == 0
        {
            self.retire_backlog(id);
            return true;
        }
        let Some(backlog) = self.backlogs.get_mut(id) else { return false };
        let count = cx.topics.partition_count(backlog.topic());
        let Some((candidate, _)) = backlog.candidate().filter(|_| count != backlog.routing().count)
        else {
            return false;
        };
        let widest = count.max(backlog.routing().count);
        let mut is_affected = |known: &Partition| known.is_routed_by(id, widest);
        if self.partitions.values().any(is_affected) {
            let is_drained =
                self.partitions.values().all(|known| !is_affected(known) || known.is_idle());
            self.flush(cx);
            return is_drained && self.retire_idle(&mut is_affected);
        }
        backlog.reroute(count, candidate);
        true
    }

    /// Frees idle slots: up to an eighth of those in use, which then share one sync.
    fn retire_some(&mut self) -> bool {
        let mut allowed = 0..self.partitions.len().div_ceil(8);
        self.retire_idle(&mut |_| allowed.next().is_some())
    }

    /// Frees the slots of the idle partitions that match. Returns `false` if there are none.
    fn retire_idle(&mut self, matches: &mut dyn FnMut(&Partition) -> bool) -> bool {
        let mut has_retired = false;
        for partition in
            self.partitions.values_mut().filter(|known| known.is_idle() && matches(known))
        {
            partition.apply(Event::Retire);
            // From now on, only the cursor says that its records are complete.
            if let Some(backlog) = self.backlogs.get_mut(partition.checkpoint.backlog()) {
                backlog.save_cursor();
            }
            has_retired = true;
        }
        if has_retired {
            self.identity.bump();
        }
        has_retired
    }

    /// Frees the slots of a backlog and of its partitions. Its records are discarded, and none may be in memory.
    pub(super) fn retire_backlog(&mut self, id: BacklogId) {
        if let Some(backlog) = self.backlogs.get_mut(id) {
            backlog.retire();
        }
        for partition in
            self.partitions.values_mut().filter(|known| known.checkpoint.backlog() == id)
        {
            partition.apply(Event::Retire);
        }
        self.identity.bump();
    }
}
