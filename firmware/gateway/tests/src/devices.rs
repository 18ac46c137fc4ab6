//! Runs the site's devices, and measures the delays of their records.

use crate::clock::now;
use crate::cloud::{DOWN, UP};
use crate::device::{Device, value};
use crate::site::Site;
use embassy_time::Timer;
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
    /// The longest time for which a reading has waited while its device had power.
    pub longest_wait: u64,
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
    // A day would spend most of its time on this loop.
    let step_ms = if seconds > 3_600 { 100 } else { 10 };
    loop {
        Timer::after_millis(step_ms).await;
        for (partition, offset) in (0..).zip(&mut offsets) {
            if site.cluster.end_offset(UP, partition) == *offset {
                continue;
            }
            for record in site.cluster.records(UP, partition, *offset) {
                *offset = record.offset + 1;
                let key = record.key.as_deref();
                let device = devices.iter().find(|it| key == Some(it.key.as_bytes()));
                readings.0.extend(device.map(|device| device.handle_delivery(&record.value)));
            }
        }
        if now() <= start.midpoint(end) {
            bytes.start = site.network.borrow().link.bytes;
        }
        if now() <= end {
            bytes.end = site.network.borrow().link.bytes;
            if setup.has_commands && (now() - start) / COMMAND_INTERVAL_MS > commands as u64 {
                site.cluster.append(DOWN, 0, None, &value(now()));
                commands += 1;
            }
            continue;
        }
        let incomplete = devices.iter().filter(|it| !it.is_complete()).count();
        let unread = devices[setup.sensors as usize..]
            .iter()
            .filter(|it| it.commands.borrow().len() != commands)
            .count();
        if incomplete + unread == 0 {
            break;
        }
        if now() >= end + GRACE_MS {
            eprintln!(
                "The site does not keep up: {incomplete} devices still have readings, and {unread} lack commands. \
                Stored readings: {readings}"
            );
            std::process::exit(1);
        }
    }
    let commands = Delays(devices.iter().flat_map(|device| device.commands.take()).collect());
    let longest_wait = devices.iter().map(|it| it.longest_wait.get()).max().unwrap_or(0);
    let rate = 2 * (bytes.end - bytes.start) / seconds;
    println!(
        "readings: {readings}; commands: {commands}; {} handshakes; {rate} bytes a second in the second half",
        site.handshakes()
    );
    if setup.uptime_s > 0 {
        let cuts: u64 = devices.iter().map(|it| it.power_cuts.get()).sum();
        println!("{cuts} power cuts; the longest wait with power: {longest_wait} ms");
    }
    Report { readings, commands, longest_wait }
}

/// Runs the site's devices, none of which may wait for more than two minutes while it has power.
pub async fn require_short_waits(site: &'static Site) {
    let wait_ms = run(site, site.setup.seconds).await.longest_wait;
    assert!(wait_ms <= 120_000, "a device with power has waited for over two minutes");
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
