//! Keeps topics and partitions that are missing or forbidden from taking the room that others need.
//!
//! Their records wait, since somebody may create the topic or the ACL.

use crate::base::ids::TopicId;
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::producer::entry::{Entry, State};
use crate::producer::partition::Partition;
use crate::producer::record::{SendError, Target};
use crate::producer::{Mode, Producer};
use crate::status::report::RefusalCause;

/// The number of rejections after which a topic is not just being created. The default backoffs add up to about 20 seconds.
pub(super) const PATIENCE: u8 = 10;

impl Producer<'_> {
    /// Returns the number of consecutive failures of a topic that is missing or forbidden, and otherwise 0.
    fn rejections(&self, cx: &Context<'_>, topic: TopicId) -> u8 {
        if cx.topics.is_refused(topic) {
            cx.topics.failures(topic)
        } else {
            self.topic(topic).denials()
        }
    }

    /// Returns the number of consecutive rejections of the records with a `target`, whose topic or partition may be missing.
    pub(super) fn rejections_of(&self, cx: &Context<'_>, topic: TopicId, target: Target) -> u8 {
        if is_missing(cx, topic, target) {
            cx.topics.failures(topic)
        } else {
            self.rejections(cx, topic)
        }
    }

    /// Returns the number of waiting records in topics with at least `rejections`, and the size of those in memory.
    fn rejected(&self, cx: &Context<'_>, rejections: u8) -> (u64, usize) {
        let is_rejected = |topic| self.rejections(cx, topic) >= rejections;
        let (mut count, mut size) = (0, 0);
        // Missing partitions keep their slots, so the records without one count too.
        let lacks_partition = |topic| {
            let missing = self.missing_partition(topic, cx.topics.partition_count(topic));
            missing.is_some_and(|index| {
                self.rejections_of(cx, topic, Target::Index(index)) >= rejections
            })
        };
        for (_, topic) in self
            .topics
            .iter()
            .filter(|(id, _)| !self.is_durable() && (is_rejected(*id) || lacks_partition(*id)))
        {
            (count, size) = (
                count + u64::from(topic.unpartitioned()),
                size + topic.unpartitioned_size() as usize,
            );
        }
        let is_blocked =
            |known: &&Partition| self.rejections_of(cx, known.topic, known.target) >= rejections;
        for known in self.partitions.values().filter(is_blocked) {
            (count, size) =
                (count + (known.appended - known.completed), size + known.queue.size() as usize);
        }
        let backlogs = self.backlogs.values().filter(|known| is_rejected(known.topic()));
        (count + backlogs.map(|known| known.unassigned()).sum::<u64>(), size)
    }

    /// Checks that a topic may have another record. Rejected ones share half of the room, if the program has
    /// any other.
    pub(super) fn check_share(
        &self,
        cx: &Context<'_>,
        topic: TopicId,
        target: Target,
    ) -> Result<(), SendError> {
        let rejections = self.rejections_of(cx, topic, target);
        let has_working = || self.topics.iter().any(|(id, _)| self.rejections(cx, id) == 0);
        if rejections == 0
            || self.settings.drops_oldest && self.is_durable()
            || !(has_working() && self.is_crowded(cx) || self.has_used_reserve(cx, topic, target))
        {
            return Ok(());
        }
        // Otherwise, a task that sends to several topics would wait for ever.
        Err(if rejections < PATIENCE { SendError::Full } else { SendError::Topics })
    }

    /// Returns `true` if rejected records take half of the room.
    fn is_crowded(&self, cx: &Context<'_>) -> bool {
        let (count, size) = self.rejected(cx, 1);
        match self.is_durable() {
            true => (1..=2 * count).contains(&self.spool.capacity),
            // Each has an entry, and may get a marker.
            false => size + count as usize * 2 * Entry::SIZE > self.buffer.longest(2),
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
        let waiting =
            || self.outcomes.accepted() - self.outcomes.delivered() - self.outcomes.refused();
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

    /// Returns `None` if the oldest record may be in the log, or may still get there.
    fn refuse_oldest(&mut self, cx: &mut Context<'_>) -> Option<()> {
        let position = self.buffer.oldest()?;
        match self.buffer.get(position)? {
            Entry { state: State::Queued { partition: id, .. }, .. } => {
                let end =
                    self.partitions.get(id).filter(|known| known.is_unwritten())?.completed + 1;
                self.complete(cx, id, end, Err(RefusalCause::TopicUnavailable));
            }
            Entry { state: State::Unpartitioned { topic, target }, len, .. }
                if self.rejections_of(cx, topic, target) >= PATIENCE =>
            {
                let topic = self.topics.get_mut(topic)?;
                topic.remove_unpartitioned(len);
                topic.remove_topic_ticket();
                let index =
                    self.buffer.number(position).or_else(|| self.buffer.index_of(position))?;
                self.outcomes.note_refusal(index, RefusalCause::TopicUnavailable, false);
                self.buffer.remove(position);
                self.outcomes.count_completed(0, 1);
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
            .saturating_sub(self.outcomes.first().max(spool.compacted_end).max(totals.oldest));
        self.spool.capacity = spool
            .capacity
            .max(without_gaps)
            .max(spool.pushed_end.saturating_sub(totals.completed()));
    }
}

/// Returns `true` if `target` names a partition that the topic is known to lack.
pub(super) fn is_missing(cx: &Context<'_>, topic: TopicId, target: Target) -> bool {
    matches!(target, Target::Index(index) if (1..=index).contains(&cx.topics.partition_count(topic)))
}
