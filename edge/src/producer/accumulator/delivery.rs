//! Acts on the results of batches whose records are in memory only.
//!
//! A failed batch is sent again with the same sequence numbers, and nobody asks the leader what it has. Where the leader may have
//! forgotten the producer meanwhile, the records are counted as uncertain.

use crate::context::Context;
use crate::producer::accumulator::Accumulator;
use crate::producer::keeper::{BatchResult, Keeper, Notice, is_about_sequence};
use crate::producer::record::PartitionId;
use crate::producer::sender::Sender;
use crate::status::report::RefusalCause;
use kafka_codec::ErrorCode;

impl Keeper for Accumulator {
    fn handle(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        id: PartitionId,
        notice: Notice<'_>,
    ) {
        match notice {
            Notice::Answered(batch) => self.handle_result(sender, cx, id, batch),
            Notice::SequenceSpent => _ = sender.drop_sequence(id),
            Notice::LogReplaced => {
                if let Some(partition) = sender.partition_mut(id)
                    && partition.has_attempt()
                    && partition.mark_uncertain()
                {
                    let tried = partition.queue().tried();
                    self.risk_duplicates(sender, cx, tried.into());
                }
                sender.drop_sequence(id);
            }
            Notice::BatchDue
            | Notice::Launched
            | Notice::Lost { .. }
            | Notice::Interrupted
            | Notice::Unreachable
            | Notice::Resolved => {}
        }
    }
}

impl Accumulator {
    fn handle_result(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        id: PartitionId,
        batch: &BatchResult,
    ) {
        let Some(partition) = sender.partition_mut(id) else { return };
        let tried = partition.queue().tried().into();
        match (batch.result, batch.refusal) {
            (Ok(base_offset), _)
                if !partition.confirms_earlier(batch.records.start, base_offset) =>
            {
                // All are sent again, so that the log has them in order. This batch is then there twice.
                partition.restart();
                self.risk_duplicates(sender, cx, batch.records.end - batch.records.start);
            }
            (Ok(base_offset), _) => {
                if partition.may_be_copy(cx.now(), base_offset) {
                    self.risk_duplicates(sender, cx, tried);
                }
                let completed = sender.accept(cx, id, batch, base_offset);
                sender.outcomes_mut().count_completed(completed.delivered, completed.refused);
                refuse_invalid(sender, cx, id);
            }
            // The batches after one that failed fail too.
            _ if partition.is_draining() => {}
            // Either the broker has this batch, and remembers only later ones, or it lacks an earlier one.
            (Err(ErrorCode::OutOfOrderSequenceNumber), _) => partition.doubt_earlier(),
            (Err(ErrorCode::UnknownProducerId), _) => {
                partition.end_recognition();
                partition.doubt_earlier();
            }
            // The broker has dropped the producer id, or another client has the same one.
            (Err(error), _) if is_about_sequence(error) => {
                partition.end_recognition();
                sender.retry(cx, id, error);
                sender.drop_sequence(id);
            }
            // A refusal matters only once the earlier batches are settled.
            (Err(_), Some(_)) if partition.is_in_doubt() => {}
            (Err(error), Some(cause)) => {
                // Brokers check timestamps before they look for duplicates, and an earlier attempt may have passed.
                let may_be_copy =
                    error == ErrorCode::InvalidTimestamp && partition.may_be_written();
                if sender.isolate(cx, id, batch, error, cause) {
                    refuse_first(sender, cx, id, cause);
                }
                refuse_invalid(sender, cx, id);
                if may_be_copy {
                    self.risk_duplicates(sender, cx, tried);
                    sender.drop_sequence(id);
                }
            }
            (Err(error), None) => sender.retry(cx, id, error),
        }
    }

    /// Lowers the promise for the rest of the run, and counts the records that may be written twice.
    fn risk_duplicates(&mut self, sender: &mut Sender<'_>, cx: &mut Context<'_>, count: u64) {
        sender.outcomes_mut().weaken_promise(cx);
        self.uncertain += count;
    }
}

/// Refuses the oldest records of a partition, as far as a broker has named them as invalid.
fn refuse_invalid(sender: &mut Sender<'_>, cx: &mut Context<'_>, id: PartitionId) {
    while sender.is_first_invalid(id) {
        refuse_first(sender, cx, id, RefusalCause::Invalid);
    }
}

fn refuse_first(
    sender: &mut Sender<'_>,
    cx: &mut Context<'_>,
    id: PartitionId,
    cause: RefusalCause,
) {
    let completed = sender.complete(cx, id, 1, Err(cause));
    sender.outcomes_mut().count_completed(completed.delivered, completed.refused);
}
