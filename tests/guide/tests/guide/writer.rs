//! A `PartitionWriter` on kafka-sim. Each offset that `deliver` returns holds its readings, and each duplicate follows an error with
//! the remedy `Settle`.

use crate::simulated::World;
use embedded_io_async::{Read, Write};
use fastrand::Rng;
use kafka_codec::record::{PartitionWriter, Record, hash_key};
use kafka_codec::session::io::{Error, Timed, TimedError};
use kafka_codec::{ApiKey, AsyncConnection, ErrorCode, Remedy};
use kafka_sim::{Cluster, Effect, Fault, Settings};
use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

type Failure = Error<TimedError<io::Error>>;

const KEY: &[u8] = b"boiler-7";
const TOPIC: &str = "readings";
const DAY: Duration = Duration::from_secs(86_400);

/// A device that takes new connections for each attempt.
struct Device<'w> {
    world: &'w World,
    bootstraps: usize,
    /// The partition of the last leader.
    partition: i32,
    remedies: Vec<Remedy>,
}

impl<'w> Device<'w> {
    fn new(world: &'w World) -> Self {
        Self { world, bootstraps: 0, partition: -1, remedies: vec![] }
    }

    async fn connect(
        &self,
        address: &str,
    ) -> Result<impl Read<Error = TimedError<io::Error>> + Write + use<'w>, Failure> {
        let world = self.world;
        world.sleep(2).await;
        let socket =
            world.connect(address).map_err(|error| Error::Io(TimedError::Socket(error)))?;
        Ok(Timed(socket, move || world.sleep(30_000)))
    }

    async fn attempt(&mut self, writer: &mut PartitionWriter<'_>) -> Result<i64, Failure> {
        let (brokers, incoming, outgoing) =
            (self.world.cluster.brokers(), &mut [0; 256], &mut [0; 512]);
        self.bootstraps += 1;
        let bootstrap = self.connect(&brokers[self.bootstraps % brokers.len()].1).await?;
        let mut kafka = AsyncConnection::new(bootstrap, "boiler-7", incoming, outgoing);
        let leader = kafka.find_leader_for(writer).await?;
        self.partition = leader.partition;
        kafka.restart(self.connect(&format!("{}:{}", leader.host, leader.port)).await?);
        kafka.deliver(writer).await
    }

    fn push(&self, writer: &mut PartitionWriter<'_>, value: &str) {
        let (timestamp, value) = (self.world.cluster.timestamp(), Some(value.as_bytes()));
        writer.push(Record { timestamp, key: Some(KEY), value, ..Record::default() }).unwrap();
    }

    /// Returns the offset of the writer's records, or cancels sending them after this time.
    fn send(&mut self, writer: &mut PartitionWriter<'_>, time: Duration) -> Option<i64> {
        self.world.run(time, async {
            loop {
                let error = match self.attempt(writer).await {
                    Ok(offset) => return offset,
                    Err(error) => error,
                };
                assert!(!matches!(error.remedy(), Remedy::GiveUp | Remedy::Split), "{error}");
                self.remedies.push(error.remedy());
                self.world.sleep(error.throttle_time_ms().max(1_000).into()).await;
            }
        })
    }

    fn send_one(&mut self, writer: &mut PartitionWriter<'_>, value: &str) -> i64 {
        self.push(writer, value);
        self.send(writer, DAY).unwrap()
    }
}

fn writer() -> PartitionWriter<'static> {
    PartitionWriter::for_key(TOPIC, KEY, vec![0; 1_000].leak())
}

fn world(settings: Settings, partitions: i32) -> World {
    let cluster = Cluster::new(Settings { creates_topics: false, ..settings });
    cluster.create_topic(TOPIC, partitions);
    World::new(cluster)
}

/// Returns the values in all partitions.
fn stored(cluster: &Cluster) -> Vec<String> {
    let values =
        (0..cluster.partitions(TOPIC)).flat_map(|partition| cluster.values(TOPIC, partition));
    values.map(|value| String::from_utf8(value).unwrap()).collect()
}

/// The fate of a reading.
#[derive(Debug, Default)]
struct Reading {
    /// The number of copies in the final topics, and the most in a topic that was deleted.
    copies: usize,
    deleted: usize,
    settles: usize,
    is_delivered: bool,
}

/// A device whose address leads to either of two clusters.
struct Story<'w> {
    worlds: &'w [World; 2],
    rng: Rng,
    device: Device<'w>,
    writer: PartitionWriter<'static>,
    readings: BTreeMap<String, Reading>,
}

