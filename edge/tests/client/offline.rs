//! Devices that start without a network, or after something has changed.

mod changes;

use crate::status::newest_cause;
use embassy_futures::block_on;
use kafka_edge::{
    Cause, ErrorCode, Memory, Options, Outcome, Promise, Reason, Record, SendError, Start,
    StoreFault,
};
use kafka_sim::Cluster;
use std::time::Duration;
use test_support::device::Device;
use test_support::disk::Disk;
use test_support::items::Items;

/// An address at which there is no broker.
const NOWHERE: &str = "nowhere:9092";

/// Lets a device work for some steps.
fn work(device: &mut Device<'_>, store: &mut Disk, steps: u32) {
    for _ in 0..steps {
        block_on(device.steps.keep(store));
        device.step(Duration::from_millis(100));
    }
}

/// Lets the power of a device fail.
fn fail(store: &mut Disk) {
    store.restart(&mut fastrand::Rng::with_seed(0));
}

#[test]
fn records_survive_before_the_first_contact() {
    let records = [
        Record::new(b""),
        Record::keyed(b"cellar", b""),
        Record { partition: Some(2), ..Record::new(b"") },
    ];
    for record in records {
        let (cluster, mut store) = (Cluster::default(), Disk::default());
        cluster.create_topic("readings", 6);
        for (start, address) in (0..).zip([NOWHERE, NOWHERE, "localhost:9092"]) {
            let mut memory: Memory<4096> = Memory::new();
            let mut device = Device::new(&cluster, &mut memory, Options::new(address));
            for number in start * 10..start * 10 + 10 {
                let record = Record { value: Some(&[number]), ..record };
                let ticket = device.kafka.try_send("readings", record).unwrap();
                assert!(!device.kafka.is_stored(ticket));
                work(&mut device, &mut store, 2);
                assert!(device.kafka.is_stored(ticket), "{:?}", device.kafka.status());
            }
            work(&mut device, &mut store, 20);
            fail(&mut store);
        }
        let values: Vec<_> = (0..6).flat_map(|index| cluster.values("readings", index)).collect();
        assert_eq!(values.concat(), (0..30).collect::<Vec<_>>(), "{record:?}");
    }
}

#[test]
fn records_for_several_partitions_survive_before_the_first_contact() {
    let (cluster, mut store) = (Cluster::default(), Disk::default());
    cluster.create_topic("readings", 3);
    for address in [NOWHERE, "localhost:9092"] {
        let mut memory: Memory<4096> = Memory::new();
        let mut device = Device::new(&cluster, &mut memory, Options::new(address));
        for partition in 0..3 {
            let record = Record { partition: Some(partition), ..Record::new(b"20.5") };
            let ticket = device.kafka.try_send("readings", record).unwrap();
            work(&mut device, &mut store, 20);
            assert!(device.kafka.is_stored(ticket), "{:?}", device.kafka.status());
        }
        fail(&mut store);
    }
    assert_eq!([0, 1, 2].map(|index| cluster.values("readings", index).len()), [2; 3]);
}

/// Records with different keys can belong to different partitions. They get them after they are stored.
#[test]
fn records_with_different_keys_are_stored_before_the_first_contact() {
    let (cluster, mut store) = (Cluster::default(), Disk::default());
    let mut memory: Memory<4096> = Memory::new();
    let mut device = Device::new(&cluster, &mut memory, Options::new(NOWHERE));
    let promises = [b"cellar", b"garden"].map(|key| {
        let ticket = device.kafka.try_send("readings", Record::keyed(key, b"20.5")).unwrap();
        work(&mut device, &mut store, 2);
        (device.kafka.is_stored(ticket), device.kafka.status().promise)
    });
    assert_eq!(promises, [(true, Promise::Once); 2]);
}

#[test]
fn a_device_that_reads_a_topic_goes_on_after_a_restart() {
    let (cluster, mut store) = (Cluster::default(), Disk::default());
    cluster.create_topic("readings", 1);
    cluster.create_topic("commands", 1);
    for (start, address) in (0..).zip(["localhost:9092", NOWHERE, NOWHERE, "localhost:9092"]) {
        let mut memory: Memory<4096> = Memory::new();
        let mut device = Device::new(&cluster, &mut memory, Options::new(address));
        // Records come back from the store before the program subscribes.
        work(&mut device, &mut store, 1);
        let mut commands = device.kafka.subscribe("commands", Start::Newest).unwrap();
        for number in 0..20 {
            device.kafka.try_send("readings", Record::new(&[start * 20 + number; 30])).unwrap();
            work(&mut device, &mut store, 1);
            assert!(commands.try_item().is_none());
        }
        if address != NOWHERE {
            let start = cluster.now();
            while device.kafka.status().waiting() > 0 {
                work(&mut device, &mut store, 1);
                assert!(commands.try_item().is_none());
            }
            // Brokers do not wait for commands while there are readings to send.
            let time = cluster.now() - start;
            assert!(time < Duration::from_secs(1), "{time:?}");
        }
        fail(&mut store);
    }
    let values = cluster.values("readings", 0);
    assert_eq!(values, (0..80).map(|number| [number; 30]).collect::<Vec<_>>());
}

#[test]
fn a_partition_that_does_not_exist_is_reported() {
    let (cluster, mut store) = (Cluster::default(), Disk::default());
    cluster.create_topic("readings", 2);
    let mut memory: Memory<4096> = Memory::new();
    let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9092"));
    let record = Record { partition: Some(2), ..Record::new(b"20.5") };
    device.kafka.try_send("readings", record).unwrap();
    work(&mut device, &mut store, 600);
    let missing = Some(Cause::Refused(ErrorCode::UnknownTopicOrPartition));
    assert_eq!(newest_cause(device.kafka), missing);
    // The client asks more and more rarely.
    assert!(device.sent < 1_000, "{} bytes in a minute", device.sent);
}

#[test]
fn a_store_that_comes_after_the_start_is_reported_and_left_untouched() {
    let (cluster, mut store, mut memory) =
        (Cluster::default(), Disk::default(), Memory::<4096>::new());
    let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9092"));
    device.kafka.try_send("readings", Record::new(b"20.5")).unwrap();
    device.step(Duration::ZERO);
    work(&mut device, &mut store, 100);
    let status = device.kafka.status();
    assert_eq!((status.delivered, status.promise), (1, Promise::OnceWhileRunning));
    assert_eq!(status.problem.unwrap().cause(), Cause::Store(StoreFault::TooLate));
    assert!(store.values.is_empty() && store.entries.is_empty());
}

#[test]
fn a_name_that_is_too_long_for_the_store_stops_no_other_topic() {
    let (cluster, mut store, mut memory) =
        (Cluster::default(), Disk::default(), Memory::<16_384>::new());
    let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9092"));
    store.longest = 256;
    let (kafka, long, record) = (device.kafka, "x".repeat(249), Record::new(b"20.5"));
    let tickets = [&long, "readings"].map(|topic| kafka.try_send(topic, record).unwrap());
    work(&mut device, &mut store, 100);
    assert_eq!(
        tickets.map(|ticket| kafka.try_outcome(ticket).unwrap()),
        [Outcome::Refused(Reason::TooLarge), Outcome::Delivered]
    );
    assert_eq!(kafka.try_send(&long, record), Err(SendError::Topics));
    assert_eq!(kafka.status().problem.unwrap().cause(), Cause::Store(StoreFault::BufferTooSmall));
}
