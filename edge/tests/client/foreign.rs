//! Brokers whose responses differ from Kafka's. The tests rewrite those of `kafka-sim`.

use kafka_codec::session::sasl::OauthBearer;
use kafka_codec::{ApiKey, ErrorCode, FieldId};
use kafka_edge::{
    Cause, Consumer, Kafka, Line, Login, Memory, Options, Problem, Record, Start, Steps,
};
use kafka_sim::{Cluster, Settings, Stream};
use std::collections::VecDeque;
use std::io::{Read, Write};
use std::time::Duration;
use test_support::items::Items;
use test_support::refusals::malformed;

const OPTIONS: Options<'_> = Options::new("localhost:9092");

/// Changes a response of this API and version. It has its header, but not its size.
type Rewrite = fn(ApiKey, i16, &mut Vec<u8>);

/// A device whose transport rewrites responses.
struct Rig {
    cluster: Cluster,
    kafka: Kafka<'static>,
    steps: Steps<'static>,
    rewrite: Rewrite,
    /// The most bytes that the client gets in a step.
    chunk: usize,
    link: Option<Link>,
    /// The number of connections that it has opened.
    opened: u32,
}

struct Link {
    stream: Stream,
    /// The API and the version of each request in flight.
    requests: VecDeque<(ApiKey, i16)>,
    /// The beginning of the broker's next response.
    arrived: Vec<u8>,
    /// The rewritten bytes that the client has not read.
    unread: Vec<u8>,
}

impl Rig {
    fn new(settings: Settings, options: Options<'_>, rewrite: Rewrite) -> Self {
        let cluster = Cluster::new(Settings { brokers: 1, ..settings });
        cluster.create_topic("readings", 1);
        let memory = Box::leak(Box::new(Memory::<4096>::new()));
        let (kafka, runner) = kafka_edge::with_options(memory, options);
        let steps = runner.into_steps();
        Self { cluster, kafka, steps, rewrite, chunk: usize::MAX, link: None, opened: 0 }
    }

    /// Lets the device work until `is_done`, which may take a minute.
    fn until(&mut self, mut is_done: impl FnMut(Kafka<'_>) -> bool) {
        let end = self.cluster.now() + Duration::from_secs(60);
        while !is_done(self.kafka) {
            assert!(self.cluster.now() < end, "{:?}", Vec::from_iter(self.kafka.problems()));
            self.step();
        }
    }

    fn step(&mut self) {
        let (now, mut buffer) = (self.cluster.now(), [0; 4096]);
        let unread = self.link.as_ref().map_or(&[][..], |link| &link.unread);
        let step = self.steps.poll(now, &unread[..unread.len().min(self.chunk)], &mut buffer);
        let pause = step.wake.saturating_sub(now).min(Duration::from_millis(100));
        match (step.line, &mut self.link) {
            (Line::Open { host, port }, _) => {
                let stream = self.cluster.connect(&format!("{host}:{port}")).unwrap();
                let (requests, arrived, unread) = Default::default();
                self.link = Some(Link { stream, requests, arrived, unread });
                self.opened += 1;
                self.steps.connected(now, true);
            }
            (Line::Close, _) => self.link = None,
            (Line::Keep, None) => self.cluster.advance(pause),
            (Line::Keep, Some(link)) => {
                link.unread.drain(..step.read);
                link.send(&buffer[..step.write]);
                if link.unread.is_empty() {
                    link.receive(pause, self.rewrite);
                }
            }
        }
    }
}

impl Link {
    fn send(&mut self, request: &[u8]) {
        if let [_, _, _, _, _, key, _, version, ..] = *request {
            self.requests.push_back((ApiKey(key.into()), version.into()));
            self.stream.write_all(request).unwrap();
        }
    }

