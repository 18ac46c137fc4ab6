//! The counts of the records, and the reason why some wait.

use crate::code::*;
use crate::handle::{Handle, enter};
use crate::pointers::output;
use core::ffi::c_int;
use kafka_sensor::Cause;

/// The search for an unacknowledged batch has reached `max_search_bytes`.
pub const KAFKA_SENSOR_DOUBT_SEARCH_LIMIT: c_int = 1;
/// The sensor may not read the topic, so it could not search for an unacknowledged batch.
pub const KAFKA_SENSOR_DOUBT_UNREADABLE: c_int = 2;
/// Retention or compaction has removed a part of the log in which an unacknowledged batch may have been.
pub const KAFKA_SENSOR_DOUBT_LOG_GAP: c_int = 3;
/// The cluster, the topic, the partition or the key has changed while a batch was unacknowledged.
pub const KAFKA_SENSOR_DOUBT_TARGET_CHANGED: c_int = 4;
/// An unacknowledged batch could not be built again, after a drop, damage or a change of the buffer.
pub const KAFKA_SENSOR_DOUBT_BATCH_BROKEN: c_int = 5;
/// The broker has rejected the sequence numbers, or has older records with them, as after a restored backup or an unclean election.
pub const KAFKA_SENSOR_DOUBT_OUT_OF_SEQUENCE: c_int = 6;
/// The records were stored with another device id.
pub const KAFKA_SENSOR_DOUBT_INHERITED: c_int = 7;
/// The sensor's saved progress, of which the flash has two copies, is lost or may be outdated. Either both copies were
/// damaged, and the counts have restarted at zero. Or a page that holds one copy can no longer be erased, and the
/// counts may have returned to earlier values.
pub const KAFKA_SENSOR_DOUBT_STATE_LOST: c_int = 8;
/// The search has not found an unacknowledged batch, but the broker is Redpanda or older than Kafka 2.8, and may hide it.
pub const KAFKA_SENSOR_DOUBT_OLD_BROKER: c_int = 9;

/// The fate of all records that the store has ever taken. The counts survive restarts, as they were when a flush ended.
///
/// Each record counts in exactly one of `waiting`, `delivered`, `refused`, `dropped` and `lost`.
#[repr(C)]
pub struct Status {
    /// The number of records in flash that are yet to be delivered.
    pub waiting: u32,
    /// The number of records that the cluster has acknowledged.
    pub delivered: u32,
    /// The number of records that will never be accepted. `refusal` has the cause.
    pub refused: u32,
    /// The number of records that had to make room in a full store, by `drop_oldest`.
    pub dropped: u32,
    /// The number of records that were damaged in flash.
    pub lost: u32,
    /// The number of records that may be in the log more often than the other counts say. `doubt` has the cause.
    pub uncertain: u32,
    /// The KAFKA_SENSOR_ERROR_* for which records wait, or else that of the last kafka_sensor_receive(), or KAFKA_SENSOR_OK.
    pub cause: c_int,
    /// Kafka's error code if `cause` is KAFKA_SENSOR_ERROR_BROKER, its API key for _UNSUPPORTED_API, and otherwise 0.
    pub detail: c_int,
    /// Kafka's error code for the newest refused record, or 0.
    pub refusal: c_int,
    /// The KAFKA_SENSOR_DOUBT_* of the newest uncertain records, or 0. Later releases may add others.
    pub doubt: c_int,
}

/// Sets `*status` to the counts of the records, and the reason why some wait.
///
/// Ownership: `status` is borrowed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_sensor_get_status(
    sensor: *mut Handle,
    status: *mut Status,
) -> c_int {
    respond(|| {
        // SAFETY: The caller passes a sensor, and lends the struct for the call.
        let (state, room) = unsafe { (enter(sensor)?, output(status)?) };
        let status = state.sensor.status();
        let cause = status.cause.or(state.receive_cause);
        room.write(Status {
            waiting: status.waiting,
            delivered: status.delivered,
            refused: status.refused,
            dropped: status.dropped,
            lost: status.lost,
            uncertain: status.uncertain,
            cause: cause.map_or(KAFKA_SENSOR_OK, code_of),
            detail: match cause {
                Some(Cause::Broker(error)) => error.code().into(),
                Some(Cause::Unsupported(api)) => api.0.into(),
                _ => 0,
            },
            refusal: status.refusal.map_or(0, |error| error.code().into()),
            doubt: status.doubt.map_or(0, |doubt| doubt as c_int),
        });
        Ok(KAFKA_SENSOR_OK)
    })
}
