//! The cluster has changed while the sensor slept.

use super::sensor::Sensor;
use super::{DEVICE, MINUTE, OPTIONS, SECOND, TOPIC, cluster, log, one_broker};
use kafka_edge::{ApiKey, Cause, ErrorCode, Limit, Login, Options, Promise, Start};
use kafka_sim::{Cluster, Effect, Fault, Release, Settings};
use test_support::items::Items;

/// Checks that a sensor with only WRITE is in no doubt after a change, and is quick again at the next wake.
#[track_caller]
fn survives(cluster: &Cluster, change: impl FnOnce(&mut Sensor<'_>)) -> Vec<u32> {
    let mut sensor = Sensor::new(cluster, OPTIONS);
    cluster.set_readable(TOPIC, false);
    (0..2).for_each(|_| _ = sensor.wake());
    change(&mut sensor);
    sensor.cluster.set_readable(TOPIC, false);
    let (_, status) = sensor.wake();
    assert_eq!((status.promise, status.uncertain), (Promise::Once, 0));
    assert_eq!(sensor.wake().0.flights, [[ApiKey::PRODUCE]]);
    assert_eq!(sensor.cluster.complaints(), []);
    log(&sensor.cluster, 0)
}

#[test]
fn the_leader_has_moved() {
    let cluster = cluster(Settings::default());
    let moved =
        survives(&cluster, |_| cluster.plan([Fault::at(ApiKey::PRODUCE, Effect::MoveLeaders)]));
    assert_eq!(moved, [0, 1, 2, 3]);
}

#[test]
fn the_leader_has_another_address() {
    let cluster = cluster(Settings::default());
    cluster.add_alias("bootstrap:9092");
    let leader = cluster.leader(TOPIC, 0).unwrap();
    let moved = survives(&cluster, |sensor| {
        sensor.options = Options::new("bootstrap:9092").device_id(DEVICE);
        sensor.wake();
        cluster.move_broker(leader, "elsewhere", 9092);
    });
    assert_eq!(moved, [0, 1, 2, 3, 4]);
}

#[test]
fn the_topic_was_recreated() {
    let cluster = one_broker();
    let recreated = survives(&cluster, |_| {
        cluster.delete_topic(TOPIC);
        cluster.create_topic(TOPIC, 1);
    });
    assert_eq!(recreated, [2, 3]);
}

#[test]
fn another_cluster_has_the_address_and_has_given_the_producer_id_away() {
    for release in [Release::V4_4, Release::V3_9] {
        let [old, new] =
            [(); 2].map(|()| cluster(Settings { brokers: 1, release, ..Settings::default() }));
        new.set_cluster_id("rebuilt");
        let (mut sensor, mut other) = (Sensor::new(&old, OPTIONS), Sensor::new(&new, OPTIONS));
        other.readings = 100;
        (0..2).for_each(|_| _ = sensor.wake());
        (0..3).for_each(|_| _ = other.wake());
        sensor.cluster = new.clone();
        let (_, status) = sensor.wake();
        assert_eq!((status.cluster_changes, status.promise), (1, Promise::Once));
        other.wake();
        assert_eq!(log(&new, 0), [100, 101, 102, 2, 103]);
    }
}

#[test]
fn a_changed_bootstrap_list_overrules_the_store() {
    let (old, new) =
        (one_broker(), cluster(Settings { brokers: 1, port: 7000, ..Settings::default() }));
    new.set_cluster_id("new");
    let moved = survives(&old, |sensor| {
        (sensor.cluster, sensor.options) =
            (new.clone(), Options::new("localhost:7000").device_id(DEVICE));
        assert_eq!(sensor.wake().0.connections, 2, "one finds the new cluster, and one uses it");
    });
    assert_eq!(moved, [2, 3, 4]);
}

#[test]
fn a_broker_that_was_downgraded_is_asked_for_its_versions() {
    let cluster = one_broker();
    let mut sensor = Sensor::new(&cluster, OPTIONS);
    sensor.wake();
    cluster.limit_api(ApiKey::PRODUCE, 0..=11);
    assert_eq!(sensor.wake().1.promise, Promise::Once);
    assert_eq!(sensor.wake().0.flights, [[ApiKey::METADATA], [ApiKey::PRODUCE]]);
    assert_eq!(log(&cluster, 0), [0, 1, 2]);
}

#[test]
fn brokers_that_were_upgraded_take_one_round_trip() {
    let cluster = cluster(Settings::default());
    cluster.limit_api(ApiKey::PRODUCE, 0..=11);
    let mut sensor = Sensor::new(&cluster, OPTIONS);
    (0..3).for_each(|_| _ = sensor.wake());
    cluster.limit_api(ApiKey::PRODUCE, 0..=13);
    (0..260).for_each(|_| _ = sensor.wake());
    assert_eq!(sensor.wake().0.flights, [[ApiKey::PRODUCE]]);
}

#[test]
fn wakes_shorter_than_the_timeout_get_past_a_silent_leader() {
    let cluster = one_broker();
    cluster.add_alias("bootstrap:9092");
    let mut sensor = Sensor::new(&cluster, Options::new("bootstrap:9092").device_id(DEVICE));
    sensor.wake();
    // The sensor learns this address, and the broker then gives it up.
    cluster.move_broker(1, "silent", 9092);
    for host in ["silent", "localhost", "localhost", "localhost"] {
        cluster.move_broker(
            1,
            host,
            9092 + u16::from(host == "localhost") * sensor.readings as u16,
        );
        sensor.boot(|awake| {
            awake.measure();
            awake.work(4 * SECOND);
        });
    }
    assert_eq!(log(&cluster, 0), [0, 1, 2, 3, 4]);
}

#[test]
fn a_refused_password_leaves_nothing_in_doubt() {
    let cluster = cluster(Settings {
        users: vec![("sensor".into(), "secret".into())],
        ..Settings::default()
    });
    cluster.set_readable(TOPIC, false);
    let login = |password| OPTIONS.sasl(Login::plain("sensor", password));
    let mut sensor = Sensor::new(&cluster, login("secret"));
    sensor.wake();
    sensor.options = login("wrong");
    sensor.boot(|awake| {
        awake.measure();
        awake.work(10 * SECOND);
        let problem = awake.kafka.status().problem.unwrap();
        assert_eq!(
            (problem.cause(), problem.api()),
            (Cause::Authentication(ErrorCode::SaslAuthenticationFailed), None)
        );
    });
    sensor.options = login("secret");
    assert_eq!((sensor.wake().1.promise, log(&cluster, 0)), (Promise::Once, vec![0, 1, 2]));
}

#[test]
fn the_brokers_can_be_changed_at_run_time() {
    for has_store in [false, true] {
        let cluster = one_broker();
        let options = Options::new("gone:9092").device_id(DEVICE).retry_backoff(10 * MINUTE);
        Sensor { has_store, ..Sensor::new(&cluster, options) }.boot(|awake| {
            awake.measure();
            awake.work(MINUTE);
            assert_eq!(awake.kafka.set_brokers("a:b, :"), Err(Cause::InvalidAddress));
            assert_eq!(
                awake.kafka.set_brokers(&"a:1,".repeat(100)),
                Err(Cause::Limit(Limit::Settings))
            );
            for list in ["gone:1,localhost:9092", "localhost:9092"].repeat(20) {
                awake.kafka.set_brokers(list).unwrap();
            }
            assert!(awake.within(5 * SECOND, |awake| awake.kafka.status().waiting() == 0));

            awake.kafka.set_brokers("gone:9092").unwrap();
            awake.measure();
            awake.work(MINUTE);
            assert_eq!(awake.kafka.status().problem.unwrap().address(), Some("gone:9092"));
            awake.kafka.set_brokers("localhost").unwrap();
            awake.deliver();
            assert_eq!(awake.kafka.status().problem, None);
        });
        assert_eq!(log(&cluster, 0), [0, 1]);
    }
}

#[test]
fn a_restored_backup_loses_no_record_to_the_sequence_numbers_of_its_original() {
    for behind in 1..8 {
        let cluster = one_broker();
        cluster.set_readable(TOPIC, false);
        let mut sensor = Sensor::new(&cluster, OPTIONS);
        sensor.wake();
        let backup = sensor.flash.fork();
        (0..behind).for_each(|_| _ = sensor.wake());
        sensor.flash = backup;
        assert_eq!(sensor.wake().1.promise, Promise::AtLeastOnce);
        assert_eq!(log(&cluster, 0), Vec::from_iter(0..behind + 2));
    }
}

#[test]
fn a_topic_can_change_to_the_timestamps_of_its_broker() {
    let cluster = one_broker();
    let change = |_: &mut Sensor<'_>| {
        cluster.configure_topic(TOPIC, "message.timestamp.type", "LogAppendTime")
    };
    assert_eq!(survives(&cluster, change), [0, 1, 2, 3]);
}

