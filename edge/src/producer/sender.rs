//! Decides when the batch of a partition is due, and whether it may be sent.

use crate::base::ids::NodeId;
use crate::base::time::{NEVER, Time};
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::checkpoint::Event;
use crate::producer::isolation::Isolation;
use crate::producer::partition::{Partition, Pipeline};
use crate::schedule::Schedule;

/// The batches that a connection may send.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Batches {
    All,
    /// One for each partition that has had none. Then the connection moves to another broker.
    FirstOfTurn,
}

impl Batches {
    fn include(self, partition: &Partition) -> bool {
        self == Self::All || !partition.has_had_turn
    }
}

impl Producer<'_> {
    pub(crate) fn schedule(&self, cx: &Context<'_>, schedule: &mut Schedule) {
        self.schedule_refreshes(cx, schedule);
        if !cx.random.is_distinct()
            && !self.identity.current().is_valid()
            && !self.is_idle()
            && self.is_started()
        {
            // Records without a key get no leader before that.
            schedule.add(cx, None, self.identity.retry_at());
        }
        for partition in self.partitions.values().filter(|known| known.has_records()) {
            let time = match partition.queue.has_unsent() && partition.leader.is_some() {
                true => self.batch_due_at(partition),
                false if partition.retry_at > cx.now() => partition.retry_at,
                false => NEVER,
            };
            // Any broker can give a producer id, and refuse it.
            schedule.add(cx, partition.leader.filter(|_| !self.identity.is_refused()), time);
        }
    }

    fn batch_due_at(&self, partition: &Partition) -> Time {
        partition
            .batch_due_at(self.is_flushing, self.settings.request_size)
            .max(self.identity.retry_at())
    }

    /// Returns the time of the next request for a broker, if there are records to send to it.
    pub(crate) fn next_request_at(&self, node: Option<NodeId>, batches: Batches) -> Option<Time> {
        let partitions = self.partitions.values().filter(|known| {
            known.leader == node && known.queue.has_unsent() && batches.include(known)
        });
        partitions.map(|known| self.batch_due_at(known)).min()
    }

    /// Lets the batches with a known leader begin to linger, so that no connection opens or moves for them before they are
    /// due. Those for the `connected` broker begin once they could be sent.
    pub(crate) fn begin_linger(&mut self, now: Time, connected: Option<NodeId>) {
        for partition in self.partitions.values_mut() {
            if partition.queue.has_unsent()
                && partition.leader.is_some()
                && partition.leader != connected
            {
                // Records of an earlier run have waited long enough.
                let oldest = partition.queue.first().and_then(|first| self.buffer.number(first));
                let is_old = oldest.is_some_and(|number| number < self.outcomes.first());
                partition.linger_until.get_or_insert(if is_old {
                    now
                } else {
                    now + self.settings.linger
                });
            }
        }
    }

    /// Returns `true` if a batch for a broker is due and can be sent. Linger begins once nothing else holds a batch back.
    ///
    /// A batch that is due takes along those that linger. So the store prepares all of them together.
    pub(crate) fn poll_ready(
        &mut self,
        cx: &mut Context<'_>,
        node: NodeId,
        batches: Batches,
    ) -> bool {
        let (mut is_ready, mut needs_store, linger_until) =
            (false, false, cx.now() + self.settings.linger);
        for id in self.partitions.ids() {
            let Some(known) =
                self.partitions.get(id).filter(|known| self.is_open(cx, known, node, batches))
            else {
                continue;
            };
            let is_numbered = self.is_numbered(known);
            let Some(partition) = self.partitions.get_mut(id) else { continue };
            partition.linger_until.get_or_insert(linger_until);
            if cx.now() >= partition.batch_due_at(self.is_flushing, self.settings.request_size) {
                (is_ready, needs_store) = (is_ready || is_numbered, needs_store || !is_numbered);
            }
        }
        if needs_store && self.is_durable() {
            self.request_reservations(cx, node, batches);
        }
        is_ready
    }

    fn request_reservations(&mut self, cx: &mut Context<'_>, node: NodeId, batches: Batches) {
        for id in self.partitions.ids() {
            let is_wanted = |known: &Partition| {
                self.is_open(cx, known, node, batches)
                    && !self.is_numbered(known)
                    && known.retry_at <= cx.now()
            };
            if self.partitions.get(id).is_some_and(is_wanted)
                && let Some(partition) = self.partitions.get_mut(id)
                && !partition.checkpoint.is_batch_due()
            {
                partition.apply(Event::BatchDue);
                cx.wake(Interest::Store);
            }
        }
    }

    /// Returns `true` if the next batch of a partition has its sequence numbers, or can take them.
    pub(super) fn is_numbered(&self, partition: &Partition) -> bool {
        self.producer_of(partition).is_valid()
            && (partition.permit.numbered() > 0 || !self.is_durable())
    }

    /// Returns `true` if a partition has records for a broker, and no earlier batch holds them back.
    pub(super) fn is_open(
        &self,
        cx: &Context<'_>,
        partition: &Partition,
        node: NodeId,
        batches: Batches,
    ) -> bool {
        if !partition.queue.has_unsent()
            || partition.leader != Some(node)
            || !batches.include(partition)
        {
            return false;
        }
        let is_open = match partition.pipeline {
            Pipeline::Open => true,
            Pipeline::InDoubt => partition.queue.is_retry(),
            Pipeline::Draining | Pipeline::Renumbering | Pipeline::Restarting => false,
        };
        let is_safe = if self.is_durable() {
            partition.is_cleared()
        } else {
            // A broker that does not know the producer accepts any batch as the first one, so the first must be acknowledged
            // before others follow. It can forget a producer whose records have no timestamp at any moment. After a failure, the
            // next one is likely too, and would waste the batches behind it. A batch that leaves out invalid records has to begin
            // with the oldest record, since its sequence numbers are not counted.
            partition.flights.is_empty()
                || partition.failures == 0
                    && partition.isolation == Isolation::Off
                    && cx.clock.unix_time().is_some()
                    && cx.now() < partition.remembered_until
        };
        is_open && is_safe
    }
}
