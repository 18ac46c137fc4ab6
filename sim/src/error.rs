//! Kafka's error codes as results.

use kafka_codec::ErrorCode;

/// The result of a step that can fail with an error of Kafka.
pub(crate) type Result<T = (), E = ErrorCode> = std::result::Result<T, E>;

/// Returns an error unless a condition holds.
pub(crate) const fn ensure(holds: bool, error: ErrorCode) -> Result {
    if holds { Ok(()) } else { Err(error) }
}
