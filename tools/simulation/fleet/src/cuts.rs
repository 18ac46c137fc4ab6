//! A fleet whose power fails at random. In the end, Kafka's Java consumer reads the topics, and each device's reports are audited.
//!
//! The seed decides the devices and their cuts. The order in which brokers see requests, and forget producers, is up to them.

mod edge;
mod ledger;
mod sensor;

use crate::admin::topic::Topic;
use crate::admin::{Resource, configure, warm_up};
use crate::cluster::Cluster;
use crate::cuts::edge::EdgeDevice;
use crate::cuts::ledger::{Ledger, Totals};
use crate::cuts::sensor::SensorDevice;
use crate::device::link::Cut;
use std::thread;
use std::time::Duration;

/// The number of wakes with a reading. A last one delivers what is left.
const WAKES: usize = 5;
/// The number of devices that are awake at a time.
const THREADS: usize = 16;
const PARTITIONS: i32 = 6;

/// The crate that the devices run.
#[derive(Clone, Copy)]
pub(crate) enum Client {
    Edge,
    Sensor,
}

/// A device with random settings and power cuts.
trait Device<'a> {
    /// Returns a device that writes to one of `topics`. It may not read the last of them.
    fn new(
        id: usize,
        topics: &'a [Topic<'a>; 3],
        expiration: Duration,
        random: fastrand::Rng,
    ) -> Self;

    /// Runs a wake. Without a reading, the power does not fail.
    fn wake(&mut self, has_reading: bool);

    fn into_ledger(self) -> Ledger;
}

/// Runs `count` devices on brokers that forget producers after `expiration`. Returns `true` if all reports were true.
pub(crate) fn run(
    cluster: &Cluster,
    client: Client,
    count: usize,
    expiration: Duration,
    seed: u64,
) -> bool {
    let expiration_ms = expiration.as_millis().to_string();
    println!("{count} devices, producer.id.expiration.ms={expiration_ms}, seed {seed}");
    configure(cluster, Resource::AllBrokers, "producer.id.expiration.ms", &expiration_ms);
    warm_up(cluster);
    let create = |name: &str, timestamps| {
        let name = format!("{name}-{expiration_ms}-{seed}");
        Topic::create(cluster, &name, PARTITIONS, &[("message.timestamp.type", timestamps)])
    };
    let topics = [
        create("created", "CreateTime"),
        create("appended", "LogAppendTime"),
        create("write-only", "CreateTime"),
    ];
    topics[2].allow_only_write();

    let ledgers = match client {
        Client::Edge => run_devices::<EdgeDevice<'_>>(&topics, count, expiration, seed),
        Client::Sensor => run_devices::<SensorDevice<'_>>(&topics, count, expiration, seed),
    };

    let mut logs = vec![Vec::new(); count];
    for (partition, value) in cluster.dump(&topics.each_ref().map(|topic| topic.name.as_str())) {
        let parse = |(id, number): (&str, &str)| id.parse().ok().zip(number.parse().ok());
        let (id, number): (usize, _) = value.split_once(':').and_then(parse).expect("is a reading");
        logs[id].push((partition, number));
    }
    let mut totals = Totals::default();
    for (ledger, log) in ledgers.iter().zip(&logs) {
        ledger.audit(log, &mut totals);
    }
    println!("{totals}");
    totals.has_passed()
}

/// Runs all wakes of `count` devices while leaders move, and returns their reports.
fn run_devices<'a, D: Device<'a>>(
    topics: &'a [Topic<'a>; 3],
    count: usize,
    expiration: Duration,
    seed: u64,
) -> Vec<Ledger> {
    let mut random = fastrand::Rng::with_seed(seed);
    let seeds = Vec::from_iter((0..count).map(|id| (id, random.fork())));
    // The model of flash cannot move between threads, so each thread has its own devices.
    let work = |seeds: &[(usize, fastrand::Rng)]| {
        let devices =
            seeds.iter().map(|(id, random)| D::new(*id, topics, expiration, random.clone()));
        let mut devices = Vec::from_iter(devices);
        for round in 0..=WAKES {
            devices.iter_mut().for_each(|device| device.wake(round < WAKES));
        }
        Vec::from_iter(devices.into_iter().map(D::into_ledger))
    };
    thread::scope(|scope| {
        let shares = seeds.chunks(count.div_ceil(THREADS).max(1));
        let threads = Vec::from_iter(shares.map(|seeds| scope.spawn(|| work(seeds))));
        let (can_move, mut moves) = (topics[0].cluster.brokers.len() > 1, 0);
        while can_move && !threads.iter().all(|thread| thread.is_finished()) {
            topics[random.usize(..topics.len())].move_leader(random.i32(0..PARTITIONS));
            moves += 1;
            thread::sleep(Duration::from_millis(500));
        }
        println!("{moves} leader changes");
        threads.into_iter().flat_map(|thread| thread.join().expect("no device panics")).collect()
    })
}

/// Returns the cut of a wake, if it has one. A cut in flash tears one of the first `operations` writes and erases.
fn choose_cut(random: &mut fastrand::Rng, operations: u32) -> Option<Cut> {
    match random.u8(..12) {
        0..3 => Some(Cut::Flash { after: random.u32(..operations), seed: random.u64(..) }),
        3 => Some(Cut::BeforeSend),
        4 => Some(Cut::DuringSend),
        5 => Some(Cut::AfterSend),
        6 => Some(Cut::BeforeSave),
        _ => None,
    }
}