#[test]
fn a_new_firmware_can_join_a_group() {
    let cluster = one_broker();
    let mut sensor = Sensor::new(&cluster, OPTIONS);
    sensor.wake();
    sensor.options = OPTIONS.group_id("sensors");
    sensor.boot(|awake| {
        let mut readings = awake.kafka.subscribe(TOPIC, Start::Oldest).unwrap();
        awake.measure();
        assert!(awake.within(MINUTE, |_| readings.try_record().is_some()));
        assert_eq!((awake.cost.flights[0][0], awake.cost.connections), (ApiKey::API_VERSIONS, 1));
    });
}

#[test]
fn the_hint_of_a_partition_that_a_key_has_left_costs_nothing() {
    for (before, after) in [(1, 7), (6, 100), (100, 10)] {
        let cluster = one_broker();
        let resize = |count| {
            cluster.delete_topic(TOPIC);
            cluster.create_topic(TOPIC, count);
        };
        resize(before);
        let mut sensor = Sensor { key: Some(b"sensor-7"), ..Sensor::new(&cluster, OPTIONS) };
        sensor.wake();
        if after > before {
            cluster.add_partitions(TOPIC, after)
        } else {
            resize(after)
        }
        (0..3).for_each(|_| _ = sensor.wake());
        let (cost, _) = sensor.wake();
        assert_eq!(cost.flights.len(), 1, "{before} to {after}: {cost:?}");
    }
}
