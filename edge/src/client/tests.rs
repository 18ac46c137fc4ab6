//! Sessions of a client against scripted responses.

mod concurrency;
mod disk;
#[cfg(feature = "scram")]
mod sasl;
mod waking;

use super::session::{Action, Session};
use super::setup::{Platform, Resources};
use super::*;
use crate::base::ids::ConnectionId;
use crate::{Cause, Options, Selection, Start};
use kafka_codec::api::api_versions::{ApiVersion, ApiVersionsResponse};
use kafka_codec::api::metadata::{
    MetadataResponse, MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_codec::frame::{self, RequestIds, ResponseHeader};
use kafka_codec::{ApiKey, Message};

const OPTIONS: Options<'_> = Options::new("broker:9092");

fn new_client(options: Options<'_>) -> Client<'static> {
    Client::new(&options, &Platform::DEVICE, Resources::allocate(2_000, 500, 8, 8))
}

/// A client and one session, without a driver.
struct Script {
    client: Client<'static>,
    session: Session,
    buffer: [u8; 600],
    now: u64,
}

impl Script {
    fn new(options: Options<'_>) -> Self {
        let mut client = new_client(options);
        client.start();
        let session = Session::new(&client, ConnectionId::new(0));
        Self { client, session, buffer: [0xa5; 600], now: 0 }
    }

    fn with_record(options: Options<'_>) -> Self {
        let mut script = Self::new(options);
        script.client.send("readings", &Record::new(b"20.5")).unwrap();
        script
    }

    fn poll(&mut self) -> Action {
        self.session.poll(&mut self.client, self.now, &mut self.buffer)
    }

    fn open(&mut self) {
        assert_eq!(self.poll(), Action::Open);
        self.session.handle_open(&mut self.client, self.now);
    }

    /// Connects to a broker that supports these APIs up to these versions.
    fn connect(&mut self, apis: &[(ApiKey, i16)]) {
        self.open();
        let api = |&(key, max_version): &(ApiKey, i16)| ApiVersion {
            api_key: key.0,
            max_version,
            ..Default::default()
        };
        let apis: Vec<_> = apis.iter().map(api).collect();
        self.exchange(&ApiVersionsResponse { api_keys: apis[..].into(), ..Default::default() });
    }

    fn request(&mut self) -> Vec<u8> {
        let Action::Write(len) = self.poll() else { panic!("sends nothing") };
        self.buffer[..len].to_vec()
    }

    /// Returns `true` if the client accepts the response.
    fn respond<'a>(&mut self, request: &[u8], response: &impl Message<'a>) -> bool {
        let RequestIds { api_version, correlation_id, .. } = RequestIds::of(&request[4..]).unwrap();
        let header = ResponseHeader { correlation_id, ..Default::default() };
        let mut out = [0; 500];
        let frame = frame::encode_response(api_version, &header, response, &mut out).unwrap();
        self.session.handle_input(&mut self.client, self.now, frame).is_ok()
    }

    fn exchange<'a>(&mut self, response: &impl Message<'a>) {
        let request = self.request();
        assert!(self.respond(&request, response));
    }
}

#[test]
fn the_response_to_another_request_is_refused() {
    let mut script = Script::with_record(OPTIONS);
    script.open();
    let mut request = script.request();
    // The last byte of the correlation id.
    request[11] += 1;
    assert!(!script.respond(&request, &ApiVersionsResponse::default()));
}

#[test]
fn a_broker_gets_no_requests_while_it_throttles_the_client() {
    let mut script = Script::with_record(OPTIONS);
    script.connect(&[(ApiKey::METADATA, 7), (ApiKey::INIT_PRODUCER_ID, 1)]);
    script.now = 500;
    script.exchange(&MetadataResponse { throttle_time_ms: 60_000, ..Default::default() });
    script.now = 1_000;
    assert_eq!(script.poll(), Action::Wait(59_500));
    script.now = 60_500;
    assert!(matches!(script.poll(), Action::Write(_)));
}

#[test]
fn a_client_without_an_address_says_so() {
    let mut script = Script::with_record(Options::new("broker:port"));
    assert!(matches!(script.poll(), Action::Wait(1..)));
    assert_eq!(script.client.status().problem.unwrap().cause(), Cause::InvalidAddress);
}

#[test]
fn one_connection_serves_a_broker() {
    let (mut client, node) = (new_client(OPTIONS), NodeId::new(1));
    let served = [0, 1].map(|index| {
        let mut route = Route::new(ConnectionId::new(index));
        client.learn_broker(&mut route, node.unwrap());
        let mut schedule = Schedule::new(&client.cx, None);
        schedule.add(&client.cx, node, 0);
        (route.node(), schedule.next_broker())
    });
    assert_eq!(served, [(node, None), (None, None)]);
}

#[test]
fn a_single_connection_fetches_from_a_follower_that_supports_it() {
    for (fetch_version, connections, uses_follower) in
        [(11, 1, true), (10, 1, false), (11, 2, false)]
    {
        let mut script = Script::new(OPTIONS);
        script.client.set_connections(connections, 500);
        script.client.subscribe("commands", &Selection::from(Start::Oldest)).unwrap();
        script.connect(&[(ApiKey::METADATA, 7), (ApiKey::FETCH, fetch_version)]);
        let brokers = [MetadataResponseBroker {
            node_id: 1,
            host: "broker",
            port: 9092,
            ..Default::default()
        }];
        let partitions = [MetadataResponsePartition {
            leader_id: 2,
            isr_nodes: (&[2, 1, 3]).into(),
            ..Default::default()
        }];
        let topics = [MetadataResponseTopic {
            name: Some("commands"),
            partitions: (&partitions).into(),
            ..Default::default()
        }];
        script.exchange(&MetadataResponse {
            brokers: (&brokers).into(),
            topics: (&topics).into(),
            ..Default::default()
        });
        let is_used = [1, 2, 3]
            .map(|id| script.client.consumer.assignment().needs_broker(NodeId::new(id).unwrap()));
        assert_eq!(is_used, [uses_follower, true, false]);
    }
}
