//! Devices with kafka-sensor and kafka-edge, and the delays of their records.

use crate::cloud::{DOWN, UP};
use crate::network::address;
use crate::site::{ENTRANCE, Site, leak, now};
use embassy_futures::join::join;
use embassy_time::{Instant, Timer};
use embedded_storage::nor_flash::{ErrorType, NorFlash, NorFlashErrorKind, ReadNorFlash};
use std::cell::RefCell;
use std::collections::VecDeque;
use std::fmt;

/// The time after the last reading within which all have to arrive.
const GRACE_MS: u64 = 120_000;
const COMMAND_INTERVAL_MS: u64 = 31_700;

/// Delays in milliseconds.
#[derive(Default)]
pub struct Delays(Vec<u64>);

pub struct Report {
    pub readings: Delays,
    pub commands: Delays,
}

struct Device {
    key: String,
    /// The times of its readings.
    times: Vec<u64>,
    /// The times of its readings that are not stored yet.
    unstored: RefCell<VecDeque<u64>>,
    /// The delay of each command that it has got.
    commands: RefCell<Vec<u64>>,
}

/// Runs the site's devices for some seconds, and prints their figures. Ends the process with a failure unless all readings
/// and commands arrive.
///
/// # Panics
/// Panics unless each reading is stored once and in order.
pub async fn run(site: &'static Site, seconds: u64) -> Report {
    let (setup, start) = (site.setup, now());
    let end = start + 1_000 * seconds;
    let devices = Vec::from_iter(
        (0..setup.sensors + setup.edges).map(|index| Device::start(site, index, end)),
    );
    let mut offsets = vec![0; setup.brokers.into()];
    let (mut readings, mut commands, mut bytes) = (Delays::default(), 0, 0..0);
    loop {
        Timer::after_millis(10).await;
        for (partition, offset) in (0..).zip(&mut offsets) {
            if site.cluster.end_offset(UP, partition) == *offset {
                continue;
            }
            for record in site.cluster.records(UP, partition, *offset) {
                *offset = record.offset + 1;
                if let Some(device) =
                    devices.iter().find(|it| record.key.as_deref() == Some(it.key.as_bytes()))
                {
                    let time = time_in(&record.value);
                    assert_eq!(
                        Some(time),
                        device.unstored.borrow_mut().pop_front(),
                        "{}",
                        device.key
                    );
                    readings.0.push(now() - time);
                }
            }
        }
        if now() <= start.midpoint(end) {
            bytes.start = site.network.borrow().bytes;
        }
        if now() <= end {
            bytes.end = site.network.borrow().bytes;
            if setup.has_commands && (now() - start) / COMMAND_INTERVAL_MS > commands as u64 {
                site.cluster.append(DOWN, 0, None, &value(now()));
                commands += 1;
            }
            continue;
        }
        let unstored = devices.iter().filter(|it| !it.unstored.borrow().is_empty()).count();
        let unread = devices[setup.sensors as usize..]
            .iter()
            .filter(|it| it.commands.borrow().len() != commands)
            .count();
        if unstored + unread == 0 {
            break;
        }
        if now() >= end + GRACE_MS {
            let unserved = devices.iter().filter(|it| it.unstored.borrow().len() == it.times.len());
            eprintln!(
                "The site does not keep up: {unstored} devices still have readings, {} have stored none, and {unread} lack \
                commands. Stored readings: {readings}",
                unserved.count()
            );
            std::process::exit(1);
        }
    }
    let commands = Delays(devices.iter().flat_map(|device| device.commands.take()).collect());
    let rate = 2 * (bytes.end - bytes.start) / seconds;
    println!(
        "readings: {readings}; commands: {commands}; {} handshakes; {rate} bytes a second in the second half",
        site.handshakes()
    );
    Report { readings, commands }
}

