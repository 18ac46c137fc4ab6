//! The idempotent producers that the leader of a partition remembers (KIP-98).

use crate::error::{Result, ensure};
use kafka_codec::ErrorCode;
use kafka_codec::record::BatchHeader;
use std::collections::{BTreeMap, VecDeque};

/// The number of newest batches of a producer that a broker recognizes if they are sent again.
pub(crate) const REMEMBERED: usize = 5;

/// The newest batches of each producer, by producer id. The newest one comes first, and there is always one.
#[derive(Clone, Debug, Default)]
pub(crate) struct Producers(BTreeMap<i64, VecDeque<BatchHeader>>);

impl Producers {
    /// Checks if a batch may be appended. Returns its header in the log if it is already there.
    pub(crate) fn check(&self, batch: &BatchHeader) -> Result<Option<BatchHeader>> {
        // A forgotten producer may begin with any sequence number.
        let Some(batches) = self.0.get(&batch.producer_id) else { return Ok(None) };
        let epoch = batches[0].producer_epoch;
        ensure(batch.producer_epoch >= epoch, ErrorCode::InvalidProducerEpoch)?;
        let is_same = |known: &&BatchHeader| {
            (known.producer_epoch, known.base_sequence, known.last_offset_delta)
                == (batch.producer_epoch, batch.base_sequence, batch.last_offset_delta)
        };
        let known = batches.iter().find(is_same).copied();
        let next = if batch.producer_epoch == epoch { next_sequence(&batches[0]) } else { 0 };
        let is_right = known.is_some() || batch.base_sequence == next;
        ensure(is_right, ErrorCode::OutOfOrderSequenceNumber)?;
        Ok(known)
    }

    /// Remembers a batch that has been appended.
    pub(crate) fn add(&mut self, batch: &BatchHeader) {
        if batch.producer_id >= 0 {
            let batches = self.0.entry(batch.producer_id).or_default();
            batches.retain(|old| old.producer_epoch == batch.producer_epoch);
            batches.truncate(REMEMBERED - 1);
            batches.push_front(*batch);
        }
    }

    /// Forgets producers whose newest batch has a timestamp of at most `oldest`.
    pub(crate) fn expire(&mut self, oldest: i64) {
        self.0.retain(|_, batches| batches[0].max_timestamp > oldest);
    }

    /// Forgets all but the newest batch of each producer, as a broker does when it restarts.
    pub(crate) fn restart(&mut self) {
        self.0.values_mut().for_each(|batches| batches.truncate(1));
    }

    pub(crate) fn knows(&self, producer_id: i64) -> bool {
        self.0.contains_key(&producer_id)
    }

    /// Returns the newest batch of each producer.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &BatchHeader> {
        self.0.values().map(|batches| &batches[0])
    }
}

/// Returns the sequence number after a batch. After the highest number comes 0.
pub(crate) const fn next_sequence(batch: &BatchHeader) -> i32 {
    batch.base_sequence.wrapping_add(batch.last_offset_delta).wrapping_add(1) & i32::MAX
}
