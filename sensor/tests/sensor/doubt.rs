//! A batch whose acknowledgement is missing.

use crate::rig::*;
use kafka_codec::ApiKey;
use kafka_sensor::{Config, Doubt};
use kafka_sim::{Cluster, Effect};
use std::time::Duration;

const WRITTEN: Effect = Effect::CutResponse(0);
const UNWRITTEN: Effect = Effect::CutRequest;
const STATED: Config<'_> = CONFIG.producer_id_expiration(DAY);

/// Returns a device that has delivered "1", and whose "2" is in doubt after `others` records of other producers.
fn in_doubt(config: &Config<'_>, others: usize, effect: Effect) -> (Cluster, Chip) {
    let (cluster, flash) = (cluster(), chip());
    wake(config, &flash, &cluster, &["1"]);
    cluster.add_producers(TOPIC, 0, others);
    let mut sensor = boot(config, &flash);
    sensor.send(b"2").unwrap();
    leave_in_doubt(&mut sensor, &cluster, effect);
    (cluster, flash)
}

#[test]
fn a_recent_batch_is_resent_without_a_search() {
    for effect in [WRITTEN, UNWRITTEN] {
        let (cluster, flash) = in_doubt(&STATED, 0, effect);
        cluster.advance(DAY / 2 - MINUTE);
        assert_eq!(wake(&STATED, &flash, &cluster, &["3"]).uncertain, 0);
        assert_eq!(log(&cluster), ["1", "2", "3"]);
        assert_eq!(cluster.requests(ApiKey::FETCH), 0);
    }
}

#[test]
fn any_other_batch_is_searched_for() {
    let cases = [
        (CONFIG, MINUTE, Some(0)),
        (STATED, DAY / 2 + MINUTE, Some(0)),
        (STATED, 3 * DAY, Some(0)),
        (STATED, MINUTE, None),
    ];
    for (config, pause, skew) in cases {
        for effect in [WRITTEN, UNWRITTEN] {
            let (cluster, flash) = in_doubt(&config, 500, effect);
            cluster.advance(pause);
            let (mut sensor, mut link) = (boot(&config, &flash), Link::new(&cluster));
            link.skew = skew;
            sensor.send(b"3").unwrap();
            sensor.flush(&mut link, MINUTE).unwrap();
            assert_eq!(log(&cluster), ["1", "2", "3"]);
            assert!(cluster.requests(ApiKey::FETCH) > 1 && sensor.status().uncertain == 0);
        }
    }
}

#[test]
fn a_backdated_batch_is_searched_for() {
    let (cluster, flash) = (cluster(), chip());
    let mut sensor = boot(&STATED, &flash);
    sensor.send_at(b"1", cluster.timestamp() - 2 * DAY.as_millis() as i64).unwrap();
    leave_in_doubt(&mut sensor, &cluster, WRITTEN);
    cluster.advance(30 * MINUTE);
    assert_eq!(wake(&STATED, &flash, &cluster, &[]).uncertain, 0);
    assert_eq!(log(&cluster), ["1"]);
}

#[test]
fn a_batch_with_one_backdated_record_is_searched_for() {
    let (cluster, flash) = (cluster(), chip());
    let mut sensor = boot(&STATED, &flash);
    // Compaction keeps only the second, and a broker that reads the log again expires the producer by its time.
    sensor.send_at(b"1", cluster.timestamp()).unwrap();
    sensor.send_at(b"2", cluster.timestamp() - 2 * DAY.as_millis() as i64).unwrap();
    leave_in_doubt(&mut sensor, &cluster, WRITTEN);
    assert_eq!(wake(&STATED, &flash, &cluster, &[]).uncertain, 0);
    assert_eq!((log(&cluster).len(), cluster.requests(ApiKey::PRODUCE)), (2, 1));
}

