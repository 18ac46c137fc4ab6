//! `fetch` reads the records to which a single broker has given the offsets of those that it lost with its power.

use super::clients::limited;
use super::cluster::NewCluster;
use super::{connect, environment};
use kafka_codec::record::{PartitionReader, Position, StreamedRecord};
use std::io::Write;
use std::process::Stdio;

const TOPIC: &str = "commands";

/// Appends a batch with kcat, which creates the topic and waits for its leader.
fn publish(cluster: &NewCluster, lines: &str) {
    let arguments = ["-P", "-b", &cluster.address, "-t", TOPIC, "-p", "0"];
    let mut kcat = limited("kcat").args(arguments).stdin(Stdio::piped()).spawn().unwrap();
    kcat.stdin.take().unwrap().write_all(lines.as_bytes()).unwrap();
    assert!(kcat.wait().unwrap().success());
}

/// Returns the values after `position`, and moves it.
fn wake(cluster: &NewCluster, position: &mut Position) -> String {
    let (mut kafka, mut reader) = (connect(&cluster.address), PartitionReader::resume(*position));
    let (mut buffer, mut values, mut is_at_end) = ([0; 64], vec![], false);
    while !is_at_end {
        let mut records = kafka.fetch(TOPIC, 0, &mut reader, &mut buffer);
        while let Some(record) = records.next().unwrap() {
            let StreamedRecord::Whole(record) = record else { panic!("{record:?}") };
            values.extend(record.value.unwrap());
        }
        is_at_end = records.is_at_end();
    }
    *position = reader.position();
    String::from_utf8(values).unwrap()
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn fetch_reads_all_commands_if_a_power_cut_raises_the_epoch() {
    let (cluster, position) = (&NewCluster::start(), &mut PartitionReader::new(0).position());
    publish(cluster, "a\nb\n");
    let flushed = cluster.log_len(TOPIC);
    publish(cluster, "c\nd\ne\n");
    assert_eq!(wake(cluster, position), "abcde");

    cluster.lose_power(TOPIC, flushed);
    publish(cluster, "1\n2\n3\n4\n5\n");
    let without_epoch = &mut Position { leader_epoch: -1, ..*position };
    assert_eq!(wake(cluster, without_epoch), "45");
    // Before Kafka 4.0, a broker that is its own controller usually keeps the epoch, so no client can notice the loss (KAFKA-18106).
    let has_new_epoch = without_epoch.leader_epoch > position.leader_epoch;
    assert!(has_new_epoch || environment("KAFKA_CODEC_VERSION").starts_with('3'));
    assert_eq!(wake(cluster, position), if has_new_epoch { "12345" } else { "45" });
    assert_eq!(position, without_epoch);
}
