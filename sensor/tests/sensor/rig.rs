//! A device on a simulated cluster.

use embedded_io::{ErrorType, Read, Write};
use embedded_storage::nor_flash::{NorFlash, ReadNorFlash};
use kafka_codec::ApiKey;
use kafka_sensor::{Cause, Commands, Config, Modem, Sensor, Status, Time};
use kafka_sim::{Cluster, Effect, Fault, Settings, Stream};
use std::io;
use std::time::Duration;
use test_support::blocking::Blocking;

pub(crate) const TOPIC: &str = "readings";
pub(crate) const COMMANDS: &str = "commands";
pub(crate) const CONFIG: Config<'_> = Config::new("localhost:9092", TOPIC, b"boiler-7");
pub(crate) const MINUTE: Duration = Duration::from_secs(60);
pub(crate) const DAY: Duration = Duration::from_secs(86_400);

pub(crate) type Chip = Blocking<4, 4096>;

pub(crate) fn chip() -> Chip {
    Chip::blank(4, 0xff)
}

pub(crate) fn cluster() -> Cluster {
    cluster_with(Settings::default())
}

pub(crate) fn cluster_with(settings: Settings) -> Cluster {
    let cluster = Cluster::new(Settings { creates_topics: false, ..settings });
    cluster.create_topic(TOPIC, 1);
    cluster
}

/// Returns a cluster with both topics, and the partition of the commands whose leader is that of the readings, or is not.
pub(crate) fn cluster_for(settings: Settings, shares_leader: bool) -> (Cluster, u32) {
    let cluster = cluster_with(settings);
    cluster.create_topic(COMMANDS, 3);
    let fits =
        |index| (cluster.leader(COMMANDS, index) == cluster.leader(TOPIC, 0)) == shares_leader;
    let partition = (0..3).find(|index| fits(*index)).unwrap();
    (cluster, partition as u32)
}

pub(crate) fn post(cluster: &Cluster, partition: u32, values: &[&str]) {
    for value in values {
        cluster.append(COMMANDS, partition as i32, None, value.as_bytes());
    }
    cluster.advance(Duration::from_secs(1));
}

/// Restores the power, and opens the whole chip.
pub(crate) fn boot<'a, const W: usize, const P: usize>(
    config: &'a Config<'a>,
    flash: &Blocking<W, P>,
) -> Sensor<'a, Blocking<W, P>> {
    flash.model.chip().failing = 0;
    Sensor::open(config, flash.clone(), 0..flash.capacity() as u32).unwrap()
}

/// Boots, stores `values` and delivers all records.
pub(crate) fn wake(
    config: &Config<'_>,
    flash: &Chip,
    cluster: &Cluster,
    values: &[&str],
) -> Status {
    let mut sensor = boot(config, flash);
    values.iter().for_each(|value| sensor.send(value.as_bytes()).unwrap());
    let (refused, result) = (sensor.status().refused, flush(&mut sensor, cluster));
    let status = sensor.status();
    let refusal = status.refusal.filter(|_| status.refused > refused);
    assert_eq!((result.err(), status.waiting), (refusal.map(Cause::Refused), 0));
    status
}

pub(crate) fn flush<F: NorFlash, B: AsMut<[u8]>>(
    sensor: &mut Sensor<'_, F, B>,
    cluster: &Cluster,
) -> Result<(), Cause> {
    sensor.flush(&mut Link::new(cluster), 5 * MINUTE)
}

/// Runs a wake with a buffer of `len` bytes for commands, and confirms each. Returns their values, or skips such as `Deleted 3`.
pub(crate) fn receive<F: NorFlash>(
    sensor: &mut Sensor<'_, F>,
    modem: &mut impl Modem,
    partition: u32,
    len: usize,
    timeout: Duration,
) -> (Vec<String>, Result<(), Cause>) {
    let (mut texts, mut buffer) = (Vec::new(), vec![0xa5; len]);
    let mut commands = Commands::new(COMMANDS, partition, &mut buffer).unwrap();
    let result = (|| {
        while let Some(command) = commands.receive(sensor, modem, timeout)? {
            let text = |bytes| str::from_utf8(bytes).unwrap().to_owned();
            let skip = |skip| format!("{skip:?} {}", command.offset);
            texts.push(text(command.key) + &command.value.map_or_else(skip, text));
            commands.confirm(sensor)?;
        }
        Ok(())
    })();
    (texts, result)
}

