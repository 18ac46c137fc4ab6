//! The client makes progress on any cluster and link, or says why not. `tools/simulation/worlds` draws such worlds at random.

mod brokers;
mod consuming;
mod links;
mod producing;
mod replicas;
mod requests;
mod settings;
mod tls;

use embassy_futures::block_on;
use kafka_edge::{Cause, Consumer, FlashStore, Memory, Options, Record, Ticket};
use kafka_sim::{Cluster, Settings};
use std::time::Duration;
use test_support::chip::Flash;
use test_support::device::Device;
use test_support::disk::Disk;
use test_support::items::Items;

const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);
const OPTIONS: Options<'_> = Options::new("localhost:9092");

/// Returns a cluster that creates no topics on request.
fn cluster(brokers: u16) -> Cluster {
    Cluster::new(Settings { brokers, creates_topics: false, ..Settings::default() })
}

/// Returns a cluster that lets the user `sensor` in with `password`.
fn guarded_cluster(brokers: u16, password: &str) -> Cluster {
    let users = vec![("sensor".into(), password.into())];
    Cluster::new(Settings { brokers, users, ..Settings::default() })
}

/// A device with one connection, and its cluster.
struct Rig {
    cluster: Cluster,
    device: Device<'static>,
    disk: Option<Disk>,
    flash: Option<FlashStore<Flash<4, 1024>, 256>>,
}

impl Rig {
    fn new(cluster: &Cluster, options: Options<'_>) -> Self {
        Self::with_memory::<4096>(cluster, options)
    }

    fn with_memory<const N: usize>(cluster: &Cluster, options: Options<'_>) -> Self {
        let memory = Box::leak(Box::new(Memory::<N, 12, 12>::new()));
        Self {
            cluster: cluster.clone(),
            device: Device::new(cluster, memory, options),
            disk: None,
            flash: None,
        }
    }

    fn with_store(self, disk: Option<Disk>) -> Self {
        Self { disk, ..self }
    }

    /// Lets the device work until `is_done`. Returns `false` if that takes longer than `time`.
    fn within(&mut self, time: Duration, mut is_done: impl FnMut(&Self) -> bool) -> bool {
        let end = self.cluster.now() + time;
        while self.cluster.now() < end {
            if let Some(disk) = &mut self.disk {
                block_on(self.device.steps.keep(disk));
            }
            if let Some(flash) = &mut self.flash {
                block_on(self.device.steps.keep(flash));
            }
            if is_done(self) {
                return true;
            }
            self.device.step(SECOND.min(end - self.cluster.now()));
        }
        is_done(self)
    }

    fn work(&mut self, time: Duration) {
        self.within(time, |_| false);
    }

    fn send(&self, topic: &str, value: &str) -> Ticket {
        let kafka = self.device.kafka;
        let sent = kafka.try_send(topic, Record::new(value.as_bytes()));
        sent.unwrap_or_else(|error| panic!("{error}: {:?}", kafka.status()))
    }

    fn send_to(&self, topic: &str, partition: i32, value: &str) -> Ticket {
        let record = Record { partition: Some(partition), ..Record::new(value.as_bytes()) };
        self.device.kafka.try_send(topic, record).unwrap()
    }

    #[track_caller]
    fn flush(&mut self, time: Duration) {
        let is_done = self.within(time, |rig| rig.device.kafka.status().waiting() == 0);
        assert!(is_done, "{}", self.device.kafka.status());
    }

    /// Returns the next `count` values of a subscription, or those that come within `time`.
    fn read(&mut self, consumer: &mut Consumer<'_>, count: usize, time: Duration) -> Vec<String> {
        let mut values = Vec::new();
        self.within(time, |_| {
            while values.len() < count
                && let Some(item) = consumer.try_item()
            {
                values.push(item.text());
            }
            values.len() == count
        });
        values
    }

    fn causes(&self) -> Vec<Cause> {
        self.device.kafka.problems().map(|problem| problem.cause()).collect()
    }
}

/// Appends each word to the first partition of a topic.
fn append(cluster: &Cluster, topic: &str, words: &str) {
    words.split(' ').for_each(|word| cluster.append(topic, 0, None, word.as_bytes()));
}

/// Returns the values in a partition, separated by spaces.
fn log(cluster: &Cluster, topic: &str, partition: i32) -> String {
    String::from_utf8(cluster.values(topic, partition).join(&b' ')).unwrap()
}
