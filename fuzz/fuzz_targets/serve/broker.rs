//! A cluster of three brokers, as one client's connections meet it. The broker with the id 0 is at the host `b0`, and so on.

use crate::socket::{Peer, Segment, Socket};
use crate::world::{PORTS, World};
use crate::{frames, ids, java, with_size};
use embedded_io_async::ErrorKind;
use kafka_codec::api::fetch::{FetchResponse, FetchableTopicResponse, PartitionData};
use kafka_codec::api::metadata::{MetadataResponse, MetadataResponseBroker, MetadataResponseTopic};
use kafka_codec::api::produce::{PartitionProduceResponse, ProduceResponse, TopicProduceResponse};
use kafka_codec::api::sasl_authenticate::SaslAuthenticateResponse;
use kafka_codec::frame::{RequestIds, ResponseHeader};
use kafka_codec::gateway::Upstream;
use kafka_codec::schema::MessageSchema;
use kafka_codec::{ApiKey, ErrorCode, EventKind, Message, Records, Value, api, arbitrary, patch};
use kafka_codec_fuzz::corrupt;

const HOSTS: [&str; 3] = ["b0", "b1", "b2"];

/// The errors to which `serve` reacts.
const ERRORS: [ErrorCode; 4] = [
    ErrorCode::NotLeaderOrFollower,
    ErrorCode::NotCoordinator,
    ErrorCode::RebootstrapRequired,
    ErrorCode::SaslAuthenticationFailed,
];

pub struct Uplink<'w> {
    world: &'w World,
    /// The id of the broker of the current connection.
    broker: usize,
    /// The start of the next request.
    partial: Vec<u8>,
    /// The error that the current connection puts into all responses to the client.
    error: Option<ErrorCode>,
    /// The client's requests that have arrived, without their sizes, and the broker of each.
    arrived: Vec<(usize, Vec<u8>)>,
    /// The response to each of these requests, with its size.
    responses: Vec<Vec<u8>>,
    /// `true` if a broker has sent anything but one frame for each request that expects one.
    pub has_lied: bool,
}

impl<'w> Uplink<'w> {
    pub fn new(world: &'w World) -> Self {
        Self {
            world,
            broker: 0,
            partial: Vec::new(),
            error: None,
            arrived: Vec::new(),
            responses: Vec::new(),
            has_lied: false,
        }
    }

    pub fn client_requests(&self) -> impl Iterator<Item = &[u8]> {
        self.arrived.iter().map(|(_, request)| &request[..])
    }

    /// Returns `true` if the response to the client's request number `index` has an error for a partition. Returns `None`
    /// unless that is known to be a valid response to Produce.
    pub fn has_refused_records(&self, index: usize) -> Option<bool> {
        let RequestIds { api_key, api_version: version, .. } = ids(&self.arrived.get(index)?.1);
        if api_key != ApiKey::PRODUCE || self.has_lied {
            return None;
        }
        // The size and the correlation id are followed by a count of tagged fields in flexible versions.
        let start = 8 + usize::from(ProduceResponse::SCHEMA.is_flexible(version));
        let response = ProduceResponse::decode(version, &self.responses[index][start..]).ok()?;
        let mut partitions =
            response.responses.iter().flat_map(|topic| topic.partition_responses.iter());
        Some(partitions.any(|partition| partition.error_code != 0))
    }

    /// Checks that records have reached the broker of the port, if it has one.
    pub fn check_route(&self, port: u16) {
        let owner = PORTS.skip(1).take(HOSTS.len()).position(|other| other == port);
        for (broker, request) in &self.arrived {
            let is_right = owner.is_none_or(|owner| owner == *broker);
            assert!(is_right || ids(request).api_key != ApiKey::PRODUCE, "{port} led to {broker}");
        }
    }

    fn handle(&mut self, request: &[u8]) -> Vec<Segment> {
        let choices = &self.world.choices;
        let mut response = self.response(ids(request));
        if !is_own(ids(request)) {
            self.arrived.push((self.broker, request.into()));
            self.responses.push(response.clone());
        }
        if choices.fault() {
            match choices.within(0..5) {
                0 => return vec![Segment::Close],
                1 => return vec![Segment::Reset],
                2 => response.truncate(choices.within(0..response.len())),
                3 => response = response.repeat(2),
                _ => response = choices.bytes(20),
            }
            self.has_lied = true;
        } else if java::topics(request).is_some_and(|topics| !topics.is_answered) {
            return Vec::new();
        }
        let rest = response.split_off(choices.within(0..response.len() + 1));
        vec![Segment::Bytes(response), Segment::Bytes(rest)]
    }

