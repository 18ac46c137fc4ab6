//! Logins to a simulated cluster.

use crate::status::newest_cause;
use kafka_codec::{ApiKey, ErrorCode};
use kafka_edge::{Cause, Limit, Login, Memory, OauthBearer, Options, Record};
use kafka_sim::{Cluster, Effect, Fault, Mechanism, Settings};
use std::cell::Cell;
use std::time::Duration;
use test_support::device::Device;

fn cluster() -> Cluster {
    let cluster = Cluster::new(Settings {
        users: vec![("sensor-7".into(), "secret".into())],
        ..Settings::default()
    });
    cluster.create_topic("readings", 1);
    cluster
}

/// Sends ten records. Returns what keeps the client from it after 10 minutes, if anything does.
fn send(cluster: &Cluster, login: Login<'_>) -> Option<Cause> {
    let mut memory: Memory<2048> = Memory::new();
    let options = Options::new("localhost:9092").sasl(login);
    let mut device = Device::new(cluster, &mut memory, options);
    let values: Vec<_> = (0..10).map(|number: u8| vec![number]).collect();
    for value in &values {
        device.kafka.try_send("readings", Record::new(value)).unwrap();
    }
    let end = cluster.now() + Duration::from_secs(600);
    while device.kafka.status().waiting() > 0 {
        device.step(Duration::from_secs(1));
        if cluster.now() > end {
            return newest_cause(device.kafka);
        }
    }
    cluster.advance(Duration::from_secs(20));
    assert_eq!(cluster.values("readings", 0), values);
    assert_eq!(cluster.complaints(), []);
    None
}

#[test]
fn the_right_password_is_accepted() {
    assert_eq!(send(&cluster(), Login::plain("sensor-7", "secret")), None);
}

#[test]
fn the_client_logs_in_again_after_faults() {
    for seed in 0..100 {
        let cluster = cluster();
        cluster.plan(Fault::of_seed(seed));
        assert_eq!(send(&cluster, Login::plain("sensor-7", "secret")), None, "seed {seed}");
    }
}

#[test]
fn refusals_are_reported() {
    let wrong = Some(Cause::Authentication(ErrorCode::SaslAuthenticationFailed));
    assert_eq!(send(&cluster(), Login::plain("sensor-7", "secre")), wrong);
    assert_eq!(send(&cluster(), Login::plain("sensor-8", "secret")), wrong);

    let unsupported = Some(Cause::Authentication(ErrorCode::UnsupportedSaslMechanism));
    assert_eq!(send(&cluster(), Login::scram_sha256("sensor-7", "secret", [7; 16])), unsupported);
    let token = |log_in: &mut dyn FnMut(OauthBearer<'_>)| {
        log_in(OauthBearer { token: "token", extensions: &[] });
    };
    assert_eq!(send(&cluster(), Login::oauth_bearer(token)), unsupported);

    assert_eq!(send(&cluster(), Login::NONE), Some(Cause::Disconnected));
    let no_login = Some(Cause::Authentication(ErrorCode::IllegalSaslState));
    assert_eq!(send(&Cluster::default(), Login::plain("sensor-7", "secret")), no_login);
}

#[test]
fn a_refused_login_is_tried_again_rarely() {
    let cluster = cluster();
    let mut memory: Memory<2048> = Memory::new();
    let login = Login::plain("sensor-7", "old secret");
    let options = Options::new("localhost:9092").sasl(login);
    let mut device = Device::new(&cluster, &mut memory, options);
    device.kafka.try_send("readings", Record::new(b"1")).unwrap();
    while cluster.now() < Duration::from_secs(600) {
        device.step(Duration::from_secs(1));
    }
    // A login takes three requests with about 100 bytes together.
    assert!((400..1_100).contains(&device.sent), "{} bytes in 10 minutes", device.sent);
}

