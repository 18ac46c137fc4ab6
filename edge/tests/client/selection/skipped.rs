//! Records that do not fit into the fetch buffer.

use super::*;
use kafka_codec::ErrorKind;
use kafka_edge::PowerOff;

const MISSED: &str = "Missed { records: 1 }";

/// Returns a cluster whose last record has a key of 2,000 bytes.
fn cluster_with_long_key() -> Cluster {
    let cluster = cluster(1, 1);
    cluster.append(TOPIC, 0, Some(&[b'k'; 2_000]), b"x");
    cluster
}

#[test]
fn skipped_records_at_the_end_of_the_log_are_reported_in_one_wake() {
    let (cluster, disk) = (cluster_with_long_key(), &mut Disk::default());
    assert_eq!(wake::<1>(&cluster, disk, Selection::new()), [MISSED]);
    assert_eq!(wake::<1>(&cluster, disk, Selection::new()), NOTHING);
    append(&cluster, 0, "a");
    assert_eq!(wake::<1>(&cluster, disk, Selection::new()), ["a"]);
}

#[test]
fn a_commit_includes_skipped_records_once_the_program_knows_of_them() {
    for is_told in [false, true] {
        let (cluster, disk) = (cluster_with_long_key(), &mut Disk::default());
        cluster.append(TOPIC, 0, Some(&[b'k'; 2_000]), b"y");
        let mut rig = Rig::boot::<1>(&cluster, OPTIONS, Some(&mut *disk));
        let (mut consumer, kafka, mut count) =
            (rig.subscribe(Selection::new()), rig.device.kafka, 0);
        let is_done = rig.within(MINUTE, || {
            if count < 1 + usize::from(is_told) {
                count += usize::from(consumer.try_item().is_some());
            }
            consumer.poll_commit();
            kafka.try_finish() == PowerOff::Done
        });
        assert_eq!(is_done, is_told);
        let again = wake::<1>(&cluster, disk, Selection::new());
        assert_eq!(again.is_empty(), is_told, "{again:?}");
    }
}

#[test]
fn a_key_that_does_not_fit_names_a_buffer_size_that_is_enough() {
    let cluster = cluster(1, 1);
    cluster.append(TOPIC, 0, Some(&[b'k'; 500]), &[0; 300]);
    let read = |size| {
        let mut rig = Rig::without_store::<1>(&cluster, OPTIONS.fetch_max_bytes(size));
        let mut consumer = rig.subscribe(Selection::new());
        assert!(rig.within(MINUTE, || consumer.try_item_in(&mut [0; 1_000]).is_some()));
        rig.causes()
    };
    let causes = read(300);
    let [Cause::Unreadable(ErrorKind::BufferTooSmall { need })] = causes[..] else {
        panic!("{causes:?}");
    };
    assert_eq!(read(need), []);
}

#[test]
fn the_smallest_fetch_sizes_deliver_short_records() {
    for size in [0, 1, 30, 61, 62, 70, 100] {
        let cluster = cluster(1, 1);
        for value in [b"a", b"b"] {
            cluster.append(TOPIC, 0, Some(keys::KEY), value);
        }
        let mut rig = Rig::without_store::<1>(&cluster, OPTIONS.fetch_max_bytes(size));
        let mut consumer = rig.subscribe(Selection::new());
        assert_eq!(rig.catch_up(&mut consumer), ["a", "b"], "{size}");
        assert_eq!(rig.causes(), [], "{size}");
    }
}
