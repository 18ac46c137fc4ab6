//! Clients against the cluster: what survives, and what the cluster notices.

use crate::client::{self, MyClient, Result};
use kafka_codec::api::heartbeat::HeartbeatRequest;
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::frame::{RequestHeader, encode_request};
use kafka_codec::record::BatchOptions;
use kafka_codec::{ApiKey, ErrorCode, Message, Records};
use kafka_sim::{Cluster, Effect, Fault, Reason, Settings};
use std::io::{Read, Write};
use std::time::Duration;

const SECOND: Duration = Duration::from_secs(1);
const DAY: Duration = Duration::from_secs(86_400);

/// Three brokers that keep what all in-sync replicas have acknowledged.
fn three_brokers() -> Cluster {
    let cluster = Cluster::new(Settings { min_in_sync: 2, ..Settings::default() });
    cluster.create_topic("t", 1);
    cluster
}

/// Produces a record with a number, which is also its sequence number. Returns its offset.
fn produce(cluster: &Cluster, port: u16, acks: i16, number: i32) -> Result<i64> {
    let options = BatchOptions { base_sequence: number, ..BatchOptions::idempotent(7, 0) };
    let batch = client::batch(options, cluster.timestamp(), &number.to_string());
    client::produce(cluster.connect(&format!("localhost:{port}"))?, "t", acks, &batch)
}

/// Lets a client that takes a new producer id after each error meet the faults of a seed.
fn meet_faults(seed: u64) -> Cluster {
    let cluster = three_brokers();
    cluster.plan(Fault::of_seed(seed));
    let (connect, sleep) = (|address: &str| cluster.connect(address), |time| cluster.advance(time));
    let mut client = MyClient::new(connect, sleep, || cluster.timestamp());
    client.renews_id = true;
    (0..30).for_each(|number| client.send("t", &number.to_string()));
    cluster
}

fn numbers(numbers: impl Iterator<Item = i32>) -> Vec<Vec<u8>> {
    numbers.map(|number| number.to_string().into_bytes()).collect()
}

fn reasons(cluster: &Cluster) -> Vec<Reason> {
    cluster.complaints().into_iter().map(|complaint| complaint.reason).collect()
}

#[test]
fn seeds_find_a_client_that_renews_its_producer_id() {
    let found = (0..100).filter(|seed| meet_faults(*seed).values("t", 0) != numbers(0..30));
    assert!(found.count() > 50);
}

#[test]
fn a_seed_replays_exactly() {
    assert_eq!(format!("{:?}", meet_faults(7)), format!("{:?}", meet_faults(7)));
}

#[test]
fn requests_that_one_fault_meets_count_for_others() {
    let cluster = three_brokers();
    let fault = Fault::at(ApiKey::PRODUCE, Effect::CutRequest);
    cluster.plan([fault.clone(), Fault { skip: 1, ..fault }]);
    let stored = [0; 3].map(|number| produce(&cluster, 9092, -1, number).is_ok());
    assert_eq!(stored, [false, false, true]);
}

#[test]
#[should_panic(expected = "Silence needs a request")]
fn strikes_have_no_effects_that_need_a_request() {
    three_brokers().strike(1, Effect::Silence, SECOND);
}

#[test]
fn a_record_that_only_the_leader_has_is_lost_with_it() {
    let cluster = three_brokers();
    produce(&cluster, 9092, -1, 0).unwrap();
    cluster.strike(1, Effect::Lag, DAY);
    produce(&cluster, 9092, 1, 1).unwrap();
    assert_eq!(cluster.values("t", 0), numbers(0..1));
    cluster.strike(1, Effect::Crash, DAY);
    cluster.advance(10 * SECOND);
    let error = produce(&cluster, 9093, -1, 2).unwrap_err();
    assert_eq!(error.downcast_ref(), Some(&ErrorCode::OutOfOrderSequenceNumber));
    assert_eq!(produce(&cluster, 9093, -1, 1).unwrap(), 1);
    assert_eq!(cluster.values("t", 0), numbers(0..2));
}

#[test]
fn an_isolated_leader_is_replaced_and_acknowledges_nothing() {
    let cluster = three_brokers();
    produce(&cluster, 9092, -1, 0).unwrap();
    cluster.strike(1, Effect::Isolate, DAY);
    assert_eq!(cluster.leader("t", 0), Some(2));
    let error = produce(&cluster, 9092, -1, 1).unwrap_err();
    assert_eq!(error.downcast_ref(), Some(&ErrorCode::RequestTimedOut));
    assert_eq!(cluster.values("t", 0), numbers(0..1));
    cluster.advance(DAY);
    let error = produce(&cluster, 9092, -1, 1).unwrap_err();
    assert_eq!(error.downcast_ref(), Some(&ErrorCode::NotLeaderOrFollower));
}