    fn receive(&mut self, timeout: Duration, rewrite: Rewrite) {
        let mut buffer = [0; 4096];
        self.stream.set_read_timeout(timeout);
        let len = self.stream.read(&mut buffer).unwrap_or(0);
        self.arrived.extend(&buffer[..len]);
        while let Some((size, rest)) = self.arrived.split_first_chunk()
            && let size = u32::from_be_bytes(*size) as usize
            && size <= rest.len()
        {
            let mut response = Vec::from_iter(self.arrived.drain(..4 + size).skip(4));
            let (api, version) = self.requests.pop_front().unwrap();
            rewrite(api, version, &mut response);
            self.unread.extend((response.len() as u32).to_be_bytes());
            self.unread.extend(response);
        }
    }
}

#[test]
fn a_broker_that_lists_old_versions_of_init_producer_id_and_refuses_them_takes_records() {
    let mut rig = Rig::new(Settings::default(), OPTIONS, |api, version, response| {
        if api == ApiKey::INIT_PRODUCER_ID && version < 3 {
            // UNKNOWN_SERVER_ERROR, after the correlation id and the throttle time.
            response[8..10].fill(0xff);
        }
    });
    rig.kafka.try_send("readings", Record::new(b"20.5")).unwrap();
    rig.until(|kafka| kafka.status().delivered == 1);
    assert_eq!(rig.cluster.complaints(), []);
}

#[test]
fn a_tagged_field_of_another_version_is_skipped() {
    for chunk in [1, 2, 3, 7, usize::MAX] {
        let mut rig = Rig::new(Settings::default(), OPTIONS, |api, version, response| {
            if api == ApiKey::FETCH {
                assert_eq!((version, response.pop()), (13, Some(0)));
                // `node_endpoints` of version 16 with one broker, and an unknown field.
                response.extend(b"\x02\0\x0d\x02\0\0\0\x01\x02h\0\0\x23\x84\0\0\x09\0");
            }
        });
        rig.chunk = chunk;
        let mut readings = rig.kafka.subscribe("readings", Start::Oldest).unwrap();
        for _ in 0..3 {
            rig.cluster.append("readings", 0, None, b"20.5");
            rig.until(|_| readings.try_record().is_some());
        }
        assert_eq!((rig.opened, rig.kafka.problems().count()), (1, 0), "chunks of {chunk}");
    }
}

/// Returns the first problem of a device that produces and consumes, the device, and its consumer.
fn first_problem(
    options: Options<'_>,
    settings: Settings,
    rewrite: Rewrite,
) -> (Problem, Rig, Consumer<'static>) {
    let mut rig = Rig::new(settings, options, rewrite);
    let readings = rig.kafka.subscribe("readings", Start::Oldest).unwrap();
    rig.kafka.try_send("readings", Record::new(b"20.5")).unwrap();
    rig.until(|kafka| kafka.problems().next().is_some());
    (rig.kafka.status().problem.unwrap(), rig, readings)
}

/// Cuts the last byte off the responses of the API with the key `KEY`.
fn cut<const KEY: i16>(api: ApiKey, _: i16, response: &mut Vec<u8>) {
    response.truncate(response.len() - usize::from(api.0 == KEY));
}

#[test]
fn a_malformed_response_is_reported_with_its_api_and_field() {
    let cases: [(Rewrite, _, _); 7] = [
        (cut::<18>, ApiKey::API_VERSIONS, "ApiVersion.max_version"),
        (cut::<17>, ApiKey::SASL_HANDSHAKE, "SaslHandshakeResponse.mechanisms"),
        (cut::<36>, ApiKey::SASL_AUTHENTICATE, "SaslAuthenticateResponse.session_lifetime_ms"),
        (cut::<3>, ApiKey::METADATA, "MetadataResponse.tagged_fields"),
        (cut::<22>, ApiKey::INIT_PRODUCER_ID, "InitProducerIdResponse.tagged_fields"),
        (cut::<0>, ApiKey::PRODUCE, "ProduceResponse.throttle_time_ms"),
        (cut::<1>, ApiKey::FETCH, "FetchResponse.tagged_fields"),
    ];
    for (rewrite, api, field) in cases {
        let users = vec![("sensor".into(), "secret".into())];
        let options = OPTIONS.sasl(Login::plain("sensor", "secret"));
        let (problem, mut rig, _readings) =
            first_problem(options, Settings { users, ..Settings::default() }, rewrite);
        assert!(matches!(problem.cause(), Cause::Undecodable(of, _) if of == api), "{problem}");
        assert_eq!(problem.api(), Some(api));
        let text = format!(", API {api}: the {api} response cannot be decoded at {field}");
        assert!(problem.to_string().ends_with(&text), "{problem}");

        rig.rewrite = |_, _, _| {};
        rig.until(|kafka| kafka.status().delivered == 1 && kafka.problems().next().is_none());
        assert_eq!(rig.cluster.values("readings", 0).len(), 1);
    }
}

#[test]
fn a_later_fault_hides_no_refusal() {
    let null: Rewrite = |api, version, response| {
        if api == ApiKey::SASL_AUTHENTICATE {
            response.truncate(4);
            response.extend(&malformed(api, version, 58)[0].0);
        }
    };
    let only_code: Rewrite = |api, _, response| {
        if api == ApiKey::SASL_AUTHENTICATE {
            response.truncate(6);
        }
    };
    let (wrong, token) = (
        Login::plain("sensor", "wrong"),
        Login::oauth_bearer(|log_in| log_in(OauthBearer { token: "t", extensions: &[] })),
    );
    for (login, rewrite, error) in [
        (wrong, null, ErrorCode::SaslAuthenticationFailed),
        (wrong, only_code, ErrorCode::SaslAuthenticationFailed),
        (wrong, cut::<36>, ErrorCode::SaslAuthenticationFailed),
        (token, cut::<17>, ErrorCode::UnsupportedSaslMechanism),
    ] {
        for chunk in [1, usize::MAX] {
            let run = |rewrite| {
                let users = vec![("sensor".into(), "secret".into())];
                let mut rig = Rig::new(
                    Settings { users, ..Settings::default() },
                    OPTIONS.sasl(login),
                    rewrite,
                );
                rig.chunk = chunk;
                rig.kafka.try_send("readings", Record::new(b"20.5")).unwrap();
                while rig.cluster.now() < Duration::from_secs(120) {
                    rig.step();
                }
                let problem = rig.kafka.status().problem.unwrap();
                assert_eq!(problem.cause(), Cause::Authentication(error));
                (problem.to_string(), rig.opened)
            };
            assert_eq!(run(rewrite), run(|_, _, _| {}));
        }
    }
}

#[test]
fn a_malformed_header_is_reported_with_its_api() {
    let rewrites: [Rewrite; 2] = [
        |api, _, response| response[0] ^= u8::from(api == ApiKey::INIT_PRODUCER_ID),
        // The size then ends within the header.
        |api, _, response| {
            if api == ApiKey::INIT_PRODUCER_ID {
                response.truncate(4);
            }
        },
    ];
    for rewrite in rewrites {
        let (problem, ..) = first_problem(OPTIONS, Settings::default(), rewrite);
        assert_eq!(problem.cause(), Cause::Undecodable(ApiKey::INIT_PRODUCER_ID, FieldId::NONE));
        assert!(problem.to_string().ends_with("cannot be decoded at its header"), "{problem}");
    }
}
