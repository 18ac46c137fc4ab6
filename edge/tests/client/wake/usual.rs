//! Wakes with nothing in doubt.

use super::sensor::Sensor;
use super::{DAY, MINUTE, OPTIONS, SECOND, TOPIC, cluster, log, one_broker};
use kafka_edge::{ApiKey, Login, PowerOff, Promise, Record, Start};
use kafka_sim::{Mechanism, Release, Settings};

const PRODUCE: ApiKey = ApiKey::PRODUCE;
const METADATA: ApiKey = ApiKey::METADATA;

fn guarded() -> Settings {
    Settings { brokers: 1, users: vec![("sensor".into(), "secret".into())], ..Settings::default() }
}

#[test]
fn a_reading_takes_one_round_trip_among_any_number_of_producers() {
    for (has_clock, is_readable, sleep) in
        [(true, true, MINUTE), (true, false, 7 * DAY), (false, false, MINUTE)]
    {
        let cluster = cluster(Settings::default());
        cluster.set_readable(TOPIC, is_readable);
        cluster.add_producers(TOPIC, 0, 10_000);
        let mut sensor = Sensor { has_clock, ..Sensor::new(&cluster, OPTIONS) };
        assert!(sensor.wake().0.bytes < 3_000);
        for _ in 0..40 {
            cluster.advance(sleep);
            let (cost, status) = sensor.wake();
            assert_eq!(
                (cost.flights, cost.connections, status.promise),
                (vec![vec![PRODUCE]], 1, Promise::Once)
            );
            assert!(cost.bytes <= 300, "{}", cost.bytes);
        }
        assert_eq!((log(&cluster, 0), cluster.complaints()), (Vec::from_iter(0..41), vec![]));
    }
}

#[test]
fn a_plain_login_leaves_in_one_write_with_the_reading() {
    let cluster = cluster(guarded());
    let mut sensor = Sensor::new(&cluster, OPTIONS.sasl(Login::plain("sensor", "secret")));
    sensor.wake();
    let (cost, _) = sensor.wake();
    assert_eq!(cost.flights, [[ApiKey::SASL_HANDSHAKE, ApiKey::SASL_AUTHENTICATE, PRODUCE]]);
    assert!(cost.writes == 1 && cost.bytes <= 450, "{cost:?}");
}

#[test]
fn scram_takes_only_its_own_round_trips() {
    let cluster = cluster(guarded());
    cluster.enable_sasl_mechanism(Mechanism::ScramSha256);
    let mut sensor =
        Sensor::new(&cluster, OPTIONS.sasl(Login::scram_sha256("sensor", "secret", [7; 16])));
    sensor.wake();
    let (handshake, authenticate) = (ApiKey::SASL_HANDSHAKE, ApiKey::SASL_AUTHENTICATE);
    assert_eq!(sensor.wake().0.flights, [[handshake], [authenticate], [authenticate], [PRODUCE]]);
}

#[test]
fn the_longest_record_follows_a_login() {
    let cluster = cluster(guarded());
    let mut sensor = Sensor::new(&cluster, OPTIONS.sasl(Login::plain("sensor", "secret")));
    sensor.wake();
    sensor.boot(|awake| {
        (0..12).for_each(|_| _ = awake.kafka.try_send(TOPIC, Record::new(&[1; 100])).unwrap());
        awake.deliver();
        assert_eq!(
            (awake.cost.flights[0].last(), awake.kafka.status().problem),
            (Some(&PRODUCE), None)
        );
    });
}

#[test]
fn older_brokers_take_two_round_trips() {
    let cluster = cluster(Settings { release: Release::V3_9, ..Settings::default() });
    let mut sensor = Sensor::new(&cluster, OPTIONS);
    sensor.wake();
    (0..20).for_each(|_| assert_eq!(sensor.wake().0.flights, [[METADATA], [PRODUCE]]));
}

#[test]
fn each_topic_goes_straight_to_its_leader() {
    let cluster = cluster(Settings::default());
    cluster.create_topic("alarms", 1);
    cluster.rebalance();
    let mut sensor = Sensor::new(&cluster, OPTIONS);
    for wake in 0..12 {
        let topics = [&[TOPIC, "alarms"][..], &[TOPIC], &["alarms"]][wake % 3];
        let cost = sensor.boot(|awake| {
            topics
                .iter()
                .for_each(|topic| _ = awake.kafka.try_send(topic, Record::new(b"1")).unwrap());
            awake.deliver();
            awake.cost.clone()
        });
        assert!(
            wake == 0 || cost.flights.concat() == vec![PRODUCE; topics.len()],
            "{wake}: {cost:?}"
        );
    }
}

