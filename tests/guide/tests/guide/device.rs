//! The tutorial's device, as it is printed, on kafka-sim. It skips and reorders no committed command, and each offset that it
//! gets holds its reading.

use crate::link::Link;
use crate::simulated::{Socket, World};
use crate::tutorial::log_in::log_in;
use crate::tutorial::run::{Board, Job, TIMEOUT_MS, run};
use embassy_futures::select::{Either3, select3};
use embedded_io::ErrorKind;
use fastrand::Rng;
use kafka_codec::api::constants::ListOffsetsTimestamp;
use kafka_codec::record::{ControlType, Record, hash_key};
use kafka_codec::session::{Leader, io::Error};
use kafka_codec::{ErrorCode, Remedy};
use kafka_sim::{Cluster, Effect, Fault, Service, Settings};
use std::cell::{Cell, RefCell};
use std::io;
use std::time::Duration;

const READINGS: usize = 30;
const DAY: Duration = Duration::from_secs(86_400);

struct Device<'w> {
    world: &'w World,
    password: Option<&'w str>,
    bootstraps: Cell<usize>,
    /// The partition and offset of each delivered reading.
    delivered: RefCell<Vec<(i32, i64)>>,
    saved_offset: Cell<i64>,
    /// For each boot, the saved offset and the handled commands. One that is too large has no value.
    boots: RefCell<Vec<(i64, Vec<Command>)>>,
    remedies: RefCell<Vec<Remedy>>,
}

type Command = (i64, Option<Vec<u8>>);

fn reading(number: usize) -> Vec<u8> {
    format!("{number:370}").into_bytes()
}

impl Board for Device<'_> {
    type Error = io::Error;
    type Network = ();
    type Socket<'a>
        = Socket<'a>
    where
        Self: 'a;

    async fn connect<'a>(
        &'a self,
        (): &'a mut (),
        leader: Option<&'a Leader>,
    ) -> Result<Socket<'a>, Error<io::Error>> {
        let brokers = self.world.cluster.brokers();
        let address = match leader {
            Some(leader) => format!("{}:{}", leader.host, leader.port),
            None => brokers[self.bootstraps.replace(self.bootstraps.get() + 1) % brokers.len()]
                .1
                .clone(),
        };
        self.world.sleep(2).await;
        let mut socket =
            self.world.connect(&address, Duration::from_millis(TIMEOUT_MS)).map_err(Error::Io)?;
        if let Some(password) = self.password {
            log_in(&mut socket, "alice", password).await?;
        }
        Ok(socket)
    }

    async fn log_and_sleep(&self, error: Error<io::Error>, time_ms: u32) {
        self.remedies.borrow_mut().push(error.remedy());
        self.world.sleep(time_ms.into()).await;
    }

    fn timestamp(&self) -> i64 {
        self.world.cluster.timestamp()
    }

    async fn reading(&self) -> impl AsRef<[u8]> {
        let number = self.delivered.borrow().len();
        if number == READINGS {
            std::future::pending::<()>().await;
        }
        reading(number)
    }

    async fn delivered(&self, partition: i32, offset: i64) {
        self.delivered.borrow_mut().push((partition, offset));
    }

    async fn obey(&self, command: Record<'_>) {
        self.world.sleep(20).await;
        self.handle((command.offset, command.value.map(Vec::from)));
    }

    fn report_too_large(&self, offset: i64) {
        self.handle((offset, None));
    }

    fn saved_offset(&self) -> i64 {
        self.saved_offset.get()
    }

    async fn save_offset(&self, offset: i64) {
        self.world.sleep(5).await;
        assert_ne!(self.saved_offset.replace(offset), offset, "this wears the flash");
    }
}

impl<'w> Device<'w> {
    fn new(world: &'w World, saved_offset: i64) -> Self {
        let (bootstraps, saved_offset) = (Cell::new(0), Cell::new(saved_offset));
        let (delivered, boots, remedies) = Default::default();
        Self { world, password: None, bootstraps, delivered, saved_offset, boots, remedies }
    }

    fn handle(&self, command: Command) {
        self.boots.borrow_mut().last_mut().unwrap().1.push(command);
    }

