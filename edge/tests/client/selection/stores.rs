//! Stores that were copied, or are full of offsets.

use super::*;
use kafka_edge::{Promise, Record};
use test_support::chip::Flash;

/// Boots a device, and delivers a record.
fn deliver(cluster: &Cluster, options: Options<'_>, disk: &mut Disk, value: &str) {
    let mut rig = Rig::boot::<0>(cluster, options, Some(disk));
    let kafka = rig.device.kafka;
    rig.keep();
    kafka.try_send(TOPIC, Record::new(value.as_bytes())).unwrap();
    assert!(rig.within(MINUTE, || kafka.status().waiting() == 0));
    assert_eq!((kafka.status().promise, kafka.status().refused), (Promise::Once, 0));
}

#[test]
fn a_backup_or_a_clone_of_a_store_loses_no_record() {
    for timestamps in ["LogAppendTime", "CreateTime"] {
        let (cluster, mut disk) = (cluster(1, 1), Disk::default());
        cluster.configure_topic(TOPIC, "message.timestamp.type", timestamps);
        deliver(&cluster, OPTIONS, &mut disk, "a");
        let mut copy = disk.image();
        deliver(&cluster, OPTIONS, &mut disk, "b");
        deliver(&cluster, OPTIONS, &mut copy, "c");
        deliver(&cluster, OPTIONS, &mut disk, "d");
        assert_eq!(cluster.values(TOPIC, 0), [b"a", b"b", b"c", b"d"]);
    }
}

#[test]
fn only_a_device_with_an_id_keeps_its_producer_id() {
    for (options, ids) in [(OPTIONS, 3), (OPTIONS.device_id(b"boiler-7"), 1)] {
        let (cluster, mut disk) = (cluster(1, 1), Disk::default());
        (0..3).for_each(|_| deliver(&cluster, options, &mut disk, "a"));
        assert_eq!(cluster.requests(ApiKey::INIT_PRODUCER_ID), ids);
    }
}

/// Boots a device that reads only `topic`, from the end of its log.
fn read_only(cluster: &Cluster, store: &mut impl Store, topic: &str) -> Vec<String> {
    let mut rig = Rig::boot::<2>(cluster, OPTIONS, Some(store));
    let mut consumer = rig.device.kafka.subscribe(topic, Start::Newest).unwrap();
    rig.catch_up(&mut consumer)
}

#[test]
fn offsets_of_other_topics_are_kept_or_reported_as_missed() {
    let (mut kept, mut missed) = (0, 0);
    for others in [1, 2, 3, 30] {
        let (cluster, flash) = (cluster(1, 2), Flash::<4, 1024>::blank(8));
        assert_eq!(read_only(&cluster, &mut flash.boot(), TOPIC), NOTHING);
        append(&cluster, 0, "a");
        append(&cluster, 1, "a");
        for other in (0..others).map(|number| format!("other-{number}")) {
            cluster.create_topic(&other, 1);
            read_only(&cluster, &mut flash.boot(), &other);
        }
        let values = read_only(&cluster, &mut flash.boot(), TOPIC);
        if values == ["a", "a"] {
            kept += 1;
        } else {
            assert_eq!(values[0], MISSED, "{others} other topics");
            missed += 1;
        }
    }
    assert_eq!((kept, missed), (3, 1));
}
