//! The client and a simulated cluster, with a fault at every operation of the disk.

use super::migration::{RESERVE, frame, mark_synced};
use super::model::{Disk, FAULTS, at_every_operation};
use super::*;
use crate::{Kafka, Line, Memory, Options, Promise, Record, Status, Steps};
use kafka_sim::{Cluster, Settings, Stream};
use std::io::{ErrorKind, Read, Write};
use std::time::Duration;

const BROKER: &str = "localhost:9092";
const TOPIC: &str = "readings";
const PARTITIONS: i32 = 2;

#[test]
fn stored_records_arrive_once_after_a_fault_at_any_operation() {
    for seed in seeds() {
        at_every_operation(seed, &FAULTS, |disk| {
            // The disk fills while the host is offline.
            disk.state().free = 60 << 10;
            let mut host = Host::new(disk, 300 + seed as usize % 200);
            host.run(2, true);
            host.run(14, false);
            let status = host.run(16, true);
            assert_eq!((status.delivered, status.refused, status.promise), (16, 0, Promise::Once));
            assert_eq!(host.delivered(), Vec::from_iter(0..16));
        });
    }
}

#[test]
fn format_1_drains_on_a_full_disk_with_a_fault_at_any_operation() {
    let file = old_backlog(14);
    for seed in seeds() {
        at_every_operation(seed, &FAULTS, |disk| {
            disk.install(&file, RESERVE);
            disk.state().free = 0;
            disk.state().is_contested = true;
            let mut host = Host { stored: 14, ..Host::new(disk, 100) };
            let status = host.run(16, true);
            assert_eq!((status.delivered, status.refused, status.promise), (16, 0, Promise::Once));
            assert_eq!(host.delivered(), Vec::from_iter(0..16));
        });
    }
}

/// Returns a file of format 1 with `count` unsent records of 512 bytes for partition 0.
fn old_backlog(count: u64) -> Vec<u8> {
    let slot = [&[0; 24][..], &(-1_i64).to_le_bytes(), &[0; 8], TOPIC.as_bytes()].concat();
    let mut file = [&b"kafkaed1"[..], &frame(1, 1, &slot)].concat();
    for number in 0..count {
        let record = [&[1, 0x80, 8][..], &entry(number, 512), &[0]].concat();
        file.extend(frame(0, 0, &[&[1][..], &number.to_le_bytes(), &record].concat()));
    }
    mark_synced(&mut file);
    file
}

#[test]
fn a_record_for_a_missing_topic_does_not_pin_a_full_disk() {
    let disk = Disk::new(0);
    disk.state().free = 100 << 10;
    let cluster = Host::new(&disk, 0).cluster;
    let (mut store, mut memory) = (disk.open().unwrap(), Memory::<16_384>::new());
    let (kafka, runner) = crate::with_options(&mut memory, Options::new(BROKER));
    let (mut steps, mut link) = (runner.into_steps(), Link::default());
    steps.set_time(cluster.now(), cluster.timestamp());
    now(steps.keep(&mut store));
    kafka.try_send("missing", Record::new(b"stuck")).unwrap();
    for delivered in [400, 401] {
        while kafka.status().delivered < delivered {
            assert!(cluster.now() < Duration::from_secs(3600), "{:?}", kafka.status());
            while kafka.status().taken <= 400
                && kafka.try_send(TOPIC, Record::new(&[1; 500])).is_ok()
            {}
            now(steps.keep(&mut store));
            link.step(&cluster, &mut steps, true);
        }
        if delivered == 400 {
            cluster.create_topic("missing", 1);
        }
    }
    assert_eq!(cluster.values("missing", 0), [b"stuck"]);
    assert_eq!(cluster.values(TOPIC, 0).len() + cluster.values(TOPIC, 1).len(), 400);
}

#[test]
fn a_full_disk_drops_the_oldest_readings_and_keeps_an_alarm() {
    let disk = Disk::new(0);
    disk.state().free = 100 << 10;
    check_drop_oldest(&disk, disk.open().unwrap());
}

#[test]
fn a_store_at_its_limit_drops_the_oldest_readings_and_keeps_an_alarm() {
    let disk = Disk::new(0);
    check_drop_oldest(&disk, disk.open().unwrap().max_size(128 << 10).unwrap());
    assert!(disk.state().longest_file <= 128 << 10);
}

