//! The examples work with any broker of a cluster, whichever broker leads the partition, and with
//! topics that do not exist yet.

use super::brokers;
use super::clients::{Example, example};
use super::cluster::NewCluster;
use super::topic::Topic;
use kafka_codec::record::Record;
use std::time::Duration;

/// Calls `test` with the address of a broker and a topic, for each pair of a broker and a leader.
fn for_each_broker_and_leader(name: &str, test: impl Fn(&str, &mut Topic)) {
    for leader in [1, 2] {
        for (id, broker) in (1..).zip(brokers()) {
            test(&broker, &mut Topic::create(&format!("{name}-{id}-{leader}"), &[leader], &[]));
        }
    }
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn produce_finds_the_leader() {
    for_each_broker_and_leader("produce", |broker, topic| {
        let printed = example("write_records", broker, &[&topic.name], "one\ntwo");
        assert_eq!((printed.as_str(), topic.end()), ("partition 0 offset 0\n", 2));
    });
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn async_produce_finds_the_leader() {
    for_each_broker_and_leader("async-produce", |broker, topic| {
        let printed = example("async_produce", broker, &[&topic.name, "2"], "");
        assert_eq!((printed.lines().last(), topic.end()), (Some("partition 0 offset 1"), 2));
    });
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn consume_finds_the_leader() {
    for_each_broker_and_leader("consume", |broker, topic| {
        topic.append(&[Record { value: Some(b"one"), ..Default::default() }]);
        assert_eq!(example("read_records", broker, &[&topic.name], ""), "0 one\n");
    });
}

/// Calls `test` with the address of a broker and the name of a topic that does not exist yet. Does so
/// for each of the two brokers, and for a new broker that has not received a request.
fn for_each_broker(name: &str, test: impl Fn(&str, &str)) {
    for (id, broker) in (1..).zip(brokers()) {
        test(&broker, &format!("{name}-{id}"));
    }
    test(&NewCluster::start().address, name);
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn produce_writes_to_a_new_topic() {
    for_each_broker("new-produce", |broker, topic| {
        let arguments = [topic, "-1", "none", "idempotent"];
        assert_eq!(example("write_records", broker, &arguments, "one"), "partition 0 offset 0\n");
    });
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn async_produce_writes_to_a_new_topic() {
    for_each_broker("new-async-produce", |broker, topic| {
        let printed = example("async_produce", broker, &[topic, "2"], "");
        assert_eq!(printed.lines().last(), Some("partition 0 offset 1"));
    });
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn consume_waits_for_the_first_record_of_a_new_topic() {
    for_each_broker("new-consume", |broker, topic| {
        let consume = Example::start("read_records", broker, &[topic]);
        // Lets `read_records` ask for the topic before `write_records` creates it. If the time is too short, the
        // test passes without testing this.
        std::thread::sleep(Duration::from_millis(500));
        example("write_records", broker, &[topic], "one");
        assert_eq!(consume.finish(""), "0 one\n");
    });
}
