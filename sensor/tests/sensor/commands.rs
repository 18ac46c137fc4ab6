//! Commands from a simulated cluster: their order, their cost, and faults around them.

use crate::rig::*;
use kafka_codec::{ApiKey, ErrorCode};
use kafka_sensor::sasl::Plain;
use kafka_sensor::{Cause, Commands, Config};
use kafka_sim::{Cluster, Effect, Fault, Release, Service, Settings};
use std::time::Duration;
use test_support::chip::{Fault as FlashFault, Tear};
use test_support::seeds::stride;

/// Boots, stores a reading, and confirms each command.
fn obey(flash: &Chip, cluster: &Cluster, partition: u32) -> Vec<String> {
    let mut sensor = boot(&CONFIG, flash);
    sensor.send(b"1").unwrap();
    let (commands, result) = receive(&mut sensor, &mut Link::new(cluster), partition, 64, MINUTE);
    assert_eq!((result, sensor.status().waiting), (Ok(()), 0));
    commands
}

#[test]
fn event_hubs_gives_its_newest_command_in_the_same_wake() {
    let (cluster, partition) = cluster_for(Settings::default(), true);
    cluster.imitate(Service::EventHubs);
    let flash = chip();
    // With some of these counts, a response ends just before the newest command.
    for count in 0..20 {
        let values = vec!["set 21 degrees"; count];
        post(&cluster, partition, &values);
        let received =
            receive(&mut boot(&CONFIG, &flash), &mut Link::new(&cluster), partition, 256, MINUTE);
        assert_eq!(received, (values.iter().map(|value| value.to_string()).collect(), Ok(())));
    }
}

#[test]
fn each_command_comes_once_in_order_on_each_kind_of_broker() {
    let releases = [Release::V3_9, Release::V4_4].map(|release| (release, None));
    let services =
        [Service::Redpanda, Service::EventHubs].map(|service| (Release::V3_9, Some(service)));
    for (release, service) in releases.into_iter().chain(services) {
        for shares_leader in [true, false] {
            let (cluster, partition) =
                cluster_for(Settings { release, ..Settings::default() }, shares_leader);
            service.into_iter().for_each(|service| cluster.imitate(service));
            let flash = chip();
            for count in [3, 0, 40, 1] {
                let values = Vec::from_iter((0..count).map(|index| format!("{index} of {count}")));
                post(&cluster, partition, &Vec::from_iter(values.iter().map(String::as_str)));
                assert_eq!(obey(&flash, &cluster, partition), values, "{release:?} {service:?}");
            }
            assert_eq!((log(&cluster).len(), cluster.complaints()), (4, vec![]));
            assert_eq!(cluster.traffic().open_connections, 0);
        }
    }
}

#[test]
fn an_idle_wake_is_one_write_for_each_leader() {
    for (shares_leader, has_reading, writes) in
        [(true, true, 1), (false, true, 2), (false, false, 1)]
    {
        let users = vec![("sensor".into(), "password".into())];
        let (cluster, partition) =
            cluster_for(Settings { users, ..Settings::default() }, shares_leader);
        let flash = chip();
        post(&cluster, partition, &["old"]);
        for wake in 0..3 {
            let (mut sensor, mut link, buffer) =
                (boot(&CONFIG, &flash), Link::new(&cluster), &mut [0; 64]);
            let (changes, start) = (flash.model.chip().changes, cluster.now());
            if has_reading {
                sensor.send(b"1").unwrap();
            }
            let mut commands = Commands::new(COMMANDS, partition, buffer).unwrap();
            let login = || Plain { username: "sensor", password: "password" };
            while commands
                .receive_with_sasl(&mut sensor, &mut link, MINUTE, login)
                .unwrap()
                .is_some()
            {
                commands.confirm(&mut sensor).unwrap();
            }
            commands.confirm(&mut sensor).unwrap();
            if wake > 0 {
                assert_eq!(link.writes, writes);
                assert!(
                    cluster.now() - start < Duration::from_millis(500),
                    "the broker has waited"
                );
                assert_eq!(flash.model.chip().changes > changes, has_reading);
            }
        }
    }
}

