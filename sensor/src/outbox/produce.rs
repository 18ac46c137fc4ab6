//! Acts on the response to a batch. No error may hold the records for ever if other sequence numbers, other timestamps or
//! a smaller batch would help. New metadata needs no rule here, since the sensor asks for it after each failure.

use super::{Batch, Outbox};
use crate::status::{Cause, Doubt};
use crate::store::Progress;
use crate::time::NO_TIMESTAMP;
use embedded_storage::nor_flash::NorFlash;
use kafka_codec::ErrorCode;

/// The meaning of an error code for the batch. Unless it is `Written` or `Unclear`, this attempt has written nothing.
#[derive(Clone, Copy, PartialEq)]
enum Verdict {
    Written,
    /// A resend may work. Errors such as NOT_LEADER_OR_FOLLOWER can also come after the batch was written.
    Unclear,
    /// A resend may work, once the link, a permission or the metadata has changed.
    Rejected,
    /// The broker does not take the producer id any more.
    ProducerGone,
    /// The log has other sequence numbers of this producer than the store, so it may have the records already.
    OutOfSequence,
    BadTimestamp,
    BadRecord,
}

/// A set of records, by their index in the batch.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) struct RecordSet(u64);

impl Verdict {
    const fn of(code: ErrorCode) -> Self {
        use ErrorCode::*;
        match code {
            None | DuplicateSequenceNumber => Self::Written,
            CorruptMessage
            | TopicAuthorizationFailed
            | ClusterAuthorizationFailed
            | UnknownTopicId => Self::Rejected,
            // Brokers before 2.5 say the first whenever they have forgotten a producer. Event Hubs is reported to say the
            // second after timeouts. Kafka says the others only of transactions, but they too are about the producer id.
            UnknownProducerId
            | InvalidProducerIdMapping
            | ProducerFenced
            | InvalidTxnState
            | TransactionCoordinatorFenced
            | TransactionalIdNotFound
            | TransactionAbortable => Self::ProducerGone,
            OutOfOrderSequenceNumber | InvalidProducerEpoch => Self::OutOfSequence,
            InvalidTimestamp => Self::BadTimestamp,
            MessageTooLarge | RecordListTooLarge | InvalidRecord => Self::BadRecord,
            _ => Self::Unclear,
        }
    }
}

impl RecordSet {
    /// The number of records that a set tells apart. Any later ones count as the last.
    pub(super) const CAPACITY: u32 = u64::BITS;
    const ALL: Self = Self(u64::MAX);

    pub(crate) fn insert(&mut self, index: u32) {
        self.0 |= 1 << index.min(Self::CAPACITY - 1);
    }

    pub(super) fn contains(self, index: u32) -> bool {
        (self.0 >> index.min(Self::CAPACITY - 1)) & 1 != 0
    }

    /// Adds the records of `other`, and returns `true` if any is new.
    fn extend(&mut self, other: Self) -> bool {
        let is_new = other.0 & !self.0 != 0;
        self.0 |= other.0;
        is_new
    }
}

impl<F: NorFlash> Outbox<'_, F> {
    /// Takes the response to the batch, which may name its `append_time` and the records `at_fault`. After an error, the connection
    /// has to be given up.
    pub(crate) fn handle_produce(
        &mut self,
        error: i16,
        base_offset: i64,
        append_time: i64,
        at_fault: RecordSet,
    ) -> Result<(), Cause> {
        let code = ErrorCode::from_code(error);
        let verdict = Verdict::of(code);
        self.end_attempt(matches!(verdict, Verdict::Written | Verdict::Unclear));
        // Brokers before 2.4 name no records.
        let at_fault = if at_fault == RecordSet::default() { RecordSet::ALL } else { at_fault };

        let Progress { first, batch_end, .. } = *self.store.progress();
        match verdict {
            // The batch was dropped meanwhile, and is counted already.
            _ if self.batch == Batch::None => {}
            Verdict::Written if self.acknowledges_copy(append_time) => self.abandon_sequence(),
            Verdict::Written => self.acknowledge(base_offset),
            Verdict::Unclear | Verdict::Rejected => return Err(Cause::Broker(code)),
            // The batch keeps its records and sequence numbers, so the broker still drops it if an earlier attempt was written.
            Verdict::BadTimestamp
                if self.has_own_timestamps && self.refused_timestamps.extend(at_fault) => {}
            // No resend will settle the earlier attempts, so the search has to.
            _ if self.is_doubt_uncounted() => self.require_search(),
            Verdict::BadTimestamp if !self.distrusts_clock => self.distrusts_clock = true,
            Verdict::BadTimestamp => return Err(Cause::Broker(code)),
            Verdict::OutOfSequence => {
                self.abandon_sequence();
                return Err(Cause::Broker(code));
            }
            Verdict::ProducerGone => {
                self.abandon_producer();
                return Err(Cause::Broker(code));
            }
            Verdict::BadRecord => {
                self.give_up(Doubt::BatchBroken);
                self.single_until = self.single_until.max(batch_end);
                if batch_end - first == 1 {
                    self.refuse(error);
                }
            }
        }
        Ok(())
    }

    /// Returns `true` if an acknowledgement with `append_time` is that of an earlier batch, which a copy of the store has sent.
    ///
    /// In a topic with CreateTime, Kafka names a timestamp only for a duplicate. A topic that has changed to LogAppendTime names one
    /// from after the batch was sent. This also notes whether the topic has CreateTime.
    fn acknowledges_copy(&mut self, append_time: i64) -> bool {
        let is_copy = self.is_from_copy(append_time)
            || self.store.progress().has_create_time()
                && (0..self.first_sent_at).contains(&append_time);
        // A resend can be a duplicate of its own first attempt, so its timestamp tells nothing about the topic.
        if append_time < 0 || is_copy || self.first_sent_at != NO_TIMESTAMP {
            self.store.progress_mut().set_create_time(append_time < 0);
        }
        is_copy
    }
}
