//! The blocking transport of a sensor, which lets the world's time pass while it waits.

use crate::clock;
use crate::feature::Feature;
use crate::network::{Network, Socket};
use crate::oracle::witness::Witness;
use crate::site::Site;
use crate::trace::{short, trace};
use crate::world::World;
use crate::world::broker::address;
use crate::world::sensor::WrongClock;
use embedded_io::{ErrorKind, ErrorType, Read, Write};
use kafka_sensor::Time;
use std::panic::{self, AssertUnwindSafe};
use std::task::Poll;
use std::time::Duration;

/// The number of operations without time passing or bytes moving at which the client spins.
const MAX_BUSY_OPERATIONS: usize = 10_000;

pub struct Modem<'w> {
    world: &'w World,
    network: &'w Network<'w>,
    pub site: Site<'w>,
    socket: Option<Socket<'w>>,
    timeout: Duration,
    /// Returns `true` if the power has failed during a flash operation.
    is_torn: Box<dyn Fn() -> bool>,
    /// The moment at which the story goes on.
    pub cue: Option<Cue>,
    /// `true` if the power fails at the cue.
    pub cuts_at_cue: bool,
    /// The time of the last operation, and the number of operations since time has passed or bytes have moved.
    busy: (Duration, usize),
    /// The number of times that the device has waited for bytes after a write.
    pub round_trips: u64,
    /// The time for which the sensor has asked to sleep, other than to back off from the address that it has just failed to reach.
    pub slept: Duration,
    has_missed: bool,
    has_written: bool,
    pub witness: Witness,
    /// The address of the last connection.
    address: String,
    /// `None` while the time of day is right.
    pub wrong_clock: Option<WrongClock>,
}

#[derive(Clone, Copy)]
pub enum Cue {
    /// After this number of connection attempts, writes, reads and sleeps.
    Operations(usize),
    /// After a Produce request is sent.
    Produce,
}

struct PowerCut;

/// Returns `None` if the power fails during `run`.
pub fn while_powered<T>(run: impl FnOnce() -> T) -> Option<T> {
    match panic::catch_unwind(AssertUnwindSafe(run)) {
        Ok(output) => Some(output),
        Err(payload) if payload.is::<PowerCut>() => None,
        Err(payload) => panic::resume_unwind(payload),
    }
}

impl<'w> Modem<'w> {
    pub fn new(
        world: &'w World,
        network: &'w Network<'w>,
        site: Site<'w>,
        is_torn: Box<dyn Fn() -> bool>,
    ) -> Self {
        let (socket, timeout, cue, cuts_at_cue, busy) = Default::default();
        let (round_trips, has_written) = Default::default();
        Self {
            world,
            network,
            site,
            socket,
            timeout,
            is_torn,
            cue,
            cuts_at_cue,
            busy,
            round_trips,
            slept: Duration::ZERO,
            has_missed: false,
            has_written,
            witness: Witness::default(),
            address: String::new(),
            wrong_clock: world.sensor.as_ref().and_then(|setup| setup.wrong_clock),
        }
    }

    /// Returns the time of day as the device's clock has it.
    pub fn unix_millis(&self) -> i64 {
        let now = self.site.cluster().timestamp();
        match self.wrong_clock {
            None => now,
            Some(WrongClock::Ahead(by)) => now + by,
            Some(WrongClock::Unset(start)) => start + clock::uptime().as_millis() as i64,
        }
    }

    pub fn is_connected(&self) -> bool {
        self.socket.is_some()
    }

    pub fn is_at_cue(&self) -> bool {
        self.cue.is_some_and(|cue| match cue {
            Cue::Operations(left) => left == 0,
            Cue::Produce => self.socket.as_ref().is_some_and(Socket::is_producing),
        })
    }

    pub fn pass(&mut self, time: Duration) {
        self.site.advance_to(clock::now() + time);
    }

