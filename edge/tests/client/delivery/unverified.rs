//! The cluster cannot tell the client which records it has: for lack of a permission or an API, or after compaction.

use super::rig::{REQUEST_LOST, RESPONSE_LOST, Rig};
use super::site::Site;
use super::{assert_values, numbered, sorted};
use kafka_edge::{ApiKey, Kafka, Outcome, Promise, Ticket};
use test_support::chip::Flash;
use test_support::disk::Disk;

fn write_only() -> Site {
    let site = Site::new("a", &[("t", 1)]);
    site.cluster.set_readable("t", false);
    site
}

fn compacted() -> Site {
    let site = Site::new("a", &[("t", 1)]);
    site.cluster.configure_topic("t", "cleanup.policy", "compact");
    site
}

fn restart_ten_times(site: &Site) {
    let (flash, values) = (Flash::<4, 4_096>::blank(8), numbered("a", 0..200));
    for (run, values) in values.chunks(20).enumerate() {
        let mut rig = Rig::start(site, flash.boot());
        for value in values.chunks(1) {
            assert_eq!(rig.deliver("t", value).uncertain, 0, "run {run}");
        }
        if run % 3 == 2 {
            site.expire_producers();
        }
    }
    assert_values(&site.values("t", ""), &values);
    site.check();
}

#[test]
fn restarts_with_a_write_only_acl_duplicate_nothing() {
    restart_ten_times(&write_only());
}

#[test]
fn restarts_without_describe_producers_duplicate_nothing() {
    let site = Site::new("a", &[("t", 1)]);
    site.cluster.disable_api(ApiKey::DESCRIBE_PRODUCERS);
    restart_ten_times(&site);
}

#[test]
fn a_reported_acknowledgement_survives_an_immediate_power_cut() {
    let reports: [fn(Kafka<'_>, Ticket) -> bool; 2] = [
        |kafka, ticket| kafka.try_outcome(ticket) == Some(Outcome::Delivered),
        |kafka, _| kafka.status().delivered == 5,
    ];
    for is_reported in reports {
        let site = write_only();
        let mut rig = Rig::start(&site, Disk::default());
        let tickets = rig.send("t", &numbered("a", 0..5));
        rig.until(|rig| is_reported(rig.kafka, tickets[4]));
        site.expire_producers();
        Rig::start(&site, rig.store.image()).deliver("t", &numbered("a", 5..10));
        assert_values(&site.values("t", ""), &numbered("a", 0..10));
    }
}

#[test]
fn a_write_only_client_reports_the_duplicates_of_an_unacknowledged_batch() {
    for (effect, expires) in
        [(RESPONSE_LOST, true), (RESPONSE_LOST, false), (REQUEST_LOST, true), (REQUEST_LOST, false)]
    {
        println!("{effect:?}, expires: {expires}");
        let site = write_only();
        let mut rig = Rig::start(&site, Disk::default());
        rig.deliver("t", &numbered("a", 0..5));
        rig.send("t", &numbered("b", 0..5));
        rig.interrupt_batch(effect);
        rig.send("t", &numbered("c", 0..5));
        if expires {
            site.expire_producers();
        }
        let status = Rig::start(&site, rig.store.image()).flush();
        assert_values(&site.values("t", "a"), &numbered("a", 0..5));
        assert_values(&site.values("t", "c"), &numbered("c", 0..5));
        let mut batch = sorted(site.values("t", "b"));
        if batch.len() > 5 {
            assert_eq!(status.promise, Promise::AtLeastOnce);
            assert!(status.uncertain >= 5, "{status:?}");
        }
        batch.dedup();
        assert_values(&batch, &numbered("b", 0..5));
        site.check();
    }
}

/// Writes a newer value for the device's key, and compacts the topic.
fn supersede(site: &Site) {
    site.produce("t", 0, &numbered("new", 0..1));
    site.cluster.compact("t");
    assert_values(&site.values("t", ""), &numbered("new", 0..1));
}

#[test]
fn acknowledged_records_are_not_resent_after_compaction() {
    let site = compacted();
    let mut rig = Rig::start(&site, Disk::default());
    for value in numbered("old", 0..5).chunks(1) {
        rig.deliver("t", value);
    }
    site.expire_producers();
    supersede(&site);
    let mut rig = Rig::start(&site, rig.store.image());
    rig.idle();
    assert_values(&site.values("t", ""), &numbered("new", 0..1));
    let status = rig.deliver("t", &numbered("new", 1..2));
    assert_values(&site.values("t", ""), &numbered("new", 0..2));
    assert_eq!((status.delivered, status.uncertain, status.promise), (6, 0, Promise::Once));
    site.check();
}

/// Returns a device with five acknowledged records, and a batch of three that has met a fault.
fn interrupted(site: &Site, effect: kafka_sim::Effect) -> Rig<Disk> {
    let mut rig = Rig::start(site, Disk::default());
    rig.deliver("t", &numbered("old", 0..5));
    rig.send("t", &numbered("old", 5..8));
    rig.interrupt_batch(effect);
    rig
}

#[test]
fn a_batch_that_compaction_may_have_removed_is_resent_at_least_once() {
    for restarts in [true, false] {
        let site = compacted();
        let mut rig = interrupted(&site, RESPONSE_LOST);
        site.expire_producers();
        supersede(&site);
        rig.go_online(&site);
        if restarts {
            rig = Rig::start(&site, rig.store.image());
        }
        let status = rig.flush();
        assert_values(&site.values("t", "old"), &numbered("old", 5..8));
        assert_eq!((status.promise, status.uncertain), (Promise::AtLeastOnce, 3));
        site.check();
    }
}

#[test]
fn a_compacted_batch_whose_header_remains_is_not_resent() {
    let site = compacted();
    let rig = interrupted(&site, RESPONSE_LOST);
    supersede(&site);
    site.expire_producers();
    let status = Rig::start(&site, rig.store.image()).flush();
    assert_values(&site.values("t", "old"), &[]);
    assert_eq!((status.delivered, status.uncertain, status.promise), (8, 0, Promise::Once));
}

#[test]
fn a_log_without_gaps_proves_that_a_batch_is_absent() {
    let site = compacted();
    let rig = interrupted(&site, REQUEST_LOST);
    site.expire_producers();
    supersede(&site);
    let status = Rig::start(&site, rig.store.image()).flush();
    assert_values(&site.values("t", "old"), &numbered("old", 5..8));
    assert_eq!((status.uncertain, status.promise), (0, Promise::Once));
}

#[test]
fn a_batch_that_retention_may_have_deleted_is_resent_at_least_once() {
    let site = Site::new("a", &[("t", 1)]);
    let rig = interrupted(&site, RESPONSE_LOST);
    site.expire_producers();
    site.cluster.delete_records("t", 0, 8);
    let status = Rig::start(&site, rig.store.image()).flush();
    assert_values(&site.values("t", ""), &numbered("old", 5..8));
    assert_eq!((status.uncertain, status.promise), (3, Promise::AtLeastOnce));
}
