//! Changes that an operator makes to a cluster: its id, APIs, ACLs and log compaction.

use crate::client;
use kafka_codec::api::describe_producers::{DescribeProducersRequest, TopicRequest};
use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchTopic};
use kafka_codec::api::metadata::MetadataRequest;
use kafka_codec::record::{BatchOptions, Compression, Record, RecordBatch, encode_batch};
use kafka_codec::{ApiKey, Connection, ErrorCode};
use kafka_sim::{Cluster, Effect, Stream};
use std::time::Duration;

/// The time after which a producer has expired.
const EXPIRY: Duration = Duration::from_secs(86_400 + 600);

fn cluster() -> Cluster {
    let cluster = Cluster::default();
    cluster.create_topic("t", 1);
    cluster.configure_topic("t", "cleanup.policy", "compact");
    cluster
}

fn connect<T>(cluster: &Cluster, work: impl FnOnce(&mut Connection<'_, Stream>) -> T) -> T {
    let (mut incoming, mut outgoing) = ([0; 4_096], [0; 1_024]);
    let stream = cluster.connect("localhost:9092").unwrap();
    let mut kafka = Connection::new(stream, "test", &mut incoming, &mut outgoing);
    kafka.negotiate().unwrap();
    work(&mut kafka)
}

/// Produces a gzip batch. The key of each record is the first letter of its value.
fn produce(cluster: &Cluster, producer_id: i64, base_sequence: i32, values: &[&str]) {
    let records = values.iter().map(|value| Record {
        timestamp: cluster.timestamp(),
        key: Some(&value.as_bytes()[..1]),
        value: Some(value.as_bytes()),
        ..Default::default()
    });
    let options = BatchOptions { base_sequence, ..BatchOptions::idempotent(producer_id, 0) };
    let (mut plain, mut bytes) = ([0; 256], [0; 512]);
    let len = encode_batch(options, records, &mut plain).unwrap();
    let batch = RecordBatch::decode(&plain[..len]).unwrap();
    let len = batch.compress_into(Compression::Gzip, &mut bytes).unwrap();
    client::produce(cluster.connect("localhost:9092").unwrap(), "t", 1, &bytes[..len]).unwrap();
}

/// Returns the producer id, last sequence number and record offsets of each batch, or an error code.
fn fetch(cluster: &Cluster) -> Result<Vec<(i64, i32, Vec<i64>)>, i16> {
    connect(cluster, |kafka| {
        let metadata = kafka.call(&MetadataRequest { topics: None, ..Default::default() }).unwrap();
        let topic_id = metadata.leader("t", 0).unwrap().topic_id;
        let partitions = [FetchPartition { partition_max_bytes: 2_000, ..Default::default() }];
        let partitions = (&partitions).into();
        let topics = [FetchTopic { topic: "t", topic_id, partitions, ..Default::default() }];
        let request = FetchRequest { topics: (&topics).into(), ..Default::default() };
        let response = kafka.call(&request).unwrap();
        let partition = response.responses.get(0).unwrap().partitions.get(0).unwrap();
        let (mut bytes, mut batches) = (partition.records.unwrap().0, Vec::new());
        while let Ok((batch, rest)) = RecordBatch::decode_prefix(bytes) {
            batch.verify_crc().unwrap();
            assert_eq!(batch.compression() == Compression::Gzip, batch.record_count() > 0);
            let mut buffer = [0; 256];
            let offsets = batch.records_with(&mut buffer).unwrap().map(|own| own.unwrap().offset);
            batches.push((batch.producer_id(), batch.last_sequence(), offsets.collect()));
            bytes = rest;
        }
        if partition.error_code == 0 { Ok(batches) } else { Err(partition.error_code) }
    })
}

/// Returns the error code of DescribeProducers, or `None` if the call fails.
fn describe_producers(cluster: &Cluster) -> Option<i16> {
    let topics =
        [TopicRequest { name: "t", partition_indexes: (&[0]).into(), ..Default::default() }];
    let request = DescribeProducersRequest { topics: (&topics).into(), ..Default::default() };
    connect(cluster, |kafka| {
        Some(kafka.call(&request).ok()?.topics.get(0)?.partitions.get(0)?.error_code)
    })
}

#[test]
fn metadata_has_the_cluster_id() {
    let (cluster, request) = (cluster(), MetadataRequest::default());
    connect(&cluster, |kafka| {
        assert_eq!(kafka.call(&request).unwrap().cluster_id, Some("kafka-sim"));
        cluster.set_cluster_id("rebuilt");
        assert_eq!(kafka.call(&request).unwrap().cluster_id, Some("rebuilt"));
    });
}

#[test]
fn a_disabled_api_is_not_listed() {
    let cluster = cluster();
    assert_eq!(describe_producers(&cluster), Some(0));
    cluster.disable_api(ApiKey::DESCRIBE_PRODUCERS);
    assert_eq!(describe_producers(&cluster), None);
    // A request would have caused a complaint.
    assert_eq!(cluster.complaints(), []);
}

#[test]
fn a_topic_without_read_permission_only_accepts_writes() {
    let (cluster, denied) = (cluster(), ErrorCode::TopicAuthorizationFailed.code());
    cluster.set_readable("t", false);
    produce(&cluster, 7, 0, &["a1"]);
    assert_eq!((fetch(&cluster), describe_producers(&cluster)), (Err(denied), Some(denied)));
    cluster.set_readable("t", true);
    assert_eq!(fetch(&cluster), Ok(vec![(7, 0, vec![0])]));
}

#[test]
fn compaction_keeps_offsets_and_sequence_numbers() {
    let cluster = cluster();
    produce(&cluster, 7, 0, &["a1", "b1", "c1"]);
    produce(&cluster, 8, 0, &["a2", "c2"]);
    cluster.compact("t");
    assert_eq!(cluster.values("t", 0), [b"b1", b"a2", b"c2"]);
    assert_eq!(fetch(&cluster), Ok(vec![(7, 2, vec![1]), (8, 1, vec![3, 4])]));
}

#[test]
fn compaction_keeps_the_last_header_of_a_producer_until_it_expires() {
    let cluster = cluster();
    produce(&cluster, 7, 0, &["a1"]);
    produce(&cluster, 7, 1, &["a2"]);
    produce(&cluster, 8, 0, &["a3"]);
    cluster.compact("t");
    assert_eq!(fetch(&cluster), Ok(vec![(7, 1, vec![]), (8, 0, vec![2])]));
    cluster.advance(EXPIRY);
    cluster.compact("t");
    assert_eq!(fetch(&cluster), Ok(vec![(8, 0, vec![2])]));
    // The producer continues without a gap.
    produce(&cluster, 7, 2, &["a4"]);
    assert_eq!(cluster.complaints(), []);
}

#[test]
fn compaction_ignores_records_above_the_high_watermark() {
    let (cluster, lag) = (cluster(), Duration::from_secs(5));
    produce(&cluster, 7, 0, &["a1"]);
    cluster.strike(1, Effect::Lag, lag);
    produce(&cluster, 7, 1, &["a2", "a3"]);
    cluster.compact("t");
    cluster.advance(lag);
    assert_eq!(cluster.values("t", 0), [b"a1", b"a2", b"a3"]);
}
