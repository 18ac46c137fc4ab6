//! The gateway between a client and a broker.
#![cfg(all(feature = "std", feature = "names", feature = "registry"))]

mod addresses;
mod filter;
mod flow;
mod ids;
mod java;
mod leaks;
mod link;
mod lists;
mod max_negotiated;
mod offsets;
mod properties;
mod refusals;
mod serve;
mod stops;

use kafka_codec::api::metadata::{
    MetadataRequest, MetadataRequestTopic, MetadataResponse, MetadataResponseBroker,
    MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::frame::{self, RequestHeader, ResponseHeader};
use kafka_codec::gateway::{Gateway, StopReason};
use kafka_codec::schema::{MessageSchema, Role};
use kafka_codec::{Message, Records, api};
use link::{HOST, Outcome};

/// The most bytes of a read or a write, for tests that try several.
const CHUNKS: [usize; 4] = [1, 7, 700, usize::MAX];

fn gateway(buffer: &mut [u8]) -> Gateway<'_> {
    Gateway::new(api::find_api, HOST, buffer)
}

fn filtered(buffer: &mut [u8]) -> Gateway<'_> {
    gateway(buffer).only_topics(&|topic| topic.starts_with("plant."))
}

/// Returns the versions of a request up to the newest that a gateway passes.
fn negotiated(request: &MessageSchema) -> impl Iterator<Item = i16> {
    request.versions.first.into()..=request.max_negotiated.into()
}

/// Passes requests and their responses in chunks of one size, with a program that changes nothing.
fn pass(mut gateway: Gateway<'_>, requests: &[u8], responses: &[Vec<u8>], chunk: usize) -> Outcome {
    link::run(&mut gateway, requests, responses, || chunk, |_| Ok(None))
}

fn reason(outcome: &Outcome) -> Option<StopReason> {
    outcome.stop.map(|stop| stop.reason)
}

/// Returns the frame of a request or a response with this body.
fn frame_of(schema: &MessageSchema, version: i16, id: i32, body: &[u8]) -> Vec<u8> {
    let header_version = schema.header_version(version).unwrap();
    let header = match schema.role {
        Role::Request => {
            RequestHeader::of(schema, version, id, Some("me")).encode_to_vec(header_version)
        }
        _ => ResponseHeader { correlation_id: id, ..Default::default() }
            .encode_to_vec(header_version),
    };
    with_size(&[&header.unwrap(), body])
}

fn with_size(parts: &[&[u8]]) -> Vec<u8> {
    let frame = parts.concat();
    [&(frame.len() as u32).to_be_bytes(), &frame[..]].concat()
}

fn encode<'a, M: Message<'a>>(version: i16, id: i32, message: &M) -> Vec<u8> {
    frame_of(&M::SCHEMA, version, id, &message.encode_to_vec(version).unwrap())
}

/// Returns the body of the only response in `stream`.
fn body_of<'a, M: Message<'a>>(version: i16, stream: &'a [u8]) -> &'a [u8] {
    let [response] = link::frames(stream)[..] else { panic!("not one frame") };
    frame::decode_response(const { &M::SCHEMA }, version, response).unwrap().body
}

fn produce(version: i16, id: i32, acks: i16, topics: &[&str], len: usize) -> Vec<u8> {
    let records = vec![7; len];
    let partitions =
        [PartitionProduceData { records: Some(Records(&records)), ..Default::default() }];
    let topic = |name| TopicProduceData {
        name,
        partition_data: (&partitions).into(),
        ..Default::default()
    };
    let topics: Vec<_> = topics.iter().copied().map(topic).collect();
    encode(version, id, &ProduceRequest { acks, ..ProduceRequest::new(topics[..].into()) })
}

fn metadata_request(version: i16) -> Vec<u8> {
    encode(version, 0, &MetadataRequest::default())
}

fn metadata_request_for(version: i16, names: &[&str]) -> Vec<u8> {
    let topic = |name| MetadataRequestTopic { name: Some(name), ..Default::default() };
    let topics: Vec<_> = names.iter().copied().map(topic).collect();
    encode(version, 0, &MetadataRequest { topics: Some(topics[..].into()), ..Default::default() })
}

/// Returns a Metadata response with `brokers` brokers at `host`, and topics with their numbers of partitions.
fn metadata(version: i16, brokers: i32, host: &str, topics: &[(&str, usize)]) -> Vec<u8> {
    let broker =
        |node_id| MetadataResponseBroker { node_id, host, port: 9092, ..Default::default() };
    let brokers: Vec<_> = (0..brokers).map(broker).collect();
    let partitions = vec![MetadataResponsePartition::default(); 1_000];
    let topics = topics.iter().map(|(name, count)| MetadataResponseTopic {
        name: Some(name),
        partitions: partitions[..*count].into(),
        ..Default::default()
    });
    let topics: Vec<_> = topics.collect();
    let (brokers, topics) = (brokers[..].into(), topics[..].into());
    encode(version, 0, &MetadataResponse { brokers, topics, ..Default::default() })
}
