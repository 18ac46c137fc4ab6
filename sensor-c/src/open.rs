//! The settings, and the function that opens a sensor.

use crate::code::*;
use crate::flash::{Driver, Flash};
use crate::handle::Handle;
use crate::modem::duration;
use crate::pointers::{array, check, input, output, text};
use core::ffi::{c_char, c_int, c_void};
use core::ptr;

/// The settings of a sensor. The first four fields are required. In any other, zero means the default.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct Config {
    /// A list of brokers, such as "kafka-1:9092,kafka-2:9092".
    pub bootstrap: *const c_char,
    /// The topic of the records.
    pub topic: *const c_char,
    /// The key of all records. It names the device, and should differ for each.
    pub key: *const c_void,
    /// The size of `key`, which is at least 1.
    pub key_size: usize,
    /// An id that no other device has, such as the chip's serial number. It defaults to the key. A store that is opened with another
    /// id is a clone, whose waiting records count as uncertain. Two devices with the same id and a copy of the same store can lose
    /// records unnoticed.
    pub device_id: *const c_void,
    /// The size of `device_id`, which is at least 1 unless that is NULL.
    pub device_id_size: usize,
    /// The partition, which needs `has_partition`. It defaults to the one that Java's producer chooses for the key when the device
    /// first sees the topic.
    pub partition: u32,
    /// `true` if `partition` is set.
    pub has_partition: bool,
    /// `true` if a full store drops its oldest records, a page at a time. By default, it refuses new ones.
    pub drop_oldest: bool,
    /// The brokers' `producer.id.expiration.ms`, usually 86,400,000, or the topic's retention if that is shorter. Within half of this
    /// time, a sensor with a clock resends an unacknowledged batch without searching the log for it. If the time is overstated, a
    /// record can be written twice unnoticed. By default, the sensor always searches.
    pub producer_id_expiration_ms: u32,
    /// The limit of the download for one such search. Past it, the sensor resends the batch and counts it as uncertain. It defaults
    /// to 64 KiB.
    pub max_search_bytes: u32,
    /// The time for connecting, and for which a broker may stay silent after a request. It defaults to 30,000.
    pub request_timeout_ms: u32,
}

/// Opens the store in `flash`, or starts one if the region is blank. Sets `*sensor`, which is NULL after an error. It needs no
/// network. There is nothing to close: between any two calls, the program may reuse the memory, or cut the power. After a command,
/// the modem's connection may still be open, so call kafka_sensor_flush() before you reuse the memory.
///
/// `memory` is aligned to 8 bytes, as an array of `uint64_t` is. The first KAFKA_SENSOR_STATE_SIZE bytes hold the
/// state, and the rest is the buffer for requests. SCRAM with Redpanda needs a buffer of 640 bytes.
///
/// The largest value has `buffer_size - 144 - key_size - max(strlen(topic), 64)` bytes. For example, a buffer of 512
/// bytes, the key "boiler-7" and the topic "readings" allow `512 - 144 - 8 - 64 = 296` bytes.
///
/// Returns KAFKA_SENSOR_ERROR_MEMORY, _BOOTSTRAP, _TOPIC_NAME or _FLASH_GEOMETRY if the settings cannot work, and _FOREIGN_DATA,
/// _NEWER_FORMAT or _FLASH if the store cannot be opened. After _FOREIGN_DATA, check that the region is reserved for the store before
/// you erase it.
///
/// Ownership: The sensor owns `memory`, which must not move. No call may be running in it, which this function cannot check. Both
/// structs are copied, but the sensor keeps the pointers in them.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_sensor_open(
    sensor: *mut *mut Handle,
    memory: *mut c_void,
    size: usize,
    config: *const Config,
    flash: *const Flash,
) -> c_int {
    // SAFETY: The caller lends the pointers for the call. It gives up the memory, and keeps what the structs point to valid.
    respond(|| unsafe {
        let sensor = output(sensor)?.write(ptr::null_mut());
        *sensor =
            Handle::open(memory, size, input(config)?.convert()?, Driver::new(input(flash)?)?)?;
        Ok(KAFKA_SENSOR_OK)
    })
}

impl Config {
    /// Returns the settings for Rust. The pointers are as the module `pointers` requires.
    unsafe fn convert(&self) -> Result<kafka_sensor::Config<'static>> {
        // SAFETY: The contract is the same.
        let mut config = unsafe {
            kafka_sensor::Config::new(
                text(self.bootstrap)?,
                text(self.topic)?,
                id(self.key, self.key_size)?,
            )
        };
        if !self.device_id.is_null() || self.device_id_size > 0 {
            // SAFETY: Likewise.
            config = config.device_id(unsafe { id(self.device_id, self.device_id_size)? });
        }
        if self.has_partition {
            config = config.partition(partition(self.partition)?);
        } else if self.partition > 0 {
            return Err(ARGUMENT);
        }
        if self.max_search_bytes > 0 {
            config = config.max_search_bytes(self.max_search_bytes);
        }
        if self.request_timeout_ms > 0 {
            config = config.request_timeout(duration(self.request_timeout_ms));
        }
        Ok(config
            .drop_oldest(self.drop_oldest)
            .producer_id_expiration(duration(self.producer_id_expiration_ms)))
    }
}

/// Refuses a negative number, such as the -1 by which other clients mean any partition.
pub(crate) fn partition(index: u32) -> Result<u32> {
    if index.cast_signed() < 0 { Err(ARGUMENT) } else { Ok(index) }
}

/// Returns bytes that tell devices apart. If a forgotten size were accepted, all devices would have the same id.
unsafe fn id(pointer: *const c_void, size: usize) -> Result<&'static [u8]> {
    check(pointer.cast::<u8>(), size)?;
    // SAFETY: The pointer is as the module `pointers` requires.
    if size == 0 { Err(ARGUMENT) } else { unsafe { array(pointer.cast(), size) } }
}
