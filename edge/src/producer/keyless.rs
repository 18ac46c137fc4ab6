//! Tells a missing key from damage on the link, on brokers that report both as CORRUPT_MESSAGE.
//!
//! Kafka before 2.4 uses that error if a compacted topic gets a record without a key. Damage passes, and a missing key does not.

use crate::producer::Producer;
use crate::producer::record::{PartitionId, Property};
use core::ops::Range;
use kafka_codec::ErrorCode;

/// The number of consecutive CORRUPT_MESSAGE errors for batches with a keyless record that are taken for damage.
const TOLERATED: u8 = 7;

/// The most errors that still count for records that have yet to be sent. The topic may no longer be compacted by then, so a
/// single damaged request must not decide.
pub(super) const CARRIED_OVER: u8 = TOLERATED - 1;

impl Producer<'_> {
    /// Counts the result of the batch with these `records`. Returns `true` if its `error` means that one of them needs a key.
    pub(super) fn lacks_key(
        &mut self,
        id: PartitionId,
        records: &Range<u64>,
        error: ErrorCode,
    ) -> bool {
        if self.has_record(id, records, Property::Keyless)
            && let Some(partition) = self.partitions.get_mut(id)
        {
            match error {
                ErrorCode::None => partition.keyless_errors = 0,
                // The batches after one that failed are no further attempts.
                ErrorCode::CorruptMessage if partition.is_draining() => {}
                ErrorCode::CorruptMessage if partition.keyless_errors == TOLERATED => return true,
                ErrorCode::CorruptMessage => partition.keyless_errors += 1,
                _ => {}
            }
        }
        false
    }
}
