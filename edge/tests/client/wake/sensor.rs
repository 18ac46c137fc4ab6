//! A device that boots from its flash at each wake.

use super::{MINUTE, TOPIC};
use embassy_futures::block_on;
use kafka_edge::{
    ApiKey, Consumer, FlashStore, Kafka, Line, Memory, Options, PowerOff, Record, Status, Steps,
};
use kafka_sim::{Cluster, Stream};
use std::io::{ErrorKind, Read, Write};
use std::ops::Range;
use std::time::Duration;
use test_support::chip::Flash;
use test_support::items::Items;

pub(crate) struct Sensor<'o> {
    pub(crate) cluster: Cluster,
    pub(crate) flash: Flash<4, 4096>,
    pub(crate) options: Options<'o>,
    pub(crate) has_clock: bool,
    pub(crate) has_store: bool,
    pub(crate) key: Option<&'o [u8]>,
    /// The number of readings so far.
    pub(crate) readings: u32,
}

/// A sensor between its start and the loss of its power.
pub(crate) struct Awake<'d> {
    pub(crate) kafka: Kafka<'d>,
    pub(crate) cost: Cost,
    /// The Fetch requests of this wake that exceed a quota, counted from 0. The simulator has no quotas.
    pub(crate) throttled_fetches: Range<usize>,
    steps: Steps<'d>,
    store: Option<FlashStore<Flash<4, 4096>, 128>>,
    cluster: Cluster,
    stream: Option<Stream>,
    unread: Vec<u8>,
    /// `true` if the next write begins a round trip.
    has_read: bool,
    key: Option<&'d [u8]>,
    readings: &'d mut u32,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Cost {
    /// The requests of each round trip.
    pub(crate) flights: Vec<Vec<ApiKey>>,
    pub(crate) writes: usize,
    pub(crate) bytes: usize,
    pub(crate) connections: usize,
    /// The time of each attempt to connect.
    pub(crate) dialled_at: Vec<Duration>,
}

impl<'o> Sensor<'o> {
    pub(crate) fn new(cluster: &Cluster, options: Options<'o>) -> Self {
        let (cluster, flash) = (cluster.clone(), Flash::blank(16));
        Self { cluster, flash, options, has_clock: true, has_store: true, key: None, readings: 0 }
    }

    /// Runs a program, and cuts the power when it returns.
    pub(crate) fn boot<T>(&mut self, program: impl FnOnce(&mut Awake<'_>) -> T) -> T {
        let mut memory = Memory::<4096>::new();
        let (kafka, runner) = kafka_edge::with_options(&mut memory, self.options);
        let mut steps = runner.into_steps();
        if self.has_clock {
            steps.set_time(self.cluster.now(), self.cluster.timestamp());
        }
        program(&mut Awake {
            kafka,
            cost: Cost::default(),
            throttled_fetches: 0..0,
            steps,
            store: self.has_store.then(|| FlashStore::new(self.flash.clone(), 0..0x10000)),
            cluster: self.cluster.clone(),
            stream: None,
            unread: Vec::new(),
            has_read: true,
            key: self.key,
            readings: &mut self.readings,
        })
    }

    /// Sleeps for ten minutes, and delivers a reading. The power goes as soon as the status says so.
    pub(crate) fn wake(&mut self) -> (Cost, Status) {
        self.cluster.advance(10 * MINUTE);
        self.boot(|awake| {
            awake.measure();
            awake.deliver();
            (awake.cost.clone(), awake.kafka.status())
        })
    }

    /// Sends a reading, and loses the power before the acknowledgement.
    pub(crate) fn lose_acknowledgement(&mut self) {
        self.boot(|awake| {
            awake.measure();
            assert!(awake.within(MINUTE, |awake| awake.cost.has(ApiKey::PRODUCE)));
        });
        self.cluster.advance(MINUTE);
    }
}

impl Awake<'_> {
    /// Sends the next reading, which has 20 bytes.
    pub(crate) fn measure(&mut self) {
        let value = format!("{:020}", *self.readings);
        self.kafka
            .try_send(TOPIC, Record { key: self.key, ..Record::new(value.as_bytes()) })
            .unwrap();
        *self.readings += 1;
    }

    #[track_caller]
    pub(crate) fn deliver(&mut self) {
        let is_delivered = self.within(5 * MINUTE, |awake| awake.kafka.status().waiting() == 0);
        assert!(is_delivered, "{} after {:?}", self.kafka.status(), self.cost);
    }