#[test]
fn an_attempt_without_a_clock_ends_the_trust_in_the_broker() {
    let (cluster, flash) = in_doubt(&STATED, 0, UNWRITTEN);
    let (mut sensor, mut link) = (boot(&STATED, &flash), Link::new(&cluster));
    link.skew = None;
    cluster.plan([kafka_sim::Fault::at(ApiKey::PRODUCE, WRITTEN)]);
    assert!(sensor.flush(&mut link, Duration::from_millis(100)).is_err());
    cluster.advance(30 * MINUTE);
    wake(&STATED, &flash, &cluster, &[]);
    assert_eq!(log(&cluster), ["1", "2"]);
}

#[test]
fn a_batch_that_only_the_leader_has_is_waited_for() {
    let (cluster, flash) = (cluster(), chip());
    wake(&CONFIG, &flash, &cluster, &["1"]);
    cluster.strike(cluster.leader(TOPIC, 0).unwrap(), Effect::Lag, Duration::from_secs(8));
    let mut sensor = boot(&CONFIG, &flash);
    sensor.send(b"2").unwrap();
    assert!(sensor.flush(&mut Link::new(&cluster), Duration::from_secs(1)).is_err());
    assert_eq!(wake(&CONFIG, &flash, &cluster, &[]).delivered, 2);
    assert_eq!(cluster.requests(ApiKey::PRODUCE), 2);
}

#[test]
fn a_search_that_cannot_decide_resends_and_counts() {
    let limited = CONFIG.max_search_bytes(2_000);
    let cases: [(_, fn(&Cluster), _); 4] = [
        (limited, |_| {}, Doubt::SearchLimit),
        (CONFIG.max_search_bytes(0), |_| {}, Doubt::SearchLimit),
        (CONFIG, |cluster| cluster.set_readable(TOPIC, false), Doubt::Unreadable),
        (CONFIG, |cluster| cluster.delete_records(TOPIC, 0, 50), Doubt::LogGap),
    ];
    for (config, change, doubt) in cases {
        let (cluster, flash) = in_doubt(&config, 100, UNWRITTEN);
        change(&cluster);
        let status = wake(&config, &flash, &cluster, &["3"]);
        assert_eq!((status.delivered, status.uncertain, status.doubt), (3, 1, Some(doubt)));
        assert!(cluster.values(TOPIC, 0).ends_with(&[b"2".to_vec(), b"3".to_vec()]));
        assert_eq!(boot(&config, &flash).status(), status);
    }
}

#[test]
fn a_batch_is_found_after_a_gap() {
    let (cluster, flash) = in_doubt(&CONFIG, 100, WRITTEN);
    cluster.delete_records(TOPIC, 0, 50);
    cluster.advance(3 * DAY);
    assert_eq!(wake(&CONFIG, &flash, &cluster, &[]).uncertain, 0);
    assert_eq!(cluster.requests(ApiKey::PRODUCE), 2);
}

#[test]
fn a_huge_batch_is_not_downloaded_past_the_limit() {
    let (cluster, flash) = (cluster(), chip());
    wake(&CONFIG, &flash, &cluster, &["1"]);
    cluster.append(TOPIC, 0, None, &[0; 900_000]);
    let mut sensor = boot(&CONFIG, &flash);
    sensor.send(b"2").unwrap();
    leave_in_doubt(&mut sensor, &cluster, UNWRITTEN);
    assert_eq!(wake(&CONFIG, &flash, &cluster, &[]).uncertain, 1);
    assert!(cluster.traffic().bytes_received < 70_000);
}

#[test]
fn short_wakes_complete_a_long_search() {
    let (cluster, flash) = in_doubt(&CONFIG, 500, WRITTEN);
    cluster.advance(3 * DAY);
    cluster.set_link(
        kafka_sim::Link::default().round_trip(Duration::from_millis(500)).bandwidth(1_000),
    );
    let wakes = (1..30).find(|_| {
        boot(&CONFIG, &flash).flush(&mut Link::new(&cluster), Duration::from_secs(10)).is_ok()
    });
    assert!(wakes > Some(3), "{wakes:?}");
    assert_eq!((log(&cluster).len(), boot(&CONFIG, &flash).status().uncertain), (2, 0));
}

