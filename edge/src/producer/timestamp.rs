//! Records with their own timestamp, and what that means for batches.

use crate::producer::exposure::{MINUTE, PRODUCER_MEMORY};
use kafka_codec::record::{BATCH_HEADER_LEN, BatchBuilder};

/// The most that a record's length, attributes, timestamp delta and offset delta take in a batch.
pub(super) const MAX_RECORD_OVERHEAD: usize = 4 + 1 + 10 + 5;

/// Appends records to a batch, each with its own timestamp or the current time.
///
/// A retry must have the same records, so the end of the batch does not depend on the clock.
pub(super) struct Stamper {
    now: Option<i64>,
    limit: usize,
    /// The newest of the records' own timestamps.
    newest: Option<i64>,
    uses_clock: bool,
    /// The size of the batch. Once it has both kinds of records, the largest size that it can have at any time.
    size: usize,
}

impl Stamper {
    /// Prepares for a batch that is full at `limit` bytes.
    pub(super) fn new(now: Option<i64>, limit: usize) -> Self {
        Self { now, limit, newest: None, uses_clock: false, size: BATCH_HEADER_LEN }
    }

    /// Appends a packed record. Returns `false` if the batch is full.
    pub(super) fn append(
        &mut self,
        batch: &mut BatchBuilder<'_>,
        timestamp: Option<i64>,
        record: &[u8],
    ) -> bool {
        let (newest, uses_clock) =
            (self.newest.max(timestamp), self.uses_clock || timestamp.is_none());
        let overhead = if newest.is_some() { MAX_RECORD_OVERHEAD } else { 0 };
        let size = self.size + record.len() + overhead;
        let is_appended = (batch.is_empty() || size <= self.limit)
            && batch.append_packed(timestamp.or(self.now).unwrap_or(-1), record).is_ok();
        if is_appended {
            (self.newest, self.uses_clock) = (newest, uses_clock);
            self.size = if newest.is_some() && uses_clock { size } else { batch.len() };
        }
        is_appended
    }

    /// Returns the age of the batch's newest timestamp in minutes, rounded up. Without a clock, it is the highest: own timestamps
    /// can have any age, and a batch without one counts as old for brokers, also once the clock is set.
    pub(super) fn age(&self) -> u8 {
        match (self.newest, self.now) {
            (_, None) => u8::MAX,
            (Some(newest), Some(now)) if !self.uses_clock => {
                let age = now.saturating_sub(newest).clamp(0, PRODUCER_MEMORY as i64) as u32;
                age.div_ceil(MINUTE as u32) as u8
            }
            _ => 0,
        }
    }
}