#[test]
fn senders_wait_at_the_limit_and_a_record_that_can_never_fit_is_refused() {
    let disk = Disk::new(0);
    let cluster = Host::new(&disk, 0).cluster;
    let mut store = disk.open().unwrap().max_size(128 << 10).unwrap();
    let mut memory = Memory::<200_000>::new();
    let (kafka, runner) = crate::with_options(&mut memory, Options::new(BROKER));
    let mut steps = runner.into_steps();
    kafka.try_send(TOPIC, Record::new(&[1; 33_000])).unwrap();
    let send = |number| {
        kafka.try_send(TOPIC, Record { partition: Some(0), ..Record::new(&entry(number, 500)) })
    };
    let taken = (0..).take_while(|number| {
        now(steps.keep(&mut store));
        send(*number).is_ok()
    });
    let (taken, status) = (taken.count() as u64, kafka.status());
    assert!(status.refused == 1 && (70..150).contains(&status.stored), "{status:?}");
    drain(kafka, &cluster, &mut steps, &mut store);
    assert!(cluster.values(TOPIC, 0).iter().map(|value| number_of(value)).eq(0..taken));
    assert!(disk.state().longest_file <= 128 << 10);
}

fn check_drop_oldest(disk: &Disk, mut store: FileStore) {
    let cluster = Host::new(disk, 0).cluster;
    cluster.create_topic("alarms", 1);
    let mut memory = Memory::<16_384>::new();
    let (kafka, runner) = crate::with_options(&mut memory, Options::new(BROKER).drop_oldest(true));
    let mut steps = runner.into_steps();
    kafka.try_send("alarms", Record::new(b"fire")).unwrap();
    for number in 0..600 {
        let value = entry(number, 500);
        let ticket = kafka.try_send(TOPIC, Record { partition: Some(0), ..Record::new(&value) });
        now(steps.keep(&mut store));
        assert!(kafka.is_stored(ticket.unwrap()), "{:?}", kafka.status());
    }
    drain(kafka, &cluster, &mut steps, &mut store);
    let dropped = kafka.status().dropped;
    assert!((400..550).contains(&dropped), "{dropped}");
    assert_eq!(
        cluster.values(TOPIC, 0),
        Vec::from_iter((dropped..600).map(|number| entry(number, 500)))
    );
    assert_eq!(cluster.values("alarms", 0), [b"fire"]);
}

#[test]
fn a_full_disk_drains_to_more_partitions_than_its_journal_holds() {
    const COUNT: usize = 400;
    let disk = Disk::new(0);
    let cluster = Host::new(&disk, 0).cluster;
    cluster.create_topic("wide", COUNT as i32);
    let (mut store, mut memory) = (disk.open().unwrap(), Memory::<65_536, COUNT, 0>::new());
    let (kafka, runner) = crate::with_options(&mut memory, Options::new(BROKER));
    let mut steps = runner.into_steps();
    for partition in (0..COUNT as i32).map(Some) {
        kafka.try_send("wide", Record { partition, ..Record::new(b"reading") }).unwrap();
    }
    now(steps.keep(&mut store));
    disk.state().free = 0;
    drain(kafka, &cluster, &mut steps, &mut store);
    (0..COUNT as i32).for_each(|index| assert_eq!(cluster.values("wide", index), [b"reading"]));
}

#[test]
fn records_in_a_bad_sector_are_counted_as_refused() {
    let mut total = 0;
    for at in (0..56 << 10).step_by(4096).chain((56 << 10..62 << 10).step_by(512)) {
        let disk = Disk::new(0);
        let mut host = Host::new(&disk, 200);
        host.run(5, true);
        host.run(20, false);
        drop(disk.open());
        let mut file = disk.file();
        file[at..at + 512].fill(0);
        disk.install(&file, &[]);
        let (status, delivered) = (host.run(25, true), host.delivered());
        assert!(delivered.is_sorted_by(|a, b| a < b), "{at}: {delivered:?}");
        let count = delivered.len() as u64;
        assert_eq!((status.delivered, status.refused), (count, 25 - count), "{at}");
        assert!(status.refused <= 4, "{at}: {status:?}");
        total += status.refused;
    }
    assert!(total >= 15);
}

