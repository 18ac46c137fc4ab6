//! The wakes of a sensor that also reads the commands in the partition of its key.

use crate::admin::log::batch;
use crate::admin::topic::Topic;
use crate::bench::table::{Budget, Table};
use crate::cluster::Cluster;
use crate::device::{MINUTE, Sensor, reading};
use kafka_codec::ErrorCode;
use kafka_codec::record::BatchOptions;
use std::time::Duration;

const DEVICES: usize = 10_000;
const OWN: usize = 4_711;

pub(super) fn measure(table: &mut Table, cluster: &Cluster) {
    let readings = Topic::create(cluster, "measured", 1, &[]);
    let own_key = key(OWN);
    for partitions in [100, 10, 1] {
        let topic = Topic::create(cluster, &format!("commands-{partitions}"), partitions, &[]);
        let commands = Some((topic.name.as_str(), own_key.as_str()));
        let sensor = Sensor { commands, ..Sensor::new(cluster.address(), &readings.name) };
        let wake = |ago: Duration, expected: &[String]| {
            let wake = sensor.deliver(&reading(OWN, 0), ago);
            assert_eq!(wake.commands, expected);
            wake.cost
        };
        wake(30 * MINUTE, &[]);
        if partitions == 100 {
            table.wake("reading, no command", &wake(20 * MINUTE, &[]), Budget::RoundTrips(1));
            send(&topic, OWN..OWN + 1, 0);
            let cost = wake(10 * MINUTE, &[reading(OWN, 0)]);
            table.wake("reading, one command", &cost, Budget::RoundTrips(1));
        }
        send(&topic, 0..DEVICES, 1);
        let name =
            format!("reading, a command for each of 10,000 devices, partitions: {partitions}");
        table.wake(&name, &wake(Duration::ZERO, &[reading(OWN, 1)]), Budget::None);
    }
}

fn key(device: usize) -> String {
    format!("sensor-{device:04}")
}

/// Sends a command of 20 bytes to each of `devices`, in a batch of its own, and to the partition that Java's producer chooses.
fn send(topic: &Topic<'_>, devices: std::ops::Range<usize>, number: usize) {
    let mut socket = topic.connect(1);
    for device in devices {
        let (key, value) = (key(device), reading(device, number));
        let hash = murmur2::murmur2(key.as_bytes(), murmur2::KAFKA_SEED) as i32 & i32::MAX;
        let batch = batch(BatchOptions::default(), Some(&key), &value);
        let results = topic.produce(&mut socket, hash % topic.partitions, &[batch]);
        assert_eq!(results[0].0, ErrorCode::None);
    }
}
