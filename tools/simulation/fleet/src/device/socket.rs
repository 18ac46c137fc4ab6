//! A TCP socket that counts bytes and round trips, below any TLS.

use crate::admin::connect;
use crate::device::modem::Cost;
use std::cell::RefCell;
use std::io::{self, Read, Write};
use std::net::TcpStream;
use std::rc::Rc;
use std::time::Duration;

/// A connection, with or without TLS.
pub(crate) trait Stream: Read + Write {}

impl<T: Read + Write> Stream for T {}

/// Opens sockets, and adds up their traffic.
#[derive(Clone, Default)]
pub(crate) struct Meter(pub(crate) Rc<RefCell<Cost>>);

impl Meter {
    pub(crate) fn open(&self, host: &str, port: u16) -> io::Result<Socket> {
        self.0.borrow_mut().connections += 1;
        let stream = connect(&format!("{host}:{port}"))?;
        Ok(Socket { stream, meter: self.clone(), has_written: false })
    }

    pub(crate) fn cost(&self) -> Cost {
        self.0.borrow().clone()
    }
}

/// A socket on which the first read after a write is a round trip.
pub(crate) struct Socket {
    stream: TcpStream,
    meter: Meter,
    has_written: bool,
}

impl Socket {
    pub(crate) fn set_read_timeout(&self, timeout: Duration) -> io::Result<()> {
        self.stream.set_read_timeout(Some(timeout))
    }
}

impl Read for Socket {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let mut cost = self.meter.0.borrow_mut();
        cost.round_trips += usize::from(std::mem::take(&mut self.has_written));
        self.stream.read(buffer).inspect(|len| cost.down += len)
    }
}

impl Write for Socket {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.has_written = true;
        self.stream.write(bytes).inspect(|len| self.meter.0.borrow_mut().up += len)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
