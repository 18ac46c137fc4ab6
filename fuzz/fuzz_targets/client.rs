//! Whatever brokers send, a client does not panic or spin, and its counts stay consistent.
//!
//! A simulated cluster answers the requests, and some of its responses are corrupted. The first 4 bytes of the input seed the
//! settings, the program and the events in the cluster. Each further byte changes the corruption from one response on. So even
//! an empty input is a whole run.
#![no_main]

use embassy_futures::block_on;
use fastrand::Rng;
use kafka_codec_fuzz::{Adversary, Flash, Wire};
use kafka_edge::{
    ApiKey, Compression, Consumer, Event, FlashStore, Kafka, Line, Login, Memory, OauthBearer,
    Options, Record, Report, Start, Status, Steps, Ticket,
};
use kafka_sim::{Cluster, Effect, Release, Service, Settings};
use libfuzzer_sys::fuzz_target;
use std::hint::black_box;
use std::time::Duration;

const BOOTSTRAP: &str = "localhost:9092";
const TOPICS: [&str; 2] = ["a", "b"];
const FLASH_SIZE: usize = 16_384;
/// The number of times that time passes between the start of a client and its loss of power.
const TICKS: usize = 150;
/// The number of steps without progress that count as endless. SCRAM takes up to 256.
const MAX_STALL: usize = 2_000;

type Store<'f> = FlashStore<Flash<'f, 1_024>, 512>;

fuzz_target!(|input: &[u8]| {
    let (seed, input) = input.split_at(input.len().min(4));
    let mut rng = Rng::with_seed(seed.iter().fold(0, |seed, byte| seed << 8 | u64::from(*byte)));
    let (login, users) = match rng.u8(..32) {
        0 => (Login::scram_sha256("user", "secret", [7; 16]), vec![]),
        1 | 2 => (
            Login::oauth_bearer(|log_in| log_in(OauthBearer { token: "t", extensions: &[] })),
            vec![],
        ),
        3..8 => (Login::plain("user", "secret"), vec![("user".into(), "secret".into())]),
        _ => (Login::NONE, vec![]),
    };
    let mut adversary = Adversary::new(rng.fork(), input, users.is_empty());
    let cluster = cluster(users, &mut rng);
    let options = options(&mut rng).sasl(login);
    let (mut flash, has_store) = (vec![0xff; FLASH_SIZE], rng.bool());
    // The second client loads what the first one was made to save.
    for _ in 0..2 {
        let (mut small, mut large) = (Memory::<2_048, 3, 4>::new(), Memory::<8_192>::new());
        let (kafka, runner) = if rng.bool() {
            kafka_edge::with_options(&mut small, options)
        } else {
            kafka_edge::with_options(&mut large, options)
        };
        let device = Device {
            steps: runner.into_steps(),
            store: has_store.then(|| Store::new(Flash(&mut flash), 0..FLASH_SIZE as u32)),
            wire: None,
        };
        device.run(kafka, &cluster, &mut adversary, &mut rng);
    }
});

fn cluster(users: Vec<(String, String)>, rng: &mut Rng) -> Cluster {
    // Kafka 3.9 makes members use the classic protocol.
    let release = if rng.u8(..3) == 0 { Release::V3_9 } else { Release::V4_4 };
    let (brokers, first_node) = (rng.u16(1..=3), rng.u16(..2));
    let cluster =
        Cluster::new(Settings { release, brokers, first_node, users, ..Settings::default() });
    match rng.u8(..16) {
        0 => cluster.imitate(Service::EventHubs),
        1 => cluster.imitate(Service::Redpanda),
        2 => cluster.imitate(Service::Kafka2_1),
        3 => cluster.disable_api(ApiKey::DESCRIBE_PRODUCERS),
        _ => {}
    }
    for topic in TOPICS {
        cluster.create_topic(topic, rng.i32(1..=2));
        cluster.append(topic, 0, Some(b"key"), b"value");
    }
    cluster
}

fn options(rng: &mut Rng) -> Options<'static> {
    let codecs = [Compression::GZIP, Compression::SNAPPY, Compression::LZ4, Compression::ZSTD];
    let options = Options::new(BOOTSTRAP)
        .seed(rng.u32(..))
        .compression(codecs.get(rng.usize(..8)).copied().unwrap_or(Compression::NONE))
        .linger(Duration::from_millis(rng.u64(..100)));
    if rng.bool() { options.group_id("group") } else { options }
}

