//! Keeps the addresses of the brokers and the leaders of a topic from a Metadata response, on a device with
//! little memory.
//!
//! The response is read through a buffer of 64 bytes, as it would be from a UART.

use kafka_codec::Message;
use kafka_codec::api::metadata::{
    MetadataResponse, MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_codec::capture::heapless::String;
use kafka_codec::capture::{Capture, CaptureDecoder, TruncatedVec};
use std::io::Read;

kafka_codec::capture! {
    /// The brokers, and the partition leaders of a topic.
    pub struct Cluster: MetadataResponse {
        /// The first brokers, and how many there are.
        pub brokers: TruncatedVec<Node, 8>,
        /// The topic of the device.
        pub topics: TruncatedVec<Topic, 1>,
    }

    /// A broker and its address.
    pub struct Node: MetadataResponseBroker {
        /// The id of the broker.
        pub node_id: i32,
        /// The host name.
        pub host: String<32>,
        /// The TCP port.
        pub port: i32,
    }

    /// A topic with its partitions.
    pub struct Topic: MetadataResponseTopic {
        /// The error code of the topic, or 0.
        pub error_code: i16,
        /// The first partitions, and how many there are.
        pub partitions: TruncatedVec<Leader, 8>,
    }

    /// A partition and its leader.
    pub struct Leader: MetadataResponsePartition {
        /// The index of the partition.
        pub partition_index: i32,
        /// The id of the broker that leads the partition.
        pub leader_id: i32,
    }
}

const VERSION: i16 = 12;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let body = response()?;
    println!("{} bytes come, {} are kept", body.len(), size_of::<CaptureDecoder<Cluster>>());

    let mut connection = body.as_slice();
    let mut buffer = [0; 64];
    let mut capturing = Cluster::decoder(VERSION, body.len())?;
    while !capturing.is_done() {
        let n = connection.read(&mut buffer)?;
        if n == 0 {
            return Err("the connection is closed".into());
        }
        // Bytes after the end of the message would stay in `input`.
        let mut input = buffer.get(..n).unwrap_or(&[]);
        capturing.push_from(&mut input)?;
    }
    let cluster = capturing.finish()?;

    for Node { node_id, host, port } in &cluster.brokers.kept {
        println!("broker {node_id} is at {host}:{port}");
    }
    for topic in &cluster.topics.kept {
        for Leader { partition_index, leader_id } in &topic.partitions.kept {
            println!("partition {partition_index} is led by broker {leader_id}");
        }
        if topic.partitions.is_truncated() {
            println!("of {} partitions", topic.partitions.total);
        }
    }
    Ok(())
}

/// Returns the body of a response that a broker could send.
fn response() -> kafka_codec::Result<Vec<u8>> {
    let replicas = [1, 2, 3];
    let brokers = [(1, "kafka-1.example"), (2, "kafka-2.example"), (3, "kafka-3.example")].map(
        |(node_id, host)| MetadataResponseBroker {
            node_id,
            host,
            port: 9092,
            ..Default::default()
        },
    );
    let partitions: Vec<_> = (0..100)
        .map(|partition_index| MetadataResponsePartition {
            partition_index,
            leader_id: partition_index % 3 + 1,
            replica_nodes: (&replicas).into(),
            isr_nodes: (&replicas).into(),
            ..Default::default()
        })
        .collect();
    let topics = [MetadataResponseTopic {
        name: Some("measurements"),
        partitions: partitions.as_slice().into(),
        ..Default::default()
    }];
    let response = MetadataResponse {
        brokers: (&brokers).into(),
        topics: (&topics).into(),
        ..Default::default()
    };
    let mut body = vec![0; response.encoded_len(VERSION)?];
    response.encode(VERSION, &mut body)?;
    Ok(body)
}
