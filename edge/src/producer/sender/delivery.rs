//! Carries out what a keeper has decided on the result of a batch: completes its records, or prepares a retry.

use crate::base::wakers::Interest;
use crate::context::Context;
use crate::producer::compression::Compression;
use crate::producer::keeper::{BatchResult, is_about_sequence, needs_new_id};
use crate::producer::permit::{Completed, Permit};
use crate::producer::record::PartitionId;
use crate::producer::sender::Sender;
use crate::status::cause::Cause;
use crate::status::problems::Scope;
use crate::status::report::RefusalCause;
use core::ops::Range;
use kafka_codec::ErrorCode;

impl Sender<'_> {
    /// Completes all records up to the end of a batch that the broker has put at `base_offset`.
    pub(crate) fn accept(
        &mut self,
        cx: &mut Context<'_>,
        id: PartitionId,
        batch: &BatchResult,
        base_offset: i64,
    ) -> Completed {
        if let Some(partition) = self.partitions.get_mut(id) {
            let count = batch.records.end.saturating_sub(partition.completed());
            partition.handle_accepted(cx, count as u32, base_offset);
            cx.resolve(partition.scope());
        }
        self.complete_batch(cx, id, batch.records.clone(), base_offset, Ok(()))
    }

    /// Prepares to find the record for which the broker has refused the oldest batch with `error`. Returns `true` if the batch
    /// has only that record.
    pub(crate) fn isolate(
        &mut self,
        cx: &mut Context<'_>,
        id: PartitionId,
        batch: &BatchResult,
        error: ErrorCode,
        cause: RefusalCause,
    ) -> bool {
        let Some(partition) = self.partitions.get_mut(id) else { return false };
        let count = batch.records.end.saturating_sub(partition.completed()) as u32;
        if count == 1 || batch.checked > 0 {
            cx.resolve(partition.scope());
            cx.raise(Scope::Deliver(partition.topic(), partition.index()), Cause::Refused(error));
        } else {
            cx.raise(partition.scope(), Cause::Refused(error));
        }
        partition.handle_refused(&mut self.buffer, cx.now(), cause, count, batch.checked);
        count == 1
    }

    /// Prepares the retry of the oldest batch, which has failed with an `error` that may pass.
    pub(crate) fn retry(&mut self, cx: &mut Context<'_>, id: PartitionId, error: ErrorCode) {
        let Some(partition) = self.partitions.get_mut(id) else { return };
        cx.raise(partition.scope(), Cause::Refused(error));
        partition.drain();
        partition.back_off(cx);
        match error {
            ErrorCode::UnsupportedCompressionType => self.settings.compression = Compression::NONE,
            // A task that waits for room may get an error now.
            ErrorCode::TopicAuthorizationFailed => cx.wake(Interest::Room),
            ErrorCode::InvalidTimestamp => cx.clock.forget_unix_time(),
            // Another partition may have replaced the id already.
            _ if needs_new_id(error) && partition.producer().id == self.identity.current().id => {
                self.identity.renounce()
            }
            _ if is_about_sequence(error) => {}
            // The leader may have been replaced without knowing it. Its metadata is then outdated, so another broker is asked.
            ErrorCode::RequestTimedOut => {
                cx.topics.invalidate_all(cx.brokers.other_than(partition.leader()))
            }
            _ => cx.topics.invalidate(partition.topic()),
        }
    }

    /// Returns `true` if a broker has named the oldest record of a partition as invalid.
    pub(crate) fn is_first_invalid(&self, id: PartitionId) -> bool {
        self.partitions.get(id).is_some_and(|partition| partition.is_first_invalid(&self.buffer))
    }

    /// Lets the sequence numbers of a partition begin at 0 in a new epoch. Returns `false` if it had none.
    pub(crate) fn drop_sequence(&mut self, id: PartitionId) -> bool {
        self.partitions
            .get_mut(id)
            .is_some_and(|partition| partition.drop_sequence(&mut self.identity))
    }

    /// Completes the `count` oldest records of a partition, which must be queued.
    pub(crate) fn complete(
        &mut self,
        cx: &mut Context<'_>,
        id: PartitionId,
        count: u32,
        fate: Result<(), RefusalCause>,
    ) -> Completed {
        let end =
            self.partitions.get(id).map_or(0, |partition| partition.completed() + u64::from(count));
        self.complete_batch(cx, id, end..end, -1, fate)
    }

    /// Counts the oldest record of a partition as delivered, without it being queued. It has this `number` among all records.
    pub(crate) fn skip_delivered(&mut self, id: PartitionId, number: u64) {
        let Some(partition) = self.partitions.get_mut(id) else { return };
        debug_assert!(
            partition.queue().is_empty() && partition.waiting() > 0,
            "the wrong record is skipped"
        );
        partition.advance(true);
        if let Some((host, index)) =
            self.host.as_mut().zip(number.checked_sub(self.outcomes.first()))
        {
            host.add_receipt(index, partition.index(), -1);
        }
    }

    /// Completes the queued records up to the end of a `batch`, which begins at `base_offset` in the log unless that is negative.
    fn complete_batch(
        &mut self,
        cx: &mut Context<'_>,
        id: PartitionId,
        mut batch: Range<u64>,
        base_offset: i64,
        fate: Result<(), RefusalCause>,
    ) -> Completed {
        let mut completed = Completed::default();
        let Some(partition) = self.partitions.get_mut(id) else { return completed };
        while partition.completed() < batch.end
            && let Some(position) = partition.queue().first()
        {
            let mut fate = fate;
            if partition.permit() == Permit::Unlimited && partition.is_first_invalid(&self.buffer) {
                if fate.is_ok() {
                    // The batch has left the record out, so it has no offset.
                    batch.start += 1;
                    partition.set_log_offset(partition.log_offset().saturating_sub(1));
                }
                fate = Err(RefusalCause::Invalid);
            }
            let number = self.buffer.number(position);
            completed.end = number.map_or(0, |number| number + 1);
            if let Err(cause) = fate {
                completed.refused += 1;
                if let Some(number) = number.or_else(|| self.buffer.index_of(position)) {
                    self.outcomes.note_refusal(number, cause, false);
                }
            } else {
                completed.delivered += 1;
                if let Some(host) = &mut self.host
                    && let Some(index) =
                        number.and_then(|number| number.checked_sub(self.outcomes.first()))
                {
                    let delta =
                        partition.completed().checked_sub(batch.start).filter(|_| base_offset >= 0);
                    let offset =
                        delta.map_or(-1, |delta| base_offset.saturating_add_unsigned(delta));
                    host.add_receipt(index, partition.index(), offset);
                }
            }
            if partition
                .complete_first(&mut self.buffer, fate.is_ok())
                .is_some_and(|entry| entry.has_topic_ticket)
                && let Some(topic) = self.topics.get_mut(partition.topic())
            {
                topic.remove_topic_ticket();
            }
        }
        partition.end_completion();
        // Tasks that still wait for room, or for all records, flush again.
        self.is_flushing = false;
        cx.wake(Interest::Room);
        cx.wake(Interest::Progress);
        completed
    }
}
