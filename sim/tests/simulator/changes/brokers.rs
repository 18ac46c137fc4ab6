//! Brokers that are added, moved and removed.

use super::*;
use kafka_sim::Effect;
use std::io::{ErrorKind, Read};

fn advertised(stream: Stream) -> Vec<(i32, String, i32)> {
    with(stream, |kafka| {
        let brokers = kafka.call(&MetadataRequest::default()).unwrap().brokers;
        brokers.iter().map(|own| (own.node_id, own.host.into(), own.port)).collect()
    })
}

#[test]
fn a_new_broker_leads_partitions_after_a_rebalance() {
    let cluster = cluster();
    cluster.add_partitions("t", 3);
    cluster.append("t", 3, None, b"kept");
    cluster.add_broker(9, "::1", 19_092);
    assert_eq!(advertised(cluster.connect("[::1]:19092").unwrap())[3], (9, "::1".into(), 19_092));
    let leaders = || [0, 1, 2, 3].map(|partition| cluster.leader("t", partition).unwrap());
    assert!(!leaders().contains(&9));
    cluster.rebalance();
    assert_eq!(leaders(), [1, 2, 3, 9]);
    assert_eq!(cluster.values("t", 3), [b"kept"]);
}

#[test]
fn a_moved_broker_closes_its_connections_and_its_old_address() {
    let cluster = cluster();
    let mut old = dial(&cluster, 1);
    cluster.move_broker(1, "elsewhere", 1_234);
    assert_eq!(old.read(&mut [0]).unwrap(), 0);
    assert_eq!(cluster.connect("localhost:9092").unwrap_err().kind(), ErrorKind::ConnectionRefused);
    assert_eq!(advertised(dial(&cluster, 2))[0], (1, "elsewhere".into(), 1_234));
    assert_eq!(produce(&cluster, cluster.connect("elsewhere:1234").unwrap(), 0), Ok(0));
}

#[test]
fn a_removed_broker_hands_over_records_producers_and_groups() {
    let cluster = cluster();
    produce(&cluster, dial(&cluster, 1), 0).unwrap();
    with(dial(&cluster, 1), |kafka| commit(kafka, 1)).unwrap();
    let mut old = dial(&cluster, 1);
    cluster.remove_broker(1);
    assert_eq!(old.read(&mut [0]).unwrap(), 0);
    assert!(cluster.connect("localhost:9092").is_err());
    assert_eq!(advertised(dial(&cluster, 2)).iter().map(|own| own.0).collect::<Vec<_>>(), [2, 3]);
    // The new leader recognizes the retry.
    assert_eq!(produce(&cluster, dial_leader(&cluster), 0), Ok(0));
    assert_eq!(cluster.values("t", 0), [b"0"]);
    assert_eq!(cluster.committed_offset("g", "t", 0), Some(1));
    assert_eq!(with(dial(&cluster, 2), |kafka| commit(kafka, 0)), Ok(()));
}

#[test]
fn the_only_replica_moves_with_its_records() {
    let cluster = Cluster::new(Settings { replicas: 1, ..Settings::default() });
    cluster.create_topic("t", 1);
    cluster.append("t", 0, None, b"kept");
    cluster.strike(2, Effect::Restart, DAY);
    cluster.remove_broker(1);
    assert_eq!(cluster.leader("t", 0), Some(3));
    assert_eq!(cluster.values("t", 0), [b"kept"]);
}

#[test]
fn an_alias_leads_to_the_running_brokers_in_turn() {
    let cluster = cluster();
    cluster.add_alias("balancer:9092");
    cluster.strike(2, Effect::Restart, DAY);
    let connect = || cluster.connect("balancer:9092");
    let results = [0, 0, 1].map(|sequence| produce(&cluster, connect().unwrap(), sequence));
    assert_eq!(results, [Ok(0), Err(ErrorCode::NotLeaderOrFollower), Ok(1)]);
    assert!(advertised(connect().unwrap()).iter().all(|(_, host, _)| host == "localhost"));
    for node in [1, 3] {
        cluster.strike(node, Effect::Restart, DAY);
    }
    assert_eq!(connect().unwrap_err().kind(), ErrorKind::ConnectionRefused);
}

#[test]
#[should_panic(expected = "localhost:9093 is in use")]
fn two_brokers_cannot_share_an_address() {
    cluster().move_broker(1, "localhost", 9093);
}

#[test]
#[should_panic(expected = "the last broker cannot be removed")]
fn the_last_broker_stays() {
    Cluster::new(Settings { brokers: 1, ..Settings::default() }).remove_broker(1);
}
