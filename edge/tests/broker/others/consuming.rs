//! Consuming alone and in groups, with leaders in every placement.

use super::cluster::{CLUSTER, Topic};
use super::device::{self, Device, Flash};
use super::{PAUSE, Problems, retry};
use kafka_edge::host::{self, Client};
use kafka_edge::{Cause, Consumer, FileStore, Options, Start, Status};
use std::ops::Range;
use std::time::Duration;
use tempfile::TempDir;
use test_support::items::{HostItems, Item, Items};

/// With a session timeout of its own, a client uses the classic protocol for groups.
const CLASSIC_SESSION: Duration = Duration::from_secs(15);

#[test]
#[ignore = "needs a broker: tools/conformance/other-brokers/test"]
fn a_device_reads_from_leaders_in_every_placement() {
    read_every_placement("device", Machine::device, |options, _| options);
}

#[test]
#[ignore = "needs a broker: tools/conformance/other-brokers/test"]
fn a_host_reads_from_leaders_in_every_placement() {
    read_every_placement("host", Machine::host, |options, _| options);
}

#[test]
#[ignore = "needs a broker: tools/conformance/other-brokers/test"]
fn a_device_in_a_group_reads_from_leaders_in_every_placement() {
    read_every_placement("device-member", Machine::device, |options, name| options.group_id(name));
}

#[test]
#[ignore = "needs a broker: tools/conformance/other-brokers/test"]
fn a_host_in_a_group_reads_from_leaders_in_every_placement() {
    read_every_placement("host-member", Machine::host, |options, name| options.group_id(name));
}

/// For each placement, reads old and new records, restarts, and continues at the committed offsets.
fn read_every_placement(
    prefix: &str,
    machine: fn() -> Machine,
    configure: for<'o> fn(Options<'o>, &'o str) -> Options<'o>,
) {
    let read = |leaders @ [first, second]: [usize; 2]| {
        let topic = Topic::create(&format!("{prefix}-{first}-{second}"), leaders);
        let options = configure(Options::new(CLUSTER.address(0)), &topic.name);
        let (machine, mut problems) = (machine(), Problems::default());
        for start in [0, 4] {
            append(&topic, start..start + 2);
            machine.consume(options, &topic.name, &mut problems, |consumer| {
                expect(consumer, start..start + 2);
                append(&topic, start + 2..start + 4);
                expect(consumer, start + 2..start + 4);
            });
        }
        problems.assert_none();
    };
    std::thread::scope(|scope| {
        Topic::placements().for_each(|leaders| _ = scope.spawn(move || read(leaders)))
    });
}

#[test]
#[ignore = "needs a broker: tools/conformance/other-brokers/test"]
fn a_device_follows_leaders_that_move() {
    follow_moving_leaders("device-moves", &Machine::device());
}

#[test]
#[ignore = "needs a broker: tools/conformance/other-brokers/test"]
fn a_host_follows_leaders_that_move() {
    follow_moving_leaders("host-moves", &Machine::host());
}

fn follow_moving_leaders(name: &str, machine: &Machine) {
    let (mut topic, mut problems) = (Topic::create(name, [2, 1]), Problems::default());
    machine.consume(Options::new(CLUSTER.address(0)), name, &mut problems, |consumer| {
        for (number, leaders) in (0..).zip(Topic::placements()) {
            topic.move_leaders(leaders);
            append(&topic, number..number + 1);
            expect(consumer, number..number + 1);
        }
    });
    // Brokers refuse requests that are meant for an earlier leader. Nothing else may go wrong.
    let is_stale = |problem: &String| {
        let errors = ["NOT_LEADER_OR_FOLLOWER", "_LEADER_EPOCH", "OFFSET_NOT_AVAILABLE"];
        errors.iter().any(|error| problem.contains(error))
    };
    assert!(problems.0.iter().all(is_stale), "{:?}", problems.0);
}

#[test]
#[ignore = "needs a broker: tools/conformance/other-brokers/test"]
fn a_device_and_a_host_share_a_topic() {
    share("shared", |options| options);
}

#[test]
#[ignore = "needs a broker: tools/conformance/other-brokers/test"]
fn a_device_and_a_host_share_a_topic_by_the_classic_protocol() {
    share("shared-classic", |options| options.session_timeout(CLASSIC_SESSION));
}

