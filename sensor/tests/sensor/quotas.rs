//! Brokers that throttle.

use crate::rig::*;
use kafka_codec::ApiKey;
use kafka_sensor::{Cause, Commands, Doubt, ErrorCode};
use kafka_sim::{Cluster, Effect, Fault};
use std::time::Duration;

/// Returns a device whose "2" is in doubt after about 70 bytes from each of `others` producers.
fn in_doubt(others: usize, quota: u32) -> (Cluster, Chip) {
    let (cluster, flash) = (cluster(), chip());
    wake(&CONFIG, &flash, &cluster, &["1"]);
    cluster.add_producers(TOPIC, 0, others);
    let mut sensor = boot(&CONFIG, &flash);
    sensor.send(b"2").unwrap();
    leave_in_doubt(&mut sensor, &cluster, Effect::CutResponse(0));
    cluster.set_fetch_quota(Some(quota));
    (cluster, flash)
}

#[test]
fn a_search_waits_for_its_quota_on_one_connection() {
    for quota in [1_700, 2_000, 3_200] {
        let (cluster, flash) = in_doubt(600, quota);
        let (before, start) = (cluster.traffic().connections, cluster.now());
        assert_eq!(wake(&CONFIG, &flash, &cluster, &["3"]).uncertain, 0);
        assert!(cluster.now() - start > Duration::from_secs(10), "nothing was throttled");
        assert!(cluster.traffic().connections - before <= 2);
        assert_eq!(log(&cluster), ["1", "2", "3"]);
    }
}

#[test]
fn a_search_that_its_quota_never_lets_through_ends_within_a_few_wakes() {
    for (quota, seconds, restarts) in
        [(20, 60, true), (20, 2, true), (1, 5, true), (1, 5, false), (1, 60, false)]
    {
        let (cluster, flash) = in_doubt(600, quota);
        let mut sensor = boot(&CONFIG, &flash);
        sensor.send(b"3").unwrap();
        let is_delivered = (0..4).any(|_| {
            if restarts {
                sensor = boot(&CONFIG, &flash);
            }
            let result = sensor.flush(&mut Link::new(&cluster), Duration::from_secs(seconds));
            assert!(matches!(result, Ok(()) | Err(Cause::Throttled)), "{result:?}");
            result.is_ok()
        });
        assert!(is_delivered, "{quota} B/s, {seconds} s");
        assert_eq!(
            (sensor.status().uncertain, sensor.status().doubt),
            (1, Some(Doubt::SearchLimit))
        );
        assert_eq!((log(&cluster).concat(), cluster.requests(ApiKey::FETCH)), ("123".into(), 4));
    }
}

#[test]
fn commands_just_above_their_quota_are_not_fetched_in_a_tight_loop() {
    let ((cluster, partition), flash) = (cluster_for(Default::default(), true), chip());
    post(&cluster, partition, &[&"x".repeat(900)]);
    cluster.set_fetch_quota(Some(94));
    let result =
        receive(&mut boot(&CONFIG, &flash), &mut Link::new(&cluster), partition, 64, MINUTE);
    assert_eq!(result, (vec![], Err(Cause::Throttled)));
    assert!(cluster.requests(ApiKey::FETCH) <= 16, "{}", cluster.requests(ApiKey::FETCH));
}

#[test]
fn a_rejected_batch_is_mended_although_its_throttle_outlasts_each_wake() {
    let (cluster, flash) = (cluster(), chip());
    cluster.configure_topic(TOPIC, "max.message.bytes", "200");
    cluster.set_produce_quota(Some(1));
    let mut sensor = boot(&CONFIG, &flash);
    sensor.send_at(b"1", cluster.timestamp() + 7_200_000).unwrap();
    (0..2).for_each(|_| sensor.send(&[b'x'; 100]).unwrap());
    let flush = |_| boot(&CONFIG, &flash).flush(&mut Link::new(&cluster), Duration::from_secs(5));
    assert!((0..3).map(flush).any(|result| result.is_ok()));
    assert_eq!((log(&cluster).len(), boot(&CONFIG, &flash).status().uncertain), (3, 0));
}

#[test]
fn a_fetch_after_a_throttled_produce_does_not_wait_for_the_muted_connection() {
    let ((cluster, partition), flash) = (cluster_for(Default::default(), true), chip());
    for round in 0..3 {
        post(&cluster, partition, &["a"]);
        let mut sensor = boot(&CONFIG, &flash);
        sensor.send(b"1").unwrap();
        let result = receive(&mut sensor, &mut Link::new(&cluster), partition, 64, MINUTE / 6);
        assert_eq!(result, (vec!["a".into()], Ok(())), "in round {round}");
        cluster.set_produce_quota(Some(1));
    }
}

#[test]
fn commands_leave_the_quota_to_a_throttled_search() {
    let ((cluster, partition), flash) = (cluster_for(Default::default(), true), chip());
    post(&cluster, partition, &["a"; 100]);
    let mut sensor = boot(&CONFIG, &flash);
    (0..60).for_each(|_| sensor.send(&[b'x'; 20]).unwrap());
    cluster.set_fetch_quota(Some(200));
    cluster.plan([Fault { skip: 2, ..Fault::at(ApiKey::PRODUCE, Effect::CutResponse(0)) }]);
    let (commands, _) = receive(&mut sensor, &mut Link::new(&cluster), partition, 256, MINUTE);
    assert_eq!((sensor.status().waiting, sensor.status().uncertain), (0, 0));
    assert!(!commands.is_empty());
}

