//! One wake of a sensor with an asynchronous network. On `embassy-net`, `EmbassyTcp` takes the place of the socket.
//!
//! ```sh
//! cargo run -p kafka-sensor --example async_wake -- localhost:9092 sensor.flash 20.5
//! ```

mod async_socket;
mod support;

use async_socket::AsyncSocket;
use futures_lite::future::block_on;
use kafka_sensor::{Config, Sensor};
use std::time::Duration;
use support::flash::{FileFlash, STORE};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let [bootstrap, path, reading] = support::arguments()?;
    // The key is also the device id, so each device of a fleet needs its own.
    let config = Config::new(&bootstrap, "readings", b"boiler-7");
    let mut sensor = Sensor::open(&config, FileFlash::open(&path)?, STORE)?;
    // Flush even after an error, since only delivery empties a full store.
    let stored = sensor.send(reading.as_bytes());
    let mut socket = AsyncSocket::default();
    let result = block_on(sensor.flush_async(&mut socket, Duration::from_secs(60)));
    println!("{:?}", sensor.status());
    Ok(stored.and(result)?)
}
