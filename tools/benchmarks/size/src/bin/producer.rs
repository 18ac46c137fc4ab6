//! A producer with its session. It captures the fields that it needs from ApiVersions and Metadata,
//! builds batches, and sends them in Produce requests. All requests are typed, so only one way to
//! encode is linked. For building batches in place, see `encoder`.
#![no_std]
#![no_main]

use core::hint::black_box;
use kafka_codec::api::api_versions::ApiVersionsRequest;
use kafka_codec::api::metadata::MetadataRequest;
use kafka_codec::api::metadata::{
    MetadataResponse, MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::capture::{Capture, TruncatedVec};
use kafka_codec::record::{BatchBuilder, BatchOptions, Record};
use kafka_codec::session::{Negotiation, Session};
use kafka_codec::{Message, Records, Result};

kafka_codec::capture! {
    /// The addresses of the brokers, and the leaders of the partitions.
    pub struct Cluster: MetadataResponse {
        /// The brokers.
        pub brokers: TruncatedVec<Node, 4>,
        /// The topic.
        pub topics: TruncatedVec<Topic, 1>,
    }

    /// A broker.
    pub struct Node: MetadataResponseBroker {
        /// The id of the broker.
        pub node_id: i32,
        /// The host.
        pub host: heapless::String<32>,
        /// The port.
        pub port: i32,
    }

    /// A topic.
    pub struct Topic: MetadataResponseTopic {
        /// The error code if the topic has no partitions.
        pub error_code: i16,
        /// The partitions.
        pub partitions: TruncatedVec<Leader, 8>,
    }

    /// The leader of a partition.
    pub struct Leader: MetadataResponsePartition {
        /// The index of the partition.
        pub partition_index: i32,
        /// The id of the broker.
        pub leader_id: i32,
    }
}

fn batch(room: &mut [u8]) -> Result<usize> {
    let mut builder = BatchBuilder::new(room, BatchOptions::default())?;
    builder.append(&Record { value: Some(size::input()), ..Record::default() })?;
    Ok(builder.finish())
}

fn produce(session: &mut Session<4>, version: i16, buffer: &mut [u8]) -> Result<()> {
    let mut room = [0; 128];
    let len = batch(&mut room)?;
    let records = Some(Records(room.get(..len).unwrap_or_default()));
    let partitions = [PartitionProduceData { index: 0, records, ..Default::default() }];
    let topics = [TopicProduceData {
        name: "topic",
        partition_data: (&partitions).into(),
        ..Default::default()
    }];
    let request = ProduceRequest {
        acks: 1,
        timeout_ms: 5_000,
        topic_data: (&topics).into(),
        ..Default::default()
    };
    black_box(session.encode(version, None, &request, buffer)?);
    Ok(())
}

fn run() -> Result<()> {
    let mut session = Session::<4>::new(65_536);
    let mut buffer = [0; 256];
    let mut input = size::input();
    let version = size::version();
    black_box(session.encode(version, None, &ApiVersionsRequest::default(), &mut buffer)?);
    black_box(session.encode(version, None, &MetadataRequest::default(), &mut buffer)?);
    while let Some(response) = session.receive(&mut input)? {
        let body = session.body(&mut input);
        if response.api_key == ApiVersionsRequest::SCHEMA.api_key {
            let mut negotiation = Negotiation::new(response.version, response.body_len);
            black_box(negotiation.feed(body, session.versions_mut())?);
        } else {
            let mut capturing = Cluster::decoder(response.version, response.body_len)?;
            capturing.push(body)?;
            black_box(capturing.finish()?);
        }
    }
    produce(&mut session, version, &mut buffer)?;
    Ok(())
}

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let _ = black_box(run());
}
