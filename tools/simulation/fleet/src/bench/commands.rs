//! The wakes of a sensor that also reads the commands in the partition of its key.

use crate::admin::log::batch;
use crate::admin::topic::Topic;
use crate::bench::table::{Budget, Table};
use crate::cluster::Cluster;
use crate::device::{DAY, MINUTE, Sensor, reading};
use kafka_codec::ErrorCode;
use kafka_codec::record::BatchOptions;

const DEVICES: usize = 10_000;
const OWN: usize = 4_711;

pub(super) fn measure(table: &mut Table, cluster: &Cluster) {
    let readings = Topic::create(cluster, "measured", 1, &[]);
    let own_key = key(OWN);
    for partitions in [1, 10, 100] {
        let topic = Topic::create(cluster, &format!("commands-{partitions}"), partitions, &[]);
        let commands = Some((topic.name.as_str(), own_key.as_str()));
        let mut sensor = Sensor { commands, ..Sensor::new(cluster.address(), &readings.name) };
        sensor.deliver(&reading(OWN, 0), 50 * MINUTE);
        let mut row = |name: &str, sensor: &Sensor<'_>, ago, expected: &[String], budget| {
            let wake = sensor.deliver(&reading(OWN, 0), ago * MINUTE);
            assert_eq!(wake.commands, expected);
            table.wake(&format!("{partitions}: {name}"), &wake.cost, budget);
        };
        let one_trip = Budget::RoundTrips(1);
        row("no command", &sensor, 40, &[], one_trip);
        if partitions == 100 {
            let default = sensor.options;
            sensor.options = default.metadata_max_age(DAY);
            row("no command, `metadata_max_age` of a day", &sensor, 30, &[], one_trip);
            send(&topic, OWN..OWN + 1, 0);
            row("one command, the same setting", &sensor, 20, &[reading(OWN, 0)], one_trip);
            sensor.options = default;
        }
        send(&topic, 0..DEVICES, 1);
        row("a command for each of 10,000 devices", &sensor, 10, &[reading(OWN, 1)], Budget::None);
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
