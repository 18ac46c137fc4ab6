//! A topic that is recreated while the device sleeps, whose store has hints of the old one.

use super::keys::{KEY, command};
use super::*;
use kafka_edge::{PowerOff, Record};
use test_support::chip::Flash;
use test_support::seeds::stride;

/// Returns a cluster with both topics.
fn cluster(brokers: u16, partitions: i32) -> Cluster {
    let cluster = super::cluster(brokers, partitions);
    cluster.create_topic("readings", 1);
    cluster.set_link(kafka_sim::Link::default().round_trip(SECOND / 5));
    cluster
}

/// Boots a device, sends a reading, and works until it is done. Returns the values, and `true` if it has reported a recreation.
#[track_caller]
fn wake(
    cluster: &Cluster,
    flash: &Flash<8, 4096>,
    selection: Selection<'_>,
) -> (Vec<String>, bool) {
    cluster.advance(10 * MINUTE);
    let mut store = flash.boot();
    let mut rig = Rig::boot::<8>(cluster, OPTIONS, Some(&mut store));
    let (mut consumer, kafka, mut values) =
        (rig.subscribe(selection), rig.device.kafka, Vec::new());
    rig.device.steps.set_time(rig.device.uptime, cluster.timestamp());
    kafka.try_send("readings", Record::new(b"20.5")).unwrap();
    let is_done = rig.within(MINUTE, || {
        take(&mut consumer, &mut values);
        consumer.poll_commit();
        kafka.try_finish() == PowerOff::Done
    });
    assert!(is_done, "after {values:?}: {}", kafka.status());
    (values, rig.causes().contains(&Cause::TopicRecreated))
}

/// Recreates the topic with each of `counts` partitions, and checks that what `send` appends is read once.
#[track_caller]
fn check(counts: &[i32], selection: Selection<'_>, send: impl Fn(&Cluster, &str)) {
    let (cluster, flash) = (cluster(3, counts[0]), Flash::blank(8));
    wake(&cluster, &flash, selection);
    send(&cluster, "a");
    assert_eq!(wake(&cluster, &flash, selection).0, ["a"]);
    for count in &counts[1..] {
        cluster.delete_topic(TOPIC);
        cluster.create_topic(TOPIC, *count);
        send(&cluster, "b");
        let (mut values, is_reported) = wake(&cluster, &flash, selection);
        values.retain(|value| !value.starts_with("Missed"));
        assert_eq!((values, is_reported), (vec!["b".into()], true), "{count} of {counts:?}");
        for _ in 0..12 {
            assert_eq!(wake(&cluster, &flash, selection), (vec![], false), "{count} of {counts:?}");
        }
        send(&cluster, "c");
        assert_eq!(wake(&cluster, &flash, selection).0, ["c"], "{count} of {counts:?}");
    }
}

#[test]
fn a_key_gets_each_command_of_a_recreated_topic_once() {
    let counts = [1, 4, 6, 7, 10, 100];
    for (from, to) in counts.iter().flat_map(|from| counts.map(|to| (*from, to))).step_by(stride(5))
    {
        check(&[from, to, from], Selection::new().key(KEY).start(Start::Newest), command);
    }
}

#[test]
fn all_partitions_get_each_command_of_a_recreated_topic_once() {
    for counts in [[6, 4, 1], [4, 6, 2], [8, 1, 8]] {
        check(&counts, Selection::new(), command);
    }
}

#[test]
fn listed_partitions_get_each_command_of_a_recreated_topic_once() {
    check(&[6, 4, 8], Selection::new().partitions(&[3, 1]), |cluster, value| {
        append(cluster, 1, value)
    });
}

#[test]
fn the_hint_of_a_listed_partition_that_is_gone_does_not_rewind_the_others() {
    let (cluster, flash) = (cluster(3, 6), Flash::blank(8));
    wake(&cluster, &flash, Selection::new().partitions(&[5]));
    cluster.delete_topic(TOPIC);
    cluster.create_topic(TOPIC, 4);
    append(&cluster, 1, "a");
    let selection = Selection::new().partitions(&[1]);
    assert!(wake(&cluster, &flash, selection).0.contains(&"a".into()));
    assert_eq!(wake(&cluster, &flash, selection), (vec![], false));
}
