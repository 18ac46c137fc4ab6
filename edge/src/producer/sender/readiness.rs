//! Decides when the batch of a partition is due, whether it may be sent, and how large it gets.

use crate::base::ids::NodeId;
use crate::base::time::{NEVER, Time};
use crate::connection::MAX_IN_FLIGHT;
use crate::context::Context;
use crate::producer::keeper::{Keeper, Notice};
use crate::producer::partition::Partition;
use crate::producer::permit::Permit;
use crate::producer::sender::{REQUEST_OVERHEAD, Sender};
use crate::producer::timestamp::MAX_RECORD_OVERHEAD;
use crate::schedule::Schedule;
use kafka_codec::record::BATCH_HEADER_LEN;

/// A bound on the size of a topic in a request, without its name and its partitions.
pub(super) const TOPIC_OVERHEAD: usize = 20;

/// The batches that a connection may send.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Batches {
    All,
    /// One for each partition that has had none. Then the connection moves to another broker.
    FirstOfTurn,
}

impl Batches {
    /// Returns `true` if they include the next batch of a partition, on a connection to `node`.
    pub(super) fn include(self, partition: &Partition, node: Option<NodeId>) -> bool {
        partition.leader() == node && (self == Self::All || !partition.has_had_turn())
    }
}

impl Sender<'_> {
    /// Returns `true` if records wait, and there is no producer id for them.
    pub(crate) fn needs_id(&self) -> bool {
        !self.identity.current().is_valid() && !self.is_idle() && self.is_started()
    }

    pub(crate) fn schedule(&self, cx: &Context<'_>, schedule: &mut Schedule) {
        for time in self.topics.values().filter_map(|topic| topic.refresh_at()) {
            if time > cx.now() {
                schedule.add(cx, None, time);
            }
        }
        if !cx.random.is_distinct() && self.needs_id() {
            // Records without a key get no leader before that.
            schedule.add(cx, None, self.identity.retry_at());
        }
        for partition in self.partitions.values().filter(|partition| partition.has_records()) {
            let time = match partition.queue().has_unsent() && partition.leader().is_some() {
                true => self.batch_due_at(partition),
                false if partition.retry_at() > cx.now() => partition.retry_at(),
                false => NEVER,
            };
            // Any broker can give a producer id, and refuse it.
            schedule.add(cx, partition.leader().filter(|_| !self.identity.is_refused()), time);
        }
    }

    fn batch_due_at(&self, partition: &Partition) -> Time {
        partition
            .batch_due_at(self.is_flushing, self.settings.request_size)
            .max(self.identity.retry_at())
    }

    /// Returns the time of the next request for a broker, if there are records to send to it.
    pub(crate) fn next_request_at(&self, node: Option<NodeId>, batches: Batches) -> Option<Time> {
        let waiting = self
            .partitions
            .values()
            .filter(|partition| batches.include(partition, node) && partition.queue().has_unsent());
        waiting.map(|partition| self.batch_due_at(partition)).min()
    }

    /// Lets the batches with a known leader begin to linger, so that no connection opens or moves for them before they are
    /// due. Those for the `connected` broker begin once they could be sent.
    pub(crate) fn begin_linger(&mut self, now: Time, connected: Option<NodeId>) {
        for partition in self.partitions.values_mut() {
            let (queue, leader) = (partition.queue(), partition.leader());
            if queue.has_unsent() && leader.is_some() && leader != connected {
                // Records of an earlier run have waited long enough.
                let oldest = queue.first().and_then(|first| self.buffer.number(first));
                let is_old = oldest.is_some_and(|number| number < self.outcomes.first());
                partition.begin_linger(if is_old { now } else { now + self.settings.linger });
            }
        }
    }

    /// Returns `true` if a batch for a broker is due and can be sent. Linger begins once nothing else holds a batch back.
    ///
    /// A batch that is due takes along those that linger. So if it needs a permit, the keeper is asked for all of them together.
    pub(crate) fn poll_ready(
        &mut self,
        keeper: &mut dyn Keeper,
        cx: &mut Context<'_>,
        node: NodeId,
        batches: Batches,
    ) -> bool {
        let (mut is_ready, mut needs_permit) = (false, false);
        let is_open = |cx: &Context<'_>, partition: &Partition| {
            batches.include(partition, Some(node)) && partition.is_open(cx)
        };
        for id in self.partitions.ids() {
            let Some(partition) =
                self.partitions.get(id).filter(|partition| is_open(cx, partition))
            else {
                continue;
            };
            let is_numbered = self.is_numbered(partition);
            let Some(partition) = self.partitions.get_mut(id) else { continue };
            partition.begin_linger(cx.now() + self.settings.linger);
            if cx.now() >= partition.batch_due_at(self.is_flushing, self.settings.request_size) {
                (is_ready, needs_permit) = (is_ready || is_numbered, needs_permit || !is_numbered);
            }
        }
        if needs_permit {
            for id in self.partitions.ids() {
                let is_due = |partition: &Partition| {
                    is_open(cx, partition)
                        && !self.is_numbered(partition)
                        && partition.retry_at() <= cx.now()
                };
                if self.partitions.get(id).is_some_and(is_due) {
                    keeper.handle(self, cx, id, Notice::BatchDue);
                }
            }
        }
        is_ready
    }

    /// Returns `true` if the next batch of a partition has its sequence numbers, or can take them.
    pub(super) fn is_numbered(&self, partition: &Partition) -> bool {
        self.producer_of(partition).is_valid()
            && !matches!(partition.permit(), Permit::Limited { records: 0, .. })
    }

    /// Returns the number of queued records that the next permit of a partition should have.
    ///
    /// They follow the pace. If other partitions have enough for all requests in flight, they take half of one, since larger batches
    /// could leave half of each request empty.
    pub(crate) fn records_to_permit(&self, cx: &Context<'_>, partition: &Partition) -> u32 {
        let (settings, queue, pace) =
            (&self.settings, partition.queue(), self.pace.limit() as usize);
        let is_crowded = self.queued_size()
            >= partition.queued_size() + (MAX_IN_FLIGHT - 1) * settings.request_size;
        if !is_crowded && queue.size() as usize <= pace {
            return queue.len();
        }
        let overhead = REQUEST_OVERHEAD
            + TOPIC_OVERHEAD
            + settings.client_id_len
            + cx.topic_name(partition.topic()).len();
        // One batch at a time needs room for its compressed copy.
        let half = settings.request_size / (1 + settings.compression.room_for(1));
        let mut room = pace.min(if is_crowded { half } else { usize::MAX }).checked_sub(overhead);
        let fitting = queue.unsent_sizes(&self.buffer).take_while(|size| {
            room = room.and_then(|room| room.checked_sub(*size as usize + MAX_RECORD_OVERHEAD));
            room.is_some()
        });
        (fitting.count() as u32).max(1)
    }

    /// Returns a bound on the room that the next request for a broker needs for its first batch, besides its names.
    pub(crate) fn longest_request(&self, node: Option<NodeId>) -> usize {
        let at_broker = self.partitions.values().filter(|partition| partition.leader() == node);
        let longest = at_broker
            .map(|partition| partition.longest_batch(&self.buffer, self.pace.limit()))
            .max();
        REQUEST_OVERHEAD + self.settings.compression.room_for(longest.unwrap_or(BATCH_HEADER_LEN))
    }

    /// Returns `true` if the next record of a partition was accepted for a larger request size.
    pub(crate) fn has_oversized_record(&self, cx: &Context<'_>) -> bool {
        self.partitions.values().any(|partition| {
            partition.queue().next_size(&self.buffer) as usize
                > self.room_in_request(cx.topic_name(partition.topic()))
        })
    }

    /// Returns `true` if a batch is in flight.
    pub(crate) fn awaits_response(&self) -> bool {
        self.partitions.values().any(Partition::is_in_flight)
    }

    /// Returns `true` if a batch was sent, and may have to be sent again.
    pub(crate) fn has_unacknowledged_batch(&self) -> bool {
        self.partitions
            .values()
            .map(Partition::queue)
            .any(|queue| queue.sent() > 0 || queue.is_retry())
    }
}
