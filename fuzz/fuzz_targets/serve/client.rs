//! A client that sends its requests without waiting for responses.

use crate::choices::Choices;
use crate::socket::{Peer, Segment};
use crate::with_size;
use crate::world::World;
use kafka_codec::api::find_coordinator::FindCoordinatorRequest;
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::frame::RequestHeader;
use kafka_codec::schema::{MessageSchema, Role};
use kafka_codec::{ApiKey, Message, Records, api, patch};
use kafka_codec_fuzz::corrupt;
use std::ops::RangeInclusive;

/// The APIs that `serve` treats differently from each other, in versions that the filter passes.
const APIS: [(ApiKey, RangeInclusive<i16>); 7] = [
    (ApiKey::PRODUCE, 3..=12),
    (ApiKey::API_VERSIONS, 0..=5),
    (ApiKey::METADATA, 0..=13),
    (ApiKey::FETCH, 4..=12),
    (ApiKey::FIND_COORDINATOR, 0..=6),
    (ApiKey::DESCRIBE_CLUSTER, 0..=2),
    (ApiKey::HEARTBEAT, 0..=4),
];

pub struct Client {
    /// The whole requests that it sends, with their sizes. Their correlation ids count from 1.
    pub requests: Vec<Vec<u8>>,
    pub received: Vec<u8>,
    unsent: Vec<Segment>,
}

impl Client {
    /// Returns a client that logs in by itself only if neither the gateway does so nor `is_merged` is `true`.
    pub fn new(world: &World, is_merged: bool) -> Self {
        let choices = &world.choices;
        let mut apis = Vec::new();
        if choices.flag() {
            apis.push((ApiKey::API_VERSIONS, 0..=5));
        }
        if !world.has_login && !is_merged && choices.flag() {
            apis.extend([(ApiKey::SASL_HANDSHAKE, 1..=1), (ApiKey::SASL_AUTHENTICATE, 0..=2)]);
        }
        for _ in 0..choices.within(0..8) {
            apis.push(if choices.flag() { APIS[0].clone() } else { choices.one_of(APIS) });
        }
        let mut requests: Vec<_> = (apis.into_iter().zip(1..))
            .map(|((key, versions), id)| request(choices, key, choices.one_of(versions), id))
            .collect();

        let mut stream = requests.concat();
        if choices.fault()
            && let Some(last) = requests.pop()
        {
            stream.truncate(stream.len() - choices.within(1..last.len()));
        } else if choices.fault() {
            // These are too few bytes to be a request by chance.
            stream.extend(choices.bytes(11));
        }
        let mut unsent = Vec::new();
        while !stream.is_empty() {
            let len = choices.chunk().min(stream.len());
            unsent.push(Segment::Bytes(stream.drain(..len).collect()));
        }
        if choices.flag() {
            unsent.push(if choices.fault() { Segment::Reset } else { Segment::Close });
        }
        Self { requests, received: Vec::new(), unsent }
    }
}

impl Peer for Client {
    const IS_REMOTE: bool = false;

    fn receive(&mut self, bytes: &[u8]) -> Vec<Segment> {
        self.received.extend(bytes);
        std::mem::take(&mut self.unsent)
    }
}

/// Returns a request of this API and version, or as a fault a corrupt one or any other.
fn request(choices: &Choices, key: ApiKey, version: i16, id: i32) -> Vec<u8> {
    let other = choices.one_of(api::MESSAGES.iter());
    if other.role == Role::Request && choices.fault() {
        let version = choices.one_of(Vec::from_iter(other.versions.iter()));
        return framed(other, version, id, &choices.body(other, version));
    }
    let schema = api::find_api(key).expect("a known API").request;
    let mut body = match key {
        ApiKey::PRODUCE => produce(choices, version),
        _ => choices.body(schema, version),
    };
    // A random type of key would hardly ever pass the filter.
    patch(schema, version, &mut body, |event| {
        event.get(FindCoordinatorRequest::key_type).map(|kind| kind.rem_euclid(3).into())
    })
    .expect("a valid body");
    if choices.fault() {
        body = corrupt(schema, version, &body, &mut choices.rng());
    }
    framed(schema, version, id, &body)
}

fn framed(schema: &MessageSchema, version: i16, id: i32, body: &[u8]) -> Vec<u8> {
    let header_version = schema.header_version(version).expect("a known version");
    let header = RequestHeader::of(schema, version, id, Some("fuzz")).encode_to_vec(header_version);
    with_size(&header.expect("a valid header"), body)
}

/// Returns the body of a Produce request, whose last topic can follow more records than the gateway's buffer holds.
fn produce(choices: &Choices, version: i16) -> Vec<u8> {
    let records = vec![7; choices.one_of([0, 10, 10, 200, 2_500])];
    let partitions =
        [PartitionProduceData { records: Some(Records(&records)), ..Default::default() }];
    let last = if choices.within(0..8) == 0 { "secret" } else { "plant.b" };
    let topics = [
        TopicProduceData {
            name: "plant.a",
            partition_data: partitions[..].into(),
            ..Default::default()
        },
        TopicProduceData { name: last, ..Default::default() },
    ];
    let acks = choices.one_of(-1..=1);
    let request = ProduceRequest { acks, ..ProduceRequest::new(topics[..].into()) };
    request.encode_to_vec(version).expect("a valid request")
}
