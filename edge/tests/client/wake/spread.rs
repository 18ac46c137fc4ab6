//! Devices with the same firmware and the default settings.

use super::sensor::Sensor;
use super::{MINUTE, TOPIC, cluster, log};
use kafka_edge::Options;
use kafka_sim::Settings;
use std::collections::BTreeSet;

#[test]
fn devices_spread_over_partitions_and_time() {
    for has_store in [false, true] {
        let cluster = cluster(Settings::default());
        cluster.add_partitions(TOPIC, 5);
        let mut retries = BTreeSet::new();
        for _ in 0..300 {
            Sensor { has_store, ..Sensor::new(&cluster, Options::new("localhost:9092")) }.boot(
                |awake| {
                    awake.measure();
                    awake.deliver();
                    cluster.set_online(false);
                    let start = cluster.now();
                    awake.measure();
                    awake.work(2 * MINUTE);
                    retries.insert(*awake.cost.dialled_at.last().unwrap() - start);
                    cluster.set_online(true);
                },
            );
        }
        let counts = Vec::from_iter((0..6).map(|partition| log(&cluster, partition).len()));
        assert!(counts.iter().all(|count| (30..=70).contains(count)), "{counts:?}");
        assert!(retries.len() > 250, "{}", retries.len());
    }
}