#[test]
fn commands_come_again_until_they_are_confirmed() {
    let ((cluster, partition), flash) = (cluster_for(Settings::default(), true), chip());
    post(&cluster, partition, &["a", "b", "c"]);
    let (mut sensor, mut link, buffer) = (boot(&CONFIG, &flash), Link::new(&cluster), &mut [0; 64]);
    let mut commands = Commands::new(COMMANDS, partition, buffer).unwrap();
    for (expected, confirmed) in [([0, 1, 2].as_slice(), -1), (&[0, 1, 2], 1), (&[2], -1)] {
        let mut offsets = Vec::new();
        while let Some(command) = commands.receive(&mut sensor, &mut link, MINUTE).unwrap() {
            offsets.push(command.offset);
            if command.offset == confirmed {
                commands.confirm(&mut sensor).unwrap();
            }
        }
        assert_eq!(offsets, expected);
    }
    // A wake without commands keeps their offset.
    wake(&CONFIG, &flash, &cluster, &["1"]);
    assert_eq!(obey(&flash, &cluster, partition), ["c"]);
}

#[test]
fn a_reply_uses_the_open_connection_and_a_flush_closes_it() {
    let ((cluster, partition), flash) = (cluster_for(Settings::default(), true), chip());
    obey(&flash, &cluster, partition);
    post(&cluster, partition, &["a", "b", "c"]);
    let (mut sensor, mut link, buffer) = (boot(&CONFIG, &flash), Link::new(&cluster), &mut [0; 64]);
    let mut commands = Commands::new(COMMANDS, partition, buffer).unwrap();
    let before = cluster.traffic().connections;
    while let Some(command) = commands.receive(&mut sensor, &mut link, MINUTE).unwrap() {
        sensor.send(command.value.unwrap()).unwrap();
    }
    assert_eq!(
        (log(&cluster).concat(), cluster.traffic().connections - before),
        ("1abc".into(), 1)
    );

    assert!(commands.receive(&mut sensor, &mut link, MINUTE).unwrap().is_some());
    sensor.send(b"!").unwrap();
    sensor.flush(&mut link, MINUTE).unwrap();
    assert_eq!((log(&cluster).concat(), cluster.traffic().open_connections), ("1abc!".into(), 0));
}

#[test]
fn a_wake_ends_although_commands_keep_coming() {
    let ((cluster, partition), flash) = (cluster_for(Settings::default(), true), chip());
    post(&cluster, partition, &["old"; 5]);
    let (mut sensor, mut link) = (boot(&CONFIG, &flash), Link::new(&cluster));
    link.on_write = Some(Box::new(|| post(&cluster, partition, &["new"; 3])));
    let (commands, result) = receive(&mut sensor, &mut link, partition, 64, MINUTE);
    assert!(result.is_ok() && (5..40).contains(&commands.len()), "{result:?} {commands:?}");
}

#[test]
fn a_deleted_offset_is_reported_but_a_new_device_begins_at_the_oldest() {
    let ((cluster, partition), flash) = (cluster_for(Settings::default(), false), chip());
    post(&cluster, partition, &["a", "b"]);
    cluster.delete_records(COMMANDS, partition as i32, 1);
    assert_eq!(obey(&flash, &cluster, partition), ["b"]);
    post(&cluster, partition, &["c", "d", "e"]);
    cluster.delete_records(COMMANDS, partition as i32, 4);
    assert_eq!(obey(&flash, &cluster, partition), ["Deleted 3", "e"]);
    assert!(obey(&flash, &cluster, partition).is_empty());
}

#[test]
fn an_offset_that_is_out_of_range_is_not_fetched_twice() {
    let ((cluster, partition), flash) = (cluster_for(Settings::default(), false), chip());
    obey(&flash, &cluster, partition);
    post(&cluster, partition, &["a", "b"]);
    cluster.delete_records(COMMANDS, partition as i32, 1);
    // Each wake ends at the report, and the next one follows at once.
    let before = cluster.requests(ApiKey::FETCH);
    for _ in 0..3 {
        let (mut sensor, buffer) = (boot(&CONFIG, &flash), &mut [0; 64]);
        let mut commands = Commands::new(COMMANDS, partition, buffer).unwrap();
        let command = commands.receive(&mut sensor, &mut Link::new(&cluster), MINUTE).unwrap();
        assert_eq!(command.unwrap().value, Err(kafka_sensor::Skip::Deleted));
    }
    assert_eq!((cluster.requests(ApiKey::FETCH) - before, cluster.complaints()), (3, vec![]));
}

