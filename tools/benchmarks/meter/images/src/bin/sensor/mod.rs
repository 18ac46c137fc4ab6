//! A wake of a sensor, as in its README.

use board::Flash;
use board::interface::{BROKER, FLASH, KEY, READING, TOPIC};
use core::hint::black_box;
use kafka_sensor::{Cause, Config, Sensor};

static CONFIG: Config<'_> = Config::new(BROKER, TOPIC, KEY);

/// Counts the instructions to open the store, and to store and deliver a reading.
pub(crate) fn wake(flush: impl FnOnce(&mut Sensor<'_, Flash>) -> Result<(), Cause>) -> Option<()> {
    board::count(|| {
        let mut sensor = Sensor::open(&CONFIG, Flash, 0..FLASH as u32).ok()?;
        sensor.send(black_box(READING)).ok()?;
        flush(&mut sensor).ok()
    })
}