    fn response(&self, request: RequestIds) -> Vec<u8> {
        let choices = &self.world.choices;
        let RequestIds { api_key, api_version: version, correlation_id } = request;
        let schema = api::find_api(api_key).expect("a known API").response;
        let mut body = if choices.fault() {
            choices.body(schema, version)
        } else {
            self.body(schema, version)
        };
        if let Some(error) = self.error.filter(|_| !is_own(request)) {
            let result = patch(schema, version, &mut body, |event| {
                matches!(event.kind, EventKind::I16(..)).then_some(Value::I16(error.code()))
            });
            result.expect("a valid body");
        }
        if choices.fault() {
            body = corrupt(schema, version, &body, &mut choices.rng());
        }
        let header = ResponseHeader { correlation_id, ..Default::default() }
            .encode_to_vec(schema.header_version(version).expect("a known version"));
        with_size(&header.expect("a valid header"), &body)
    }

    fn body(&self, schema: &MessageSchema, version: i16) -> Vec<u8> {
        let choices = &self.world.choices;
        let body = match schema.api_key {
            ApiKey::METADATA => {
                // A fault changes the number of brokers, and can give them ids that want the same port.
                let (count, step) = if choices.fault() {
                    (choices.within(0..7), choices.within(1..5))
                } else {
                    (HOSTS.len(), 1)
                };
                let brokers = HOSTS.into_iter().cycle().zip((0..).step_by(step)).take(count);
                let brokers = Vec::from_iter(brokers.map(|(host, node_id)| {
                    MetadataResponseBroker { node_id, host, port: 9092, ..Default::default() }
                }));
                let topics = ["secret", "plant.a"]
                    .map(|name| MetadataResponseTopic { name: Some(name), ..Default::default() });
                MetadataResponse {
                    brokers: brokers[..].into(),
                    topics: topics[..].into(),
                    ..Default::default()
                }
                .encode_to_vec(version)
            }
            ApiKey::FETCH => {
                let records = vec![7; choices.one_of([0, 200, 3_000])];
                let partitions =
                    [PartitionData { records: Some(Records(&records)), ..Default::default() }];
                let topic = if choices.fault() { "secret" } else { "plant.a" };
                let topics = [FetchableTopicResponse {
                    topic,
                    partitions: partitions[..].into(),
                    ..Default::default()
                }];
                FetchResponse { responses: topics[..].into(), ..Default::default() }
                    .encode_to_vec(version)
            }
            ApiKey::PRODUCE => {
                let partitions = [PartitionProduceResponse::default()];
                let topics = [TopicProduceResponse {
                    name: "plant.a",
                    partition_responses: partitions[..].into(),
                    ..Default::default()
                }];
                ProduceResponse { responses: topics[..].into(), ..Default::default() }
                    .encode_to_vec(version)
            }
            ApiKey::SASL_AUTHENTICATE if version > 0 => {
                let session_lifetime_ms = choices.one_of([0, 30_000, i64::MAX]);
                SaslAuthenticateResponse { session_lifetime_ms, ..Default::default() }
                    .encode_to_vec(version)
            }
            _ => {
                let mut buffer = [0; 400];
                arbitrary::body(schema, version, &[], &mut buffer).map(|len| buffer[..len].to_vec())
            }
        };
        body.expect("a valid response")
    }
}

/// Returns `true` for a request that the gateway has made by itself.
fn is_own(request: RequestIds) -> bool {
    request.correlation_id == 0
}

impl Peer for Uplink<'_> {
    const IS_REMOTE: bool = true;

    fn receive(&mut self, bytes: &[u8]) -> Vec<Segment> {
        self.partial.extend(bytes);
        let mut segments = Vec::new();
        for request in frames(&self.partial.clone()) {
            self.partial.drain(..4 + request.len());
            segments.extend(self.handle(request));
        }
        segments
    }
}

impl Upstream for Uplink<'_> {
    type Connection<'a>
        = Socket<'a, Self>
    where
        Self: 'a;

    async fn connect<'a>(
        &'a mut self,
        host: &'a str,
        _: u16,
    ) -> Result<Socket<'a, Self>, ErrorKind> {
        let choices = &self.world.choices;
        self.world.wait(choices.delay_ms()).await;
        let broker = HOSTS.iter().position(|other| *other == host).filter(|_| !choices.fault());
        self.broker = broker.ok_or(ErrorKind::ConnectionRefused)?;
        self.error = choices.fault().then(|| choices.one_of(ERRORS));
        self.partial.clear();
        Ok(Socket::new(self.world, self))
    }

    fn shut_down(connection: &mut Socket<'_, Self>) -> bool {
        connection.shut_down()
    }
}