impl Device {
    fn start(site: &'static Site, index: u64, end: u64) -> &'static Self {
        let setup = site.setup;
        let phase = if setup.wake_together {
            0
        } else {
            index * setup.interval_ms / (setup.sensors + setup.edges)
        };
        let times = Vec::from_iter(
            (now() + phase + fastrand::u64(..100)..end).step_by(setup.interval_ms as usize),
        );
        let unstored = RefCell::new(times.clone().into());
        let device = &*leak(Self {
            key: format!("device-{index}"),
            times,
            unstored,
            commands: RefCell::default(),
        });
        let bootstrap = format!("{}:{}", address(ENTRANCE), setup.port).leak();
        if index < setup.sensors {
            site.spawn(device.run_sensor(site, bootstrap));
        } else {
            site.spawn(device.run_edge(site, bootstrap));
        }
        device
    }

    async fn run_sensor(&self, site: &'static Site, bootstrap: &str) {
        use kafka_sensor::{Config, EmbassyTcp, Sensor};
        let config = Config::new(bootstrap, UP, self.key.as_bytes());
        let mut sensor = Sensor::open(&config, Flash(vec![0xff; 0x8000]), 0..0x8000).unwrap();
        let mut tcp = EmbassyTcp::new(site.add_node::<2>(), leak([0; 1_024]), leak([0; 512]));
        tcp.set_time(site.cluster.timestamp());
        for &time in &self.times {
            Timer::at(Instant::from_millis(time)).await;
            sensor.send(&value(time)).unwrap();
            // After a long flush, the readings that were due meanwhile go together.
            if now() < time + site.setup.interval_ms || Some(&time) == self.times.last() {
                _ = sensor.flush_async(&mut tcp, std::time::Duration::from_secs(60)).await;
            }
        }
    }

    async fn run_edge(&'static self, site: &'static Site, bootstrap: &str) {
        use kafka_edge::{EmbassyTcp, Event, Memory, Options, Ram, Record, Start};
        let (kafka, mut runner) =
            kafka_edge::with_options(leak(Memory::<16_384>::new()), Options::new(bootstrap));
        kafka.set_time(site.cluster.timestamp());
        let measure = async {
            for &time in &self.times {
                Timer::at(Instant::from_millis(time)).await;
                kafka
                    .send(
                        UP,
                        Record { key: Some(self.key.as_bytes()), ..Record::new(&value(time)) },
                    )
                    .await
                    .unwrap();
            }
        };
        // In the task of the runner, a waiting consumer would wake that task without end.
        let obey = async move {
            if site.setup.has_commands {
                let mut commands = kafka.subscribe(DOWN, Start::Oldest).unwrap();
                loop {
                    if let Event::Record(command) = commands.poll(&mut [0; 256]).await {
                        self.commands.borrow_mut().push(now() - time_in(command.value));
                    }
                }
            }
        };
        let tcp = EmbassyTcp::new(site.add_node::<2>(), leak([0; 1_024]), leak([0; 512]));
        site.spawn(obey);
        join(measure, runner.run(tcp, Ram)).await;
    }
}

fn value(time: u64) -> Vec<u8> {
    format!("{time:020}").into()
}

fn time_in(value: &[u8]) -> u64 {
    str::from_utf8(value).unwrap().parse().unwrap()
}

impl Delays {
    pub fn median(&self) -> u64 {
        *self.0.clone().select_nth_unstable(self.0.len() / 2).1
    }

    pub fn worst(&self) -> u64 {
        *self.0.iter().max().unwrap()
    }
}

impl fmt::Display for Delays {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0.len() {
            0 => f.write_str("none"),
            count => write!(f, "{count}, median {} ms, worst {} ms", self.median(), self.worst()),
        }
    }
}

struct Flash(Vec<u8>);

impl ErrorType for Flash {
    type Error = NorFlashErrorKind;
}

impl ReadNorFlash for Flash {
    const READ_SIZE: usize = 1;

    fn read(&mut self, offset: u32, bytes: &mut [u8]) -> Result<(), Self::Error> {
        bytes.copy_from_slice(&self.0[offset as usize..][..bytes.len()]);
        Ok(())
    }

    fn capacity(&self) -> usize {
        self.0.len()
    }
}

impl NorFlash for Flash {
    const WRITE_SIZE: usize = 4;
    const ERASE_SIZE: usize = 4_096;

    fn erase(&mut self, from: u32, to: u32) -> Result<(), Self::Error> {
        self.0[from as usize..to as usize].fill(0xff);
        Ok(())
    }

    fn write(&mut self, offset: u32, bytes: &[u8]) -> Result<(), Self::Error> {
        self.0[offset as usize..][..bytes.len()].copy_from_slice(bytes);
        Ok(())
    }
}
