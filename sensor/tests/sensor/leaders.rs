//! Unclean elections, and leaders that do not know that they were replaced.

use crate::rig::*;
use kafka_codec::ApiKey;
use kafka_sensor::{Cause, Commands, Config, ErrorCode};
use kafka_sim::{Cluster, Effect, Service, Settings};
use std::ops::Range;
use std::time::Duration;

const ALL: Config<'_> =
    Config::new("localhost:9092,localhost:9093,localhost:9094", TOPIC, b"boiler-7");

/// A sensor that sleeps deeply, so that only its flash lasts.
struct Device {
    cluster: Cluster,
    partition: u32,
    config: Config<'static>,
    flash: Chip,
}

impl Device {
    /// Returns a device whose readings and commands have the same leader.
    fn new(config: Config<'static>) -> Self {
        let (cluster, partition) =
            cluster_for(Settings { brokers: 3, ..Settings::default() }, true);
        Self { cluster, partition, config, flash: chip() }
    }

    fn post(&self, name: &str, numbers: Range<u32>) -> Vec<String> {
        let values = Vec::from_iter(numbers.map(|number| format!("{name}{number}")));
        values.iter().for_each(|value| post(&self.cluster, self.partition, &[value]));
        values
    }

    fn try_wake(&self, reading: Option<&str>) -> (Vec<String>, Result<(), Cause>) {
        let sensor = &mut boot(&self.config, &self.flash);
        reading.inspect(|reading| sensor.send(reading.as_bytes()).unwrap());
        receive(sensor, &mut Link::new(&self.cluster), self.partition, 256, MINUTE)
    }

    #[track_caller]
    fn wake(&self, reading: Option<&str>) -> Vec<String> {
        let (commands, result) = self.try_wake(reading);
        assert_eq!(result, Ok(()));
        commands
    }

    fn strike_leader(&self, effect: Effect, lasts: Duration) -> i32 {
        let leader = self.cluster.leader(COMMANDS, self.partition as i32).unwrap();
        self.cluster.strike(leader, effect, lasts);
        leader
    }

    fn elect_unclean(&self, keep: i64) {
        self.cluster.elect_unclean(COMMANDS, self.partition as i32, keep);
    }

    /// Isolates a broker at a time when the others are down, so that it goes on listing only itself, and no leader.
    fn strand(&self, node: i32, lasts: Duration) {
        self.cluster.strike(node, Effect::Restart, MINUTE);
        for other in (1..=3).filter(|other| *other != node) {
            self.cluster.strike(other, Effect::Restart, 3 * MINUTE);
        }
        self.cluster.advance(2 * MINUTE);
        assert_eq!(self.cluster.leader(COMMANDS, self.partition as i32), None);
        self.cluster.strike(node, Effect::Isolate, lasts);
        self.cluster.advance(2 * MINUTE);
    }
}

#[test]
fn reading_goes_on_where_the_logs_diverge() {
    for (keep, added) in [(20, 0), (20, 3), (20, 15), (0, 40)] {
        let device = Device::new(ALL);
        assert_eq!(device.post("old", 0..30), device.wake(None));
        device.elect_unclean(keep);
        let mut expected = device.post("new", 0..added);
        expected.insert(0, format!("Truncated {}", keep - 1));
        assert_eq!(device.wake(None), expected);
        assert_eq!(device.wake(None), [""; 0]);
    }
}

#[test]
fn a_truncation_is_reported_until_it_is_confirmed() {
    let device = Device::new(ALL);
    assert_eq!(device.post("old", 0..30), device.wake(None));
    device.elect_unclean(20);
    let mut expected = device.post("new", 0..15);
    let (sensor, buffer) = (&mut boot(&ALL, &device.flash), &mut [0; 64]);
    let (mut commands, link) = (
        Commands::new(COMMANDS, device.partition, buffer).unwrap(),
        &mut Link::new(&device.cluster),
    );
    while commands.receive(sensor, link, MINUTE).unwrap().is_some() {}
    expected.insert(0, "Truncated 19".into());
    assert_eq!(device.wake(None), expected);
}

