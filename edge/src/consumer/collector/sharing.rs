//! Lets topics share the fetch buffer, however fast the program reads each of them.
//!
//! Unread records hold the next request back for a moment, since the program usually reads them at once. After that, other topics
//! are fetched without them, and their batches displace them if there is no other room.

use crate::base::ids::TopicId;
use crate::base::time::{NEVER, Time};
use crate::consumer::assignment::Assignment;
use crate::consumer::buffer::{MAX_FETCH, SPEEDUP};
use crate::consumer::collector::Collector;
use crate::consumer::partition::{AssignedPartition, AssignmentId};
use crate::consumer::request::ConsumerRequest;
use crate::consumer::subscription::Subscription;
use crate::context::Context;

/// The time in which the program is expected to read the records that have arrived.
pub(in crate::consumer) const HOLD: Time = 1_000;

/// The most times that the size of a Fetch response is halved. Brokers send the first batch whole, however little is asked for.
const MAX_HALVINGS: u8 = 6;

impl Subscription {
    /// Returns the time for which unread records are safe. It doubles with each eviction, up to 64 s, so that a rare reader gets them too.
    fn patience(&self) -> Time {
        HOLD << self.evictions.min(6)
    }
}

impl Collector<'_> {
    /// Returns the time before which no request is sent, since the program is about to want more of a topic.
    pub(in crate::consumer) fn busy_until(&self, assignment: &Assignment<'_>) -> Time {
        holders(assignment).map(|(_, known)| known.arrived_at + HOLD).max().unwrap_or(0)
    }

    /// Returns the time until which a partition has to leave the buffer's marks to another one, which is about to use them.
    pub(in crate::consumer) fn marks_taken_until(
        &self,
        assignment: &Assignment<'_>,
        id: AssignmentId,
    ) -> Time {
        let is_reading = |owner: &AssignedPartition| {
            let subscription = assignment.subscriptions.get(owner.topic());
            !owner.is_failing()
                && !owner.is_revoked()
                && subscription.is_some_and(|known| !known.is_paused)
        };
        let marked = self.marked.filter(|(owner, _)| {
            *owner != id && assignment.partitions.get(*owner).is_some_and(is_reading)
        });
        marked.map_or(0, |(_, until)| until)
    }

    /// Returns the time for which the program has left the records of a topic unread.
    pub(in crate::consumer) fn neglected_for(
        &self,
        assignment: &Assignment<'_>,
        cx: &Context<'_>,
        topic: TopicId,
    ) -> Time {
        let neglected = assignment.subscriptions.get(topic).filter(|known| !known.wants_records());
        neglected.map_or(0, |known| cx.now() - known.arrived_at)
    }

    /// Returns the number of bytes to ask for. Unread records may keep half of the buffer.
    pub(in crate::consumer) fn fetch_size(&self) -> usize {
        if self.is_quick {
            return SPEEDUP * MAX_FETCH;
        }
        let size = self.buffer.capacity() / if self.buffer.has_unread() { 2 } else { 1 };
        MAX_FETCH.min(size) >> self.halvings
    }

    /// Notes that the group's session has expired. If a response was arriving, heartbeats may have waited for it on a slow link.
    pub(in crate::consumer) fn handle_session_expiry(&mut self) {
        if self.buffer_user.is_some() && self.halvings < MAX_HALVINGS {
            self.halvings += 1;
        }
    }

    /// Returns the time at which to abandon a response that holds up other topics. The program has not read it `since` then.
    pub(in crate::consumer) fn yield_at(
        &self,
        assignment: &Assignment<'_>,
        request: &ConsumerRequest,
        since: Time,
    ) -> Time {
        let blocks_others = self.buffer_user == Some(request.connection)
            && assignment.subscriptions.values().any(Subscription::wants_records);
        let patience = holders(assignment).map(|(_, known)| known.patience()).max();
        patience.filter(|_| blocks_others).map_or(NEVER, |patience| since + patience)
    }

    /// Frees some room for a batch of `topic`. Returns `false` if the program has to read records first.
    pub(super) fn make_room(
        &mut self,
        assignment: &mut Assignment<'_>,
        cx: &Context<'_>,
        topic: TopicId,
    ) -> bool {
        let has_own = holders(assignment).any(|(id, _)| id == topic);
        let others = holders(assignment).filter(|(id, _)| *id != topic);
        // Moving batches that are about to be read would take more time than it saves.
        if others
            .map(|(_, known)| known.arrived_at + HOLD)
            .max()
            .map_or(has_own, |time| cx.now() < time)
        {
            return false;
        }
        self.evict(assignment, cx, topic, self.buffer.usable() / 2)
            || !has_own && self.evict(assignment, cx, topic, 0)
    }

    /// Compacts the buffer, and drops the batches of other topics that would not begin before `end`. Returns `false` if that frees nothing.
    pub(super) fn evict(
        &mut self,
        assignment: &mut Assignment<'_>,
        cx: &Context<'_>,
        topic: TopicId,
        end: usize,
    ) -> bool {
        assignment.subscriptions.values_mut().for_each(|subscription| subscription.cursor = None);
        self.buffer.compact(|batch, start| {
            let Some(subscription) = assignment.subscriptions.get_mut(batch.origin.topic) else {
                return false;
            };
            let is_safe = batch.origin.topic == topic
                || start < end
                || cx.now() < subscription.arrived_at + subscription.patience();
            if is_safe && !subscription.is_paused {
                subscription.cursor.get_or_insert(start as u32);
                return true;
            }
            if let Some(partition) = assignment.partitions.get_mut(batch.origin.partition) {
                partition.refetch(batch.header.base_offset);
            }
            if subscription.wants_records() {
                subscription.pause();
            }
            false
        })
    }
}

/// Returns the subscriptions with unread records.
fn holders<'a>(
    assignment: &'a Assignment<'_>,
) -> impl Iterator<Item = (TopicId, &'a Subscription)> {
    assignment.subscriptions.iter().filter(|(_, known)| known.cursor.is_some())
}
