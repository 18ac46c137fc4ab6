//! Consumers of chosen partitions, and how they know that they are caught up.

mod caught_up;
mod choosing;
mod keys;
mod leaders;
mod outdated;
mod recreated;
mod seeking;
mod skipped;
mod stores;

use embassy_futures::block_on;
use kafka_codec::{ApiKey, ErrorCode};
use kafka_edge::{Cause, Consumer, Memory, Options, Selection, Start, Store};
use kafka_sim::{Cluster, Settings};
use std::time::Duration;
use test_support::device::Device;
use test_support::disk::Disk;
use test_support::items::Items;

const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);
const HOUR: Duration = Duration::from_secs(3_600);
const OPTIONS: Options<'_> = Options::new("localhost:9092");
const TOPIC: &str = "commands";
const MISSED: &str = "Missed { records: 0 }";
const NOTHING: [&str; 0] = [];

/// Returns a cluster with the topic.
fn cluster(brokers: u16, partitions: i32) -> Cluster {
    let cluster = Cluster::new(Settings { brokers, creates_topics: false, ..Settings::default() });
    cluster.create_topic(TOPIC, partitions);
    cluster
}

/// Appends each word to a partition.
fn append(cluster: &Cluster, partition: i32, words: &str) {
    words.split(' ').for_each(|word| cluster.append(TOPIC, partition, None, word.as_bytes()));
}

/// Returns the number of consumer offsets in a store.
fn stored_offsets(disk: &Disk) -> usize {
    disk.values.values().filter(|value| value.last() == Some(&0xfc)).count()
}

/// A device from its boot until its power goes.
struct Rig<'s, S = Disk> {
    cluster: Cluster,
    device: Device<'static>,
    store: Option<&'s mut S>,
}

impl Rig<'_> {
    fn without_store<const FOLLOWED: usize>(cluster: &Cluster, options: Options<'_>) -> Self {
        Self::boot::<FOLLOWED>(cluster, options, None)
    }
}

impl<'s, S: Store> Rig<'s, S> {
    fn boot<const FOLLOWED: usize>(
        cluster: &Cluster,
        options: Options<'_>,
        store: Option<&'s mut S>,
    ) -> Self {
        let memory = Box::leak(Box::new(Memory::<4096, 2, FOLLOWED>::new()));
        Self { cluster: cluster.clone(), device: Device::new(cluster, memory, options), store }
    }

    fn keep(&mut self) {
        if let Some(store) = &mut self.store {
            block_on(self.device.steps.keep(*store));
        }
    }

    fn subscribe(&self, selection: Selection<'_>) -> Consumer<'static> {
        self.device.kafka.subscribe(TOPIC, selection).unwrap()
    }

    /// Lets the device work until `is_done`. Returns `false` if that takes longer than `time`.
    fn within(&mut self, time: Duration, mut is_done: impl FnMut() -> bool) -> bool {
        let end = self.cluster.now() + time;
        self.keep();
        while self.cluster.now() < end {
            // The client takes what has arrived, and the program sees that before time passes.
            self.device.step(Duration::ZERO);
            self.keep();
            if is_done() {
                return true;
            }
            self.device.step(SECOND.min(end.saturating_sub(self.cluster.now())));
        }
        false
    }

    /// Returns the values that arrive within `time`.
    fn read_for(&mut self, consumer: &mut Consumer<'_>, time: Duration) -> Vec<String> {
        let mut values = Vec::new();
        self.within(time, || {
            take(consumer, &mut values);
            false
        });
        values
    }

    /// Returns the values until the consumer is caught up, and commits them.
    #[track_caller]
    fn catch_up(&mut self, consumer: &mut Consumer<'_>) -> Vec<String> {
        let mut values = Vec::new();
        let is_caught_up = self.within(MINUTE, || take(consumer, &mut values));
        assert!(is_caught_up, "after {values:?}: {}", self.device.kafka.status());
        assert!(self.within(MINUTE, || consumer.poll_commit()));
        values
    }

    fn causes(&self) -> Vec<Cause> {
        self.device.kafka.problems().map(|problem| problem.cause()).collect()
    }
}

/// Adds the values that have arrived. Returns `true` if the consumer is caught up.
fn take(consumer: &mut Consumer<'_>, values: &mut Vec<String>) -> bool {
    values.extend(std::iter::from_fn(|| consumer.try_item()).map(|item| item.text()));
    consumer.is_caught_up()
}

/// Boots a device, reads until it is caught up, and powers it off.
#[track_caller]
fn wake<const FOLLOWED: usize>(
    cluster: &Cluster,
    store: &mut impl Store,
    selection: Selection<'_>,
) -> Vec<String> {
    let mut rig = Rig::boot::<FOLLOWED>(cluster, OPTIONS, Some(store));
    let mut consumer = rig.subscribe(selection);
    rig.catch_up(&mut consumer)
}
