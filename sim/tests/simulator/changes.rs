//! Changes to a running cluster and its link, as clients see them.

mod access;
mod brokers;
mod link;
mod quotas;
mod services;
mod topics;

use crate::client;
use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchTopic};
use kafka_codec::api::metadata::{MetadataRequest, MetadataRequestTopic};
use kafka_codec::api::offset_commit::*;
use kafka_codec::record::BatchOptions;
use kafka_codec::{Connection, ErrorCode, Uuid};
use kafka_sim::{Cluster, Settings, Stream};
use std::time::Duration;

const SECOND: Duration = Duration::from_secs(1);
const DAY: Duration = Duration::from_secs(86_400);

type Kafka<'b> = Connection<'b, Stream>;

/// Returns three brokers with the topic `t`, whose only partition broker 1 leads.
fn cluster() -> Cluster {
    let cluster = Cluster::new(Settings { creates_topics: false, ..Settings::default() });
    cluster.create_topic("t", 1);
    cluster
}

fn dial(cluster: &Cluster, node: i32) -> Stream {
    let (_, address) = cluster.brokers().into_iter().find(|(id, _)| *id == node).unwrap();
    cluster.connect(&address).unwrap()
}

fn dial_leader(cluster: &Cluster) -> Stream {
    dial(cluster, cluster.leader("t", 0).unwrap())
}

fn with<T>(stream: Stream, work: impl FnOnce(&mut Kafka<'_>) -> T) -> T {
    let (mut incoming, mut outgoing) = ([0; 4_096], [0; 1_024]);
    let mut kafka = Connection::new(stream, "test", &mut incoming, &mut outgoing);
    kafka.negotiate().unwrap();
    work(&mut kafka)
}

fn check(code: i16) -> Result<(), ErrorCode> {
    if code == 0 { Ok(()) } else { Err(ErrorCode::from_code(code)) }
}

/// Produces a record of producer 7 to `t`, and returns its offset.
fn produce(cluster: &Cluster, stream: Stream, base_sequence: i32) -> Result<i64, ErrorCode> {
    let options = BatchOptions { base_sequence, ..BatchOptions::idempotent(7, 0) };
    let batch = client::batch(options, cluster.timestamp(), &base_sequence.to_string());
    client::produce(stream, "t", -1, &batch).map_err(|error| *error.downcast().unwrap())
}

/// Produces a record with a timestamp to the leader of `t`, and returns its offset.
fn produce_at(cluster: &Cluster, options: BatchOptions, timestamp: i64) -> Result<i64, ErrorCode> {
    let batch = client::batch(options, timestamp, "reading");
    client::produce(dial_leader(cluster), "t", -1, &batch)
        .map_err(|error| *error.downcast().unwrap())
}

/// Returns the id of `t` and the leader epoch of each of its partitions, from Metadata.
fn describe(kafka: &mut Kafka<'_>) -> Result<(Uuid, Vec<i32>), ErrorCode> {
    let topics = [MetadataRequestTopic { name: Some("t"), ..Default::default() }];
    let request = MetadataRequest { topics: Some((&topics).into()), ..Default::default() };
    let topic = kafka.call(&request).unwrap().topics.get(0).unwrap();
    check(topic.error_code)?;
    Ok((topic.topic_id, topic.partitions.iter().map(|own| own.leader_epoch).collect()))
}

/// Fetches from `t`. Returns the diverging epoch and its end offset, which are -1 if the log has not diverged.
fn fetch(
    kafka: &mut Kafka<'_>,
    topic_id: Uuid,
    partition: FetchPartition<'_>,
) -> Result<(i32, i64), ErrorCode> {
    let partitions = [partition];
    let topics = [FetchTopic {
        topic: "t",
        topic_id,
        partitions: (&partitions).into(),
        ..Default::default()
    }];
    let request = FetchRequest { topics: (&topics).into(), ..Default::default() };
    let diverging = kafka.call(&request).unwrap().only()?.diverging_epoch;
    Ok((diverging.epoch, diverging.end_offset))
}

/// Commits an offset in `t` for the group `g`, as a consumer that is not a member.
fn commit(kafka: &mut Kafka<'_>, committed_offset: i64) -> Result<(), ErrorCode> {
    let (topic_id, _) = describe(kafka)?;
    let partitions = [OffsetCommitRequestPartition { committed_offset, ..Default::default() }];
    let partitions = (&partitions).into();
    let topics =
        [OffsetCommitRequestTopic { name: "t", topic_id, partitions, ..Default::default() }];
    let request =
        OffsetCommitRequest { group_id: "g", topics: (&topics).into(), ..Default::default() };
    check(
        kafka.call(&request).unwrap().topics.get(0).unwrap().partitions.get(0).unwrap().error_code,
    )
}