/// Returns bytes for a value. Some are longer than the client's buffers.
fn value(rng: &mut Rng) -> Vec<u8> {
    vec![b'v'; if rng.u8(..8) == 0 { rng.usize(..3_000) } else { rng.usize(..60) }]
}

/// Lets something happen in the cluster, most often a new record.
fn disturb(cluster: &Cluster, rng: &mut Rng) {
    let topic = TOPICS[rng.usize(..2)];
    let partition = rng.i32(0..cluster.partitions(topic));
    let offset = rng.i64(0..=cluster.end_offset(topic, partition));
    let node = rng.choice(cluster.brokers()).expect("has brokers").0;
    match rng.u8(..40) {
        0 => cluster.strike(node, Effect::MoveLeaders, Duration::ZERO),
        1 => cluster.strike(node, Effect::Restart, Duration::from_millis(rng.u64(..500))),
        2 => cluster.elect_unclean(topic, partition, offset),
        3 => cluster.delete_records(topic, partition, offset),
        4 => cluster.add_partitions(topic, 1),
        5 => {
            cluster.delete_topic(topic);
            cluster.create_topic(topic, rng.i32(1..=2));
        }
        _ => cluster.append(topic, partition, None, &value(rng)),
    }
}

/// The main loop of a device, with its store and its connection.
struct Device<'d> {
    steps: Steps<'d>,
    store: Option<Store<'d>>,
    wire: Option<Wire>,
}

impl Device<'_> {
    fn run(
        mut self,
        kafka: Kafka<'_>,
        cluster: &Cluster,
        adversary: &mut Adversary,
        rng: &mut Rng,
    ) {
        self.keep();
        if rng.bool() {
            self.steps.set_time(cluster.now(), cluster.timestamp());
        }
        let mut program = Program::new(kafka, rng);
        let max_chunk = [7, 64, 1_500, usize::MAX][rng.usize(..4)];
        for _ in 0..TICKS {
            if rng.u8(..6) == 0 {
                disturb(cluster, rng);
            }
            program.act(rng);
            if let Some(wire) = &mut self.wire {
                wire.receive(adversary);
            }
            // A program that is busy leaves records in the client's buffer.
            let (is_reading, mut stall) = (rng.u8(..8) > 0, 0);
            let wake = loop {
                let (has_moved, wake) = self.step(cluster, rng.usize(1..=max_chunk));
                let has_read = is_reading && program.read(rng);
                stall = if has_moved { 0 } else { stall + 1 };
                assert!(stall < MAX_STALL, "the client spins: {}", kafka.status());
                if !has_moved && !has_read && wake > cluster.now() {
                    break wake;
                }
            };
            program.check();
            let pause = wake.min(cluster.next_event()) - cluster.now();
            cluster.advance(match rng.u16(..400) {
                0 => Duration::from_secs(1 << rng.u8(..24)),
                _ => pause.min(Duration::from_secs(20)),
            });
        }
    }

    /// Polls the client with up to `chunk` bytes. Returns `true` if bytes have moved, and the time of the next step.
    fn step(&mut self, cluster: &Cluster, chunk: usize) -> (bool, Duration) {
        let (now, mut outgoing) = (cluster.now(), [0; 300]);
        let received = self.wire.as_ref().map_or(&[][..], |wire| &wire.received);
        let received = &received[..received.len().min(chunk)];
        let step = self.steps.poll(now, received, &mut outgoing);
        assert!(step.read <= received.len() && step.wake >= now, "{step:?}");
        let (has_moved, mut wake) = (step.read + step.write > 0, step.wake);
        if has_moved {
            let wire = self.wire.as_mut().expect("bytes need a connection");
            wire.received.drain(..step.read);
            wire.send(&outgoing[..step.write]);
        }
        match step.line {
            Line::Open { host, port } => {
                // Half of the corrupt addresses lead to a broker too.
                let stream = cluster.try_connect(&format!("{host}:{port}")).ok();
                let stream = stream
                    .or_else(|| (port % 2 == 0).then(|| cluster.try_connect(BOOTSTRAP).ok())?);
                self.wire = stream.map(Wire::new);
                self.steps.connected(now, self.wire.is_some());
                wake = now;
            }
            Line::Close => self.wire = None,
            Line::Keep if !has_moved && self.wire.take_if(|wire| wire.is_closed).is_some() => {
                self.steps.connected(now, false);
                wake = now;
            }
            Line::Keep => {}
        }
        self.keep();
        (has_moved, wake)
    }

    fn keep(&mut self) {
        if let Some(store) = &mut self.store {
            block_on(self.steps.keep(store));
        }
    }
}

