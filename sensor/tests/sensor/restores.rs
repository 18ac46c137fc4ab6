//! A cluster or a sensor's flash that is restored from a backup.

use crate::rig::*;
use kafka_codec::ApiKey;
use kafka_sensor::{Cause, Config, Doubt, ErrorCode};
use kafka_sim::{Cluster, Effect, Link as SimLink, Settings};
use std::time::Duration;

fn obey(cluster: &Cluster, flash: &Chip, timeout: Duration) -> (Vec<String>, Result<(), Cause>) {
    receive(&mut boot(&CONFIG, flash), &mut Link::new(cluster), 0, 256, timeout)
}

/// Returns a device that has read "old" and "lost", and its cluster, which has gone back to a lower epoch and to "old", "a" and "b".
fn with_restored_cluster(settings: Settings, has_topic_ids: bool) -> (Cluster, Chip) {
    let (cluster, flash) = (cluster_with(settings), chip());
    if !has_topic_ids {
        cluster.limit_api(ApiKey::METADATA, 0..=9);
    }
    cluster.create_topic(COMMANDS, 1);
    post(&cluster, 0, &["old"]);
    let backup = cluster.back_up();
    cluster.elect_unclean(COMMANDS, 0, 1);
    post(&cluster, 0, &["lost"]);
    assert_eq!(obey(&cluster, &flash, MINUTE).0, ["old", "lost"]);
    cluster.restore(&backup);
    post(&cluster, 0, &["a", "b"]);
    (cluster, flash)
}

#[test]
fn a_restored_cluster_is_reported_and_read_again() {
    for (brokers, first_node) in [(1, 1), (1, 0), (2, 7), (3, 1), (12, 0)] {
        for (has_topic_ids, report) in [(true, "Truncated -1"), (false, "Recreated -1")] {
            let settings = Settings { brokers, first_node, ..Settings::default() };
            let (cluster, flash) = with_restored_cluster(settings, has_topic_ids);
            let (commands, result) = obey(&cluster, &flash, MINUTE);
            assert_eq!((commands.join(" "), result), (format!("{report} old a b"), Ok(())));
            assert_eq!(obey(&cluster, &flash, MINUTE), (vec![], Ok(())));
        }
    }
}

#[test]
fn a_restored_cluster_is_reported_once_its_partition_has_a_leader() {
    for brokers in [2, 3] {
        let (cluster, flash) = (cluster_with(Settings { brokers, ..Settings::default() }), chip());
        cluster.create_topic(COMMANDS, 1);
        post(&cluster, 0, &["old"]);
        // In the backup, only this broker is in sync.
        cluster.strike(2, Effect::Lag, MINUTE);
        cluster.elect_unclean(COMMANDS, 0, 1);
        let (leader, backup) = (cluster.leader(COMMANDS, 0).unwrap(), cluster.back_up());
        cluster.advance(MINUTE);
        (0..5).for_each(|_| cluster.elect_unclean(COMMANDS, 0, 1));
        post(&cluster, 0, &["lost"]);
        assert_eq!(obey(&cluster, &flash, MINUTE).0, ["old", "lost"]);

        cluster.strike(leader, Effect::Restart, 20 * MINUTE);
        cluster.restore(&backup);
        assert_eq!(cluster.leader(COMMANDS, 0), None);
        let before = cluster.requests(ApiKey::METADATA);
        let no_leader = Cause::Broker(ErrorCode::LeaderNotAvailable);
        assert_eq!(obey(&cluster, &flash, 10 * MINUTE), (vec![], Err(no_leader)));
        // The sensor backs off.
        let asked = cluster.requests(ApiKey::METADATA) - before;
        assert!(asked < 60 * u64::from(brokers), "{asked}");

        cluster.advance(10 * MINUTE);
        post(&cluster, 0, &["a", "b"]);
        assert_eq!(obey(&cluster, &flash, MINUTE).0, ["Truncated -1", "old", "a", "b"]);
    }
}

#[test]
fn the_round_ends_after_the_highest_possible_broker_id() {
    let (cluster, flash) = with_restored_cluster(Settings::default(), true);
    cluster.add_broker(i32::MAX, "localhost", 9_099);
    assert_eq!(obey(&cluster, &flash, MINUTE).0, ["Truncated -1", "old", "a", "b"]);
}

