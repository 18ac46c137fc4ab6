//! Acts on the result of a batch: completes its records, or prepares a retry.

use crate::base::wakers::Interest;
use crate::cluster::topics::TopicTag;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::checkpoint::Event;
use crate::producer::compression::Compression;
use crate::producer::entry::Marks;
use crate::producer::isolation::Isolation;
use crate::producer::keyless::CARRIED_OVER;
use crate::producer::partition::Pipeline;
use crate::producer::permit::{Completed, Permit};
use crate::producer::record::{PartitionId, Place, Ticket};
use crate::producer::saved::Saved;
use crate::status::cause::Cause;
use crate::status::problems::Scope;
use crate::status::report::{Outcome, RefusalCause};
use core::ops::Range;
use kafka_codec::ErrorCode;

impl Producer<'_> {
    /// Acts on the response to the batch with these `records`. `result` has its base offset. If the response names invalid
    /// records, the last of them ends the first `checked` records.
    pub(super) fn handle_batch_result(
        &mut self,
        cx: &mut Context<'_>,
        id: PartitionId,
        records: Range<u64>,
        result: Result<i64, ErrorCode>,
        checked: u32,
    ) {
        let is_durable = self.is_durable();
        let reason = result.err().and_then(|error| self.permanent_reason(id, &records, error));
        let Some(partition) = self.partitions.get_mut(id) else { return };
        partition.flights.pop();
        cx.wake(Interest::Store);
        partition.may_be_written |= !is_durable && result.is_err_and(may_follow_append);
        if let Some(topic) = self.topics.get_mut(partition.topic) {
            topic.note_result(
                result == Err(ErrorCode::TopicAuthorizationFailed),
                partition.failures,
            );
        }
        let end = records.end;
        match result {
            Ok(base_offset) if !partition.confirms_earlier(records.start, base_offset) => {
                // All are sent again, so that the log has them in order. This batch is then there twice.
                partition.pipeline = Pipeline::Restarting;
                self.risk_duplicates(cx, end - records.start);
            }
            Ok(base_offset) => {
                let count = end.saturating_sub(partition.completed);
                // A batch that follows the last acknowledged one without a gap is no copy.
                let may_be_copy = partition.may_be_written
                    && cx.now() >= partition.recognized_until
                    && base_offset != partition.log_offset;
                let tried = partition.queue.tried();
                partition.log_offset = base_offset.saturating_add_unsigned(count);
                partition.apply(Event::Acknowledged);
                partition.remembered_until = partition.memory_end(cx.now());
                partition.isolation.handle_accepted(count as u32);
                partition.failures = 0;
                if partition.pipeline == Pipeline::InDoubt {
                    partition.pipeline = Pipeline::Open;
                }
                cx.resolve(partition.scope());
                if may_be_copy {
                    self.risk_duplicates(cx, tried.into());
                }
                self.complete_batch(cx, id, records, base_offset, Ok(()));
                self.refuse_invalid(cx, id);
            }
            // The batches after one that failed fail too.
            Err(_) if partition.is_draining() => {}
            // Either the broker has this batch, and remembers only later ones, or it lacks an earlier one. With a store,
            // recovery asks the broker, if it may.
            Err(ErrorCode::OutOfOrderSequenceNumber | ErrorCode::UnknownProducerId)
                if !is_durable =>
            {
                partition.pipeline = Pipeline::InDoubt;
            }
            // Neither does it have this one. That matters only once the earlier ones are settled.
            Err(_) if partition.pipeline == Pipeline::InDoubt && reason.is_some() => {}
            // Brokers check a batch before they look for duplicates, so only a recovery tells whether an earlier attempt has passed.
            Err(_) if is_durable && reason.is_some() && partition.checkpoint.awaits_answer() => {
                partition.apply(Event::Refused);
                partition.pipeline = Pipeline::Draining;
            }
            Err(error) => self.handle_batch_error(cx, id, end, error, reason, checked),
        }
    }

    /// Lets a partition send what is left, once it has no request in flight. Returns `true` if its slot may be free for another.
    pub(super) fn resume_if_drained(&mut self, cx: &mut Context<'_>, id: PartitionId) -> bool {
        let Some(partition) = self.partitions.get_mut(id).filter(|known| known.flights.is_empty())
        else {
            return false;
        };
        cx.wake(Interest::Status);
        let may_yield = partition.queue.is_empty() || partition.failures > 0;
        match partition.pipeline {
            // After an invalid batch, the others are no longer those that the broker may have.
            Pipeline::InDoubt
                if partition.queue.is_retry() && partition.isolation == Isolation::Off => {}
            // The broker expects none of the batches, so it has lost some that it had acknowledged.
            Pipeline::InDoubt | Pipeline::Restarting => {
                partition.rewind();
                partition.schedule_retry(cx.now());
                self.bump_epoch(cx, id);
            }
            _ => partition.rewind(),
        }
        may_yield
    }

    /// Acts on an error that is about this batch. All earlier ones are acknowledged, so it begins with the oldest record.
    fn handle_batch_error(
        &mut self,
        cx: &mut Context<'_>,
        id: PartitionId,
        end: u64,
        error: ErrorCode,
        permanent_reason: Option<RefusalCause>,
        checked: u32,
    ) {
        let is_durable = self.is_durable();
        let Some(partition) = self.partitions.get_mut(id) else { return };
        let count = end.saturating_sub(partition.completed) as u32;
        if permanent_reason.is_some() && (count == 1 || checked > 0) {
            cx.resolve(partition.scope());
            cx.raise(Scope::Deliver(partition.topic, partition.index()), Cause::Refused(error));
        } else {
            cx.raise(partition.scope(), Cause::Refused(error));
        }

        if let Some(reason) = permanent_reason {
            // Brokers check timestamps before they look for duplicates, and an earlier attempt may have passed.
            let may_be_copy = error == ErrorCode::InvalidTimestamp && partition.may_be_written;
            let tried = partition.queue.tried();
            // The partition works, so a run of bad records does not make it look stuck.
            partition.failures = 1;

            partition.apply(Event::Refused);
            partition.pipeline = Pipeline::Renumbering;
            partition.schedule_retry(cx.now());
            if reason != RefusalCause::TooLarge {
                partition.isolation.handle_rejected(count, checked);
            }
            if count == 1 {
                self.refuse_first(cx, id, reason);
            } else if checked == 0 {
                // Smaller batches find the record at fault.
                let size = partition.queue.unmark(&mut self.buffer, Marks::ALL, count);
                if reason == RefusalCause::TooLarge {
                    partition.batch_size = (size / 2).max(1);
                }
            }
            self.refuse_invalid(cx, id);
            if may_be_copy {
                self.risk_duplicates(cx, tried.into());
                self.bump_epoch(cx, id);
            }
            return;
        }
        partition.failures = partition.failures.saturating_add(1);
        partition.apply(Event::Interrupted);

        partition.pipeline = Pipeline::Draining;
        partition.schedule_retry(cx.retry_at(partition.failures));
        match error {
            ErrorCode::UnsupportedCompressionType => self.settings.compression = Compression::NONE,
            ErrorCode::OutOfOrderSequenceNumber
            | ErrorCode::UnknownProducerId
            | ErrorCode::InvalidProducerEpoch
                if is_durable =>
            {
                partition.apply(Event::Rejected);
            }
            // Another client has the same producer id.
            ErrorCode::InvalidProducerEpoch => self.bump_epoch(cx, id),
            // A task that waits for room may get an error now.
            ErrorCode::TopicAuthorizationFailed => cx.wake(Interest::Room),
            ErrorCode::InvalidTimestamp => cx.clock.forget_unix_time(),
            _ => cx.topics.invalidate(partition.topic),
        }
    }

    /// Refuses the oldest records of a partition, as far as a broker has named them as invalid.
    fn refuse_invalid(&mut self, cx: &mut Context<'_>, id: PartitionId) {
        while let Some(partition) = self.partitions.get(id)
            && let Some(first) = partition.queue.first()
            && self.buffer.get(first).is_some_and(|entry| entry.is_invalid)
            && partition.checkpoint.progress().can_count_refusal()
        {
            self.refuse_first(cx, id, RefusalCause::Invalid);
        }
    }

    /// Gives up the oldest record of a partition, which a broker has rejected.
    fn refuse_first(&mut self, cx: &mut Context<'_>, id: PartitionId, cause: RefusalCause) {
        let Some(partition) = self.partitions.get(id) else { return };
        self.complete(cx, id, partition.completed + 1, Err(cause));
        // The store says that its sequence number stands for this record.
        if self.is_durable() {
            self.bump_epoch(cx, id);
        }
    }

    /// Returns the reason if an error means that one of the `records` of a batch is not accepted as it is.
    fn permanent_reason(
        &self,
        id: PartitionId,
        records: &Range<u64>,
        error: ErrorCode,
    ) -> Option<RefusalCause> {
        match error {
            ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge => {
                Some(RefusalCause::TooLarge)
            }
            ErrorCode::InvalidRecord | ErrorCode::InvalidTopicException => {
                Some(RefusalCause::Invalid)
            }
            // Only a batch without such a record shows that the clock is wrong.
            ErrorCode::InvalidTimestamp if self.has_own_timestamp(id, records) => {
                Some(RefusalCause::Invalid)
            }
            _ => None,
        }
    }

    /// Prepares the retry of a batch whose response will never come.
    pub(super) fn handle_batch_lost(&mut self, cx: &mut Context<'_>, id: PartitionId) {
        let is_durable = self.is_durable();
        let Some(partition) = self.partitions.get_mut(id) else { return };
        let was_renumbered =
            matches!(partition.pipeline, Pipeline::Renumbering | Pipeline::Restarting);
        partition.flights.pop();
        partition.may_be_written = !is_durable;
        partition.rewind();
        partition.schedule_retry(cx.now());
        cx.wake(Interest::Status);
        cx.wake(Interest::Store);
        if was_renumbered {
            // The batch can still arrive, when its sequence numbers stand for other records.
            self.bump_epoch(cx, id);
        }
    }

    /// Lets the sequence numbers of a partition begin at 0 again.
    pub(super) fn bump_epoch(&mut self, cx: &mut Context<'_>, id: PartitionId) {
        if let Some(partition) = self.partitions.get_mut(id) {
            partition.drop_producer(&mut self.identity);
            cx.wake(Interest::Store);
        }
    }

    /// Gives up the leader and the sequence numbers of a partition whose log is gone.
    pub(super) fn abandon_attempt(&mut self, cx: &mut Context<'_>, id: PartitionId) {
        let Some(partition) = self.partitions.get_mut(id) else { return };
        partition.set_leader(None);
        self.give_up_sequence(cx, id, TopicTag::NONE);
    }

    /// Lets a partition begin anew in another log. An unacknowledged batch becomes uncertain.
    pub(super) fn give_up_sequence(
        &mut self,
        cx: &mut Context<'_>,
        id: PartitionId,
        tag: TopicTag,
    ) {
        let Some(partition) = self.partitions.get_mut(id) else { return };
        partition.log_offset = 0;
        partition.apply(Event::LogReplaced(tag));
        if partition.has_attempt() {
            self.distrust(cx, id, 0);
        }
        self.bump_epoch(cx, id);
    }

    /// Reports that the unacknowledged records of a partition, except the first `known`, may be written twice.
    pub(super) fn distrust(&mut self, cx: &mut Context<'_>, id: PartitionId, known: u32) {
        let Some(partition) = self.partitions.get_mut(id) else { return };
        if !partition.checkpoint.is_uncertain() && !partition.is_uncertain {
            partition.is_uncertain = partition.permit == Permit::Unlimited;
            partition.apply(Event::Distrusted);
            let count =
                partition.permit.numbered().max(partition.queue.tried()).saturating_sub(known);
            self.risk_duplicates(cx, count.into());
        }
    }

    /// Weakens the promise for the rest of the run, and counts the records that may be written twice so far.
    pub(crate) fn risk_duplicates(&mut self, cx: &mut Context<'_>, count: u64) {
        self.outcomes.weaken_promise(cx);
        if count > 0 {
            let totals = &mut self.spool.totals;
            (totals.uncertain, totals.uncertain_end) = (totals.uncertain + count, totals.stored);
        }
    }

    /// Has a store save the producer id, along with the cluster id and the totals.
    pub(crate) fn save_identity(&mut self, cx: &mut Context<'_>) {
        self.spool.identity = Saved::Behind;
        cx.wake(Interest::Store);
    }

    /// Removes the queued records of a partition before the number `end`. A store saves their fate before it is reported.
    pub(super) fn complete(
        &mut self,
        cx: &mut Context<'_>,
        id: PartitionId,
        end: u64,
        fate: Result<(), RefusalCause>,
    ) {
        self.complete_batch(cx, id, end..end, -1, fate);
    }

    /// Does the same up to the end of a `batch`, which begins at `base_offset` in the log unless that is negative.
    #[cfg_attr(
        not(feature = "std"),
        expect(unused_variables, reason = "only receipts need the offset")
    )]
    fn complete_batch(
        &mut self,
        cx: &mut Context<'_>,
        id: PartitionId,
        mut batch: Range<u64>,
        base_offset: i64,
        fate: Result<(), RefusalCause>,
    ) {
        let is_durable = self.is_durable();
        while let Some(partition) =
            self.partitions.get_mut(id).filter(|known| known.completed < batch.end)
            && let Some(position) = partition.queue.first()
        {
            let mut fate = fate;
            if !is_durable && self.buffer.get(position).is_some_and(|entry| entry.is_invalid) {
                if fate.is_ok() {
                    // The batch has left the record out, so it has no offset.
                    batch.start += 1;
                    partition.log_offset = partition.log_offset.saturating_sub(1);
                }
                fate = Err(RefusalCause::Invalid);
            }
            let (number, is_delivered) = (self.buffer.number(position), fate.is_ok());
            if let Err(reason) = fate
                && let Some(number) = number.or_else(|| self.buffer.index_of(position))
            {
                self.outcomes.note_refusal(number, reason, false);
            }
            #[cfg(feature = "std")]
            if let Some(index) = number
                .and_then(|number| number.checked_sub(self.outcomes.first()))
                .filter(|_| is_delivered)
            {
                let delta =
                    partition.completed.checked_sub(batch.start).filter(|_| base_offset >= 0);
                self.receipts.add(
                    index,
                    partition.index(),
                    delta.map_or(-1, |delta| base_offset.saturating_add_unsigned(delta)),
                );
            }
            partition.advance(is_delivered);
            match number.filter(|_| is_durable) {
                Some(number) => partition.apply(Event::Completed(Completed {
                    delivered: is_delivered.into(),
                    refused: (!is_delivered).into(),
                    end: number + 1,
                })),
                None => self.outcomes.count_completed(is_delivered.into(), (!is_delivered).into()),
            }
            if partition.queue.pop(&mut self.buffer).is_some_and(|entry| entry.has_topic_ticket)
                && let Some(topic) = self.topics.get_mut(partition.topic)
            {
                topic.remove_topic_ticket();
            }
        }
        let Some(partition) = self.partitions.get_mut(id) else { return };
        partition.may_be_written &= partition.queue.is_retry();
        if partition.queue.tried() == 0 {
            partition.isolation = Isolation::Off;
            partition.keyless_errors = partition.keyless_errors.min(CARRIED_OVER);
        }
        self.spool.lacks_room = false;
        // Tasks that still wait for room, or for all records, flush again.
        self.is_flushing = false;
        cx.wake(Interest::Room);
        cx.wake(Interest::Progress);
    }

    /// Returns what became of a record without a store, or `None` while it waits.
    pub(crate) fn outcome(&self, ticket: Ticket) -> Option<Outcome> {
        // Nothing completes before the start. A host could not find these records below, since they have no numbers yet.
        if !self.is_started() {
            return None;
        }
        let is_queued = match ticket.place {
            Place::Queued { partition, number } => {
                number >= self.partitions.get(partition)?.completed
            }
            Place::Unpartitioned(_) => false,
        };
        let is_buffered = || {
            #[cfg(feature = "std")]
            if self.is_hosted() {
                return self.is_buffered(ticket.index);
            }
            self.buffer.contains(ticket.index)
        };
        let is_waiting =
            is_queued || self.topics.get(ticket.topic)?.has_topic_tickets() && is_buffered();
        (!is_waiting).then(|| self.outcomes.outcome(ticket.index))
    }

    /// Returns the cause for which a record was refused. Its outcome must say that it was.
    pub(crate) fn refusal_cause(&self, ticket: Ticket) -> RefusalCause {
        // Only the records that the store has lost are remembered elsewhere.
        self.outcomes.refusal_cause(ticket.index).unwrap_or(RefusalCause::Lost)
    }

    /// Returns `true` if no loss of power can take a record away, since the store or the cluster has it, or if it was refused.
    pub(crate) fn is_stored(&self, ticket: Ticket) -> bool {
        match self.is_durable() {
            true => self.outcomes.first() + ticket.index < self.spool.synced_end,
            false => self.outcome(ticket).is_some(),
        }
    }
}

