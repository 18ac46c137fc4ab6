//! Errors that last: those that a new producer id ends, and those that need a person.

use crate::rig::*;
use kafka_codec::ApiKey;
use kafka_sensor::sasl::Plain;
use kafka_sensor::{Action, Cause, Commands, Config, Doubt, ErrorCode, Modem};
use kafka_sim::{Cluster, Effect, Fault, Service, Settings};
use std::time::Duration;

#[test]
fn a_producer_id_that_is_refused_for_good_is_replaced() {
    for (effect, service, uncertain) in [
        (None, None, 0),
        (Some(Effect::CutResponse(0)), None, 0),
        (Some(Effect::CutRequest), None, 0),
        (None, Some(Service::EventHubs), 0),
        (Some(Effect::CutRequest), Some(Service::EventHubs), 1),
    ] {
        let (cluster, flash, config) = (cluster(), chip(), CONFIG.producer_id_expiration(DAY));
        service.into_iter().for_each(|service| cluster.imitate(service));
        wake(&config, &flash, &cluster, &["1"]);
        let mut sensor = boot(&config, &flash);
        sensor.send(b"2").unwrap();
        effect.into_iter().for_each(|effect| leave_in_doubt(&mut sensor, &cluster, effect));
        cluster.invalidate_producer_ids();
        let status = wake(&config, &flash, &cluster, &["3"]);
        assert_eq!((log(&cluster).concat(), status.uncertain), ("123".into(), uncertain));
        assert_eq!((cluster.requests(ApiKey::INIT_PRODUCER_ID), cluster.complaints()), (2, vec![]));
    }
}

#[test]
fn a_batch_in_doubt_is_counted_if_its_id_is_gone_and_the_log_is_unreadable() {
    let (cluster, flash, config) = (cluster(), chip(), CONFIG.producer_id_expiration(DAY));
    let mut sensor = boot(&config, &flash);
    sensor.send(b"1").unwrap();
    leave_in_doubt(&mut sensor, &cluster, Effect::CutResponse(0));
    cluster.invalidate_producer_ids();
    cluster.set_readable(TOPIC, false);
    let status = wake(&config, &flash, &cluster, &[]);
    assert_eq!((log(&cluster).concat(), status.uncertain), ("11".into(), 1));
    assert_eq!(status.doubt, Some(Doubt::Unreadable));
}

#[test]
fn each_error_of_produce_leads_to_new_metadata_or_a_new_producer_id() {
    use ErrorCode::*;
    let about_the_producer = [45, 47, 48, 49, 52, 59, 90, 105, 120];
    for number in (-1..=140).filter(|number| *number != 0) {
        let (code, cluster, flash) = (ErrorCode::from_code(number), cluster(), chip());
        wake(&CONFIG, &flash, &cluster, &["1"]);
        let metadata = cluster.requests(ApiKey::METADATA);
        cluster.plan([Fault::at(ApiKey::PRODUCE, Effect::Refuse(code))]);
        let mut sensor = boot(&CONFIG, &flash);
        sensor.send(b"2").unwrap();
        flush(&mut sensor, &cluster).or_else(|_| flush(&mut sensor, &cluster)).unwrap();
        match code {
            DuplicateSequenceNumber => assert_eq!(sensor.status().delivered, 2),
            MessageTooLarge | RecordListTooLarge | InvalidRecord => {
                assert_eq!(sensor.status().refusal, Some(code))
            }
            _ => {
                assert_eq!(log(&cluster), ["1", "2"], "{code}");
                assert!(cluster.requests(ApiKey::METADATA) > metadata || code == InvalidTimestamp);
            }
        }
        let has_new_id = cluster.requests(ApiKey::INIT_PRODUCER_ID) == 2;
        assert_eq!(has_new_id, about_the_producer.contains(&number), "{code}");
        assert_eq!(sensor.status().uncertain > 0, matches!(number, 45 | 47), "{code}");
    }
}

