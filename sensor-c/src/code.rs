//! The codes that functions return, and their texts. A released code keeps its number.

use crate::common::texts;
use core::ffi::{c_char, c_int};
use kafka_sensor::Cause;

pub(crate) use crate::common::{Result, respond};
// The module `pointers` knows its errors by these names.
pub(crate) use {
    KAFKA_SENSOR_ERROR_ARGUMENT as ARGUMENT, KAFKA_SENSOR_ERROR_MISALIGNED as MISALIGNED,
    KAFKA_SENSOR_ERROR_NULL as NULL, KAFKA_SENSOR_ERROR_UTF8 as UTF8,
};

/// The call has succeeded.
pub const KAFKA_SENSOR_OK: c_int = 0;
/// A command has arrived. See kafka_sensor_receive().
pub const KAFKA_SENSOR_COMMAND: c_int = 1;
/// Commands cannot be read. See kafka_sensor_receive().
pub const KAFKA_SENSOR_SKIPPED: c_int = 2;
/// A required pointer or callback is NULL.
pub const KAFKA_SENSOR_ERROR_NULL: c_int = -301;
/// A pointer is not aligned for its type, or memory is not aligned to 8 bytes.
pub const KAFKA_SENSOR_ERROR_MISALIGNED: c_int = -302;
/// The sensor was moved or never opened.
pub const KAFKA_SENSOR_ERROR_NOT_A_SENSOR: c_int = -303;
/// The call needs kafka_sensor_subscribe() first.
pub const KAFKA_SENSOR_ERROR_NOT_SUBSCRIBED: c_int = -304;
/// A callback has called its own sensor.
pub const KAFKA_SENSOR_ERROR_IN_CALLBACK: c_int = -305;
/// A string is not UTF-8.
pub const KAFKA_SENSOR_ERROR_UTF8: c_int = -306;
/// An argument is out of its range.
pub const KAFKA_SENSOR_ERROR_ARGUMENT: c_int = -307;
/// The memory is too small for the state, or its buffer for a request, a SASL message or a host name. SCRAM with Redpanda needs a
/// buffer of 640 bytes.
pub const KAFKA_SENSOR_ERROR_MEMORY: c_int = -308;
/// The bootstrap list is empty or malformed, or has a scheme for TLS, such as `SSL://`. TLS is the modem's job.
pub const KAFKA_SENSOR_ERROR_BOOTSTRAP: c_int = -309;
/// A topic name is not 1 to 249 letters, digits, '.', '_' and '-'.
pub const KAFKA_SENSOR_ERROR_TOPIC_NAME: c_int = -310;
/// The flash does not suit the library's page and word sizes, or is too small. See kafka_sensor_flash.
pub const KAFKA_SENSOR_ERROR_FLASH_GEOMETRY: c_int = -311;
/// The region holds other data, or a store with another size or page size. It is left untouched. The data may be the firmware,
/// so check that the region is reserved for the store before you call kafka_sensor_erase().
pub const KAFKA_SENSOR_ERROR_FOREIGN_DATA: c_int = -312;
/// A later release has written the store. It is left untouched.
pub const KAFKA_SENSOR_ERROR_NEWER_FORMAT: c_int = -313;
/// The flash reports errors, does not keep what is written to it, or has a page that can no longer be erased.
pub const KAFKA_SENSOR_ERROR_FLASH: c_int = -314;
/// The store has no room for the record.
pub const KAFKA_SENSOR_ERROR_FULL: c_int = -315;
/// The record is too large for the buffer, or for the whole store.
pub const KAFKA_SENSOR_ERROR_TOO_LARGE: c_int = -316;
/// Nothing has failed. The records wait for a flush, or for a longer one.
pub const KAFKA_SENSOR_ERROR_PENDING: c_int = -317;
/// The modem could not connect.
pub const KAFKA_SENSOR_ERROR_UNREACHABLE: c_int = -318;
/// The connection has ended. Brokers also close it if they expect TLS or SASL.
pub const KAFKA_SENSOR_ERROR_DISCONNECTED: c_int = -319;
/// The broker did not respond in time, or the timeout of the call has run out.
pub const KAFKA_SENSOR_ERROR_TIMED_OUT: c_int = -320;
/// The broker has asked for a pause, because of a quota.
pub const KAFKA_SENSOR_ERROR_THROTTLED: c_int = -321;
/// The broker has responded with an error. The status has its code. Code 58 means that the password is wrong, or is not set for
/// this mechanism: Kafka keeps one for each hash of SCRAM. Code 34 means that the broker expects no SASL on this port.
pub const KAFKA_SENSOR_ERROR_BROKER: c_int = -322;
/// The broker has no version of an API that the sensor can use. The status has its key.
pub const KAFKA_SENSOR_ERROR_UNSUPPORTED_API: c_int = -323;
/// The peer has sent bytes that are no valid response.
pub const KAFKA_SENSOR_ERROR_MALFORMED: c_int = -324;
/// SCRAM has rejected the broker's challenge, or the callback `random` has failed. The call ends at once.
pub const KAFKA_SENSOR_ERROR_SASL: c_int = -325;
/// A record will never be accepted, and has left the store. A call returns this once, in place of any other result. The status has
/// the reason in `refusal`, and shows whether other records still wait.
pub const KAFKA_SENSOR_ERROR_REFUSED: c_int = -326;
/// A failure without a code of its own.
pub const KAFKA_SENSOR_ERROR_OTHER: c_int = -399;

