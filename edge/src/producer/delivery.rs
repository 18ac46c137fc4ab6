//! Acts on the result of a batch: completes its records, or prepares a retry.

use crate::base::time::Time;
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::checkpoint::{Check, Doubt, Saved};
use crate::producer::compression::Compression;
use crate::producer::ledger::Subject;
use crate::producer::partition::{Partition, Pipeline};
use crate::producer::record::{PartitionId, Ticket, TicketKind};
use crate::status::cause::Cause;
use crate::status::report::{Fate, Reason};
use kafka_codec::ErrorCode;

/// The time for which a broker surely remembers a producer whose records have timestamps.
const PRODUCER_MEMORY: Time = 60 * 60_000;

impl Producer<'_> {
    /// Acts on the response to the batch that ends before the record `end`. `result` has its base offset.
    pub(super) fn handle_batch_result(
        &mut self,
        cx: &mut Context<'_>,
        id: PartitionId,
        end: u64,
        result: Result<i64, ErrorCode>,
    ) {
        let is_durable = self.is_durable();
        let Some(partition) = self.partitions.get_mut(id) else { return };
        partition.in_flight -= 1;
        cx.wake(Interest::Store);
        match result {
            Ok(base_offset) => {
                let count = end.saturating_sub(partition.completed);
                partition.checkpoint.log_offset = base_offset.saturating_add_unsigned(count);
                partition.checkpoint.doubt = Doubt::None;
                partition.remembered_until = cx.now() + PRODUCER_MEMORY;
                partition.failures = 0;
                if partition.pipeline == Pipeline::InDoubt {
                    partition.pipeline = Pipeline::Open;
                }
                cx.resolve(partition.scope());
                self.complete(cx, id, end, Fate::Delivered);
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
            Err(error) => self.handle_batch_error(cx, id, end, error),
        }
        self.resume_if_drained(cx, id);
    }

    /// Lets a partition send what is left, once it has no request in flight.
    fn resume_if_drained(&mut self, cx: &mut Context<'_>, id: PartitionId) {
        let Some(partition) = self.partitions.get_mut(id).filter(|known| known.in_flight == 0)
        else {
            return;
        };
        cx.wake(Interest::Status);
        let is_empty = partition.queue.is_empty();
        if partition.pipeline != Pipeline::InDoubt {
            partition.rewind();
        } else if !partition.queue.is_retry() {
            // The broker expects none of the batches, so it has lost some that it had acknowledged.
            partition.rewind();
            partition.schedule_retry(cx.now());
            self.bump_epoch(cx, id);
        }
        if is_empty {
            // Its slot may be free for another partition.
            self.assign_unpartitioned(cx);
        }
    }

    /// Acts on an error that is about this batch. All earlier ones are acknowledged, so it begins with the oldest record.
    fn handle_batch_error(
        &mut self,
        cx: &mut Context<'_>,
        id: PartitionId,
        end: u64,
        error: ErrorCode,
    ) {
        let is_durable = self.is_durable();
        let Some(partition) = self.partitions.get_mut(id) else { return };
        cx.raise(partition.scope(), Cause::Refused(error));
        partition.checkpoint.recheck();
        partition.batch_size = self.settings.batch_size;
        partition.failures = partition.failures.saturating_add(1);

        if let Some(reason) = permanent_reason(error) {
            partition.pipeline = Pipeline::Renumbering;
            partition.schedule_retry(cx.now());
            match end.saturating_sub(partition.completed) {
                1 => {
                    self.complete(cx, id, end, Fate::Refused(reason));
                    // The store says that its sequence number stands for this record.
                    if is_durable {
                        self.bump_epoch(cx, id);
                    }
                }
                // Smaller batches find the record at fault.
                count => {
                    let size = partition.queue.dissolve_batches(&mut self.buffer, count);
                    partition.batch_size = if reason == Reason::TooLarge { size / 2 } else { 0 };
                }
            }
            return;
        }
        partition.pipeline = Pipeline::Draining;
        partition.schedule_retry(cx.retry_at(partition.failures));
        match error {
            ErrorCode::UnsupportedCompressionType => self.settings.compression = Compression::NONE,
            ErrorCode::OutOfOrderSequenceNumber
            | ErrorCode::UnknownProducerId
            | ErrorCode::InvalidProducerEpoch
                if is_durable =>
            {
                partition.checkpoint.doubt = Doubt::Rejected;
            }
            // Another client has the same producer id.
            ErrorCode::InvalidProducerEpoch => self.bump_epoch(cx, id),
            ErrorCode::InvalidTimestamp => cx.clock.forget_unix_time(),
            _ => cx.topics.invalidate(partition.topic),
        }
    }

    /// Prepares the retry of a batch whose response will never come.
    pub(super) fn handle_batch_lost(&mut self, cx: &mut Context<'_>, id: PartitionId) {
        let Some(partition) = self.partitions.get_mut(id) else { return };
        let was_renumbered = partition.pipeline == Pipeline::Renumbering;
        partition.in_flight -= 1;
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

    /// Gives up the leader and the sequence numbers of a partition whose log is gone. An unacknowledged batch becomes uncertain.
    pub(super) fn abandon_attempt(&mut self, cx: &mut Context<'_>, id: PartitionId) {
        let Some(partition) = self.partitions.get_mut(id) else { return };
        partition.set_leader(None);
        (partition.checkpoint.check, partition.checkpoint.saved) = (Check::Pending, Saved::Behind);
        if partition.has_attempt() {
            self.distrust(cx, id, 0);
        }
        self.bump_epoch(cx, id);
    }

    /// Reports that the unacknowledged records of a partition, except the first `known`, may be written twice.
    pub(super) fn distrust(&mut self, cx: &mut Context<'_>, id: PartitionId, known: u32) {
        let Some(Partition { checkpoint, queue, .. }) = self.partitions.get_mut(id) else { return };
        if !core::mem::replace(&mut checkpoint.is_uncertain, true) {
            checkpoint.saved = Saved::Behind;
            let count = checkpoint.reserved.max(queue.tried()).saturating_sub(known);
            self.risk_duplicates(cx, count.into());
        }
    }

    /// Weakens the promise for the rest of the run, and counts the records that may be written twice so far.
    pub(crate) fn risk_duplicates(&mut self, cx: &mut Context<'_>, count: u64) {
        self.may_duplicate = true;
        if count > 0 {
            let totals = &mut self.spool.totals;
            (totals.uncertain, totals.uncertain_end) = (totals.uncertain + count, totals.stored);
        }
        cx.wake(Interest::Status);
    }

    /// Has a store save the producer id, along with the cluster id and the totals.
    pub(crate) fn save_identity(&mut self, cx: &mut Context<'_>) {
        self.identity.saved = Saved::Behind;
        cx.wake(Interest::Store);
    }

    /// Removes the queued records of a partition before the number `end`. A store saves their fate before it is reported.
    pub(super) fn complete(&mut self, cx: &mut Context<'_>, id: PartitionId, end: u64, fate: Fate) {
        let Some(partition) = self.partitions.get_mut(id) else { return };
        let is_delivered = fate == Fate::Delivered;
        while partition.completed < end
            && let stored = partition.queue.first().and_then(|first| self.buffer.number(first))
            && let Some(entry) = partition.queue.pop(&mut self.buffer)
        {
            let mut subject = Subject::Queued(id, partition.completed);
            partition.advance(is_delivered);
            match stored {
                Some(number) => {
                    subject = Subject::Stored(number);
                    partition.checkpoint.complete(number, is_delivered);
                }
                None if is_delivered => self.ledger.delivered += 1,
                None => self.ledger.refused += 1,
            }
            if entry.has_topic_ticket
                && let Some(topic) = self.unpartitioned.get_mut(partition.topic)
            {
                topic.outstanding -= 1;
                subject = Subject::Topic(partition.topic);
            }
            if let Fate::Refused(reason) = fate {
                self.ledger.remember_refusal(subject, reason);
            }
        }
        self.spool.lacks_room = false;
        // Tasks that still wait for room, or for all records, flush again.
        self.is_flushing = false;
        cx.wake(Interest::Room);
        cx.wake(Interest::Progress);
    }

    /// Returns what became of a record without a store, or `None` while it waits.
    pub(crate) fn fate(&self, ticket: Ticket) -> Option<Fate> {
        let (subject, is_complete) = match ticket.0 {
            TicketKind::Record { partition, number } => (
                Subject::Queued(partition, number),
                number < self.partitions.get(partition)?.completed,
            ),
            TicketKind::Unpartitioned { topic, .. } => {
                (Subject::Topic(topic), self.unpartitioned.get(topic)?.outstanding == 0)
            }
        };
        is_complete.then(|| self.ledger.refusal(subject).map_or(Fate::Delivered, Fate::Refused))
    }

    /// Returns `true` if no loss of power can take a record away, since the store or the cluster has it, or if it was refused.
    pub(crate) fn is_stored(&self, ticket: Ticket) -> bool {
        match ticket.0 {
            TicketKind::Unpartitioned { index, .. } if self.is_durable() => {
                self.spool.first + index < self.ledger.stored
            }
            _ => self.fate(ticket).is_some(),
        }
    }
}

/// Returns the reason if an error means that a record of the batch will never be accepted.
fn permanent_reason(error: ErrorCode) -> Option<Reason> {
    match error {
        ErrorCode::MessageTooLarge | ErrorCode::RecordListTooLarge => Some(Reason::TooLarge),
        ErrorCode::InvalidRecord | ErrorCode::InvalidTopicException => Some(Reason::Invalid),
        _ => None,
    }
}
