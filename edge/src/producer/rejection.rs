//! Keeps topics that are missing or forbidden from taking the room that others need.
//!
//! Their records wait, since somebody may create the topic or the ACL.

use crate::base::ids::TopicId;
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::producer::entry::{Entry, State};
use crate::producer::record::SendError;
use crate::producer::{Mode, Producer};
use crate::status::report::{Fate, Reason};

/// The number of rejections after which a topic is not just being created. The default backoffs add up to about 20 seconds.
const PATIENCE: u8 = 10;

impl Producer<'_> {
    /// Returns the number of consecutive failures of a topic that is missing or forbidden, and otherwise 0.
    fn rejections(&self, cx: &Context<'_>, topic: TopicId) -> u8 {
        if cx.topics.is_refused(topic) {
            cx.topics.failures(topic)
        } else {
            self.topic(topic).denials
        }
    }

    /// Returns the number of waiting records in topics with at least `rejections`, and the size of those in memory.
    fn rejected(&self, cx: &Context<'_>, rejections: u8) -> (u64, usize) {
        let is_rejected = |topic| self.rejections(cx, topic) >= rejections;
        let (mut count, mut size) = (0, 0);
        for (_, topic) in self.topics.iter().filter(|(id, _)| is_rejected(*id)) {
            (count, size) =
                (count + u64::from(topic.unpartitioned), size + topic.unpartitioned_size as usize);
        }
        for known in self.partitions.values().filter(|known| is_rejected(known.topic)) {
            (count, size) =
                (count + (known.appended - known.completed), size + known.queue.size() as usize);
        }
        let backlogs = self.backlogs.values().filter(|known| is_rejected(known.topic));
        (count + backlogs.map(|known| known.unassigned).sum::<u64>(), size)
    }

    /// Checks that a topic may have another record. Rejected ones share half of the room, if the program has any other.
    pub(super) fn check_share(&self, cx: &Context<'_>, topic: TopicId) -> Result<(), SendError> {
        let rejections = self.rejections(cx, topic);
        if rejections == 0 || self.topics.iter().all(|(id, _)| self.rejections(cx, id) > 0) {
            return Ok(());
        }
        let (count, size) = self.rejected(cx, 1);
        let is_crowded = match self.is_durable() {
            true => (1..=2 * count).contains(&self.spool.capacity),
            // Each has an entry, and may get a marker.
            false => size + count as usize * 2 * Entry::SIZE > self.buffer.longest(2),
        };
        match rejections {
            _ if !is_crowded => Ok(()),
            ..PATIENCE => Err(SendError::Full),
            // Otherwise, a task that sends to several topics would wait for ever.
            PATIENCE.. => Err(SendError::Topics),
        }
    }

    /// Refuses the oldest records until a quarter of the memory is free, and `len` bytes fit. This is the last resort if rejected
    /// topics have filled it before the client knew, and a `topic` that works finds no room. Returns `None` if that does not apply.
    pub(super) fn evict_rejected(
        &mut self,
        cx: &mut Context<'_>,
        topic: TopicId,
        len: usize,
    ) -> Option<()> {
        let waiting = || self.ledger.accepted - self.ledger.delivered - self.ledger.refused;
        if self.mode != Mode::Volatile
            || self.rejections(cx, topic) > 0
            || self.rejected(cx, PATIENCE).0 < waiting()
        {
            return None;
        }
        while !self.buffer.is_sparse(len) {
            self.refuse_oldest(cx)?;
        }
        Some(())
    }

    /// Returns `None` if the oldest record may be in the log.
    fn refuse_oldest(&mut self, cx: &mut Context<'_>) -> Option<()> {
        let position = self.buffer.oldest()?;
        match self.buffer.get(position)? {
            Entry { state: State::Queued { partition: id, .. }, .. } => {
                let end =
                    self.partitions.get(id).filter(|known| known.is_unwritten())?.completed + 1;
                self.complete(cx, id, end, Fate::Refused(Reason::Invalid));
            }
            Entry { state: State::Unpartitioned { topic, .. }, len, .. } => {
                let topic = self.topics.get_mut(topic)?;
                topic.remove_unpartitioned(len);
                topic.outstanding -= 1;
                self.refusals.add(self.buffer.index_of(position)?, Reason::Invalid);
                self.buffer.remove(position);
                self.ledger.refused += 1;
                cx.wake(Interest::Progress);
            }
            _ => return None,
        }
        Some(())
    }

    /// Notes how many records the store holds, since it is full.
    pub(crate) fn handle_store_full(&mut self) {
        let (spool, totals) = (&self.spool, &self.spool.totals);
        let without_gaps = spool
            .pushed_end
            .saturating_sub(spool.first.max(spool.compacted_end).max(totals.oldest));
        self.spool.capacity = spool
            .capacity
            .max(without_gaps)
            .max(spool.pushed_end.saturating_sub(totals.completed()));
    }
}
