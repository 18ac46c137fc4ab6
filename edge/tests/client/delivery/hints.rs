//! Restarts with a store that has hints, and lacks the values that usually come with them.

use super::rig::Rig;
use super::site::Site;
use super::{OPTIONS, java_partition, numbered};
use kafka_edge::{Record, Start};
use kafka_sim::Link;
use test_support::chip::Flash;

#[test]
fn a_consumer_reads_after_a_power_cut_at_any_time_of_its_first_run() {
    // The Metadata response arrives in parts, so offsets are saved before the number of partitions is known.
    for steps in 0..30 {
        let (site, flash) = (Site::new("a", &[("t", 8)]), Flash::<4, 4_096>::blank(8));
        site.produce("t", 0, &numbered("a", 0..2));
        site.cluster.set_link(Link::default().bandwidth(200));
        let mut rig = Rig::start(&site, flash.boot());
        let _consumer = rig.kafka.subscribe("t", Start::Oldest).unwrap();
        for _ in 0..steps {
            rig.poll();
            rig.keep();
        }

        let mut rig = Rig::start(&site, flash.boot());
        let mut consumer = rig.kafka.subscribe("t", Start::Oldest).unwrap();
        assert_eq!(rig.consume(&mut consumer, 2), numbered("a", 0..2), "{steps} steps");
    }
}

#[test]
fn a_key_waits_for_metadata_after_a_restart_if_its_topic_has_no_partition_in_use() {
    for key in numbered("k", 0..10) {
        let (site, flash) = (Site::new("a", &[("t", 2), ("u", 2)]), Flash::<4, 4_096>::blank(8));
        // The second topic takes both slots.
        let mut rig = Rig::unloaded::<4_096, 2, 1>(&site, flash.boot(), OPTIONS);
        rig.deliver("t", &numbered("a", 0..1));
        for partition in [Some(0), Some(1)] {
            rig.send_record("u", Record { partition, ..Record::new(b"other") });
            rig.flush();
        }

        site.cluster.add_partitions("t", 5);
        let mut rig = Rig::start(&site, flash.boot());
        rig.send_record("t", Record::keyed(key.as_bytes(), b"new"));
        rig.flush();
        let count = site.cluster.partitions("t");
        assert!(site.partition("t", java_partition(&key, count)).contains(&"new".into()), "{key}");
    }
}
