//! One wake of a sensor with an asynchronous network. The loop is the same with embassy-net and embassy-time.
//!
//! ```sh
//! cargo run -p kafka-sensor --example async_wake -- localhost:9092 sensor.flash 20.5
//! ```

mod support;

use async_io::Timer;
use async_net::TcpStream;
use futures_lite::{AsyncReadExt, AsyncWriteExt, FutureExt, future::block_on};
use kafka_sensor::{Action, Config, Sensor};
use std::time::Duration;
use support::flash::{self, FileFlash};
use support::now;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let [bootstrap, path, reading] = support::arguments()?;
    // The key is also the device id, so each device of a fleet needs its own.
    let config = Config::new(&bootstrap, "readings", b"boiler-7");
    let mut sensor = Sensor::open(&config, FileFlash::open(&path)?, 0..flash::LEN)?;
    sensor.send(reading.as_bytes())?;
    // The future may be dropped at any point, if `stop` follows.
    block_on(within(60_000, deliver(&mut sensor)));
    sensor.stop(now());
    println!("{:?}", sensor.status());
    sensor.status().cause.map_or(Ok(()), |cause| Err(cause.into()))
}

async fn deliver(sensor: &mut Sensor<'_, FileFlash>) {
    let (mut socket, mut input, mut len) = (None::<TcpStream>, [0; 128], 0);
    loop {
        let works =
            match (sensor.poll(now(), &input[..std::mem::take(&mut len)], None), &mut socket) {
                (Action::Connect { host, port, timeout_ms }, _) => {
                    socket = within(timeout_ms, TcpStream::connect((host, port)))
                        .await
                        .and_then(Result::ok);
                    socket.is_some()
                }
                (Action::Write { bytes, timeout_ms }, Some(socket)) => {
                    matches!(within(timeout_ms, socket.write_all(bytes)).await, Some(Ok(())))
                }
                (Action::Read { timeout_ms }, Some(socket)) => {
                    match within(timeout_ms, socket.read(&mut input)).await {
                        Some(Ok(0) | Err(_)) => false,
                        Some(Ok(count)) => {
                            len = count;
                            true
                        }
                        None => true,
                    }
                }
                (Action::Sleep { millis }, _) => {
                    Timer::after(Duration::from_millis(millis.into())).await;
                    true
                }
                (Action::Close, _) | (Action::Write { .. } | Action::Read { .. }, None) => false,
                (Action::Done, _) => return,
            };
        if !works {
            socket = None;
            sensor.disconnected(now());
        }
    }
}

/// Returns the result of `future`, or `None` after `millis` milliseconds.
async fn within<T>(millis: u32, future: impl Future<Output = T>) -> Option<T> {
    let timeout = async {
        Timer::after(Duration::from_millis(millis.into())).await;
        None
    };
    async { Some(future.await) }.or(timeout).await
}
