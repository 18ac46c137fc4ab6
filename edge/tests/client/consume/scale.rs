//! Consumers of many partitions and topics, and with a fetch buffer of megabytes.

#[cfg(feature = "std")]
mod sessions;

use kafka_codec::ApiKey;
use kafka_edge::{Consumer, Memory, Options, Start, StartAt};
use kafka_sim::{Cluster, Effect, Fault, Release, Settings};
use std::collections::BTreeMap;
use std::thread;
use std::time::Duration;
use test_support::device::Device;
use test_support::items::{Item, Items};

const OPTIONS: Options<'_> = Options::new("localhost:9092");
const MILLISECOND: Duration = Duration::from_millis(1);
const SECOND: Duration = Duration::from_secs(1);

/// The size of a record for a large buffer, which takes about 60 of them.
const RECORD: usize = 50_000;

fn device<const N: usize>(cluster: &Cluster, options: Options<'_>) -> Device<'static> {
    let mut device =
        Device::new(cluster, Box::leak(Box::new(Memory::<N, 20, 300>::new())), options);
    device.chunk = 64 << 10;
    device
}

/// Runs a test with a device whose fetch buffer has 3 MB.
fn with_large_buffer(
    cluster: impl Fn() -> Cluster + Send + 'static,
    test: impl FnOnce(&Cluster, Device<'static>) + Send + 'static,
) {
    let run = move || {
        let cluster = cluster();
        test(&cluster, device::<9_000_000>(&cluster, OPTIONS.fetch_max_bytes(3_000_000)));
    };
    // The memory of the device passes through the stack.
    thread::Builder::new().stack_size(64 << 20).spawn(run).unwrap().join().unwrap();
}

/// Returns a cluster whose topics have `count` records of `size` bytes in each partition.
fn cluster(topics: &[&str], partitions: i32, count: usize, size: usize) -> Cluster {
    let cluster = Cluster::new(Settings { brokers: 1, ..Settings::default() });
    fill(&cluster, topics, partitions, count, size);
    cluster
}

fn fill(cluster: &Cluster, topics: &[&str], partitions: i32, count: usize, size: usize) {
    for topic in topics {
        cluster.create_topic(topic, partitions);
        for partition in 0..partitions {
            (0..count).for_each(|_| cluster.append(topic, partition, None, &vec![7; size]));
        }
    }
}

fn work(cluster: &Cluster, device: &mut Device<'_>, time: Duration) {
    let end = cluster.now() + time;
    while cluster.now() < end {
        device.step(end - cluster.now());
    }
}

/// Returns the partitions and offsets of up to `most` records that have arrived.
fn take(consumer: &mut Consumer<'_>, most: usize) -> Vec<(i32, i64)> {
    let mut buffer = vec![0; RECORD + 100];
    let next = || match consumer.try_item_in(&mut buffer)? {
        Item::Record(record) => Some((record.partition, record.offset)),
        other => panic!("{other:?}"),
    };
    std::iter::from_fn(next).take(most).collect()
}

#[test]
fn a_member_fetches_and_commits_the_offsets_of_all_topics_together() {
    let names: Vec<_> = (0..20).map(|number| format!("topic-{number}")).collect();
    let names: Vec<_> = names.iter().map(String::as_str).collect();
    for release in [Release::V4_4, Release::V3_9] {
        let cluster = Cluster::new(Settings { brokers: 1, release, ..Settings::default() });
        fill(&cluster, &names, 15, 1, 10);
        let mut device = device::<100_000>(&cluster, OPTIONS.group_id("heaters"));
        let mut consumers: Vec<_> =
            names.iter().map(|name| device.kafka.subscribe(name, Start::Oldest).unwrap()).collect();
        let mut count = 0;
        while count < 300 {
            assert!(cluster.now() < 60 * SECOND, "{}", device.kafka.status());
            device.step(10 * MILLISECOND);
            count += consumers.iter_mut().map(|consumer| take(consumer, 15).len()).sum::<usize>();
        }
        assert_eq!(cluster.requests(ApiKey::OFFSET_FETCH), 1, "{release:?}");
        let commits = cluster.requests(ApiKey::OFFSET_COMMIT);
        // Each call begins the commit of its topic, so none may be skipped.
        while Vec::from_iter(consumers.iter_mut().map(Items::poll_commit)).contains(&false) {
            device.step(10 * MILLISECOND);
        }
        while !device.kafka.try_leave() {
            device.step(10 * MILLISECOND);
        }
        assert_eq!(cluster.requests(ApiKey::OFFSET_COMMIT), commits + 1);
        assert!(names.iter().all(|name| cluster.committed_offset("heaters", name, 14) == Some(1)));
    }
}

#[test]
fn a_member_with_small_requests_reads_and_commits_all_partitions_beside_a_busy_one() {
    let names = ["alarms", "commands", "updates"];
    let cluster = cluster(&names, 30, 1, 10);
    let mut device = device::<4_096>(&cluster, OPTIONS.group_id("heaters"));
    let mut consumers = names.map(|name| device.kafka.subscribe(name, Start::Oldest).unwrap());
    let is_committed =
        |name| (0..30).all(|index| cluster.committed_offset("heaters", name, index) > Some(0));
    while !names.into_iter().all(is_committed) {
        assert!(cluster.now() < 60 * SECOND, "{}", device.kafka.status());
        cluster.append("alarms", 0, None, &[7; 200]);
        work(&cluster, &mut device, 50 * MILLISECOND);
        for consumer in &mut consumers {
            take(consumer, usize::MAX);
            consumer.poll_commit();
        }
    }
    assert_eq!(cluster.complaints(), []);
}

#[test]
fn a_large_response_waits_for_a_quick_program_but_not_for_a_slow_one() {
    with_large_buffer(
        || cluster(&["readings"], 1, 55, RECORD),
        |cluster, mut device| {
            let mut consumer = device.kafka.subscribe("readings", Start::Oldest).unwrap();
            work(cluster, &mut device, SECOND / 2);
            assert_eq!(take(&mut consumer, usize::MAX).len(), (1 << 20) / RECORD + 1);
            work(cluster, &mut device, 2 * SECOND);
            assert_eq!(take(&mut consumer, usize::MAX).len(), 34);
            assert_eq!((device.opened, cluster.requests(ApiKey::FETCH)), (1, 1));
        },
    );
}

#[test]
fn a_record_to_send_does_not_wait_behind_a_paced_response() {
    with_large_buffer(
        || cluster(&["readings", "alarms"], 1, 55, RECORD),
        |cluster, mut device| {
            let _consumer = device.kafka.subscribe("readings", Start::Oldest).unwrap();
            work(cluster, &mut device, SECOND / 4);
            device.kafka.try_send("alarms", kafka_edge::Record::new(b"hot")).unwrap();
            work(cluster, &mut device, SECOND / 2);
            assert_eq!((device.kafka.status().delivered, device.opened), (1, 1));
        },
    );
}

#[test]
fn the_next_request_leaves_before_the_program_has_read_the_last_records() {
    with_large_buffer(
        || cluster(&["readings"], 1, 80, RECORD),
        |cluster, mut device| {
            let mut consumer = device.kafka.subscribe("readings", Start::Oldest).unwrap();
            for (count, requests) in [(0, 1), (30, 1), (20, 2), (29, 2)] {
                assert_eq!(take(&mut consumer, count).len(), count);
                work(cluster, &mut device, 2 * SECOND);
                // At the end of the log, a request would wait, and hold up commits and records to send.
                assert_eq!(cluster.requests(ApiKey::FETCH), requests, "after {count}");
            }
        },
    );
}

#[test]
fn only_a_quick_program_gets_larger_responses() {
    let run = || {
        let cluster = cluster(&["readings"], 1, 340, RECORD);
        for (pause, expected) in [(MILLISECOND, 64 << 20), (50 * MILLISECOND, 16 << 20)] {
            let mut device = device::<50_000_000>(&cluster, OPTIONS);
            let mut consumer = device.kafka.subscribe("readings", Start::Oldest).unwrap();
            device.traffic.is_wanted = true;
            while !consumer.is_caught_up() {
                work(&cluster, &mut device, pause);
                take(&mut consumer, usize::MAX);
            }
            let mut fetches = device.traffic.lines.iter().filter(|line| line.contains("ms Fetch"));
            let second = fetches.nth(1).unwrap();
            let (_, rest) = second.split_once(r#""maxBytes":"#).unwrap();
            let size: u32 = rest.split(',').next().unwrap().parse().unwrap();
            assert!(size <= expected && size > expected / 2, "{second}");
        }
    };
    thread::Builder::new().stack_size(512 << 20).spawn(run).unwrap().join().unwrap();
}

#[test]
fn no_record_is_lost_or_repeated_whatever_the_pace_of_each_topic() {
    const COUNT: i64 = 40;
    for seed in 0..6 {
        let names = ["alarms", "readings"];
        let start = move || {
            let cluster = Cluster::new(Settings {
                brokers: 1 + seed as u16 % 2,
                replicas: 1,
                min_in_sync: 1,
                ..Settings::default()
            });
            fill(&cluster, &names, 2, COUNT as usize, RECORD);
            cluster.plan([Fault {
                count: seed as u32 % 3,
                ..Fault::at(ApiKey::FETCH, Effect::Corrupt)
            }]);
            cluster
        };
        with_large_buffer(start, move |cluster, mut device| {
            let mut random = fastrand::Rng::with_seed(seed);
            let mut consumers =
                names.map(|name| device.kafka.subscribe(name, Start::Oldest).unwrap());
            let mut next = BTreeMap::from([(0, 0), (0, 1), (1, 0), (1, 1)].map(|key| (key, 0)));
            let mut seeks = 2;
            while next.values().any(|offset| *offset < COUNT) {
                assert!(cluster.now() < 3_600 * SECOND, "{seed}: {next:?}");
                match random.u8(..8) {
                    0 => work(cluster, &mut device, random.u32(..3_000) * MILLISECOND),
                    _ => (0..random.u8(..40)).for_each(|_| device.step(5 * MILLISECOND)),
                }
                let topic = random.usize(..2);
                for (partition, offset) in take(&mut consumers[topic], random.usize(..25)) {
                    assert_eq!(next.insert((topic, partition), offset + 1), Some(offset), "{seed}");
                }
                let offset = random.i64(0..COUNT);
                if seeks > 0
                    && random.u8(..20) == 0
                    && consumers[topic].try_seek(0, StartAt::Offset(offset)).is_some()
                {
                    next.insert((topic, 0), offset);
                    seeks -= 1;
                }
            }
        });
    }
}

#[test]
fn a_broker_with_a_backlog_does_not_starve_the_others() {
    let start = || {
        let cluster = Cluster::new(Settings {
            brokers: 2,
            replicas: 1,
            min_in_sync: 1,
            ..Settings::default()
        });
        fill(&cluster, &["readings"], 2, 0, RECORD);
        (0..300).for_each(|_| cluster.append("readings", 0, None, &[7; RECORD]));
        cluster
    };
    with_large_buffer(start, |cluster, mut device| {
        let mut consumer = device.kafka.subscribe("readings", Start::Oldest).unwrap();
        let mut records = Vec::new();
        while records.len() < 250 && !records.contains(&(1, 0)) {
            work(cluster, &mut device, 200 * MILLISECOND);
            records.extend(take(&mut consumer, 5));
            if records.len() >= 50 && cluster.end_offset("readings", 1) == 0 {
                assert!(consumer.lag().is_some());
                cluster.append("readings", 1, None, b"hot");
            }
        }
        assert!(records.contains(&(1, 0)));
    });
}
