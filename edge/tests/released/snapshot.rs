//! Reads and writes the logs of a cluster without `kafka-edge`.

use crate::records::{COMMANDS, PARTITIONS, PRODUCED};
use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchTopic};
use kafka_codec::api::metadata::MetadataRequest;
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::record::{BatchOptions, Record, RecordBatch, encode_batch};
use kafka_codec::{Array, Connection, Records, Uuid};
use kafka_sim::{Cluster, Release, Settings, Stream};

pub(crate) const BROKER: &str = "localhost:9092";
/// The start of 2026, in milliseconds since 1970.
const WRITTEN_AT: i64 = 1_767_225_600_000;

/// Starts one broker with empty topics. If `is_classic`, it has only the classic group protocol.
/// Its clock begins `days` after the day on which the images were written.
pub(crate) fn empty_cluster(is_classic: bool, days: i64) -> Cluster {
    let release = if is_classic { Release::V3_9 } else { Release::V4_4 };
    let begins_at = WRITTEN_AT + days * 24 * 60 * 60 * 1_000;
    let cluster = Cluster::new(Settings { release, begins_at, brokers: 1, ..Settings::default() });
    for topic in PRODUCED.into_iter().chain([COMMANDS]) {
        cluster.create_topic(topic, PARTITIONS);
    }
    cluster
}

/// Calls `with` with a new connection to the broker.
pub(crate) fn connect<T>(
    cluster: &Cluster,
    with: impl FnOnce(&mut Connection<'_, Stream>) -> T,
) -> T {
    let (mut incoming, mut outgoing) = (vec![0; 1 << 17], [0; 4096]);
    let stream = cluster.connect(BROKER).unwrap();
    // The ids of classic group members begin with the client id.
    let mut broker = Connection::new(stream, "kafka-edge", &mut incoming, &mut outgoing);
    broker.negotiate().unwrap();
    with(&mut broker)
}

pub(crate) fn topic_id(broker: &mut Connection<'_, Stream>, topic: &str) -> Uuid {
    let metadata = broker.call(&MetadataRequest { topics: None, ..Default::default() }).unwrap();
    metadata.leader(topic, 0).unwrap().topic_id
}

/// Returns the record batches of a partition.
pub(crate) fn batches(cluster: &Cluster, topic: &str, partition: i32) -> Vec<Vec<u8>> {
    connect(cluster, |broker| {
        let topic_id = topic_id(broker, topic);
        let partitions = Array::Items(&[FetchPartition::new(partition, 0)]);
        let topics =
            Array::Items(&[FetchTopic { topic, topic_id, partitions, ..Default::default() }]);
        let request = FetchRequest { max_wait_ms: 0, ..FetchRequest::new(topics, 1 << 16) };
        let mut log = broker.call(&request).unwrap().only().unwrap().records.unwrap_or_default().0;
        let mut batches = Vec::new();
        while !log.is_empty() {
            let (batch, rest) = RecordBatch::decode_prefix(log).unwrap();
            batches.push(batch.bytes().to_vec());
            log = rest;
        }
        batches
    })
}

/// Appends a record batch with its producer id, epoch and sequence numbers. Returns its base offset.
pub(crate) fn append(cluster: &Cluster, name: &str, index: i32, batch: &[u8]) -> i64 {
    connect(cluster, |broker| {
        let (topic_id, records) = (topic_id(broker, name), Some(Records(batch)));
        let partition_data =
            Array::Items(&[PartitionProduceData { index, records, ..Default::default() }]);
        let topics = [TopicProduceData { name, topic_id, partition_data, ..Default::default() }];
        broker.call(&ProduceRequest::new((&topics).into())).unwrap().only().unwrap().base_offset
    })
}

/// Appends `count` commands to a partition.
pub(crate) fn append_commands(cluster: &Cluster, partition: i32, count: usize) {
    let record =
        Record { timestamp: cluster.timestamp(), value: Some(b"on"), ..Default::default() };
    let mut batch = [0; 256];
    let len = encode_batch(BatchOptions::default(), vec![record; count], &mut batch).unwrap();
    append(cluster, COMMANDS, partition, &batch[..len]);
}
