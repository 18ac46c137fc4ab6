//! Devices that find something changed: a topic, their permissions or their own firmware.

use super::{NOWHERE, fail, work};
use crate::status::newest_cause;
use embassy_futures::block_on;
use kafka_codec::ApiKey;
use kafka_edge::{
    Cause, Consumer, ErrorCode, Limit, Login, Memory, Options, Promise, Record, SendError, Start,
};
use kafka_sim::{Cluster, Effect, Fault, Settings};
use std::time::Duration;
use test_support::device::{Device, UPTIME};
use test_support::disk::Disk;
use test_support::items::{Item, Items};

const OPTIONS: Options<'_> = Options::new("localhost:9092");

/// Sends a record to each of the first partitions of a topic.
fn send(cluster: &Cluster, partitions: i32, value: &[u8]) {
    let mut memory: Memory<4096> = Memory::new();
    let mut device = Device::new(cluster, &mut memory, OPTIONS);
    for partition in 0..partitions {
        let record = Record { partition: Some(partition), ..Record::new(value) };
        device.kafka.try_send("commands", record).unwrap();
    }
    while device.kafka.status().waiting() > 0 {
        device.step(Duration::from_secs(1));
    }
}

/// Returns the values that a device reads in the next 20 seconds.
fn read(
    cluster: &Cluster,
    device: &mut Device<'_>,
    store: &mut Disk,
    commands: &mut Consumer<'_>,
) -> Vec<Vec<u8>> {
    let (mut values, end) = (Vec::new(), cluster.now() + Duration::from_secs(20));
    while cluster.now() < end {
        if let Some(Item::Record(record)) = commands.try_item() {
            values.push(record.value);
        }
        work(device, store, 1);
    }
    values
}

#[test]
fn records_with_a_key_keep_their_order_if_their_leader_is_found_late() {
    let cluster = Cluster::new(Settings { replicas: 1, ..Settings::default() });
    cluster.create_topic("readings", 1);
    // Only broker 1 has the partition. The others notice after 9 seconds that it is gone.
    cluster.strike(1, Effect::Crash, Duration::from_secs(60));
    cluster.advance(Duration::from_secs(10));
    let (mut memory, mut store) = (Memory::<4096>::new(), Disk::default());
    let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9093"));
    for number in 0..20 {
        device.kafka.try_send("readings", Record::keyed(b"cellar", &[number])).unwrap();
        work(&mut device, &mut store, 10);
    }
    work(&mut device, &mut store, 1_000);
    assert_eq!(cluster.values("readings", 0).concat(), (0..20).collect::<Vec<_>>());
}

#[test]
fn a_device_that_may_not_read_goes_on_after_a_loss_of_power() {
    let cluster = Cluster::default();
    cluster.create_topic("readings", 1);
    let refuse = Effect::Refuse(ErrorCode::TopicAuthorizationFailed);
    let refuse = Fault::at(ApiKey::DESCRIBE_PRODUCERS, refuse);
    cluster.plan([Fault { count: u32::MAX, ..refuse }]);
    let mut store = Disk::default();
    for start in 1..=3 {
        let mut memory: Memory<4096> = Memory::new();
        // Brokers recognize only the last batches of a device. Here, each record is one.
        let mut device = Device::new(&cluster, &mut memory, OPTIONS.batch_size(1));
        device.steps.set_time(UPTIME, cluster.timestamp());
        for number in 0..20 {
            device.kafka.try_send("readings", Record::new(&[number])).unwrap();
            work(&mut device, &mut store, 10);
        }
        work(&mut device, &mut store, 1_000);
        let status = device.kafka.status();
        assert_eq!((status.delivered, status.promise), (start * 20, Promise::Once));
        fail(&mut store);
    }
}

#[test]
fn no_command_is_missed_in_partitions_that_were_added_while_the_device_was_off() {
    let (cluster, mut store) = (Cluster::default(), Disk::default());
    cluster.create_topic("commands", 1);
    for count in 0..2 {
        let mut memory: Memory<4096> = Memory::new();
        let mut device = Device::new(&cluster, &mut memory, OPTIONS);
        let mut commands = device.kafka.subscribe("commands", Start::Newest).unwrap();
        assert_eq!(
            read(&cluster, &mut device, &mut store, &mut commands),
            vec![b"open"; count * 2]
        );
        fail(&mut store);
        if count == 0 {
            cluster.add_partitions("commands", 1);
            send(&cluster, 2, b"open");
        }
    }
}

#[test]
fn a_device_reads_a_topic_that_was_made_anew_with_fewer_partitions() {
    let mut store = Disk::default();
    for count in [6, 3] {
        let cluster = Cluster::default();
        cluster.create_topic("commands", count);
        let mut memory: Memory<4096> = Memory::new();
        let mut device = Device::new(&cluster, &mut memory, OPTIONS);
        let mut commands = device.kafka.subscribe("commands", Start::Newest).unwrap();
        read(&cluster, &mut device, &mut store, &mut commands);
        send(&cluster, 3, b"open");
        assert_eq!(read(&cluster, &mut device, &mut store, &mut commands), [b"open"; 3]);
        fail(&mut store);
    }
}

