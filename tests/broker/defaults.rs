//! Brokers treat Kafka's defaults as the documentation and the errors of `compose!` say, and accept the presets.

/// Returns a copy of a struct in which one field has Kafka's default.
macro_rules! without {
    ($right:ident, $field:ident) => {{
        let mut wrong = $right;
        wrong.$field = crate::defaults::default_of(&$right).$field;
        wrong
    }};
}

mod admin;
mod consumers;
mod newest;

use super::topic::{Topic, Transaction, batch, check, connect_to_coordinator, patiently};
use super::{brokers, connect};
use kafka_codec::api::api_versions::{ApiVersionsRequest, ApiVersionsResponse};
use kafka_codec::api::create_partitions::{
    CreatePartitionsRequest, CreatePartitionsResponse, CreatePartitionsTopic,
};
use kafka_codec::api::create_topics::{CreatableTopic, CreateTopicsRequest, CreateTopicsResponse};
use kafka_codec::api::delete_topics::{
    DeleteTopicState, DeleteTopicsRequest, DeleteTopicsResponse,
};
use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchTopic};
use kafka_codec::api::init_producer_id::{InitProducerIdRequest, InitProducerIdResponse};
use kafka_codec::api::metadata::MetadataRequest;
use kafka_codec::api::offset_commit::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
    OffsetCommitResponse,
};
use kafka_codec::api::offset_fetch::{
    OffsetFetchRequest, OffsetFetchRequestGroup, OffsetFetchResponse,
};
use kafka_codec::api::produce::{ProduceRequest, TopicProduceData};
use kafka_codec::define::FieldType;
use kafka_codec::record::{BatchOptions, Compression, Record};
use kafka_codec::session::io::Error;
use kafka_codec::{ErrorCode, ErrorKind, Message, SessionFault, compose};
use std::time::{Duration, Instant};

fn default_of<'a, T: FieldType<'a>>(_: &T) -> T {
    T::DEFAULT
}

