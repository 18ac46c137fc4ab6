//! Probes of Metadata and CreateTopics.

use super::Scenario;
use super::probe::Probe;
use kafka_codec::Uuid;
use kafka_codec::api::create_topics::{
    CreatableReplicaAssignment, CreatableTopic, CreatableTopicConfig, CreateTopicsRequest,
};
use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic};

pub(crate) const SCENARIOS: &[Scenario] = &[
    ("Metadata", &[0, 1, 3, 4, 5, 7, 8, 9, 10, 11, 12, 13, 14], metadata),
    ("Metadata: new topics", &[3, 4, 9, 13], new_topics),
    ("CreateTopics", &[0, 1, 2, 3, 4, 5, 7, 8], create_topics),
];

fn metadata(probe: &mut Probe<'_>) {
    let version = probe.version;
    let topic = probe.topic(2);
    let long = "x".repeat(250);
    let mut ask = |label: &str, topics: &[MetadataRequestTopic<'_>]| {
        let request = MetadataRequest { topics: Some(topics.into()), ..MetadataRequest::default() };
        probe.ask(label, &MetadataRequest { allow_auto_topic_creation: version < 4, ..request });
    };
    let by_name = |name| MetadataRequestTopic { name: Some(name), ..Default::default() };
    ask("a topic", &[by_name(&topic.name)]);
    ask("a topic twice", &[by_name(&topic.name), by_name(&topic.name)]);
    ask("a name that is not allowed", &[by_name("a b")]);
    ask("no name", &[by_name("")]);
    ask("two dots", &[by_name("..")]);
    ask("a name of 250 letters", &[by_name(&long)]);
    if version > 0 {
        ask("nothing", &[]);
    }
    if version >= 4 {
        ask("an unknown topic", &[by_name("nowhere")]);
    }
    if version >= 10 {
        let by_id = |topic_id| MetadataRequestTopic { topic_id, name: None, ..Default::default() };
        ask("by id", &[by_id(topic.id)]);
        ask("an unknown id", &[by_id(Uuid([1; 16]))]);
        ask("neither id nor name", &[by_id(Uuid::default())]);
        let both = MetadataRequestTopic { topic_id: topic.id, ..by_name("nowhere") };
        ask("an id and another name", &[both]);
        ask("an id and a name", &[by_id(topic.id), by_name("nowhere")]);
    }
    let topics = [by_name(&topic.name)];
    let request = MetadataRequest { topics: Some((&topics).into()), ..Default::default() };
    if version >= 8 {
        let request = MetadataRequest { include_topic_authorized_operations: true, ..request };
        probe.ask("with what the user may do", &request);
        if version >= 12 {
            let by_id = |topic_id| MetadataRequestTopic { topic_id, ..Default::default() };
            let topics = [by_id(Uuid([1; 16])), by_id(topic.id), by_id(Uuid::default())];
            let request = MetadataRequest { topics: Some((&topics).into()), ..request };
            probe.ask("the same by ids, two of them wrong", &request);
        }
    }
    if (8..=10).contains(&version) {
        let request = MetadataRequest { include_cluster_authorized_operations: true, ..request };
        probe.ask("with what the user may do in the cluster", &request);
    }
}

fn new_topics(probe: &mut Probe<'_>) {
    let name = probe.unused_name("new");
    let topics = [MetadataRequestTopic { name: Some(&name), ..Default::default() }];
    let request = MetadataRequest { topics: Some((&topics).into()), ..Default::default() };
    if probe.version >= 4 {
        let request = MetadataRequest { allow_auto_topic_creation: false, ..request };
        probe.ask("shall not be made", &request);
    }
    probe.ask("shall be made", &request);
}

fn create_topics(probe: &mut Probe<'_>) {
    let names: Vec<_> = (0..30).map(|_| probe.unused_name("t")).collect();
    let mut names = names.iter();
    let mut new = || CreatableTopic::new(names.next().expect("is left"));
    let mut ask = |label: &str, topics: &[CreatableTopic<'_>]| {
        probe.ask(label, &CreateTopicsRequest { topics: topics.into(), ..Default::default() });
    };
    let one = CreatableTopic { num_partitions: 1, replication_factor: 1, ..new() };
    ask("one partition", &[one]);
    ask("again", &[one]);
    ask("all defaults", &[new()]);
    ask("no partitions", &[CreatableTopic { num_partitions: 0, ..new() }]);
    ask("-2 partitions", &[CreatableTopic { num_partitions: -2, ..new() }]);
    ask("no replicas", &[CreatableTopic { replication_factor: 0, ..new() }]);
    ask("more replicas than brokers", &[CreatableTopic { replication_factor: 9, ..new() }]);
    ask("a name that is not allowed", &[CreatableTopic::new("a b")]);
    ask("no name", &[CreatableTopic::new("")]);
    ask("the default", &[CreatableTopic::default()]);
    let twice = new();
    ask("a name twice", &[twice, twice, new()]);
    ask("nothing", &[]);
    let on = |partition_index, broker_ids: &'static [i32]| CreatableReplicaAssignment {
        partition_index,
        broker_ids: broker_ids.into(),
        ..Default::default()
    };
    for (label, assignments) in [
        ("on both brokers", &[on(0, &[2, 1]), on(1, &[1, 2])][..]),
        ("a missing partition", &[on(0, &[1]), on(2, &[1])]),
        ("a partition twice", &[on(0, &[1]), on(0, &[2])]),
        ("an unknown broker", &[on(0, &[9])]),
        ("a broker twice", &[on(0, &[1, 1])]),
        ("on no broker", &[on(0, &[])]),
        ("different numbers of replicas", &[on(0, &[1]), on(1, &[1, 2])]),
    ] {
        ask(label, &[CreatableTopic { assignments: assignments.into(), ..new() }]);
    }
    let assignments = [on(0, &[1])];
    let both = CreatableTopic { assignments: (&assignments).into(), num_partitions: 1, ..new() };
    ask("both a number and assignments", &[both]);
    for (label, name, value) in [
        ("a setting", "retention.ms", Some("-1")),
        ("an unknown setting", "color", Some("blue")),
        ("a wrong value", "retention.ms", Some("long")),
        ("a setting without a value", "retention.ms", None),
    ] {
        let configs = [CreatableTopicConfig { name, value, ..Default::default() }];
        ask(label, &[CreatableTopic { configs: (&configs).into(), ..new() }]);
    }
    let topics = [new()];
    let request = CreateTopicsRequest { topics: (&topics).into(), ..Default::default() };
    if probe.version > 0 {
        let request = CreateTopicsRequest { validate_only: true, ..request };
        probe.ask("only a question", &request);
        probe.ask("the same question", &request);
    }
    probe.ask("without waiting", &CreateTopicsRequest { timeout_ms: 0, ..request });
    probe.on("", 2);
    probe.ask("at the other broker", &request);
}