/// The partition that the device has used can be gone.
#[test]
fn a_device_sends_to_a_topic_that_was_made_anew_with_fewer_partitions() {
    for seed in 1..10 {
        let (cluster, mut store) = (Cluster::default(), Disk::default());
        for (start, count) in (0..).zip([6, 2, 1]) {
            if start > 0 {
                cluster.delete_topic("readings");
            }
            cluster.create_topic("readings", count);
            let mut memory: Memory<4096> = Memory::new();
            let mut device = Device::new(&cluster, &mut memory, OPTIONS.seed(seed));
            let numbers: Vec<_> = (start * 10..start * 10 + 10).collect();
            for number in &numbers {
                device.kafka.try_send("readings", Record::new(&[*number])).unwrap();
                work(&mut device, &mut store, 10);
            }
            work(&mut device, &mut store, 100);
            let values: Vec<_> =
                (0..count).flat_map(|index| cluster.values("readings", index)).collect();
            // Older ones can come before, if they are still in the store.
            assert!(values.concat().ends_with(&numbers), "{count} partitions: {values:?}");
            assert_eq!(cluster.complaints(), []);
            fail(&mut store);
        }
    }
}

#[test]
fn devices_with_neighbouring_numbers_choose_different_partitions() {
    let cluster = Cluster::new(Settings { brokers: 1, ..Settings::default() });
    cluster.create_topic("readings", 4);
    for seed in 1..=40 {
        let mut memory: Memory<4096> = Memory::new();
        let mut device = Device::new(&cluster, &mut memory, OPTIONS.seed(seed));
        device.kafka.try_send("readings", Record::new(b"20.5")).unwrap();
        work(&mut device, &mut Disk::default(), 100);
    }
    let counts = [0, 1, 2, 3].map(|index| cluster.values("readings", index).len());
    assert!(counts.iter().all(|count| (5..16).contains(count)), "{counts:?}");
}

#[test]
fn old_commands_stay_unread_if_the_network_is_faster_than_the_store() {
    let (cluster, mut store) = (Cluster::default(), Disk::default());
    cluster.create_topic("commands", 1);
    send(&cluster, 1, b"old");
    let mut memory: Memory<4096> = Memory::new();
    let mut device = Device::new(&cluster, &mut memory, OPTIONS);
    let mut commands = device.kafka.subscribe("commands", Start::Newest).unwrap();
    store.power.set(0);
    work(&mut device, &mut store, 50);
    store.power.set(u32::MAX);
    read(&cluster, &mut device, &mut store, &mut commands);
    send(&cluster, 1, b"new");
    assert_eq!(read(&cluster, &mut device, &mut store, &mut commands), [b"new"]);
}

/// The records of a partition must not get into another one, which has its place now.
#[test]
fn a_program_with_too_few_places_leaves_the_store_as_it_is() {
    let (cluster, mut store) = (Cluster::default(), Disk::default());
    let topics = ["readings", "alarms"];
    {
        let mut memory: Memory<4096, 2> = Memory::new();
        let mut device = Device::new(&cluster, &mut memory, Options::new(NOWHERE));
        for topic in topics {
            device.kafka.try_send(topic, Record::new(topic.as_bytes())).unwrap();
        }
        work(&mut device, &mut store, 10);
        fail(&mut store);
    }
    {
        let mut memory: Memory<4096, 1> = Memory::new();
        let mut device = Device::new(&cluster, &mut memory, OPTIONS);
        device.kafka.try_send("events", Record::new(b"start")).unwrap();
        work(&mut device, &mut store, 100);
        assert_eq!(newest_cause(device.kafka), Some(Cause::Limit(Limit::Topics)));
        fail(&mut store);
    }
    let mut memory: Memory<4096, 3> = Memory::new();
    let mut device = Device::new(&cluster, &mut memory, OPTIONS);
    work(&mut device, &mut store, 100);
    assert_eq!(
        topics.map(|topic| cluster.values(topic, 0)),
        topics.map(|topic| [topic.as_bytes()])
    );
}

#[test]
fn partitions_take_turns_if_there_are_too_few_places() {
    let (cluster, mut store) = (Cluster::default(), Disk::default());
    let mut memory: Memory<4096, 2> = Memory::new();
    let mut device = Device::new(&cluster, &mut memory, OPTIONS);
    let topics = ["readings", "alarms"];
    for topic in topics {
        cluster.create_topic(topic, 12);
        for key in 0..10 {
            device.kafka.try_send(topic, Record::keyed(&[key], &[key])).unwrap();
        }
    }
    work(&mut device, &mut store, 600);
    assert_eq!(device.kafka.status().delivered, 20);
    for topic in topics {
        let mut values = (0..12).flat_map(|index| cluster.values(topic, index)).collect::<Vec<_>>();
        values.sort();
        assert_eq!(values.concat(), (0..10).collect::<Vec<_>>());
    }
}

