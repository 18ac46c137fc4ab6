//! A request and its response pass a gateway with a filter, through a buffer of 4,096 bytes. The peer is a loop that only
//! copies them through buffers of the same sizes. Each read fills the space, and each write takes all output.

use super::CODEC;
use crate::case::{Case, Cases};
use crate::samples;
use kafka_codec::api::fetch::{
    FetchPartition, FetchRequest, FetchResponse, FetchTopic, FetchableTopicResponse, PartitionData,
};
use kafka_codec::api::metadata::{
    MetadataRequest, MetadataResponse, MetadataResponseBroker, MetadataResponseTopic,
};
use kafka_codec::api::produce::{
    PartitionProduceData, PartitionProduceResponse, ProduceRequest, ProduceResponse,
    TopicProduceData, TopicProduceResponse,
};
use kafka_codec::frame::{self, RequestHeader, ResponseHeader};
use kafka_codec::gateway::{Gateway, Pipe};
use kafka_codec::schema::ApiSchema;
use kafka_codec::{ApiKey, Message, Records, Request};
use std::hint::black_box;

/// The name of the work.
const PASS: &str = "pass";
/// The name of the peer.
const COPY: &str = "copying loop";

/// The newest version of Produce and Fetch that passes a filter.
const VERSION: i16 = 12;
const TOPIC: &str = "plant.readings";
const HOST: &str = "gateway.plant.example";

/// The frames of a request and its response.
type Frames = [&'static [u8]; 2];

pub(super) fn add(all: &mut Vec<Case>) {
    let (all_topics, metadata) = (MetadataRequest::default(), samples::metadata(408));
    let forbidden = metadata
        .topics
        .iter()
        .map(|topic| MetadataResponseTopic { name: Some("__forbidden-0001"), ..topic });
    let forbidden: Vec<_> = forbidden.collect();
    let broker =
        |node_id| MetadataResponseBroker { node_id, host: "10.0.0.1", ..Default::default() };
    let brokers: Vec<_> = (0..100).map(broker).collect();
    let forbidden = MetadataResponse { topics: forbidden[..].into(), ..metadata };
    let brokers = MetadataResponse { brokers: brokers[..].into(), ..Default::default() };
    for (message, frames) in [
        ("gateway-produce-100", produce(100)),
        ("gateway-produce-1m", produce(1_000_000)),
        ("gateway-fetch-1m", fetch(1_000_000)),
        ("gateway-metadata-100k", frames(&all_topics, &metadata)),
        ("gateway-forbidden-100k", frames(&all_topics, &forbidden)),
        ("gateway-brokers-100", frames(&all_topics, &brokers)),
    ] {
        let size = frames.iter().map(|frame| frame.len()).sum();
        let (buffer, mut sink) = (vec![0; 4096].leak(), [0; 3072]);
        let mut gateway =
            Gateway::new(find, HOST, buffer).only_topics(&|topic| !topic.starts_with("__"));
        Cases { all, codec: CODEC, message, size }
            .add(PASS, move || pass(&mut gateway, frames, &mut sink).unwrap_or(0));
        let (mut buffer, mut sink) = ([0; 3072], [0; 3072]);
        Cases { all, codec: COPY, message, size }.add(PASS, move || {
            let chunks = black_box(frames[0]).chunks(1024).chain(black_box(frames[1]).chunks(2560));
            chunks.map(|chunk| write(write(chunk, &mut buffer), &mut sink).len() as u64).sum()
        });
    }
}

fn find(key: ApiKey) -> Option<ApiSchema> {
    let apis = [ProduceRequest::API, FetchRequest::API, MetadataRequest::API];
    apis.into_iter().find(|api| api.request.api_key == key)
}

/// Returns the number of bytes that the gateway has taken.
fn pass(gateway: &mut Gateway<'_>, [request, response]: Frames, sink: &mut [u8]) -> Option<u64> {
    Some(
        pump(gateway, request, sink, |gateway| &mut gateway.requests)?
            + pump(gateway, response, sink, |gateway| &mut gateway.responses)?,
    )
}

fn pump<'b>(
    gateway: &mut Gateway<'b>,
    mut input: &[u8],
    sink: &mut [u8],
    pipe: impl for<'g> Fn(&'g mut Gateway<'b>) -> &'g mut Pipe<'b>,
) -> Option<u64> {
    let taken = input.len() as u64;
    while !input.is_empty() || !pipe(gateway).output().is_empty() {
        let pipe = pipe(gateway);
        if pipe.output().is_empty() {
            let len = pipe.space().len().min(input.len());
            write(input.split_off(..len)?, pipe.space());
            pipe.received(len);
        } else {
            let len = write(pipe.output(), sink).len();
            pipe.sent(len);
        }
        let shorten = |timeout: i32| timeout.min(5_000).into();
        gateway
            .advance(
                |_, _, _| Some(19_000),
                |event| Ok(event.get(ProduceRequest::timeout_ms).map(shorten)),
            )
            .ok()?;
    }
    Some(taken)
}

/// Copies bytes to the start of a buffer, as a socket would.
fn write<'b>(bytes: &[u8], buffer: &'b mut [u8]) -> &'b [u8] {
    let copy = &mut buffer[..bytes.len()];
    copy.copy_from_slice(bytes);
    black_box(copy)
}

/// Returns a Produce request with `len` bytes of records, and its response.
fn produce(len: usize) -> Frames {
    let records = vec![7; len];
    let partitions =
        [PartitionProduceData { records: Some(Records(&records)), ..Default::default() }];
    let topics = [TopicProduceData {
        name: TOPIC,
        partition_data: (&partitions).into(),
        ..Default::default()
    }];
    let results = [PartitionProduceResponse::default()];
    let responses = [TopicProduceResponse {
        name: TOPIC,
        partition_responses: (&results).into(),
        ..Default::default()
    }];
    let response = ProduceResponse { responses: (&responses).into(), ..Default::default() };
    frames(&ProduceRequest::new((&topics).into()), &response)
}

/// Returns a Fetch request, and its response with `len` bytes of records.
fn fetch(len: usize) -> Frames {
    let (records, partitions) = (vec![7; len], [FetchPartition::new(0, 0)]);
    let topics =
        [FetchTopic { topic: TOPIC, partitions: (&partitions).into(), ..Default::default() }];
    let results = [PartitionData { records: Some(Records(&records)), ..Default::default() }];
    let responses = [FetchableTopicResponse {
        topic: TOPIC,
        partitions: (&results).into(),
        ..Default::default()
    }];
    let response = FetchResponse { responses: (&responses).into(), ..Default::default() };
    frames(&FetchRequest::new((&topics).into(), i32::MAX), &response)
}

fn frames<'q, 'r, Q: Message<'q>>(request: &Q, response: &impl Message<'r>) -> Frames {
    let [first, second] = [(); 2].map(|()| vec![0; 1_100_000].leak());
    let header = RequestHeader::of(const { &Q::SCHEMA }, VERSION, 0, Some("producer-1"));
    [
        frame::encode_request(&header, request, first).expect("the request fits"),
        frame::encode_response(VERSION, &ResponseHeader::default(), response, second)
            .expect("the response fits"),
    ]
}
