//! Decides which stored records are loaded, and how much memory they get.
//!
//! The records of short backlogs pass those of long ones, so that an alarm does not wait for old readings. They get *express* passes
//! through the store, and memory beyond the usual limit. Such a pass begins where the last one has ended, so it reads nothing twice.

use crate::base::ids::BacklogId;
use crate::context::Context;
use crate::outbox::Outbox;
use crate::outbox::backlog::{Backlog, SHORT};
use crate::outbox::catalog::Catalog;
use crate::outbox::stored_partition::StoredPartition;
use crate::producer::sender::Sender;

/// The number of failures after which a partition no longer holds up its topic's other records. It outlasts a leader election.
const STUCK: u8 = 10;

/// An express pass stops loading once the records of short backlogs fill `1 / EXPRESS_PARTS` of the buffer.
const EXPRESS_PARTS: usize = 8;

/// The part of the record buffer that records from the store may fill before loading stops, except in an express pass.
/// Each value is a number of eighths.
#[derive(Clone, Copy)]
pub(crate) enum LoadShare {
    /// The share while a consumer waits to take its fetch buffer out of the record buffer.
    Smallest = 1,
    /// The usual share, which leaves room for new records on their way to the store.
    Normal = 2,
    /// The share while new records have to wait for the delivery of stored ones, or a batch in doubt has to be loaded whole.
    Largest = 6,
}

/// The rules for loading, applied to the current state.
#[derive(Clone, Copy)]
pub(crate) struct LoadPolicy<'a> {
    outbox: &'a Outbox<'a>,
    sender: &'a Sender<'a>,
}

impl<'a> LoadPolicy<'a> {
    pub(crate) fn new(outbox: &'a Outbox<'_>, sender: &'a Sender<'_>) -> Self {
        Self { outbox, sender }
    }

    fn catalog(self) -> &'a Catalog<'a> {
        &self.outbox.catalog
    }

