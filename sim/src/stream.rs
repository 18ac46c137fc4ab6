//! Connections for clients.

use crate::simulation::Simulation;
use std::cell::RefCell;
use std::io::{Error, ErrorKind, Read, Result, Write};
use std::rc::Rc;
use std::time::Duration;

/// A connection to a broker, used like a `TcpStream` or with the traits of `embedded-io`. Dropping it closes it.
#[derive(Debug)]
pub struct Stream {
    simulation: Rc<RefCell<Simulation>>,
    id: u64,
    timeout: Duration,
}

impl Stream {
    pub(crate) const fn new(simulation: Rc<RefCell<Simulation>>, id: u64) -> Self {
        Self { simulation, id, timeout: Duration::from_secs(60) }
    }

    /// Returns `true` if a read would not wait, because bytes or the end of the connection have arrived.
    pub fn is_readable(&self) -> bool {
        self.simulation.borrow().is_readable(self.id)
    }

    /// Sets the time after which a read fails with [`ErrorKind::TimedOut`], by default a minute. With zero, none waits.
    pub const fn set_read_timeout(&mut self, timeout: Duration) {
        self.timeout = timeout;
    }

    /// Returns the id by which [complaints](crate::Complaint) name the connection.
    pub const fn id(&self) -> u64 {
        self.id
    }
}

impl Read for Stream {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize> {
        let mut simulation = self.simulation.borrow_mut();
        let end = simulation.now() + self.timeout;
        loop {
            if let Some(len) = simulation.receive(self.id, buffer) {
                return Ok(len);
            } else if simulation.now() >= end {
                return Err(ErrorKind::TimedOut.into());
            }
            simulation.step(end);
        }
    }
}

impl Write for Stream {
    fn write(&mut self, buffer: &[u8]) -> Result<usize> {
        self.simulation.borrow_mut().send(self.id, buffer);
        Ok(buffer.len())
    }

    fn flush(&mut self) -> Result<()> {
        Ok(())
    }
}

impl Drop for Stream {
    fn drop(&mut self) {
        self.simulation.borrow_mut().disconnect(self.id);
    }
}

impl embedded_io::ErrorType for Stream {
    type Error = Error;
}

impl embedded_io::Read for Stream {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize> {
        Read::read(self, buffer)
    }
}

impl embedded_io::Write for Stream {
    fn write(&mut self, buffer: &[u8]) -> Result<usize> {
        Write::write(self, buffer)
    }

    fn flush(&mut self) -> Result<()> {
        Ok(())
    }
}
