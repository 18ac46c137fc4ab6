//! The same program as `sensor.rs`, with commands through a buffer of 256 bytes.
#![no_std]
#![no_main]

mod driver;

use core::hint::black_box;
use core::time::Duration;
use driver::Driver;
use kafka_sensor::sasl::Plain;
use kafka_sensor::{Cause, Commands, Config, Sensor};

static CONFIG: Config<'_> = Config::new("kafka:9092", "readings", b"boiler-7");

// The stack of `start` is not counted, and this one holds the sensor.
#[inline(never)]
fn wake() -> Result<(), Cause> {
    let mut sensor = Sensor::open(black_box(&CONFIG), Driver, black_box(0..0x4000))?;
    sensor.send_at(black_box(b"20.5"), black_box(0))?;
    let login = || black_box(Plain { username: "user", password: "password" });
    let buffer = &mut [0; 256];
    let mut commands = Commands::new(black_box("commands"), black_box(0), black_box(buffer))?;
    while let Some(command) =
        commands.receive_with_sasl(&mut sensor, &mut Driver, black_box(Duration::ZERO), login)?
    {
        black_box(command);
        commands.confirm(&mut sensor)?;
    }
    black_box(sensor.status());
    Ok(())
}

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    _ = black_box(wake());
}
