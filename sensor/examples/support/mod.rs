//! The flash and the clock of a device, on a host.

pub(crate) mod flash;

use kafka_sensor::Time;
use std::sync::LazyLock;
use std::time::{Instant, UNIX_EPOCH};

pub(crate) fn now() -> Time {
    static START: LazyLock<Instant> = LazyLock::new(Instant::now);
    let unix_millis = UNIX_EPOCH.elapsed().ok().map(|time| time.as_millis() as i64);
    Time { millis: START.elapsed().as_millis() as u32, unix_millis }
}

/// Returns the bootstrap list, the file of the flash, and the reading.
pub(crate) fn arguments() -> Result<[String; 3], &'static str> {
    Vec::from_iter(std::env::args().skip(1))
        .try_into()
        .map_err(|_| "expected BOOTSTRAP FILE READING")
}
