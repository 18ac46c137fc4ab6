//! The events, the commits and the membership of consumers.

mod commits;
mod connections;
mod membership;
mod paused;
mod problems;
mod read_ahead;
mod rebalances;

use embassy_futures::block_on;
use kafka_edge::{Cause, Consumer, Event, Kafka, Memory, Options, Start};
use kafka_sim::{Cluster, Release, Settings};
use std::cell::RefCell;
use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;
use test_support::device::Device;
use test_support::disk::Disk;
use test_support::woken::Woken;

pub(crate) const SECOND: Duration = Duration::from_secs(1);
pub(crate) const ALONE: Options<'_> = Options::new("localhost:9092");
const MEMBER: Options<'_> = ALONE.group_id("workers");

/// A broker with the topic `jobs`, and the devices that are switched on.
pub(crate) struct Site {
    pub(crate) cluster: Cluster,
    devices: RefCell<Vec<(Device<'static>, Option<Disk>)>>,
}

/// Returns a site for the protocol of KIP-848, and one for the classic protocol.
fn sites(partitions: i32) -> [Site; 2] {
    [Release::V4_4, Release::V3_9].map(|release| Site::new(release, partitions))
}

impl Site {
    pub(crate) fn new(release: Release, partitions: i32) -> Self {
        let cluster = Cluster::new(Settings { brokers: 1, release, ..Settings::default() });
        cluster.create_topic("jobs", partitions);
        Self { cluster, devices: RefCell::default() }
    }

    pub(crate) fn start(&self, options: Options<'_>) -> Kafka<'static> {
        self.start_with(options, None)
    }

    fn start_with(&self, options: Options<'_>, mut disk: Option<Disk>) -> Kafka<'static> {
        let mut device =
            Device::new(&self.cluster, Box::leak(Box::new(Memory::<4096>::new())), options);
        disk.iter_mut().for_each(|disk| block_on(device.steps.keep(disk)));
        let kafka = device.kafka;
        self.devices.borrow_mut().push((device, disk));
        kafka
    }

    fn join(&self, options: Options<'_>) -> Consumer<'static> {
        self.start(options).subscribe("jobs", Start::Oldest).unwrap()
    }

    /// Cuts the power of the newest device, and starts another one with its store.
    fn restart(&self, options: Options<'_>) -> Kafka<'static> {
        let (_, mut disk) = self.devices.borrow_mut().pop().unwrap();
        disk.iter_mut().for_each(|disk| disk.restart(&mut fastrand::Rng::with_seed(0)));
        self.start_with(options, disk)
    }

    /// Appends `count` records to each partition.
    fn append(&self, count: usize) {
        for partition in 0..self.cluster.partitions("jobs") {
            (0..count).for_each(|_| self.cluster.append("jobs", partition, None, b"job"));
        }
    }

    /// Returns the group's offset in each partition.
    fn committed(&self) -> Vec<i64> {
        let offset = |partition| self.cluster.committed_offset("workers", "jobs", partition);
        (0..self.cluster.partitions("jobs"))
            .map(|partition| offset(partition).unwrap_or(-1))
            .collect()
    }

    /// Lets the devices work until `poll` returns a value, but not for longer than `seconds`.
    fn within<T>(&self, seconds: u32, mut poll: impl FnMut() -> Option<T>) -> Option<T> {
        let end = self.cluster.now() + seconds * SECOND;
        while self.cluster.now() < end {
            if let Some(value) = poll() {
                return Some(value);
            }
            for (device, disk) in self.devices.borrow_mut().iter_mut() {
                disk.iter_mut().for_each(|disk| block_on(device.steps.keep(disk)));
                device.step(SECOND / 10);
            }
        }
        None
    }

    /// Lets the devices work until a future is ready. It is polled only when it has been woken.
    pub(crate) fn run_within<T>(&self, seconds: u32, future: impl Future<Output = T>) -> Option<T> {
        let woken = Arc::new(Woken::default());
        let (mut future, waker) = (pin!(future), Waker::from(woken.clone()));
        waker.wake_by_ref();
        self.within(seconds, || {
            match woken.take().then(|| future.as_mut().poll(&mut Context::from_waker(&waker)))? {
                Poll::Ready(value) => Some(value),
                Poll::Pending => None,
            }
        })
    }

    fn work(&self, seconds: u32) {
        self.within(seconds, || None::<()>);
    }

    #[track_caller]
    fn wait<T>(&self, poll: impl FnMut() -> Option<T>) -> T {
        self.within(100, poll).expect("it takes too long")
    }

    /// Returns the next `count` events, separated by commas.
    #[track_caller]
    fn poll(&self, consumer: &mut Consumer<'_>, count: usize) -> String {
        let mut events = Vec::new();
        while events.len() < count {
            events.push(self.wait(|| try_poll(consumer)));
        }
        events.join(", ")
    }

    #[track_caller]
    fn commit(&self, consumer: &mut Consumer<'_>) -> Result<(), Cause> {
        self.wait(|| consumer.try_commit())
    }
}

/// Describes the next event. A record is its partition and its offset.
fn try_poll(consumer: &mut Consumer<'_>) -> Option<String> {
    Some(match consumer.try_poll(&mut [0; 100])? {
        Event::Record(record) => format!("{}:{}", record.partition, record.offset),
        Event::Assigned { partition } => format!("assigned {partition}"),
        Event::Revoked { partition } => format!("revoked {partition}"),
        Event::Long { head, .. } => format!("long {}", head.offset),
        other => format!("{other:?}"),
    })
}

fn causes(kafka: Kafka<'_>) -> Vec<Cause> {
    kafka.problems().map(|problem| problem.cause()).collect()
}
