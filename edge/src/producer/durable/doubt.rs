//! Spares a partition its recovery where the truth is known without it.

use crate::base::wakers::Interest;
use crate::cluster::topics::TopicTag;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::checkpoint::{Check, Doubt, Search};
use crate::producer::partition::Partition;
use crate::producer::record::PartitionId;
use crate::producer::saved::Saved;

impl Partition {
    /// Returns `true` if the store knows the sequence numbers of the next batch, and it cannot end up in the log twice unnoticed.
    pub(crate) fn is_cleared(&self) -> bool {
        let checkpoint = &self.checkpoint;
        // A broker recognizes a batch only if it is whole.
        let may_repeat = checkpoint.is_recognizable && self.queue.len() >= checkpoint.reserved;
        self.flights.is_empty()
            && checkpoint.saved == Saved::Current
            && (checkpoint.check == Check::Passed || may_repeat)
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
        let (old, new) = (partition.checkpoint.topic_tag, cx.topics.tag(partition.topic));
        if new == old || new == TopicTag::NONE {
            return None;
        }
        partition.checkpoint.topic_tag = new;
        if old != TopicTag::NONE {
            partition.checkpoint.log_offset = 0;
            self.give_up_sequence(cx, id);
        } else if partition.checkpoint.check == Check::Passed {
            // The offset may be one of an earlier topic.
            partition.checkpoint.check = Check::Pending;
        }
        Some(())
    }

    /// Decides whether a batch in doubt is young enough to be sent again as it is.
    fn review_age(&mut self, cx: &mut Context<'_>, id: PartitionId, now: u32) -> Option<()> {
        let partition = self.partitions.get(id)?;
        let gets_whole =
            partition.queue.len() >= partition.reserved() || self.can_load_reserved(partition);
        let checkpoint = &mut self.partitions.get_mut(id)?.checkpoint;
        if now == 0 && checkpoint.reserved_at != 0 && checkpoint.check == Check::Passed {
            // The next attempt has no timestamp, so brokers can forget it at any moment.
            (checkpoint.reserved_at, checkpoint.saved) = (0, Saved::Behind);
            cx.wake(Interest::Store);
        }
        let age = now.checked_sub(checkpoint.reserved_at).filter(|_| checkpoint.reserved_at != 0);
        // The other half allows for clocks that differ.
        checkpoint.is_recognizable = age
            .is_some_and(|age| age < self.settings.deduplication_window / 2)
            && (checkpoint.doubt, checkpoint.check) == (Doubt::Sent, Check::Pending)
            && checkpoint.missing == 0
            && gets_whole
            && checkpoint.search == Search::default();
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
        core::mem::replace(&mut partition.checkpoint.has_create_time, timestamp < 0)
            && (0..sent_at).contains(&timestamp)
    }

    /// Takes back an attempt that is surely not in the log.
    pub(crate) fn retract_attempt(&mut self, id: PartitionId) {
        let Some(partition) = self.partitions.get_mut(id) else { return };
        partition.checkpoint.doubt = partition.checkpoint.earlier_doubt;
        if partition.checkpoint.doubt == Doubt::None {
            partition.queue.forget_attempts(&mut self.buffer);
            // After a restart, a reservation is a doubt. Cancelling it after each retry would wear the flash out.
            if partition.failures == 0 {
                partition.checkpoint.cancel_reservation();
            }
        }
    }
}
