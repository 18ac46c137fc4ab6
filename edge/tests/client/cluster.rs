//! Devices against a simulated cluster: brokers crash, answers get lost, leaders move, and the power fails.

mod life;

use crate::status::newest_cause;
use embassy_futures::block_on;
use kafka_codec::{ApiKey, ErrorCode};
use kafka_edge::{
    Cause, Memory, Options, Outcome, Promise, Ram, Reason, Record, SendError, Start, Status, Store,
};
use kafka_sim::{Cluster, Effect, Fault, Settings};
use life::{Flaw, POWER, SEQUENCE, change_partitions, kind, life};
use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;
use test_support::device::{Device, UPTIME};
use test_support::disk::Disk;
use test_support::items::{Item, Items};
use test_support::seeds;
use test_support::woken::Woken;

/// Returns the faults that each life has met.
fn live(faults: impl Fn(u64) -> Vec<Fault>) -> Vec<BTreeSet<String>> {
    seeds::live(|seed| life(seed, Flaw::None, faults(seed)))
}

#[test]
fn records_arrive() {
    live(|_| Vec::new());
}

#[test]
fn records_arrive_once_despite_faults() {
    let met = live(Fault::of_seed);
    let mut kinds: BTreeSet<_> =
        (0..100).flat_map(Fault::of_seed).map(|fault| kind(&fault)).collect();
    kinds.insert(POWER.into());
    for kind in kinds {
        let count = met.iter().filter(|met| met.contains(&kind)).count();
        assert!(count >= met.len() / 100, "only {count} of {} lives have met {kind}", met.len());
    }
}

/// Lets stores and brokers mislead the client, so that it does the same as one with a mistake.
#[test]
fn planted_mistakes_are_found() {
    // A client that may not ask which records the broker has goes on without knowing it.
    let silence = Effect::Refuse(ErrorCode::TopicAuthorizationFailed);
    let silence = Fault { count: u32::MAX, ..Fault::at(ApiKey::DESCRIBE_PRODUCERS, silence) };
    let mistakes = [
        (Flaw::NewId, None, "doubled"),
        (Flaw::LostSequence, None, "lost"),
        (Flaw::None, Some(silence), "doubled"),
    ];
    for (flaw, fault, result) in mistakes {
        let faults = |seed| fault.iter().cloned().chain(Fault::of_seed(seed)).collect();
        let mut lives = (0..100).map(|seed| life(seed, flaw, faults(seed)));
        let is_found = lives.any(|life| life.is_err_and(|error| error.starts_with(result)));
        assert!(is_found, "{flaw:?}, {fault:?}");
    }
}

/// Returns a cluster that has a topic with one partition.
fn cluster() -> Cluster {
    let cluster = Cluster::default();
    cluster.create_topic("readings", 1);
    cluster
}

/// Lets a device work until all records are delivered or refused.
fn deliver(device: &mut Device<'_>, store: &mut impl Store) -> Status {
    for _ in 0..10_000 {
        block_on(device.steps.keep(store));
        let status = device.kafka.status();
        if status.waiting() == 0 {
            return status;
        }
        device.step(Duration::from_secs(1));
    }
    panic!("no end: {:?}", device.kafka.status());
}

#[test]
fn records_with_and_without_keys_keep_their_order() {
    let (cluster, mut memory) = (cluster(), Memory::<2048>::new());
    let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9092"));
    for number in 0..20 {
        let key = (number % 3 == 0).then_some(&b"cellar"[..]);
        device.kafka.try_send("readings", Record { key, ..Record::new(&[number]) }).unwrap();
        if number == 9 {
            deliver(&mut device, &mut Ram);
        }
    }
    deliver(&mut device, &mut Ram);
    assert_eq!(cluster.values("readings", 0), (0..20).map(|number| [number]).collect::<Vec<_>>());
}

#[test]
fn the_client_chooses_if_the_partition_is_negative() {
    let (cluster, mut memory) = (cluster(), Memory::<2048>::new());
    let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9092"));
    for partition in [0, -1, -5] {
        let record = Record { partition: Some(partition), ..Record::new(b"20.5") };
        device.kafka.try_send("readings", record).unwrap();
        deliver(&mut device, &mut Ram);
    }
    assert_eq!(cluster.values("readings", 0), [b"20.5"; 3]);
}