#[test]
fn a_recreated_topic_is_reported_and_read_from_its_start() {
    for (release, new, report) in [
        (Release::V4_4, ["x", "y", "z"].as_slice(), "Recreated -1"),
        (Release::V3_9, &["x", "y"], "Recreated -1"),
        (Release::V3_9, &["x"], "Truncated -1"),
    ] {
        let (cluster, partition) = cluster_for(Settings { release, ..Settings::default() }, true);
        if report == "Truncated -1" {
            // Topic ids begin with Metadata v10.
            cluster.limit_api(ApiKey::METADATA, 0..=9);
        }
        let flash = chip();
        post(&cluster, partition, &["a", "b"]);
        obey(&flash, &cluster, partition);
        cluster.delete_topic(COMMANDS);
        cluster.create_topic(COMMANDS, 3);
        post(&cluster, partition, new);

        // A report that is not confirmed survives a restart.
        let (mut sensor, mut link, buffer) =
            (boot(&CONFIG, &flash), Link::new(&cluster), &mut [0; 64]);
        let mut commands = Commands::new(COMMANDS, partition, buffer).unwrap();
        while commands.receive(&mut sensor, &mut link, MINUTE).unwrap().is_some() {}

        assert_eq!(obey(&flash, &cluster, partition), [&[report], new].concat());
        assert!(obey(&flash, &cluster, partition).is_empty());
    }
}

#[test]
fn another_partition_is_read_from_its_start() {
    let ((cluster, _), flash) = (cluster_for(Settings::default(), true), chip());
    post(&cluster, 0, &["a"]);
    post(&cluster, 1, &["x", "y"]);
    assert_eq!([0, 1].map(|partition| obey(&flash, &cluster, partition).concat()), ["a", "xy"]);
    let (_, result) = receive(&mut boot(&CONFIG, &flash), &mut Link::new(&cluster), 3, 64, MINUTE);
    assert_eq!(result, Err(Cause::Broker(ErrorCode::UnknownTopicOrPartition)));
}

#[test]
fn a_former_leader_is_not_read() {
    let ((cluster, partition), flash) = (cluster_for(Settings::default(), false), chip());
    obey(&flash, &cluster, partition);
    let leader = cluster.leader(COMMANDS, partition as i32).unwrap();
    cluster.strike(leader, Effect::MoveLeaders, DAY);
    cluster.advance(MINUTE);
    post(&cluster, partition, &["a"]);
    // The former leader is a replica that has the command, and would serve it.
    let mut link = Link::new(&cluster);
    let before = cluster.traffic().connections;
    let result = receive(&mut boot(&CONFIG, &flash), &mut link, partition, 64, MINUTE);
    assert_eq!((result, cluster.traffic().connections - before), ((vec!["a".into()], Ok(())), 2));
}

#[test]
fn a_fault_of_one_topic_does_not_stop_the_other() {
    let denied = Cause::Broker(ErrorCode::TopicAuthorizationFailed);
    for (shares_leader, is_first_wake) in
        [(true, true), (true, false), (false, true), (false, false)]
    {
        let ((cluster, partition), flash) =
            (cluster_for(Settings::default(), shares_leader), chip());
        if !is_first_wake {
            obey(&flash, &cluster, partition);
        }
        post(&cluster, partition, &["a"]);
        let wake = || {
            let mut sensor = boot(&CONFIG, &flash);
            sensor.send(b"1").unwrap();
            let (commands, result) =
                receive(&mut sensor, &mut Link::new(&cluster), partition, 64, MINUTE);
            (commands.concat(), result, sensor.status().cause)
        };
        cluster.set_readable(COMMANDS, false);
        assert_eq!(wake(), ("".into(), Err(denied), None));
        cluster.set_readable(COMMANDS, true);
        cluster.set_writable(TOPIC, false);
        assert_eq!(wake(), ("a".into(), Err(denied), Some(denied)));
    }
}

#[test]
fn a_new_reading_does_not_inherit_the_backoff_of_the_commands() {
    let ((cluster, partition), flash) = (cluster_for(Settings::default(), true), chip());
    cluster.set_readable(COMMANDS, false);
    let (mut sensor, mut link) = (boot(&CONFIG, &flash), Link::new(&cluster));
    assert!(receive(&mut sensor, &mut link, partition, 64, 5 * MINUTE).1.is_err());
    sensor.send(b"1").unwrap();
    cluster.plan([Fault::at(ApiKey::PRODUCE, Effect::CutRequest)]);
    assert_eq!(sensor.flush(&mut link, Duration::from_secs(10)), Ok(()));
}

#[test]
fn short_wakes_take_turns_if_one_leader_is_silent() {
    for silences_readings in [true, false] {
        let ((cluster, partition), flash) = (cluster_for(Settings::default(), false), chip());
        obey(&flash, &cluster, partition);
        post(&cluster, partition, &["a"]);
        let api = if silences_readings { ApiKey::PRODUCE } else { ApiKey::FETCH };
        let node =
            if silences_readings { None } else { cluster.leader(COMMANDS, partition as i32) };
        cluster.plan([Fault { count: 1_000, node, ..Fault::at(api, Effect::Silence) }]);
        let mut commands = Vec::new();
        for _ in 0..4 {
            let mut sensor = boot(&CONFIG, &flash);
            sensor.send(b"1").unwrap();
            let timeout = Duration::from_secs(5);
            commands
                .extend(receive(&mut sensor, &mut Link::new(&cluster), partition, 64, timeout).0);
        }
        let (commands, readings) = (commands.len(), log(&cluster).len());
        assert!(
            if silences_readings { commands == 1 } else { readings >= 4 },
            "{commands} {readings}"
        );
    }
}

