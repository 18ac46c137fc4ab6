//! The cost of a wake, beside MQTT, and the targets for it.

mod commands;
mod mqtt;
pub(crate) mod sensor;
mod table;
pub(crate) mod tls;
mod wakes;

use crate::admin::topic::Topic;
use crate::admin::warm_up;
use crate::bench::table::{Table, Target};
use crate::cluster::Cluster;
use crate::device::{Sensor, reading};
use std::time::Duration;

/// Prints the tables. `cluster` has Kafka 4.4, and `old` 3.9. Returns `true` if all targets are met.
pub(crate) fn run(cluster: &Cluster, old: &Cluster, mqtt_ports: [u16; 2]) -> bool {
    warm_up(cluster);
    warm_up(old);
    let mut table = Table::default();
    table.begin_wakes("Wake");
    wakes::measure(&mut table, cluster, old);
    mqtt::measure(&mut table, mqtt_ports);
    table.begin_wakes("Partitions of commands: wake with a reading");
    commands::measure(&mut table, cluster);
    table.begin_figures();
    flash(&mut table, cluster);
    table.finish()
}

fn flash(table: &mut Table, cluster: &Cluster) {
    const WAKES: usize = 2_500;
    let topic = Topic::create(cluster, "flash", 1, &[]);
    let sensor = Sensor::new(cluster.address(), &topic.name);
    let reads = Vec::from_iter((0..WAKES).map(|number| {
        sensor.deliver(&reading(0, number), Duration::ZERO);
        std::mem::take(&mut sensor.flash.chip().bytes_read)
    }));
    let limit = Target::AtMost(16_000);
    table.figure("flash: bytes read at wake 2,500", reads[WAKES - 1], limit);
    // The first boot reads more, since blank flash looks like a busy chip.
    let most = reads[1..].iter().copied().max().unwrap_or_default();
    table.figure("flash: most bytes read by a wake after the first", most, limit);
    table.figure(
        "flash: bytes written by a wake",
        sensor.flash.chip().bytes_written / WAKES,
        Target::None,
    );
    let erases: usize = sensor.flash.chip().wear.iter().sum();
    table.figure("flash: wakes for each erase", WAKES / erases, Target::None);
}