#[test]
fn short_wakes_get_round_all_brokers() {
    let (cluster, flash) =
        with_restored_cluster(Settings { brokers: 12, ..Settings::default() }, true);
    cluster.set_link(SimLink::default().round_trip(Duration::from_millis(600)));
    let wakes = Vec::from_iter((0..20).map(|_| obey(&cluster, &flash, Duration::from_secs(5)).0));
    assert!(wakes[..3].iter().all(Vec::is_empty));
    assert_eq!(wakes.concat(), ["Truncated -1", "old", "a", "b"]);
}

#[test]
fn a_lower_epoch_counts_only_once_each_broker_has_named_it() {
    for hidden in [9_093, 9_094] {
        let (cluster, flash) =
            with_restored_cluster(Settings { brokers: 3, ..Settings::default() }, true);
        let link = &mut Link::new(&cluster);
        link.blocked_ports = vec![hidden];
        let outdated = Cause::Broker(ErrorCode::FencedLeaderEpoch);
        assert_eq!(
            receive(&mut boot(&CONFIG, &flash), link, 0, 256, 10 * MINUTE),
            (vec![], Err(outdated))
        );
        assert_eq!(obey(&cluster, &flash, MINUTE).0, ["Truncated -1", "old", "a", "b"]);
    }
}

/// Returns a device whose flash was dumped after "0", and written back after "1", "2" and "3".
fn with_restored_flash(config: &Config<'_>, pause: Duration) -> (Cluster, Chip) {
    let (cluster, flash) = (cluster(), chip());
    wake(config, &flash, &cluster, &["0"]);
    let dump = flash.model.chip().clone();
    for value in ["1", "2", "3"] {
        wake(config, &flash, &cluster, &[value]);
    }
    *flash.model.chip() = dump;
    cluster.advance(pause);
    (cluster, flash)
}

#[test]
fn restored_flash_loses_no_new_reading() {
    for pause in [Duration::ZERO, MINUTE] {
        let (cluster, flash) = with_restored_flash(&CONFIG, pause);
        let status = ["a", "b", "c"].map(|value| wake(&CONFIG, &flash, &cluster, &[value]))[2];
        assert_eq!(log(&cluster), ["0", "1", "2", "3", "a", "b", "c"]);
        assert_eq!((status.uncertain, status.doubt), (1, Some(Doubt::OutOfSequence)));
    }
}

#[test]
fn restored_flash_loses_no_batch_in_doubt() {
    // With the expiration, the batch is resent. Without it, the search finds the older batch.
    for config in [CONFIG, CONFIG.producer_id_expiration(DAY)] {
        let (cluster, flash) = with_restored_flash(&config, MINUTE);
        let mut sensor = boot(&config, &flash);
        sensor.send(b"a").unwrap();
        leave_in_doubt(&mut sensor, &cluster, Effect::CutResponse(0));
        assert_eq!(wake(&config, &flash, &cluster, &["b"]).doubt, Some(Doubt::OutOfSequence));
        assert_eq!(log(&cluster), ["0", "1", "2", "3", "a", "b"]);
    }
}

#[test]
fn restored_flash_loses_no_batch_in_doubt_that_the_broker_no_longer_remembers() {
    for count in [1, 2] {
        let config = CONFIG.producer_id_expiration(DAY);
        let (cluster, flash) = with_restored_flash(&config, MINUTE);
        // After a restart, a broker knows only the newest batch of a producer.
        for (node, _) in cluster.brokers() {
            cluster.strike(node, Effect::Crash, Duration::from_secs(1));
        }
        cluster.advance(MINUTE);
        let mut sensor = boot(&config, &flash);
        (0..count).for_each(|_| sensor.send(b"a").unwrap());
        leave_in_doubt(&mut sensor, &cluster, Effect::CutRequest);
        assert_eq!(wake(&config, &flash, &cluster, &[]).doubt, Some(Doubt::OutOfSequence));
        assert_eq!(log(&cluster)[4..], vec!["a"; count]);
    }
}

#[test]
fn log_append_time_is_not_taken_for_restored_flash() {
    // The topic changes to it under a right clock, or has it from the start under one that is ahead.
    for (first, skew) in [(1, 0), (0, 600_000)] {
        let (cluster, flash) = (cluster(), chip());
        for number in 0..4 {
            if number == first {
                cluster.configure_topic(TOPIC, "message.timestamp.type", "LogAppendTime");
            }
            let (mut sensor, link) = (boot(&CONFIG, &flash), &mut Link::new(&cluster));
            link.skew = Some(skew);
            sensor.send(number.to_string().as_bytes()).unwrap();
            assert_eq!((sensor.flush(link, MINUTE), sensor.status().uncertain), (Ok(()), 0));
        }
        assert_eq!(log(&cluster), ["0", "1", "2", "3"]);
    }
}
