//! Gives slots to the partitions of stored records, frees them, and follows a topic's number of partitions.

use crate::base::ids::{BacklogId, TopicId};
use crate::base::time::Time;
use crate::context::Context;
use crate::outbox::backlog::{Backlog, Origin};
use crate::outbox::catalog::Catalog;
use crate::outbox::checkpoint::snapshot::Source;
use crate::outbox::checkpoint::{Checkpoint, Event};
use crate::outbox::stored_partition::StoredPartition;
use crate::producer::record::{PartitionId, Target};
use crate::producer::sender::Sender;

/// The time for which a new partition of a long backlog lets those of short ones go first.
const HEAD_START: Time = 30_000;

/// Shares the partition slots among the backlogs.
#[derive(Default)]
pub(crate) struct Router {
    /// The number of partitions for whose values the store has room.
    max_partitions: usize,
}

impl Router {
    pub(crate) fn set_max_partitions(&mut self, count: usize) {
        self.max_partitions = count;
    }

    /// Returns the number of further partitions for which there are slots, and room in the store.
    pub(super) fn free_slots(&self, sender: &Sender<'_>) -> usize {
        sender
            .partitions()
            .capacity()
            .min(self.max_partitions)
            .saturating_sub(sender.partitions().len())
    }

    /// Returns `true` if a backlog that has a slot may take another. Up to half of them are kept for backlogs that have none, since
    /// a partition that fails cannot give its slot back.
    fn has_spare_slot(&self, catalog: &Catalog<'_>, sender: &Sender<'_>) -> bool {
        let (free, backlogs) = (self.free_slots(sender), catalog.backlogs());
        if free > sender.partitions().len().min(backlogs.len().max(1)) {
            return true;
        }
        let in_use = backlogs
            .values()
            .filter(|backlog| backlog.topic() != TopicId::NONE || backlog.unassigned() > 0);
        let without_slot = in_use.filter(|backlog| !backlog.has_slot()).count();
        // Missing partitions can wait for ever, so they also leave one for a topic that has yet to come.
        let is_missing = |partition: StoredPartition<'_>| {
            let backlog = backlogs.get(partition.checkpoint().backlog());
            backlog
                .is_some_and(|backlog| (1..=partition.index()).contains(&backlog.routing().count))
        };
        free > without_slot && (free > 1 || !catalog.partitions(sender).any(is_missing))
    }

    /// Returns a free slot, if a backlog may have one.
    fn vacancy(
        &self,
        sender: &Sender<'_>,
        backlog: &Backlog,
        has_spare: bool,
    ) -> Option<PartitionId> {
        let is_allowed = has_spare || !backlog.has_slot() && self.free_slots(sender) > 0;
        sender.partitions().vacancy().filter(|_| is_allowed)
    }

    /// Adds the partition `index` of a backlog, whose first record has the number `first`. Returns `None` if there is no slot for it.
    pub(super) fn add_partition(
        &self,
        catalog: &mut Catalog<'_>,
        sender: &mut Sender<'_>,
        cx: &Context<'_>,
        backlog_id: BacklogId,
        index: i32,
        first: u64,
    ) -> Option<PartitionId> {
        let backlog = catalog.backlogs().get(backlog_id)?;
        let id = self.vacancy(sender, backlog, self.has_spare_slot(catalog, sender))?;
        let (topic, target) = (backlog.topic(), Target::Index(index));
        let is_first = sender.partitions().at(topic, target).next().is_none();
        let candidate =
            backlog.candidate().filter(|(candidate, _)| is_first && *candidate == index);
        // Either saves a Metadata request.
        let leader =
            candidate.map(|(_, leader)| leader).or_else(|| sender.leader_of_new(cx, topic, index));
        let mut partition = sender.new_partition(topic, target, 0);
        // Recovery takes the partition that has waited longest, so those of short backlogs come first.
        partition.begin(
            leader,
            cx.now().saturating_sub(if backlog.is_short() { HEAD_START } else { 0 }),
        );
        catalog.insert(
            sender,
            id,
            partition,
            Checkpoint::new(backlog_id, Source::Index(index), first),
        );
        Some(id)
    }

    /// Frees slots, or changes a routing. Returns `false` if there is nothing to do.
    pub(super) fn advance(
        &self,
        catalog: &mut Catalog<'_>,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
    ) -> bool {
        retire_idle(catalog, sender, &mut |partition| partition.is_closed())
            || sender.partitions().len() > self.max_partitions && retire_some(catalog, sender)
            || catalog.backlogs().values().any(Backlog::awaits_slot)
                && self.provide_slot(catalog, sender, cx)
            || catalog
                .backlogs()
                .ids()
                .filter(|id| advance_backlog(catalog, sender, cx, *id))
                .count()
                > 0
    }

    /// Frees a partition slot, or lets the waiting backlogs go on if there is one. Returns `false` if all slots are busy.
    fn provide_slot(
        &self,
        catalog: &mut Catalog<'_>,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
    ) -> bool {
        let (has_spare, mut has_provided) = (self.has_spare_slot(catalog, sender), false);
        // They share one pass through the store, in which the oldest record gets the slot.
        for backlog in catalog.backlogs_mut().values_mut() {
            has_provided |=
                self.vacancy(sender, backlog, has_spare).is_some() && backlog.offer_slot();
        }
        if !has_provided {
            sender.handle_lack_of_slots(cx);
        }
        has_provided || retire_some(catalog, sender)
    }
}