    /// Runs both jobs for this time, or until all is done or a job gives up.
    fn boot(&self, time: Duration) -> Result<(), Error<io::Error>> {
        self.boots.borrow_mut().push((self.saved_offset.get(), vec![]));
        let done = async {
            let end = || self.world.cluster.end_offset("commands", 0);
            while self.delivered.borrow().len() < READINGS || self.saved_offset.get() != end() {
                self.world.sleep(1_000).await;
            }
        };
        let jobs =
            select3(run(self, (), Job::SendReadings), run(self, (), Job::ObeyCommands), done);
        match self.world.run(time, jobs) {
            Some(Either3::First(error) | Either3::Second(error)) => Err(error),
            _ => Ok(()),
        }
    }

    /// Compares what the device has done with the logs. Returns the number of readings that are stored more than once.
    fn check(&self) -> usize {
        let cluster = &self.world.cluster;
        let partition = hash_key(b"boiler-7") % cluster.partitions("readings");
        let stored = cluster.records("readings", partition, 0);
        assert_eq!(self.delivered.borrow().len(), READINGS);
        for (number, place) in self.delivered.borrow().iter().enumerate() {
            let record = stored.iter().find(|record| (partition, record.offset) == *place).unwrap();
            assert_eq!(
                (record.key.as_deref(), &record.value),
                (Some(&b"boiler-7"[..]), &reading(number))
            );
        }

        let committed = cluster
            .records("commands", 0, 0)
            .into_iter()
            .filter(|record| record.value.starts_with(b"do"));
        let committed =
            Vec::from_iter(committed.map(|record| {
                (record.offset, Some(record.value).filter(|value| value.len() < 256))
            }));
        let mut reached = 0;
        for (saved_offset, handled) in self.boots.borrow().iter() {
            let is_valid = *saved_offset <= cluster.end_offset("commands", 0);
            let first = committed.partition_point(|command| is_valid && command.0 < *saved_offset);
            assert!(first <= reached, "a command is skipped");
            assert_eq!(Some(&handled[..]), committed.get(first..first + handled.len()));
            reached = reached.max(first + handled.len());
        }
        assert_eq!(reached, committed.len());
        assert_eq!(cluster.complaints(), []);
        stored.len() - READINGS
    }
}

/// Returns a cluster with commands, some of which are aborted or too large. Each batch fits in the device's incoming buffer.
fn world(rng: &mut Rng) -> World {
    let cluster = Cluster::new(Settings {
        brokers: rng.u16(3..8),
        first_node: rng.u16(..2),
        ..Settings::default()
    });
    cluster.create_topic("readings", rng.i32(1..60));
    cluster.create_topic("commands", rng.i32(1..3));
    let world = World::new(cluster);
    for batch in 0..40 {
        let end = rng.choice([None, Some(ControlType::Commit), Some(ControlType::Abort)]).unwrap();
        let verb = if end == Some(ControlType::Abort) { "undo" } else { "do" };
        let mut values = Vec::from_iter(
            (0..rng.u8(1..5)).map(|index| format!("{verb} {batch}.{index}").into_bytes()),
        );
        if rng.u8(..5) == 0 {
            let len = rng.choice([240, 300]).unwrap();
            rng.choice(&mut values).unwrap().resize(len, b' ');
        }
        world.append("commands", &values, batch, end);
    }
    world.cluster.advance(Duration::from_secs(1));
    world
}

#[test]
fn the_device_loses_nothing_through_faults_quotas_and_resets() {
    let (seeds, mut remedies) =
        (if std::env::var_os("THOROUGH").is_some() { 3_000 } else { 200 }, vec![]);
    for seed in 0..seeds {
        println!("seed {seed}");
        let rng = &mut Rng::with_seed(seed);
        let world = &world(rng);
        let deleted = rng.choice([0, 0, 10]).unwrap();
        world.cluster.delete_records("commands", 0, deleted);
        world.cluster.plan(Fault::of_seed(seed));
        world.cluster.plan([Fault {
            skip: rng.u32(..40),
            count: 3,
            ..Fault::new(Effect::MoveLeaders)
        }]);
        world.cluster.set_fetch_quota(rng.bool().then(|| rng.u32(300..1_000)));
        world.cluster.set_produce_quota(rng.bool().then(|| rng.u32(20..1_000)));

        let device =
            Device::new(world, rng.choice([ListOffsetsTimestamp::EARLIEST, 0, 1_000_000]).unwrap());
        for _ in 0..rng.u8(..10) {
            let most = rng.choice([100, 2_000, 40_000]).unwrap();
            device.boot(Duration::from_millis(rng.u64(..most))).unwrap();
            world.cluster.advance(Duration::from_secs(1));
        }
        device.boot(DAY).unwrap();
        device.check();
        remedies.extend(device.remedies.take());
    }
    assert!(
        [Remedy::Repeat, Remedy::Wait, Remedy::Locate, Remedy::Seek]
            .iter()
            .all(|remedy| remedies.contains(remedy))
    );
}

