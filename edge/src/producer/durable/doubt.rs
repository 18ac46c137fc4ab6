//! Spares a partition its recovery where the truth is known without it.

use crate::base::wakers::Interest;
use crate::cluster::topics::TopicTag;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::checkpoint::findings::Search;
use crate::producer::checkpoint::{Doubt, Event};
use crate::producer::partition::Partition;
use crate::producer::permit::{Gate, Permit};
use crate::producer::record::PartitionId;

impl Partition {
    /// Returns `true` if the store knows the sequence numbers of the next batch, and it cannot end up in the log twice unnoticed.
    pub(crate) fn is_cleared(&self) -> bool {
        self.flights.is_empty()
            && match self.permit {
                Permit::Limited { gate: Gate::Open, .. } => true,
                Permit::Limited { gate: Gate::OpenIfWhole, records, .. } => {
                    self.queue.len() >= records
                }
                _ => false,
            }
    }
}

impl Producer<'_> {
    /// Brings the doubts of all partitions up to date with the clock and the topic ids. This precedes each request.
    pub(crate) fn review_doubts(&mut self, cx: &mut Context<'_>) {
        let now = cx.clock.trusted_seconds();
        for id in self.partitions.ids() {
            self.follow_topic_id(cx, id);
            self.review_age(cx, id, now);
        }
    }

    /// Begins anew in a topic that was recreated.
    fn follow_topic_id(&mut self, cx: &mut Context<'_>, id: PartitionId) -> Option<()> {
        let partition = self.partitions.get_mut(id).filter(|known| known.flights.is_empty())?;
        let (old, new) = (partition.checkpoint.topic_tag(), cx.topics.tag(partition.topic));
        if new == old || new == TopicTag::NONE {
            return None;
        }
        if old != TopicTag::NONE {
            self.give_up_sequence(cx, id, new);
        } else {
            partition.apply(Event::TopicIdentified(new));
        }
        Some(())
    }

    /// Decides whether a batch in doubt is young enough to be sent again as it is.
    fn review_age(&mut self, cx: &mut Context<'_>, id: PartitionId, now: u32) -> Option<()> {
        let partition = self.partitions.get(id)?;
        let gets_whole =
            partition.queue.len() >= partition.reserved() || self.can_load_reserved(partition);
        let partition = self.partitions.get_mut(id)?;
        let reservation = *partition.checkpoint.reservation();
        if now == 0 && reservation.made_at() != 0 && partition.checkpoint.is_settled() {
            partition.apply(Event::ClockLost);
            cx.wake(Interest::Store);
        }
        let age = now.checked_sub(reservation.made_at()).filter(|_| reservation.made_at() != 0);
        // The other half allows for clocks that differ.
        let is_recognizable = age.is_some_and(|age| age < self.settings.deduplication_window / 2)
            && reservation.missing() == 0
            && gets_whole
            && partition.search() == Search::default();
        partition.apply(Event::Aged { is_recognizable });
        Some(())
    }

    /// Returns `true` if the acknowledgement of a new batch is that of an earlier one, which a copy of the store has sent.
    ///
    /// Kafka names a `timestamp` in a topic with CreateTime only for a duplicate. A topic that has changed to LogAppendTime names one from
    /// after the batch was sent.
    pub(crate) fn is_taken_for_copy(
        &mut self,
        id: PartitionId,
        timestamp: i64,
        sent_at: i64,
    ) -> bool {
        let Some(partition) = self.partitions.get_mut(id) else { return false };
        let had_create_time = partition.checkpoint.has_create_time();
        partition.checkpoint.set_create_time(timestamp < 0);
        had_create_time && (0..sent_at).contains(&timestamp)
    }

    /// Takes back an attempt that is surely not in the log.
    pub(crate) fn retract_attempt(&mut self, id: PartitionId) {
        let Some(partition) = self.partitions.get_mut(id) else { return };
        partition.apply(Event::NotAppended);
        if partition.checkpoint.doubt() == Doubt::None {
            partition.queue.forget_attempts(&mut self.buffer);
            // After a restart, a reservation is a doubt. Cancelling it after each retry would wear the flash out.
            if partition.failures == 0 {
                partition.apply(Event::Cancel);
            }
        }
    }
}
