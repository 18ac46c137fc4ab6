//! The program of the README, with PLAIN. The compiler knows neither the settings nor what the drivers do.
#![no_std]
#![no_main]

mod driver;

use core::hint::black_box;
use core::time::Duration;
use driver::Driver;
use kafka_sensor::sasl::Plain;
use kafka_sensor::{Cause, Config, Sensor};

static CONFIG: Config<'_> = Config::new("kafka:9092", "readings", b"boiler-7");

// The stack of `start` is not counted, and this one holds the sensor.
#[inline(never)]
fn wake() -> Result<(), Cause> {
    let mut sensor = Sensor::open(black_box(&CONFIG), Driver, black_box(0..0x4000))?;
    sensor.send_at(black_box(b"20.5"), black_box(0))?;
    let login = || black_box(Plain { username: "user", password: "password" });
    sensor.flush_with_sasl(&mut Driver, black_box(Duration::ZERO), login)?;
    black_box(sensor.status());
    Ok(())
}

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    _ = black_box(wake());
}
