//! A fleet whose power fails at random. In the end, Kafka's Java consumer reads the topics, and each device's reports are audited.
//!
//! The seed decides the devices and their cuts. The order in which brokers see requests, and forget producers, is up to them.

mod ledger;

use crate::admin::topic::Topic;
use crate::admin::{Resource, configure, warm_up};
use crate::cluster::Cluster;
use crate::cuts::ledger::{Class, Ledger, Totals};
use crate::device::link::{Cut, Plan};
use crate::device::{DAY, RETENTION, Sensor, plain, reading};
use std::sync::Mutex;
use std::thread;
use std::time::Duration;

/// The number of wakes with a reading. A last one delivers what is left.
const WAKES: usize = 5;
/// The number of devices that are awake at a time.
const THREADS: usize = 16;
const PARTITIONS: i32 = 6;

struct Device<'a> {
    sensor: Sensor<'a>,
    random: fastrand::Rng,
    ledger: Ledger,
}

/// Runs `count` devices on brokers that forget producers after `expiration`. Returns `true` if all reports were true.
pub(crate) fn run(cluster: &Cluster, count: usize, expiration: Duration, seed: u64) -> bool {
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

    let mut random = fastrand::Rng::with_seed(seed);
    let mut devices =
        Vec::from_iter((0..count).map(|id| Device::new(id, &topics, expiration, random.fork())));
    let mut moves = 0;
    for round in 0..=WAKES {
        let queue = Mutex::new(devices.iter_mut());
        let next = || queue.lock().expect("no thread panics with it").next();
        let work = || std::iter::from_fn(next).for_each(|device| device.wake(round < WAKES));
        thread::scope(|scope| {
            let threads = [(); THREADS].map(|()| scope.spawn(work));
            while cluster.brokers.len() > 1 && !threads.iter().all(|thread| thread.is_finished()) {
                topics[random.usize(..topics.len())].move_leader(random.i32(0..PARTITIONS));
                moves += 1;
                thread::sleep(Duration::from_millis(500));
            }
        });
    }

    let mut logs = vec![Vec::new(); count];
    for (partition, value) in cluster.dump(&topics.each_ref().map(|topic| topic.name.as_str())) {
        let parse = |(id, number): (&str, &str)| id.parse().ok().zip(number.parse().ok());
        let (id, number): (usize, _) = value.split_once(':').and_then(parse).expect("is a reading");
        logs[id].push((partition, number));
    }
    let mut totals = Totals::default();
    for (device, log) in devices.iter().zip(&logs) {
        device.ledger.audit(log, &mut totals);
    }
    println!("{moves} leader changes\n{totals}");
    totals.has_passed()
}

impl<'a> Device<'a> {
    fn new(
        id: usize,
        topics: &'a [Topic<'a>; 3],
        expiration: Duration,
        mut random: fastrand::Rng,
    ) -> Self {
        let index = random.usize(..topics.len());
        let (topic, can_read) = (&topics[index], index != 2);
        let broker = &topic.cluster.brokers[random.usize(..topic.cluster.brokers.len())];
        let logs_in = !can_read || random.u8(..4) == 0;
        let mut sensor =
            Sensor::new(if logs_in { &broker.sasl_address } else { &broker.address }, &topic.name);
        if logs_in {
            sensor.options = sensor.options.sasl(plain());
        }
        let (states_expiration, is_keyed) = (random.bool(), random.bool());
        if states_expiration {
            sensor.options = sensor.options.producer_id_expiration(expiration, RETENTION);
        }
        sensor.has_clock = random.u8(..3) > 0;
        sensor.age = (random.u8(..5) == 0).then_some(2 * DAY);
        sensor.key = is_keyed.then(|| format!("sensor-{id}"));
        let is_remembered = sensor.has_clock && sensor.age.is_none() && expiration >= DAY;
        let class = match can_read {
            true => Class::Asks,
            false if states_expiration && is_remembered => Class::Knows,
            false => Class::Risks,
        };
        let name = format!(
            "device {id} on {} (clock: {}, backdated by: {:?}, stated expiration: {states_expiration}, key: {is_keyed})",
            topic.name, sensor.has_clock, sensor.age
        );
        Self { sensor, random, ledger: Ledger::new(id, name, class, is_keyed) }
    }

    fn wake(&mut self, has_reading: bool) {
        let cut = match self.random.u8(..12) {
            _ if !has_reading => None,
            0..3 => Some(Cut::Flash { after: self.random.u32(..24), seed: self.random.u64(..) }),
            3 => Some(Cut::BeforeSend),
            4 => Some(Cut::DuringSend),
            5 => Some(Cut::AfterSend),
            6 => Some(Cut::BeforeSave),
            _ => None,
        };
        let value = has_reading.then(|| reading(self.ledger.id, self.ledger.wakes.len()));
        let wake = self.sensor.wake(value.as_deref(), Plan { cut, ..Plan::default() });
        self.ledger.add(cut, &wake);
    }
}