/// Ends a wake after its batch has met `effect`, so that the batch is in doubt.
pub(crate) fn leave_in_doubt<F: NorFlash>(
    sensor: &mut Sensor<'_, F>,
    cluster: &Cluster,
    effect: Effect,
) {
    cluster.plan([Fault::at(ApiKey::PRODUCE, effect)]);
    let before = cluster.requests(ApiKey::PRODUCE);
    assert!(sensor.flush(&mut Link::new(cluster), Duration::from_millis(100)).is_err());
    assert!(cluster.requests(ApiKey::PRODUCE) <= before + 1);
}

/// Returns the values in the first partition, without those of other producers.
pub(crate) fn log(cluster: &Cluster) -> Vec<String> {
    let own = cluster
        .records(TOPIC, 0, 0)
        .into_iter()
        .filter(|record| record.key.as_deref() == Some(b"boiler-7"));
    own.map(|record| String::from_utf8(record.value).unwrap()).collect()
}

pub(crate) struct Link<'c> {
    cluster: &'c Cluster,
    stream: Option<Stream>,
    timeout: Duration,
    /// The error of the clock in milliseconds, or `None` without a clock.
    pub(crate) skew: Option<i64>,
    /// `true` if each write takes 100 ms, and takes 8 bytes.
    pub(crate) trickles: bool,
    /// The number of the write that is interrupted.
    pub(crate) interrupted_write: Option<usize>,
    /// `true` if each read takes a millisecond, and returns at most 8 bytes.
    pub(crate) reads_slowly: bool,
    /// The ports to which a firewall drops all packets.
    pub(crate) blocked_ports: Vec<u16>,
    /// The time that the modem takes to connect.
    pub(crate) connect_time: Duration,
    pub(crate) writes: usize,
    pub(crate) on_write: Option<Box<dyn FnMut() + 'c>>,
}

impl<'c> Link<'c> {
    pub(crate) fn new(cluster: &'c Cluster) -> Self {
        Self {
            cluster,
            stream: None,
            timeout: MINUTE,
            skew: Some(0),
            trickles: false,
            interrupted_write: None,
            reads_slowly: false,
            blocked_ports: Vec::new(),
            connect_time: Duration::ZERO,
            writes: 0,
            on_write: None,
        }
    }
}

impl ErrorType for Link<'_> {
    type Error = io::Error;
}

impl Read for Link<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let len = if self.reads_slowly { 8 } else { buffer.len() };
        self.sleep(self.reads_slowly.into());
        let stream = self.stream.as_mut().unwrap();
        stream.set_read_timeout(self.timeout);
        stream.read(&mut buffer[..len])
    }
}

impl Write for Link<'_> {
    fn write(&mut self, mut bytes: &[u8]) -> io::Result<usize> {
        self.writes += 1;
        if self.trickles {
            self.sleep(100);
            bytes = &bytes[..bytes.len().min(8)];
        }
        if self.interrupted_write == Some(self.writes) {
            return Err(io::ErrorKind::Interrupted.into());
        }
        self.on_write.iter_mut().for_each(|call| call());
        self.stream.as_mut().unwrap().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Modem for Link<'_> {
    fn now(&mut self) -> Time {
        // The timer wraps within the first wake.
        let millis = (self.cluster.now().as_millis() as u32).wrapping_sub(5);
        Time { millis, unix_millis: self.skew.map(|skew| self.cluster.timestamp() + skew) }
    }

    fn sleep(&mut self, millis: u32) {
        self.cluster.advance(Duration::from_millis(millis.into()));
    }

    fn set_timeout(&mut self, millis: u32) {
        assert!(millis > 0);
        self.timeout = Duration::from_millis(millis.into());
    }

    fn connect(&mut self, host: &str, port: u16) -> io::Result<()> {
        assert!(self.stream.is_none(), "the last connection is still open");
        if host == "blackhole"
            || self.blocked_ports.contains(&port)
            || self.connect_time > self.timeout
        {
            self.cluster.advance(self.timeout);
            return Err(io::ErrorKind::TimedOut.into());
        }
        self.cluster.advance(self.connect_time);
        self.stream = Some(self.cluster.try_connect(&format!("{host}:{port}"))?);
        Ok(())
    }

    fn close(&mut self) {
        self.stream = None;
    }
}
