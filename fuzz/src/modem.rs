//! The main loop of a device with kafka-sensor, on a simulated cluster.

use crate::wire::{Adversary, Wire};
use embedded_storage::nor_flash::NorFlash;
use fastrand::Rng;
use kafka_sensor::sasl::Mechanism;
use kafka_sensor::{Action, Commands, Event, Sensor, Status, Time};
use kafka_sim::Cluster;
use std::time::Duration;

/// The number of actions in a row without bytes or time that count as endless. SCRAM takes up to 256.
const MAX_STALL: usize = 2_000;

/// Carries out the actions of a sensor.
pub struct Modem<'m> {
    cluster: &'m Cluster,
    /// Changes the responses. Without one, they arrive as the brokers send them.
    pub adversary: Option<Adversary<'m>>,
    /// Creates the SASL mechanism for a connection.
    pub new_mechanism: Option<fn() -> Box<dyn Mechanism>>,
    /// The open connection.
    pub wire: Option<Wire>,
    /// The commands of the device. Each is confirmed as it comes.
    pub commands: Option<Commands<'m>>,
    mechanism: Option<Box<dyn Mechanism>>,
    /// The bytes for the next poll.
    input: Vec<u8>,
    max_chunk: usize,
    has_clock: bool,
    /// The timer's count when the cluster started.
    first_millis: u32,
    stall: usize,
}

impl<'m> Modem<'m> {
    /// Returns a modem with a random timer, clock and size of chunks.
    pub fn new(cluster: &'m Cluster, rng: &mut Rng) -> Self {
        Self {
            cluster,
            adversary: None,
            new_mechanism: None,
            wire: None,
            commands: None,
            mechanism: None,
            input: Vec::new(),
            max_chunk: [7, 64, 1_500, usize::MAX][rng.usize(..4)],
            has_clock: rng.bool(),
            // The timer wraps soon.
            first_millis: u32::MAX - rng.u32(..60_000),
            stall: 0,
        }
    }

    /// Returns the device's time.
    pub fn now(&self) -> Time {
        let millis = self.first_millis.wrapping_add(self.cluster.now().as_millis() as u32);
        Time { millis, unix_millis: self.has_clock.then(|| self.cluster.timestamp()) }
    }

    /// Drops the connection, and the bytes that the sensor has not got.
    pub fn close(&mut self) {
        (self.wire, self.input) = (None, Vec::new());
    }

    /// Polls the sensor until it asks for something else than more of the bytes that have arrived. Returns `true` if it is done.
    ///
    /// # Panics
    /// If the sensor spins, or asks for something that does not fit the state of the connection.
    pub fn step<F: NorFlash>(&mut self, sensor: &mut Sensor<'_, F>) -> bool {
        loop {
            let is_done = self.act(sensor);
            if self.input.is_empty() {
                return is_done;
            }
        }
    }

    fn act<F: NorFlash>(&mut self, sensor: &mut Sensor<'_, F>) -> bool {
        let (start, input) = (self.cluster.now(), std::mem::take(&mut self.input));
        let (now, sasl) = (self.now(), self.mechanism.as_deref_mut());
        let mut commands = self.commands.take();
        let event = match &mut commands {
            Some(commands) => commands.poll(sensor, now, &input, sasl),
            None => Event::Action(sensor.poll(now, &input, sasl)),
        };
        let (mut is_done, mut has_command) = (false, false);
        let works = match event {
            Event::Action(Action::Done) => {
                assert!(self.wire.is_none(), "the sensor is done with an open connection");
                assert_eq!(sensor.status().waiting, 0, "the sensor is done too early");
                is_done = true;
                true
            }
            Event::Action(action) => self.carry_out(action),
            Event::Command(command) => {
                assert!(command.offset >= 0 || command.value.is_err(), "{command:?}");
                has_command = true;
                true
            }
        };
        match &mut commands {
            Some(commands) if has_command => commands.confirm(sensor).expect("the flash works"),
            Some(commands) if !works => commands.disconnected(sensor, self.now()),
            None if !works => sensor.disconnected(self.now()),
            _ => {}
        }
        if !works {
            self.close();
        }
        self.commands = commands;
        let has_moved = is_done || !input.is_empty() || self.cluster.now() > start;
        self.stall = if has_moved { 0 } else { self.stall + 1 };
        assert!(self.stall < MAX_STALL, "the sensor spins: {:?}", sensor.status());
        is_done
    }

    /// Returns `false` if the connection has failed.
    fn carry_out(&mut self, action: Action<'_>) -> bool {
        match action {
            Action::Connect { host, port, .. } => {
                assert!(self.wire.is_none(), "the sensor opens a second connection");
                self.mechanism = self.new_mechanism.map(|new| new());
                self.wire = self.cluster.try_connect(&format!("{host}:{port}")).ok().map(Wire::new);
                self.wire.is_some()
            }
            Action::Write { bytes, .. } => {
                assert!(!bytes.is_empty(), "the sensor writes nothing");
                self.wire.as_mut().expect("writing needs a connection").send(bytes);
                true
            }
            Action::Read { timeout_ms } => self.read(Duration::from_millis(timeout_ms.into())),
            Action::Close => {
                self.wire.take().expect("closing needs a connection");
                true
            }
            Action::Sleep { millis } => {
                self.cluster.advance(Duration::from_millis(millis.into()));
                true
            }
            Action::Done => true,
        }
    }

    /// Waits for the next chunk. Returns `false` if the connection has ended.
    fn read(&mut self, timeout: Duration) -> bool {
        let wire = self.wire.as_mut().expect("reading needs a connection");
        let end = self.cluster.now() + timeout;
        loop {
            match &mut self.adversary {
                Some(adversary) => wire.receive(adversary),
                None => wire.receive_unchanged(),
            }
            if !wire.received.is_empty() || wire.is_closed || self.cluster.now() >= end {
                self.input.extend(wire.received.drain(..wire.received.len().min(self.max_chunk)));
                return !self.input.is_empty() || !wire.is_closed;
            }
            self.cluster.advance(self.cluster.next_event().min(end) - self.cluster.now());
        }
    }
}

/// Returns the number of records that a sensor has ever stored. It wraps, as the counts do.
///
/// # Panics
/// If records wait without a cause.
pub fn stored(status: &Status) -> u32 {
    assert!(status.waiting == 0 || status.cause.is_some(), "{status:?}");
    let Status { waiting, delivered, refused, dropped, lost, .. } = *status;
    [waiting, delivered, refused, dropped, lost].into_iter().fold(0, u32::wrapping_add)
}