/// Connects, and runs the client until no record waits.
fn drain(kafka: Kafka<'_>, cluster: &Cluster, steps: &mut Steps<'_>, store: &mut FileStore) {
    let mut link = Link::default();
    while kafka.status().waiting() > 0 {
        assert!(cluster.now() < Duration::from_secs(600), "{:?}", kafka.status());
        link.step(cluster, steps, true);
        now(steps.keep(store));
    }
}

/// A program that numbers its records, and continues after those that its store has.
struct Host {
    disk: Disk,
    cluster: Cluster,
    record_len: usize,
    /// The most records that were ever reported as stored.
    stored: u64,
}

impl Host {
    fn new(disk: &Disk, record_len: usize) -> Self {
        let cluster =
            Cluster::new(Settings { brokers: 1, creates_topics: false, ..Settings::default() });
        cluster.create_topic(TOPIC, PARTITIONS);
        Self { disk: disk.clone(), cluster, record_len, stored: 0 }
    }

    /// Sends the records before `end` with as many restarts as it takes, and then loses power.
    fn run(&mut self, end: u64, is_online: bool) -> Status {
        loop {
            let mut store = self.disk.open_through_faults();
            let status = self.run_process(&mut store, end, is_online);
            self.disk.kill(store);
            if let Some(status) = status {
                self.disk.state().lose_power();
                return status;
            }
        }
    }

    /// Returns `None` if the process dies.
    fn run_process(&mut self, store: &mut FileStore, end: u64, is_online: bool) -> Option<Status> {
        let mut memory = Memory::<16_384>::new();
        let (kafka, runner) = crate::with_options(&mut memory, Options::new(BROKER));
        let (mut steps, mut link) = (runner.into_steps(), Link::default());
        steps.set_time(self.cluster.now(), self.cluster.timestamp());
        for round in 0..10_000 {
            let operations = self.disk.state().operations;
            now(steps.keep(store));
            let status = kafka.status();
            self.stored = self.stored.max(status.stored);
            if self.disk.is_down() {
                return None;
            } else if round > 0 && status.taken == end && (!is_online || status.waiting() == 0) {
                return Some(status);
            }
            // Until the store has loaded, the count of records is unknown.
            if !self.disk.has_failed_since(operations) {
                assert!(
                    status.taken >= self.stored,
                    "{status:?} after {} were stored",
                    self.stored
                );
                for number in (status.taken..end).take(4) {
                    let (value, partition) =
                        (entry(number, self.record_len), Some(number as i32 % PARTITIONS));
                    if kafka.try_send(TOPIC, Record { partition, ..Record::new(&value) }).is_err() {
                        break;
                    }
                }
            }
            link.step(&self.cluster, &mut steps, is_online);
        }
        panic!("the client is stuck: {:?}", kafka.status());
    }

    /// Returns the numbers of the records in the cluster, and checks their order in each partition.
    fn delivered(&self) -> Vec<u64> {
        let mut all = Vec::new();
        for partition in 0..PARTITIONS {
            let numbers: Vec<_> = self
                .cluster
                .values(TOPIC, partition)
                .iter()
                .map(|value| number_of(value))
                .collect();
            assert!(numbers.is_sorted(), "{numbers:?}");
            all.extend(numbers);
        }
        all.sort();
        all
    }
}

#[derive(Default)]
struct Link {
    stream: Option<Stream>,
    unread: Vec<u8>,
}

impl Link {
    fn step(&mut self, cluster: &Cluster, steps: &mut Steps<'_>, is_online: bool) {
        let (time, mut buffer) = (cluster.now(), [0; 8192]);
        let step = steps.poll(time, &self.unread, &mut buffer);
        self.unread.drain(..step.read);
        if !matches!(step.line, Line::Keep) {
            *self = Self::default();
        }
        if let Line::Open { .. } = step.line {
            self.stream = is_online.then(|| cluster.connect(BROKER).unwrap());
            return steps.connected(time, is_online);
        }
        let wait = step
            .wake
            .saturating_sub(time)
            .clamp(Duration::from_millis(1), Duration::from_millis(100));
        let Some(stream) = &mut self.stream else { return cluster.advance(wait) };
        stream.set_read_timeout(wait);
        stream.write_all(&buffer[..step.write]).unwrap();
        match stream.read(&mut buffer) {
            Ok(len) => self.unread.extend_from_slice(&buffer[..len]),
            Err(error) => assert_eq!(error.kind(), ErrorKind::TimedOut),
        }
    }
}