#[test]
fn a_batch_with_a_damaged_record_is_counted_and_renumbered() {
    let (cluster, flash) = (cluster(), chip());
    let mut sensor = boot(&STATED, &flash);
    ["one", "two", "six"].iter().for_each(|value| sensor.send(value.as_bytes()).unwrap());
    leave_in_doubt(&mut sensor, &cluster, WRITTEN);
    let at = flash.model.find(b"two");
    flash.model.chip().bytes[at] ^= 1;
    // With the old numbers, the broker would take these three records for a repetition.
    let status = wake(&STATED, &flash, &cluster, &["ten"]);
    assert_eq!(log(&cluster), ["one", "two", "six", "one", "six", "ten"]);
    assert_eq!((status.lost, status.uncertain, status.doubt), (1, 3, Some(Doubt::BatchBroken)));
}

#[test]
fn a_dropped_batch_is_counted_and_its_numbers_are_not_reused() {
    let config = STATED.drop_oldest(true);
    let (cluster, flash) = in_doubt(&config, 0, WRITTEN);
    let mut sensor = boot(&config, &flash);
    (3..=300).for_each(|number| sensor.send(number.to_string().as_bytes()).unwrap());
    flush(&mut sensor, &cluster).unwrap();
    let status = sensor.status();
    let kept = (status.dropped + 2..=300).map(|number| number.to_string());
    assert_eq!(log(&cluster), ["1".into(), "2".into()].into_iter().chain(kept).collect::<Vec<_>>());
    assert_eq!((status.uncertain, status.delivered + status.dropped), (1, 300));
}

#[test]
fn a_broker_that_may_hide_unreplicated_records_cannot_prove_an_absence() {
    let (cluster, flash) = in_doubt(&CONFIG, 0, UNWRITTEN);
    cluster.imitate(kafka_sim::Service::Redpanda);
    let status = wake(&CONFIG, &flash, &cluster, &[]);
    assert_eq!((status.uncertain, status.doubt), (1, Some(Doubt::OldBroker)));
    assert_eq!(log(&cluster), ["1", "2"]);
}

#[test]
fn redpanda_is_not_trusted_even_with_the_versions_of_kafka() {
    let (cluster, flash) = (cluster(), chip());
    cluster.set_cluster_id("redpanda.1b4e28ba");
    wake(&CONFIG, &flash, &cluster, &["1"]);
    let mut sensor = boot(&CONFIG, &flash);
    sensor.send(b"2").unwrap();
    leave_in_doubt(&mut sensor, &cluster, UNWRITTEN);
    assert_eq!(wake(&CONFIG, &flash, &cluster, &[]).doubt, Some(Doubt::OldBroker));
}

#[test]
fn a_wake_that_is_long_enough_for_the_first_boot_gets_past_a_doubt() {
    for effect in [WRITTEN, UNWRITTEN] {
        let (cluster, flash) = in_doubt(&CONFIG, 0, effect);
        cluster.set_link(kafka_sim::Link::default().round_trip(Duration::from_secs(1)));
        let flush =
            |_| boot(&CONFIG, &flash).flush(&mut Link::new(&cluster), Duration::from_millis(4_500));
        assert!((0..4).map(flush).any(|result| result.is_ok()));
        assert_eq!(log(&cluster), ["1", "2"]);
    }
}

#[test]
fn the_limit_is_not_spent_on_an_empty_log_or_on_the_batch_itself() {
    let (config, cluster, flash) = (CONFIG.max_search_bytes(200), cluster(), chip());
    wake(&config, &flash, &cluster, &["1"]);
    let refusal = Effect::Refuse(kafka_sensor::ErrorCode::NotEnoughReplicas);
    cluster.plan([kafka_sim::Fault { count: 6, ..kafka_sim::Fault::at(ApiKey::PRODUCE, refusal) }]);
    assert_eq!(wake(&config, &flash, &cluster, &["2"]).uncertain, 0);

    let mut sensor = boot(&config, &flash);
    sensor.send(&[b'3'; 290]).unwrap();
    leave_in_doubt(&mut sensor, &cluster, WRITTEN);
    assert_eq!(wake(&config, &flash, &cluster, &[]).uncertain, 0);
}
