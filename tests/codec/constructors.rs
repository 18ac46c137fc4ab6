//! Functions that fill in requests and look into responses. `tests/broker/constructors.rs` sends the requests to a
//! broker.

use kafka_codec::api::consumer_group_heartbeat::ConsumerGroupHeartbeatRequest;
use kafka_codec::api::create_partitions::{CreatePartitionsRequest, CreatePartitionsTopic};
use kafka_codec::api::create_topics::{CreatableTopic, CreateTopicsRequest};
use kafka_codec::api::delete_records::{DeleteRecordsRequest, DeleteRecordsTopic};
use kafka_codec::api::delete_topics::{DeleteTopicState, DeleteTopicsRequest};
use kafka_codec::api::fetch::{
    FetchPartition, FetchRequest, FetchResponse, FetchTopic, FetchableTopicResponse, PartitionData,
};
use kafka_codec::api::init_producer_id::InitProducerIdRequest;
use kafka_codec::api::join_group::{JoinGroupRequest, JoinGroupRequestProtocol};
use kafka_codec::api::list_offsets::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic};
use kafka_codec::api::produce::{PartitionProduceResponse, ProduceResponse, TopicProduceResponse};
use kafka_codec::{Array, ErrorCode, Message};

/// Checks that a request can be encoded in the newest version, and that it stays the same.
fn check<'a, M: Message<'a>>(request: &M, buffer: &'a mut [u8]) {
    let version = const { &M::SCHEMA }.latest_stable();
    let len = request.encode(version, buffer).expect("has all fields that it needs");
    assert_eq!(M::decode(version, &buffer[..len]), Ok(*request));
}

#[test]
fn requests_can_be_sent_as_they_are() {
    let partitions = [FetchPartition::new(3, 50)];
    let topics = [FetchTopic { partitions: (&partitions).into(), ..Default::default() }];
    check(&FetchRequest::new((&topics).into(), 1 << 20), &mut [0; 200]);
    let partitions = [ListOffsetsPartition::earliest(3), ListOffsetsPartition::latest(3)];
    assert_eq!(partitions.map(|partition| partition.timestamp), [-2, -1]);
    let partitions = (&partitions).into();
    let topics = [ListOffsetsTopic { name: "readings", partitions, ..Default::default() }];
    check(&ListOffsetsRequest::new((&topics).into()), &mut [0; 200]);
    let topics = [CreatePartitionsTopic::new("readings", 12)];
    check(&CreatePartitionsRequest::new((&topics).into()), &mut [0; 200]);
    let topics = [CreatableTopic::new("readings")];
    check(&CreateTopicsRequest { topics: (&topics).into(), ..Default::default() }, &mut [0; 200]);
    let topics = [DeleteTopicState { name: Some("readings"), ..Default::default() }];
    check(&DeleteTopicsRequest::new((&topics).into()), &mut [0; 200]);
    let topics = [DeleteRecordsTopic { name: "readings", ..Default::default() }];
    check(&DeleteRecordsRequest::new((&topics).into()), &mut [0; 200]);
    let protocols = [JoinGroupRequestProtocol { name: "range", ..Default::default() }];
    check(&JoinGroupRequest::new("heaters", (&protocols).into()), &mut [0; 200]);
    let topics = ["readings"];
    check(&ConsumerGroupHeartbeatRequest::join("heaters", "1", (&topics).into()), &mut [0; 200]);
    check(&ConsumerGroupHeartbeatRequest::stay("heaters", "1", 5), &mut [0; 200]);
    check(&InitProducerIdRequest::idempotent(), &mut [0; 200]);
    check(&InitProducerIdRequest::transactional("billing", 60_000), &mut [0; 200]);
}

/// A response about a single partition has an error in one of two places, or no partition at all.
#[test]
fn the_only_partition_is_returned_unless_there_is_an_error() {
    let (none, not_leader, no_session) = (0, 6, 70);
    for (whole, code, expected) in [
        (none, none, Ok(3)),
        (none, not_leader, Err(ErrorCode::NotLeaderOrFollower)),
        (no_session, none, Err(ErrorCode::FetchSessionIdNotFound)),
    ] {
        let partition_index = 3;
        let partitions =
            [PartitionData { partition_index, error_code: code, ..Default::default() }];
        let partitions = (&partitions).into();
        let responses = [FetchableTopicResponse { partitions, ..Default::default() }];
        let responses = (&responses).into();
        let response = FetchResponse { error_code: whole, responses, ..Default::default() };
        assert_eq!(response.only().map(|partition| partition.partition_index), expected);
        if whole == none {
            let partitions =
                [PartitionProduceResponse { index: 3, error_code: code, ..Default::default() }];
            let partition_responses = (&partitions).into();
            let responses = [TopicProduceResponse { partition_responses, ..Default::default() }];
            let response = ProduceResponse { responses: (&responses).into(), ..Default::default() };
            assert_eq!(response.only().map(|partition| partition.index), expected);
        }
    }
    let missing = Some(ErrorCode::UnknownTopicOrPartition);
    assert_eq!(FetchResponse::default().only().err(), missing);
    let empty = ProduceResponse { responses: Array::EMPTY, ..Default::default() };
    assert_eq!(empty.only().err(), missing);
}

#[test]
fn only_returns_the_error_of_any_partition() {
    for (codes, expected) in [
        ([0, 0, 0], Ok(0)),
        ([0, 6, 3], Err(ErrorCode::NotLeaderOrFollower)),
        ([0, 0, 3], Err(ErrorCode::UnknownTopicOrPartition)),
    ] {
        // The first topic has no partition, the second two, and the third one.
        let topics = [0..0, 0..2, 2..3];
        let partitions = [0, 1, 2].map(|index| PartitionProduceResponse {
            index,
            error_code: codes[index as usize],
            ..Default::default()
        });
        let responses = topics.clone().map(|range| TopicProduceResponse {
            partition_responses: Array::Items(&partitions[range]),
            ..Default::default()
        });
        let response = ProduceResponse { responses: (&responses).into(), ..Default::default() };
        assert_eq!(response.only().map(|partition| partition.index), expected);

        let partitions = [0, 1, 2].map(|index| PartitionData {
            partition_index: index,
            error_code: codes[index as usize],
            ..Default::default()
        });
        let responses = topics.map(|range| FetchableTopicResponse {
            partitions: Array::Items(&partitions[range]),
            ..Default::default()
        });
        let response = FetchResponse { responses: (&responses).into(), ..Default::default() };
        assert_eq!(response.only().map(|partition| partition.partition_index), expected);
    }
}

#[test]
fn only_blames_a_quota_for_a_throttled_fetch_without_the_partition() {
    let only = |error_code, responses: &[FetchableTopicResponse<'_>]| {
        let (responses, throttle_time_ms) = (Array::Items(responses), 1);
        let response =
            FetchResponse { throttle_time_ms, error_code, responses, ..Default::default() };
        response.only().map(drop)
    };
    let throttled = Err(ErrorCode::ThrottlingQuotaExceeded);
    assert_eq!(only(0, &[]), throttled);
    assert_eq!(only(0, &[FetchableTopicResponse::default()]), throttled);

    // The throttle time hides neither an error nor a result.
    assert_eq!(only(70, &[]), Err(ErrorCode::FetchSessionIdNotFound));
    for (error_code, expected) in [(0, Ok(())), (3, Err(ErrorCode::UnknownTopicOrPartition))] {
        let partitions = [PartitionData { error_code, ..Default::default() }];
        let partitions = (&partitions).into();
        assert_eq!(
            only(0, &[FetchableTopicResponse { partitions, ..Default::default() }]),
            expected
        );
    }
}
