//! Keeps the reserve of a store, and some memory on the way to it, for topics with few waiting records.
//!
//! Any topic can turn out to be missing or forbidden after an outage. If its records had filled the store, no other topic could
//! send, since a store frees the room between waiting records only if that is large.

use crate::base::ids::{BacklogId, TopicId, ValueKey};
use crate::context::Context;
use crate::outbox::catalog::Catalog;
use crate::outbox::intake::{Intake, oldest};
use crate::producer::admission::{PATIENCE, Rejections, is_missing};
use crate::producer::partition::Partition;
use crate::producer::record::{SendError, Target};
use crate::producer::sender::Sender;

/// The number of stored records up to which a topic may use the reserve.
const RECORDS_IN_RESERVE: u64 = 8;

impl Intake {
    pub(crate) fn set_nearly_full(&mut self, is_nearly_full: bool) {
        // Dropping records makes room for any topic.
        self.is_nearly_full = is_nearly_full && !self.drops_oldest;
    }

    /// Notes how many records the store holds, since it is full.
    pub(crate) fn handle_full(&mut self, catalog: &Catalog<'_>, sender: &Sender<'_>) {
        let totals = catalog.totals();
        let without_gaps =
            sender.outcomes().first().max(catalog.inventory().compacted_end()).max(totals.oldest);
        let held = self.pushed_end.saturating_sub(without_gaps.min(totals.completed()));
        self.capacity = self.capacity.max(held);
    }

    /// Notes for later runs that the next record has found no room. Returns the backlog to save, unless that is known already, or
    /// acknowledgements are about to make room.
    pub(crate) fn mark_full(
        &self,
        catalog: &mut Catalog<'_>,
        sender: &Sender<'_>,
    ) -> Option<(BacklogId, ValueKey)> {
        let id = catalog.backlogs().own(oldest(sender)?.topic)?;
        if catalog.inventory().is_marked_full() || catalog.is_delivering(sender) {
            return None;
        }
        catalog.inventory_mut().mark_full();
        Some((id, catalog.backlogs().get(id)?.key()?))
    }

    /// Returns `true` if new records have to wait in memory. `has_failed` is `true` if the last push has found no room.
    pub(crate) fn is_full(
        &self,
        catalog: &Catalog<'_>,
        sender: &Sender<'_>,
        cx: &Context<'_>,
        has_failed: bool,
    ) -> bool {
        has_failed && oldest(sender).is_some()
            || self.is_held_back(catalog, sender, cx)
            || catalog.inventory().is_marked_full()
    }

    /// Checks that a new record of `size` bytes may wait in memory for the store.
    pub(super) fn check_room(
        &self,
        catalog: &Catalog<'_>,
        sender: &Sender<'_>,
        cx: &Context<'_>,
        topic: TopicId,
        target: Target,
        size: usize,
    ) -> Result<(), SendError> {
        let rejections = Rejections::new(sender, cx);
        rejections.check_share(topic, target, || {
            let is_crowded =
                rejections.has_working_topic() && self.is_half_rejected(catalog, rejections);
            !self.drops_oldest
                && (is_crowded || self.has_used_reserve(catalog, sender, cx, topic, target))
        })?;
        // New records take up to half of the buffer, whose last eighth is for topics with few records. Other topics also leave that
        // half to loaded records, unless they must not wait for the cluster. An empty inbox always takes a record, or loaded
        // records could keep new ones out of a store that has room.
        let half = sender.buffer().capacity() / 8 * 4;
        let (all, new) = (sender.buffer().used() + size, sender.inbox().size() + size);
        let has_room = all <= half && new <= half - half / 8
            || new <= half
                && (self.drops_oldest || new == size || has_few_records(catalog, sender, topic));
        if has_room { Ok(()) } else { Err(SendError::Full) }
    }

    /// Returns `true` if the records of rejected topics and partitions take half of the store.
    fn is_half_rejected(&self, catalog: &Catalog<'_>, rejections: Rejections<'_>) -> bool {
        let backlogs =
            catalog.backlogs().values().filter(|backlog| rejections.of_topic(backlog.topic()) > 0);
        let count = rejections.in_partitions(1).count
            + backlogs.map(|backlog| backlog.unassigned()).sum::<u64>();
        (1..=2 * count).contains(&self.capacity)
    }

    /// Returns `true` if the store has only its reserve left, and a record has to leave that to other topics.
    ///
    /// The records of missing partitions count only against further ones, so that they do not stop their own topic.
    fn has_used_reserve(
        &self,
        catalog: &Catalog<'_>,
        sender: &Sender<'_>,
        cx: &Context<'_>,
        topic: TopicId,
        target: Target,
    ) -> bool {
        let Some(backlog) = self.is_nearly_full.then(|| catalog.backlogs().own(topic)).flatten()
        else {
            return false;
        };
        let is_missing = |target| is_missing(cx, topic, target);
        let missing = catalog
            .partitions_of(sender, backlog)
            .filter(|partition| is_missing(partition.target()) && !is_missing(target));
        let excused: u64 = missing.map(|partition| partition.waiting()).sum();
        let has_other = sender.topics().iter().any(|(id, _)| id != topic)
            || catalog.backlogs().values().any(|other| other.topic() != topic);
        has_other && catalog.pending(sender, backlog) - excused >= RECORDS_IN_RESERVE
    }

    /// Returns `true` if the next record to push has to stay out of the reserve.
    pub(crate) fn is_held_back(
        &self,
        catalog: &Catalog<'_>,
        sender: &Sender<'_>,
        cx: &Context<'_>,
    ) -> bool {
        oldest(sender).is_some_and(|record| {
            self.has_used_reserve(catalog, sender, cx, record.topic, record.target)
                && !clears_way(catalog, sender, cx, record.topic, record.target)
        })
    }

    /// Returns `true` if the next record to push has to be refused, since the cluster rejects it, and other topics would have to wait for it.
    pub(super) fn gives_way(
        &self,
        catalog: &Catalog<'_>,
        sender: &Sender<'_>,
        cx: &Context<'_>,
    ) -> bool {
        self.is_held_back(catalog, sender, cx)
            && oldest(sender).is_some_and(|record| {
                Rejections::new(sender, cx).of(record.topic, record.target) >= PATIENCE
            })
    }
}

/// Returns `true` if a record may use the reserve after all, since one of a topic with few records waits after it.
///
/// Records are stored in order. The reserve comes back, since the cluster is taking the records of this `topic`.
fn clears_way(
    catalog: &Catalog<'_>,
    sender: &Sender<'_>,
    cx: &Context<'_>,
    topic: TopicId,
    target: Target,
) -> bool {
    let is_flowing = |(_, partition): (_, &Partition)| {
        partition.completed() > 0 && partition.failures() == 0 && partition.leader().is_some()
    };
    Rejections::new(sender, cx).of(topic, target) == 0
        && sender.partitions().in_topic(topic).any(is_flowing)
        && sender.topics().iter().any(|(id, other)| {
            other.unpartitioned() > 0 && id != topic && has_few_records(catalog, sender, id)
        })
}

fn has_few_records(catalog: &Catalog<'_>, sender: &Sender<'_>, topic: TopicId) -> bool {
    let stored = catalog.backlogs().own(topic).map_or(0, |id| catalog.pending(sender, id));
    stored + u64::from(sender.topic(topic).unpartitioned()) < RECORDS_IN_RESERVE
}