/// Returns a line of English for any code. It is never NULL.
///
/// Ownership: The string is constant, and lasts as long as the program. Any thread may call this function at any time.
#[unsafe(no_mangle)]
pub extern "C" fn kafka_sensor_code_text(code: c_int) -> *const c_char {
    text_of(code).as_ptr()
}

/// Returns the code for the result of a call that has no value.
pub(crate) fn done(result: core::result::Result<(), Cause>) -> Result<c_int> {
    result.map(|()| KAFKA_SENSOR_OK).map_err(code_of)
}

#[inline(never)]
pub(crate) fn code_of(cause: Cause) -> c_int {
    match cause {
        Cause::InvalidBootstrap => KAFKA_SENSOR_ERROR_BOOTSTRAP,
        Cause::InvalidTopic => KAFKA_SENSOR_ERROR_TOPIC_NAME,
        Cause::InvalidRegion => KAFKA_SENSOR_ERROR_FLASH_GEOMETRY,
        Cause::ForeignData => KAFKA_SENSOR_ERROR_FOREIGN_DATA,
        Cause::NewerFormat => KAFKA_SENSOR_ERROR_NEWER_FORMAT,
        Cause::Flash => KAFKA_SENSOR_ERROR_FLASH,
        Cause::Full => KAFKA_SENSOR_ERROR_FULL,
        Cause::TooLarge => KAFKA_SENSOR_ERROR_TOO_LARGE,
        Cause::BufferTooSmall => KAFKA_SENSOR_ERROR_MEMORY,
        Cause::Pending => KAFKA_SENSOR_ERROR_PENDING,
        Cause::Unreachable => KAFKA_SENSOR_ERROR_UNREACHABLE,
        Cause::Disconnected => KAFKA_SENSOR_ERROR_DISCONNECTED,
        Cause::TimedOut => KAFKA_SENSOR_ERROR_TIMED_OUT,
        Cause::Throttled => KAFKA_SENSOR_ERROR_THROTTLED,
        Cause::Broker(_) => KAFKA_SENSOR_ERROR_BROKER,
        Cause::Unsupported(_) => KAFKA_SENSOR_ERROR_UNSUPPORTED_API,
        Cause::Malformed => KAFKA_SENSOR_ERROR_MALFORMED,
        Cause::Sasl => KAFKA_SENSOR_ERROR_SASL,
        Cause::Refused(_) => KAFKA_SENSOR_ERROR_REFUSED,
        _ => KAFKA_SENSOR_ERROR_OTHER,
    }
}

texts! {
    KAFKA_SENSOR_OK => "success",
    KAFKA_SENSOR_COMMAND => "a command has arrived",
    KAFKA_SENSOR_SKIPPED => "commands were skipped",
    KAFKA_SENSOR_ERROR_NULL => "a required pointer or callback is NULL",
    KAFKA_SENSOR_ERROR_MISALIGNED => "a pointer is misaligned; memory needs 8 bytes",
    KAFKA_SENSOR_ERROR_NOT_A_SENSOR => "the sensor was moved or never opened",
    KAFKA_SENSOR_ERROR_NOT_SUBSCRIBED => "the sensor has not subscribed",
    KAFKA_SENSOR_ERROR_IN_CALLBACK => "a callback has called its own sensor",
    KAFKA_SENSOR_ERROR_UTF8 => "a string is not UTF-8",
    KAFKA_SENSOR_ERROR_ARGUMENT => "an argument is out of its range",
    KAFKA_SENSOR_ERROR_MEMORY => "the memory is too small; SCRAM with Redpanda needs a buffer of 640 bytes",
    KAFKA_SENSOR_ERROR_BOOTSTRAP => "the bootstrap list needs entries such as host:9092, without a scheme for TLS",
    KAFKA_SENSOR_ERROR_TOPIC_NAME => "the name of the topic is invalid",
    KAFKA_SENSOR_ERROR_FLASH_GEOMETRY => "the flash does not suit KAFKA_SENSOR_FLASH_PAGE_SIZE and _WORD_SIZE, or has too few pages",
    KAFKA_SENSOR_ERROR_FOREIGN_DATA => "the region holds other data, or a store of another size; check that it is reserved for the store before erasing it",
    KAFKA_SENSOR_ERROR_NEWER_FORMAT => "a later release has written the store",
    KAFKA_SENSOR_ERROR_FLASH => "the flash has failed",
    KAFKA_SENSOR_ERROR_FULL => "the store is full",
    KAFKA_SENSOR_ERROR_TOO_LARGE => "the record is too large for the buffer or the store",
    KAFKA_SENSOR_ERROR_PENDING => "the records wait for a flush",
    KAFKA_SENSOR_ERROR_UNREACHABLE => "the broker cannot be reached",
    KAFKA_SENSOR_ERROR_DISCONNECTED => "the connection has ended; the broker may expect TLS or SASL",
    KAFKA_SENSOR_ERROR_TIMED_OUT => "the time ran out before the broker responded",
    KAFKA_SENSOR_ERROR_THROTTLED => "the broker has asked for a pause",
    KAFKA_SENSOR_ERROR_BROKER => "the broker responds with an error; the status has its code",
    KAFKA_SENSOR_ERROR_UNSUPPORTED_API => "the broker lacks a usable version of an API",
    KAFKA_SENSOR_ERROR_MALFORMED => "the peer has sent no valid response",
    KAFKA_SENSOR_ERROR_SASL => "SCRAM has rejected the broker's challenge, or has got no random bytes",
    KAFKA_SENSOR_ERROR_REFUSED => "a record was refused for good",
    KAFKA_SENSOR_ERROR_OTHER => "another failure",
}
