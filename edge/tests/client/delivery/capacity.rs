//! Many partitions in one store, and stores that fill up.

#[cfg(feature = "std")]
mod host;

use super::rig::Rig;
use super::site::Site;
use super::{OPTIONS, assert_values, numbered, sorted};
use kafka_edge::{Record, Start};
use std::time::Duration;
use test_support::chip::Flash;
use test_support::items::Items;

fn record_for(partition: i32, value: &str) -> Record<'_> {
    Record { partition: Some(partition), ..Record::new(value.as_bytes()) }
}

#[test]
fn flash_keeps_the_state_of_as_many_partitions_as_the_memory_has_slots() {
    let (site, flash) = (Site::new("a", &[("t", 48)]), Flash::<4, 4_096>::blank(16));
    let start = || Rig::unloaded::<16_384, 48, 48>(&site, flash.boot(), OPTIONS);
    for values in numbered("a", 0..3 * 48).chunks(48) {
        let mut rig = start();
        rig.go_offline();
        for (value, partition) in values.iter().zip(0..) {
            let ticket = rig.send_record("t", record_for(partition, value));
            rig.until(|rig| rig.kafka.is_stored(ticket));
        }
        let mut rig = start();
        rig.flush();
        let mut consumer = rig.kafka.subscribe("t", Start::Oldest).unwrap();
        assert_values(&sorted(rig.consume(&mut consumer, 48)), values);
        assert_eq!(rig.status().problem, None);
    }
    site.check();
}

#[test]
fn a_record_does_not_wait_behind_quiet_partitions() {
    let (site, flash) = (Site::new("a", &[("t", 128)]), Flash::<4, 4_096>::blank(16));
    let mut rig = Rig::unloaded::<65_536, 1, 128>(&site, flash.boot(), OPTIONS);
    let mut consumer = rig.kafka.subscribe("t", Start::Oldest).unwrap();
    rig.consume(&mut consumer, 0);
    for partition in (0..128).step_by(13) {
        site.produce("t", partition, &numbered("a", 0..1));
        let sent_at = site.cluster.now();
        rig.until(|_| consumer.try_record().is_some());
        // The time is simulated.
        assert!(site.cluster.now() - sent_at < Duration::from_secs(2), "partition {partition}");
    }
}

/// Sends one record that cannot be delivered until `repair`, and then several times what the flash holds.
fn overtake(topic: &str, record: Record<'_>, repair: impl Fn(&Site)) {
    let (site, flash) = (Site::new("a", &[("t", 1)]), Flash::<4, 1_024>::blank(6));
    let values = numbered("a", 0..600);
    let mut rig = Rig::start(&site, flash.boot());
    rig.send_record(topic, record);
    for values in values.chunks(200) {
        rig.send("t", values);
        rig.until(|rig| rig.status().waiting() == 1);
        rig = Rig::start(&site, flash.boot());
    }
    repair(&site);
    let status = rig.flush();
    assert_eq!((status.delivered, status.refused), (601, 0));
    assert_values(&site.values("t", "a"), &values);
    assert_eq!(site.values(topic, "stuck"), ["stuck"]);
    site.check();
}

#[test]
fn a_record_for_a_missing_topic_does_not_pin_the_flash() {
    for record in [Record::new(b"stuck"), Record::keyed(b"key", b"stuck")] {
        overtake("missing", record, |site| site.cluster.create_topic("missing", 2));
    }
}

#[test]
fn a_record_for_a_missing_partition_does_not_pin_the_flash() {
    overtake("t", record_for(1, "stuck"), |site| site.cluster.add_partitions("t", 1));
}

#[test]
fn a_full_store_is_reported_until_it_drains() {
    let (site, flash) = (Site::new("a", &[("t", 1)]), Flash::<4, 1_024>::blank(4));
    let values = numbered("a", 0..1_000);
    let mut rig = Rig::start(&site, flash.boot());
    rig.go_offline();
    let is_taken = |value: &&String| {
        rig.keep();
        rig.kafka.try_send("t", Record::new(value.as_bytes())).is_ok()
    };
    let taken = values.iter().take_while(is_taken).count();
    assert!(rig.status().is_store_full, "{:?}", rig.status());
    rig.go_online(&site);
    assert!(!rig.flush().is_store_full);
    assert_values(&site.values("t", ""), &values[..taken]);
}