impl Story<'_> {
    /// Passes each reading and its number of copies in a topic that is about to end.
    fn count(&mut self, cluster: &Cluster, note: fn(&mut Reading, usize)) {
        // Late requests arrive.
        cluster.advance(Duration::from_secs(60));
        let stored = stored(cluster);
        for (value, reading) in &mut self.readings {
            note(reading, stored.iter().filter(|stored| *stored == value).count());
        }
    }

    fn disturb(&mut self) {
        let (cluster, rng) = (&self.device.world.cluster, &mut self.rng);
        let at_produce = |effect| cluster.plan([Fault::at(ApiKey::PRODUCE, effect)]);
        match rng.u8(..16) {
            0 => self.device.world = &self.worlds[rng.usize(..2)],
            1 => cluster.add_partitions(TOPIC, rng.i32(1..4)),
            2 => {
                let partitions = rng.i32(1..=cluster.partitions(TOPIC));
                self.count(cluster, |reading, count| reading.deleted = reading.deleted.max(count));
                cluster.delete_topic(TOPIC);
                cluster.create_topic(TOPIC, partitions);
            }
            3 => at_produce(Effect::Refuse(ErrorCode::from_code(
                rng.choice([45, 47, 49, 59]).unwrap(),
            ))),
            4 => cluster.plan(Fault::of_seed(rng.u64(..))),
            5 => cluster.set_produce_quota(rng.bool().then(|| rng.u32(20..1_000))),
            6 => cluster.plan([Fault::new(Effect::MoveLeaders)]),
            7..10 => at_produce(Effect::CutResponse(rng.usize(..40))),
            _ => {}
        }
    }

    /// Sends a batch through disturbances and cancellations, unless the program drops it.
    fn send_batch(&mut self) -> Vec<Remedy> {
        let first = self.readings.len();
        let values =
            Vec::from_iter((first..first + self.rng.usize(1..4)).map(|number| number.to_string()));
        for value in &values {
            self.device.push(&mut self.writer, value);
            self.readings.insert(value.clone(), Reading::default());
        }
        let is_delivered = loop {
            self.disturb();
            let most = self.rng.choice([60, 2_000, 100_000]).unwrap();
            let time = Duration::from_millis(self.rng.u64(..most));
            if let Some(offset) = self.device.send(&mut self.writer, time) {
                let cluster = &self.device.world.cluster;
                let records = cluster.records(TOPIC, self.device.partition, offset);
                let found = records.iter().map(|record| str::from_utf8(&record.value).unwrap());
                assert_eq!(Vec::from_iter(found.take(values.len())), values);
            }
            if self.writer.is_empty() {
                break true;
            } else if self.rng.u8(..8) == 0 {
                self.writer.clear();
                break false;
            }
        };
        let remedies = std::mem::take(&mut self.device.remedies);
        for value in &values {
            let reading = self.readings.get_mut(value).unwrap();
            reading.settles = remedies.iter().filter(|remedy| **remedy == Remedy::Settle).count();
            reading.is_delivered = is_delivered;
        }
        remedies
    }
}

#[test]
fn each_reading_is_stored_once_unless_an_error_says_otherwise() {
    let seeds = if std::env::var_os("THOROUGH").is_some() { 3_000 } else { 150 };
    let (mut remedies, mut duplicates) = (vec![], 0);
    for seed in 0..seeds {
        println!("seed {seed}");
        let mut rng = Rng::with_seed(seed);
        let worlds = &[(); 2].map(|()| {
            world(Settings { brokers: rng.u16(3..6), ..Settings::default() }, rng.i32(1..8))
        });
        // The second cluster has given the first producer ids to others.
        worlds[1].cluster.set_cluster_id("second");
        for _ in 0..8 {
            Device::new(&worlds[1]).send_one(&mut writer(), "other");
        }
        let device = Device::new(&worlds[0]);
        let mut story = Story { worlds, rng, device, writer: writer(), readings: BTreeMap::new() };
        (0..20).for_each(|_| remedies.extend(story.send_batch()));
        worlds.iter().for_each(|world| {
            story.count(&world.cluster, |reading, count| reading.copies += count)
        });
        for (value, reading) in &story.readings {
            let allowed = usize::from(reading.is_delivered)..=1 + reading.settles;
            assert!(allowed.contains(&reading.copies.max(reading.deleted)), "{value}: {reading:?}");
            duplicates += usize::from(reading.copies > 1);
        }
    }
    assert!(duplicates > 0);
    assert!(
        [Remedy::Repeat, Remedy::Locate, Remedy::Settle]
            .iter()
            .all(|remedy| remedies.contains(remedy))
    );
}

#[test]
fn faults_of_brokers_and_links_cause_no_duplicate_and_keep_the_order() {
    for seed in 0..if std::env::var_os("THOROUGH").is_some() { 1_000 } else { 50 } {
        let world = &world(Settings::default(), 7);
        world.cluster.plan(Fault::of_seed(seed));
        let (device, writer) = (&mut Device::new(world), &mut writer());
        let values = Vec::from_iter((0..30).map(|number| number.to_string()));
        for (offset, value) in (0..).zip(&values) {
            assert_eq!(device.send_one(writer, value), offset, "seed {seed}");
        }
        world.cluster.advance(Duration::from_secs(60));
        assert_eq!(
            (stored(&world.cluster), device.partition),
            (values, hash_key(KEY) % 7),
            "seed {seed}"
        );
        assert_eq!(world.cluster.complaints(), [], "seed {seed}");
    }
}
