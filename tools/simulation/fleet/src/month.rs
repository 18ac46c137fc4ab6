//! A month's traffic of a device that delivers a reading each hour over TLS, through power cuts, with kafka-sensor and with MQTT.
//!
//! The wakes follow each other without a pause, and each has a full handshake of TLS. All devices lose their power in
//! the same wakes, after the same share of the bytes of their shortest wake. They come back an hour later, with the next reading.

mod kafka;
mod mqtt;
mod tally;

use crate::admin::warm_up;
use crate::cluster::Cluster;
use crate::device::radio::{self, Radio};
use crate::device::reading;
use crate::month::kafka::{KafkaDevice, Topics};
use crate::month::mqtt::MqttDevice;
use crate::month::tally::{Outcome, Tally};
use minimq::QoS;
use rustls::ClientConfig;
use std::sync::Arc;
use std::thread;

const HOURS: usize = 30 * 24;
const CUTS: usize = HOURS / 20;

const STATED: Client = Client::Kafka { has_clock: true, others: 100 };
const QOS_1: Client = Client::Mqtt(QoS::AtLeastOnce);

const ROWS: [Row; 7] = [
    Row::new("kafka-sensor, with a clock", STATED),
    Row::new(
        "kafka-sensor, no clock, 100 other devices",
        Client::Kafka { has_clock: false, others: 100 },
    ),
    Row::new(
        "kafka-sensor, no clock, 1,000 other devices",
        Client::Kafka { has_clock: false, others: 1_000 },
    ),
    Row::new("MQTT QoS 1", QOS_1),
    Row::new("MQTT QoS 2", Client::Mqtt(QoS::ExactlyOnce)),
    Row { has_commands: true, ..Row::new("kafka-sensor, with a clock and commands", STATED) },
    Row { has_commands: true, ..Row::new("MQTT QoS 1, with commands", QOS_1) },
];

#[derive(Clone, Copy)]
struct Row {
    name: &'static str,
    client: Client,
    /// `true` if each wake checks for commands, of which there is one a day.
    has_commands: bool,
}

impl Row {
    const fn new(name: &'static str, client: Client) -> Self {
        Self { name, client, has_commands: false }
    }
}

#[derive(Clone, Copy)]
enum Client {
    /// With a clock, the program also states the expiration of producer ids. `others` devices write to its partition each hour.
    Kafka {
        has_clock: bool,
        others: i64,
    },
    Mqtt(QoS),
}

/// A device, and the broker's side of its month.
trait Device {
    /// Stores `reading`, and delivers all that waits for as long as `radio` has power.
    fn wake(&mut self, hour: Hour, reading: String, radio: &Radio);

    /// Leaves a command for the device at the broker.
    fn send_command(&mut self, value: &str);

    /// Reads the readings as a consumer, and adds the device's reports.
    fn finish(self) -> Outcome;
}

#[derive(Clone, Copy)]
struct Hour {
    number: usize,
    /// The share of a wake's bytes after which the power fails.
    cut: Option<f64>,
    follows_cut: bool,
}

/// Prints the table. `certificates` is a directory, and `mqtt_ports` are those of mosquitto without and with TLS.
/// Returns `true` if kafka-sensor has kept its guarantee, and each row has measured what it names.
pub(crate) fn run(cluster: &Cluster, certificates: &str, mqtt_ports: [u16; 2], seed: u64) -> bool {
    let root = std::fs::read(format!("{certificates}/p256-root.der")).expect("is issued");
    let hours = plan(seed);
    warm_up(cluster);
    println!("{HOURS} wakes, {CUTS} power cuts, seed {seed}");
    let measure = |id: usize, row: Row| {
        let config = radio::config(&root);
        match row.client {
            Client::Kafka { has_clock, others } => {
                let address = cluster.brokers[0].listener("P256_PLAIN");
                let topics = Topics::create(cluster, id, row.has_commands);
                live(
                    KafkaDevice::new(&address, &topics, id, has_clock, others),
                    row,
                    &hours,
                    &config,
                )
            }
            Client::Mqtt(qos) => {
                live(MqttDevice::new(mqtt_ports, id, qos, row.has_commands), row, &hours, &config)
            }
        }
    };
    let mut failures = 0;
    Tally::print_header();
    thread::scope(|scope| {
        let threads = (0..).zip(ROWS).map(|(id, row)| (row, scope.spawn(move || measure(id, row))));
        for (row, thread) in Vec::from_iter(threads) {
            let tally = thread.join().expect("the month ends");
            println!("| {} | {tally} |", row.name);
            for fault in tally.faults(row) {
                eprintln!("FAILED: {}: {fault}", row.name);
                failures += 1;
            }
        }
    });
    println!("\n{failures} failed checks");
    failures == 0
}

/// Chooses the power cuts. The first two wakes have none, since they show the length of a wake. The last one delivers what is left.
fn plan(seed: u64) -> Vec<Hour> {
    let (mut random, mut cuts) = (fastrand::Rng::with_seed(seed), [None; HOURS]);
    for number in random.choose_multiple(2..HOURS - 1, CUTS) {
        cuts[number] = Some(random.f64());
    }
    let follows_cut = |number: usize| number > 0 && cuts[number - 1].is_some();
    (0..HOURS)
        .map(|number| Hour { number, cut: cuts[number], follows_cut: follows_cut(number) })
        .collect()
}

/// Runs all wakes of a device.
fn live(mut device: impl Device, row: Row, hours: &[Hour], config: &Arc<ClientConfig>) -> Tally {
    let (mut tally, mut shortest) = (Tally::default(), usize::MAX);
    for &hour in hours {
        if row.has_commands && hour.number % 24 == 12 {
            let command = reading(1, hour.number);
            device.send_command(&command);
            tally.sent_commands.push(command);
        }
        let radio = Radio::new(config, hour.cut.map(|share| (share * shortest as f64) as usize));
        device.wake(hour, reading(0, hour.number), &radio);
        if !radio.is_off() {
            shortest = shortest.min(radio.used());
        }
        tally.add_wake(&radio);
    }
    tally.outcome = device.finish();
    tally
}