#[test]
fn batches_that_are_too_large_are_split() {
    let (cluster, mut memory) = (cluster(), Memory::<8192>::new());
    cluster.configure_topic("readings", "max.message.bytes", "300");
    let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9092"));
    let mut values = [5, 400, 100, 100, 100, 5, 400, 5].map(|len| vec![b'.'; len]).to_vec();
    for value in &values {
        device.kafka.try_send("readings", Record::new(value)).unwrap();
    }
    assert_eq!(deliver(&mut device, &mut Ram).refused, 2);
    values.retain(|value| value.len() < 300);
    assert_eq!(cluster.values("readings", 0), values);
}

#[test]
fn no_record_is_doubled_after_one_that_was_refused() {
    let (cluster, mut store) = (cluster(), Disk::default());
    cluster.configure_topic("readings", "max.message.bytes", "300");
    let values = [5, 400, 6, 7, 8].map(|len| vec![b'.'; len]);
    for some in [&values[..4], &values[4..]] {
        let mut memory: Memory<8192> = Memory::new();
        let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9092"));
        block_on(device.steps.keep(&mut store));
        for value in some {
            device.kafka.try_send("readings", Record::new(value)).unwrap();
        }
        deliver(&mut device, &mut store);
    }
    let sizes: Vec<_> = cluster.values("readings", 0).iter().map(Vec::len).collect();
    assert_eq!(sizes, [5, 6, 7, 8]);
}

/// A batch from before a loss of power can arrive at any time after it, also between two others that fail.
#[test]
fn a_late_batch_is_not_doubled() {
    let timed_out = Effect::Refuse(ErrorCode::RequestTimedOut);
    for late in (0..2_000).step_by(20).map(Duration::from_millis) {
        let latency = Duration::from_millis(20);
        let cluster = Cluster::new(Settings { latency, ..Settings::default() });
        cluster.create_topic("readings", 1);
        cluster.plan([
            Fault { lasts: late, ..Fault::at(ApiKey::PRODUCE, Effect::Delay) },
            Fault { count: 2, ..Fault::at(ApiKey::PRODUCE, timed_out) },
        ]);
        let mut store = Disk::default();
        {
            let mut memory: Memory<4096> = Memory::new();
            let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9092"));
            for number in 0..5 {
                device.kafka.try_send("readings", Record::new(&[number])).unwrap();
            }
            while cluster.faults()[0].count > 0 {
                block_on(device.steps.keep(&mut store));
                device.step(latency);
            }
        }
        let mut memory: Memory<4096> = Memory::new();
        // Now there is a batch for each record.
        let options = Options::new("localhost:9092").batch_size(1);
        deliver(&mut Device::new(&cluster, &mut memory, options), &mut store);
        let values: Vec<_> = cluster.values("readings", 0).concat();
        assert_eq!(values, [0, 1, 2, 3, 4], "after {late:?}");
    }
}

/// After a record that was refused, the next ones get its sequence number and those after it. A batch that is still on its way
/// has the old ones.
#[test]
fn a_late_batch_is_not_taken_for_another_one() {
    for late in (0..20_000).step_by(50).map(Duration::from_millis) {
        let cluster = cluster();
        cluster.configure_topic("readings", "max.message.bytes", "300");
        let delay = Fault::at(ApiKey::PRODUCE, Effect::Delay);
        cluster.plan([Fault { lasts: late, skip: 3, ..delay }]);
        let mut memory: Memory<8192> = Memory::new();
        let linger = Duration::from_millis(100);
        // There is a batch for each record.
        let options = Options::new("localhost:9092").batch_size(1).linger(linger);
        let mut device = Device::new(&cluster, &mut memory, options);
        // Only a client that knows the time sends several batches at once.
        device.steps.set_time(UPTIME, cluster.timestamp());
        for lengths in [&[1][..], &[400, 2, 3, 4, 5]] {
            for len in lengths {
                device.kafka.try_send("readings", Record::new(&vec![b'.'; *len])).unwrap();
            }
            deliver(&mut device, &mut Ram);
        }
        cluster.advance(late);
        let sizes: Vec<_> = cluster.values("readings", 0).iter().map(Vec::len).collect();
        assert_eq!(sizes, [1, 2, 3, 4, 5], "after {late:?}");
    }
}

#[test]
fn a_device_goes_on_if_the_cluster_has_lost_records() {
    let (cluster, mut store) = (cluster(), Disk::default());
    for number in 0..2 {
        let mut memory: Memory<4096> = Memory::new();
        let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9092"));
        block_on(device.steps.keep(&mut store));
        device.kafka.try_send("readings", Record::new(&[number])).unwrap();
        deliver(&mut device, &mut store);
        change_partitions(&mut store, SEQUENCE, 100);
    }
    assert_eq!(cluster.values("readings", 0), [[0], [1]]);
}