/// Returns `true` if a broker can have appended a batch before it met this error.
fn may_follow_append(error: ErrorCode) -> bool {
    use ErrorCode::{
        KafkaStorageError, NetworkException, NotEnoughReplicasAfterAppend, NotLeaderOrFollower,
        RequestTimedOut, UnknownServerError,
    };
    matches!(
        error,
        KafkaStorageError
            | NetworkException
            | NotEnoughReplicasAfterAppend
            | NotLeaderOrFollower
            | RequestTimedOut
            | UnknownServerError
    )
}

/// Returns `true` if an error without an offset shows that the broker has refused a batch before it appended it.
///
/// Kafka names the offset if it loses the leadership afterwards. Only the versions with topic ids are trusted to do that.
pub(super) fn precedes_append(error: ErrorCode, is_by_id: bool) -> bool {
    use ErrorCode::{
        CorruptMessage, InconsistentTopicId, NotEnoughReplicas, NotLeaderOrFollower,
        TopicAuthorizationFailed, UnknownTopicId, UnknownTopicOrPartition,
    };
    matches!(
        error,
        CorruptMessage
            | InconsistentTopicId
            | NotEnoughReplicas
            | TopicAuthorizationFailed
            | UnknownTopicId
            | UnknownTopicOrPartition
    ) || is_by_id && error == NotLeaderOrFollower
}