/// Retires a released backlog that is empty, or follows a new number of partitions. Returns `false` if there is nothing to do.
fn advance_backlog(
    catalog: &mut Catalog<'_>,
    sender: &mut Sender<'_>,
    cx: &mut Context<'_>,
    id: BacklogId,
) -> bool {
    let Some(backlog) = catalog.backlogs().get(id) else { return false };
    if backlog.origin() == Origin::Released && catalog.pending(sender, id) == 0 {
        catalog.retire_backlog(sender, id);
        return true;
    }
    let count = cx.topics.partition_count(backlog.topic());
    let Some((candidate, _)) = backlog.candidate().filter(|_| count != backlog.routing().count)
    else {
        return false;
    };
    // The routing changes only after the partitions that either routing can name are drained, and their slots freed.
    let widest = count.max(backlog.routing().count);
    let mut is_affected = |partition: StoredPartition<'_>| partition.is_routed_by(id, widest);
    if catalog.partitions(sender).any(is_affected) {
        let is_drained = catalog
            .partitions(sender)
            .all(|partition| !is_affected(partition) || partition.is_idle());
        sender.flush(cx);
        return is_drained && retire_idle(catalog, sender, &mut is_affected);
    }
    if let Some(backlog) = catalog.backlog_mut(id) {
        backlog.reroute(count, candidate);
    }
    true
}

/// Frees idle slots: up to an eighth of those in use, which then share one sync.
fn retire_some(catalog: &mut Catalog<'_>, sender: &mut Sender<'_>) -> bool {
    let mut allowed = 0..sender.partitions().len().div_ceil(8);
    retire_idle(catalog, sender, &mut |_| allowed.next().is_some())
}

/// Frees the slots of the idle partitions that match. Returns `false` if there are none.
fn retire_idle(
    catalog: &mut Catalog<'_>,
    sender: &mut Sender<'_>,
    matches: &mut dyn FnMut(StoredPartition<'_>) -> bool,
) -> bool {
    let mut has_retired = false;
    for id in sender.partitions().ids() {
        let Some(partition) =
            catalog.get(sender, id).filter(|partition| partition.is_idle() && matches(*partition))
        else {
            continue;
        };
        // From now on, only the cursor says that its records are complete.
        if let Some(backlog) = catalog.backlog_mut(partition.checkpoint().backlog()) {
            backlog.save_cursor();
        }
        catalog.apply(sender, id, Event::Retire);
        has_retired = true;
    }
    if has_retired {
        // If one of the partitions comes back, its sequence numbers begin at 0.
        sender.identity_mut().bump();
    }
    has_retired
}
