//! Turns what happens to a stored batch on the network into transitions of its checkpoint.
//!
//! A partition has only one batch in flight, so a result is always about its oldest records.

use crate::base::wakers::Interest;
use crate::cluster::topics::TopicTag;
use crate::context::Context;
use crate::outbox::catalog::Catalog;
use crate::outbox::checkpoint::findings::Verdict;
use crate::outbox::checkpoint::{Checkpoint, Doubt, Event};
use crate::producer::keeper::{BatchResult, Keeper, Notice, is_about_sequence, needs_new_id};
use crate::producer::record::PartitionId;
use crate::producer::sender::Sender;
use crate::status::report::RefusalCause;
use kafka_codec::ErrorCode;

impl Keeper for Catalog<'_> {
    fn handle(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        id: PartitionId,
        notice: Notice<'_>,
    ) {
        let Some(checkpoint) = self.checkpoints().get(id) else { return };
        let backlog = checkpoint.backlog();
        match notice {
            Notice::BatchDue if checkpoint.is_batch_due() => {}
            Notice::BatchDue => {
                self.apply(sender, id, Event::BatchDue);
                cx.wake(Interest::Store);
            }
            Notice::Launched => self.apply(sender, id, Event::Launched),
            Notice::Answered(batch) => {
                self.handle_result(sender, cx, id, batch);
                cx.wake(Interest::Store);
            }
            // The connection is about to close, and `Interrupted` then puts the batch in doubt.
            Notice::Lost { is_unread } => {
                if is_unread {
                    self.retract_attempt(sender, id);
                }
                cx.wake(Interest::Store);
            }
            Notice::Interrupted => self.apply(sender, id, Event::Interrupted),
            Notice::Unreachable => {
                // Records that get no partition during an outage get the right one after it.
                if let Some(backlog) = self.backlog_mut(backlog) {
                    backlog.set_candidate(None);
                }
            }
            Notice::SequenceSpent => self.drop_sequence(sender, cx, id),
            Notice::LogReplaced => {
                if sender.partitions().get(id).is_some_and(|partition| partition.is_closed())
                    && let Some(backlog) = self.backlog_mut(backlog)
                {
                    backlog.note_redirection();
                }
                self.begin_anew(sender, cx, id, TopicTag::NONE);
            }
            Notice::Resolved => self.apply(sender, id, Event::Resolved),
        }
    }
}

impl Catalog<'_> {
    fn handle_result(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        id: PartitionId,
        batch: &BatchResult,
    ) {
        if batch.is_unappended {
            self.retract_attempt(sender, id);
        }
        let is_foreign = batch.result.is_ok() && self.acknowledges_clone(id, batch);
        let needs_leader_check =
            self.checkpoints().get(id).is_some_and(Checkpoint::needs_leader_check);
        let Some(partition) = sender.partition_mut(id) else { return };
        debug_assert!(
            batch.records.start == partition.completed(),
            "a batch has overtaken another"
        );
        let result =
            if is_foreign { Err(ErrorCode::DuplicateSequenceNumber) } else { batch.result };
        match (result, batch.refusal) {
            (Ok(base_offset), _) => {
                self.apply(sender, id, Event::Acknowledged);
                let completed = sender.accept(cx, id, batch, base_offset);
                self.apply(sender, id, Event::Completed(completed));
                self.refuse_invalid(sender, cx, id);
            }
            // The leader has changed meanwhile, and the new one is asked in any case.
            _ if partition.is_draining() => {}
            // The refusal counts only once a recovery has shown that no earlier attempt has passed.
            (Err(_), Some(_)) if needs_leader_check => {
                partition.drain();
                self.apply(sender, id, Event::Refused);
            }
            (Err(error), Some(cause)) => {
                self.apply(sender, id, Event::Refused);
                if sender.isolate(cx, id, batch, error, cause) {
                    self.refuse_first(sender, cx, id, cause);
                }
                self.refuse_invalid(sender, cx, id);
            }
            (Err(error), None) => {
                let has_attempt = partition.has_attempt();
                sender.retry(cx, id, error);
                match is_about_sequence(error) {
                    // With an attempt that may be in the log, the leader is asked about the old id first.
                    true if needs_new_id(error) && !has_attempt => {
                        self.drop_sequence(sender, cx, id)
                    }
                    true => self.apply(sender, id, Event::OutOfSequence),
                    false => self.apply(sender, id, Event::Interrupted),
                }
            }
        }
        if is_foreign {
            self.apply(sender, id, Event::Concluded(Verdict::Foreign));
        }
    }

    /// Returns `true` if the acknowledgement of a new batch is that of an earlier one, which a copy of the store has sent.
    ///
    /// In a topic with CreateTime, Kafka names a timestamp only for a duplicate. A topic that has changed to LogAppendTime names one
    /// from after the batch was sent.
    fn acknowledges_clone(&mut self, id: PartitionId, batch: &BatchResult) -> bool {
        let Some(checkpoint) = self.checkpoint_mut(id).filter(|checkpoint| !checkpoint.is_resent())
        else {
            return false;
        };
        let had_create_time = checkpoint.has_create_time();
        checkpoint.set_create_time(batch.timestamp < 0);
        had_create_time && (0..batch.sent_at).contains(&batch.timestamp)
    }

    /// Takes back an attempt that is surely not in the log.
    fn retract_attempt(&mut self, sender: &mut Sender<'_>, id: PartitionId) {
        self.apply(sender, id, Event::NotAppended);
        if self.checkpoints().get(id).is_some_and(|checkpoint| checkpoint.doubt() == Doubt::None)
            && let Some((partition, buffer)) = sender.queue_mut(id)
        {
            partition.forget_attempts(buffer);
            // After a restart, a reservation is in doubt. But cancelling it after each retry would wear the flash out.
            if partition.failures() == 0 {
                self.apply(sender, id, Event::Cancel);
            }
        }
    }

    /// Refuses the oldest records of a partition, as far as a broker has named them as invalid.
    fn refuse_invalid(&mut self, sender: &mut Sender<'_>, cx: &mut Context<'_>, id: PartitionId) {
        while sender.is_first_invalid(id)
            && self
                .checkpoints()
                .get(id)
                .is_some_and(|checkpoint| checkpoint.progress().can_count_refusal())
        {
            self.refuse_first(sender, cx, id, RefusalCause::Invalid);
        }
    }

    /// Gives up the oldest record of a partition, which a broker has refused.
    fn refuse_first(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        id: PartitionId,
        cause: RefusalCause,
    ) {
        let completed = sender.complete(cx, id, 1, Err(cause));
        self.apply(sender, id, Event::Completed(completed));
        // The store says that its sequence number stands for this record, so no other may get it.
        self.drop_sequence(sender, cx, id);
    }

    /// Lets a partition begin anew in the log of the topic with this `tag`. An unacknowledged batch becomes uncertain.
    pub(super) fn begin_anew(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        id: PartitionId,
        tag: TopicTag,
    ) {
        if let Some(partition) = sender.partition_mut(id) {
            partition.set_log_offset(0);
        }
        self.apply(sender, id, Event::LogReplaced(tag));
        self.abandon_attempt(sender, cx, id);
        cx.wake(Interest::Store);
    }
}
