//! The traffic of followers. The files in `traffic/` show what they send, and when.

use super::*;
use crate::traffic::{UPTIME, check_file, show};
use embassy_futures::block_on;
use kafka_edge::{Config, Group, Record};
use kafka_sim::{Cluster, Settings};
use std::time::Duration;

const CONFIG: Config<'_> = Config::new("localhost:9092");
const MEMBER: Config<'_> = Config { group: Group::new("heaters"), ..CONFIG };

/// The release for each group protocol, and its part in the names of files.
const PROTOCOLS: [(Release, &str); 2] = [(Release::V4_4, ""), (Release::V3_9, "classic_")];

/// A device in a simulated cluster, whose program may follow the topic `readings`.
struct Run {
    cluster: Cluster,
    start: Duration,
    device: Device<'static>,
    store: Option<Disk>,
    follower: Option<Follower<'static>>,
}

impl Run {
    fn sender(cluster: &Cluster, config: Config<'_>) -> Self {
        let mut device = Device::new(cluster, Box::leak(Box::new(Memory::<4096>::new())), config);
        (device.uptime, device.traffic.is_wanted) = (UPTIME, true);
        Self { cluster: cluster.clone(), start: cluster.now(), device, store: None, follower: None }
    }

    fn follower(cluster: &Cluster, config: Config<'_>, store: Option<Disk>) -> Self {
        let run = Self::sender(cluster, config);
        Self { store, follower: Some(run.device.kafka.follow("readings", Start::Oldest)), ..run }
    }

    /// Loses the power, and begins again with the same store.
    fn restart(&mut self) -> Self {
        let mut store = self.store.take();
        store.iter_mut().for_each(|store| store.restart(&mut fastrand::Rng::with_seed(0)));
        let mut run = Self::follower(&self.cluster, CONFIG, store);
        run.device.uptime = self.device.uptime;
        run
    }

    fn note(&mut self, text: &str) {
        self.device.traffic.note(self.cluster.now() - self.start, text);
    }

    fn send(&mut self, partition: Option<i32>, value: &str) {
        let record = Record { partition, ..Record::new(value.as_bytes()) };
        self.device.kafka.try_send("readings", record).unwrap();
        self.note(&format!("- sends {value}"));
    }

    /// Lets the device and its program do one step.
    fn step(&mut self, pause: Duration) {
        if let Some(store) = &mut self.store {
            block_on(self.device.steps.keep(store));
        }
        let mut buffer = [0; 100];
        while let Some(next) = self.follower.as_mut().and_then(|it| it.try_next(&mut buffer)) {
            let Next::Record(record) = next else { panic!("{next:?}") };
            self.note(&format!("- reads {}", show(record.value)));
        }
        self.device.step(pause);
        assert_eq!(self.device.kafka.report().trouble, None);
    }

    /// Lets the device and its program work for some time.
    fn work(&mut self, time: Duration) {
        let end = self.cluster.now() + time;
        while self.cluster.now() < end {
            self.step((end - self.cluster.now()).min(SECOND / 10));
        }
    }

    /// Lets two devices work at the same time.
    fn work_beside(&mut self, other: &mut Self, time: Duration) {
        let end = self.cluster.now() + time;
        while self.cluster.now() < end {
            self.step(SECOND / 100);
            other.step(SECOND / 100);
        }
    }
}

fn cluster(brokers: u16, release: Release, partitions: i32) -> Cluster {
    let cluster = Cluster::new(Settings { brokers, release, ..Settings::default() });
    cluster.create_topic("readings", partitions);
    cluster
}

fn check(name: &str, runs: &[&Run]) {
    check_file(&format!("compat/traffic/{name}"), runs.iter().map(|run| &run.device));
}

#[test]
fn a_follower() {
    let mut run = Run::follower(&cluster(3, Release::V4_4, 1), CONFIG, Some(Disk::default()));
    run.device.uptime = SECOND;
    run.work(3 * SECOND);
    run.send(None, "20.5");
    run.work(5 * SECOND);
    let mut again = run.restart();
    again.work(SECOND);
    check("a_follower", &[&run, &again]);
}

/// The store gets the offsets once a minute.
#[test]
fn a_follower_that_loses_its_power() {
    let cluster = cluster(1, Release::V4_4, 2);
    let mut sender = Run::sender(&cluster, CONFIG);
    let mut run = Run::follower(&cluster, CONFIG, Some(Disk::default()));
    for value in ["20.5", "20.6"] {
        sender.send(None, value);
        sender.work_beside(&mut run, 5 * SECOND);
    }
    let mut again = run.restart();
    again.work(65 * SECOND);
    let mut last = again.restart();
    last.work(SECOND);
    check("a_follower_that_loses_its_power", &[&run, &again, &last]);
}

#[test]
fn a_member() {
    for (release, kind) in PROTOCOLS {
        let mut run = Run::follower(&cluster(3, release, 2), MEMBER, None);
        run.device.uptime = SECOND;
        run.work(3 * SECOND);
        run.send(None, "20.5");
        run.work(6 * SECOND);
        while !run.device.kafka.try_leave() {
            run.device.step(SECOND);
        }
        check(&format!("a_{kind}member"), &[&run]);
    }
}

#[test]
fn two_members() {
    for (release, kind) in PROTOCOLS {
        let cluster = cluster(1, release, 3);
        let mut sender = Run::sender(&cluster, CONFIG);
        (0..3).for_each(|partition| sender.send(Some(partition), "20.5"));
        sender.work(SECOND);
        let mut first = Run::follower(&cluster, MEMBER, None);
        first.work(2 * SECOND);
        let mut second = Run::follower(&cluster, MEMBER, None);
        first.work_beside(&mut second, 7 * SECOND);
        first.note("- leaves");
        while !first.device.kafka.try_leave() {
            first.step(SECOND);
        }
        second.work(4 * SECOND);
        check(&format!("two_{kind}members"), &[&first, &second]);
    }
}
