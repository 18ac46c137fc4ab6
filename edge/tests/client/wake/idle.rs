//! A device that stays up for commands, and also sends.

use super::sensor::{Awake, Sensor};
use super::{DAY, MINUTE, OPTIONS, SECOND, one_broker};
use kafka_edge::{Consumer, Options, Start};
use kafka_sim::{Cluster, Link};
use std::time::Duration;
use test_support::items::Items;

fn listen(options: Options<'_>, program: impl Fn(&Cluster, &mut Awake<'_>, &mut Consumer<'_>)) {
    for has_store in [false, true] {
        let cluster = one_broker();
        cluster.create_topic("commands", 1);
        Sensor { has_store, ..Sensor::new(&cluster, options) }.boot(|awake| {
            let mut commands = awake.kafka.subscribe("commands", Start::Oldest).unwrap();
            awake.measure();
            awake.finish(&mut commands);
            awake.cost = Default::default();
            program(&cluster, awake, &mut commands);
        });
    }
}

/// Sends a reading, and returns the time until it is delivered.
fn delay(cluster: &Cluster, awake: &mut Awake<'_>) -> Duration {
    let start = cluster.now();
    awake.measure();
    awake.deliver();
    cluster.now() - start
}

#[test]
fn listening_is_cheap_and_delays_neither_commands_nor_readings() {
    for (options, limit) in [(OPTIONS, 2_000_000), (OPTIONS.fetch_max_wait(5 * MINUTE), 100_000)] {
        listen(options, |cluster, awake, commands| {
            awake.work(DAY);
            assert!(
                awake.cost.bytes <= limit && awake.cost.connections == 0,
                "{}",
                awake.cost.bytes
            );
            for seconds in [33, 47, 101] {
                awake.work(seconds * SECOND);
                assert!(delay(cluster, awake) < 2 * SECOND);
                awake.work(3 * SECOND);
                cluster.append("commands", 0, None, b"cool");
                assert!(awake.within(SECOND, |_| commands.try_record().is_some()));
            }
            assert_eq!((awake.kafka.status().problem, cluster.complaints()), (None, vec![]));
        });
    }
}

#[test]
fn frequent_readings_keep_their_connection() {
    for seconds in [1, 3, 7, 15] {
        listen(OPTIONS.fetch_max_wait(5 * MINUTE), |cluster, awake, _| {
            for _ in 0..50 {
                let delay = delay(cluster, awake);
                assert!(delay < 2 * SECOND, "{delay:?}");
                awake.work((seconds * SECOND).saturating_sub(delay));
            }
            assert!(awake.cost.connections <= 3, "every {seconds} s: {}", awake.cost.connections);
        });
    }
}

#[test]
fn a_new_subscription_does_not_wait_for_a_long_poll() {
    listen(OPTIONS.fetch_max_wait(5 * MINUTE), |cluster, awake, _| {
        cluster.create_topic("firmware", 1);
        cluster.append("firmware", 0, None, b"2.0");
        awake.work(MINUTE);
        let mut firmware = awake.kafka.subscribe("firmware", Start::Oldest).unwrap();
        assert!(awake.within(3 * SECOND, |_| firmware.try_record().is_some()));
    });
}

#[test]
fn a_topic_that_was_left_unread_does_not_wait_for_a_long_poll() {
    listen(OPTIONS.fetch_max_wait(5 * MINUTE), |cluster, awake, _| {
        cluster.create_topic("firmware", 1);
        (0..40).for_each(|_| cluster.append("firmware", 0, None, &[7; 90]));
        let mut firmware = awake.kafka.subscribe("firmware", Start::Oldest).unwrap();
        awake.work(12 * MINUTE);
        let mut count = 0;
        assert!(awake.within(15 * SECOND, |_| {
            count += std::iter::from_fn(|| firmware.try_record()).count();
            count == 40
        }));
    });
}

#[test]
fn a_reading_does_not_close_a_connection_whose_fetch_request_does_not_wait() {
    listen(OPTIONS.fetch_max_wait(5 * MINUTE), |cluster, awake, commands| {
        awake.work(MINUTE);
        cluster.set_link(Link::default().round_trip(SECOND / 2));
        (0..40).for_each(|_| cluster.append("commands", 0, None, &[7; 90]));
        let mut count = 0;
        let mut read = || {
            count += std::iter::from_fn(|| commands.try_record()).count();
            count
        };
        // From the second response on, the consumer knows that it is behind, and its requests have no wait.
        assert!(awake.within(2 * SECOND, |_| read() > 1));
        awake.within(SECOND / 10, |_| read() > 40);
        awake.measure();
        assert!(awake.within(10 * SECOND, |_| read() == 40));
        awake.deliver();
        assert_eq!(awake.cost.connections, 0);
    });
}
