//! The traffic of a client in many situations. The files in `traffic/` show what it sends, and when.

mod groups;
mod reading;
mod sending;

use embassy_futures::block_on;
use kafka_codec::{ApiKey, ErrorCode};
use kafka_edge::{Cause, Consumer, Event, Memory, Options, Problem, Record, Start};
use kafka_sim::{Cluster, Effect, Fault, Release, Settings};
use std::fs;
use std::time::Duration;
use test_support::device::Device;
use test_support::disk::Disk;

const SECOND: Duration = Duration::from_secs(1);
const OPTIONS: Options<'_> = Options::new("localhost:9092");

/// The time for which a device has run when its client starts. In the first minute, consumers ask more often.
const UPTIME: Duration = Duration::from_secs(60);

/// A device that works in a simulated cluster, and its program.
struct Run {
    cluster: Cluster,
    start: Duration,
    options: Options<'static>,
    device: Device<'static>,
    store: Option<Disk>,
    consumers: Vec<Consumer<'static>>,
    /// `true` while the program waits for a commit.
    is_committing: bool,
    problem: Option<Problem>,
}

impl Run {
    fn new(cluster: &Cluster, options: Options<'static>) -> Self {
        Self::with_memory::<4096, 8, 8>(cluster, options)
    }

    /// Returns a device with this number of bytes, of places for partitions that get records, and of those that it reads.
    fn with_memory<const N: usize, const PARTITIONS: usize, const FOLLOWED: usize>(
        cluster: &Cluster,
        options: Options<'static>,
    ) -> Self {
        let memory = Box::leak(Box::new(Memory::<N, PARTITIONS, FOLLOWED>::new()));
        let mut device = Device::new(cluster, memory, options);
        (device.uptime, device.traffic.is_wanted) = (UPTIME, true);
        let (cluster, start) = (cluster.clone(), cluster.now());
        Self {
            cluster,
            start,
            options,
            device,
            store: None,
            consumers: Vec::new(),
            is_committing: false,
            problem: None,
        }
    }

    /// Loses the power, and begins again with the same store.
    fn restart(&mut self) -> Self {
        self.restart_in(&self.cluster.clone())
    }

    /// Loses the power, and begins again in another cluster.
    fn restart_in(&mut self, cluster: &Cluster) -> Self {
        let mut store = self.store.take();
        store.iter_mut().for_each(|store| store.restart(&mut fastrand::Rng::with_seed(0)));
        let mut run = Self { store, ..Self::new(cluster, self.options) };
        run.device.uptime = self.device.uptime;
        run
    }

    fn note(&mut self, text: &str) {
        self.device.traffic.note(self.cluster.now() - self.start, text);
    }

    fn send(&mut self, value: &str) {
        self.send_to("readings", Record::new(value.as_bytes()));
    }

    fn send_to(&mut self, topic: &str, record: Record<'_>) {
        self.device.kafka.try_send(topic, record).unwrap();
        self.note(&format!("- sends {}", show(record.value.unwrap())));
    }

    fn subscribe(&mut self, topic: &str) {
        self.consumers.push(self.device.kafka.subscribe(topic, Start::Oldest).unwrap());
    }

    /// Lets the device and its program do one step.
    fn step(&mut self, pause: Duration) {
        if let Some(store) = &mut self.store {
            block_on(self.device.steps.keep(store));
        }
        if !self.is_committing {
            self.poll();
        }
        if self.is_committing {
            self.commit();
        }
        self.device.step(pause);
        let problem = self.device.kafka.problems().next();
        if self.problem != problem {
            let text = problem.as_ref().map_or("no problem".into(), Problem::to_string);
            self.note(&format!("- reports: {text}"));
            self.problem = problem;
        }
    }

    /// Takes all events that have arrived. The program commits after records and gaps, before it polls again.
    fn poll(&mut self) {
        for index in 0..self.consumers.len() {
            while let Some(event) = self.consumers[index].try_poll(&mut [0; 100]) {
                self.is_committing |=
                    matches!(event, Event::Record(_) | Event::Long { .. } | Event::Missed { .. });
                self.note(&describe(&event));
                self.consumers[index].skip_rest();
            }
        }
    }

    /// Commits the records of all topics, and notes the result once there is one.
    fn commit(&mut self) {
        let results = Vec::from_iter(self.consumers.iter_mut().map(Consumer::try_commit));
        let Some(result) = results.into_iter().collect() else { return };
        self.is_committing = false;
        match result {
            Ok(()) => self.note("- has committed"),
            Err(Cause::NoOffsetStore) => {}
            Err(cause) => self.note(&format!("- cannot commit: {cause}")),
        }
    }

    /// Lets the device and its program work for some time.
    fn work(&mut self, time: Duration) {
        let end = self.cluster.now() + time;
        while self.cluster.now() < end {
            // The program looks for records ten times a second.
            self.step((end - self.cluster.now()).min(SECOND / 10));
        }
    }
}

/// Lets several devices work at the same time.
fn work(runs: &mut [&mut Run], time: Duration) {
    let end = runs[0].cluster.now() + time;
    while runs[0].cluster.now() < end {
        runs.iter_mut().for_each(|run| run.step(Duration::from_millis(10)));
    }
}

/// Returns what a program has polled.
fn describe(event: &Event<'_>) -> String {
    match event {
        Event::Record(record) => format!("- reads {}", show(record.value)),
        Event::Long { head, value_len } => {
            format!("- reads {} of {value_len} bytes", head.value.len())
        }
        Event::Missed { records } => format!("- misses {records}"),
        Event::Assigned { partition } => format!("- is assigned partition {partition}"),
        Event::Revoked { partition } => format!("- has to give up partition {partition}"),
        Event::Lost => "- has lost its partitions".into(),
        Event::Problem(cause) => format!("- is told of a problem: {cause}"),
        other => panic!("{other:?}"),
    }
}

