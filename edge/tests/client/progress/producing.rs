//! Refused records, and topics that grow, vanish or are forbidden.

use super::*;
use kafka_codec::{ApiKey, ErrorCode};
use kafka_edge::{Outcome, Promise, Reason, SendError};
use kafka_sim::{Effect, Fault, Link};
use test_support::seeds::stride;

/// Sends `count` records, waiting for room, of which every `period`th is too large for the topic. Returns their outcomes.
fn send_oversized(count: usize, period: usize, disk: Option<Disk>) -> Vec<Outcome> {
    let cluster = cluster(1);
    cluster.create_topic("readings", 1);
    cluster.configure_topic("readings", "max.message.bytes", "200");
    let mut rig = Rig::new(&cluster, OPTIONS).with_store(disk);
    let (kafka, mut tickets) = (rig.device.kafka, Vec::new());
    rig.within(MINUTE, |_| {
        while tickets.len() < count {
            let len = if tickets.len() % period == 0 { 250 } else { 4 };
            let Ok(ticket) = kafka.try_send("readings", Record::new(&[b'x'; 250][..len])) else {
                return false;
            };
            assert!(!tickets.contains(&ticket));
            tickets.push(ticket);
        }
        true
    });
    rig.flush(MINUTE);
    let refused = count.div_ceil(period);
    assert_eq!(kafka.status().refused, refused as u64);
    assert_eq!(cluster.end_offset("readings", 0), (count - refused) as i64);
    tickets.into_iter().map(|ticket| kafka.try_outcome(ticket).unwrap()).collect()
}

#[test]
fn each_of_twenty_oversized_records_is_called_refused() {
    let refused = Outcome::Refused(Reason::TooLarge);
    for disk in [None, Some(Disk::default())] {
        assert_eq!(send_oversized(20, 1, disk), [refused; 20]);
    }
}

#[test]
fn more_refusals_than_a_device_remembers_never_make_one_delivered() {
    for disk in [None, Some(Disk::default())] {
        let outcomes = send_oversized(60, 2, disk);
        for (number, outcome) in outcomes.iter().enumerate() {
            let truth = [Outcome::Refused(Reason::TooLarge), Outcome::Delivered][number % 2];
            assert!([truth, Outcome::Unknown].contains(outcome), "{number}: {outcome:?}");
        }
        assert!(outcomes.contains(&Outcome::Unknown));
        // The newest ranges are exact.
        assert!(!outcomes[48..].contains(&Outcome::Unknown));
    }
}

#[test]
fn keys_follow_a_topic_that_grows_without_waking_an_idle_device() {
    for disk in [None, Some(Disk::default())] {
        let cluster = cluster(3);
        cluster.create_topic("readings", 2);
        let mut rig = Rig::new(&cluster, OPTIONS).with_store(disk);
        for partitions in [2, 6] {
            let keys: Vec<_> = (0..12).map(|number| format!("{number}-of-{partitions}")).collect();
            for key in keys.iter().map(String::as_bytes) {
                let record = Record { key: Some(key), ..Record::new(key) };
                rig.device.kafka.try_send("readings", record).unwrap();
            }
            rig.flush(MINUTE);
            for key in keys.into_iter().map(String::into_bytes) {
                let java = (murmur2::murmur2(&key, 0x9747_b28c) as i32 & i32::MAX) % partitions;
                assert!(cluster.values("readings", java).contains(&key));
            }
            cluster.add_partitions("readings", 4);
            let requests = cluster.traffic().requests;
            rig.work(60 * MINUTE);
            assert_eq!(cluster.traffic().requests, requests);
        }
    }
}

#[test]
fn an_invalid_topic_name_is_refused_at_once() {
    let cluster = Cluster::default();
    let mut rig = Rig::new(&cluster, OPTIONS);
    for name in ["site/1/alarms", "", ".", "..", "küche", &"x".repeat(250)] {
        assert_eq!(rig.device.kafka.try_send(name, Record::new(b"hot")), Err(SendError::Topics));
        assert_eq!(rig.causes(), [Cause::InvalidTopicName]);
    }
    rig.send("readings", "20.5");
    rig.flush(SECOND);
    assert_eq!(rig.device.kafka.status().delivered, 1);
}

