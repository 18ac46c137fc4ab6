//! Changes to the cluster that a sleeping sensor does not see. After each, its readings have to be in the log once.

use crate::admin::log::batch;
use crate::admin::topic::Topic;
use crate::admin::{Resource, configure, warm_up};
use crate::cluster::{Cluster, wait_for};
use crate::device::link::{Cut, Plan};
use crate::device::{DAY, MINUTE, RETENTION, Sensor, Wake, reading};
use kafka_codec::record::BatchOptions;
use kafka_codec::{ApiKey, ErrorCode};
use std::ops::Range;
use std::time::Duration;

const NOW: Duration = Duration::ZERO;

/// Needs two brokers or more, which look for expired producers and segments often.
pub(crate) fn run(cluster: &Cluster) {
    assert!(cluster.brokers.len() > 1, "leaders can only move between several brokers");
    let day = DAY.as_millis().to_string();
    configure(cluster, Resource::AllBrokers, "producer.id.expiration.ms", &day);
    warm_up(cluster);
    println!("| Change | Connections | Round trips | Up | Down | Uncertain |");
    println!("|---|---|---|---|---|---|");
    moved_leader(cluster);
    for (name, cut) in [("absent", Cut::BeforeSend), ("present", Cut::BeforeSave)] {
        moved_leader_in_doubt(cluster, name, cut);
        forgotten_in_doubt(cluster, name, cut);
    }
    backdated_record(cluster);
    recreated_topic(cluster);
    replaced_cluster(cluster);
}

fn moved_leader(cluster: &Cluster) {
    let topic = Topic::create(cluster, "moved", 1, &[]);
    let sensor = stating(cluster, "moved");
    sensor.deliver(&reading(0, 0), NOW);
    let wake = sensor.deliver(&reading(0, 1), NOW);
    assert_eq!(wake.cost.requests, [(ApiKey::PRODUCE, 13)]);
    check("none: Produce v13 is the only request", &wake, &topic, 0..2, 0);

    topic.move_leader(0);
    check("leader moved during the sleep", &sensor.deliver(&reading(0, 2), NOW), &topic, 0..3, 0);
    let plan = Plan { before_produce: Some(&|| topic.move_leader(0)), ..Plan::default() };
    check(
        "leader moved during the wake",
        &sensor.wake(Some(&reading(0, 3)), plan),
        &topic,
        0..4,
        0,
    );
    check("the wake after that", &sensor.deliver(&reading(0, 4), NOW), &topic, 0..5, 0);
}

fn moved_leader_in_doubt(cluster: &Cluster, name: &str, cut: Cut) {
    let topic = Topic::create(cluster, &format!("moved-{name}"), 1, &[]);
    let sensor = stating(cluster, &topic.name);
    sensor.deliver(&reading(0, 0), 20 * MINUTE);
    sensor.interrupt(&reading(0, 1), 10 * MINUTE, cut);
    topic.move_leader(0);
    let change = format!("leader moved, batch in doubt is {name}");
    check(&change, &sensor.wake(None, Plan::default()), &topic, 0..2, 0);
}

fn forgotten_in_doubt(cluster: &Cluster, name: &str, cut: Cut) {
    let topic = Topic::create(cluster, &format!("forgotten-{name}"), 1, &[]);
    let sensor = stating(cluster, &topic.name);
    sensor.deliver(&reading(0, 0), 3 * DAY);
    topic.add_crowd(100, 0);
    sensor.interrupt(&reading(0, 1), 2 * DAY, cut);
    topic.add_crowd(100, 1);
    topic.wait_until_forgotten(&reading(0, 0));
    let wake = sensor.wake(None, Plan::default());
    assert!(!wake.may_repeat, "the client gives up its promise: {}", wake.status);
    let change = format!("producer forgotten, batch in doubt is {name} among 200");
    check(&change, &wake, &topic, 0..2, 0);
}