#[test]
fn a_device_that_sends_rarely_opens_one_connection_for_each_batch() {
    let cluster = Cluster::default();
    let (mut memory, mut store) = (Memory::<16_384>::new(), Disk::default());
    let options = OPTIONS.linger(Duration::from_secs(1_000));
    let mut device = Device::new(&cluster, &mut memory, options);
    for _ in 0..100 {
        device.kafka.try_send("readings", Record::new(b"20.5")).unwrap();
        work(&mut device, &mut store, 1_000);
    }
    assert!(device.kafka.status().delivered > 80);
    assert!(device.opened <= 11, "{} connections in 10,000 seconds", device.opened);
}

#[test]
fn a_device_rests_while_its_store_fails() {
    for calls in 0..20 {
        let (cluster, mut store) = (Cluster::default(), Disk::default());
        let mut memory: Memory<4096> = Memory::new();
        let mut device = Device::new(&cluster, &mut memory, OPTIONS);
        let mut commands = device.kafka.subscribe("commands", Start::Newest).unwrap();
        read(&cluster, &mut device, &mut store, &mut commands);
        device.kafka.try_send("readings", Record::new(b"20.5")).unwrap();
        store.power.set(calls);
        let (sent, end) = (device.sent, cluster.now() + Duration::from_secs(60));
        let mut steps = 0;
        while cluster.now() < end {
            block_on(device.steps.keep(&mut store));
            device.step(Duration::from_secs(60));
            steps += 1;
        }
        let sent = device.sent - sent;
        assert!(steps < 1_000 && sent < 20_000, "{steps} steps, {sent} bytes after {calls} calls");
    }
}

#[test]
fn topics_without_a_place_leave_room_for_another_login() {
    let users = vec![("sensor".to_owned(), "new-secret".to_owned())];
    let (cluster, mut store) =
        (Cluster::new(Settings { users, ..Settings::default() }), Disk::default());
    let mut memory: Memory<2048, 1> = Memory::new();
    let options = OPTIONS.sasl(Login::plain("sensor", "secret"));
    let mut device = Device::new(&cluster, &mut memory, options);
    device.kafka.try_send("readings", Record::new(b"20.5")).unwrap();
    for _ in 0..20 {
        let error = device.kafka.try_send("alarms", Record::new(b"20.5")).unwrap_err();
        assert_eq!(error, SendError::Topics);
    }
    device.kafka.set_login(Login::plain("sensor", "new-secret"));
    work(&mut device, &mut store, 100);
    assert_eq!(cluster.values("readings", 0), [b"20.5"], "{:?}", device.kafka.status());
}

/// The records that cannot be sent stay in the store, and leave room for others.
#[test]
fn a_topic_that_takes_no_records_does_not_stop_others() {
    let (missing_partition, no_replicas) = (("alarms", Some(9)), ("events", None));
    for (topic, partition) in [missing_partition, no_replicas] {
        let (cluster, mut store) = (Cluster::default(), Disk::default());
        cluster.create_topic("events", 1);
        cluster.configure_topic("events", "min.insync.replicas", "9");
        let mut memory: Memory<2048> = Memory::new();
        let mut device = Device::new(&cluster, &mut memory, OPTIONS);
        work(&mut device, &mut store, 1);
        for number in 0..40 {
            let value = [number; 50];
            let stuck = Record { partition, ..Record::new(&value) };
            device.kafka.try_send(topic, stuck).unwrap();
            device.kafka.try_send("readings", Record::new(&[number])).unwrap();
            work(&mut device, &mut store, 5);
        }
        work(&mut device, &mut store, 100);
        let values = cluster.values("readings", 0);
        assert_eq!(values.concat(), (0..40).collect::<Vec<_>>(), "{topic}");
        if topic == "events" {
            cluster.configure_topic("events", "min.insync.replicas", "1");
            work(&mut device, &mut store, 1_000);
            assert_eq!(cluster.values("events", 0).len(), 40, "{:?}", device.kafka.status());
        }
    }
}

/// Flash can lose an entry. It was lost before the broker got it, or after.
#[test]
fn records_after_a_damaged_one_are_sent() {
    for address in [NOWHERE, "localhost:9092"] {
        for lost in 0..9 {
            let (cluster, mut store) = (Cluster::default(), Disk::default());
            {
                let mut memory: Memory<4096> = Memory::new();
                let options = Options::new(address);
                let mut device = Device::new(&cluster, &mut memory, options);
                for number in 0..10 {
                    device.kafka.try_send("readings", Record::new(&[number])).unwrap();
                }
                work(&mut device, &mut store, 20);
                fail(&mut store);
            }
            store.entries[lost].clear();
            let mut memory: Memory<4096> = Memory::new();
            let mut device = Device::new(&cluster, &mut memory, OPTIONS);
            work(&mut device, &mut store, 1);
            device.kafka.try_send("readings", Record::new(b"\x0a")).unwrap();
            work(&mut device, &mut store, 600);
            let mut expected: Vec<_> = (0..11).collect();
            if address == NOWHERE {
                expected.remove(lost);
            }
            let status = device.kafka.status();
            assert_eq!(cluster.values("readings", 0).concat(), expected, "{status:?}");
            assert_eq!(status.waiting(), 0, "{status:?}");
        }
    }
}