#[test]
fn a_missing_or_forbidden_topic_stops_no_other() {
    for (exists, has_store) in [(false, false), (false, true), (true, false), (true, true)] {
        let cluster = cluster(3);
        cluster.create_topic("readings", 1);
        let mut error = ErrorCode::UnknownTopicOrPartition;
        if exists {
            cluster.create_topic("alarms", 1);
            cluster.set_writable("alarms", false);
            error = ErrorCode::TopicAuthorizationFailed;
        }
        let mut rig = Rig::new(&cluster, OPTIONS);
        // It is full several times over.
        rig.flash = has_store.then(|| Flash::blank(16).boot());
        let mut alarms = 0;
        for _ in 0..2_000 {
            alarms += i64::from(rig.device.kafka.try_send("alarms", Record::new(b"hot")).is_ok());
            rig.send("readings", "20.5");
            rig.work(SECOND);
        }
        rig.work(10 * SECOND);
        assert_eq!(cluster.end_offset("readings", 0), 2_000, "{error}, store: {has_store}");
        assert_eq!(rig.causes(), [Cause::Refused(error)]);

        // The alarms that were accepted have waited.
        if !exists {
            cluster.create_topic("alarms", 1);
        }
        cluster.set_writable("alarms", true);
        rig.flush(MINUTE);
        assert_eq!(cluster.end_offset("alarms", 0), alarms);
    }
}

/// The new topic knows no producer, so it takes the second of two batches in flight although it has refused the first.
#[test]
fn the_acknowledgement_of_a_later_batch_does_not_deliver_an_earlier_one() {
    let cluster = cluster(1);
    cluster.create_topic("readings", 1);
    let mut rig = Rig::new(&cluster, OPTIONS.batch_size(1));
    // Only batches with a timestamp are pipelined.
    rig.device.steps.set_time(rig.device.uptime, cluster.timestamp());
    rig.send("readings", "0");
    rig.flush(SECOND);
    cluster.delete_topic("readings");
    cluster.create_topic("readings", 1);
    append(&cluster, "readings", "other");
    cluster.plan([Fault::at(ApiKey::PRODUCE, Effect::Refuse(ErrorCode::NotLeaderOrFollower))]);
    // Both are on their way before the first response.
    cluster.set_link(Link::default().round_trip(SECOND));
    for value in ["1", "2"] {
        rig.send("readings", value);
        rig.work(SECOND / 10);
    }

    rig.flush(MINUTE);
    assert_eq!(log(&cluster, "readings", 0), "other 2 1 2");
    assert_eq!(rig.device.kafka.status().promise, Promise::AtLeastOnce);
}

#[test]
fn records_for_a_missing_partition_still_wait_after_a_restart() {
    let cluster = cluster(3);
    cluster.create_topic("readings", 3);
    let mut disk = Some(Disk::default());
    for boot in 0..3 {
        let mut rig = Rig::new(&cluster, OPTIONS).with_store(disk);
        if boot == 0 {
            ["a", "b"].iter().for_each(|value| _ = rig.send_to("readings", 7, value));
        }
        rig.work(MINUTE);
        assert_eq!(rig.device.kafka.status().delivered, 0, "boot {boot}");
        assert_eq!(rig.causes(), [Cause::Refused(ErrorCode::UnknownTopicOrPartition)]);
        disk = rig.disk;
    }
    cluster.add_partitions("readings", 5);
    Rig::new(&cluster, OPTIONS).with_store(disk).work(MINUTE);
    assert_eq!(log(&cluster, "readings", 7), "a b");
}

