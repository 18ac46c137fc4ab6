//! Brokers accept the requests that constructors return, without changes.

use super::group::join;
use super::topic::{Topic, check, connect_to_coordinator, patiently};
use super::{brokers, connect, environment};
use kafka_codec::Records;
use kafka_codec::api::api_versions::{ApiVersionsRequest, ApiVersionsResponse};
use kafka_codec::api::consumer_group_heartbeat::{
    ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse,
};
use kafka_codec::api::create_partitions::{
    CreatePartitionsRequest, CreatePartitionsResponse, CreatePartitionsTopic,
};
use kafka_codec::api::create_topics::{CreatableTopic, CreateTopicsRequest, CreateTopicsResponse};
use kafka_codec::api::delete_records::{
    DeleteRecordsPartition, DeleteRecordsRequest, DeleteRecordsResponse, DeleteRecordsTopic,
};
use kafka_codec::api::delete_topics::{
    DeleteTopicState, DeleteTopicsRequest, DeleteTopicsResponse,
};
use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchResponse, FetchTopic};
use kafka_codec::api::init_producer_id::{InitProducerIdRequest, InitProducerIdResponse};
use kafka_codec::api::join_group::{JoinGroupRequest, JoinGroupRequestProtocol};
use kafka_codec::api::list_offsets::{
    ListOffsetsPartition, ListOffsetsRequest, ListOffsetsResponse, ListOffsetsTopic,
};
use kafka_codec::api::offset_fetch::{
    OffsetFetchRequest, OffsetFetchRequestGroup, OffsetFetchResponse,
};
use kafka_codec::api::produce::{
    PartitionProduceData, ProduceRequest, ProduceResponse, TopicProduceData,
};
use kafka_codec::record::{BatchOptions, PartitionReader, Record, encode_batch};

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn the_first_requests_of_a_client() {
    let mut kafka = connect(&brokers()[0]);
    let request = ApiVersionsRequest::new("tests", "1.0");
    let response: ApiVersionsResponse<'_> = kafka.call(&request).expect("is answered");
    assert_eq!((response.error_code, response.api_keys.is_empty()), (0, false));

    let mut coordinator = connect_to_coordinator(1, "constructors");
    for request in [
        InitProducerIdRequest::idempotent(),
        InitProducerIdRequest::transactional("constructors", 60_000),
    ] {
        patiently(|| {
            let response: InitProducerIdResponse<'_> =
                coordinator.call(&request).expect("is answered");
            check(response.error_code)
        });
    }
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn records_are_written_read_and_deleted() {
    let mut topic = Topic::create("constructors", &[1, 2], &[]);
    let mut batch = [0; 256];
    let records = [b"one", b"two"].map(|value| Record { value: Some(value), ..Record::default() });
    let len = encode_batch(BatchOptions::default(), records, &mut batch).expect("fits");
    let records = Some(Records(&batch[..len]));
    let partitions = [PartitionProduceData { records, ..Default::default() }];
    let partition_data = (&partitions).into();
    let topics = [TopicProduceData {
        name: &topic.name,
        topic_id: topic.id,
        partition_data,
        ..Default::default()
    }];
    let request = ProduceRequest::new((&topics).into());
    let response: ProduceResponse<'_> = topic.leader.call(&request).expect("is answered");
    let stored = response.responses.get(0).and_then(|topic| topic.partition_responses.get(0));
    assert_eq!(stored.map(|partition| partition.error_code), Some(0));

    for (partition, offset) in
        [(ListOffsetsPartition::earliest(0), 0), (ListOffsetsPartition::latest(0), 2)]
    {
        let partitions = [partition];
        let partitions = (&partitions).into();
        let topics = [ListOffsetsTopic { name: &topic.name, partitions, ..Default::default() }];
        let request = ListOffsetsRequest::new((&topics).into());
        let response: ListOffsetsResponse<'_> = topic.leader.call(&request).expect("is answered");
        let found = response.topics.get(0).and_then(|topic| topic.partitions.get(0));
        let found = found.map(|partition| (partition.error_code, partition.offset));
        assert_eq!(found, Some((0, offset)));
    }

    let (mut reader, mut values) = (PartitionReader::new(0), vec![]);
    let partitions = [FetchPartition::new(0, reader.next_offset())];
    let partitions = (&partitions).into();
    let topics =
        [FetchTopic { topic: &topic.name, topic_id: topic.id, partitions, ..Default::default() }];
    let request = FetchRequest::new((&topics).into(), 1 << 15);
    let response: FetchResponse<'_> = topic.leader.call(&request).expect("is answered");
    let partition = response.responses.get(0).and_then(|topic| topic.partitions.get(0));
    let mut records = reader.read(&partition.expect("is there"), &mut []).expect("is right");
    while let Some(record) = records.next().expect("is right") {
        values.push(record.value.expect("has one").to_vec());
    }
    assert_eq!((&values[..], reader.next_offset()), (&[b"one".to_vec(), b"two".to_vec()][..], 2));

    let partitions = [DeleteRecordsPartition { offset: 1, ..Default::default() }];
    let partitions = (&partitions).into();
    let topics = [DeleteRecordsTopic { name: &topic.name, partitions, ..Default::default() }];
    let request = DeleteRecordsRequest::new((&topics).into());
    let response: DeleteRecordsResponse<'_> = topic.leader.call(&request).expect("is answered");
    let deleted = response.topics.get(0).and_then(|topic| topic.partitions.get(0));
    assert_eq!(
        deleted.map(|partition| (partition.error_code, partition.low_watermark)),
        Some((0, 1))
    );
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn topics_are_created_enlarged_and_deleted() {
    let (name, mut kafka) = ("constructed", connect(&brokers()[0]));
    let topics = [CreatableTopic::new(name)];
    let request = CreateTopicsRequest { topics: (&topics).into(), ..Default::default() };
    let response: CreateTopicsResponse<'_> = kafka.call(&request).expect("is answered");
    assert_eq!(response.topics.get(0).map(|topic| topic.error_code), Some(0));

    let topics = [CreatePartitionsTopic::new(name, 3)];
    let request = CreatePartitionsRequest::new((&topics).into());
    patiently(|| {
        let response: CreatePartitionsResponse<'_> = kafka.call(&request).expect("is answered");
        check(response.results.get(0).expect("is there").error_code)
    });

    let topics = [DeleteTopicState { name: Some(name), ..Default::default() }];
    let request = DeleteTopicsRequest::new((&topics).into());
    let response: DeleteTopicsResponse<'_> = kafka.call(&request).expect("is answered");
    assert_eq!(response.responses.get(0).map(|topic| topic.error_code), Some(0));
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn members_join_groups() {
    let mut kafka = connect_to_coordinator(0, "constructors");
    let protocols = [JoinGroupRequestProtocol { name: "range", ..Default::default() }];
    let request = JoinGroupRequest::new("constructors", (&protocols).into());
    join(&mut kafka, request).expect("joins");

    let groups = [OffsetFetchRequestGroup::all("constructors")];
    let request = OffsetFetchRequest { groups: (&groups).into(), ..Default::default() };
    let response: OffsetFetchResponse<'_> = kafka.call(&request).expect("is answered");
    assert_eq!(response.groups.get(0).map(|group| group.error_code), Some(0));

    if environment("KAFKA_CODEC_VERSION").starts_with("3.") {
        // In Kafka 3, the consumer protocol is off by default.
        return;
    }
    let (group, member) = ("constructors-new", "6e2f1ba0-0d5b-4f0e-8f7c-6f8a4c3a2d11");
    let mut kafka = connect_to_coordinator(0, group);
    let topics = ["constructors"];
    let request = ConsumerGroupHeartbeatRequest::join(group, member, (&topics).into());
    let epoch = patiently(|| {
        let response: ConsumerGroupHeartbeatResponse<'_> =
            kafka.call(&request).expect("is answered");
        check(response.error_code)?;
        Ok(response.member_epoch)
    });
    let request = ConsumerGroupHeartbeatRequest::stay(group, member, epoch);
    let response: ConsumerGroupHeartbeatResponse<'_> = kafka.call(&request).expect("is answered");
    assert_eq!((response.error_code, response.error_message), (0, None));
}