#[test]
fn batches_that_an_isolated_leader_has_missed_are_no_gap() {
    let cluster = three_brokers();
    cluster.strike(1, Effect::Isolate, DAY);
    produce(&cluster, 9093, -1, 0).unwrap();
    produce(&cluster, 9092, -1, 1).unwrap_err();
    assert_eq!(reasons(&cluster), []);
}

#[test]
fn a_forgotten_producer_can_double_records_and_leave_gaps() {
    let cluster = three_brokers();
    for sequence in [0, 1, 1] {
        produce(&cluster, 9092, -1, sequence).unwrap();
    }
    cluster.advance(DAY + 600 * SECOND);
    assert_eq!(reasons(&cluster), []);
    produce(&cluster, 9092, -1, 1).unwrap();
    cluster.advance(DAY + 600 * SECOND);
    produce(&cluster, 9092, -1, 5).unwrap();
    assert_eq!(cluster.values("t", 0), numbers([0, 1, 1, 5].into_iter()));
    assert_eq!(reasons(&cluster), [Reason::Gap { expected: 2, got: 5 }]);
}

#[test]
fn complaints_name_what_a_broker_only_hints_at() {
    let cluster = three_brokers();
    let mut buffer = [0; 64];
    let request = HeartbeatRequest { group_id: "g", member_id: "m", ..Default::default() };
    let header = RequestHeader::of(&HeartbeatRequest::SCHEMA, 4, 1, None);
    let heartbeat = encode_request(&header, &request, &mut buffer).unwrap();

    let connect = || cluster.connect("localhost:9092").unwrap();
    let mut impatient = connect();
    for _ in 0..5 {
        impatient.write_all(heartbeat).unwrap();
        assert!(impatient.read(&mut [0; 64]).unwrap() > 0);
    }
    let unknown = Reason::NoBackoff(ApiKey::HEARTBEAT, ErrorCode::UnknownMemberId);
    assert_eq!(reasons(&cluster), std::slice::from_ref(&unknown));
    drop(impatient);

    let mut newer = heartbeat.to_vec();
    newer[7] = 5;
    connect().write_all(&newer).unwrap();
    let version = Reason::Version(ApiKey::HEARTBEAT, 5);

    cluster.strike(2, Effect::Crash, SECOND);
    while cluster.connect("localhost:9093").is_err() {}
    let refused = Reason::NoBackoff(ApiKey::NONE, ErrorCode::NetworkException);

    // This client waits for a response, so it has not left its connection open.
    cluster.plan([Fault::at(ApiKey::HEARTBEAT, Effect::Silence)]);
    let mut waiting = connect();
    waiting.write_all(heartbeat).unwrap();
    let idle = connect();
    // Brokers look for idle connections once a second.
    cluster.advance(601 * SECOND);
    assert_eq!(reasons(&cluster), [unknown, version, refused, Reason::LeftOpen]);
    assert_eq!(cluster.complaints().pop().unwrap().connection, idle.id());
}

#[test]
fn more_than_five_batches_in_flight_are_too_many() {
    let cluster = three_brokers();
    let mut stream = cluster.connect("localhost:9092").unwrap();
    for base_sequence in 0..6 {
        assert_eq!(reasons(&cluster), []);
        let options = BatchOptions { base_sequence, ..BatchOptions::idempotent(7, 0) };
        let (batch, mut buffer) = (client::batch(options, 0, ""), [0; 256]);
        let records = Some(Records(&batch));
        let partitions = [PartitionProduceData { records, ..Default::default() }];
        let partition_data = (&partitions).into();
        let topics = [TopicProduceData { name: "t", partition_data, ..Default::default() }];
        let request = ProduceRequest::new((&topics).into());
        let header = RequestHeader::of(&ProduceRequest::SCHEMA, 12, base_sequence, None);
        stream.write_all(encode_request(&header, &request, &mut buffer).unwrap()).unwrap();
    }
    assert_eq!(reasons(&cluster), [Reason::TooManyInFlight]);
}

#[test]
fn a_client_id_need_not_be_utf8() {
    let cluster = three_brokers();
    let mut stream = cluster.connect("localhost:9092").unwrap();
    stream.write_all(b"\0\0\0\x0c\0\x12\0\0\0\0\0\x07\0\x02m\xe9").unwrap();
    let mut start = [0; 10];
    stream.read_exact(&mut start).unwrap();
    // The correlation id, and no error.
    assert_eq!(start[4..], [0, 0, 0, 7, 0, 0]);
}
