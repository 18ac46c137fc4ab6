//! The time at which batches are sent.

use kafka_edge::{Memory, Options, Record};
use kafka_sim::{Cluster, Settings};
use std::time::Duration;
use test_support::device::Device;

#[test]
fn batches_wait_for_more_records_unless_the_memory_is_full() {
    let cluster = Cluster::new(Settings { brokers: 1, ..Settings::default() });
    cluster.create_topic("readings", 8);
    let mut memory: Memory<4096> = Memory::new();
    let options = Options::new("localhost:9092").linger(Duration::from_secs(60));
    let mut device = Device::new(&cluster, &mut memory, options);
    // The memory is full long before any of the partitions has a complete batch.
    for number in 0..1_000 {
        let record = Record { partition: Some(number % 8), ..Record::new(&[0; 20]) };
        while device.kafka.try_send("readings", record).is_err() {
            device.step(Duration::from_millis(10));
        }
    }
    let now = cluster.now();
    assert!(now < Duration::from_secs(10), "{now:?}");

    while device.kafka.status().waiting() > 0 {
        device.step(Duration::from_secs(1));
    }
    assert!(cluster.now() > now + Duration::from_secs(50), "{:?}", cluster.now());
    assert_eq!(cluster.complaints(), []);
}
