//! Stores records, and delivers them.

use crate::code::*;
use crate::handle::{Handle, State, enter};
use crate::modem::{Link, Modem, duration};
use crate::pointers::{array, input};
use crate::sasl::Login;
use core::ffi::{c_int, c_void};

/// Stores a record, which gets the time of its delivery as its timestamp. It is in flash when this returns KAFKA_SENSOR_OK.
///
/// After KAFKA_SENSOR_ERROR_FULL or _TOO_LARGE, the record was not stored. After KAFKA_SENSOR_ERROR_FLASH, it may have been.
///
/// Ownership: `value` is borrowed. It may be NULL if `size` is 0.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_sensor_send(
    sensor: *mut Handle,
    value: *const c_void,
    size: usize,
) -> c_int {
    // SAFETY: The contract is the same.
    unsafe { kafka_sensor_send_at(sensor, value, size, 0) }
}

/// Stores a record with the time of its measurement, in milliseconds since 1970. A time before 2020, or one that the broker refuses,
/// becomes the time of delivery, or failing that none. Brokers delete a record once its timestamp is older than the topic's
/// retention. Otherwise like kafka_sensor_send().
///
/// Ownership: `value` is borrowed. It may be NULL if `size` is 0.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_sensor_send_at(
    sensor: *mut Handle,
    value: *const c_void,
    size: usize,
    unix_ms: i64,
) -> c_int {
    respond(|| {
        // SAFETY: The caller passes a sensor, and lends the value for the call.
        let (mut state, value) = unsafe { (enter(sensor)?, array(value.cast(), size)?) };
        done(state.sensor.send_at(value, if unix_ms == 0 { -1 } else { unix_ms }))
    })
}

/// Drops the waiting records and erases all records from flash, as for a factory reset. Unlike kafka_sensor_erase(), it keeps the
/// offset of the commands, so the old ones do not come again. It also keeps the counts, in which the records are dropped.
///
/// If the power fails meanwhile, or this returns KAFKA_SENSOR_ERROR_FLASH, either all records still wait or none does. Call it again
/// to finish erasing.
///
/// Ownership: Nothing changes hands.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_sensor_reset(sensor: *mut Handle) -> c_int {
    // SAFETY: The caller passes a sensor.
    respond(|| done(unsafe { enter(sensor)? }.sensor.reset()))
}

/// Connects, delivers the waiting records, and closes the connection. The power may go afterwards, also after an error.
///
/// KAFKA_SENSOR_OK means that no record waits, and that none was refused. The status shows whether some were lost. An error other
/// than KAFKA_SENSOR_ERROR_REFUSED is the reason why records still wait after `timeout_ms`. They stay in flash for the next call.
/// An error that needs a person, such as a wrong password or a missing permission, ends the call at once. A missing topic ends it
/// after 6 seconds, since the broker may be creating it.
///
/// Choose a timeout of ten round trips or more. Retries back off within a call, from 128 ms to at most 41 s, but each call tries at
/// once, unless a broker has asked for a pause. So pause between calls that fail.
///
/// Ownership: `modem` is borrowed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_sensor_flush(
    sensor: *mut Handle,
    modem: *const Modem,
    timeout_ms: u32,
) -> c_int {
    respond(|| {
        // SAFETY: The caller passes a sensor, and lends the modem for the call.
        let (mut state, mut link) = unsafe { (enter(sensor)?, Link::new(input(modem)?)?) };
        let (State { sensor, login, scram_key, .. }, timeout) = (&mut *state, duration(timeout_ms));
        Login::with(login.as_ref(), *scram_key, |mechanism| {
            done(match mechanism {
                Some(mechanism) => sensor.flush_with_sasl(&mut link, timeout, || mechanism),
                None => sensor.flush(&mut link, timeout),
            })
        })
    })
}