#[test]
fn commands_come_one_batch_at_a_time_under_a_small_quota() {
    let ((cluster, partition), flash) = (cluster_for(Default::default(), true), chip());
    post(&cluster, partition, &["a"; 10]);
    cluster.set_fetch_quota(Some(20));
    let mut sensor = boot(&CONFIG, &flash);
    let result = receive(&mut sensor, &mut Link::new(&cluster), partition, 256, MINUTE);
    assert_eq!(result, (vec!["a".into(); 10], Ok(())));
}

#[test]
fn throttled_commands_do_not_cost_a_backlog_its_connection() {
    let ((cluster, partition), flash) = (cluster_for(Default::default(), true), chip());
    let mut sensor = boot(&CONFIG, &flash);
    sensor.send(b"1").unwrap();
    receive(&mut sensor, &mut Link::new(&cluster), partition, 64, MINUTE).1.unwrap();
    cluster.set_fetch_quota(Some(1));
    (0..3).for_each(|_| sensor.send(&[b'x'; 290]).unwrap());
    let before = cluster.traffic().connections;
    _ = receive(&mut sensor, &mut Link::new(&cluster), partition, 64, MINUTE / 60);
    assert_eq!((sensor.status().waiting, cluster.traffic().connections - before), (0, 1));
}

#[test]
fn the_next_flush_observes_a_throttle_of_produce() {
    let (cluster, flash) = (cluster(), chip());
    cluster.set_produce_quota(Some(1));
    let mut sensor = boot(&CONFIG, &flash);
    for expected in [Ok(()), Err(Cause::Throttled), Err(Cause::Throttled)] {
        sensor.send(b"1").unwrap();
        assert_eq!(sensor.flush(&mut Link::new(&cluster), Duration::from_secs(10)), expected);
    }
    assert_eq!(cluster.requests(ApiKey::PRODUCE), 1);
}

#[test]
fn the_throttle_of_one_party_does_not_hold_back_the_other() {
    for (throttles_commands, shares_leader) in
        [(true, true), (true, false), (false, true), (false, false)]
    {
        let ((cluster, partition), flash) =
            (cluster_for(Default::default(), shares_leader), chip());
        let mut sensor = boot(&CONFIG, &flash);
        (0..3).for_each(|_| sensor.send(&[b'x'; 290]).unwrap());
        post(&cluster, partition, &["a"]);
        match throttles_commands {
            true => cluster.set_fetch_quota(Some(1)),
            false => cluster.set_produce_quota(Some(1)),
        }
        for _ in 0..2 {
            let (commands, result) =
                receive(&mut sensor, &mut Link::new(&cluster), partition, 64, MINUTE / 6);
            assert_eq!((result, sensor.status().uncertain), (Err(Cause::Throttled), 0));
            if throttles_commands {
                assert_eq!(sensor.status().waiting, 0);
            } else {
                assert_eq!(commands, ["a"]);
                post(&cluster, partition, &["a"]);
            }
            (0..3).for_each(|_| sensor.send(&[b'x'; 290]).unwrap());
        }
    }
}

#[test]
fn an_expired_throttle_does_not_return_when_the_timer_wraps() {
    // The wake between the throttle and the wrap may have no reading.
    for readings in [0, 1] {
        let ((cluster, partition), flash) = (cluster_for(Default::default(), false), chip());
        let (mut sensor, mut buffer) = (boot(&CONFIG, &flash), [0; 64]);
        let mut commands = Commands::new(COMMANDS, partition, &mut buffer).unwrap();
        let mut wake = |readings, quota| {
            cluster.set_produce_quota(quota);
            cluster.set_fetch_quota(quota);
            (0..readings).for_each(|_| sensor.send(b"1").unwrap());
            commands.receive(&mut sensor, &mut Link::new(&cluster), MINUTE / 60).map(drop)
        };
        assert_eq!(wake(1, Some(1)), Err(Cause::Throttled));
        cluster.advance(DAY);
        assert_eq!(wake(readings, None), Ok(()));
        cluster.advance(Duration::from_millis(1 << 32) - DAY);
        assert_eq!(wake(1, None), Ok(()));
    }
}

#[test]
fn a_policy_violation_is_retried_with_a_backoff() {
    let (cluster, flash, code) = (cluster(), chip(), ErrorCode::PolicyViolation);
    let refuse = |count| {
        cluster.plan((0..count).map(|_| Fault::at(ApiKey::PRODUCE, Effect::Refuse(code))));
    };
    let mut sensor = boot(&CONFIG, &flash);
    sensor.send(b"1").unwrap();
    refuse(3);
    assert_eq!(sensor.flush(&mut Link::new(&cluster), MINUTE / 10), Ok(()));
    assert_eq!((log(&cluster).concat(), sensor.status().uncertain), ("1".into(), 0));

    sensor.send(b"2").unwrap();
    refuse(12);
    assert_eq!(sensor.flush(&mut Link::new(&cluster), MINUTE), Err(Cause::Broker(code)));
}

#[test]
fn receive_reports_an_error_of_the_whole_fetch_by_its_code() {
    let (cluster, code) = (cluster(), ErrorCode::PolicyViolation);
    cluster.create_topic(COMMANDS, 1);
    cluster.plan((0..20).map(|_| Fault::at(ApiKey::FETCH, Effect::Refuse(code))));
    let (_, result) = receive(&mut boot(&CONFIG, &chip()), &mut Link::new(&cluster), 0, 64, MINUTE);
    assert_eq!(result, Err(Cause::Broker(code)));
}
