//! Checks the status of kafka-sensor when a real broker denies it access, and that its readings survive.

use crate::admin::topic::Topic;
use crate::admin::warm_up;
use crate::cluster::Cluster;
use crate::device::link::{Cut, PATIENCE};
use crate::sensor::{PASSWORD, Program, Sasl};
use kafka_codec::ErrorCode;
use kafka_sensor::{Cause, Status};
use std::time::Duration;

const PLAIN: Sasl = Sasl::Plain { password: PASSWORD };

pub(crate) fn run(cluster: &Cluster) {
    warm_up(cluster);
    println!("| Denial | Status |\n|---|---|");
    wrong_password(cluster, "PLAIN", |password| Sasl::Plain { password });
    wrong_password(cluster, "SCRAM-SHA-256", |password| Sasl::ScramSha256 { password });
    without_write(cluster);
    without_read(cluster);
}

/// The password is wrong at the first boot, and again in a usual wake, which sends Produce without waiting for SASL.
fn wrong_password(cluster: &Cluster, name: &str, sasl: fn(&'static str) -> Sasl) {
    let topic = Topic::create(cluster, name, 1, &[]);
    let mut program = new_program(&topic);
    for (wake, denied, allowed) in [("first boot", "1", "2"), ("usual wake", "3", "4")] {
        program.sasl = sasl("wrong");
        let name = format!("wrong password, {name}, {wake}");
        expect_denial(&name, &mut program, denied, ErrorCode::SaslAuthenticationFailed);
        program.sasl = sasl(PASSWORD);
        program.deliver(allowed);
    }
    assert_eq!(topic.values(), ["1", "2", "3", "4"]);
}

fn without_write(cluster: &Cluster) {
    let topic = Topic::create(cluster, "without-write", 1, &[]);
    let mut program = new_program(&topic);
    program.deliver("1");
    topic.allow_only_read();
    expect_denial("no WRITE", &mut program, "2", ErrorCode::TopicAuthorizationFailed);
    topic.allow_only_write();
    assert_eq!(program.deliver("3").status.map(|status| status.uncertain), Some(0));
    assert_eq!(topic.values(), ["1", "2", "3"]);
}

/// The sensor cannot search for a batch in doubt, so it resends and counts it. The broker has forgotten the first copy.
fn without_read(cluster: &Cluster) {
    let topic = Topic::create(cluster, "without-read", 1, &[]);
    topic.allow_only_write();
    let program = Program { has_clock: false, ..new_program(&topic) };
    program.deliver("1");
    assert_eq!(program.wake(Some("2"), Some(Cut::BeforeSave)).flushed, None);
    topic.wait_until_forgotten("2");
    let status = program.wake(None, None).status.expect("has power");
    let Status { waiting, delivered, uncertain, doubt, .. } = status;
    println!("| no READ, batch in doubt | {uncertain} uncertain, {doubt:?} |");
    assert_eq!((waiting, delivered, uncertain), (0, 2, 1), "{status:?}");
    assert!(doubt.is_some());
    assert_eq!(topic.values(), ["1", "2", "2"]);
}

fn new_program<'a>(topic: &'a Topic<'_>) -> Program<'a> {
    Program { sasl: PLAIN, ..Program::new(&topic.cluster.brokers[0].sasl_address, &topic.name, 0) }
}

/// Runs a short wake, after which `value` has to wait because of `code`.
fn expect_denial(name: &str, program: &mut Program<'_>, value: &str, code: ErrorCode) {
    program.timeout = Duration::from_secs(3);
    let wake = program.wake(Some(value), None);
    program.timeout = PATIENCE;
    let Status { waiting, cause, .. } = wake.status.expect("has power");
    println!(
        "| {name} | {waiting} waiting, {cause:?}, after {} connections |",
        wake.cost.connections
    );
    assert_eq!(wake.flushed, Some(Err(Cause::Broker(code))), "{wake:?}");
    assert_eq!((waiting, cause), (1, Some(Cause::Broker(code))), "{wake:?}");
}
