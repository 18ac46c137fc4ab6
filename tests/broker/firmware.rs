//! The example `firmware` changes a setting and an ISR.

use super::clients::{built, example, limited};
use super::topic::{Topic, wait_until};
use super::{brokers, connect, environment};
use kafka_codec::api::alter_partition::request::{AlterPartitionRequest, TopicData};
use kafka_codec::api::constants::ConfigResource;
use kafka_codec::api::describe_configs::{DescribeConfigsRequest, DescribeConfigsResource};
use kafka_codec::compose;
use kafka_codec::pinned::Nullable;

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn firmware_alters_configs_and_partitions() {
    let (name, controller) = ("firmware", environment("KAFKA_CODEC_CONTROLLER"));
    let mut topic = Topic::create(name, &[1], &[]);
    // The epoch of a broker is the offset of its registration in the metadata log, which has only just begun.
    let mut kafka = connect(&controller);
    let is_current = |&broker_epoch: &i64| {
        // The controller does not check the epoch of a request without topics.
        let topics = [compose!(TopicData { topic_id: topic.id })];
        kafka
            .call(&compose!(AlterPartitionRequest { broker_id: 1, broker_epoch, topics }))
            .unwrap()
            .error_code
            == 0
    };
    let epoch = (0..1_000).find(is_current).expect("broker 1 is registered").to_string();

    let id = topic.id.to_string();
    let arguments = [name, "retention.ms=61000", &controller, &id, "1", &epoch, "0", "0"];
    let printed = example("firmware", &brokers()[0], &arguments, "");
    assert_eq!(printed, "firmware: set\npartition 0: broker 1 is in sync\n");
    wait_until(|| setting(&mut topic, name, "retention.ms") == "61000");

    // The reason is longer than the incoming buffer, and its 48th byte begins a character of two.
    let arguments = [&brokers()[0], name, "xxääääääääääääää=1"];
    let output = limited(built("examples/firmware")).args(arguments).output().unwrap();
    let printed = String::from_utf8(output.stdout).unwrap();
    assert_eq!(printed, "firmware: INVALID_CONFIG (40): Unknown topic config name: xxäääääääää\n");
    assert_eq!(output.status.code(), Some(1));
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn the_shown_command_leaves_a_compacted_topic_unchanged() {
    let name = "firmware-compacted";
    let mut topic = Topic::create(name, &[1], &[("cleanup.policy", "compact")]);
    let (_, shown) =
        include_str!("../../examples/firmware/main.rs").split_once("-- BROKER ").unwrap();
    let shown = shown.lines().next().unwrap().replace("TOPIC", name);
    let printed = example("firmware", &brokers()[0], &shown.split(' ').collect::<Vec<_>>(), "");
    assert_eq!(printed, "firmware-compacted: valid\n");
    // Once the broker has a later topic, it has also applied any earlier change.
    Topic::create("firmware-later", &[1], &[]);
    assert_eq!(setting(&mut topic, name, "cleanup.policy"), "compact");
}

fn setting(topic: &mut Topic, name: &str, key: &str) -> String {
    let resource = compose!(DescribeConfigsResource {
        resource_type: ConfigResource::TOPIC,
        resource_name: name,
        configuration_keys: Nullable(Some([key])),
    });
    let described =
        topic.leader.call(&compose!(DescribeConfigsRequest { resources: [resource] })).unwrap();
    described.results.get(0).unwrap().configs.get(0).unwrap().value.unwrap().into()
}
