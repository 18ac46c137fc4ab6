//! Prints the first brokers and topics of a cluster. The memory does not depend on the size of the cluster: two
//! buffers of 128 bytes, and the values that `capture!` keeps.
//!
//!     cargo run --example metadata --all-features -- BROKER

use kafka_codec::api::metadata::{
    MetadataRequest, MetadataResponse, MetadataResponseBroker, MetadataResponseTopic,
};
use kafka_codec::capture::{TruncatedString, TruncatedVec, heapless};
use kafka_codec::{Connection, ErrorCode, compose};
use std::error::Error;

kafka_codec::capture! {
    /// The cluster.
    pub struct Cluster: MetadataResponse {
        /// The first brokers.
        pub brokers: TruncatedVec<Node, 4>,
        /// The first topics.
        pub topics: TruncatedVec<Topic, 16>,
    }

    /// A broker.
    pub struct Node: MetadataResponseBroker {
        /// The id of the broker.
        pub node_id: i32,
        /// The host name.
        pub host: heapless::String<64>,
        /// The TCP port.
        pub port: i32,
    }

    /// A topic.
    pub struct Topic: MetadataResponseTopic {
        /// The start of the name, of up to 32 bytes.
        pub name: Option<TruncatedString<32>>,
        /// The error code of the topic, or 0.
        pub error_code: i16,
    }
}

fn main() -> Result<(), Box<dyn Error>> {
    let broker = std::env::args().nth(1).ok_or("usage: metadata BROKER")?;
    // All responses here are read in pieces, so they can be larger than the buffer.
    let (mut incoming, mut outgoing) = ([0; 128], [0; 128]);
    let mut kafka = Connection::connect(broker, "metadata", &mut incoming, &mut outgoing)?;
    let sent = kafka.send(&compose!(MetadataRequest { topics: None }))?;
    let cluster: Cluster = kafka.capture(sent)?;
    for node in &cluster.brokers.kept {
        println!("broker {} at {}:{}", node.node_id, node.host, node.port);
    }
    for topic in &cluster.topics.kept {
        let name = topic.name.as_ref().map_or("", |name| &name.kept);
        match ErrorCode::check(topic.error_code) {
            Ok(()) => println!("topic {name}"),
            Err(error) => println!("topic {name}: {error}"),
        }
    }
    println!("in all: {} brokers, {} topics", cluster.brokers.total, cluster.topics.total);
    Ok(())
}
