//! Tells a missing key from damage on the link, on brokers that report both as CORRUPT_MESSAGE.
//!
//! Kafka before 2.4 uses that error if a compacted topic gets a record without a key. Damage passes, and a missing key does not.

use kafka_codec::ErrorCode;

/// The number of consecutive CORRUPT_MESSAGE errors for batches with a keyless record that are taken for damage. With the
/// default backoff, these retries take about 10 seconds. A link that damages one more batch in a row gets a valid record refused.
const TOLERATED: u8 = 7;

/// The most errors that still count for records that have yet to be sent. The topic may no longer be compacted by then, so a
/// single damaged request must not decide.
const CARRIED_OVER: u8 = TOLERATED - 1;

/// The number of times that an old broker has called a batch with a keyless record corrupt, since it last accepted one.
#[derive(Clone, Copy, Default)]
pub(super) struct KeylessErrors(u8);

impl KeylessErrors {
    /// Counts the result of a batch with a keyless record. Returns `true` if its `error` means that the record needs a key.
    pub(super) fn note(&mut self, error: ErrorCode) -> bool {
        match error {
            ErrorCode::None => self.0 = 0,
            ErrorCode::CorruptMessage if self.0 == TOLERATED => return true,
            ErrorCode::CorruptMessage => self.0 += 1,
            _ => {}
        }
        false
    }

    /// Notes that all records that were sent are complete.
    pub(super) fn carry_over(&mut self) {
        self.0 = self.0.min(CARRIED_OVER);
    }
}
