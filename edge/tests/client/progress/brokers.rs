//! Clusters with many brokers, changing brokers, and few API versions.

use super::*;
use kafka_codec::{ApiKey, ErrorCode};
use kafka_edge::Start;
use kafka_sim::{Effect, Fault, Service};

#[test]
fn every_partition_is_written_and_read_however_many_brokers_lead_them() {
    for brokers in [6, 12, 30] {
        let cluster = cluster(brokers);
        cluster.create_topic("readings", 12);
        let mut rig = Rig::new(&cluster, OPTIONS);
        let mut readings = rig.device.kafka.subscribe("readings", Start::Oldest).unwrap();
        let sent: Vec<_> = (0..12).map(|partition| format!("{partition:02}")).collect();
        for (partition, value) in (0..).zip(&sent) {
            rig.send_to("readings", partition, value);
        }
        let mut read = rig.read(&mut readings, 12, 2 * MINUTE);
        read.sort();
        assert_eq!(read, sent, "{brokers} brokers");
        assert_eq!(cluster.complaints(), []);
    }
}

#[test]
fn a_broker_that_retires_during_an_outage_is_not_the_only_one_to_be_tried() {
    for node in 1..=3 {
        let cluster = cluster(3);
        cluster.create_topic("readings", 1);
        cluster.add_alias("bootstrap:9092");
        let mut rig = Rig::new(&cluster, Options::new("bootstrap:9092"));
        rig.send("readings", "before");
        rig.flush(SECOND);
        cluster.set_online(false);
        rig.send("readings", "during");
        rig.work(20 * MINUTE);
        cluster.remove_broker(node);
        rig.work(20 * MINUTE);
        cluster.set_online(true);
        rig.flush(2 * MINUTE);
        assert_eq!(log(&cluster, "readings", 0), "before during");
    }
}

#[test]
fn the_bootstrap_list_finds_a_cluster_whose_brokers_have_all_moved() {
    let cluster = cluster(3);
    cluster.create_topic("readings", 1);
    cluster.add_alias("bootstrap:9092");
    let mut rig = Rig::new(&cluster, Options::new("bootstrap:9092"));
    rig.send("readings", "before");
    rig.flush(SECOND);
    (1..=3).for_each(|node| cluster.move_broker(node, &format!("new-{node}"), 9092));
    rig.send("readings", "after");
    rig.flush(MINUTE);
    assert_eq!(log(&cluster, "readings", 0), "before after");
}

#[test]
fn host_names_have_up_to_253_bytes() {
    for len in [81, 253] {
        let host = "h".repeat(len);
        let cluster = Cluster::new(Settings { host: host.clone(), ..Settings::default() });
        cluster.create_topic("readings", 3);
        let mut rig = Rig::new(&cluster, Options::new(&host));
        (0..3).for_each(|partition| _ = rig.send_to("readings", partition, "20.5"));
        rig.flush(MINUTE);
        assert_eq!(rig.device.kafka.status().delivered, 3);
    }
}

fn round_trip(cluster: &Cluster, disk: Option<Disk>) {
    cluster.create_topic("readings", 1);
    let mut rig = Rig::new(cluster, OPTIONS).with_store(disk);
    let mut readings = rig.device.kafka.subscribe("readings", Start::Oldest).unwrap();
    rig.send("readings", "20.5");
    assert_eq!(rig.read(&mut readings, 1, MINUTE), ["20.5"]);
    assert_eq!((rig.causes(), cluster.complaints()), (vec![], vec![]));
}

#[test]
fn any_version_of_fetch_from_4_on_is_enough() {
    for version in 4..=13 {
        for disk in [None, Some(Disk::default())] {
            let cluster = cluster(1);
            cluster.limit_api(ApiKey::FETCH, 4..=version);
            round_trip(&cluster, disk);
        }
    }
}

#[test]
fn the_api_versions_of_other_services_are_enough() {
    for service in [Service::EventHubs, Service::Redpanda, Service::WarpStream, Service::Kafka2_1] {
        let cluster = cluster(3);
        cluster.imitate(service);
        round_trip(&cluster, None);
    }
}

#[test]
fn a_refused_recovery_is_retried_with_a_growing_backoff() {
    let cluster = cluster(1);
    cluster.create_topic("readings", 1);
    let refusal = Effect::Refuse(ErrorCode::KafkaStorageError);
    cluster.plan([Fault { count: u32::MAX, ..Fault::at(ApiKey::LIST_OFFSETS, refusal) }]);
    let mut rig = Rig::new(&cluster, OPTIONS).with_store(Some(Disk::default()));
    rig.send("readings", "20.5");
    rig.work(10 * MINUTE);
    assert_eq!(rig.causes(), [Cause::Refused(ErrorCode::KafkaStorageError)]);
    assert!(cluster.requests(ApiKey::LIST_OFFSETS) < 150, "{:?}", cluster.traffic());
    cluster.clear_faults();
    rig.flush(MINUTE);
}