    /// Reads and commits until nothing is left, and returns the commands.
    #[track_caller]
    pub(crate) fn finish(&mut self, commands: &mut Consumer<'_>) -> Vec<String> {
        let mut values = Vec::new();
        let is_done = self.within(MINUTE, |awake| {
            while let Some(command) = commands.try_record() {
                values.push(command.value.escape_ascii().to_string());
            }
            commands.poll_commit();
            awake.kafka.try_finish() == PowerOff::Done
        });
        assert!(is_done, "{} after {:?}", self.kafka.status(), self.cost);
        values
    }

    /// Works until `is_done`. Returns `false` if that takes longer than `time`.
    pub(crate) fn within(
        &mut self,
        time: Duration,
        mut is_done: impl FnMut(&Self) -> bool,
    ) -> bool {
        let end = self.cluster.now() + time;
        loop {
            if let Some(store) = &mut self.store {
                block_on(self.steps.keep(store));
            }
            if is_done(self) {
                return true;
            } else if self.cluster.now() >= end {
                return false;
            }
            self.step(end);
        }
    }

    pub(crate) fn work(&mut self, time: Duration) {
        self.within(time, |_| false);
    }

    fn step(&mut self, end: Duration) {
        let (now, mut buffer) = (self.cluster.now(), [0; 1024]);
        let step = self.steps.poll(now, &self.unread, &mut buffer);
        self.unread.drain(..step.read);
        // After a response, the program gets its turn at once.
        let pause =
            if step.read > 0 { Duration::ZERO } else { step.wake.min(end).saturating_sub(now) };
        match step.line {
            Line::Keep => {}
            Line::Open { host, port } => {
                self.cost.connections += 1;
                self.cost.dialled_at.push(now);
                let address = format!("{host}:{port}");
                // Nothing answers at this address.
                if host != "silent" {
                    self.stream = self.cluster.connect(&address).ok();
                    self.steps.connected(self.cluster.now(), self.stream.is_some());
                }
                self.has_read = true;
                return;
            }
            Line::Close => (self.stream, self.unread) = (None, Vec::new()),
        }
        if step.write > 0 {
            self.cost.add_write(&buffer[..step.write], std::mem::take(&mut self.has_read));
        }
        if let [_, _, _, _, 0, 1, 0, 7..=11, a, b, c, d, ..] = buffer[..step.write]
            && self.throttled_fetches.contains(&(self.cost.count(ApiKey::FETCH) - 1))
        {
            // The size, the correlation id and the throttle time. There is no error, no session and no topic.
            self.unread = [&[0, 0, 0, 18, a, b, c, d, 0, 0, 0, 200][..], &[0; 10]].concat();
            return;
        }
        let Some(stream) = self.stream.as_mut().filter(|_| self.unread.is_empty()) else {
            return self.cluster.advance(pause);
        };
        stream.set_read_timeout(pause);
        // Small chunks keep the responses of a round trip apart.
        match stream.write_all(&buffer[..step.write]).and_then(|()| stream.read(&mut buffer[..70]))
        {
            Ok(len @ 1..) => {
                self.unread.extend_from_slice(&buffer[..len]);
                (self.cost.bytes, self.has_read) = (self.cost.bytes + len, true);
            }
            Err(error) if error.kind() == ErrorKind::TimedOut => {}
            _ => {
                self.stream = None;
                self.steps.connected(self.cluster.now(), false);
            }
        }
    }
}

impl Cost {
    fn add_write(&mut self, mut bytes: &[u8], begins_flight: bool) {
        (self.writes, self.bytes) = (self.writes + 1, self.bytes + bytes.len());
        if begins_flight {
            self.flights.push(Vec::new());
        }
        while let [a, b, c, d, high, low, ..] = *bytes {
            self.flights.last_mut().unwrap().push(ApiKey(i16::from_be_bytes([high, low])));
            bytes = &bytes[4 + u32::from_be_bytes([a, b, c, d]) as usize..];
        }
    }

    pub(crate) fn count(&self, api: ApiKey) -> usize {
        self.flights.iter().flatten().filter(|other| **other == api).count()
    }

    pub(crate) fn has(&self, api: ApiKey) -> bool {
        self.flights.iter().any(|flight| flight.contains(&api))
    }
}
