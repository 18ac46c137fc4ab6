//! Addresses, SASL, errors of brokers, and the causes that the status names.

use crate::rig::*;
use kafka_codec::api::produce::{PartitionProduceResponse, ProduceResponse, TopicProduceResponse};
use kafka_codec::{Array, Message};
use kafka_sensor::sasl::{OauthBearer, Plain, Scram, Sha512};
use kafka_sensor::{Action, ApiKey, Cause, Config, ErrorCode, Modem, Sensor, Time};
use kafka_sim::{Cluster, Effect, Fault, Mechanism, Settings};
use std::time::Duration;
use test_support::refusals::malformed;

fn with_users() -> Cluster {
    let cluster = cluster_with(Settings {
        users: vec![("sensor".into(), "secret".into())],
        ..Settings::default()
    });
    cluster.enable_sasl_mechanism(Mechanism::ScramSha512);
    cluster.enable_sasl_mechanism(Mechanism::OauthBearer);
    cluster
}

#[test]
fn the_status_names_what_holds_the_records() {
    use ErrorCode::*;
    let cases: [(fn(&Cluster, bool), _); 4] = [
        (|cluster, works| cluster.set_online(works), Cause::Unreachable),
        (
            |cluster, works| cluster.set_writable(TOPIC, works),
            Cause::Broker(TopicAuthorizationFailed),
        ),
        (
            |cluster, works| cluster.set_idempotence_allowed(works),
            Cause::Broker(ClusterAuthorizationFailed),
        ),
        (
            |cluster, works| {
                if works { cluster.create_topic(TOPIC, 1) } else { cluster.delete_topic(TOPIC) }
            },
            Cause::Broker(UnknownTopicOrPartition),
        ),
    ];
    let config = Config::new("gone:1,localhost:9092", TOPIC, b"boiler-7");
    for (set, cause) in cases {
        let (cluster, flash) = (cluster(), chip());
        let mut sensor = boot(&config, &flash);
        assert_eq!(sensor.status().cause, Option::None);
        sensor.send(b"1").unwrap();
        assert_eq!(sensor.status().cause, Some(Cause::Pending));
        set(&cluster, false);
        for _ in 0..3 {
            assert_eq!(
                (flush(&mut sensor, &cluster), sensor.status().cause),
                (Err(cause), Some(cause))
            );
        }
        set(&cluster, true);
        flush(&mut sensor, &cluster).unwrap();
        assert_eq!((sensor.status().cause, sensor.status().uncertain), (Option::None, 0));
        assert_eq!((log(&cluster).len(), cluster.complaints()), (1, vec![]));
    }
}

#[test]
fn a_missing_api_or_partition_is_named() {
    let (cluster, flash, config) = (cluster(), chip(), CONFIG.partition(1));
    let mut sensor = boot(&config, &flash);
    sensor.send(b"1").unwrap();
    assert_eq!(
        flush(&mut sensor, &cluster),
        Err(Cause::Broker(ErrorCode::UnknownTopicOrPartition))
    );
    cluster.disable_api(ApiKey::INIT_PRODUCER_ID);
    assert_eq!(
        flush(&mut boot(&CONFIG, &flash), &cluster),
        Err(Cause::Unsupported(ApiKey::INIT_PRODUCER_ID))
    );
}

#[test]
fn short_wakes_get_past_silent_addresses() {
    let (cluster, flash) = (cluster(), chip());
    let config =
        Config::new("blackhole:1,blackhole:2,localhost:9092,blackhole:3", TOPIC, b"boiler-7");
    wake(&config, &flash, &cluster, &["1"]);
    let leader = cluster.leader(TOPIC, 0).unwrap();
    cluster.add_broker(9, "elsewhere", 9092);
    cluster.move_broker(leader, "moved", 9092);
    cluster.move_broker(9, "localhost", 9092 + leader as u16 - 1);
    boot(&config, &flash).send(b"2").unwrap();
    assert!((0..5).any(|_| {
        boot(&config, &flash).flush(&mut Link::new(&cluster), Duration::from_secs(10)).is_ok()
    }));
    assert_eq!(log(&cluster), ["1", "2"]);
}

#[test]
fn the_leader_is_kept_when_the_bootstrap_list_is_dead() {
    let (cluster, flash) = (cluster(), chip());
    cluster.add_broker(9, "first", 9092);
    let config = Config::new("first:9092", TOPIC, b"boiler-7");
    wake(&config, &flash, &cluster, &["1"]);
    cluster.remove_broker(9);
    cluster.plan([Fault::new(Effect::CutRequest)]);
    wake(&config, &flash, &cluster, &["2"]);
    assert_eq!(log(&cluster), ["1", "2"]);
}