/// Retention deletes a delivered record that is older than the topic allows. The sensor does not send it again.
fn backdated_record(cluster: &Cluster) {
    let topic = Topic::create(cluster, "backdated", 1, &[]);
    let sensor = Sensor { age: Some(RETENTION + DAY), ..stating(cluster, "backdated") };
    sensor.deliver(&reading(0, 0), NOW);
    wait_for("retention", || (topic.start(0) == 1).then_some(()));
    let wake = Sensor { age: None, ..sensor }.deliver(&reading(0, 1), NOW);
    check("retention has deleted a backdated reading", &wake, &topic, 1..2, 0);
}

fn recreated_topic(cluster: &Cluster) {
    let recreate = |topic: Topic<'_>| {
        topic.delete();
        Topic::create(cluster, "recreated", 1, &[])
    };
    let topic = Topic::create(cluster, "recreated", 1, &[]);
    let sensor = stating(cluster, "recreated");
    sensor.deliver(&reading(0, 0), NOW);
    let topic = recreate(topic);
    check("topic recreated", &sensor.deliver(&reading(0, 1), NOW), &topic, 1..2, 0);
    sensor.interrupt(&reading(0, 2), NOW, Cut::BeforeSave);
    let topic = recreate(topic);
    let wake = sensor.wake(None, Plan::default());
    check("topic recreated, batch in doubt", &wake, &topic, 2..3, 1);
}

fn replaced_cluster(cluster: &Cluster) {
    let names = ["replaced", "replaced-doubt"];
    let sensors = names.map(|name| stating(cluster, name));
    let ids = sensors.each_ref().map(|sensor| {
        let topic = Topic::create(cluster, sensor.topic, 1, &[]);
        sensor.deliver(&reading(0, 0), NOW);
        topic.records(0)[0].producer_id
    });
    sensors[1].interrupt(&reading(0, 1), NOW, Cut::BeforeSave);
    cluster.replace();
    warm_up(cluster);
    let topics = names.map(|name| Topic::create(cluster, name, 1, &[]));
    // Other producers have the sensors' ids now. Their second batches would pass for those of the sensors.
    for (topic, id) in topics.iter().zip(ids) {
        for sequence in 0..2 {
            let batch = batch(BatchOptions::idempotent(id, 0).after(sequence), None, "another");
            let results = topic.produce(&mut topic.connect(topic.leader(0)), 0, &[batch]);
            assert_eq!(results, [(ErrorCode::None, sequence as i64)]);
        }
    }
    let wakes = [sensors[0].deliver(&reading(0, 1), NOW), sensors[1].wake(None, Plan::default())];
    check("cluster replaced", &wakes[0], &topics[0], 1..2, 0);
    check("cluster replaced, batch in doubt", &wakes[1], &topics[1], 1..2, 1);
    assert_eq!(wakes.each_ref().map(|wake| wake.status.cluster_changes), [1, 1]);
    assert!(wakes[1].may_repeat, "the batch is in both clusters, and the client does not say so");
}

/// Returns a sensor that states the brokers' expiration, and so takes every shortcut.
fn stating<'a>(cluster: &'a Cluster, topic: &'a str) -> Sensor<'a> {
    let sensor = Sensor::new(cluster.address(), topic);
    Sensor { options: sensor.options.producer_id_expiration(DAY, RETENTION), ..sensor }
}

/// Prints the cost of a wake, and checks that the log has just these readings of the sensor, and that it has reported all.
fn check(change: &str, wake: &Wake, topic: &Topic<'_>, numbers: Range<usize>, max_uncertain: u64) {
    let status = &wake.status;
    println!("| {change} | {} | {} |", wake.cost, status.uncertain);
    let values = topic.records(0).into_iter().map(|record| record.value);
    let values = Vec::from_iter(values.filter(|value| !value.starts_with("another")));
    assert_eq!(values, Vec::from_iter(numbers.clone().map(|number| reading(0, number))));
    assert_eq!((status.delivered, status.waiting()), (numbers.end as u64, 0), "{status}");
    assert!(status.uncertain <= max_uncertain, "{status:?}");
}
