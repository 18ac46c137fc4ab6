//! One wake that delivers a reading with PLAIN through an asynchronous modem, as the example `async_wake` does without SASL.
#![no_std]
#![no_main]

mod driver;

use core::future::poll_fn;
use core::hint::black_box;
use core::pin::pin;
use core::task::{Context, Poll, Waker};
use core::time::Duration;
use driver::Driver;
use embedded_io_async::{ErrorKind, Read, Write};
use kafka_sensor::sasl::Plain;
use kafka_sensor::{AsyncModem, Cause, Config, Modem, Sensor, Time};

static CONFIG: Config<'_> = Config::new("kafka:9092", "readings", b"boiler-7");

/// Returns a future that the compiler cannot predict.
fn call<T: Copy>(arguments: impl Sized, result: T) -> impl Future<Output = T> {
    black_box(arguments);
    poll_fn(move |_| black_box(Poll::Ready(result)))
}

impl Read for Driver {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        call(buffer, Ok(0)).await
    }
}

impl Write for Driver {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        call(bytes, Ok(0)).await
    }

    async fn flush(&mut self) -> Result<(), ErrorKind> {
        call((), Ok(())).await
    }
}

impl AsyncModem for Driver {
    fn now(&mut self) -> Time {
        Modem::now(self)
    }

    async fn sleep(&mut self, millis: u32) {
        call(millis, ()).await;
    }

    fn set_timeout(&mut self, millis: u32) {
        Modem::set_timeout(self, millis);
    }

    async fn connect(&mut self, host: &str, port: u16) -> Result<(), ErrorKind> {
        call((host, port), Ok(())).await
    }

    async fn close(&mut self) {
        call(0, ()).await;
    }
}

/// Runs a future to its end. The bound checks that executors with threads can take it too.
fn block_on<T>(future: impl Future<Output = T> + Send) -> T {
    let mut future = pin!(future);
    loop {
        if let Poll::Ready(result) = future.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
            return result;
        }
        black_box(&mut future);
    }
}

// The stack of `start` is not counted, and this one holds the sensor and the future.
#[inline(never)]
fn wake() -> Result<(), Cause> {
    let mut sensor = Sensor::open(black_box(&CONFIG), Driver, black_box(0..0x4000))?;
    sensor.send_at(black_box(b"20.5"), black_box(0))?;
    let login = || black_box(Plain { username: "user", password: "password" });
    block_on(sensor.flush_with_sasl_async(&mut Driver, black_box(Duration::ZERO), login))?;
    black_box(sensor.status());
    Ok(())
}

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    _ = black_box(wake());
}
