//! Receives commands. Only these functions use the subscription, so a producer links none of its code.

use crate::code::*;
use crate::handle::{Handle, State, enter, split};
use crate::modem::{Link, Modem, duration};
use crate::open::partition as checked_partition;
use crate::pointers::{input, output, text};
use crate::sasl::Login;
use core::ffi::{c_char, c_int, c_void};

use kafka_sensor::{Cause, Commands};

/// KAFKA_SENSOR_SUBSCRIPTION_SIZE, which cbindgen.toml defines for C.
pub(crate) const SUBSCRIPTION_SIZE: usize = 792 + 16 * size_of::<usize>();

/// The command does not fit the buffer, or its whole batch is above `max_batch_bytes`.
pub const KAFKA_SENSOR_SKIP_TOO_LARGE: c_int = 1;
/// The whole batch is compressed, and needs a sensor with a buffer of `needed_size` bytes. If that is 0, the library lacks the
/// codec.
pub const KAFKA_SENSOR_SKIP_COMPRESSED: c_int = 2;
/// The batch has arrived twice with the same damage, or has a format before Kafka 0.11.
pub const KAFKA_SENSOR_SKIP_CORRUPT: c_int = 3;
/// The record's value is null.
pub const KAFKA_SENSOR_SKIP_TOMBSTONE: c_int = 4;
/// The commands up to this offset were deleted before the device confirmed them.
pub const KAFKA_SENSOR_SKIP_DELETED: c_int = 5;
/// The topic or the cluster was replaced. Reading starts again at the oldest command.
pub const KAFKA_SENSOR_SKIP_RECREATED: c_int = 6;
/// The log ends before the device's offset, as after an unclean election, or has other commands before it. Reading continues after
/// `offset`, where the logs diverge. If the broker cannot tell that place, reading starts again at the oldest command.
pub const KAFKA_SENSOR_SKIP_TRUNCATED: c_int = 7;

/// A command, or the report that some were skipped. Its pointers are never NULL, and their bytes end with no NUL.
#[repr(C)]
pub struct Command {
    /// The offset of the record, or of the last one that was skipped. It is -1 if reading starts again at the oldest command.
    pub offset: i64,
    /// The record's key. Compare it with the device's if several devices share the partition.
    pub key: *const c_void,
    /// The size of `key`. It is 0 if there is none, or if it could not be read.
    pub key_size: usize,
    /// The record's value.
    pub value: *const c_void,
    /// The size of `value`. It is 0 after a skip.
    pub value_size: usize,
    /// A KAFKA_SENSOR_SKIP_* after KAFKA_SENSOR_SKIPPED, and otherwise 0. Later releases may add reasons.
    pub skip: c_int,
    /// After KAFKA_SENSOR_SKIP_COMPRESSED, the size of the sensor's buffer that the batch needs. Otherwise 0. If the buffer cannot
    /// even hold the compressed bytes, this assumes that each record fits the subscription's memory together with its headers.
    pub needed_size: u32,
}

/// Chooses the partition from which kafka_sensor_receive() reads commands. Call it after each kafka_sensor_open(). It needs no network.
///
/// Reading continues after the last confirmed command. A store has one offset: with a new store, or another topic or partition,
/// reading starts at the oldest command, unless you call kafka_sensor_start_at_newest(). The former offset is gone once the device
/// has reached the new partition.
///
/// A second call ends the first subscription, also if it fails. The commands that were not confirmed then come again.
///
/// `memory` is aligned to 8 bytes. The first KAFKA_SENSOR_SUBSCRIPTION_SIZE bytes hold the state, and the rest is a
/// buffer. Each command takes `13 + key_size + value_size` bytes of it, so 256 bytes hold seven commands with a value
/// of 20 bytes and no key. A batch is downloaded again each time that its commands fill the buffer, so send few
/// commands together.
///
/// A batch above `max_batch_bytes` is skipped without being downloaded. Pass 0 for the default of 64 KiB. A batch
/// within the limit has to arrive within the timeout of one kafka_sensor_receive().
///
/// Returns KAFKA_SENSOR_ERROR_MEMORY or _TOPIC_NAME if the settings cannot work.
///
/// Ownership: The sensor owns `memory`, which must not move, and keeps the pointer `topic`.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_sensor_subscribe(
    sensor: *mut Handle,
    memory: *mut c_void,
    size: usize,
    topic: *const c_char,
    partition: u32,
    max_batch_bytes: u32,
) -> c_int {
    respond(|| {
        // SAFETY: The caller passes a sensor.
        let state = &mut *unsafe { enter(sensor)? };
        state.commands = None;
        if state.overlaps(sensor, memory, size) {
            return Err(ARGUMENT);
        }
        // SAFETY: The caller keeps the topic valid, and gives up the memory. No earlier subscription uses that any more.
        let (topic, (room, buffer)) =
            unsafe { (text(topic)?, split::<_, SUBSCRIPTION_SIZE>(memory, size)?) };
        let commands = room
            .write(Commands::new(topic, checked_partition(partition)?, buffer).map_err(code_of)?);
        if max_batch_bytes > 0 {
            commands.set_max_batch_bytes(max_batch_bytes);
        }
        state.commands = Some(commands);
        Ok(KAFKA_SENSOR_OK)
    })
}

