//! A wake of a sensor, as in its README.

use board::interface::{BROKER, FLASH, KEY, READING, TOPIC};
use board::{Flash, Socket};
use core::{hint::black_box, time::Duration};
use kafka_sensor::{Config, Sensor, sasl::Mechanism};

static CONFIG: Config<'_> = Config::new(BROKER, TOPIC, KEY);

/// Counts the instructions to open the store, and to store and deliver a reading.
pub(crate) fn wake<M: Mechanism>(login: impl FnMut() -> M) -> Option<()> {
    board::count(|| {
        let mut sensor = Sensor::open(&CONFIG, Flash, 0..FLASH as u32).ok()?;
        sensor.send(black_box(READING)).ok()?;
        sensor.flush_with_sasl(&mut Socket, Duration::from_secs(60), login).ok()
    })
}