#[test]
fn a_token_that_is_renewed_late_is_tried_after_the_usual_backoff() {
    thread_local!(static TOKEN: Cell<Option<&'static str>> = const { Cell::new(None) });
    let login = Login::oauth_bearer(|log_in| {
        TOKEN.get().inspect(|token| log_in(OauthBearer { token, extensions: &[] }));
    });
    let too_long: &str = "secret".repeat(300).leak();
    for stale in [Some("expired"), None, Some(too_long)] {
        let cluster = cluster();
        cluster.enable_sasl_mechanism(Mechanism::OauthBearer);
        let mut memory: Memory<2048> = Memory::new();
        let options = Options::new("localhost:9092").sasl(login);
        let mut device = Device::new(&cluster, &mut memory, options);
        device.kafka.try_send("readings", Record::new(b"1")).unwrap();
        for (token, until, delivered) in [(stale, 2, 0), (Some("secret"), 6, 1)] {
            TOKEN.set(token);
            while cluster.now() < Duration::from_secs(until) {
                device.step(Duration::from_millis(100));
            }
            assert_eq!(device.kafka.status().delivered, delivered, "{stale:.9?}");
        }
        assert!(device.opened < 10, "{} connections", device.opened);
    }
}

#[test]
fn a_login_can_be_corrected() {
    let cluster = cluster();
    let mut memory: Memory<2048> = Memory::new();
    let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9092"));
    device.kafka.try_send("readings", Record::new(b"1")).unwrap();
    // The shorter ones take no new room.
    let wrong = ["a longer secret", "old", "a wrong secret"].into_iter().cycle().take(100);
    for password in wrong.chain(["secret"]) {
        device.kafka.set_login(Login::plain("sensor-7", password));
        for _ in 0..100 {
            device.step(Duration::from_millis(50));
        }
        let is_delivered = device.kafka.status().delivered == 1;
        assert_eq!(is_delivered, password == "secret", "{:?}", device.kafka.status());
    }
}

#[test]
fn scram_derives_its_key_once_for_all_connections() {
    let cluster = cluster();
    cluster.enable_sasl_mechanism(Mechanism::ScramSha256);
    let mut memory: Memory<2048> = Memory::new();
    let login = Login::scram_sha256("sensor-7", "secret", [7; 16]);
    let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9092").sasl(login));
    for round in 1..=3 {
        let opened = device.opened;
        cluster.plan([Fault::at(ApiKey::PRODUCE, Effect::CutRequest)]);
        device.kafka.try_send("readings", Record::new(b"1")).unwrap();
        let steps = (0..1_000).position(|_| {
            device.step(Duration::from_secs(1));
            device.kafka.status().delivered == round
        });
        assert!(device.opened > opened);
        // A derivation takes 64 steps.
        assert_eq!(steps.unwrap() > 64, round == 1, "{steps:?} steps in round {round}");
    }
}

#[test]
fn a_password_can_be_corrected_while_scram_derives_its_key() {
    for steps in [0, 30, 60, 90] {
        let cluster = cluster();
        cluster.enable_sasl_mechanism(Mechanism::ScramSha256);
        let mut memory: Memory<2048> = Memory::new();
        let login = |password| Login::scram_sha256("sensor-7", password, [7; 16]);
        let options = Options::new("localhost:9092").sasl(login("old one"));
        let mut device = Device::new(&cluster, &mut memory, options);
        device.kafka.try_send("readings", Record::new(b"1")).unwrap();
        (0..steps).for_each(|_| device.step(Duration::from_secs(1)));
        device.kafka.set_login(login("secret"));
        while cluster.now() < Duration::from_secs(300) {
            device.step(Duration::from_secs(1));
        }
        assert_eq!(device.kafka.status().delivered, 1, "after {steps} steps");
    }
}

#[test]
fn a_login_that_does_not_fit_is_reported() {
    let long = "secret".repeat(300);
    assert_eq!(
        send(&cluster(), Login::plain("sensor-7", &long)),
        Some(Cause::Limit(Limit::Settings))
    );
}

#[test]
fn secrets_are_not_shown() {
    let login = Login::scram_sha256("sensor-7", "secret", [7; 16]);
    assert_eq!(format!("{login:?}"), "SCRAM-SHA-256");
}
