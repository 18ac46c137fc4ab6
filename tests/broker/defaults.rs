//! Brokers treat fields that are left at their defaults as the documentation and the warnings of `compose!` say.

/// Returns a copy of a struct in which one field has its default.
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
use kafka_codec::record::{BatchOptions, Compression, Record};
use kafka_codec::session::io::Error;
use kafka_codec::{ErrorCode, ErrorKind, Message, SessionFault, compose};
use std::time::{Duration, Instant};

fn default_of<T: Default>(_: &T) -> T {
    T::default()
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
    let response: InitProducerIdResponse<'_> =
        kafka.call(&InitProducerIdRequest::default()).expect("is answered");
    assert_eq!(response.error_code, ErrorCode::InvalidRequest.code());
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn produce_with_acks_0_is_not_answered() {
    let mut kafka = connect(&brokers()[0]);
    assert!(!kafka.send(&ProduceRequest::default()).expect("is sent").is_answered);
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
fn list_offsets_asks_for_time_0_as_a_follower() {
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
    let request = DeleteTopicsRequest { topics: (&topics).into(), ..Default::default() };
    let response: DeleteTopicsResponse<'_> = kafka.call(&request).expect("is answered");
    assert_eq!(response.responses.get(0).map(|topic| topic.error_code), timed_out);

    let topic = CreatePartitionsTopic { name: &name, count: 2, ..Default::default() };
    let without_assignments = CreatePartitionsTopic { assignments: None, ..topic };
    for (topic, timeout_ms, code) in [
        (without_assignments, 0, timed_out),
        (without!(without_assignments, count), 5_000, Some(ErrorCode::InvalidPartitions.code())),
        (topic, 5_000, Some(ErrorCode::InvalidReplicaAssignment.code())),
        (without_assignments, 5_000, Some(0)),
    ] {
        let topics = [topic];
        let topics = (&topics).into();
        let request = CreatePartitionsRequest { topics, timeout_ms, ..Default::default() };
        let response: CreatePartitionsResponse<'_> = kafka.call(&request).expect("is answered");
        assert_eq!(response.results.get(0).map(|topic| topic.error_code), code);
    }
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
    for (group, count) in [(group, 0), (OffsetFetchRequestGroup { topics: None, ..group }, 1)] {
        let groups = [group];
        let request = OffsetFetchRequest { groups: (&groups).into(), ..Default::default() };
        let response: OffsetFetchResponse<'_> = kafka.call(&request).expect("is answered");
        let group = response.groups.get(0).expect("is there");
        assert_eq!((group.error_code, group.topics.len()), (0, count));
    }
}
