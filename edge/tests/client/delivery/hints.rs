//! Restarts with a store that has hints, and lacks the values that usually come with them.

use super::numbered;
use super::rig::Rig;
use super::site::Site;
use super::stores::erased_flash;
use kafka_edge::Start;
use kafka_sim::Link;

#[test]
fn a_consumer_reads_after_a_power_cut_at_any_time_of_its_first_run() {
    // The Metadata response arrives in parts, so offsets are saved before the number of partitions is known.
    for steps in 0..30 {
        let (site, flash) = (Site::new("a", &[("t", 8)]), erased_flash::<4_096>(8));
        site.produce("t", 0, &numbered("a", 0..2));
        site.cluster.set_link(Link::default().bandwidth(200));
        let mut rig = Rig::start(&site, flash.open());
        let _follower = rig.kafka.follow("t", Start::Oldest);
        for _ in 0..steps {
            rig.poll();
            rig.keep();
        }

        let mut rig = Rig::start(&site, flash.open());
        let mut follower = rig.kafka.follow("t", Start::Oldest);
        assert_eq!(rig.consume(&mut follower, 2), numbered("a", 0..2), "{steps} steps");
    }
}
