//! Slow links, NATs and outages.

use super::*;
use kafka_codec::{ApiKey, ErrorCode};
use kafka_edge::{Login, Start};
use kafka_sim::{Effect, Fault, Link, Mechanism};

#[test]
fn a_connection_does_its_work_before_it_moves_to_the_next_leader() {
    let logins = [
        (Mechanism::Plain, Login::plain("sensor", "secret")),
        (Mechanism::ScramSha256, Login::scram_sha256("sensor", "secret", [7; 16])),
        (Mechanism::ScramSha512, Login::scram_sha512("sensor", "secret", [7; 16])),
    ];
    for (mechanism, login) in logins {
        let cluster = guarded_cluster(2, "secret");
        cluster.enable_sasl_mechanism(mechanism);
        cluster.create_topic("readings", 2);
        cluster.set_link(Link::default().round_trip(Duration::from_millis(340)));
        let mut rig = Rig::new(&cluster, OPTIONS.sasl(login));
        (0..12).for_each(|number| _ = rig.send_to("readings", number % 2, "20.5"));
        rig.flush(20 * SECOND);
        assert_eq!(rig.device.kafka.status().delivered, 12);
        assert!(rig.device.opened <= 3, "{login:?}: {} connections", rig.device.opened);
    }
}

#[test]
fn scram_with_a_wrong_password_is_reported() {
    let cluster = guarded_cluster(1, "secret");
    cluster.enable_sasl_mechanism(Mechanism::ScramSha256);
    let mut rig = Rig::new(&cluster, OPTIONS.sasl(Login::scram_sha256("sensor", "guess", [7; 16])));
    rig.send("readings", "20.5");
    rig.work(MINUTE);
    assert_eq!(rig.causes(), [Cause::Authentication(ErrorCode::SaslAuthenticationFailed)]);
}

#[test]
fn the_default_timeouts_adapt_to_a_round_trip_of_16_seconds() {
    for options in [OPTIONS, OPTIONS.group_id("heaters")] {
        let cluster = cluster(3);
        cluster.create_topic("readings", 1);
        cluster.set_link(Link::default().round_trip(16 * SECOND));
        let mut rig = Rig::new(&cluster, options);
        let mut readings = rig.device.kafka.subscribe("readings", Start::Oldest).unwrap();
        rig.send("readings", "20.5");
        assert_eq!(rig.read(&mut readings, 1, 30 * MINUTE), ["20.5"]);
        assert_eq!(log(&cluster, "readings", 0), "20.5");
    }
}

#[test]
fn a_request_timeout_that_is_set_holds() {
    let cluster = cluster(1);
    cluster.create_topic("readings", 1);
    cluster.plan([Fault { count: 3, ..Fault::at(ApiKey::PRODUCE, Effect::Silence) }]);
    let mut rig = Rig::new(&cluster, OPTIONS.request_timeout(2 * SECOND));
    rig.send("readings", "20.5");
    rig.work(5 * SECOND);
    assert_eq!(rig.causes(), [Cause::TimedOut]);
    rig.flush(3 * SECOND);
}

#[test]
fn the_longest_backoff_limits_the_attempts_in_an_outage() {
    let attempts = [OPTIONS, OPTIONS.retry_backoff_max(10 * MINUTE)].map(|options| {
        let cluster = cluster(1);
        cluster.set_online(false);
        let mut rig = Rig::new(&cluster, options);
        rig.send("readings", "20.5");
        rig.work(60 * MINUTE);
        rig.device.opened
    });
    assert!(matches!(attempts, [100..=720, 10..=30]), "{attempts:?}");
}

#[test]
fn the_client_learns_when_a_nat_drops_idle_connections() {
    let cluster = cluster(1);
    cluster.create_topic("readings", 1);
    cluster.set_link(Link::default().nat_timeout(MINUTE));
    let mut rig = Rig::new(&cluster, OPTIONS);
    for round in 0..10 {
        rig.send("readings", "20.5");
        rig.flush(if round < 3 { MINUTE } else { SECOND });
        rig.work(100 * SECOND);
    }
    assert_eq!(cluster.end_offset("readings", 0), 10);
}
