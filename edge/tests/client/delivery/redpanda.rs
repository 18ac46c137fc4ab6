//! Redpanda hides the records that are not replicated yet, but lists their producer.

use super::numbered;
use super::rig::{RESPONSE_LOST, Rig};
use super::site::Site;
use kafka_edge::ApiKey;
use kafka_sim::{Effect, Service, Settings};
use std::time::Duration;
use test_support::disk::Disk;

#[test]
fn a_batch_that_only_the_leader_has_does_not_count_as_delivered() {
    let site =
        Site::with_settings("id", &[("t", 1)], Settings { brokers: 3, ..Settings::default() });
    site.cluster.imitate(Service::Redpanda);
    let (mut rig, values) = (Rig::start(&site, Disk::default()), numbered("a", 0..2));
    rig.deliver("t", &values[..1]);
    // With this record, the high watermark is where it would be with the batch.
    site.produce("t", 0, &numbered("other", 0..1));
    let (leader, minute) = (site.cluster.leader("t", 0).unwrap(), Duration::from_secs(60));
    site.cluster.strike(leader, Effect::Lag, minute);
    rig.send("t", &values[1..]);
    rig.interrupt_batch(RESPONSE_LOST);

    let (mut rig, crash_at) =
        (Rig::start(&site, rig.store.image()), site.cluster.now() + minute / 12);
    rig.until(|_| site.cluster.now() >= crash_at);
    assert_eq!(rig.status().delivered, 1);
    site.cluster.strike(leader, Effect::Crash, minute);
    rig.flush();
    assert_eq!(site.values("t", "a"), values);
}

#[test]
fn the_log_has_to_confirm_what_redpanda_lists_even_with_the_versions_of_kafka() {
    for (cluster_id, is_searched) in [("kafka", false), ("redpanda.1b4e28ba", true)] {
        let site = Site::new(cluster_id, &[("t", 1)]);
        let (mut rig, values) = (Rig::start(&site, Disk::default()), numbered("a", 0..2));
        rig.deliver("t", &values[..1]);
        rig.send("t", &values[1..]);
        rig.interrupt_batch(RESPONSE_LOST);
        assert_eq!(Rig::start(&site, rig.store.image()).flush().uncertain, 0);
        assert_eq!(site.cluster.requests(ApiKey::FETCH) > 0, is_searched, "{cluster_id}");
        assert_eq!(site.values("t", "a"), values);
    }
}
