//! The codec's gateway between clients and a simulated cluster, on real stacks. They are here for the connectors of
//! `kafka-edge`. The codec's own tests have the rules of `serve`.

mod embassy;
mod example;
mod guide;
#[cfg(all(feature = "rustls", target_os = "linux"))]
mod tls;

use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::record::{BatchOptions, Record, encode_batch};
use kafka_codec::{Pinned, Records};
use kafka_sim::{Cluster, Settings};

const TOPIC: &str = "plant.readings";
/// The first address has no broker.
const BOOTSTRAP: &str = "v4.test:9000,v4.test:9092";
const RECORDS: usize = 20;

/// Returns a cluster of two brokers, and the port of the gateway for the leader of each of its two partitions.
fn cluster(users: &[(String, String)]) -> (Cluster, [u16; 2]) {
    let (host, users) = ("v4.test".into(), users.into());
    let cluster = Cluster::new(Settings { brokers: 2, host, users, ..Settings::default() });
    cluster.create_topic(TOPIC, 2);
    let ports = [0, 1].map(|partition| 19_001 + cluster.leader(TOPIC, partition).unwrap() as u16);
    assert_ne!(ports[0], ports[1]);
    (cluster, ports)
}

/// Returns records that need several reads and writes, and no response.
fn records(partition: i32) -> Vec<u8> {
    produce(partition, 0, &[7; 700]).repeat(RECORDS)
}

/// Returns the frame of a request with one record for a partition of [`TOPIC`].
fn produce(partition: i32, acks: i16, value: &[u8]) -> Vec<u8> {
    let (mut batch, mut frame) = (vec![0; value.len() + 100], vec![0; value.len() + 200]);
    let records = [Record { value: Some(value), ..Default::default() }];
    let len = encode_batch(BatchOptions::default(), records, &mut batch).unwrap();
    let records = Some(Records(&batch[..len]));
    let partitions = [PartitionProduceData { index: partition, records, ..Default::default() }];
    let partition_data = (&partitions).into();
    let topics = [TopicProduceData { name: TOPIC, partition_data, ..Default::default() }];
    let request = ProduceRequest { acks, ..ProduceRequest::new((&topics).into()) };
    let pinned = Pinned::<ProduceRequest<'_>, 8>::NEWEST;
    pinned.encode_request(0, None, &request, &mut frame).unwrap().to_vec()
}
