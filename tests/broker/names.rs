//! Requests that know only the name of their topic, although the newest versions have only its id.

use super::topic::{Topic, batch, check, connect_to_coordinator, patiently};
use kafka_codec::api::constants::CoordinatorType;
use kafka_codec::api::delete_topics::DeleteTopicsRequest;
use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchTopic};
use kafka_codec::api::offset_commit::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use kafka_codec::api::offset_fetch::{
    OffsetFetchRequest, OffsetFetchRequestGroup, OffsetFetchRequestTopics,
};
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::pinned::Nullable;
use kafka_codec::record::{BatchOptions, Compression, Record};
use kafka_codec::{Records, compose};

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn a_name_is_enough_for_the_life_of_a_topic() {
    let name = "only-a-name";
    let mut leader = Topic::create(name, &[1], &[]).leader;
    let records = batch(BatchOptions::default(), Compression::None, &[Record::default()]);
    let partition = compose!(PartitionProduceData { records: Some(Records(&records)) });
    let topic = compose!(TopicProduceData { name, partition_data: [partition] });
    let produce = compose!(ProduceRequest { acks: -1, timeout_ms: 30_000, topic_data: [topic] });
    assert_eq!(leader.call(&produce).unwrap().only().unwrap().base_offset, 0);

    let topic = compose!(FetchTopic { topic: name, partitions: [FetchPartition::new(0, 0)] });
    let fetched = leader.call(&compose!(FetchRequest { topics: [topic] })).unwrap();
    let partition = fetched.responses.get(0).unwrap().partitions.get(0).unwrap();
    assert_eq!((partition.error_code, partition.records.unwrap().0.len()), (0, records.len()));

    let mut coordinator = connect_to_coordinator(CoordinatorType::GROUP, name);
    let partitions = [compose!(OffsetCommitRequestPartition { committed_offset: 1 })];
    let topics = [compose!(OffsetCommitRequestTopic { name, partitions })];
    let commit = compose!(OffsetCommitRequest { group_id: name, topics });
    patiently(|| {
        check(
            coordinator
                .call(&commit)
                .unwrap()
                .topics
                .get(0)
                .unwrap()
                .partitions
                .get(0)
                .unwrap()
                .error_code,
        )
    });

    let topics =
        Nullable(Some([compose!(OffsetFetchRequestTopics { name, partition_indexes: [0] })]));
    let groups = [compose!(OffsetFetchRequestGroup { group_id: name, topics })];
    let offsets = coordinator.call(&compose!(OffsetFetchRequest { groups })).unwrap();
    let partition =
        offsets.groups.get(0).unwrap().topics.get(0).unwrap().partitions.get(0).unwrap();
    assert_eq!((partition.error_code, partition.committed_offset), (0, 1));

    let deleted = leader
        .call(&compose!(DeleteTopicsRequest { topic_names: [name], timeout_ms: 30_000 }))
        .unwrap();
    assert!(
        deleted.responses.iter().map(|topic| (topic.name, topic.error_code)).eq([(Some(name), 0)])
    );
}