/// Returns a value as text. Long ones are cut.
fn show(value: &[u8]) -> String {
    let end = if value.len() > 20 { "..." } else { "" };
    format!("{}{end}", value[..value.len().min(20)].escape_ascii())
}

fn cluster(partitions: i32) -> Cluster {
    let cluster = Cluster::default();
    cluster.create_topic("readings", partitions);
    cluster
}

/// Compares traffic with a file. If it is meant to be different,
/// `UPDATE_TRAFFIC=1 cargo test -p kafka-edge --test client traffic::` changes the file.
fn check(name: &str, runs: &[&Run]) {
    // Without `std`, the manifest is the one in `tests/no-std`.
    let tests = if cfg!(feature = "std") { "tests" } else { ".." };
    let path = format!("{}/{tests}/client/traffic/{name}.txt", env!("CARGO_MANIFEST_DIR"));
    let lines = |run: &&Run| run.device.traffic.lines.join("\n") + "\n";
    let found = runs.iter().map(lines).collect::<Vec<_>>().join("\n");
    if std::env::var_os("UPDATE_TRAFFIC").is_some() {
        fs::write(&path, &found).unwrap();
    }
    let expected = fs::read_to_string(&path).unwrap();
    for (found, expected) in found.lines().zip(expected.lines()) {
        assert_eq!(found, expected, "{name}");
    }
    assert_eq!(found.len(), expected.len(), "{name}");
}

#[test]
fn a_reading_each_minute() {
    let mut run = Run::new(&cluster(3), OPTIONS);
    for reading in ["20.5", "20.6", "20.7"] {
        run.send(reading);
        run.work(60 * SECOND);
    }
    run.work(600 * SECOND);
    check("a_reading_each_minute", &[&run]);
}

#[test]
fn many_readings_at_once() {
    let cluster = cluster(1);
    let mut run = Run::new(&cluster, OPTIONS.batch_size(90));
    run.device.steps.set_time(UPTIME, cluster.timestamp());
    for number in 0..24 {
        run.device.kafka.try_send("readings", Record::new(&[b'a' + number])).unwrap();
    }
    run.work(SECOND);
    check("many_readings_at_once", &[&run]);
}

#[test]
fn a_consumer() {
    let cluster = cluster(1);
    let mut run = Run::new(&cluster, OPTIONS);
    run.store = Some(Disk::default());
    run.device.uptime = SECOND;
    run.subscribe("readings");
    run.work(3 * SECOND);
    run.send("20.5");
    run.work(5 * SECOND);
    let mut again = run.restart();
    again.subscribe("readings");
    again.work(SECOND);
    check("a_consumer", &[&run, &again]);
}

#[test]
fn a_consumer_of_two_brokers() {
    let mut run = Run::new(&cluster(2), OPTIONS);
    run.device.uptime = SECOND;
    run.subscribe("readings");
    run.work(3 * SECOND);
    run.send("20.5");
    run.work(3 * SECOND);
    check("a_consumer_of_two_brokers", &[&run]);
}

#[test]
fn members_of_a_group() {
    for (release, name) in [(Release::V4_4, "a_member"), (Release::V3_9, "a_classic_member")] {
        let cluster = Cluster::new(Settings { release, ..Settings::default() });
        cluster.create_topic("readings", 2);
        let options = OPTIONS.group_id("heaters");
        let mut run = Run::new(&cluster, options);
        run.device.uptime = SECOND;
        run.subscribe("readings");
        run.work(3 * SECOND);
        run.send("20.5");
        run.work(6 * SECOND);
        while !run.device.kafka.try_leave() {
            run.device.step(SECOND);
        }
        check(name, &[&run]);
    }
}

#[test]
fn a_loss_of_power() {
    let cluster = cluster(1);
    let mut run = Run::new(&cluster, OPTIONS);
    run.store = Some(Disk::default());
    run.send("20.5");
    run.work(SECOND);
    run.send("20.6");
    run.work(Duration::from_millis(1));
    let mut again = run.restart();
    again.send("20.7");
    again.work(SECOND);
    check("a_loss_of_power", &[&run, &again]);
}

#[test]
fn a_topic_that_is_created_late() {
    let cluster = Cluster::new(Settings { creates_topics: false, ..Settings::default() });
    let mut run = Run::new(&cluster, OPTIONS);
    run.send("20.5");
    run.work(100 * SECOND);
    cluster.create_topic("readings", 1);
    run.work(60 * SECOND);
    check("a_topic_that_is_created_late", &[&run]);
}

#[test]
fn brokers_with_faults() {
    for (name, fault) in [
        ("a_silent_broker", Fault::at(ApiKey::PRODUCE, Effect::Silence)),
        ("a_broker_that_crashes", Fault::at(ApiKey::PRODUCE, Effect::Crash)),
        ("a_new_leader", Fault::at(ApiKey::PRODUCE, Effect::MoveLeaders)),
        (
            "a_broker_that_refuses_records",
            Fault {
                count: 4,
                ..Fault::at(ApiKey::PRODUCE, Effect::Refuse(ErrorCode::NotEnoughReplicas))
            },
        ),
    ] {
        let cluster = cluster(1);
        cluster.plan([fault]);
        let mut run = Run::new(&cluster, OPTIONS);
        run.send("20.5");
        run.work(60 * SECOND);
        check(name, &[&run]);
    }
}
