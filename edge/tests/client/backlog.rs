//! Records that wait: their timestamps, their turn beside a backlog, and a store that is full.

mod alarms;
mod damage;
mod full;
mod timestamps;

use embassy_futures::block_on;
use kafka_edge::{ApiKey, Kafka, Memory, Options, Record, SendError, Store, Ticket};
use kafka_sim::{Cluster, Effect, Fault, Settings};
use std::time::Duration;
use test_support::chip::Flash;
use test_support::device::Device;

const SECOND: Duration = Duration::from_secs(1);
const OPTIONS: Options<'_> = Options::new("localhost:9092");

/// Returns a cluster with the topics `readings` and `alarms`.
fn cluster(brokers: u16, partitions: i32) -> Cluster {
    let cluster = Cluster::new(Settings { brokers, creates_topics: false, ..Settings::default() });
    cluster.create_topic("readings", partitions);
    cluster.create_topic("alarms", 2);
    cluster
}

/// One run of a device with one connection, from its start until its power is cut.
struct Rig<S> {
    cluster: Cluster,
    device: Device<'static>,
    kafka: Kafka<'static>,
    store: S,
}

impl<S: Store> Rig<S> {
    /// Starts a device that knows the time, and loads its store.
    fn start(cluster: &Cluster, store: S, options: Options<'_>) -> Self {
        let mut rig = Self::without_clock(cluster, store, options);
        rig.device.steps.set_time(rig.device.uptime, cluster.timestamp());
        rig
    }

    fn without_clock(cluster: &Cluster, store: S, options: Options<'_>) -> Self {
        let device = Device::new(cluster, Box::leak(Box::new(Memory::<4096>::new())), options);
        let mut rig = Self { cluster: cluster.clone(), kafka: device.kafka, device, store };
        rig.keep();
        rig
    }

    fn offline(mut self) -> Self {
        self.device.reroute(None);
        self
    }

    fn go_online(&mut self) {
        self.device.reroute(Some(&self.cluster));
    }

    fn keep(&mut self) {
        block_on(self.device.steps.keep(&mut self.store));
    }

    /// Lets the device work until `is_done`, and returns the simulated time that this took.
    #[track_caller]
    fn until(&mut self, mut is_done: impl FnMut(&Self) -> bool) -> Duration {
        let start = self.cluster.now();
        for _ in 0..1_000_000 {
            self.keep();
            if is_done(self) {
                return self.cluster.now() - start;
            } else if self.cluster.now() > start + 3_600 * SECOND {
                break;
            }
            self.device.step(SECOND / 10);
        }
        panic!("stuck: {:?}", self.kafka.status());
    }

    #[track_caller]
    fn flush(&mut self) {
        self.until(|rig| rig.kafka.status().waiting() == 0);
    }

    /// Sends a record with a timestamp, and works while there is no room for it.
    #[track_caller]
    fn send_at(&mut self, topic: &str, value: &str, unix_ms: i64) -> Ticket {
        let mut result = Err(SendError::Full);
        self.until(|rig| {
            result = rig.kafka.try_send_at(topic, Record::new(value.as_bytes()), unix_ms);
            result != Err(SendError::Full)
        });
        result.unwrap()
    }

    #[track_caller]
    fn send(&mut self, topic: &str, value: &str) -> Ticket {
        self.send_at(topic, value, -1)
    }

    /// Works until a Produce request has met a fault, and goes offline.
    #[track_caller]
    fn interrupt_batch(&mut self, effect: Effect) {
        self.cluster.plan([Fault::at(ApiKey::PRODUCE, effect)]);
        self.until(|rig| rig.cluster.faults().iter().all(|fault| fault.count == 0));
        self.device.reroute(None);
    }
}

/// Returns the values in all partitions of a topic.
fn log(cluster: &Cluster, topic: &str) -> Vec<String> {
    let values = (0..cluster.partitions(topic)).flat_map(|index| cluster.values(topic, index));
    values.map(|value| String::from_utf8(value).unwrap()).collect()
}

/// Returns a reading of 20 bytes. Readings sort by their numbers.
fn reading(number: usize) -> String {
    format!("reading {number:012}")
}