#[test]
fn a_device_goes_on_if_its_store_has_lost_records() {
    let (cluster, mut store) = (cluster(), Disk::default());
    for numbers in [&[0, 1][..], &[2]] {
        let mut memory: Memory<4096> = Memory::new();
        let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9092"));
        block_on(device.steps.keep(&mut store));
        for number in numbers {
            device.kafka.try_send("readings", Record::new(&[*number])).unwrap();
        }
        deliver(&mut device, &mut store);
        let mut rest = Disk::default();
        rest.values = store.values;
        store = rest;
    }
    assert_eq!(cluster.values("readings", 0), [[0], [1], [2]]);
}

/// The broker has the records that the store has lost, so new ones must not be taken for them.
#[test]
fn a_device_goes_on_if_its_store_has_lost_the_newest_records() {
    for (lost, new) in [(1, 1), (1, 2), (2, 1), (2, 3), (4, 5)] {
        let (cluster, mut store) = (cluster(), Disk::default());
        for numbers in [0..4, 4..4 + new] {
            let mut memory: Memory<4096> = Memory::new();
            let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9092"));
            block_on(device.steps.keep(&mut store));
            for number in numbers {
                device.kafka.try_send("readings", Record::new(&[number])).unwrap();
            }
            deliver(&mut device, &mut store);
            store.entries.truncate(4 - lost);
            store.restart(&mut fastrand::Rng::with_seed(0));
        }
        let values = cluster.values("readings", 0).concat();
        assert_eq!(values, (0..4 + new).collect::<Vec<_>>(), "{lost} lost, {new} new");
    }
}

#[test]
fn a_batch_that_is_sent_again_does_not_turn_the_clock_back() {
    let (cluster, mut memory) = (cluster(), Memory::<4096>::new());
    let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9092"));
    device.steps.set_time(UPTIME, cluster.timestamp());
    cluster.plan([Fault::at(ApiKey::PRODUCE, Effect::CutResponse(0))]);
    device.kafka.try_send("readings", Record::new(b"1")).unwrap();
    while cluster.faults()[0].count > 0 {
        device.step(Duration::from_millis(1));
    }
    // There is no network for an hour.
    cluster.advance(Duration::from_secs(3_600));
    deliver(&mut device, &mut Ram);
    let sent_at = cluster.timestamp();
    device.kafka.try_send("readings", Record::new(b"2")).unwrap();
    deliver(&mut device, &mut Ram);
    let mut records = device.kafka.subscribe("readings", Start::Oldest).unwrap();
    let timestamp = loop {
        match records.try_item() {
            Some(Item::Record(record)) if record.value == b"2" => break record.timestamp,
            _ => device.step(Duration::from_secs(1)),
        }
    };
    assert!((0..1_000).contains(&(timestamp - sent_at)), "{}", timestamp - sent_at);
}

/// A record that the program sends after an error waits as long as those that the broker has refused.
#[test]
fn a_new_record_does_not_shorten_a_pause() {
    let step = Duration::from_millis(1);
    let cluster = Cluster::new(Settings { latency: 5 * step, ..Settings::default() });
    let mut memory = Memory::<4096>::new();
    let options = Options::new("localhost:9092").linger(Duration::ZERO);
    let mut device = Device::new(&cluster, &mut memory, options);
    // Only a client that knows the time sends several batches at once.
    device.steps.set_time(UPTIME, cluster.timestamp());
    device.kafka.try_send("readings", Record::new(b"1")).unwrap();
    deliver(&mut device, &mut Ram);

    let refused = Effect::Refuse(ErrorCode::NotLeaderOrFollower);
    cluster.plan([Fault { count: 3, ..Fault::at(ApiKey::PRODUCE, refused) }]);
    for value in [b"2", b"3"] {
        device.kafka.try_send("readings", Record::new(value)).unwrap();
        device.step(step);
        cluster.advance(step);
    }
    while device.kafka.status().problem.is_none() {
        device.step(step);
    }
    // The answer to the second batch is still on its way.
    device.kafka.try_send("readings", Record::new(b"4")).unwrap();
    let refused_at = cluster.now();
    while cluster.faults()[0].count > 0 {
        device.step(step);
    }
    let pause = cluster.now() - refused_at;
    assert!(pause >= Duration::from_millis(50), "{pause:?}");
}