#[test]
fn short_wakes_take_turns_on_a_shared_connection() {
    let settings = Settings { release: Release::V3_9, ..Settings::default() };
    let ((cluster, partition), flash) = (cluster_for(settings, true), chip());
    obey(&flash, &cluster, partition);
    cluster.set_link(kafka_sim::Link::default().round_trip(Duration::from_secs(10)));
    boot(&CONFIG, &flash).send(b"2").unwrap();
    let wake = |seconds| {
        let (mut sensor, timeout) = (boot(&CONFIG, &flash), Duration::from_secs(seconds));
        _ = receive(&mut sensor, &mut Link::new(&cluster), partition, 64, timeout);
        sensor.status().waiting
    };
    // The readings run out of time, so the commands go first in the next wake.
    assert_eq!(wake(25), 1);
    // These wakes suffice for the readings, but not after the commands.
    assert_eq!([wake(45), wake(45)], [1, 0]);
}

#[test]
fn damage_on_the_way_is_fetched_again() {
    let ((cluster, partition), flash) = (cluster_for(Settings::default(), true), chip());
    for index in 0..50 {
        let value = index.to_string();
        post(&cluster, partition, &[&value]);
        cluster.plan([Fault::at(ApiKey::FETCH, Effect::Corrupt)]);
        assert_eq!(obey(&flash, &cluster, partition), [value]);
    }
}

#[test]
fn a_power_cut_repeats_only_the_command_that_was_not_confirmed() {
    for tear in [Tear::Unreadable, Tear::Partial].into_iter().step_by(stride(2)) {
        for cut in 0.. {
            let ((cluster, partition), flash) = (cluster_for(Settings::default(), false), chip());
            post(&cluster, partition, &["a", "b"]);
            let mut sensor = boot(&CONFIG, &flash);
            flash.model.chip().fault = Some((FlashFault::Cut(tear), cut));
            let (before, _) = receive(&mut sensor, &mut Link::new(&cluster), partition, 64, MINUTE);
            if flash.model.chip().fault.take().is_some() {
                assert!(cut > 50);
                break;
            }
            let all = before.concat() + &obey(&flash, &cluster, partition).concat();
            assert!(["ab", "aab", "abb"].contains(&&*all), "{all}, cut at {cut}");
        }
    }
}

#[test]
fn both_leaders_are_stored_whatever_the_length_of_their_hosts() {
    for len in [9, 89, 253] {
        let settings = Settings { host: "h".repeat(len), ..Settings::default() };
        let ((cluster, partition), flash) = (cluster_for(settings, false), chip());
        cluster.add_alias("bootstrap:9092");
        let config = Config::new("bootstrap", TOPIC, b"boiler-7");
        for value in ["a", "b"] {
            post(&cluster, partition, &[value]);
            let (mut sensor, before) = (boot(&config, &flash), cluster.requests(ApiKey::METADATA));
            sensor.send(b"1").unwrap();
            let result = receive(&mut sensor, &mut Link::new(&cluster), partition, 64, MINUTE);
            assert_eq!(result, (vec![value.into()], Ok(())));
            assert_eq!(cluster.requests(ApiKey::METADATA) == before, value == "b");
        }
        assert_eq!(cluster.traffic().refused_connections, 0);
    }
}

/// Returns a device that knows both leaders, and a partition whose only command is in a batch of more than 100 bytes.
fn with_large_batch() -> (Cluster, u32, Chip) {
    let ((cluster, partition), flash) = (cluster_for(Settings::default(), true), chip());
    obey(&flash, &cluster, partition);
    post(&cluster, partition, &[&"x".repeat(1_000)]);
    (cluster, partition, flash)
}

#[test]
fn an_abandoned_download_is_closed_at_any_timeout() {
    for millis in 1..30 {
        let (cluster, partition, flash) = with_large_batch();
        cluster.set_link(kafka_sim::Link::default().round_trip(Duration::from_millis(10)));
        let (mut sensor, mut link, buffer) =
            (boot(&CONFIG, &flash), Link::new(&cluster), &mut [0; 64]);
        let mut commands = Commands::new(COMMANDS, partition, buffer).unwrap();
        commands.set_max_batch_bytes(100);
        // The link panics at a second connection.
        let first = commands.receive(&mut sensor, &mut link, Duration::from_millis(millis));
        let mut reports = usize::from(matches!(first, Ok(Some(_))));
        while commands.receive(&mut sensor, &mut link, MINUTE).unwrap().is_some() {
            reports += 1;
        }
        assert_eq!(reports, 1, "with {millis} ms");
    }
}

