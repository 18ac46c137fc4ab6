//! The life of a device that sends records, and may read a topic, while things go wrong. All of it follows from a seed.

use embassy_futures::block_on;
use fastrand::Rng;
use kafka_edge::{
    Compression, Kafka, Memory, Options, Ram, Record, SendError, Start, Status, Store,
};
use kafka_sim::{Cluster, Effect, Fault, Release, Settings};
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;
use test_support::device::{Device, UPTIME};
use test_support::disk::Disk;
use test_support::items::{Item, Items};
use unsigned_varint::{decode, encode};

/// The number of records.
const COUNT: u64 = 200;

const TOPICS: [&str; 2] = ["readings", "alarms"];

/// The topic that the device reads, and the number of its records.
const COMMANDS: (&str, u8) = ("commands", 20);

/// The size of the largest batch that the topics accept.
const LARGEST: usize = 500;

/// The time in which all records have to be delivered. Faults last up to 20 seconds.
const END: Duration = Duration::from_secs(600);

/// A mistake of a client, which it makes at each start.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Flaw {
    None,
    /// It takes a new producer id.
    NewId,
    /// It leaves out a sequence number.
    LostSequence,
}

impl Flaw {
    /// Changes what the client has stored, so that it makes the mistake.
    fn plant(self, disk: &mut Disk) {
        match self {
            Self::None => {}
            Self::NewId => change_partitions(disk, PRODUCER_ID, 1_000),
            Self::LostSequence => change_partitions(disk, DONE, 1),
        }
    }
}

// The positions of numbers in the value of a partition, as in `docs/spec/store-format.md`.
const PRODUCER_ID: usize = 9;
pub(crate) const SEQUENCE: usize = 11;
const DONE: usize = 15;

/// Adds to a number in the value of each partition.
pub(crate) fn change_partitions(disk: &mut Disk, position: usize, add: u64) {
    for value in disk.values.values_mut().filter(|value| value.ends_with(&[0xfb])) {
        let mut numbers: Vec<_> = value.split_inclusive(|byte| *byte < 0x80).collect();
        let mut buffer = encode::u64_buffer();
        numbers[position] =
            encode::u64(decode::u64(numbers[position]).unwrap().0 + add, &mut buffer);
        *value = numbers.concat();
    }
}

struct Life {
    seed: u64,
    cluster: Cluster,
    compression: Compression,
    linger: Duration,
    has_store: bool,
    topics: &'static [&'static str],
    /// The times at which topics are created or grow, the last one first, with the number of new partitions.
    changes: RefCell<Vec<(Duration, &'static str, i32)>>,
    /// The commands that the device has not got yet, if it reads them.
    commands: RefCell<BTreeSet<u8>>,
    /// `true` if the device has a network until the next loss of power.
    has_network: Cell<bool>,
    /// `true` if the device knows the time.
    has_clock: bool,
    /// The longest time between two steps.
    pause: Duration,
    /// The number of steps, and of calls of the store, until the power fails.
    power: Rc<Cell<u32>>,
}

