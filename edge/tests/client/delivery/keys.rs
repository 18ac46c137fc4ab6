//! Keyed records that are stored before the client knows how many partitions their topic has.

use super::rig::{REQUEST_LOST, RESPONSE_LOST, Rig};
use super::site::Site;
use super::{OPTIONS, assert_values, java_partition, numbered, sorted};
use kafka_edge::{Promise, Record, Store};
use std::collections::BTreeMap;
use test_support::chip::Flash;
use test_support::disk::Disk;

/// Returns the key of a value: its last `digits` digits.
fn key(value: &str, digits: usize) -> &str {
    &value[value.len() - digits..]
}

#[track_caller]
fn store(rig: &mut Rig<impl Store>, values: &[String], digits: usize) {
    for value in values {
        rig.send_record("t", Record::keyed(key(value, digits).as_bytes(), value.as_bytes()));
    }
    rig.until(|rig| rig.status().stored == rig.status().taken);
}

/// Asserts that each value is in Java's partition for its key, once, and after the earlier values of that key.
fn check(site: &Site, partitions: i32, values: &[String], digits: usize) {
    let (mut newest, mut found) = (BTreeMap::new(), Vec::new());
    for index in 0..partitions {
        for value in site.partition("t", index) {
            assert_eq!(java_partition(key(&value, digits), partitions), index, "{value}");
            let before = newest.insert(key(&value, digits).to_owned(), value.clone());
            assert!(before.as_ref() < Some(&value), "{value} follows {before:?}");
            found.push(value);
        }
    }
    assert_values(&sorted(found), values);
    site.check();
}

#[test]
fn ten_thousand_keys_are_stored_before_the_first_connection() {
    let (site, flash) = (Site::new("a", &[("t", 6)]), Flash::<4, 4_096>::blank(160));
    let values = numbered("a", 0..10_200);
    let mut rig = Rig::start(&site, flash.boot());
    rig.go_offline();
    store(&mut rig, &values[..10_000], 4);
    assert_eq!((rig.status().stored, rig.status().promise), (10_000, Promise::Once));

    // Newer values of the same keys arrive while the backlog drains.
    let mut rig = Rig::unloaded::<16_384, 8, 0>(&site, flash.boot(), OPTIONS);
    rig.until(|rig| rig.status().delivered > 0);
    store(&mut rig, &values[10_000..], 4);
    assert_eq!(rig.flush().delivered, 10_200);
    check(&site, 6, &values, 4);
}

fn drain_with_restarts<const SLOTS: usize>(partitions: i32) {
    let (site, values) = (Site::new("a", &[("t", partitions)]), numbered("a", 0..300));
    let start = |disk| Rig::unloaded::<4_096, SLOTS, 0>(&site, disk, OPTIONS);
    let mut rig = start(Disk::with_room(400));
    for values in values[..240].chunks(120) {
        rig.go_offline();
        store(&mut rig, values, 2);
        rig = start(rig.store.image());
    }
    for (values, effect) in values[240..].chunks(10).zip([RESPONSE_LOST, REQUEST_LOST].repeat(3)) {
        let sent = site.sent().len();
        rig.until(|rig| site.sent().len() > sent + 10 || rig.is_flushed());
        store(&mut rig, values, 2);
        rig.interrupt_batch(effect);
        rig = start(rig.store.image());
    }
    let status = rig.flush();
    check(&site, partitions, &values, 2);
    assert_eq!((status.delivered, status.promise), (300, Promise::Once));
}

#[test]
fn keys_keep_their_order_over_restarts() {
    drain_with_restarts::<8>(5);
}

#[test]
fn keys_reach_more_partitions_than_there_are_slots() {
    drain_with_restarts::<3>(12);
    drain_with_restarts::<1>(4);
}

#[test]
fn a_topic_that_grows_during_the_drain_gets_each_record_once() {
    let (site, values) = (Site::new("a", &[("t", 3)]), numbered("a", 0..300));
    let mut rig = Rig::start(&site, Disk::with_room(400));
    rig.go_offline();
    store(&mut rig, &values, 2);
    rig.go_online(&site);
    rig.until(|rig| rig.status().delivered > 50);
    rig.interrupt_batch(RESPONSE_LOST);
    site.cluster.add_partitions("t", 2);
    Rig::start(&site, rig.store.image()).flush();
    assert_values(&sorted(site.values("t", "")), &values);
    site.check();
}