    /// Reads, but waits only until `end`.
    pub fn read_until(&mut self, end: Duration, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        self.begin_operation();
        self.watch_leader();
        self.round_trips += u64::from(std::mem::take(&mut self.has_written));
        let socket = self.socket.as_mut().expect("the client reads from an open connection");
        loop {
            match socket.try_read(buffer) {
                Poll::Ready(read) => {
                    let len = read?;
                    self.busy.1 *= usize::from(len == 0);
                    self.witness.receive(&buffer[..len]);
                    return Ok(len);
                }
                Poll::Pending if clock::now() >= end => return Err(ErrorKind::TimedOut),
                Poll::Pending => self.site.advance_to(self.site.next_event().min(end)),
            }
        }
    }

    /// Tells the witness if the connection leads to a leader that was replaced.
    fn watch_leader(&mut self) {
        if self.site.is_replaced_leader(&self.address) {
            self.witness.meet_replaced_leader();
        }
    }

    /// Unwinds to [`while_powered`] if the power has failed during a flash operation.
    pub fn check_power(&self) {
        if (self.is_torn)() {
            panic::resume_unwind(Box::new(PowerCut));
        }
    }

    /// Unwinds to [`while_powered`] if the power has failed, since nothing else leaves a blocking call at once.
    fn begin_operation(&mut self) {
        self.check_power();
        if self.cuts_at_cue && self.is_at_cue() {
            panic::resume_unwind(Box::new(PowerCut));
        }
        if let Some(Cue::Operations(left @ 1..)) = &mut self.cue {
            *left -= 1;
        }
        self.busy = (clock::now(), if self.busy.0 == clock::now() { self.busy.1 + 1 } else { 0 });
        assert!(self.busy.1 < MAX_BUSY_OPERATIONS, "the client spins");
    }
}

impl kafka_sensor::Modem for Modem<'_> {
    fn now(&mut self) -> Time {
        let has_clock = !self.world.has(Feature::NoClock);
        Time {
            millis: clock::uptime().as_millis() as u32,
            unix_millis: has_clock.then(|| self.unix_millis()),
        }
    }

    fn sleep(&mut self, millis: u32) {
        self.begin_operation();
        trace!("net", "sleep for {millis} ms");
        let time = Duration::from_millis(millis.into());
        if !self.has_missed {
            self.slept += time;
        }
        self.pass(time);
    }

    fn set_timeout(&mut self, millis: u32) {
        self.timeout = Duration::from_millis(millis.into());
    }

    fn connect(&mut self, host: &str, port: u16) -> Result<(), ErrorKind> {
        self.begin_operation();
        assert!(self.socket.is_none(), "the client opens a second connection");
        self.witness.connect();
        let address = address(host, port);
        let socket = self.network.open(&address);
        self.has_missed = socket.is_err();
        let is_silent = socket.is_err() && self.world.has(Feature::Blackhole);
        if is_silent || self.timeout < self.world.link.round_trip {
            self.pass(self.timeout);
            trace!("net", "no response from {}", short(&address));
            return Err(ErrorKind::TimedOut);
        }
        self.pass(self.world.link.round_trip);
        let socket = socket.inspect_err(|error| trace!("net", "no connection: {error}"));
        self.socket = Some(socket.map_err(|error| error.kind())?);
        self.address = address;
        Ok(())
    }

    fn close(&mut self) {
        self.socket = None;
        self.witness.close();
    }
}

impl ErrorType for Modem<'_> {
    type Error = ErrorKind;
}

impl Read for Modem<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        self.read_until(clock::now() + self.timeout, buffer)
    }
}

impl Write for Modem<'_> {
    fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        self.begin_operation();
        (self.busy.1, self.has_written) = (0, true);
        self.site.post_during_wake();
        self.watch_leader();
        let socket = self.socket.as_mut().expect("the client writes to an open connection");
        let sent = socket.send(bytes);
        // The sensor cannot tell how much of a failed write has left.
        self.witness.send(&bytes[..sent.unwrap_or(bytes.len())]);
        sent
    }

    fn flush(&mut self) -> Result<(), ErrorKind> {
        Ok(())
    }
}
