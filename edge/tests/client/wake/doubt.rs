//! The power has failed before an acknowledgement.

use super::sensor::Sensor;
use super::{DAY, MINUTE, OPTIONS, SECOND, TOPIC, log, one_broker};
use kafka_edge::{ApiKey, Options, Promise, Record};
use kafka_sim::{Cluster, Effect, Fault, Link};

const STATED: Options<'_> = OPTIONS.producer_id_expiration(DAY, DAY.saturating_mul(7));

/// Returns a sensor whose second reading is in doubt.
fn in_doubt(
    cluster: &Cluster,
    options: Options<'static>,
    has_clock: bool,
    is_written: bool,
) -> Sensor<'static> {
    let mut sensor = Sensor { has_clock, ..Sensor::new(cluster, options) };
    sensor.wake();
    cluster.plan((!is_written).then_some(Fault::at(ApiKey::PRODUCE, Effect::CutRequest)));
    sensor.lose_acknowledgement();
    assert_eq!(log(cluster, 0).len(), 1 + usize::from(is_written));
    sensor
}

#[test]
fn a_young_batch_is_sent_again_without_asking() {
    for is_written in [true, false] {
        let cluster = one_broker();
        cluster.set_readable(TOPIC, false);
        cluster.add_producers(TOPIC, 0, 10_000);
        let (cost, status) = in_doubt(&cluster, STATED, true, is_written).wake();
        assert_eq!((cost.flights, status.promise), (vec![vec![ApiKey::PRODUCE]; 2], Promise::Once));
        assert!(cost.bytes <= 1_000);
        assert_eq!(log(&cluster, 0), [0, 1, 2]);
    }
}

#[test]
fn any_other_batch_is_looked_for() {
    let short_retention = OPTIONS.producer_id_expiration(DAY, 15 * MINUTE);
    // The options, whether there is a clock at the attempt and afterwards, and the time between.
    for (options, clocks, sleep) in [
        (OPTIONS, [true, true], MINUTE),
        (short_retention, [true, true], MINUTE),
        (STATED, [false, true], 20 * MINUTE),
        (STATED, [true, false], 2 * DAY),
        (STATED, [true, true], DAY / 2),
        (STATED, [true, true], 2 * DAY),
    ] {
        for (is_written, is_readable) in [(true, true), (false, true), (true, false)] {
            let cluster = one_broker();
            let mut sensor = in_doubt(&cluster, options, clocks[0], is_written);
            cluster.set_readable(TOPIC, is_readable);
            cluster.advance(sleep);
            sensor.has_clock = clocks[1];
            let (cost, status) = sensor.wake();
            let (list, describe) = (ApiKey::LIST_OFFSETS, ApiKey::DESCRIBE_PRODUCERS);
            assert!(cost.flights.contains(&vec![list, describe, list, list]), "{cost:?}");
            if is_readable {
                assert_eq!((status.promise, log(&cluster, 0)), (Promise::Once, vec![0, 1, 2]));
            } else {
                assert_eq!((status.promise, status.uncertain), (Promise::AtLeastOnce, 1));
            }
        }
    }
}

#[test]
fn a_batch_that_ages_in_an_outage_is_looked_for() {
    let cluster = one_broker();
    in_doubt(&cluster, STATED.retry_backoff_max(60 * MINUTE), true, true).boot(|awake| {
        cluster.set_online(false);
        awake.work(2 * DAY);
        cluster.set_online(true);
        awake.work(120 * MINUTE);
        assert_eq!(
            (awake.kafka.status().delivered, awake.kafka.status().promise),
            (2, Promise::Once)
        );
    });
    assert_eq!(log(&cluster, 0), [0, 1]);
}

/// Lets a sensor wake for five seconds at a time, in which it can download 50 KB. Returns the number of wakes until the doubt is settled.
fn count_short_wakes(sensor: &mut Sensor<'_>, between: impl Fn()) -> usize {
    sensor.cluster.set_link(Link::default().round_trip(SECOND / 5).bandwidth(10_000));
    let wake = |_: &usize| {
        between();
        sensor.boot(|awake| {
            let is_settled = awake.within(5 * SECOND, |awake| awake.kafka.status().waiting() == 0);
            assert_eq!(awake.kafka.status().promise, Promise::Once);
            is_settled
        })
    };
    (1..40).find(wake).expect("the search makes progress")
}

#[test]
fn a_search_goes_on_from_wake_to_wake_although_the_log_grows_faster() {
    for is_written in [true, false] {
        let cluster = one_broker();
        let others = || (0..100).for_each(|_| cluster.append(TOPIC, 0, None, &[0; 1_000]));
        let mut sensor = Sensor::new(&cluster, OPTIONS);
        sensor.wake();
        (0..3).for_each(|_| others());
        cluster.plan((!is_written).then_some(Fault::at(ApiKey::PRODUCE, Effect::CutRequest)));
        sensor.lose_acknowledgement();
        cluster.advance(2 * DAY);
        assert!(count_short_wakes(&mut sensor, others) > 5);
        assert_eq!(log(&cluster, 0), [0, 1]);
    }
}

