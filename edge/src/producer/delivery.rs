//! Acts on the result of a batch: completes its records, or prepares a retry.

use crate::base::time::Time;
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::compression::Compression;
use crate::producer::partition::{Pipeline, Saved};
use crate::producer::record::{PartitionId, Ticket, TicketKind};
use crate::status::cause::Cause;
use crate::status::report::{Fate, Promise, Reason};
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
        let Some(partition) = self.partitions.get_mut(id) else { return };
        partition.in_flight -= 1;
        match result {
            Ok(base_offset) => {
                let count = end.saturating_sub(partition.completed);
                partition.log_offset = base_offset.saturating_add_unsigned(count);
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
                if self.guarantee != Promise::Once =>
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
        let Some(partition) = self.partitions.get_mut(id) else { return };
        cx.raise(partition.scope(), Cause::Refused(error));
        partition.is_recovered = false;
        partition.batch_size = self.settings.batch_size;
        partition.failures = partition.failures.saturating_add(1);

        if let Some(reason) = permanent_reason(error) {
            partition.pipeline = Pipeline::Renumbering;
            partition.schedule_retry(cx.now());
            match end.saturating_sub(partition.completed) {
                1 => self.complete(cx, id, end, Fate::Refused(reason)),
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
        if was_renumbered {
            // The batch can still arrive, when its sequence numbers stand for other records.
            self.bump_epoch(cx, id);
        }
    }

    /// Lets the sequence numbers of a partition begin at 0 again.
    pub(super) fn bump_epoch(&mut self, cx: &mut Context<'_>, id: PartitionId) {
        self.identity.last_epoch = self.identity.last_epoch.saturating_add(1);
        if let Some(partition) = self.partitions.get_mut(id) {
            partition.begin_epoch(self.identity.last_epoch);
            cx.wake(Interest::Store);
        }
    }

    /// Removes the queued records of a partition before the number `end`, and reports their fate.
    pub(super) fn complete(&mut self, cx: &mut Context<'_>, id: PartitionId, end: u64, fate: Fate) {
        let is_durable = self.is_durable();
        let Some(partition) = self.partitions.get_mut(id) else { return };
        let first = partition.completed;
        while partition.completed < end
            && let Some(entry) = partition.queue.pop(&mut self.buffer)
        {
            let mut ticket = TicketKind::Record { partition: id, number: partition.completed };
            if entry.has_topic_ticket
                && let Some(topic) = self.unpartitioned.get_mut(partition.topic)
            {
                topic.outstanding -= 1;
                ticket = TicketKind::Topic(partition.topic);
            }
            match fate {
                Fate::Delivered => {
                    partition.completed += 1;
                    self.ledger.delivered += 1;
                }
                Fate::Refused(reason) => {
                    partition.skip(1);
                    self.ledger.refuse(Ticket(ticket), reason);
                }
            }
        }
        partition.saved = partition.saved.max(Saved::Behind);
        if is_durable {
            self.backlog.trimmable += (partition.completed - first) as u32;
            self.backlog.has_spilled |= partition.next_to_queue() != partition.appended;
            self.backlog.lacks_room = false;
            cx.wake(Interest::Store);
        }
        // Tasks that still wait for room, or for all records, flush again.
        self.is_flushing = false;
        cx.wake(Interest::Room);
        cx.wake(Interest::Progress);
    }

    /// Returns what became of a record, or `None` while it waits.
    pub(crate) fn fate(&self, ticket: Ticket) -> Option<Fate> {
        let is_complete = match ticket.0 {
            TicketKind::Record { partition, number } => {
                number < self.partitions.get(partition)?.completed
            }
            TicketKind::Topic(topic) => {
                self.unpartitioned.get(topic)?.outstanding == 0
                    && self.partitions.values().all(|known| {
                        known.topic != topic || known.completed >= known.topic_tickets_end
                    })
            }
        };
        is_complete.then(|| self.ledger.refusal(ticket).map_or(Fate::Delivered, Fate::Refused))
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