#[test]
fn each_mechanism_authenticates_each_connection() {
    let (cluster, flash, largest) = (with_users(), chip(), [b'x'; 296]);
    let (mut sensor, mut link) = (boot(&CONFIG, &flash), Link::new(&cluster));
    for round in 0..6 {
        // Such a batch does not fit behind PLAIN.
        sensor.send(&largest).unwrap();
        cluster.plan((round > 2).then_some(Fault::at(ApiKey::PRODUCE, Effect::CutResponse(0))));
        let (username, password) = ("sensor", "secret");
        match round % 3 {
            0 => sensor.flush_with_sasl(&mut link, MINUTE, || {
                Scram::<Sha512>::new(username, password, [round; _])
            }),
            1 => sensor.flush_with_sasl(&mut link, MINUTE, || Plain { username, password }),
            _ => sensor.flush_with_sasl(&mut link, MINUTE, || OauthBearer {
                token: password,
                extensions: &[],
            }),
        }
        .unwrap();
    }
    assert_eq!((log(&cluster).len(), cluster.complaints()), (6, vec![]));
}

#[test]
fn failed_authentication_is_named_and_leaves_no_doubt() {
    let (cluster, flash, long) = (with_users(), chip(), "x".repeat(600));
    cluster.set_readable(TOPIC, false);
    let (mut sensor, mut link) = (boot(&CONFIG, &flash), Link::new(&cluster));
    let mut flush_as = |password| {
        sensor.send(b"1").unwrap();
        (
            sensor.flush_with_sasl(&mut link, MINUTE, || Plain { username: "sensor", password }),
            sensor.status().uncertain,
        )
    };
    assert_eq!(flush_as("secret"), (Ok(()), 0));
    assert_eq!(flush_as("wrong"), (Err(Cause::Broker(ErrorCode::SaslAuthenticationFailed)), 0));
    assert_eq!(flush_as(&long), (Err(Cause::BufferTooSmall), 0));
    assert_eq!(flush_as("secret"), (Ok(()), 0));
    assert_eq!(log(&cluster).len(), 4);
}

/// Responds to the SASL request of `api` with `body`, in chunks of `len` bytes. Returns the cause, and the action after closing.
fn failed_login(api: ApiKey, body: &[u8], len: usize) -> (Option<Cause>, String) {
    let (cluster, flash) = (with_users(), chip());
    let mut plain = Plain { username: "sensor", password: "secret" };
    let (mut sensor, mut link) = (boot(&CONFIG, &flash), Link::new(&cluster));
    sensor.send(b"1").unwrap();
    sensor.flush_with_sasl(&mut link, MINUTE, || plain).unwrap();

    let (mut sensor, now) = (boot(&CONFIG, &flash), link.now());
    sensor.send(b"2").unwrap();
    assert!(matches!(sensor.poll(now, &[], Some(&mut plain)), Action::Connect { .. }));
    assert!(matches!(sensor.poll(now, &[], Some(&mut plain)), Action::Write { .. }));
    assert!(matches!(sensor.poll(now, &[], Some(&mut plain)), Action::Read { .. }));
    let frame = |id: i32, body: &[u8]| {
        [&(body.len() as u32 + 4).to_be_bytes(), &id.to_be_bytes(), body].concat()
    };
    let input = match api {
        ApiKey::SASL_HANDSHAKE => frame(0, body),
        _ => [frame(0, &[0; 6]), frame(1, body)].concat(),
    };
    assert!(
        input.chunks(len).any(|chunk| sensor.poll(now, chunk, Some(&mut plain)) == Action::Close)
    );
    (sensor.status().cause, format!("{:?}", sensor.poll(now, &[], Some(&mut plain))))
}

#[test]
fn a_later_fault_hides_no_refusal() {
    for (api, version) in [(ApiKey::SASL_HANDSHAKE, 1), (ApiKey::SASL_AUTHENTICATE, 0)] {
        for (code, len) in [(58_i16, 1), (58, 100), (-1, 100)] {
            let expected = failed_login(api, &[&code.to_be_bytes()[..], &[0; 6]].concat(), len);
            assert_eq!(expected.0, Some(Cause::Broker(ErrorCode::from_code(code))));
            for (body, _) in malformed(api, version, code) {
                assert_eq!(failed_login(api, &body, len), expected, "{body:?}");
            }
        }
        for (body, _) in malformed(api, version, 0) {
            assert_eq!(failed_login(api, &body, 100).0, Some(Cause::Malformed), "{body:?}");
        }
    }
}

/// Returns a sensor whose usual wake has sent the first of two batches.
fn in_flight(flash: &Chip) -> (Sensor<'static, Chip>, Time) {
    let cluster = cluster();
    wake(&CONFIG, flash, &cluster, &["1"]);
    let (mut sensor, now) = (boot(&CONFIG, flash), Link::new(&cluster).now());
    (0..2).for_each(|_| sensor.send(&[0; 296]).unwrap());
    assert!(matches!(sensor.poll(now, &[], None), Action::Connect { .. }));
    assert!(matches!(sensor.poll(now, &[], None), Action::Write { .. }));
    assert_eq!(sensor.poll(now, &[], None), Action::Read { timeout_ms: 30_000 });
    (sensor, now)
}

