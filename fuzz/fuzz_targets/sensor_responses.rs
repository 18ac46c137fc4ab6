//! Whatever brokers send, kafka-sensor does not panic or spin, and its counts stay consistent. Once the responses are valid
//! again, it delivers what waits, and reads its commands to their end.
//!
//! A simulated cluster answers the requests, and some of its responses are corrupted. The first 4 bytes of the input seed the
//! settings, the program and the events in the cluster. Each further byte changes the corruption from one response on, and in
//! some runs these bytes also take the place of a response.
#![no_main]

use fastrand::Rng;
use kafka_codec_fuzz::{Adversary, Flash, Modem, stored};
use kafka_sensor::sasl::{Mechanism, Plain, Scram, Sha256};
use kafka_sensor::{Cause, Commands, Config, Sensor, Status};
use kafka_sim::{Cluster, Effect, Release, Service, Settings};
use libfuzzer_sys::fuzz_target;
use std::time::Duration;

const TOPIC: &str = "a";
const FLASH_SIZE: usize = 4_096;
const WAKES: usize = 3;
/// The most steps of a wake.
const STEPS: usize = 80;
/// The number of steps within which the sensor has to deliver a full store to honest brokers.
const MAX_RECOVERY: usize = 2_000;

type Store<'a> = Sensor<'a, Flash<'a, 512>>;

fuzz_target!(|input: &[u8]| {
    let (seed, input) = input.split_at(input.len().min(4));
    let mut rng = Rng::with_seed(seed.iter().fold(0, |seed, byte| seed << 8 | u64::from(*byte)));
    let (new_mechanism, users): (Option<fn() -> Box<dyn Mechanism>>, _) = match rng.u8(..64) {
        0 => (Some(|| Box::new(Scram::<Sha256>::new("user", "secret", [7; 15])) as _), vec![]),
        1..16 => (
            Some(|| Box::new(Plain { username: "user", password: "secret" }) as _),
            vec![("user".into(), "secret".into())],
        ),
        _ => (None, vec![]),
    };
    // The simulator accepts a login only if it has users. Otherwise the adversary does, which the last wake lacks.
    let can_recover = new_mechanism.is_none() || !users.is_empty();
    let adversary = Adversary::new(rng.fork(), input, users.is_empty());
    let (cluster, config) = (cluster(users, &mut rng), config(&mut rng));
    // Half of the runs read the log that they write as their commands, with a buffer for each start.
    let (has_commands, buffer_len) = (rng.bool(), rng.usize(14..200));
    let mut memory = vec![0; (WAKES + 1) * buffer_len];
    let mut buffers = memory.chunks_mut(buffer_len).filter(|_| has_commands);
    let mut commands = || Some(Commands::new(TOPIC, 0, buffers.next()?).expect("is valid"));
    let mut modem = Modem::new(&cluster, &mut rng);
    (modem.adversary, modem.new_mechanism) = (Some(adversary), new_mechanism);
    let (mut flash, mut count) = (vec![0xff; FLASH_SIZE], 0);
    let raw = if rng.u8(..4) == 0 { input } else { &[] };

    for _ in 0..WAKES {
        let mut sensor = open(&config, &mut flash);
        let mut status = sensor.status();
        modem.commands = commands();
        for _ in 0..rng.usize(..STEPS) {
            if status.waiting == 0 || rng.u8(..8) == 0 {
                count += send(&mut sensor, cluster.timestamp(), &mut rng);
            }
            if rng.u8(..6) == 0 {
                disturb(&cluster, &mut rng);
            }
            if let Some(wire) = modem.wire.as_mut().filter(|_| rng.u8(..16) == 0) {
                wire.received.extend(raw);
            }
            modem.step(&mut sensor);
            check(&mut status, sensor.status(), count);
        }
        // Otherwise, the power fails.
        if rng.bool() {
            let now = modem.now();
            match &mut modem.commands {
                Some(commands) => commands.stop(&mut sensor, now),
                None => sensor.stop(now),
            }
        }
        modem.close();
    }

    (modem.adversary, modem.commands) = (None, commands());
    let mut sensor = open(&config, &mut flash);
    let mut status = sensor.status();
    let is_done = !can_recover || (0..MAX_RECOVERY).any(|_| modem.step(&mut sensor));
    assert!(is_done, "the sensor is stuck: {:?}", sensor.status());
    check(&mut status, sensor.status(), count);
});