#[test]
fn an_acknowledgement_is_saved_before_a_command_can_restart_the_device() {
    let (cluster, partition, flash) = with_large_batch();
    let (mut sensor, buffer) = (boot(&CONFIG, &flash), &mut [0; 64]);
    sensor.send(b"2").unwrap();
    let mut commands = Commands::new(COMMANDS, partition, buffer).unwrap();
    commands.set_max_batch_bytes(100);
    assert!(commands.receive(&mut sensor, &mut Link::new(&cluster), MINUTE).unwrap().is_some());
    assert_eq!(boot(&CONFIG, &flash).status().delivered, 2);
}

#[test]
fn a_download_ends_at_the_timeout_although_bytes_keep_coming() {
    let (cluster, partition, flash) = with_large_batch();
    let (mut link, start) = (Link::new(&cluster), cluster.now());
    link.reads_slowly = true;
    let timeout = Duration::from_millis(50);
    let result = receive(&mut boot(&CONFIG, &flash), &mut link, partition, 64, timeout);
    assert_eq!(result, (vec![], Err(Cause::TimedOut)));
    assert!(cluster.now() - start <= timeout + Duration::from_millis(2));
}

#[test]
fn the_offset_outlasts_firmware_that_names_a_missing_partition() {
    let ((cluster, partition), flash) = (cluster_for(Settings::default(), true), chip());
    post(&cluster, partition, &["a"]);
    assert_eq!(obey(&flash, &cluster, partition), ["a"]);
    let (_, result) = receive(&mut boot(&CONFIG, &flash), &mut Link::new(&cluster), 7, 64, MINUTE);
    assert_eq!(result, Err(Cause::Broker(ErrorCode::UnknownTopicOrPartition)));
    post(&cluster, partition, &["b"]);
    assert_eq!(obey(&flash, &cluster, partition), ["b"]);
}

#[test]
fn another_partition_does_not_inherit_the_connection_of_an_unfinished_wake() {
    for (first, second) in (0..3).flat_map(|first| [1, 2].map(|by| (first, (first + by) % 3))) {
        let ((cluster, _), flash) = (cluster_for(Settings::default(), true), chip());
        post(&cluster, first, &["a", "b"]);
        post(&cluster, second, &["c"]);
        let (mut sensor, mut link, buffer) =
            (boot(&CONFIG, &flash), Link::new(&cluster), &mut [0; 64]);
        let mut commands = Commands::new(COMMANDS, first, buffer).unwrap();
        assert!(commands.receive(&mut sensor, &mut link, MINUTE).unwrap().is_some());
        let before = cluster.requests(ApiKey::LIST_OFFSETS);
        assert_eq!(receive(&mut sensor, &mut link, second, 64, MINUTE), (vec!["c".into()], Ok(())));
        // The former leader would refuse the first one.
        assert_eq!(cluster.requests(ApiKey::LIST_OFFSETS), before + 1);
        assert_eq!(obey(&flash, &cluster, second), [""; 0]);
    }
}

#[test]
fn dead_addresses_do_not_hide_the_causes_of_both_topics() {
    let cluster = Cluster::new(Settings { creates_topics: false, ..Settings::default() });
    let missing = Cause::Broker(ErrorCode::UnknownTopicOrPartition);
    let config = Config::new("localhost:9092,dead:1,dead:2,dead:3,dead:4", TOPIC, b"boiler-7");
    for seconds in (200..800).step_by(30) {
        let mut sensor = boot(&config, &chip());
        sensor.send(b"1").unwrap();
        let (mut link, buffer) = (Link::new(&cluster), &mut [0; 64]);
        let mut commands = Commands::new(COMMANDS, 0, buffer).unwrap();
        let result = commands.receive(&mut sensor, &mut link, Duration::from_secs(seconds));
        assert_eq!((result.err(), commands.cause()), (Some(missing), Some(missing)), "{seconds} s");
    }
}

#[test]
fn settings_that_cannot_work_are_refused() {
    assert_eq!(Commands::new("a b", 0, &mut [0; 64]).err(), Some(Cause::InvalidTopic));
    assert_eq!(Commands::new("a", 0, &mut [0; 13]).err(), Some(Cause::BufferTooSmall));
}