#[test]
fn quotas_cause_no_duplicate_and_no_new_connection_on_any_service() {
    for service in [
        None,
        Some(Service::EventHubs),
        Some(Service::Redpanda),
        Some(Service::WarpStream),
        Some(Service::Kafka2_1),
    ] {
        let world = &world(&mut Rng::with_seed(1));
        service.into_iter().for_each(|service| world.cluster.imitate(service));
        // The device has to wait for longer than its timeout.
        world.cluster.set_produce_quota(Some(5));
        world.cluster.set_fetch_quota(Some(300));
        let device = Device::new(world, ListOffsetsTimestamp::EARLIEST);
        device.boot(DAY).unwrap();
        assert_eq!(device.check(), 0);
        let remedies = device.remedies.take();
        assert!(
            remedies.len() >= READINGS - 1 && remedies.iter().all(|remedy| *remedy == Remedy::Wait),
            "{service:?}"
        );
    }
}

#[test]
fn a_new_device_can_begin_at_the_end() {
    let world = &world(&mut Rng::with_seed(1));
    let device = Device::new(world, ListOffsetsTimestamp::LATEST);
    device.boot(DAY).unwrap();
    let end = world.cluster.end_offset("commands", 0);
    world.cluster.append("commands", 0, None, b"do it");
    world.cluster.advance(Duration::from_secs(1));
    device.boot(DAY).unwrap();
    assert_eq!(device.boots.take(), [(-1, vec![]), (end, vec![(end, Some(b"do it".into()))])]);
}

#[test]
fn the_device_gives_up_without_a_permission() {
    let world = &world(&mut Rng::with_seed(1));
    world.cluster.set_writable("readings", false);
    let Err(Error::Kafka(error)) = Device::new(world, 0).boot(DAY) else { panic!() };
    assert_eq!(error, ErrorCode::TopicAuthorizationFailed.into());
}

#[test]
fn the_device_logs_in_and_gives_up_with_a_wrong_password() {
    let users = vec![("alice".into(), "secret".into())];
    let world = &World::new(Cluster::new(Settings { users, ..Settings::default() }));
    ["readings", "commands"].into_iter().for_each(|topic| world.cluster.create_topic(topic, 3));
    let error = Device { password: Some("wrong"), ..Device::new(world, 0) }.boot(DAY).unwrap_err();
    assert_eq!(error.remedy(), Remedy::GiveUp, "{error}");
    let device = Device { password: Some("secret"), ..Device::new(world, 0) };
    device.boot(DAY).unwrap();
    assert_eq!(device.check(), 0);
}

/// A board that can move between threads, and never does anything.
struct Idle;

impl Board for Idle {
    type Error = ErrorKind;
    type Network = Link;
    type Socket<'a> = &'a mut Link;

    async fn connect<'a>(
        &'a self,
        link: &'a mut Link,
        _: Option<&'a Leader>,
    ) -> Result<&'a mut Link, Error<ErrorKind>> {
        Ok(link)
    }

    async fn log_and_sleep(&self, _: Error<ErrorKind>, _: u32) {}

    fn timestamp(&self) -> i64 {
        0
    }

    async fn reading(&self) -> impl AsRef<[u8]> {
        []
    }

    async fn delivered(&self, _: i32, _: i64) {}

    async fn obey(&self, _: Record<'_>) {}

    fn report_too_large(&self, _: i64) {}

    fn saved_offset(&self) -> i64 {
        0
    }

    async fn save_offset(&self, _: i64) {}
}

#[test]
fn tokio_can_spawn_a_job() {
    fn spawn(_: impl Future + Send + 'static) {}
    spawn(async { run(&Idle, Link::default(), Job::SendReadings).await });
}