fn cluster(users: Vec<(String, String)>, rng: &mut Rng) -> Cluster {
    let release = if rng.u8(..3) == 0 { Release::V3_9 } else { Release::V4_4 };
    let (brokers, first_node) = (rng.u16(1..=3), rng.u16(..2));
    let cluster =
        Cluster::new(Settings { release, brokers, first_node, users, ..Settings::default() });
    match rng.u8(..16) {
        0 => cluster.imitate(Service::EventHubs),
        1 => cluster.imitate(Service::Redpanda),
        2 => cluster.imitate(Service::Kafka2_1),
        _ => {}
    }
    cluster.create_topic(TOPIC, rng.i32(1..=2));
    cluster
}

fn config(rng: &mut Rng) -> Config<'static> {
    Config::new("localhost:9092", TOPIC, b"key")
        .drop_oldest(rng.bool())
        .max_search_bytes([0, 300, 65_536, 65_536][rng.usize(..4)])
        .producer_id_expiration(Duration::from_secs(if rng.u8(..4) == 0 { 86_400 } else { 0 }))
}

fn open<'a>(config: &'a Config<'a>, flash: &'a mut [u8]) -> Store<'a> {
    Sensor::open(config, Flash(flash), 0..FLASH_SIZE as u32).expect("opens its own store")
}

/// Returns the number of records that were stored. Some values are too large for the buffer.
fn send(sensor: &mut Store<'_>, now: i64, rng: &mut Rng) -> u32 {
    let value = vec![b'v'; if rng.u8(..8) == 0 { rng.usize(..400) } else { rng.usize(..40) }];
    let sent = match rng.u8(..4) {
        0 => sensor.send_at(&value, now - rng.i64(0..200_000_000)),
        _ => sensor.send(&value),
    };
    assert!(matches!(sent, Ok(()) | Err(Cause::Full | Cause::TooLarge)), "{sent:?}");
    sent.is_ok().into()
}

/// Lets something happen in the cluster, most often a record of another producer, which a search has to pass.
fn disturb(cluster: &Cluster, rng: &mut Rng) {
    let partition = rng.i32(0..cluster.partitions(TOPIC));
    let offset = rng.i64(0..=cluster.end_offset(TOPIC, partition));
    let node = rng.choice(cluster.brokers()).expect("has brokers").0;
    match rng.u8(..40) {
        0 => cluster.strike(node, Effect::MoveLeaders, Duration::ZERO),
        1 => cluster.strike(node, Effect::Restart, Duration::from_millis(rng.u64(..500))),
        2 => cluster.elect_unclean(TOPIC, partition, offset),
        3 => cluster.delete_records(TOPIC, partition, offset),
        4 => cluster.add_partitions(TOPIC, 1),
        5 => {
            cluster.delete_topic(TOPIC);
            cluster.create_topic(TOPIC, rng.i32(1..=2));
        }
        _ => cluster.append(TOPIC, partition, None, b"other"),
    }
}

/// Checks that `new` accounts for `count` records and takes nothing back, and replaces `old` with it.
fn check(old: &mut Status, new: Status, count: u32) {
    assert_eq!((stored(&new), new.lost), (count, 0), "{new:?}");
    let counts = |of: &Status| [of.delivered, of.refused, of.dropped, of.uncertain];
    let has_grown = counts(old).into_iter().zip(counts(&new)).all(|(old, new)| new >= old);
    assert!(has_grown && new.uncertain <= count, "{old:?}, then {new:?}");
    assert_eq!((new.refused > 0, new.uncertain > 0), (new.refusal.is_some(), new.doubt.is_some()));
    *old = new;
}
