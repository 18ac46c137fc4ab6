//! Tells whether the program has read its partitions to their ends, and how far it is behind.
//!
//! Each Fetch response names the end of its partitions. That holds for as long as the client keeps fetching without a failure.

use crate::base::ids::TopicId;
use crate::base::time::Time;
use crate::base::wakers::Interest;
use crate::consumer::assignment::Assignment;
use crate::consumer::partition::AssignedPartition;
use crate::consumer::request::ConsumerRequest;
use crate::consumer::settings::OffsetStore;
use crate::consumer::subscription::Choice;
use crate::context::Context;
use crate::status::problems::Scope;

impl Assignment<'_> {
    /// Returns `true` if the program has taken all records that the chosen partitions of a topic have lately had.
    pub(crate) fn is_caught_up(&self, cx: &Context<'_>, topic: TopicId) -> bool {
        let Some(subscription) = self.subscriptions.get(topic) else { return false };
        let count = cx.topics.partition_count(topic);
        let is_read = |known: &AssignedPartition| {
            subscription.is_gone(known.index(), count)
                || known.is_at_end()
                    && known.is_owned()
                    && !subscription.awaits_swap(known, cx.now())
        };
        self.is_assigned(cx, topic)
            && subscription.is_drained()
            && cx.now() < self.ends_expire_at(cx)
            // The refresh can show further partitions.
            && !cx.topics.expects_refresh(topic)
            && self.partitions.of(topic).all(is_read)
    }

    /// Returns `true` if the partitions of a topic that the consumer has to read have their slots.
    pub(in crate::consumer) fn is_assigned(&self, cx: &Context<'_>, topic: TopicId) -> bool {
        let Some(subscription) = self.subscriptions.get(topic) else { return false };
        let count = cx.topics.partition_count(topic);
        match (self.offset_store, subscription.choice) {
            // A member cannot tell an empty assignment from one that waits for other members.
            (Some(OffsetStore::Group), _) => {
                self.partitions.of(topic).next().is_some()
                    && !cx.problems.contains(Scope::Assign(topic))
            }
            (_, Choice::All) => subscription.partition_count.is_some_and(|known| known >= count),
            _ => subscription.partition_count.is_some(),
        }
    }

    /// Stops relying on the ends of the partitions, since the client has stopped fetching.
    pub(crate) fn forget_ends(&mut self) {
        self.partitions.values_mut().for_each(AssignedPartition::expire_end);
    }

    /// Stops relying on them if no Fetch request has had a response for long.
    pub(in crate::consumer) fn expire_ends(&mut self, cx: &Context<'_>) {
        if cx.now() >= self.ends_expire_at(cx) {
            self.forget_ends();
        }
    }

    /// Returns the time by which a working client has a response to its next Fetch request, even from another broker.
    pub(in crate::consumer) fn ends_expire_at(&self, cx: &Context<'_>) -> Time {
        let request = self.max_wait() + cx.timing.request_timeout(true);
        self.ends_asked_at + 2 * request + cx.timing.connect_timeout()
    }

    /// Notes that a Fetch request has a response.
    pub(in crate::consumer) fn renew_ends(&mut self, cx: &Context<'_>, request: &ConsumerRequest) {
        if self.ends_asked_at != request.sent_at {
            self.expire_ends(cx);
            self.ends_asked_at = self.ends_asked_at.max(request.sent_at);
        }
    }

    /// Notes the end of the partition that a Fetch response is at.
    pub(in crate::consumer) fn handle_end(
        &mut self,
        cx: &Context<'_>,
        request: &mut ConsumerRequest,
        end: i64,
    ) {
        self.renew_ends(cx, request);
        if let Some(partition) = request.current(&mut self.partitions) {
            request.has_first_end |= partition.current_end().is_none();
            partition.set_end(end);
        }
    }

    /// Notes that a Fetch response has no batches for its current partition, although it had room for some.
    pub(in crate::consumer) fn handle_no_batches(
        &mut self,
        cx: &mut Context<'_>,
        request: &ConsumerRequest,
    ) {
        if let Some(partition) =
            request.current(&mut self.partitions).filter(|known| !known.is_at_end())
        {
            partition.lower_end();
            cx.wake(Interest::Progress);
        }
    }

    /// Returns `true` if [`is_caught_up`](Self::is_caught_up) waits for the response to a request.
    pub(in crate::consumer) fn seeks_end(&self, request: &ConsumerRequest) -> bool {
        self.partitions().any(|known| request.includes(known) && !known.is_at_end())
    }

    /// Returns `true` if a partition of a topic is about to get its first response, and records of others could come before that.
    pub(in crate::consumer) fn lacks_ends(&self, topic: TopicId) -> bool {
        self.partitions.ranks_of(topic).len() > 1
            && self.partitions.of(topic).any(|known| {
                known.end().is_none() && known.leader().is_some() && !known.is_failing()
            })
    }

    /// Returns the lowest partition of a topic that the consumer reads, from `index` on.
    pub(crate) fn next_partition(&self, topic: TopicId, index: i32) -> Option<i32> {
        let ranks = self.partitions.first_rank(topic, index)..self.partitions.ranks_of(topic).end;
        let mut partitions = ranks.filter_map(|rank| self.partitions.at(rank));
        partitions.find(|known| !known.is_revoked()).map(AssignedPartition::index)
    }

    /// Returns the offset from which the program gets the records of a partition, once that is known.
    pub(crate) fn position(&self, topic: TopicId, index: i32) -> Option<i64> {
        self.position_in(self.owned(topic, index)?)
    }

    /// Returns the number of offsets from the position in a partition to its end, if both are known.
    pub(crate) fn partition_lag(&self, topic: TopicId, index: i32) -> Option<u64> {
        self.lag_in(self.owned(topic, index)?)
    }

    /// Returns the sum for the partitions of a topic, if it is known for all.
    pub(crate) fn lag(&self, cx: &Context<'_>, topic: TopicId) -> Option<u64> {
        let subscription = self.subscriptions.get(topic).filter(|_| self.is_assigned(cx, topic))?;
        let count = cx.topics.partition_count(topic);
        let mut read = (self.partitions.of(topic))
            .filter(|known| !known.is_revoked() && !subscription.is_gone(known.index(), count));
        read.try_fold(0_u64, |sum, known| Some(sum.saturating_add(self.lag_in(known)?)))
    }

    pub(in crate::consumer) fn owned(
        &self,
        topic: TopicId,
        index: i32,
    ) -> Option<&AssignedPartition> {
        self.partitions.find(topic, index).filter(|known| !known.is_revoked())
    }

    fn position_in(&self, partition: &AssignedPartition) -> Option<i64> {
        // Batches without records for the program, such as transaction markers, are passed once it has read all before them.
        let is_drained = self.subscriptions.get(partition.topic())?.is_drained();
        if is_drained { partition.fetch_offset() } else { partition.position() }
    }

    fn lag_in(&self, partition: &AssignedPartition) -> Option<u64> {
        Some(partition.end()?.saturating_sub(self.position_in(partition)?).max(0) as u64)
    }
}
