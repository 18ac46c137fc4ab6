//! Sizes, refusals and a full store.

use crate::rig::*;
use kafka_sensor::{Cause, Config, ErrorCode, Sensor};
use test_support::blocking::Blocking;

#[test]
fn the_buffer_limits_a_record_and_a_page_does_not() {
    let (cluster, flash) = (cluster(), Blocking::<32, 128>::blank(160, 0));
    let mut sensor = Sensor::open_with(&CONFIG, flash, 0..160 * 128, [0; 4_096]).unwrap();
    let largest = 4_096 - 8 - 144 - 64;
    assert_eq!(sensor.send(&vec![0; largest + 1]), Err(Cause::TooLarge));
    let values = [vec![0; largest], vec![], vec![0xff; 1_000], (0..=255).collect()];
    for _ in 0..5 {
        values.iter().for_each(|value| sensor.send_at(value, cluster.timestamp()).unwrap());
        flush(&mut sensor, &cluster).unwrap();
        assert!(cluster.values(TOPIC, 0).ends_with(&values));
    }
}

/// Delivers values that end at each byte of a unit, in one frame and in two, with and without a timestamp.
fn deliver_each_length<const W: usize>(erased: u8) {
    let (cluster, flash) = (cluster(), Blocking::<W, 128>::blank(40, erased));
    let mut sensor = boot(&CONFIG, &flash);
    for len in 0..=140 {
        let values = [Vec::from_iter(1..=len), Vec::from_iter((1..=len).rev())];
        sensor.send(&values[0]).unwrap();
        sensor.send_at(&values[1], cluster.timestamp()).unwrap();
        flush(&mut sensor, &cluster).unwrap();
        assert!(cluster.values(TOPIC, 0).ends_with(&values), "{len} bytes in words of {W}");
    }
}

#[test]
fn values_of_each_length_arrive_with_each_size_of_unit() {
    deliver_each_length::<1>(0xff);
    deliver_each_length::<16>(0);
    deliver_each_length::<32>(0xff);
}

#[test]
fn a_record_that_is_larger_than_the_store_drops_nothing() {
    let config = CONFIG.drop_oldest(true);
    let mut sensor = Sensor::open_with(&config, chip(), 0..0x4000, [0; 10_000]).unwrap();
    sensor.send(b"1").unwrap();
    assert_eq!((sensor.send(&[0; 9_000]), sensor.status().waiting), (Err(Cause::TooLarge), 1));
}

#[test]
fn a_full_store_says_so_and_drains() {
    let (cluster, flash, mut sent) = (cluster(), chip(), Vec::new());
    for _ in 0..3 {
        let mut sensor = boot(&CONFIG, &flash);
        while sensor.send(sent.len().to_string().as_bytes()).is_ok() {
            sent.push(sent.len().to_string());
        }
        assert_eq!(boot(&CONFIG, &flash).send(b"one more"), Err(Cause::Full));
        wake(&CONFIG, &flash, &cluster, &[]);
    }
    assert!(sent.len() > 300 && log(&cluster) == sent);
}

#[test]
fn only_the_records_at_fault_are_refused() {
    let (cluster, flash) = (cluster(), chip());
    cluster.configure_topic(TOPIC, "max.message.bytes", "200");
    let status = wake(&CONFIG, &flash, &cluster, &["1", &"x".repeat(200), "3"]);
    assert_eq!((status.refused, status.refusal), (1, Some(ErrorCode::MessageTooLarge)));
    assert_eq!((log(&cluster).concat(), status.uncertain), ("13".into(), 0));
    assert_eq!(cluster.complaints(), []);
}

#[test]
fn settings_that_cannot_work_are_named() {
    let long = "x".repeat(250);
    for (bootstrap, topic, key, cause) in [
        (" ,", TOPIC, "k", Cause::InvalidBootstrap),
        ("a:1,b:x", TOPIC, "k", Cause::InvalidBootstrap),
        ("SASL_SSL://a:1", TOPIC, "k", Cause::InvalidBootstrap),
        ("a:1", "", "k", Cause::InvalidTopic),
        ("a:1", "site/1", "k", Cause::InvalidTopic),
        ("a:1", &long, "k", Cause::InvalidTopic),
        ("a:1", &long[1..], &long, Cause::BufferTooSmall),
    ] {
        let config = Config::new(bootstrap, topic, key.as_bytes());
        assert_eq!(Sensor::open(&config, chip(), 0..0x4000).err(), Some(cause));
    }
}