#[test]
fn batches_wait_for_the_leader_of_their_partition() {
    let cluster = Cluster::new(Settings { replicas: 1, ..Settings::default() });
    cluster.create_topic("readings", 2);
    cluster.strike(2, Effect::Crash, Duration::from_secs(60));
    // The others notice it after 9 seconds.
    cluster.advance(Duration::from_secs(10));
    cluster.plan([Fault { node: Some(1), ..Fault::at(ApiKey::PRODUCE, Effect::Delay) }]);
    let mut memory: Memory<4096> = Memory::new();
    // The broker has another name in the metadata, so the client does not know which one it is.
    let mut device = Device::new(&cluster, &mut memory, Options::new("kafka.local:9092"));
    let record = Record { partition: Some(1), ..Record::new(b"20.5") };
    device.kafka.try_send("readings", record).unwrap();
    deliver(&mut device, &mut Ram);
    assert_eq!(cluster.faults()[0].count, 1, "broker 1 got a batch");
}

#[test]
fn a_full_store_becomes_empty_again() {
    let (cluster, mut memory, mut store) = (cluster(), Memory::<2048>::new(), Disk::default());
    let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9092"));
    let mut count = 0;
    // Once the store is full, records wait in memory.
    loop {
        block_on(device.steps.keep(&mut store));
        if device.kafka.try_send("readings", Record::new(&[count; 300])).is_err() {
            break;
        }
        count += 1;
    }
    assert_eq!(deliver(&mut device, &mut store).delivered, u64::from(count));
    let values: Vec<_> = cluster.values("readings", 0).iter().map(|value| value[0]).collect();
    assert_eq!(values, (0..count).collect::<Vec<_>>());
}

#[test]
fn a_device_waits_for_a_store_that_fails() {
    let (cluster, mut memory, mut store) = (cluster(), Memory::<2048>::new(), Disk::default());
    let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9092"));
    device.kafka.try_send("readings", Record::new(b"20.5")).unwrap();
    store.power.set(0);
    for _ in 0..100 {
        block_on(device.steps.keep(&mut store));
        device.step(Duration::from_secs(1));
    }
    let status = device.kafka.status();
    assert_eq!((status.delivered, newest_cause(device.kafka)), (0, Some(Cause::StoreFailed)));
    store.power.set(u32::MAX);
    assert_eq!(deliver(&mut device, &mut store).promise, Promise::Once);
}

#[test]
fn records_fill_the_store_while_there_is_no_network() {
    let mut store = Disk::default();
    for life in 1..=2 {
        let mut memory: Memory<2048> = Memory::new();
        let (kafka, runner) = kafka_edge::with_options(&mut memory, Options::new("localhost:9092"));
        let mut steps = runner.into_steps();
        for number in 0..50_u64 {
            block_on(steps.keep(&mut store));
            let taken = kafka.try_send("readings", Record::new(&number.to_be_bytes()));
            assert!(taken.is_ok(), "record {number} of life {life}: {taken:?}");
        }
        block_on(steps.keep(&mut store));
        assert_eq!(kafka.status().stored, 50 * life);
    }
}

#[test]
fn a_record_that_is_too_long_for_the_store_is_refused() {
    let cluster = Cluster::default();
    let mut memory: Memory<4096> = Memory::new();
    let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9092"));
    let (kafka, long) = (device.kafka, [7; 720]);
    // Nobody knows the store yet.
    let early = kafka.try_send("readings", Record::new(&long)).unwrap();
    block_on(device.steps.keep(&mut Disk::default()));
    assert_eq!(block_on(kafka.outcome(early)), Outcome::Refused(Reason::TooLarge));
    assert_eq!(kafka.status().refused, 1);

    let error = kafka.try_send("readings", Record::new(&long)).unwrap_err();
    let SendError::TooLarge { limit } = error else { panic!("{error}") };
    // Besides the value, there are two bytes for its length, and one each for the key and the headers.
    kafka.try_send("readings", Record::new(&long[..limit - 4])).unwrap();
    kafka.try_send("readings", Record::new(&long[..limit - 3])).unwrap_err();
}

#[test]
fn a_program_learns_when_the_store_has_its_position() {
    let (cluster, mut memory, mut store) = (cluster(), Memory::<4096>::new(), Disk::default());
    let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9092"));
    device.kafka.try_send("readings", Record::new(b"20.5")).unwrap();
    let mut records = device.kafka.subscribe("readings", Start::Oldest).unwrap();
    while records.try_record().is_none() {
        block_on(device.steps.keep(&mut store));
        device.step(Duration::from_secs(1));
    }
    let woken = Arc::new(Woken::default());
    let waker = woken.clone().into();
    let mut commit = pin!(records.commit());
    assert!(commit.as_mut().poll(&mut Context::from_waker(&waker)).is_pending());
    block_on(device.steps.keep(&mut store));
    assert!(woken.take());
    assert_eq!(commit.as_mut().poll(&mut Context::from_waker(&waker)), Poll::Ready(Ok(())));
}
