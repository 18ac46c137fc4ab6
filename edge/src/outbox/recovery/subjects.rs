//! The partitions as a recovery sees them, and the changes that it may make.

use crate::base::ids::TopicId;
use crate::base::time::Time;
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::outbox::catalog::Catalog;
use crate::outbox::checkpoint::Event;
use crate::outbox::checkpoint::findings::{Findings, Search, Verdict};
use crate::outbox::stored_partition::StoredPartition;
use crate::producer::record::PartitionId;
use crate::producer::sender::Sender;

/// Selects the partitions for a request.
pub(super) type Filter<'f> = &'f dyn Fn(PartitionId, StoredPartition<'_>) -> bool;

/// The partitions that a recovery can ask about.
pub(crate) struct Subjects<'c, 'd> {
    catalog: &'c mut Catalog<'d>,
    sender: &'c mut Sender<'d>,
}

impl<'c, 'd> Subjects<'c, 'd> {
    pub(crate) fn new(catalog: &'c mut Catalog<'d>, sender: &'c mut Sender<'d>) -> Self {
        Self { catalog, sender }
    }

    pub(super) fn sender(&self) -> &Sender<'d> {
        self.sender
    }

    pub(super) fn sender_mut(&mut self) -> &mut Sender<'d> {
        self.sender
    }

    pub(super) fn get(&self, id: PartitionId) -> Option<StoredPartition<'_>> {
        self.catalog.get(self.sender, id)
    }

    pub(super) fn ids(&self) -> impl Iterator<Item = PartitionId> + use<> {
        self.sender.partitions().ids()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (PartitionId, StoredPartition<'_>)> {
        self.ids().filter_map(|id| Some((id, self.get(id)?)))
    }

    /// Returns the topics that have a partition that `matches`. Requests list their partitions by topic.
    pub(super) fn topics_with(
        &self,
        cx: &Context<'_>,
        matches: Filter<'_>,
    ) -> impl Iterator<Item = TopicId> {
        cx.topics.all_ids().filter(move |topic| self.in_topic(*topic, matches).next().is_some())
    }

    /// Returns the partitions of a topic that `matches` selects.
    pub(super) fn in_topic(
        &self,
        topic: TopicId,
        matches: Filter<'_>,
    ) -> impl Iterator<Item = StoredPartition<'_>> {
        let partitions = self.sender.partitions().in_topic(topic);
        partitions
            .filter_map(move |(id, _)| self.get(id).filter(|partition| matches(id, *partition)))
    }

    pub(super) fn set_findings(&mut self, id: PartitionId, findings: Findings) {
        if let Some(checkpoint) = self.catalog.checkpoint_mut(id) {
            checkpoint.set_findings(findings);
        }
    }

    /// Notes that the log has none of the reserved records before `offset`, unless the search has met a hole.
    pub(super) fn set_log_offset(&mut self, id: PartitionId, offset: i64) {
        if let Some(partition) = self.sender.partition_mut(id) {
            partition.set_log_offset(offset);
        }
    }

    pub(super) fn set_search(&mut self, id: PartitionId, search: Search) {
        if let Some(checkpoint) = self.catalog.checkpoint_mut(id) {
            checkpoint.set_search(search);
        }
    }

    /// Has the store save the progress of a search.
    pub(super) fn save_search(&mut self, cx: &mut Context<'_>, id: PartitionId) {
        self.catalog.apply(self.sender, id, Event::SearchAdvanced);
        cx.wake(Interest::Store);
    }

    /// Takes the result of a recovery. The store's task acts on it.
    pub(super) fn handle_verdict(
        &mut self,
        cx: &mut Context<'_>,
        id: PartitionId,
        verdict: Verdict,
    ) {
        self.catalog.apply(self.sender, id, Event::Concluded(verdict));
        cx.wake(Interest::Store);
    }

    /// Sets the leader epoch of a partition that has none from metadata.
    pub(super) fn learn_leader_epoch(&mut self, id: PartitionId, epoch: i32) {
        if let Some(partition) =
            self.sender.partition_mut(id).filter(|partition| partition.leader_epoch() < 0)
        {
            partition.set_leader_epoch(epoch);
        }
    }

    /// Holds the next request of a partition back until `time`.
    pub(super) fn postpone(&mut self, id: PartitionId, time: Time) {
        if let Some(partition) = self.sender.partition_mut(id) {
            partition.schedule_retry(time);
        }
    }

    /// Counts a failure of a partition, and holds its next request back accordingly.
    pub(super) fn back_off(&mut self, cx: &mut Context<'_>, id: PartitionId) {
        if let Some(partition) = self.sender.partition_mut(id) {
            partition.back_off(cx);
        }
    }
}