/// Lets a store without an offset for the subscribed partition start after the newest command, and not at the oldest. Call it
/// directly after each kafka_sensor_subscribe().
///
/// A new or erased device then gets only the commands that are sent after its first wake has saved the end of the partition. A saved
/// offset still counts, and a recreated topic is still read from its start.
///
/// Ownership: Nothing changes hands.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_sensor_start_at_newest(sensor: *mut Handle) -> c_int {
    respond(|| {
        // SAFETY: The caller passes a sensor.
        let mut state = unsafe { enter(sensor)? };
        state.commands.as_mut().ok_or(KAFKA_SENSOR_ERROR_NOT_SUBSCRIBED)?.start_at_newest();
        Ok(KAFKA_SENSOR_OK)
    })
}

/// Delivers the waiting records like kafka_sensor_flush(), and gets the next command. Each comes at least once, and in order.
/// A transaction comes once it is committed, and never if it is aborted. An open one holds back all later commands.
///
/// - KAFKA_SENSOR_COMMAND: `*command` is a command.
/// - KAFKA_SENSOR_SKIPPED: Commands cannot be read, and `command->skip` has the reason. Confirm this like a command.
/// - KAFKA_SENSOR_OK: No record waits, and the partition is read to its end.
/// - An error: that of kafka_sensor_flush(), or else the reason why the commands are not read to their
///   end. An error that only an operator can fix, such as a missing permission, ends the call before the timeout, but
///   not until the work that it does not affect is finished.
///
/// Call it until the result is not positive. That ends the loop: the connection is closed, and the power may go. In the next loop,
/// the commands that were not confirmed come again. An error about the arguments, or _NOT_SUBSCRIBED, ends nothing.
///
/// Meanwhile, the connection stays open, so pass the same modem in each call. The program may send a reply. It may also close the
/// connection with kafka_sensor_flush(), after which the loop goes on with the next command. To give up on a command so that it comes
/// again, call kafka_sensor_subscribe().
///
/// Ownership: Both pointers are borrowed. `*command` points into the memory of the subscription, and is valid until the next
/// kafka_sensor_receive() or kafka_sensor_subscribe().
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_sensor_receive(
    sensor: *mut Handle,
    modem: *const Modem,
    timeout_ms: u32,
    command: *mut Command,
) -> c_int {
    respond(|| {
        // SAFETY: The caller passes a sensor, and lends the modem and the struct for the call.
        let (mut state, mut link, room) =
            unsafe { (enter(sensor)?, Link::new(input(modem)?)?, output(command)?) };
        let State { sensor, login, scram_key, commands, receive_cause, .. } = &mut *state;
        let (commands, timeout) =
            (commands.as_mut().ok_or(KAFKA_SENSOR_ERROR_NOT_SUBSCRIBED)?, duration(timeout_ms));
        Login::with(login.as_ref(), *scram_key, |mechanism| {
            let result = match mechanism {
                Some(mechanism) => {
                    commands.receive_with_sasl(sensor, &mut link, timeout, || mechanism)
                }
                None => commands.receive(sensor, &mut link, timeout),
            };
            *receive_cause = result.err().filter(|cause| !matches!(cause, Cause::Refused(_)));
            let Some(command) = result.map_err(code_of)? else { return Ok(KAFKA_SENSOR_OK) };
            room.write(Command::from(command));
            Ok(if command.value.is_ok() { KAFKA_SENSOR_COMMAND } else { KAFKA_SENSOR_SKIPPED })
        })
    })
}

/// Saves the offset after the last command that was received, which confirms the earlier ones too. Confirm a command that restarts
/// the device before obeying it. Each call wears the flash half as much as a batch of readings.
///
/// Returns KAFKA_SENSOR_ERROR_FLASH if the commands may come again after a restart.
///
/// Ownership: Nothing changes hands.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_sensor_confirm(sensor: *mut Handle) -> c_int {
    respond(|| {
        // SAFETY: The caller passes a sensor.
        let State { sensor, commands, .. } = &mut *unsafe { enter(sensor)? };
        done(commands.as_mut().ok_or(KAFKA_SENSOR_ERROR_NOT_SUBSCRIBED)?.confirm(sensor))
    })
}

impl From<kafka_sensor::Command<'_>> for Command {
    fn from(command: kafka_sensor::Command<'_>) -> Self {
        // The address of an empty slice can be invalid, which C does not allow even for `memcmp` of no bytes.
        let start = |bytes: &[u8]| {
            if bytes.is_empty() { c"".as_ptr().cast() } else { bytes.as_ptr().cast() }
        };
        let (key, value) = (command.key, command.value.unwrap_or_default());
        Self {
            offset: command.offset,
            key: start(key),
            key_size: key.len(),
            value: start(value),
            value_size: value.len(),
            skip: command.value.err().map_or(0, |skip| skip as c_int),
            needed_size: command.need,
        }
    }
}