fn produce_response(partitions: &[PartitionProduceResponse<'_>], throttle_time_ms: i32) -> Vec<u8> {
    let topics = [TopicProduceResponse {
        partition_responses: Array::Items(partitions),
        ..Default::default()
    }];
    let mut body = [0; 100];
    let response = ProduceResponse {
        responses: Array::Items(&topics),
        throttle_time_ms,
        ..Default::default()
    };
    let len = response.encode(13, &mut body).unwrap();
    [&(len as u32 + 5).to_be_bytes(), &[0; 5][..], &body[..len]].concat()
}

#[test]
fn a_throttled_sensor_pauses_and_says_so() {
    let (mut sensor, now) = in_flight(&chip());
    let response = produce_response(&[PartitionProduceResponse::default()], 100_000);
    assert_eq!(sensor.poll(now, &response, None), Action::Sleep { millis: 100_000 });
    assert_eq!((sensor.status().waiting, sensor.status().cause), (1, Some(Cause::Throttled)));
    let later = Time { millis: now.millis.wrapping_add(100_000), ..now };
    assert!(matches!(sensor.poll(later, &[], None), Action::Write { .. }));
}

#[test]
fn only_an_acknowledgement_delivers() {
    for (input, seconds, cause) in [
        (produce_response(&[], 0), 0, Cause::Broker(ErrorCode::UnknownServerError)),
        (b"HTTP/1.1 400".to_vec(), 0, Cause::Malformed),
        (vec![], 30, Cause::TimedOut),
    ] {
        let (mut sensor, now) = in_flight(&chip());
        let later = Time { millis: now.millis.wrapping_add(seconds * 1_000), ..now };
        assert_eq!(sensor.poll(later, &input, None), Action::Close);
        assert_eq!((sensor.status().waiting, sensor.status().cause), (2, Some(cause)));
    }
}

#[test]
fn each_flush_tries_at_once() {
    let (cluster, flash) = (cluster(), chip());
    let mut sensor = boot(&CONFIG, &flash);
    sensor.send(b"1").unwrap();
    cluster.set_online(false);
    assert!(flush(&mut sensor, &cluster).is_err());
    cluster.set_online(true);
    assert_eq!(sensor.flush(&mut Link::new(&cluster), Duration::from_millis(100)), Ok(()));
}

#[test]
fn a_large_buffer_drains_a_backlog_over_a_slow_link() {
    let (cluster, flash) = (cluster(), Chip::blank(64, 0xff));
    cluster.set_link(kafka_sim::Link::default().bandwidth(1_000));
    let mut sensor = Sensor::open_with(&CONFIG, flash, 0..64 * 4096, vec![0; 65_536]).unwrap();
    (0..2_000).for_each(|_| sensor.send(&[b'x'; 20]).unwrap());
    assert!(
        (0..30).any(|_| sensor.flush(&mut Link::new(&cluster), Duration::from_secs(10)).is_ok())
    );
    assert_eq!((log(&cluster).len(), sensor.status().uncertain), (2_000, 0));
}

#[test]
fn an_interrupted_write_ends_the_connection() {
    let (cluster, flash) = (cluster(), chip());
    wake(&CONFIG, &flash, &cluster, &["1"]);
    let (mut sensor, mut link) = (boot(&CONFIG, &flash), Link::new(&cluster));
    link.interrupted_write = Some(1);
    sensor.send(b"2").unwrap();
    let before = cluster.traffic().connections;
    assert_eq!(sensor.flush(&mut link, MINUTE), Ok(()));
    assert_eq!((cluster.traffic().connections - before, log(&cluster).concat()), (2, "12".into()));
}

#[test]
fn slow_writes_end_at_the_timeout() {
    let (cluster, flash) = (cluster(), chip());
    wake(&CONFIG, &flash, &cluster, &["1"]);
    let (mut sensor, mut link, start) = (boot(&CONFIG, &flash), Link::new(&cluster), cluster.now());
    link.trickles = true;
    sensor.send(&[b'x'; 290]).unwrap();
    assert_eq!(sensor.flush(&mut link, Duration::from_secs(2)), Err(Cause::TimedOut));
    assert!(cluster.now() - start <= Duration::from_millis(2_100));
    assert_eq!(sensor.flush(&mut link, 5 * MINUTE), Ok(()));
}

#[test]
fn a_broker_that_responds_is_no_longer_reported_as_unreachable() {
    let (cluster, flash) = (cluster(), chip());
    let (mut sensor, mut link) = (boot(&CONFIG, &flash), Link::new(&cluster));
    sensor.send(b"1").unwrap();
    cluster.set_online(false);
    assert_eq!(sensor.flush(&mut link, MINUTE), Err(Cause::Unreachable));
    cluster.set_online(true);
    cluster.set_link(kafka_sim::Link::default().round_trip(Duration::from_millis(100)));
    assert_eq!(sensor.flush(&mut link, Duration::from_millis(250)), Err(Cause::TimedOut));
}

#[test]
fn debug_of_an_action_leaves_out_the_bytes_to_write() {
    let action = kafka_sensor::Action::Write { bytes: b"\0user\0password", timeout_ms: 1 };
    assert_eq!(format!("{action:?}"), "Write { bytes: 14 bytes, timeout_ms: 1 }");
}