/// Sends records while these faults happen. Returns those that have happened, or what is wrong at the end.
pub(crate) fn life(seed: u64, flaw: Flaw, faults: Vec<Fault>) -> Result<BTreeSet<String>, String> {
    let mut random = Rng::with_seed(seed);
    let release = *random.choice(&[Release::V4_4, Release::V3_9]).unwrap();
    let topics = &TOPICS[..random.usize(1..=2)];
    let has_store = flaw != Flaw::None || random.bool();
    let codecs = [Compression::NONE, Compression::LZ4, Compression::GZIP, Compression::ZSTD];
    let mut disk = Disk::default();
    let life = Life {
        seed,
        cluster: Cluster::new(Settings { release, creates_topics: false, ..Settings::default() }),
        compression: *random.choice(&codecs).unwrap(),
        linger: Duration::from_millis(*random.choice(&[0, 5, 500]).unwrap()),
        has_store,
        topics,
        changes: RefCell::default(),
        commands: RefCell::default(),
        has_network: Cell::new(true),
        has_clock: random.bool(),
        pause: Duration::from_millis(random.u64(1..300)),
        power: disk.power.clone(),
    };
    for topic in topics {
        let created_at = Duration::from_secs(*random.choice(&[0, 0, 0, 5, 50]).unwrap());
        let grows_at = created_at + Duration::from_secs(random.u64(..100));
        let changes = [created_at, grows_at].map(|time| (time, *topic, random.i32(1..=3)));
        life.changes.borrow_mut().extend(changes);
    }
    life.changes.borrow_mut().sort_by_key(|change| std::cmp::Reverse(change.0));
    if random.bool() {
        life.send_commands(random.i32(1..=3));
    }
    life.cluster.plan(faults.clone());

    let mut losses = if has_store { random.u32(..10) } else { 0 };
    let mut met = BTreeSet::new();
    let size = random.u8(..3);
    loop {
        life.power.set(if losses > 0 { random.u32(..1_000) } else { u32::MAX });
        life.has_network.set(losses == 0 || random.u8(..4) > 0);
        let status = match (has_store, size) {
            (true, 0) => life.run::<1_024, 3>(&mut disk),
            (true, 1) => life.run::<2_048, 12>(&mut disk),
            (true, _) => life.run::<16_384, 8>(&mut disk),
            (false, 0) => life.run::<1_024, 3>(&mut Ram),
            (false, 1) => life.run::<2_048, 8>(&mut Ram),
            (false, _) => life.run::<16_384, 8>(&mut Ram),
        };
        if let Some(status) = status? {
            // Late requests arrive.
            life.cluster.advance(Duration::from_secs(20));
            life.check(status.refused)?;
            break;
        }
        // In half an hour, brokers forget a producer whose records have no time.
        let off = *random.choice(&[100, 1_000, 10_000, 1_800_000]).unwrap();
        life.cluster.advance(Duration::from_millis(off));
        disk.restart(&mut random);
        flaw.plant(&mut disk);
        losses -= 1;
        met.insert(POWER.into());
    }
    let left = life.cluster.faults();
    let happened = faults.iter().zip(&left).filter(|(fault, left)| left.count < fault.count);
    met.extend(happened.map(|(fault, _)| kind(fault)));
    Ok(met)
}

/// The name of a loss of power.
pub(crate) const POWER: &str = "LossOfPower";

/// Returns the name of a fault.
pub(crate) fn kind(fault: &Fault) -> String {
    match fault.effect {
        Effect::CutResponse(1..) => "CutResponse".into(),
        effect => format!("{effect:?}"),
    }
}

impl Life {
    /// Lets the device work until all records are delivered or refused. Returns `None` if the power fails before.
    fn run<const N: usize, const PARTITIONS: usize>(
        &self,
        store: &mut impl Store,
    ) -> Result<Option<Status>, String> {
        let end = self.cluster.now() + END;
        let mut memory: Memory<N, PARTITIONS> = Memory::new();
        let brokers =
            if self.has_network.get() { "localhost:9092,localhost:9093" } else { "nowhere:9092" };
        let options = Options::new(brokers)
            .compression(self.compression)
            .linger(self.linger)
            .seed(self.seed as u32);
        let mut device = Device::new(&self.cluster, &mut memory, options);
        let reads = !self.commands.borrow().is_empty();
        let mut commands =
            reads.then(|| device.kafka.subscribe(COMMANDS.0, Start::Oldest).unwrap());
        if self.has_clock {
            device.steps.set_time(UPTIME, self.cluster.timestamp());
        }
        loop {
            self.change_topics();
            block_on(device.steps.keep(store));
            let Some(power) = self.power.get().checked_sub(1) else { return Ok(None) };
            self.power.set(power);
            if let Some(commands) = &mut commands
                && let Some(Item::Record(command)) = commands.try_item()
            {
                self.commands.borrow_mut().remove(&command.value[0]);
                commands.try_commit();
            }
            let status = device.kafka.status();
            let is_done = status.taken == COUNT && status.waiting() == 0;
            if is_done && self.commands.borrow().is_empty() {
                return Ok(Some(status));
            } else if status.taken < COUNT {
                self.send(device.kafka, status.taken);
            }
            device.step(self.pause);
            if self.cluster.now() > end {
                return Err(format!("no end: {status:?}, without {:?}", self.commands.borrow()));
            }
        }
    }