/// A host joins the group of a device, takes one of its partitions over, and gives it back.
fn share(name: &str, configure: fn(Options<'_>) -> Options<'_>) {
    let topic = Topic::create(name, [1, 2]);
    let options = configure(Options::new(CLUSTER.address(0)).group_id(name));
    let (mut of_device, mut of_host) = (Problems::default(), Problems::default());
    Machine::device().consume(options, name, &mut of_device, |device| {
        append(&topic, 0..2);
        expect(device, 0..2);
        commit(device);
        Machine::host().consume(options, name, &mut of_host, |host| {
            retry(|| {
                assert_eq!((device.poll(), host.poll()), (None, None));
                let shares = (device.partitions(), host.partitions());
                (shares == (1, 1)).then_some(()).ok_or(format!("the members have {shares:?}"))
            });
            append(&topic, 2..3);
            let mut read = [None, None];
            retry(|| {
                for (read, polled) in read.iter_mut().zip([device.poll(), host.poll()]) {
                    assert!(read.is_none() || polled.is_none(), "{read:?}, and then {polled:?}");
                    *read = read.take().or(polled);
                }
                read.iter().all(Option::is_some).then_some(()).ok_or(format!("read {read:?}"))
            });
            read.sort();
            assert_eq!(read, [0, 1].map(|partition| Some((partition, "2".into()))));
            commit(device);
        });
        // The mock refuses commits during a rebalance, so a record that is read now would come twice.
        retry(|| {
            assert_eq!(device.poll(), None);
            (device.partitions() == 2).then_some(()).ok_or(device.status().to_string())
        });
        append(&topic, 3..4);
        expect(device, 3..4);
    });
    of_device.assert_none();
    of_host.assert_none();
}

/// Writes these numbers to both partitions.
fn append(topic: &Topic, numbers: Range<u32>) {
    for number in numbers {
        [0, 1].into_iter().for_each(|partition| topic.append(partition, &number.to_string()));
    }
}

/// Asserts that the next records of both partitions are these numbers.
#[track_caller]
fn expect(consumer: &mut dyn Reader, numbers: Range<u32>) {
    let expected: Vec<_> = numbers.map(|number| number.to_string()).collect();
    let mut read = [Vec::new(), Vec::new()];
    retry(|| {
        if let Some((partition, value)) = consumer.poll() {
            read[partition as usize].push(value);
            assert!(expected.starts_with(&read[partition as usize]), "{read:?} for {expected:?}");
        }
        let is_complete = read.iter().all(|values| *values == expected);
        is_complete.then_some(()).ok_or_else(|| format!("{read:?}, {}", consumer.status()))
    });
}

#[track_caller]
fn commit(consumer: &mut dyn Reader) {
    retry(|| consumer.commit().map_err(|cause| format!("commit: {cause}, {}", consumer.status())))
}

/// A device or a host, with what it keeps across a restart.
enum Machine {
    Device(Flash),
    Host(TempDir),
}

impl Machine {
    fn device() -> Self {
        Self::Device(device::erased())
    }

    fn host() -> Self {
        Self::Host(TempDir::new().unwrap())
    }

    /// Starts a consumer and runs `program`. Then commits, leaves the group, and stops.
    fn consume(
        &self,
        options: Options<'_>,
        topic: &str,
        problems: &mut Problems,
        program: impl FnOnce(&mut dyn Reader),
    ) {
        match self {
            Self::Device(flash) => {
                let device = Device::boot(flash, options);
                let mut consumer = (device.kafka.subscribe(topic, Start::Oldest).unwrap(), device);
                program(&mut consumer);
                commit(&mut consumer);
                let (_consumer, mut device) = consumer;
                device.run_until("leave", |device| device.kafka.try_leave());
                // The store learns that the member has left.
                device.step();
                problems.0.append(&mut device.problems.0);
            }
            Self::Host(directory) => {
                let store = FileStore::open(directory.path().join("store")).unwrap();
                let client = Client::builder(options).store(store).start();
                let consumer = client.subscribe(topic, Start::Oldest).unwrap();
                let mut reader = HostReader { client: &client, consumer, problems };
                program(&mut reader);
                commit(&mut reader);
                problems.note(client.close(super::PATIENCE).problem.into_iter());
            }
        }
    }
}

/// The consumer of a device or a host. `poll` and `commit` wait for a moment at most.
trait Reader {
    /// Returns the partition and the value of the next record.
    fn poll(&mut self) -> Option<(i32, String)>;
    fn commit(&mut self) -> Result<(), Cause>;
    /// Returns the number of assigned partitions.
    fn partitions(&self) -> usize;
    fn status(&self) -> Status;
}

impl Reader for (Consumer<'_>, Device) {
    fn poll(&mut self) -> Option<(i32, String)> {
        self.1.step();
        self.0.try_item().map(record)
    }

    fn commit(&mut self) -> Result<(), Cause> {
        self.1.step();
        self.0.try_commit().unwrap_or(Err(Cause::TimedOut))
    }

    fn partitions(&self) -> usize {
        self.0.partitions().count()
    }

    fn status(&self) -> Status {
        self.1.kafka.status()
    }
}

struct HostReader<'c> {
    client: &'c Client,
    consumer: host::Consumer<'c>,
    problems: &'c mut Problems,
}

impl Reader for HostReader<'_> {
    fn poll(&mut self) -> Option<(i32, String)> {
        self.problems.note(self.client.problems());
        self.consumer.item_within(PAUSE).map(record)
    }

    fn commit(&mut self) -> Result<(), Cause> {
        self.problems.note(self.client.problems());
        self.consumer.commit_timeout(PAUSE)
    }

    fn partitions(&self) -> usize {
        self.consumer.partitions().count()
    }

    fn status(&self) -> Status {
        self.client.status()
    }
}

fn record(item: Item) -> (i32, String) {
    let record = item.record();
    (record.partition, String::from_utf8_lossy(&record.value).into())
}
