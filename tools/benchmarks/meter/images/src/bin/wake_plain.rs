//! A sensor's wake with PLAIN.
#![no_std]
#![no_main]

mod sensor;

use board::interface::{PASSWORD, USER};
use core::time::Duration;
use kafka_sensor::sasl::Plain;

board::entry!(|_| {
    let login = || Plain { username: USER, password: PASSWORD };
    sensor::wake(|sensor| {
        sensor.flush_with_sasl(&mut board::Socket, Duration::from_secs(60), login)
    })
});