#[test]
fn a_refusal_that_needs_a_person_ends_the_wake_early() {
    use ErrorCode::*;
    type Case = (fn(&Cluster), &'static str, ErrorCode, [bool; 2]);
    // The flags tell whether the readings and the commands get through.
    let cases: [Case; 7] = [
        (|_| {}, "wrong", SaslAuthenticationFailed, [false, false]),
        (|c| c.set_writable(TOPIC, false), "secret", TopicAuthorizationFailed, [false, true]),
        (|c| c.set_readable(COMMANDS, false), "secret", TopicAuthorizationFailed, [true, false]),
        (|c| c.delete_topic(TOPIC), "secret", UnknownTopicOrPartition, [false, true]),
        (|c| c.delete_topic(COMMANDS), "secret", UnknownTopicOrPartition, [true, false]),
        (
            |c| (c.set_writable(TOPIC, false), c.set_readable(COMMANDS, false)).0,
            "secret",
            TopicAuthorizationFailed,
            [false, false],
        ),
        (
            |c| (c.delete_topic(TOPIC), c.delete_topic(COMMANDS)).0,
            "secret",
            UnknownTopicOrPartition,
            [false, false],
        ),
    ];
    for (change, password, code, expected) in cases {
        for shares_leader in [true, false] {
            let users = vec![("sensor".into(), "secret".into())];
            let (cluster, partition) =
                cluster_for(Settings { users, ..Settings::default() }, shares_leader);
            let flash = chip();
            let run = |password| {
                let (mut sensor, mut link) = (boot(&CONFIG, &flash), Link::new(&cluster));
                let (mut buffer, mut has_command) = ([0; 64], false);
                let mut commands = Commands::new(COMMANDS, partition, &mut buffer).unwrap();
                sensor.send(b"1").unwrap();
                let login = || Plain { username: "sensor", password };
                loop {
                    match commands.receive_with_sasl(&mut sensor, &mut link, MINUTE, login) {
                        Ok(Some(_)) => has_command = true,
                        end => break (end.err(), [sensor.status().waiting == 0, has_command]),
                    }
                }
            };
            post(&cluster, partition, &["a"]);
            assert_eq!(run("secret"), (Option::None, [true, true]));
            change(&cluster);
            for _ in 0..4 {
                cluster.advance(MINUTE);
                let (before, start) = (cluster.traffic().connections, cluster.now());
                assert_eq!(run(password), (Some(Cause::Broker(code)), expected));
                let (count, took) = (cluster.traffic().connections - before, cluster.now() - start);
                assert!(count <= 4 && took <= Duration::from_secs(15), "{code}: {count}, {took:?}");
            }
            assert_eq!((cluster.traffic().open_connections, cluster.complaints()), (0, vec![]));
        }
    }
}

#[test]
fn a_topic_that_is_being_created_works_in_the_first_wake() {
    for millis in [1, 500, 5_500] {
        let (cluster, flash) = (cluster(), chip());
        cluster.delete_topic(TOPIC);
        let (mut sensor, mut link) = (boot(&CONFIG, &flash), Link::new(&cluster));
        link.on_write = Some(Box::new(|| {
            if cluster.now().as_millis() >= millis && cluster.leader(TOPIC, 0).is_none() {
                cluster.create_topic(TOPIC, 1);
            }
        }));
        sensor.send(b"1").unwrap();
        assert_eq!(sensor.flush(&mut link, MINUTE), Ok(()));
        assert!(cluster.traffic().connections <= 2);
    }
}

#[test]
fn a_wake_waits_for_a_missing_topic_only_once() {
    let ((cluster, partition), flash) = (cluster_for(Settings::default(), true), chip());
    cluster.delete_topic(TOPIC);
    // The commands keep the wake going.
    cluster.set_fetch_quota(Some(1));
    let mut sensor = boot(&CONFIG, &flash);
    sensor.send(b"1").unwrap();
    _ = receive(&mut sensor, &mut Link::new(&cluster), partition, 64, 10 * MINUTE);
    assert!(cluster.requests(ApiKey::METADATA) < 30, "{}", cluster.requests(ApiKey::METADATA));
}

#[test]
fn poll_backs_off_after_a_refusal_and_tries_again() {
    let (cluster, flash) = (cluster(), chip());
    cluster.set_writable(TOPIC, false);
    let (mut sensor, mut link) = (boot(&CONFIG, &flash), Link::new(&cluster));
    sensor.send(b"1").unwrap();
    let (mut input, mut len, mut sleeps) = ([0; 64], 0, Vec::new());
    loop {
        match sensor.poll(link.now(), &input[..std::mem::take(&mut len)], None) {
            Action::Connect { host, port, .. } => link.connect(host, port).unwrap(),
            Action::Write { bytes, .. } => embedded_io::Write::write_all(&mut link, bytes).unwrap(),
            Action::Read { .. } => len = embedded_io::Read::read(&mut link, &mut input).unwrap(),
            Action::Close => link.close(),
            Action::Sleep { millis } => {
                sleeps.push((millis / 30_000, sensor.status().cause));
                link.sleep(millis);
                cluster.set_writable(TOPIC, sleeps.len() == 2);
            }
            Action::Done => break,
        }
    }
    assert_eq!(sleeps, [(1, Some(Cause::Broker(ErrorCode::TopicAuthorizationFailed))); 2]);
    assert_eq!(log(&cluster), ["1"]);
}

#[test]
fn each_call_begins_with_a_short_backoff() {
    let (cluster, flash) = (cluster(), chip());
    let mut sensor = boot(&CONFIG, &flash);
    sensor.send(b"1").unwrap();
    cluster.set_online(false);
    assert!(flush(&mut sensor, &cluster).is_err());
    cluster.set_online(true);
    cluster.plan([Fault::new(Effect::CutRequest)]);
    assert_eq!(sensor.flush(&mut Link::new(&cluster), Duration::from_secs(1)), Ok(()));
}

#[test]
fn the_backoff_of_the_commands_does_not_delay_a_reading() {
    let ((cluster, partition), flash) = (cluster_for(Settings::default(), false), chip());
    let failing = Fault::at(ApiKey::LIST_OFFSETS, Effect::Refuse(ErrorCode::KafkaStorageError));
    let node = cluster.leader(COMMANDS, partition as i32);
    cluster.plan([Fault { count: 1_000, node, ..failing }]);
    cluster.plan([Fault { count: 5, ..Fault::at(ApiKey::PRODUCE, Effect::CutRequest) }]);
    let mut sensor = boot(&CONFIG, &flash);
    sensor.send(b"1").unwrap();
    // The five backoffs of the readings take 5 seconds at most.
    let (_, result) = receive(&mut sensor, &mut Link::new(&cluster), partition, 64, MINUTE / 10);
    assert_eq!(result, Err(Cause::Broker(ErrorCode::KafkaStorageError)));
    assert_eq!(log(&cluster), ["1"]);
}

#[test]
fn refusals_of_both_topics_end_the_wake_on_a_slow_link_with_dead_addresses() {
    // The live address leads neither partition, so the way to a leader outlasts the backoff of the other party.
    let config = Config::new("blackhole:1,blackhole:2,localhost:9094", TOPIC, b"boiler-7");
    for seconds in [1, 9, 14] {
        let (cluster, partition) = cluster_for(Settings::default(), false);
        cluster.set_link(kafka_sim::Link::default().round_trip(Duration::from_secs(seconds)));
        cluster.set_writable(TOPIC, false);
        cluster.set_readable(COMMANDS, false);
        let mut sensor = boot(&config, &chip());
        sensor.send(b"1").unwrap();
        // Each flush takes the readings further through the addresses, and leaves the commands where they are.
        for timeout in [1, 40, 100].repeat(4).into_iter().map(Duration::from_secs) {
            assert!(sensor.flush(&mut Link::new(&cluster), timeout).is_err());
            let before = cluster.traffic().connections;
            let (_, result) = receive(&mut sensor, &mut Link::new(&cluster), partition, 64, DAY);
            assert_eq!(result, Err(Cause::Broker(ErrorCode::TopicAuthorizationFailed)));
            let connections = cluster.traffic().connections - before;
            assert!(connections <= 8, "{connections} connections at {seconds} s");
        }
    }
}

#[test]
fn a_refused_reading_fails_one_call() {
    let (cluster, partition) = cluster_for(Settings::default(), true);
    cluster.configure_topic(TOPIC, "max.message.bytes", "200");
    let (sensor, link) = (&mut boot(&CONFIG, &chip()), &mut Link::new(&cluster));
    let refused = Err(Cause::Refused(ErrorCode::MessageTooLarge));
    [&[b'x'; 250][..], b"1"].iter().for_each(|value| sensor.send(value).unwrap());
    assert_eq!([sensor.flush(link, MINUTE), sensor.flush(link, MINUTE)], [refused, Ok(())]);

    sensor.send(&[b'x'; 250]).unwrap();
    post(&cluster, partition, &["on"]);
    assert_eq!(receive(sensor, link, partition, 64, MINUTE), (vec!["on".into()], refused));
    assert_eq!(receive(sensor, link, partition, 64, MINUTE), (vec![], Ok(())));
    assert_eq!((log(&cluster).concat(), sensor.status().refused), ("1".into(), 2));
}
