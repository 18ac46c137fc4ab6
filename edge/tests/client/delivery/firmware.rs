//! Firmware updates that name other topics than those in the store.

use super::rig::{RESPONSE_LOST, Rig};
use super::site::Site;
use super::stores::cut_at_every_call;
use super::{OPTIONS, assert_values, numbered};
use embassy_futures::poll_once;
use kafka_edge::{Record, Start};
use std::task::Poll;
use test_support::disk::Disk;

/// The use that a version of the firmware makes of its topics.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Role {
    /// It delivers all its records.
    Producer,
    /// It leaves a backlog, of which one batch is written but not acknowledged.
    Backlog,
    Consumer,
}
use Role::{Backlog, Consumer, Producer};

/// Runs a version for each role, with as many new topics as there are slots, and then the first version again as a producer.
fn update<const SLOTS: usize>(roles: &[Role], waits_for_store: bool) {
    println!("{SLOTS} slots, waits for the store: {waits_for_store}");
    let (site, topics) = (Site::new("a", &[]), numbered("topic", 0..roles.len() * SLOTS));
    topics.iter().for_each(|topic| site.cluster.create_topic(topic, 1));
    let start = |disk| {
        let mut rig = Rig::unloaded::<4_096, SLOTS, SLOTS>(&site, disk, OPTIONS);
        if waits_for_store {
            rig.keep();
        }
        rig
    };
    let mut rig = start(Disk::default());
    for (role, topics) in roles.iter().zip(topics.chunks(SLOTS)) {
        println!("{role:?} of {topics:?}");
        for topic in topics {
            let values = numbered(topic, 0..10);
            if *role == Consumer {
                site.produce(topic, 0, &values);
                let mut consumer = rig.kafka.subscribe(topic, Start::Oldest).unwrap();
                assert_values(&rig.consume(&mut consumer, 10), &values);
            } else {
                rig.send(topic, &values);
            }
        }
        if *role == Backlog {
            rig.interrupt_batch(RESPONSE_LOST);
        } else {
            assert_eq!(rig.flush().problem, None);
        }
        rig = start(rig.store.image());
    }
    let status = rig.deliver(&topics[0], &numbered(&topics[0], 10..20));
    for (index, topic) in topics.iter().enumerate() {
        assert_values(
            &site.values(topic, ""),
            &numbered(topic, 0..if index == 0 { 20 } else { 10 }),
        );
    }
    let taken = (10 * SLOTS * roles.iter().filter(|role| **role != Consumer).count() + 10) as u64;
    assert_eq!((status.taken, status.delivered), (taken, taken));
    site.check();
}

fn update_in_all_ways(roles: &[Role]) {
    for waits_for_store in [true, false] {
        update::<2>(roles, waits_for_store);
        update::<1>(roles, waits_for_store);
    }
}

#[test]
fn delivered_topics_free_their_slots() {
    update_in_all_ways(&[Producer; 4]);
}

#[test]
fn the_backlog_of_old_topics_is_delivered_and_frees_their_slots() {
    update_in_all_ways(&[Backlog; 4]);
}

#[test]
fn topics_that_are_no_longer_consumed_free_their_slots() {
    update_in_all_ways(&[Consumer; 4]);
}

#[test]
fn slots_pass_between_produced_and_consumed_topics() {
    update_in_all_ways(&[Producer, Consumer, Producer, Consumer]);
}

#[test]
fn a_subscription_gets_its_slot_after_the_old_backlog() {
    update_in_all_ways(&[Backlog, Consumer, Backlog, Consumer]);
}

#[test]
fn a_topic_that_stays_keeps_its_offset() {
    let site = Site::new("a", &[("c", 1)]);
    let mut disk = Disk::default();
    for topic in numbered("topic", 0..4) {
        let values = numbered(&topic, 0..3);
        site.cluster.create_topic(&topic, 1);
        site.produce("c", 0, &values);
        let mut rig = Rig::unloaded::<4_096, 2, 1>(&site, disk, OPTIONS);
        // The new topic needs a slot before the program has subscribed.
        rig.deliver(&topic, &values);
        let mut commands = rig.kafka.subscribe("c", Start::Oldest).unwrap();
        assert_values(&rig.consume(&mut commands, 3), &values);
        disk = rig.store.image();
    }
}

#[test]
fn a_drained_store_opens_with_fewer_slots() {
    let (site, values) = (Site::new("a", &[("a", 1), ("b", 1), ("c", 1)]), numbered("a", 0..3));
    let mut rig = Rig::start(&site, Disk::default());
    rig.deliver("a", &values);
    rig.deliver("b", &values);
    rig.idle();
    Rig::unloaded::<4_096, 1, 0>(&site, rig.store.image(), OPTIONS).deliver("c", &values);
    for topic in ["a", "b", "c"] {
        assert_values(&site.values(topic, ""), &values);
    }
    site.check();
}

#[test]
fn an_update_discards_records_that_cannot_be_delivered() {
    let new_site = || Site::new("a", &[("t", 1), ("narrow", 1)]);
    let mut rig = Rig::start(&new_site(), Disk::with_room(13));
    rig.go_offline();
    rig.send("tpyo", &numbered("x", 0..9));
    rig.send_record("narrow", Record { partition: Some(1), ..Record::new(b"x") });
    rig.send("t", &numbered("a", 0..3));
    assert_eq!(rig.kafka.try_discard_topic("tpyo"), Some(false));

    let discard = |rig: &Rig<Disk>| {
        ["tpyo", "narrow"].map(|topic| poll_once(rig.kafka.discard_topic(topic)))
            == [Poll::Ready(true); 2]
    };
    cut_at_every_call(&rig.store, |disk| {
        let site = new_site();
        let mut rig = Rig::start(&site, disk);
        rig.until(|rig| rig.store.power.get() == 0 || rig.status().delivered == 3 && discard(rig));
        let mut rig = Rig::start(&site, rig.store.image());
        rig.until(discard);
        let status = rig.deliver("t", &numbered("a", 3..20));
        assert_eq!(
            (status.delivered, status.refused, status.discarded, status.problem),
            (20, 10, 10, None)
        );
        assert_values(&site.values("t", ""), &numbered("a", 0..20));
    });
}

#[test]
fn a_discard_that_has_begun_sends_no_more_and_spares_new_records() {
    let site = Site::new("a", &[("t", 5)]);
    let mut rig = Rig::start(&site, Disk::with_room(1_000));
    rig.go_offline();
    for partition in [0, 2, 4].into_iter().cycle().take(600).map(Some) {
        rig.send_record("t", Record { partition, ..Record::new(b"old") });
    }
    rig.keep();
    let mut rig = Rig::start(&site, rig.store.image());
    rig.until(|rig| rig.status().delivered > 50 && rig.status().in_flight > 0);
    let (kafka, before) = (rig.kafka, rig.status().delivered);
    let mut discard = std::pin::pin!(kafka.discard_topic("t"));
    assert!(poll_once(&mut discard).is_pending());
    let status = rig.deliver("t", &numbered("new", 0..3));
    assert_eq!(poll_once(discard), Poll::Ready(true));
    // Memory holds fewer records than this, so no others can have had sequence numbers.
    assert!(status.delivered - before < 40, "{status:?} after {before}");
    assert_eq!(site.values("t", "old").len() as u64, 600 - status.discarded);
    assert_values(&site.values("t", "new"), &numbered("new", 0..3));
}
