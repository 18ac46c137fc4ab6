//! Producing across power cuts and kills.

use super::cluster::{CLUSTER, Kind, Topic};
use super::device::{self, Device};
use super::{PATIENCE, PAUSE, Problems, retry};
use kafka_edge::host::Client;
use kafka_edge::{FileStore, Options, Promise, Record, Status};
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

#[test]
#[ignore = "needs a broker: tools/conformance/other-brokers/test"]
fn a_device_and_a_host_write_to_leaders_in_every_placement() {
    let write = |leaders @ [first, second]: [usize; 2]| {
        let topic = Topic::create(&format!("written-{first}-{second}"), leaders);
        let (flash, options) = (device::erased(), Options::new(CLUSTER.address(0)));
        let mut device = Device::boot(&flash, options);
        (0..10).for_each(|number| send(&device, &topic, number));
        device.run_until("flush", |device| device.kafka.status().delivered == 10);

        let host = Client::builder(options).start();
        for number in 10..20 {
            host.send(&topic.name, numbered(number, &number.to_string())).unwrap();
        }
        retry(|| {
            std::thread::sleep(PAUSE);
            device.problems.note(host.problems());
            (host.status().delivered == 10).then_some(()).ok_or(host.status().to_string())
        });
        assert_eq!(count_duplicates(&topic, 20), 0);
        assert_eq!(device.kafka.status().promise, Promise::Once);
        device.problems.assert_none();
    };
    std::thread::scope(|scope| {
        Topic::placements().for_each(|leaders| _ = scope.spawn(move || write(leaders)))
    });
}

#[test]
#[ignore = "needs a broker: tools/conformance/other-brokers/test"]
fn a_device_keeps_its_promise_across_power_cuts() {
    let (mut topic, flash) = (Topic::create("power-cuts", [2, 1]), device::erased());
    let (options, mut count) = (Options::new(CLUSTER.address(0)), 0);
    for leaders in Topic::placements() {
        topic.move_leaders(leaders);
        for is_received in [false, true] {
            let mut device = Device::boot(&flash, options);
            // The batch in doubt from the last run is settled first, so that each run has one of its own.
            device.run_until("flush", |device| device.kafka.try_flush().is_some());
            (count..count + 4).for_each(|number| send(&device, &topic, number));
            count += 4;
            device.run_until("a batch", Device::is_about_to_produce);
            assert_eq!(device.kafka.status().stored, count);
            if is_received {
                device.lose_response();
            }
        }
    }
    let mut device = Device::boot(&flash, options);
    device.run_until("flush", |device| device.kafka.try_flush().is_some());
    let status = device.kafka.status();
    assert_promise(&topic, &status, count);
    assert_eq!(status.uncertain > 0, CLUSTER.kind == Kind::Mock);
    device.problems.assert_none();
}

/// The variable that makes the test below the program that is killed. It has the bootstrap list and the path of the store.
const VICTIM: &str = "KAFKA_CODEC_OTHER_VICTIM";

#[test]
#[ignore = "needs a broker: tools/conformance/other-brokers/test"]
fn a_host_keeps_its_promise_across_kills() {
    const TOPIC: &str = "kills";
    if let Ok(arguments) = std::env::var(VICTIM) {
        let (address, path) = arguments.split_once(' ').unwrap();
        return produce_until_killed(&start_host(address, path.as_ref()), TOPIC);
    }
    let (mut topic, directory) = (Topic::create(TOPIC, [2, 1]), tempfile::tempdir().unwrap());
    let (address, path) = (CLUSTER.address(0), directory.path().join("store"));
    for leaders in Topic::placements() {
        let mut victim = Command::new(std::env::current_exe().unwrap())
            .args(["--ignored", "--nocapture", "a_host_keeps_its_promise_across_kills"])
            .env(VICTIM, format!("{address} {}", path.display()))
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut lines = BufReader::new(victim.stdout.take().unwrap()).lines();
        let mut await_batches = || lines.any(|line| line.unwrap().ends_with(IN_FLIGHT));
        assert!(await_batches(), "the program has ended");
        topic.move_leaders(leaders);
        assert!(await_batches(), "the program has ended");
        victim.kill().unwrap();
        victim.wait().unwrap();
    }
    let host = start_host(address, &path);
    let (count, status) = (host.resumed().taken, host.close(PATIENCE));
    assert!(count >= 9 * 2 * ROUND, "{status}");
    assert_promise(&topic, &status, count);
    let mut problems = Problems::default();
    problems.note(status.problem.into_iter());
    problems.assert_none();
}

fn start_host(address: &str, path: &Path) -> Client {
    Client::builder(Options::new(address)).store(FileStore::open(path).unwrap()).start()
}

/// The line that the program prints while it waits for acknowledgements.
const IN_FLIGHT: &str = "batches are in flight";

/// The least number of records that are delivered between two of these lines.
const ROUND: u64 = 50;

/// Sends the numbers from the first one that the store lacks.
fn produce_until_killed(host: &Client, topic: &str) {
    let mut number = host.resumed().taken;
    let mut goal = number + ROUND;
    // Without a kill, this ends by a panic: when it is stuck, or prints to a test that has ended.
    loop {
        retry(|| {
            if host.status().waiting() < ROUND {
                host.send(topic, numbered(number, &number.to_string())).unwrap();
                number += 1;
            }
            std::thread::sleep(PAUSE / 20);
            let status = host.status();
            let is_due = status.delivered >= goal && status.in_flight > 0;
            is_due.then(|| goal = status.delivered + ROUND).ok_or_else(|| status.to_string())
        });
        println!("{IN_FLIGHT}");
    }
}

/// Returns a record for the first partition if `number` is even, and otherwise for the second.
fn numbered(number: u64, value: &str) -> Record<'_> {
    Record { partition: Some((number % 2) as i32), ..Record::new(value.as_bytes()) }
}

fn send(device: &Device, topic: &Topic, number: u64) {
    device.kafka.try_send(&topic.name, numbered(number, &number.to_string())).unwrap();
}

/// Asserts that the log has the numbers below `count` as often as the status says.
#[track_caller]
fn assert_promise(topic: &Topic, status: &Status, count: u64) {
    assert_eq!((status.delivered, status.refused), (count, 0), "{status}");
    let duplicates = count_duplicates(topic, count);
    if CLUSTER.kind == Kind::Mock {
        // Without DescribeProducers, the client resends a batch in doubt, and says so.
        assert_eq!(status.promise == Promise::AtLeastOnce, status.uncertain > 0, "{status:?}");
        assert!(duplicates <= status.uncertain, "{duplicates} duplicates, {status:?}");
    } else {
        assert_eq!((status.promise, status.uncertain, duplicates), (Promise::Once, 0, 0));
    }
}

/// Asserts that the log has the numbers below `count` in order. Returns how many of them it has more than once.
#[track_caller]
fn count_duplicates(topic: &Topic, count: u64) -> u64 {
    let mut repeated = std::collections::BTreeSet::new();
    for partition in [0, 1] {
        let mut next = partition as u64;
        for number in topic.values(partition).iter().map(|value| value.parse::<u64>().unwrap()) {
            assert!(number <= next, "partition {partition} has {number} before {next}");
            if number == next {
                next += 2;
            } else {
                repeated.insert(number);
            }
        }
        assert!(
            (count..count + 2).contains(&next),
            "partition {partition} ends before {next} of {count}"
        );
    }
    repeated.len() as u64
}
