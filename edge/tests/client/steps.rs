//! The client in steps.

use crate::status::newest_cause;
use embedded_io_async::ErrorKind;
use kafka_edge::{Cause, Line, Memory, Options, Record};
use std::time::Duration;

#[test]
fn a_modem_has_half_a_minute_to_connect() {
    let mut memory: Memory<2048> = Memory::new();
    let (kafka, runner) = kafka_edge::with_options(&mut memory, Options::new("broker:9092"));
    let (mut steps, mut send) = (runner.into_steps(), [0; 100]);
    kafka.try_send("readings", Record::new(b"20.5")).unwrap();
    let second = Duration::from_secs(1);
    let step = steps.poll(second, &[], &mut send);
    assert_eq!((step.line, step.wake), (Line::Open { host: "broker", port: 9092 }, 31 * second));
    let step = steps.poll(11 * second, &[], &mut send);
    assert_eq!((step.line, step.wake), (Line::Keep, 31 * second));
    assert_eq!(steps.poll(31 * second, &[], &mut send).line, Line::Close);
    assert_eq!(newest_cause(kafka), Some(Cause::TimedOut));
    assert_eq!(
        kafka.status().to_string(),
        "1 taken, 0 delivered; connection, address broker:9092: timed out"
    );
}

#[test]
fn a_connection_can_fail_or_be_told_twice() {
    let mut memory: Memory<2048> = Memory::new();
    let (kafka, runner) = kafka_edge::with_options(&mut memory, Options::new("broker:9092"));
    let (mut steps, mut send) = (runner.into_steps(), [0; 100]);
    kafka.try_send("readings", Record::new(b"20.5")).unwrap();
    let second = Duration::from_secs(1);
    steps.poll(second, &[], &mut send);
    steps.connected(second, false);
    let refused = Cause::Unreachable(ErrorKind::NotConnected);
    assert_eq!(newest_cause(kafka), Some(refused));
    assert_ne!(steps.poll(2 * second, &[], &mut send).line, Line::Close);
    for _ in 0..2 {
        steps.connected(2 * second, true);
    }
    let step = steps.poll(2 * second, &[], &mut send);
    assert!(step.line == Line::Keep && step.write > 0);
}
