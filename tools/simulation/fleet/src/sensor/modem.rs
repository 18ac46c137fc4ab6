//! The modem of kafka-sensor on a socket that counts its traffic. It cuts the power at the first Produce request.
//!
//! Without power, the flash and the socket fail, and the timer jumps ahead, so that `flush` returns without any effect.

use crate::admin::read_frame;
use crate::cluster::unix_ms;
use crate::device::link::{Cut, PATIENCE};
use crate::device::modem::{Cost, requests};
use crate::device::socket::{Meter, Socket};
use crate::sensor::Flash;
use kafka_codec::ApiKey;
use kafka_sensor::Time;
use std::io::{self, ErrorKind, Read, Write};
use std::time::{Duration, Instant};

pub(super) struct Modem<'f> {
    flash: &'f Flash,
    /// The milliseconds by which the clock is ahead, or `None` without a clock.
    clock_error_ms: Option<i64>,
    cut: Option<Cut>,
    boot: Instant,
    /// The time that has seemed to pass since the power failed.
    skipped: Duration,
    timeout: Duration,
    meter: Meter,
    socket: Option<Socket>,
    /// The bytes that were written since the last read. They leave at the next read, when the requests are complete.
    unsent: Vec<u8>,
    /// The pauses that the sensor has asked for while it had power.
    pub(super) sleeps: Vec<Duration>,
}

impl<'f> Modem<'f> {
    pub(super) fn new(flash: &'f Flash, clock_error_ms: Option<i64>, cut: Option<Cut>) -> Self {
        let (skipped, meter, socket, unsent, sleeps) = Default::default();
        let (boot, timeout) = (Instant::now(), PATIENCE);
        Self { flash, clock_error_ms, cut, boot, skipped, timeout, meter, socket, unsent, sleeps }
    }

    pub(super) fn cost(&self) -> Cost {
        self.meter.cost()
    }

    fn check_power(&self) -> io::Result<()> {
        if self.flash.is_off() { Err(ErrorKind::NetworkDown.into()) } else { Ok(()) }
    }

    /// Sends the requests that were written, as far as the power lasts.
    fn send(&mut self) -> io::Result<()> {
        self.check_power()?;
        let frames = std::mem::take(&mut self.unsent);
        let socket = self.socket.as_mut().expect("the sensor uses only an open connection");
        self.meter.0.borrow_mut().requests.extend(requests(&frames));
        let produce = requests(&frames).position(|(api, _)| api == ApiKey::PRODUCE);
        match (self.cut, produce) {
            (None | Some(Cut::Flash { .. }), _) | (_, None) => return socket.write_all(&frames),
            (Some(Cut::BeforeSend), _) => {}
            (Some(Cut::DuringSend), _) => socket.write_all(&frames[..frames.len() - 1])?,
            (Some(Cut::AfterSend), _) => socket.write_all(&frames)?,
            (Some(Cut::BeforeSave), Some(index)) => {
                socket.write_all(&frames)?;
                (0..=index).try_for_each(|_| read_frame(socket).map(drop))?;
            }
        }
        self.socket = None;
        self.flash.power_off();
        self.check_power()
    }

    fn receive(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.send()?;
        let socket = self.socket.as_mut().expect("is still open");
        socket.set_read_timeout(self.timeout)?;
        socket.read(buffer)
    }
}

impl kafka_sensor::Modem for Modem<'_> {
    fn now(&mut self) -> Time {
        if self.flash.is_off() {
            self.skipped += PATIENCE;
        }
        let millis = (self.boot.elapsed() + self.skipped).as_millis() as u32;
        Time { millis, unix_millis: self.clock_error_ms.map(|error| unix_ms() + error) }
    }

    fn sleep(&mut self, millis: u32) {
        if !self.flash.is_off() {
            let pause = Duration::from_millis(millis.into());
            self.sleeps.push(pause);
            std::thread::sleep(pause);
        }
    }

    fn set_timeout(&mut self, millis: u32) {
        // Sockets refuse a timeout of zero.
        self.timeout = Duration::from_millis(millis.max(1).into());
    }

    fn connect(&mut self, host: &str, port: u16) -> io::Result<()> {
        self.check_power()?;
        self.socket = Some(self.meter.open(host, port)?);
        Ok(())
    }

    fn close(&mut self) {
        (self.socket, self.unsent) = Default::default();
    }
}

impl embedded_io::ErrorType for Modem<'_> {
    type Error = io::Error;
}

impl embedded_io::Read for Modem<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let received = self.receive(buffer);
        self.check_power()?;
        received.map_err(|error| match error.kind() {
            ErrorKind::WouldBlock => ErrorKind::TimedOut.into(),
            _ => error,
        })
    }
}

impl embedded_io::Write for Modem<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.check_power()?;
        self.unsent.extend(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.check_power()
    }
}