#[test]
fn a_key_follows_its_growing_topic_without_a_second_round_trip() {
    for (has_clock, refreshes) in [(true, 40), (false, 2)] {
        let cluster = one_broker();
        let java = (murmur2::murmur2(b"sensor-7", 0x9747_b28c) as i32 & i32::MAX) % 5;
        let mut sensor =
            Sensor { has_clock, key: Some(b"sensor-7"), ..Sensor::new(&cluster, OPTIONS) };
        sensor.wake();
        let costs = Vec::from_iter((0..40).map(|_| sensor.wake().0));
        assert!(
            costs
                .iter()
                .all(|cost| cost.flights == [[PRODUCE]] || cost.flights == [[PRODUCE, METADATA]])
        );
        assert_eq!(costs.iter().filter(|cost| cost.has(METADATA)).count(), refreshes);

        cluster.add_partitions(TOPIC, 4);
        (0..20).for_each(|_| _ = sensor.wake());
        assert_eq!([log(&cluster, 0), log(&cluster, java)].concat(), Vec::from_iter(0..61));
        assert_eq!((log(&cluster, java).last(), sensor.wake().0.flights.len()), (Some(&60), 1));
    }
}

#[test]
fn commands_come_in_the_same_round_trip() {
    for key in [None, Some(&b"sensor-7"[..])] {
        let cluster = cluster(guarded());
        cluster.create_topic("commands", 1);
        let mut sensor =
            Sensor { key, ..Sensor::new(&cluster, OPTIONS.sasl(Login::plain("sensor", "secret"))) };
        for wake in 0..10 {
            let expected = Vec::from_iter((wake % 3 == 2).then(|| format!("command-{wake}")));
            expected.iter().for_each(|value| cluster.append("commands", 0, None, value.as_bytes()));
            let start = cluster.now();
            let (commands, cost) = sensor.boot(|awake| {
                let mut commands = awake.kafka.subscribe("commands", Start::Oldest).unwrap();
                awake.measure();
                (awake.finish(&mut commands), awake.cost.clone())
            });
            assert_eq!(commands, expected);
            // Opening the connection is another round trip.
            let is_quick =
                cost.flights[0].ends_with(&[ApiKey::FETCH]) && cluster.now() - start < SECOND / 2;
            assert!(wake == 0 || is_quick && cost.flights.len() == 1, "{wake}: {cost:?}");
            cluster.advance(10 * MINUTE);
        }
        assert_eq!(log(&cluster, 0), Vec::from_iter(0..10));
    }
}

#[test]
fn a_device_that_stays_up_reconnects_in_one_round_trip() {
    let cluster = one_broker();
    Sensor::new(&cluster, OPTIONS).boot(|awake| {
        for reading in 0..3 {
            awake.cost = Default::default();
            awake.measure();
            awake.work(10 * MINUTE);
            assert!(reading == 0 || awake.cost.flights == [[PRODUCE]], "{:?}", awake.cost);
        }
    });
}

#[test]
fn the_power_can_go_once_the_store_has_everything() {
    let cluster = one_broker();
    let mut sensor = Sensor::new(&cluster, OPTIONS.linger(MINUTE));
    cluster.set_online(false);
    sensor.boot(|awake| {
        awake.measure();
        assert_eq!(awake.kafka.try_finish(), PowerOff::Unsafe);
        assert!(awake.within(SECOND, |awake| awake.kafka.try_finish() == PowerOff::Safe));
        assert!(!awake.within(MINUTE, |awake| awake.kafka.try_finish() == PowerOff::Done));
    });
    cluster.set_online(true);
    sensor.boot(|awake| {
        assert!(awake.within(5 * SECOND, |awake| awake.kafka.try_finish() == PowerOff::Done))
    });
    assert_eq!((log(&cluster, 0), sensor.wake().0.flights), (vec![0], vec![vec![PRODUCE]]));

    Sensor { has_store: false, ..sensor }.boot(|awake| {
        awake.measure();
        assert!(awake.within(5 * SECOND, |awake| awake.kafka.try_finish() != PowerOff::Unsafe));
        assert_eq!((awake.kafka.try_finish(), awake.kafka.status().delivered), (PowerOff::Done, 1));
    });
}