fn one_record() -> Vec<u8> {
    let record = Record { value: Some(b"value"), ..Default::default() };
    batch(BatchOptions::default(), Compression::None, &[record])
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn api_versions_without_a_client_name_is_refused() {
    let mut kafka = connect(&brokers()[0]);
    let right = ApiVersionsRequest::new("my-device", "1.0");
    assert_eq!(kafka.call(&right).expect("is answered").error_code, 0);
    for request in [without!(right, client_software_name), without!(right, client_software_version)]
    {
        let response: ApiVersionsResponse<'_> = kafka.call(&request).expect("is answered");
        let refused = (ErrorCode::InvalidRequest.code(), 0);
        assert_eq!((response.error_code, response.api_keys.len()), refused);
    }
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn an_empty_transactional_id_is_refused() {
    let mut kafka = connect(&brokers()[0]);
    let right = InitProducerIdRequest::default();
    patiently(|| check(kafka.call(&right).expect("is answered").error_code));
    let response: InitProducerIdResponse<'_> =
        kafka.call(&without!(right, transactional_id)).expect("is answered");
    assert_eq!(response.error_code, ErrorCode::InvalidRequest.code());
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn a_transaction_needs_a_timeout() {
    let mut kafka = connect_to_coordinator(1, "timed");
    let right = InitProducerIdRequest { transactional_id: Some("timed"), ..Default::default() };
    patiently(|| check(kafka.call(&right).expect("is answered").error_code));
    let response = kafka.call(&without!(right, transaction_timeout_ms)).expect("is answered");
    assert_eq!(response.error_code, ErrorCode::InvalidTransactionTimeout.code());
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn produce_with_acks_0_is_not_answered() {
    let mut kafka = connect(&brokers()[0]);
    let right = ProduceRequest::default();
    assert!(!kafka.send(&without!(right, acks)).expect("is sent").is_answered);
    // If the broker had answered the request, this call would receive the wrong response.
    kafka.call(&MetadataRequest::default()).expect("is answered");
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn produce_with_timeout_0_reports_an_error_for_stored_records() {
    let mut topic = Topic::create("no-timeout", &[1, 2], &[]);
    assert_eq!(topic.produce(None, 0, &one_record()), Err(ErrorCode::RequestTimedOut));
    assert_eq!(topic.produce(None, 5_000, &one_record()), Ok(()));
    assert_eq!(topic.end(), 2);
}

/// Version 13 finds the topic by its id, and earlier ones by its name.
#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn produce_needs_the_name_or_the_id_of_a_topic() {
    let mut topic = Topic::create("name-and-id", &[1], &[]);
    let id = std::mem::take(&mut topic.id);
    assert_eq!(topic.produce(None, 5_000, &one_record()), Ok(()));
    (topic.id, topic.name) = (id, String::new());
    if topic.leader.session().session().version(&ProduceRequest::SCHEMA).expect("is known") >= 13 {
        assert_eq!(topic.produce(None, 5_000, &one_record()), Ok(()));
    } else {
        let request = compose!(ProduceRequest {
            acks: 0,
            timeout_ms: 0,
            topic_data: [compose!(TopicProduceData { topic_id: id })]
        });
        let Err(Error::Kafka(error)) = topic.leader.send(&request) else { panic!("is refused") };
        assert_eq!(error.kind, ErrorKind::Session(SessionFault::UnidentifiedTopic));
    }
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn fetch_with_min_bytes_0_does_not_wait() {
    let mut topic = Topic::create("no-min-bytes", &[1], &[]);
    let partitions = [FetchPartition::default()];
    let partitions = (&partitions).into();
    let topics =
        [FetchTopic { topic: &topic.name, topic_id: topic.id, partitions, ..Default::default() }];
    let topics = (&topics).into();
    let request = FetchRequest { max_wait_ms: 1_000, topics, ..Default::default() };
    for (min_bytes, waits) in [(0, false), (1, true)] {
        let start = Instant::now();
        let request = FetchRequest { min_bytes, ..request };
        topic.leader.call(&request).expect("is answered");
        assert_eq!(start.elapsed() > Duration::from_millis(900), waits, "{min_bytes}");
    }
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn list_offsets_skips_records_with_time_0_or_as_a_follower() {
    let mut topic = Topic::create("offsets", &[1], &[]);
    let record = Record { timestamp: -1, value: Some(b"value"), ..Default::default() };
    topic.append(&[record]);
    let transaction = Transaction::begin("offsets", &mut topic, &[record]);
    // Neither record has a timestamp.
    assert_eq!(topic.find_offset(-1, 0, 0), Ok(-1));
    // Followers also read records that are not committed.
    assert_eq!((topic.find_offset(-1, -1, 1), topic.find_offset(0, -1, 1)), (Ok(1), Ok(2)));
    transaction.end(&mut topic, true);
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn changes_of_topics_need_counts_and_timeouts() {
    let mut kafka = connect(&brokers()[0]);
    let right = CreatableTopic::new("no-counts");
    for (topic, error) in [
        (without!(right, num_partitions), ErrorCode::InvalidPartitions),
        (without!(right, replication_factor), ErrorCode::InvalidReplicationFactor),
    ] {
        let topics = [topic];
        let request = CreateTopicsRequest { topics: (&topics).into(), ..Default::default() };
        let response: CreateTopicsResponse<'_> = kafka.call(&request).expect("is answered");
        let code = response.topics.get(0).map(|topic| topic.error_code);
        assert_eq!(code, Some(error.code()));
    }

    let name = Topic::create("no-timeouts", &[1], &[]).name;
    let timed_out = Some(ErrorCode::RequestTimedOut.code());
    let topics = [DeleteTopicState { name: Some(&name), ..Default::default() }];
    let deletion = DeleteTopicsRequest { topics: (&topics).into(), ..Default::default() };
    let response: DeleteTopicsResponse<'_> =
        kafka.call(&without!(deletion, timeout_ms)).expect("is answered");
    assert_eq!(response.responses.get(0).map(|topic| topic.error_code), timed_out);

    let topic = CreatePartitionsTopic { name: &name, count: 2, ..Default::default() };
    for (topic, timeout_ms, code) in [
        (topic, 0, timed_out),
        (without!(topic, count), 5_000, Some(ErrorCode::InvalidPartitions.code())),
        (without!(topic, assignments), 5_000, Some(ErrorCode::InvalidReplicaAssignment.code())),
        (topic, 5_000, Some(0)),
    ] {
        let topics = [topic];
        let topics = (&topics).into();
        let request = CreatePartitionsRequest { topics, timeout_ms, ..Default::default() };
        let response: CreatePartitionsResponse<'_> = kafka.call(&request).expect("is answered");
        assert_eq!(response.results.get(0).map(|topic| topic.error_code), code);
    }
    let response = kafka.call(&deletion).expect("is answered");
    assert_eq!(response.responses.get(0).map(|topic| topic.error_code), Some(0));
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn offset_fetch_returns_offsets_only_if_topics_are_null() {
    let topic = Topic::create("committed", &[1], &[]);
    let mut kafka = connect_to_coordinator(0, "no-topics");
    let partitions = [OffsetCommitRequestPartition::default()];
    let topics = [OffsetCommitRequestTopic {
        name: &topic.name,
        topic_id: topic.id,
        partitions: (&partitions).into(),
        ..Default::default()
    }];
    let topics = (&topics).into();
    let request = OffsetCommitRequest { group_id: "no-topics", topics, ..Default::default() };
    patiently(|| {
        let response: OffsetCommitResponse<'_> = kafka.call(&request).expect("is answered");
        let committed = response.topics.get(0).and_then(|topic| topic.partitions.get(0));
        check(committed.expect("is there").error_code)
    });

    let group = OffsetFetchRequestGroup { group_id: "no-topics", ..Default::default() };
    for (group, count) in [(without!(group, topics), 0), (group, 1)] {
        let groups = [group];
        let request = OffsetFetchRequest { groups: (&groups).into(), ..Default::default() };
        let response: OffsetFetchResponse<'_> = kafka.call(&request).expect("is answered");
        let group = response.groups.get(0).expect("is there");
        assert_eq!((group.error_code, group.topics.len()), (0, count));
    }
}
