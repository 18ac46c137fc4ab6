//! The causes for which records are refused.

use super::rig::Rig;
use super::site::Site;
use super::stores::Tracked;
use super::{OPTIONS, numbered};
use kafka_edge::{Kafka, Outcome, Reason, Record, RefusalCause, Ticket};
use test_support::chip::Flash;
use test_support::disk::Disk;

/// Checks that some of the `tickets` are refused, each with `Reason::Invalid` and for `cause`, and that the others have no cause.
#[track_caller]
fn assert_cause(kafka: Kafka<'_>, tickets: &[Ticket], cause: RefusalCause) {
    let is_refused = |ticket| kafka.try_outcome(ticket) == Some(Outcome::Refused(Reason::Invalid));
    assert!(tickets.iter().copied().any(is_refused));
    for &ticket in tickets {
        assert_eq!(kafka.refusal_cause(ticket), is_refused(ticket).then_some(cause));
    }
}

#[test]
fn a_broker_rejects_a_record_as_invalid_or_too_large() {
    let site = Site::new("a", &[("t", 1)]);
    site.cluster.configure_topic("t", "cleanup.policy", "compact");
    site.cluster.configure_topic("t", "max.message.bytes", "200");
    let mut disk = Disk::default();
    // In the second run, the numbers of the records differ from those of their tickets.
    for _ in 0..2 {
        let mut rig = Rig::start(&site, disk);
        let records =
            [Record::new(b"a"), Record::keyed(b"k", &[b'b'; 300]), Record::keyed(b"k", b"c")];
        let tickets = records.map(|record| rig.send_record("t", record));
        assert_eq!(tickets.map(|ticket| rig.kafka.refusal_cause(ticket)), [None; 3]);
        rig.flush();
        let causes = tickets.map(|ticket| rig.kafka.refusal_cause(ticket));
        assert_eq!(causes, [Some(RefusalCause::Invalid), Some(RefusalCause::TooLarge), None]);
        disk = rig.store.image();
    }
}

#[test]
fn a_full_store_drops_a_record() {
    let site = Site::new("a", &[("t", 1)]);
    let mut rig = Rig::with_options(&site, Disk::with_room(20), OPTIONS.drop_oldest(true));
    rig.go_offline();
    let tickets = rig.send("t", &numbered("a", 0..30));
    rig.go_online(&site);
    rig.flush();
    assert_cause(rig.kafka, &tickets, RefusalCause::Dropped);
}

#[test]
fn a_store_loses_a_record() {
    let (site, values) = (Site::new("a", &[("t", 1)]), numbered("a", 0..200));
    let mut rig = Rig::start(&site, Tracked::new(400));
    let tickets = rig.send("t", &values);
    assert!(rig.store.disk.lose(&values[190]));
    rig.flush();
    assert_cause(rig.kafka, &tickets, RefusalCause::Lost);
}

#[test]
fn a_record_for_a_forbidden_topic_makes_room_in_memory() {
    let site = Site::new("a", &[("t", 1), ("forbidden", 1)]);
    site.cluster.set_writable("forbidden", false);
    let mut rig = Rig::unloaded::<4_096, 8, 8>(&site, Disk::default(), OPTIONS);
    // The client starts without a store.
    rig.poll();
    let send = |topic| rig.kafka.try_send(topic, Record::new(b"value")).ok();
    let tickets = Vec::from_iter(std::iter::from_fn(|| send("forbidden")));
    while rig.kafka.try_send("t", Record::new(b"value")).is_err() {
        assert!(site.cluster.now().as_secs() < 300);
        rig.poll();
    }
    assert_cause(rig.kafka, &tickets, RefusalCause::TopicUnavailable);
}

#[test]
fn a_record_for_a_missing_topic_gives_way_at_a_full_store() {
    let site = Site::new("a", &[("t", 1)]);
    let flash = Flash::<4, 512>::blank(8);
    let mut rig = Rig::start(&site, flash.boot());
    rig.deliver("t", &numbered("a", 0..1));
    rig.go_offline();
    let mut tickets = Vec::new();
    while tickets.last().is_none_or(|ticket| rig.kafka.is_stored(*ticket)) {
        tickets.push(rig.kafka.try_send("missing", Record::new(b"value")).unwrap());
        rig.keep();
    }
    rig.go_online(&site);
    rig.until(|rig| rig.status().refused > 0);
    assert_cause(rig.kafka, &tickets, RefusalCause::TopicUnavailable);
}

#[test]
fn a_cause_that_a_device_has_forgotten_is_unknown() {
    let site = Site::new("a", &[("t", 1)]);
    site.cluster.configure_topic("t", "cleanup.policy", "compact");
    let mut rig = Rig::start(&site, Disk::default());
    let records = [Record::new(b"a"), Record::keyed(b"k", b"b")].repeat(20);
    let tickets = Vec::from_iter(records.into_iter().map(|record| rig.send_record("t", record)));
    rig.flush();
    let causes = [0, 1, 38, 39].map(|index| rig.kafka.refusal_cause(tickets[index]));
    let unknown = Some(RefusalCause::Unknown);
    assert_eq!(causes, [unknown, unknown, Some(RefusalCause::Invalid), None]);
}