    fn partitions(self) -> impl Iterator<Item = StoredPartition<'a>> {
        self.catalog().partitions(self.sender)
    }

    /// Returns `true` if the store has records that could be sent.
    pub(super) fn is_wanted(self, cx: &Context<'_>) -> bool {
        self.partitions().any(StoredPartition::wants_load)
            || !self.awaits_metadata(cx)
                && self.catalog().backlogs().ids().any(|id| self.can_assign(cx, id))
    }

    /// Returns `true` if a backlog is about to get its metadata. Waiting for it saves a pass through the store.
    fn awaits_metadata(self, cx: &Context<'_>) -> bool {
        self.catalog().backlogs().values().any(|backlog| {
            backlog.unassigned() > 0
                && backlog.candidate().is_none()
                && cx.topics.expects_refresh(backlog.topic())
        })
    }

    /// Returns `true` if a partition lacks some of its reserved records, and can take them.
    pub(super) fn loads_reserved(self) -> bool {
        self.partitions().any(StoredPartition::loads_reserved)
    }

    /// Returns the share that holds for the next pass, if the other parts ask for `share`.
    pub(super) fn adjust(self, share: LoadShare) -> LoadShare {
        // A broker recognizes a batch only if it is sent again whole.
        if self.outbox.intake.lacks_backlog() || self.loads_reserved() {
            LoadShare::Largest
        } else {
            share
        }
    }

    /// Returns `true` if a partition has all of its reserved records in memory, or the next pass loads further ones.
    pub(super) fn gets_whole_batch(self, partition: StoredPartition<'_>) -> bool {
        partition.queue().len() >= partition.reserved()
            || partition.loads_reserved() && self.has_room(LoadShare::Largest)
    }

    /// Returns `true` if another record may be loaded.
    pub(super) fn has_room(self, share: LoadShare) -> bool {
        let buffer = self.sender.buffer();
        // New records do not count, since a program that always has some would otherwise stop all deliveries.
        !buffer.is_exhausted()
            && self.sender.queued_size() <= buffer.capacity() / 8 * share as usize
            && !buffer.is_above(LoadShare::Largest as usize, 0)
    }

    /// Returns `true` if stored records follow as soon as those in flight have made room, whichever broker they are for.
    pub(crate) fn is_reloading(self) -> bool {
        self.catalog().backlogs().values().any(|backlog| backlog.unassigned() > 0)
            && !self.has_room(LoadShare::Normal)
            && self
                .sender
                .partitions()
                .values()
                .any(|partition| partition.is_in_flight() && partition.failures() == 0)
    }

    /// Returns `true` if the records of a backlog can get their partitions now.
    pub(super) fn can_assign(self, cx: &Context<'_>, id: BacklogId) -> bool {
        let Some(backlog) = self.catalog().backlogs().get(id) else { return false };
        if backlog.unassigned() == 0
            || backlog.candidate().is_none()
            || backlog.awaits_slot()
            || self.yields_slot(backlog)
            || !self.sender.topic(backlog.topic()).is_current()
        {
            return false;
        }
        let (old, new) = (backlog.routing().count, cx.topics.partition_count(backlog.topic()));
        let partitions = || self.catalog().partitions_of(self.sender, id);
        // Even a record that names an index beyond both counts would get into a slot that was redirected from there.
        if partitions()
            .any(|partition| partition.is_closed() && partition.is_routed_by(id, i32::MAX))
        {
            return false;
        }
        let is_stuck = |partition: StoredPartition<'_>| {
            partition.is_routed_by(id, old.max(new))
                && partition.has_records()
                && (partition.failures() >= STUCK
                    || partition.is_pinned() && partition.index() >= new)
        };
        // A new routing waits until the records of the old one are delivered, unless they cannot be.
        old == new || partitions().any(is_stuck)
    }

    /// Returns `true` if a partition and its backlog are short.
    pub(super) fn is_short(self, partition: StoredPartition<'_>) -> bool {
        partition.waiting() <= SHORT
            && self
                .catalog()
                .backlogs()
                .get(partition.checkpoint().backlog())
                .is_some_and(Backlog::is_short)
    }

    /// Returns the number of bytes that an express pass may load now, or `None` if none is needed.
    pub(super) fn express_allowance(self, cx: &Context<'_>) -> Option<usize> {
        let backlogs = self.catalog().backlogs();
        let has_long = backlogs.values().any(|backlog| !backlog.is_short())
            || self.sender.partitions().values().any(|partition| partition.unqueued() > SHORT);
        if !has_long || self.sender.buffer().is_exhausted() {
            return None;
        }
        let short = || self.partitions().filter(|partition| self.is_short(*partition));
        let is_wanted = short().any(StoredPartition::wants_load)
            || !self.awaits_metadata(cx) && backlogs.ids().any(|id| self.can_assign_early(cx, id));
        let used: usize = short().map(|partition| partition.queued_size()).sum();
        self.sender
            .buffer()
            .longest(EXPRESS_PARTS)
            .checked_sub(used)
            .filter(|left| is_wanted && *left > 0)
    }

    /// Returns `true` if the records of a backlog can get their partitions in an express pass.
    pub(super) fn can_assign_early(self, cx: &Context<'_>, id: BacklogId) -> bool {
        let backlog = self.catalog().backlogs().get(id);
        backlog.is_some_and(|backlog| {
            backlog.is_short()
                && self.can_assign(cx, id)
                && (backlog.has_slot() || self.has_slots_for_short())
        })
    }

    /// Returns `true` if a long backlog has to let its partitions drain, since a short one waits for its first slot.
    fn yields_slot(self, backlog: &Backlog) -> bool {
        let is_waiting =
            |other: &Backlog| other.awaits_slot() && other.is_short() && !other.has_slot();
        !backlog.is_short()
            && self.catalog().backlogs().values().any(is_waiting)
            && self.has_slots_for_short()
    }

    /// Returns `true` if long backlogs keep a slot even if each short one gets its first. Otherwise, the oldest record gets the next
    /// one, so that many small topics cannot starve a busy one.
    fn has_slots_for_short(self) -> bool {
        let wanted = self.catalog().backlogs().values().filter(|backlog| {
            backlog.unassigned() > 0 && backlog.is_short() && !backlog.has_slot()
        });
        let others = self.partitions().filter(|partition| !self.is_short(*partition));
        self.outbox.router.free_slots(self.sender) + others.count() > wanted.count()
    }
}
