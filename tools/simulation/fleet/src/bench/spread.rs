//! How devices with the same program and no keys spread over partitions, and over time when their broker is gone.

use crate::admin::topic::Topic;
use crate::bench::table::{Table, Target};
use crate::cluster::Cluster;
use crate::device::{Sensor, reading};
use embassy_futures::block_on;
use kafka_edge::{Line, Memory, Record};
use std::time::Duration;

const DEVICES: usize = 300;
const PARTITIONS: i32 = 6;

pub(super) fn measure(table: &mut Table, cluster: &Cluster) {
    let topic = Topic::create(cluster, "spread", PARTITIONS, &[]);
    let sensors = Vec::from_iter((0..DEVICES).map(|device| {
        let sensor = Sensor::new(cluster.address(), &topic.name);
        sensor.deliver(&reading(device, 0), Duration::ZERO);
        sensor
    }));
    let mut counts = Vec::from_iter((0..PARTITIONS).map(|index| topic.records(index).len()));
    counts.sort_unstable();
    // A fair die gives each partition 50, with a standard deviation of 6.5.
    table.figure(
        "300 keyless devices, 6 partitions: fewest in one",
        counts[0],
        Target::AtLeast(30),
    );
    table.figure("the same: most in one", counts[counts.len() - 1], Target::AtMost(70));

    let mut times = Vec::from_iter(sensors.iter().map(tenth_attempt));
    times.sort_unstable();
    let crowd = |start: &Duration| {
        let window = *start..*start + Duration::from_millis(100);
        times.iter().filter(|&time| window.contains(time)).count()
    };
    let name = "the same, broker gone: most tenth attempts within 100 ms (simulated)";
    table.figure(name, times.iter().map(crowd).max().unwrap_or(0), Target::AtMost(DEVICES / 10));
}

/// Boots a sensor whose connections all fail. Returns the virtual time of its tenth attempt.
fn tenth_attempt(sensor: &Sensor<'_>) -> Duration {
    let mut memory = Memory::<4096>::new();
    let (kafka, runner) = kafka_edge::with_options(&mut memory, sensor.options);
    let (mut steps, store) = (runner.into_steps(), &mut sensor.flash.boot());
    kafka.try_send(sensor.topic, Record::new(b"never sent")).expect("has room");
    let (mut now, mut attempts) = (Duration::ZERO, 0);
    while attempts < 10 {
        assert!(now.as_secs() < 3_600, "the client gives up: {}", kafka.status());
        block_on(steps.keep(store));
        let step = steps.poll(now, &[], &mut [0; 64]);
        if let Line::Open { .. } = step.line {
            attempts += 1;
            steps.connected(now, false);
        } else {
            now = step.wake.max(now + Duration::from_millis(1));
        }
    }
    now
}
