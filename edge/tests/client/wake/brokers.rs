//! A sensor whose partitions are on several brokers.

use super::sensor::Sensor;
use super::{DEVICE, MINUTE, OPTIONS, SECOND, TOPIC, cluster, log};
use kafka_edge::{Options, Record, Selection, Start};
use kafka_sim::{Cluster, Settings};
use std::time::Duration;

const KEYS: [&[u8]; 3] = [b"a", b"b", b"c"];

/// Returns a cluster with another topic, of which each broker leads a partition. Each has three replicas.
fn with_topic(brokers: u16, other: &str) -> Cluster {
    let cluster = cluster(Settings { brokers, ..Settings::default() });
    cluster.create_topic(other, brokers.into());
    cluster
}

/// Returns the duration and the connections of a wake with a reading and a check for commands in one partition.
fn wake(sensor: &mut Sensor<'_>, partition: i32) -> (Duration, usize) {
    let cluster = sensor.cluster.clone();
    cluster.advance(10 * MINUTE);
    let start = cluster.now();
    sensor.boot(|awake| {
        awake.measure();
        let partitions = [partition];
        let selection = Selection::new().partitions(&partitions);
        awake.finish(&mut awake.kafka.subscribe("commands", selection).unwrap());
        (cluster.now() - start, awake.cost.connections)
    })
}

#[test]
fn commands_come_from_the_leader_of_the_readings_if_that_has_a_copy() {
    for bootstrap in ["localhost:9092", "localhost:9093", "localhost:9094"] {
        for (partition, key) in (0..3).zip(KEYS) {
            let cluster = with_topic(3, "commands");
            cluster.add_partitions(TOPIC, 12);
            let mut sensor = Sensor {
                key: Some(key),
                ..Sensor::new(&cluster, Options::new(bootstrap).device_id(DEVICE))
            };
            (0..2).for_each(|_| _ = wake(&mut sensor, partition));
            let (time, connections) = wake(&mut sensor, partition);
            assert!(time < SECOND / 2 && connections == 1, "{time:?}, {connections}");
        }
    }
}

#[test]
fn a_reading_does_not_wait_for_the_turn_of_a_broker_without_commands() {
    for (partition, key) in (0..8).zip(KEYS.into_iter().cycle()) {
        let cluster = with_topic(8, "commands");
        cluster.add_partitions(TOPIC, 12);
        let mut sensor = Sensor { key: Some(key), ..Sensor::new(&cluster, OPTIONS) };
        (0..2).for_each(|_| _ = wake(&mut sensor, partition));
        for _ in 0..6 {
            let (time, _) = wake(&mut sensor, partition);
            assert!(time < SECOND, "{partition}: {time:?}");
        }
    }
}

#[test]
fn wakes_that_reach_only_one_broker_starve_none() {
    let cluster = with_topic(3, "alarms");
    let partition =
        (0..3).find(|index| cluster.leader("alarms", *index) != cluster.leader(TOPIC, 0));
    let mut sensor = Sensor::new(&cluster, OPTIONS);
    for round in 0..40 {
        cluster.advance(10 * MINUTE);
        sensor.boot(|awake| {
            awake.measure();
            awake.kafka.try_send("alarms", Record { partition, ..Record::new(b"hot") }).unwrap();
            awake.work(if round < 2 { MINUTE } else { SECOND * 7 / 10 });
        });
    }
    let counts = [log(&cluster, 0).len(), cluster.values("alarms", partition.unwrap()).len()];
    assert!(counts.iter().all(|count| *count > 30), "{counts:?}");
}

#[test]
fn a_long_poll_moves_to_the_leader_of_the_readings() {
    for bootstrap in ["localhost:9092", "localhost:9093", "localhost:9094"] {
        let cluster = with_topic(3, "commands");
        let options = Options::new(bootstrap).device_id(DEVICE).fetch_max_wait(5 * MINUTE);
        Sensor::new(&cluster, options).boot(|awake| {
            let mut commands = awake.kafka.subscribe("commands", Start::Oldest).unwrap();
            awake.finish(&mut commands);
            for _ in 0..100 {
                awake.measure();
                awake.work(2 * SECOND);
            }
            assert!(awake.cost.connections < 10, "{}", awake.cost.connections);
        });
    }
}
