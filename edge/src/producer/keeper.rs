//! The interface between the sender, which writes Produce requests, and the *keeper*, which owns the records.
//!
//! The sender reports what happens to each batch as a [`Notice`]. The keeper holds each record until it is *complete*, which
//! means that its outcome is final: for example, it was delivered, or refused for good. The accumulator is the keeper of
//! records that are only in memory, and the outbox is the keeper of records in a store.

use crate::context::Context;
use crate::producer::record::PartitionId;
use crate::producer::sender::Sender;
use crate::status::report::RefusalCause;
use core::ops::Range;
use kafka_codec::ErrorCode;

/// The owner of the records that a [`Sender`] sends. It decides when a batch may be repeated, and when its records are complete.
pub(crate) trait Keeper {
    /// Acts on a notice about the partition `id`.
    fn handle(
        &mut self,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        id: PartitionId,
        notice: Notice<'_>,
    );
}

/// An event of a partition that the sender reports to its keeper.
#[derive(Clone, Copy)]
pub(crate) enum Notice<'r> {
    /// A batch is due, and the permit covers none of its records.
    BatchDue,
    /// A batch is in a request.
    Launched,
    /// The oldest batch in flight has a result. Its records stay queued until the keeper completes them.
    Answered(&'r BatchResult),
    /// The oldest batch in flight will never have a result. It `is_unread` if the broker has surely not read its request.
    Lost { is_unread: bool },
    /// The connection to the leader has closed, or the leader has changed.
    Interrupted,
    /// The leader cannot be reached, or no broker can for a partition without one.
    Unreachable,
    /// The keeper has to drop the partition's sequence numbers.
    SequenceSpent,
    /// The partition continues in another log, since its cluster was replaced or its topic has shrunk.
    LogReplaced,
    /// The partition has got its index.
    Resolved,
}

/// The result of a batch.
#[derive(Clone)]
pub(crate) struct BatchResult {
    /// The batch's records, by the partition's own numbers.
    pub(crate) records: Range<u64>,
    /// The base offset, which is negative if the broker has not named it.
    pub(crate) result: Result<i64, ErrorCode>,
    /// The cause, if the error means that one of the records is never accepted as it is.
    pub(crate) refusal: Option<RefusalCause>,
    /// The number of records up to the last one that the response names as invalid, or 0.
    pub(crate) checked: u32,
    /// `true` if the broker has surely failed the batch before it appended it.
    pub(crate) is_unappended: bool,
    /// The broker's timestamp of the batch, or -1.
    pub(crate) timestamp: i64,
    /// The Unix time at which the request was sent, or -1.
    pub(crate) sent_at: i64,
}

/// Returns `true` if an error is about the sequence number, the epoch or the producer id of a batch.
pub(crate) fn is_about_sequence(error: ErrorCode) -> bool {
    use ErrorCode::{InvalidProducerEpoch, OutOfOrderSequenceNumber, UnknownProducerId};
    matches!(error, InvalidProducerEpoch | OutOfOrderSequenceNumber | UnknownProducerId)
        || needs_new_id(error)
}

/// Returns `true` if an error says that the broker takes no more batches with this producer id, in any epoch.
pub(crate) fn needs_new_id(error: ErrorCode) -> bool {
    use ErrorCode::*;
    // Event Hubs is reported to return the first after timeouts. Kafka returns these only in transactions.
    matches!(
        error,
        InvalidProducerIdMapping
            | InvalidTxnState
            | ProducerFenced
            | TransactionAbortable
            | TransactionCoordinatorFenced
            | TransactionalIdNotFound
    )
}
