//! Changes of the cluster, the firmware and the device.

use crate::rig::*;
use kafka_sensor::{Config, Doubt, Sensor};
use kafka_sim::{Cluster, Effect, Release, Service, Settings};

#[test]
fn every_service_gets_each_record_once() {
    let services = [Service::EventHubs, Service::Redpanda, Service::WarpStream, Service::Kafka2_1];
    for service in services.map(Some).into_iter().chain([None]) {
        let (cluster, flash) =
            (cluster_with(Settings { release: Release::V3_9, ..Settings::default() }), chip());
        service.into_iter().for_each(|service| cluster.imitate(service));
        wake(&CONFIG, &flash, &cluster, &["1"]);
        let mut sensor = boot(&CONFIG, &flash);
        sensor.send(b"2").unwrap();
        leave_in_doubt(&mut sensor, &cluster, Effect::CutResponse(0));
        cluster.advance(10 * DAY);
        assert_eq!(wake(&CONFIG, &flash, &cluster, &["3"]).uncertain, 0);
        assert_eq!(log(&cluster), ["1", "2", "3"], "{service:?}");
        assert_eq!(cluster.complaints(), []);
    }
}

#[test]
fn the_partition_is_javas_and_stays_when_the_topic_grows() {
    // Java's hash of this key is -790332482.
    let (config, java) = (Config::new("localhost:9092", TOPIC, b"foobar"), -790_332_482 & i32::MAX);
    let (cluster, flash) = (cluster(), chip());
    cluster.add_partitions(TOPIC, 6);
    wake(&config, &flash, &cluster, &["1"]);
    cluster.add_partitions(TOPIC, 4);
    cluster.strike(cluster.leader(TOPIC, java % 7).unwrap(), Effect::MoveLeaders, MINUTE);
    assert_eq!(wake(&config, &flash, &cluster, &["2"]).uncertain, 0);
    assert_eq!(cluster.values(TOPIC, java % 7), [b"1", b"2"]);

    wake(&config.partition(9), &flash, &cluster, &["3"]);
    assert_eq!(cluster.values(TOPIC, 9), [b"3"]);
}

#[test]
fn a_recreated_topic_gets_the_waiting_records() {
    let (cluster, flash) = (cluster(), chip());
    wake(&CONFIG, &flash, &cluster, &["1"]);
    cluster.delete_topic(TOPIC);
    cluster.create_topic(TOPIC, 1);
    assert_eq!(wake(&CONFIG, &flash, &cluster, &["2"]).uncertain, 0);
    assert_eq!((log(&cluster), cluster.complaints()), (vec!["2".into()], vec![]));
}

#[test]
fn the_producer_id_is_not_used_in_another_cluster() {
    let settings = || Settings { release: Release::V3_9, ..Settings::default() };
    let (old, new, flash) = (cluster_with(settings()), cluster_with(settings()), chip());
    new.set_cluster_id("new");
    // The first producer of the new cluster has the same id, and has used the same sequence numbers.
    let other = chip();
    ["a", "b"].iter().for_each(|value| _ = wake(&CONFIG, &other, &new, &[value]));
    wake(&CONFIG, &flash, &old, &["1"]);
    wake(&CONFIG, &flash, &new, &["2"]);
    assert_eq!(log(&new), ["a", "b", "2"]);
}

fn with_batch_in_doubt() -> (Cluster, Chip) {
    let (cluster, flash) = (cluster(), chip());
    let mut sensor = boot(&CONFIG, &flash);
    sensor.send(b"1").unwrap();
    leave_in_doubt(&mut sensor, &cluster, Effect::CutResponse(0));
    sensor.send(b"2").unwrap();
    (cluster, flash)
}

#[test]
fn other_brokers_of_the_same_cluster_keep_the_guarantee() {
    let (cluster, flash) = with_batch_in_doubt();
    let status = wake(&Config::new("localhost:9094", TOPIC, b"boiler-7"), &flash, &cluster, &[]);
    assert_eq!((log(&cluster).len(), status.uncertain), (2, 0));
}

#[test]
fn another_topic_gets_the_backlog() {
    let (cluster, flash) = with_batch_in_doubt();
    let (largest, topic) = ("x".repeat(296), "t".repeat(64));
    boot(&CONFIG, &flash).send(largest.as_bytes()).unwrap();
    cluster.create_topic(&topic, 1);
    let status = wake(&Config::new("localhost:9092", &topic, b"boiler-7"), &flash, &cluster, &[]);
    assert_eq!(cluster.values(&topic, 0), [b"1", b"2", largest.as_bytes()]);
    assert_eq!((status.uncertain, status.doubt), (1, Some(Doubt::TargetChanged)));
}

#[test]
fn a_clone_takes_its_own_producer_id() {
    let (cluster, flash) = (cluster(), chip());
    wake(&CONFIG, &flash, &cluster, &["1"]);
    boot(&CONFIG, &flash).send(b"2").unwrap();
    let copy = Chip { model: flash.model.fork(), erased: 0xff };
    wake(&CONFIG, &flash, &cluster, &["3"]);
    let status = wake(&CONFIG.device_id(b"other"), &copy, &cluster, &["4"]);
    assert_eq!(log(&cluster), ["1", "2", "3", "2", "4"]);
    assert_eq!((status.uncertain, status.doubt), (1, Some(Doubt::Inherited)));
}

#[test]
fn rejected_sequence_numbers_are_counted_and_do_not_stall() {
    let (cluster, flash) = (cluster(), chip());
    wake(&CONFIG, &flash, &cluster, &["1"]);
    let backup = Chip { model: flash.model.fork(), erased: 0xff };
    wake(&CONFIG, &flash, &cluster, &["2", "3"]);
    let status = wake(&CONFIG, &backup, &cluster, &["4"]);
    assert_eq!(log(&cluster), ["1", "2", "3", "4"]);
    assert_eq!(status.doubt, Some(Doubt::OutOfSequence));
}

#[test]
fn a_record_that_no_longer_fits_the_buffer_is_refused() {
    let (cluster, flash) = (cluster(), chip());
    let mut sensor = Sensor::open_with(&CONFIG, flash.clone(), 0..0x4000, [0; 2_000]).unwrap();
    sensor.send(&[0; 1_000]).unwrap();
    assert_eq!(wake(&CONFIG, &flash, &cluster, &["2"]).refused, 1);
    assert_eq!(log(&cluster), ["2"]);
}