#[test]
fn missing_partitions_stop_no_other() {
    for has_store in [false, true] {
        let cluster = cluster(3);
        ["alarms", "readings"].iter().for_each(|topic| cluster.create_topic(topic, 1));
        let mut rig = Rig::new(&cluster, OPTIONS);
        rig.flash = has_store.then(|| Flash::blank(16).boot());
        // There are more of them than slots.
        (1..20).for_each(|partition| _ = rig.send_to("alarms", partition, "hot"));
        rig.work(MINUTE);
        for _ in 0..2_000 {
            let alarm = Record { partition: Some(1), ..Record::new(b"hot") };
            _ = rig.device.kafka.try_send("alarms", alarm);
            rig.send("readings", "20.5");
            rig.work(SECOND);
        }
        rig.work(10 * SECOND);
        assert_eq!(cluster.end_offset("readings", 0), 2_000, "store: {has_store}");
    }
}

#[test]
fn a_store_that_a_missing_topic_has_filled_in_an_outage_has_room_for_others() {
    for alarms in [1, 2, 50].into_iter().step_by(stride(2)) {
        let (cluster, chip) = (cluster(1), Flash::blank(16));
        cluster.create_topic("readings", 1);
        let mut stored = 0;
        for is_online in [false, true, true] {
            cluster.set_online(is_online);
            let mut rig = Rig::new(&cluster, OPTIONS);
            rig.flash = Some(chip.boot());
            let (kafka, mut tickets) = (rig.device.kafka, Vec::new());
            for _ in 0..1_000 {
                tickets.extend(kafka.try_send("readings", Record::new(b"20.5")));
                (0..alarms).for_each(|_| _ = kafka.try_send("alarms", Record::new(b"hot")));
                rig.work(SECOND);
            }
            rig.work(MINUTE);

            stored += tickets.into_iter().filter(|ticket| kafka.is_stored(*ticket)).count() as i64;
            assert!(is_online || kafka.status().is_store_full);
        }
        assert!(stored > 1_950, "{stored} beside {alarms}");
        assert_eq!(cluster.end_offset("readings", 0), stored);
    }
}

#[test]
fn stored_records_for_a_missing_partition_do_not_stop_their_own_topic() {
    for (burst, each_second) in [(10, 0), (0, 2), (0, 20)] {
        let cluster = cluster(1);
        ["alarms", "readings"].iter().for_each(|topic| cluster.create_topic(topic, 1));
        let mut rig = Rig::new(&cluster, OPTIONS);
        rig.flash = Some(Flash::blank(16).boot());
        let stray = Record { partition: Some(7), ..Record::new(b"lost") };
        for second in 0..1_000 {
            for _ in 0..if second == 0 { burst } else { each_second } {
                _ = rig.device.kafka.try_send("readings", stray);
            }
            _ = rig.device.kafka.try_send("readings", Record { partition: Some(0), ..stray });
            _ = rig.device.kafka.try_send("alarms", Record::new(b"hot"));
            rig.work(SECOND);
        }
        let counts = ["alarms", "readings"].map(|topic| cluster.end_offset(topic, 0));
        assert!(counts.iter().all(|count| *count > 950), "{counts:?} beside {each_second}");
    }
}

#[test]
fn stored_records_for_a_failing_partition_do_not_stop_their_own_topic() {
    let cluster = cluster(2);
    ["alarms", "readings"].iter().for_each(|topic| cluster.create_topic(topic, 2));
    let mut rig = Rig::new(&cluster, OPTIONS);
    rig.flash = Some(Flash::blank(16).boot());
    rig.send("alarms", "hot");
    rig.flush(MINUTE);
    let refusal = Fault::at(ApiKey::PRODUCE, Effect::Refuse(ErrorCode::NotEnoughReplicas));
    cluster.plan([Fault { node: cluster.leader("readings", 1), count: u32::MAX, ..refusal }]);
    (0..10).for_each(|_| _ = rig.send_to("readings", 1, "stuck"));
    for _ in 0..1_000 {
        rig.send_to("readings", 0, "20.5");
        rig.work(SECOND);
    }
    rig.work(MINUTE);
    assert_eq!(cluster.end_offset("readings", 0), 1_000);
}