/// A program that produces, consumes or does both.
struct Program<'d> {
    kafka: Kafka<'d>,
    is_producer: bool,
    consumers: Vec<Consumer<'d>>,
    tickets: Vec<Ticket>,
    /// The status at the last check, with the records that were taken since.
    status: Status,
}

impl<'d> Program<'d> {
    fn new(kafka: Kafka<'d>, rng: &mut Rng) -> Self {
        let role = rng.u8(..3);
        let (consumers, tickets, status) = (vec![], vec![], kafka.status());
        let mut program = Self { kafka, is_producer: role != 0, consumers, tickets, status };
        if role != 1 {
            program.subscribe(rng);
        }
        program
    }

    fn subscribe(&mut self, rng: &mut Rng) {
        // A topic has one consumer at a time.
        self.consumers.clear();
        for topic in TOPICS {
            let start = if rng.bool() { Start::Oldest } else { Start::Newest };
            // Corrupt metadata can claim more partitions than there are slots.
            self.consumers.extend(self.kafka.subscribe(topic, start));
        }
    }

    fn act(&mut self, rng: &mut Rng) {
        match rng.u8(..100) {
            0..20 if self.is_producer => (0..rng.u8(1..4)).for_each(|_| self.send(rng)),
            20..28 => self.consumers.iter_mut().for_each(|consumer| _ = consumer.try_commit()),
            28 => _ = self.kafka.try_leave(),
            29..34 if !self.consumers.is_empty() => self.subscribe(rng),
            _ => {}
        }
    }

    fn send(&mut self, rng: &mut Rng) {
        let (key, value) = ([rng.u8(..)], value(rng));
        let key = rng.bool().then_some(&key[..]);
        let partition = (rng.u8(..8) == 0).then(|| rng.i32(0..2));
        let record = Record { key, partition, ..Record::new(&value) };
        if let Ok(ticket) = self.kafka.try_send(TOPICS[rng.usize(..2)], record) {
            self.tickets.push(ticket);
            self.status.taken += 1;
        }
    }

    /// Polls for an event or a chunk of each topic. Returns `true` if there was any.
    fn read(&mut self, rng: &mut Rng) -> bool {
        let (mut buffer, mut has_read) = ([0; 256], false);
        for consumer in &mut self.consumers {
            // Some long records are abandoned.
            if rng.u8(..64) > 0 {
                match consumer.try_rest(&mut buffer) {
                    Some(Ok(0) | Err(_)) => {}
                    chunk => {
                        assert!(chunk.and_then(Result::ok) <= Some(buffer.len()));
                        has_read |= chunk.is_some();
                        continue;
                    }
                }
            } else if rng.bool() {
                consumer.skip_rest();
            }
            let Some(event) = consumer.try_poll(&mut buffer) else { continue };
            has_read = true;
            match event {
                Event::Record(record) => {
                    assert_eq!(record.headers.iter().count(), record.headers.len())
                }
                Event::Long { head, value_len } => {
                    assert!(head.value.len() <= value_len, "{event:?}")
                }
                _ => {}
            }
        }
        has_read
    }

    fn check(&mut self) {
        let (old, new) = (&self.status, self.kafka.status());
        assert_eq!(new.taken, old.taken, "{new:?}");
        assert!(
            new.delivered >= old.delivered && new.refused >= old.refused,
            "{old:?}, then {new:?}"
        );
        assert!(new.delivered + new.refused + new.in_flight <= new.taken, "{new:?}");
        assert!(new.stored <= new.taken && new.lost + new.discarded <= new.refused, "{new:?}");
        if new != *old {
            self.tickets.retain(|ticket| self.kafka.try_outcome(*ticket).is_none());
            assert!(
                new.waiting() > 0 || self.tickets.is_empty(),
                "a record has no outcome: {new:?}"
            );
            black_box((new.to_string(), Report::from(&new).to_string()));
            self.kafka.problems().for_each(|problem| _ = black_box(problem.to_string()));
        }
        self.status = new;
    }
}