    /// Creates topics, or adds partitions to them, if it is time.
    fn change_topics(&self) {
        let mut changes = self.changes.borrow_mut();
        while let Some((_, topic, count)) = changes.pop_if(|change| change.0 <= self.cluster.now())
        {
            // The other change of the topic comes later.
            if !changes.iter().any(|change| change.1 == topic) {
                self.cluster.add_partitions(topic, count);
                continue;
            }
            self.cluster.create_topic(topic, count);
            self.cluster.configure_topic(topic, "max.message.bytes", &LARGEST.to_string());
            if !self.has_clock && !self.has_store {
                // Otherwise, brokers forget the producer after 10 minutes.
                self.cluster.configure_topic(topic, "message.timestamp.type", "LogAppendTime");
            }
        }
    }

    /// Creates the topic that the device reads, with all its records.
    fn send_commands(&self, partitions: i32) {
        self.cluster.create_topic(COMMANDS.0, partitions);
        let mut memory: Memory<4096> = Memory::new();
        let mut sender = Device::new(&self.cluster, &mut memory, Options::new("localhost:9092"));
        for number in 0..COMMANDS.1 {
            let partition = Some(i32::from(number) % partitions);
            let value = [number];
            let record = Record { partition, ..Record::new(&value) };
            sender.kafka.try_send(COMMANDS.0, record).unwrap();
            self.commands.borrow_mut().insert(number);
        }
        while sender.kafka.status().waiting() > 0 {
            sender.step(Duration::from_secs(1));
        }
    }

    /// Returns a random value that begins with its number.
    fn value(&self, number: u64) -> Vec<u8> {
        let mut random = Rng::with_seed(self.seed ^ number << 32);
        let len = match random.u8(..) {
            0..10 => LARGEST + 100,
            10..30 => LARGEST / 2,
            _ => random.usize(..20),
        };
        let rest = std::iter::repeat_with(|| random.u8(..)).take(len);
        format!("{number}:").into_bytes().into_iter().chain(rest).collect()
    }

    /// Sends a record, if there is room.
    fn send(&self, kafka: Kafka<'_>, number: u64) {
        let mut random = Rng::with_seed(self.seed ^ number);
        let (key, value) = ([random.u8(..9)], self.value(number));
        let record = Record {
            key: random.bool().then_some(&key),
            partition: (random.u8(..4) == 0).then_some(0),
            ..Record::new(&value)
        };
        let topic = random.choice(self.topics).unwrap();
        if let Err(SendError::TooLarge { .. }) = kafka.try_send(topic, record) {
            let short = number.to_string();
            let _ = kafka.try_send(topic, Record { value: Some(short.as_bytes()), ..record });
        }
    }

    /// Checks that the cluster has each record once and in order, and that the client did nothing wrong. `refused` is the
    /// number of records that the client has given up.
    fn check(&self, refused: u64) -> Result<(), String> {
        let mut found = BTreeSet::new();
        for (topic, partition) in
            TOPICS.into_iter().flat_map(|topic| (0..6).map(move |index| (topic, index)))
        {
            let mut last = None;
            for value in self.cluster.values(topic, partition) {
                let text = value.split(|byte| *byte == b':').next().unwrap_or_default();
                let number = String::from_utf8_lossy(text).parse().map_err(|_| "damaged")?;
                let place = format!("{number} after {last:?} in {topic} {partition}");
                if value != text && value != self.value(number) {
                    return Err(format!("damaged: {place}"));
                } else if !found.insert(number) {
                    return Err(format!("doubled: {place}"));
                } else if last > Some(number) {
                    return Err(format!("out of order: {place}"));
                }
                last = Some(number);
            }
        }
        let missing: Vec<_> = (0..COUNT).filter(|number| !found.contains(number)).collect();
        if let Some(lost) = missing.iter().find(|number| self.value(**number).len() <= LARGEST) {
            return Err(format!("lost: {lost} of {missing:?}"));
        } else if refused != missing.len() as u64 {
            return Err(format!("{refused} refused instead of {missing:?}"));
        }
        match self.cluster.complaints() {
            complaints if complaints.is_empty() => Ok(()),
            complaints => Err(format!("{complaints:?}")),
        }
    }
}
