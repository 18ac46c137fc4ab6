//! The client in steps.

use crate::status::newest_cause;
use crate::subscribe::{ALONE, SECOND};
use embedded_io_async::ErrorKind;
use kafka_edge::{Cause, Event, Line, Memory, Options, Record, Start};
use kafka_sim::{Cluster, Settings};
use std::time::Duration;
use test_support::device::Device;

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
fn an_attempt_to_connect_times_out_across_an_overflow_of_the_clock() {
    let mut memory: Memory<2048> = Memory::new();
    let (kafka, runner) = kafka_edge::with_options(&mut memory, Options::new("broker:9092"));
    let (mut steps, mut send) = (runner.into_steps(), [0; 100]);
    kafka.try_send("readings", Record::new(b"20.5")).unwrap();
    steps.poll(Duration::from_millis(1 << 32) - 10 * SECOND, &[], &mut send);
    let step = steps.poll(SECOND, &[], &mut send);
    assert_eq!((step.line, step.wake), (Line::Keep, 20 * SECOND));
    assert_eq!(steps.poll(20 * SECOND, &[], &mut send).line, Line::Close);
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

#[test]
fn a_program_that_sleeps_between_steps_gets_the_rest_of_a_record_that_is_fetched_again() {
    let cluster = Cluster::new(Settings { brokers: 1, ..Settings::default() });
    ["long", "other"].into_iter().for_each(|topic| cluster.create_topic(topic, 1));
    cluster.append("long", 0, None, &[7; 3_000]);
    let mut memory: Memory<4096> = Memory::new();
    let mut device = Device::new(&cluster, &mut memory, ALONE);
    device.chunk = 4_096;
    let [mut long, _other] =
        ["long", "other"].map(|topic| device.kafka.subscribe(topic, Start::Oldest).unwrap());
    let mut buffer = [0; 2_000];
    let mut len = loop {
        device.step(SECOND / 100);
        if let Some(Event::Long { head: begin, .. }) = long.try_poll(&mut buffer) {
            break begin.value.len();
        }
    };
    // The response holds the other topic up, so the client drops it.
    let opened = device.opened;
    while device.opened == opened {
        device.step(SECOND);
    }
    for _ in 0..100 {
        len += std::iter::from_fn(|| {
            long.try_rest(&mut buffer).map(Result::unwrap).filter(|len| *len > 0)
        })
        .sum::<usize>();
        device.step(100 * SECOND);
    }
    assert_eq!((len, device.opened), (3_000, opened + 1));
}

#[test]
fn a_program_that_reads_before_its_step_does_not_sleep_on_new_records() {
    let cluster = Cluster::new(Settings { brokers: 1, ..Settings::default() });
    cluster.create_topic("jobs", 1);
    (0..500).for_each(|_| cluster.append("jobs", 0, None, b"job"));
    let mut memory: Memory<4096> = Memory::new();
    let mut device = Device::new(&cluster, &mut memory, ALONE);
    let mut jobs = device.kafka.subscribe("jobs", Start::Oldest).unwrap();
    let (start, mut count) = (cluster.now(), 0);
    loop {
        while let Some(event) = jobs.try_poll(&mut [0; 100]) {
            count += usize::from(matches!(event, Event::Record(_)));
        }
        if count == 500 {
            break;
        }
        device.step(1_000 * SECOND);
        assert!(cluster.now() - start < 5 * SECOND, "asleep after {count} records");
    }
}

#[test]
fn a_program_does_not_sleep_on_a_long_record_whose_connection_is_lost() {
    let cluster = Cluster::new(Settings { brokers: 1, ..Settings::default() });
    cluster.create_topic("long", 1);
    cluster.append("long", 0, None, &[7; 20_000]);
    let mut memory: Memory<4096> = Memory::new();
    let mut device = Device::new(&cluster, &mut memory, ALONE);
    let mut long = device.kafka.subscribe("long", Start::Oldest).unwrap();
    let mut buffer = [0; 256];
    let mut len = loop {
        device.step(SECOND / 100);
        if let Some(Event::Long { head: begin, .. }) = long.try_poll(&mut buffer) {
            break begin.value.len();
        }
    };
    let (start, mut is_cut) = (cluster.now(), false);
    loop {
        len += std::iter::from_fn(|| {
            long.try_rest(&mut buffer).map(Result::unwrap).filter(|len| *len > 0)
        })
        .sum::<usize>();
        if len == 20_000 {
            break;
        } else if !std::mem::replace(&mut is_cut, true) {
            device.reroute(Some(&cluster));
        }
        device.step(1_000 * SECOND);
        assert!(cluster.now() - start < 5 * SECOND, "asleep after {len} bytes");
    }
}
