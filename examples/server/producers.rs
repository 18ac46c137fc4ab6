//! The sequence numbers of idempotent producers, by which a partition recognizes retries and missing batches (KIP-98).

use kafka_codec::ErrorCode;
use kafka_codec::record::BatchHeader;
use std::collections::{BTreeMap, VecDeque};

/// The number of batches that Kafka remembers for each producer. A producer has at most as many in flight.
const REMEMBERED: usize = 5;

/// The newest batches of each producer in its newest epoch, by producer id. The newest batch comes first.
#[derive(Default)]
pub(super) struct Producers(BTreeMap<i64, VecDeque<BatchHeader>>);

/// The verdict on a batch that is not refused.
pub(super) enum Sequence {
    /// The batch can be appended.
    Next,
    /// The log already has the batch at this offset.
    Retry(i64),
}

impl Producers {
    /// Compares a batch with the earlier ones of its producer.
    pub(super) fn check(&self, batch: &BatchHeader) -> Result<Sequence, ErrorCode> {
        // An unknown producer may begin with any sequence number, since a broker can have forgotten its batches.
        let Some(known) = self.0.get(&batch.producer_id) else { return Ok(Sequence::Next) };
        let identity =
            |batch: &BatchHeader| (batch.producer_epoch, batch.base_sequence, batch.record_count);
        if let Some(stored) = known.iter().find(|stored| identity(stored) == identity(batch)) {
            return Ok(Sequence::Retry(stored.base_offset));
        }
        let newest = &known[0];
        if batch.producer_epoch < newest.producer_epoch {
            return Err(ErrorCode::InvalidProducerEpoch);
        }
        // Each epoch begins with 0, and so does the count after 2^31 - 1.
        let expected = match batch.producer_epoch == newest.producer_epoch {
            true => newest.base_sequence.wrapping_add(newest.record_count) & i32::MAX,
            false => 0,
        };
        if batch.base_sequence != expected {
            return Err(ErrorCode::OutOfOrderSequenceNumber);
        }
        Ok(Sequence::Next)
    }

    /// Remembers a batch that has been appended, if its producer is idempotent.
    pub(super) fn add(&mut self, batch: BatchHeader) {
        if batch.producer_id >= 0 {
            let known = self.0.entry(batch.producer_id).or_default();
            known.retain(|stored| stored.producer_epoch == batch.producer_epoch);
            known.truncate(REMEMBERED - 1);
            known.push_front(batch);
        }
    }
}