#[test]
fn clean_elections_cause_no_report_and_leave_one_round_trip() {
    let device = Device::new(ALL);
    for round in 0..6 {
        // An epoch without records is missing from the logs of later leaders.
        assert_eq!(device.post("a", 0..round % 3), device.wake(Some("1")));
        device.strike_leader(Effect::MoveLeaders, DAY);
    }
    device.wake(Some("1"));
    let before = device.cluster.traffic().requests;
    assert_eq!(device.post("b", 0..1), device.wake(Some("2")));
    assert_eq!(device.cluster.traffic().requests - before, 2);
}

#[test]
fn outdated_metadata_repeats_no_command() {
    let device = Device::new(ALL);
    let replaced = device.strike_leader(Effect::Isolate, DAY);
    assert_eq!(device.post("a", 0..20), device.wake(Some("1")));
    // Only the replaced leader is left to ask.
    for (node, _) in device.cluster.brokers() {
        if node != replaced {
            device.cluster.strike(node, Effect::Crash, 2 * MINUTE);
        }
    }
    let outdated = Cause::Broker(ErrorCode::FencedLeaderEpoch);
    assert_eq!(device.try_wake(None), (vec![], Err(outdated)));
    device.cluster.advance(2 * MINUTE);
    assert_eq!(device.post("b", 0..1), device.wake(None));
}

#[test]
fn a_broker_that_lists_only_itself_and_no_leader_repeats_no_command() {
    for node in 1..=3 {
        let device = Device::new(ALL);
        device.strand(node, 10 * DAY);
        let (expected, mut received) = (device.post("a", 0..6), Vec::new());
        for _ in 0..320 {
            device.cluster.advance(10 * MINUTE);
            received.extend(device.wake(None));
        }
        assert_eq!(received, expected);
    }
}

#[test]
fn a_broker_that_catches_up_in_steps_does_not_stand_for_the_others() {
    let device = Device::new(ALL);
    let cluster = &device.cluster;
    device.strand(3, DAY);
    let earlier = cluster.back_up();
    device.strike_leader(Effect::MoveLeaders, DAY);
    assert_eq!(device.post("a", 0..6), device.wake(None));
    let ask_only_broker_3 = || {
        let link = &mut Link::new(cluster);
        link.blocked_ports = vec![9_092, 9_093];
        receive(&mut boot(&ALL, &device.flash), link, device.partition, 256, 10 * MINUTE).0
    };
    assert_eq!(ask_only_broker_3(), [""; 0]);

    // Broker 3 now lists all brokers and a leader, but still lacks the last election.
    cluster.advance(DAY);
    let present = cluster.back_up();
    cluster.restore(&earlier);
    cluster.strike(3, Effect::Isolate, DAY);
    cluster.restore(&present);
    assert_eq!(ask_only_broker_3(), [""; 0]);
    assert_eq!(device.post("b", 0..1), device.wake(None));
}

#[test]
fn a_new_topic_or_cluster_begins_its_epochs_again() {
    for (service, is_new_cluster) in
        [(None, false), (None, true), (Some(Service::EventHubs), false)]
    {
        let device = Device::new(ALL);
        service.inspect(|service| device.cluster.imitate(*service));
        (0..3).for_each(|_| _ = device.strike_leader(Effect::MoveLeaders, DAY));
        assert_eq!(device.post("old", 0..5), device.wake(None));
        if is_new_cluster {
            device.cluster.set_cluster_id("another");
        }
        device.cluster.delete_topic(COMMANDS);
        device.cluster.create_topic(COMMANDS, 3);
        assert_eq!(device.post("new", 0..2), device.wake(None)[1..]);
    }
}

#[test]
fn readings_and_commands_leave_a_replaced_leader_within_a_minute() {
    // The id chooses the first entry of the bootstrap list, which can be that leader.
    for id in [b"a", b"b", b"c", b"d", b"e", b"f"] {
        let device = Device::new(ALL.device_id(id));
        device.wake(Some("1"));
        device.strike_leader(Effect::Isolate, DAY);
        assert_eq!(device.post("a", 0..2), device.wake(Some("2")));
        assert_eq!(log(&device.cluster), ["1", "2"]);
        assert_eq!(boot(&device.config, &device.flash).status().uncertain, 0);
    }
}

