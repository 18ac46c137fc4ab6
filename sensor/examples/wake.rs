//! One wake of a sensor on a host, with a socket for its modem and a file for its flash.
//!
//! ```sh
//! cargo run -p kafka-sensor --example wake -- localhost:9092 sensor.flash 20.5
//! ```
//!
//! Copy the folder `support` with this file. It has the flash's driver and the clock.

mod support;

use embedded_io::{ErrorKind, ErrorType};
use kafka_sensor::{Config, Modem, Sensor, Time};
use std::io::{self, Read, Write};
use std::net::{TcpStream, ToSocketAddrs};
use std::time::Duration;
use support::flash::{FileFlash, STORE};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let [bootstrap, path, reading] = support::arguments()?;
    // The key is also the device id, so each device of a fleet needs its own.
    let config = Config::new(&bootstrap, "readings", b"boiler-7");
    let mut sensor = Sensor::open(&config, FileFlash::open(&path)?, STORE)?;
    // Flush even after an error, since only delivery empties a full store.
    let stored = sensor.send(reading.as_bytes());
    let result = sensor.flush(&mut Socket::default(), Duration::from_secs(60));
    println!("{:?}", sensor.status());
    Ok(stored.and(result)?)
}

#[derive(Default)]
struct Socket {
    stream: Option<TcpStream>,
    timeout: Duration,
}

impl Modem for Socket {
    fn now(&mut self) -> Time {
        support::now()
    }

    fn sleep(&mut self, millis: u32) {
        std::thread::sleep(Duration::from_millis(millis.into()));
    }

    fn set_timeout(&mut self, millis: u32) {
        self.timeout = Duration::from_millis(millis.into());
    }

    fn connect(&mut self, host: &str, port: u16) -> Result<(), ErrorKind> {
        let mut addresses = (host, port).to_socket_addrs().map_err(kind)?;
        self.stream =
            addresses.find_map(|address| TcpStream::connect_timeout(&address, self.timeout).ok());
        self.stream().map(drop)
    }

    fn close(&mut self) {
        self.stream = None;
    }
}

impl Socket {
    fn stream(&self) -> Result<&TcpStream, ErrorKind> {
        let stream = self.stream.as_ref().ok_or(ErrorKind::NotConnected)?;
        stream.set_read_timeout(Some(self.timeout)).map_err(kind)?;
        stream.set_write_timeout(Some(self.timeout)).map_err(kind)?;
        Ok(stream)
    }
}

impl ErrorType for Socket {
    type Error = ErrorKind;
}

impl embedded_io::Read for Socket {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        self.stream()?.read(buffer).map_err(kind)
    }
}

impl embedded_io::Write for Socket {
    fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        self.stream()?.write(bytes).map_err(kind)
    }

    fn flush(&mut self) -> Result<(), ErrorKind> {
        Ok(())
    }
}

fn kind(error: io::Error) -> ErrorKind {
    match error.kind() {
        // Unix reports the timeout of a socket as `WouldBlock`.
        io::ErrorKind::WouldBlock | io::ErrorKind::TimedOut => ErrorKind::TimedOut,
        io::ErrorKind::Interrupted => ErrorKind::Interrupted,
        _ => ErrorKind::Other,
    }
}
