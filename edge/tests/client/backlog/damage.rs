//! Stored records that are damaged while the device runs.

use super::full::{DROPPING, with_full_store};
use super::{Flash, OPTIONS, Rig, cluster, log, reading};
use kafka_edge::{Outcome, Status};
use kafka_sim::Effect;
use test_support::chip::{Fault, Tear};

fn damage(flash: &Flash<4, 512>, number: usize) {
    let at = flash.find(reading(number).as_bytes());
    flash.chip().bytes[at] ^= 1;
}

#[test]
fn a_lost_record_counts_as_refused_before_that_is_saved() {
    for writes in 0..40 {
        let (cluster, flash) = (cluster(1, 1), Flash::<4, 512>::blank(8));
        let mut rig = Rig::start(&cluster, flash.boot(), OPTIONS).offline();
        rig.store_readings(0..5);
        damage(&flash, 2);
        flash.chip().fault = Some((Fault::Cut(Tear::Partial), writes));
        rig.go_online();
        rig.until(|rig| rig.kafka.status().lost > 0 || flash.chip().failing > 0);
        let Status { refused, lost, .. } = rig.kafka.status();
        assert_eq!(refused, lost, "{writes} writes");
    }
}

#[test]
fn a_delivered_record_is_not_called_lost() {
    let (cluster, flash) = (cluster(1, 1), Flash::<4, 512>::blank(40));
    let mut rig = Rig::start(&cluster, flash.boot(), OPTIONS);
    // This record keeps the later ones in the store.
    rig.send("missing", "first");
    let delivered = rig.send("readings", &reading(0));
    rig.until(|rig| rig.kafka.try_outcome(delivered).is_some());
    rig = rig.offline();
    let lost = rig.store_readings(1..200)[189];
    damage(&flash, 0);
    damage(&flash, 190);
    rig.go_online();
    rig.until(|rig| rig.kafka.status().waiting() == 1);

    let outcome = rig.kafka.try_outcome(delivered);
    assert!(matches!(outcome, Some(Outcome::Delivered | Outcome::Unknown)), "{outcome:?}");
    assert!(matches!(rig.kafka.try_outcome(lost), Some(Outcome::Refused(_) | Outcome::Unknown)));
    assert_eq!(rig.kafka.status().lost, 1);
}

#[test]
fn a_damaged_record_in_memory_is_not_called_delivered_when_later_ones_are_dropped() {
    for number in 1..6 {
        let (cluster, flash) = (cluster(1, 1), Flash::<4, 512>::blank(8));
        let mut rig = Rig::start(&cluster, flash.boot(), DROPPING);
        rig.send("readings", &reading(0));
        rig.flush();
        rig = rig.offline();
        let ticket = rig.store_readings(1..10)[number - 1];
        damage(&flash, number);
        for later in 10..150 {
            rig.store_readings(later..later + 1);
            assert_ne!(rig.kafka.try_outcome(ticket), Some(Outcome::Delivered), "reading {number}");
        }
        rig.go_online();
        rig.flush();
        assert!(
            matches!(rig.kafka.try_outcome(ticket), Some(Outcome::Refused(_))),
            "reading {number}"
        );
        assert_eq!(rig.kafka.status().delivered, log(&cluster, "readings").len() as u64);
    }
}

#[test]
fn a_damaged_batch_in_doubt_that_fills_the_store_is_dropped() {
    let (cluster, flash) = (cluster(1, 1), Flash::<4, 512>::blank(4));
    let mut rig = with_full_store(&cluster, &flash);
    rig.interrupt_batch(Effect::CutResponse(0));
    damage(&flash, 0);
    // This ends a loop of reads.
    flash.chip().fault = Some((Fault::Glitch(usize::MAX), 1_000_000));
    assert!(rig.store_now("readings", &reading(100)).is_some(), "{}", rig.kafka.status());
}