#[test]
fn a_sensor_that_only_receives_asks_another_broker_from_time_to_time() {
    for has_clock in [true, false] {
        let device = Device::new(ALL);
        let mut sensor = boot(&ALL, &device.flash);
        let mut poll = || {
            let link = &mut Link::new(&device.cluster);
            link.skew = has_clock.then_some(0);
            device.cluster.advance(10 * MINUTE);
            receive(&mut sensor, link, device.partition, 256, MINUTE).0
        };
        poll();
        let (flash, asked) =
            (device.flash.model.chip().bytes.clone(), device.cluster.requests(ApiKey::METADATA));
        (0..320).for_each(|_| _ = poll());
        // Each check asks two brokers.
        let checks = (device.cluster.requests(ApiKey::METADATA) - asked) / 2;
        assert!((3..20).contains(&checks), "{checks}");
        assert!(device.flash.model.chip().bytes == flash, "the checks wear the flash");

        device.strike_leader(Effect::Isolate, 10 * DAY);
        let expected = device.post("a", 0..1);
        assert_eq!((0..320).map(|_| poll()).find(|commands| !commands.is_empty()), Some(expected));
    }
}

#[test]
fn a_slow_modem_finds_the_new_leader() {
    for seconds in [8, 25] {
        let device = Device::new(ALL);
        let poll = || {
            let link = &mut Link::new(&device.cluster);
            link.connect_time = Duration::from_secs(seconds);
            device.cluster.advance(10 * MINUTE);
            let sensor = &mut boot(&ALL, &device.flash);
            let (commands, result) = receive(sensor, link, device.partition, 256, 2 * MINUTE);
            assert_eq!(result, Ok(()));
            commands
        };
        (0..100).for_each(|_| assert_eq!(poll(), [""; 0]));
        device.strike_leader(Effect::Isolate, 10 * DAY);
        let expected = device.post("a", 0..1);
        assert_eq!((0..320).map(|_| poll()).find(|commands| !commands.is_empty()), Some(expected));
    }
}

#[test]
fn only_the_topic_of_the_readings_is_created() {
    let cluster = Cluster::new(Settings { creates_topics: true, ..Settings::default() });
    let sensor = &mut boot(&CONFIG, &chip());
    sensor.send(b"1").unwrap();
    let result = receive(sensor, &mut Link::new(&cluster), 0, 256, MINUTE).1;
    assert_eq!(result, Err(Cause::Broker(ErrorCode::UnknownTopicOrPartition)));
    assert_eq!((log(&cluster), cluster.leader(COMMANDS, 0)), (vec!["1".into()], None));
}

#[test]
fn a_check_of_the_leader_tries_only_one_hidden_broker() {
    let device = Device::new(ALL);
    device.wake(None);
    let leader = device.cluster.leader(COMMANDS, device.partition as i32).unwrap();
    let mut checks = 0;
    for _ in 0..320 {
        device.cluster.advance(10 * MINUTE);
        let (expected, start) = (device.post("a", 0..1), device.cluster.now());
        let link = &mut Link::new(&device.cluster);
        link.blocked_ports =
            (1..=3).filter(|node| *node != leader).map(|node| 9_091 + node as u16).collect();
        let received = receive(&mut boot(&ALL, &device.flash), link, device.partition, 256, MINUTE);
        let took = (device.cluster.now() - start).as_secs();
        assert_eq!(received, (expected, Ok(())));
        assert!(took <= 31, "{took} s");
        checks += u32::from(took > 0);
    }
    assert!(checks > 1, "{checks}");
}

#[test]
fn a_check_that_takes_a_whole_wake_delays_commands_only_until_the_next_one() {
    let device = Device::new(ALL);
    device.wake(None);
    let leader = device.cluster.leader(COMMANDS, device.partition as i32).unwrap();
    let (mut expected, mut failures) = (Vec::new(), 0);
    for _ in 0..320 {
        device.cluster.advance(10 * MINUTE);
        expected.extend(device.post("a", 0..1));
        let (sensor, link) = (&mut boot(&ALL, &device.flash), &mut Link::new(&device.cluster));
        link.blocked_ports =
            (1..=3).filter(|node| *node != leader).map(|node| 9_091 + node as u16).collect();
        match receive(sensor, link, device.partition, 256, Duration::from_secs(20)) {
            (commands, Ok(())) => assert_eq!(commands, std::mem::take(&mut expected)),
            (_, Err(_)) => failures += 1,
        }
        assert!(expected.len() <= 2, "{expected:?}");
    }
    assert!((1..20).contains(&failures), "{failures}");
}