#[test]
fn a_list_of_producers_that_outlasts_each_wake_gives_way_to_a_search() {
    for is_written in [true, false] {
        let cluster = one_broker();
        cluster.add_producers(TOPIC, 0, 10_000);
        let mut sensor = in_doubt(&cluster, OPTIONS, true, is_written);
        assert_eq!((count_short_wakes(&mut sensor, || ()), log(&cluster, 0)), (2, vec![0, 1]));
    }
}

#[test]
fn a_hole_in_the_log_is_remembered_over_a_restart() {
    let cluster = one_broker();
    let mut sensor = in_doubt(&cluster, OPTIONS, true, true);
    (0..300).for_each(|_| cluster.append(TOPIC, 0, None, &[0; 1_000]));
    cluster.delete_records(TOPIC, 0, 2);
    cluster.advance(2 * DAY);
    cluster.set_link(Link::default().bandwidth(10_000));
    sensor.boot(|awake| awake.work(5 * SECOND));
    let (_, status) = sensor.wake();
    assert_eq!((status.promise, status.uncertain), (Promise::AtLeastOnce, 1));
}

#[test]
fn a_backdated_batch_is_looked_for_however_recent_its_attempt() {
    let cluster = one_broker();
    let mut sensor = Sensor::new(&cluster, STATED);
    sensor.wake();
    sensor.boot(|awake| {
        let measured_at = cluster.timestamp() - 2 * DAY.as_millis() as i64;
        awake.kafka.try_send_at(TOPIC, Record::new(&[b'0'; 20]), measured_at).unwrap();
        assert!(awake.within(MINUTE, |awake| awake.cost.has(ApiKey::PRODUCE)));
    });
    cluster.advance(20 * MINUTE);
    assert_eq!((sensor.wake().1.promise, log(&cluster, 0)), (Promise::Once, vec![0, 0, 1]));
}

#[test]
fn a_written_record_is_not_refused_if_the_topic_would_no_longer_take_it() {
    let cluster = one_broker();
    in_doubt(&cluster, STATED, true, true).boot(|awake| {
        cluster.configure_topic(TOPIC, "max.message.bytes", "70");
        awake.deliver();
        assert_eq!((awake.kafka.status().delivered, awake.kafka.status().refused), (2, 0));
    });
}

#[test]
fn wakes_of_a_second_complete_a_search() {
    let cluster = one_broker();
    let mut sensor = Sensor::new(&cluster, OPTIONS);
    sensor.wake();
    cluster.add_producers(TOPIC, 0, 500);
    sensor.lose_acknowledgement();
    cluster.set_link(Link::default().round_trip(SECOND / 5).bandwidth(20_000));
    let wake =
        |_| sensor.boot(|awake| awake.within(SECOND, |awake| awake.kafka.status().waiting() == 0));
    assert!((0..40).any(wake));
    assert_eq!(log(&cluster, 0), [0, 1]);
}

#[test]
fn a_request_that_arrives_after_the_search_is_not_taken_for_that_of_a_clone() {
    // One of these delays ends between the search and the retry.
    for tenths in 0..30 {
        let cluster = one_broker();
        cluster.add_producers(TOPIC, 0, 2_000);
        let mut sensor = Sensor::new(&cluster, OPTIONS);
        sensor.wake();
        cluster.append(TOPIC, 0, None, b"other");
        let lasts = MINUTE + 5 * SECOND + tenths * SECOND / 10;
        cluster.plan([Fault { lasts, ..Fault::at(ApiKey::PRODUCE, Effect::Delay) }]);
        sensor.lose_acknowledgement();
        count_short_wakes(&mut sensor, || ());
        cluster.advance(MINUTE);
        assert_eq!(log(&cluster, 0), [0, 1], "{lasts:?}");
    }
}

/// Returns a sensor that the broker has forgotten, and whose batch in doubt is in the second response of a search.
fn forgotten(cluster: &Cluster) -> Sensor<'static> {
    let mut sensor = Sensor::new(cluster, OPTIONS);
    sensor.wake();
    (0..100).for_each(|_| cluster.append(TOPIC, 0, None, &[0; 1_000]));
    sensor.lose_acknowledgement();
    cluster.advance(2 * DAY);
    sensor
}

#[test]
fn a_throttled_fetch_is_not_taken_for_a_hole_in_the_log() {
    let cluster = one_broker();
    forgotten(&cluster).boot(|awake| {
        awake.throttled_fetches = 1..50;
        awake.deliver();
        assert_eq!((awake.kafka.status().promise, log(&cluster, 0)), (Promise::Once, vec![0, 1]));
        assert_eq!(awake.cost.count(ApiKey::FETCH), 51);
    });
}

#[test]
fn a_quota_that_never_serves_the_next_batch_ends_the_search() {
    for (wakes, length) in [(1, MINUTE), (2, 5 * SECOND)] {
        let mut sensor = forgotten(&one_broker());
        for wake in 0..wakes {
            sensor.boot(|awake| {
                awake.throttled_fetches = usize::from(wake == 0)..usize::MAX;
                awake.work(length);
            });
        }
        sensor.boot(|awake| {
            awake.work(SECOND / 100);
            assert_eq!((awake.kafka.status().delivered, awake.kafka.status().uncertain), (2, 1));
        });
    }
}
