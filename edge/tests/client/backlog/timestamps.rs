//! Records with the time of their measurement.

use super::{Flash, OPTIONS, Rig, SECOND, cluster, log, reading};
use kafka_edge::{ApiKey, Cause, Outcome, Promise, Ram, Reason, Record, SendError, Store};
use kafka_sim::{Cluster, Effect, Link};

const HOUR: i64 = 3_600_000;
const DAY: i64 = 24 * HOUR;
const START_OF_2000: i64 = 946_684_800_000;
const START_OF_2020: i64 = 1_577_836_800_000;

fn flash() -> Flash<4, 1024> {
    Flash::blank(16)
}

fn timestamps(cluster: &Cluster) -> Vec<i64> {
    cluster.records("readings", 0, 0).iter().map(|record| record.timestamp).collect()
}

#[track_caller]
fn assert_recent(cluster: &Cluster, timestamp: i64) {
    assert!((0..60_000).contains(&(cluster.timestamp() - timestamp)), "{timestamp}");
}

#[test]
fn a_batch_mixes_own_timestamps_and_the_current_time() {
    let cluster = cluster(1, 1);
    let (mut rig, past) = (Rig::start(&cluster, Ram, OPTIONS), cluster.timestamp() - DAY);
    [past, -7, 0].iter().for_each(|time| _ = rig.send_at("readings", "20.5", *time));
    rig.flush();
    let [first, second, third] = timestamps(&cluster)[..] else { panic!("not three records") };
    assert_eq!((first, cluster.requests(ApiKey::PRODUCE)), (past, 1));
    assert_recent(&cluster, second);
    assert_recent(&cluster, third);
}

fn causes<S: Store>(rig: &Rig<S>) -> Vec<Cause> {
    rig.kafka.problems().map(|problem| problem.cause()).collect()
}

#[test]
fn a_clock_that_was_never_set_counts_as_none_until_it_is_set() {
    fn run(store: impl Store, unset: i64) {
        let cluster = cluster(1, 1);
        let mut rig = Rig::without_clock(&cluster, store, OPTIONS);
        rig.device.steps.set_time(rig.device.uptime, unset);
        rig.send("readings", "before");
        rig.flush();
        assert_eq!((timestamps(&cluster), causes(&rig)), (vec![-1], vec![Cause::ClockNotSet]));

        rig.device.steps.set_time(rig.device.now(), cluster.timestamp());
        rig.send("readings", "after");
        rig.flush();
        assert_recent(&cluster, timestamps(&cluster)[1]);
        assert_eq!(causes(&rig), []);
    }
    for unset in [0, 42_000, START_OF_2000 + HOUR, START_OF_2020 - 1] {
        run(Ram, unset);
        run(flash().boot(), unset);
    }
}

#[test]
fn an_uptime_or_a_time_in_seconds_counts_as_none() {
    let seconds = cluster(1, 1).timestamp() / 1_000;
    for (time, expected) in [
        (-1, None),
        (0, Some(Cause::ClockNotSet)),
        (42_000, Some(Cause::ClockNotSet)),
        (seconds, Some(Cause::ClockNotSet)),
        (START_OF_2020 - 1, Some(Cause::ClockNotSet)),
    ] {
        let cluster = cluster(1, 1);
        let mut rig = Rig::start(&cluster, flash().boot(), OPTIONS);
        rig.send_at("readings", "20.5", time);
        rig.flush();
        assert_recent(&cluster, timestamps(&cluster)[0]);
        assert_eq!(causes(&rig), Vec::from_iter(expected), "{time}");
    }
}

#[test]
fn a_batch_in_doubt_is_not_young_by_a_clock_that_was_never_set() {
    let (cluster, flash) = (cluster(1, 1), flash());
    let boot = || {
        let options = OPTIONS.producer_id_expiration(86_400 * SECOND, 86_400 * SECOND);
        let mut rig = Rig::without_clock(&cluster, flash.boot(), options.device_id(b"boiler-7"));
        rig.device.steps.set_time(rig.device.uptime, 60_000);
        rig
    };
    let mut rig = boot();
    rig.send("readings", "20.5");
    rig.interrupt_batch(Effect::CutResponse(0));
    // Each start has the same time, while the broker forgets the producer.
    cluster.advance(3_600 * SECOND);
    boot().flush();
    assert_eq!(log(&cluster, "readings"), ["20.5"]);
}

#[test]
fn timestamps_and_keys_survive_a_restart() {
    let (cluster, flash) = (cluster(1, 5), flash());
    let (mut rig, now) = (Rig::without_clock(&cluster, flash.boot(), OPTIONS), cluster.timestamp());
    let record = Record::keyed(b"garden", b"20.5");
    rig.kafka.try_send_at("readings", record, now).unwrap();
    rig.kafka.try_send("readings", record).unwrap();
    rig.keep();
    cluster.advance(7_200 * SECOND);
    Rig::start(&cluster, flash.boot(), OPTIONS).flush();
    let mut logs = (0..5).map(|index| cluster.records("readings", index, 0));
    let records = logs.find(|records| !records.is_empty()).unwrap();
    assert_eq!((records.len(), records[0].timestamp), (2, now));
    assert_recent(&cluster, records[1].timestamp);
}

#[test]
fn a_record_keeps_its_timestamp_if_its_partition_yields_its_slot() {
    let cluster = cluster(1, 1);
    let mut rig = Rig::start(&cluster, Ram, OPTIONS);
    for index in 1..=8 {
        let record = Record { partition: Some(index), ..Record::new(b"20.5") };
        rig.kafka.try_send_at("readings", record, START_OF_2020 + i64::from(index)).unwrap();
    }
    let alarm = rig.send("alarms", "fire");
    rig.until(|rig| rig.kafka.try_outcome(alarm).is_some());
    cluster.add_partitions("readings", 9);
    rig.flush();
    assert!((1..=8).all(|index| cluster.records("readings", index, 0)[0].timestamp
        == START_OF_2020 + i64::from(index)));
}

fn send_largest(store: impl Store) {
    let cluster = cluster(1, 1);
    let mut rig = Rig::start(&cluster, store, OPTIONS);
    rig.send("readings", "first");
    rig.flush();
    let error = rig.kafka.try_send_at("readings", Record::new(&[0; 4096]), START_OF_2020);
    let Err(SendError::TooLarge { limit }) = error else { panic!("{error:?}") };
    // The lengths of the key and the value, and the number of headers.
    let largest = "x".repeat(limit - 4);
    let too_large = format!("{largest}x");
    assert_eq!(
        rig.kafka.try_send_at("readings", Record::new(too_large.as_bytes()), START_OF_2020),
        error
    );
    [START_OF_2020, -1, 1, cluster.timestamp()]
        .iter()
        .for_each(|time| _ = rig.send_at("readings", &largest, *time));
    rig.flush();
    assert_eq!(log(&cluster, "readings")[1..], [largest.as_str(); 4]);
}

#[test]
fn a_record_at_the_size_limit_is_delivered() {
    send_largest(Ram);
    send_largest(flash().boot());
}

#[test]
fn a_retry_has_the_same_records_although_its_deltas_have_grown() {
    let cluster = cluster(1, 1);
    let mut rig = Rig::start(&cluster, Ram, OPTIONS);
    let (now, values) = (cluster.timestamp(), Vec::from_iter((0..60).map(reading)));
    for (number, value) in values.iter().enumerate() {
        rig.send_at("readings", value, if number == 0 { now } else { -1 });
    }
    rig.interrupt_batch(Effect::CutResponse(0));
    cluster.advance(1_800 * SECOND);
    rig.go_online();
    rig.flush();
    assert_eq!(log(&cluster, "readings"), values);
    assert_eq!(rig.kafka.status().promise, Promise::OnceWhileRunning);
}

fn refuse_future(store: impl Store) {
    let cluster = cluster(1, 1);
    let (mut rig, now) = (Rig::start(&cluster, store, OPTIONS), cluster.timestamp());
    let times = [-1, now - HOUR, now + 2 * HOUR, -1, i64::MAX, -1];
    let tickets = times.map(|time| rig.send_at("readings", "20.5", time));
    rig.flush();
    for (ticket, time) in tickets.iter().zip(times) {
        let outcome =
            if time > now { Outcome::Refused(Reason::Invalid) } else { Outcome::Delivered };
        assert_eq!(rig.kafka.try_outcome(*ticket), Some(outcome));
    }
    let found = timestamps(&cluster);
    assert_eq!((found.len(), found[1]), (4, now - HOUR));
    assert_recent(&cluster, found[3]);
}

#[test]
fn a_rejected_timestamp_costs_only_its_record() {
    refuse_future(Ram);
    refuse_future(flash().boot());
}

#[test]
fn a_wrong_clock_costs_no_record_with_a_good_timestamp() {
    let cluster = cluster(1, 1);
    let (mut rig, now) = (Rig::start(&cluster, Ram, OPTIONS), cluster.timestamp());
    rig.device.steps.set_time(rig.device.uptime, now + DAY);
    [now, -1, now].iter().for_each(|time| _ = rig.send_at("readings", "20.5", *time));
    rig.flush();
    assert_eq!(timestamps(&cluster), [now, -1, now]);
}

#[test]
fn batches_grow_again_if_a_rejected_timestamp_becomes_valid() {
    let cluster = cluster(1, 1);
    // A later version names the record, which is then refused at once.
    cluster.limit_api(ApiKey::PRODUCE, 3..=7);
    let (mut rig, now) = (Rig::start(&cluster, Ram, OPTIONS), cluster.timestamp());
    cluster.set_link(Link::default().round_trip(SECOND));
    [-1, -1, -1, -1, now + HOUR + 6_000]
        .iter()
        .for_each(|time| _ = rig.send_at("readings", "a", *time));
    rig.flush();
    let requests = cluster.requests(ApiKey::PRODUCE);
    assert_eq!((rig.kafka.status().delivered, requests), (5, 3));
    (0..20).for_each(|_| _ = rig.send("readings", "b"));
    rig.flush();
    assert_eq!(cluster.requests(ApiKey::PRODUCE), requests + 1);
}

#[test]
fn the_response_to_a_retry_does_not_set_the_clock() {
    let cluster = cluster(1, 1);
    let mut rig = Rig::start(&cluster, Ram, OPTIONS);
    rig.send_at("readings", "early", cluster.timestamp() + HOUR / 2);
    rig.interrupt_batch(Effect::CutResponse(0));
    rig.go_online();
    rig.flush();
    rig.send("readings", "now");
    rig.flush();
    assert_recent(&cluster, timestamps(&cluster)[1]);
}

/// Loses the response to a record that is `age` old, and returns the number of its copies and the promise after 20 minutes.
fn retry_backdated(store: impl Store, age: i64) -> (usize, Promise) {
    let cluster = cluster(1, 1);
    let mut rig = Rig::start(&cluster, store, OPTIONS);
    rig.send_at("readings", "20.5", cluster.timestamp() - age);
    rig.interrupt_batch(Effect::CutResponse(0));
    cluster.advance(1_200 * SECOND);
    rig.go_online();
    rig.flush();
    (log(&cluster, "readings").len(), rig.kafka.status().promise)
}

#[test]
fn a_broker_that_forgets_a_backdated_producer_causes_no_false_promise() {
    assert_eq!(retry_backdated(Ram, HOUR / 6), (1, Promise::OnceWhileRunning));
    assert_eq!(retry_backdated(Ram, 2 * DAY), (2, Promise::AtLeastOnce));
    assert_eq!(retry_backdated(flash().boot(), 2 * DAY), (1, Promise::Once));
}

#[test]
fn a_retry_without_a_store_is_uncertain_after_the_stated_expiration() {
    for (minutes, promise) in [(10, Promise::AtLeastOnce), (1_440, Promise::OnceWhileRunning)] {
        let (cluster, expiration) = (cluster(1, 1), minutes * 60 * SECOND);
        let options = OPTIONS.producer_id_expiration(expiration, 100 * expiration);
        let mut rig = Rig::start(&cluster, Ram, options);
        rig.send_at("readings", "20.5", cluster.timestamp());
        rig.interrupt_batch(Effect::CutRequest);
        // The client cannot tell this record from a first copy of its own.
        cluster.append("readings", 0, None, b"20.5");
        cluster.advance(1_200 * SECOND);
        rig.go_online();
        rig.flush();
        assert_eq!(rig.kafka.status().promise, promise);
    }
}

#[test]
fn only_recent_batches_are_pipelined() {
    for (age, is_pipelined) in [(HOUR / 6, true), (2 * DAY, false)] {
        let cluster = cluster(1, 1);
        let mut rig = Rig::start(&cluster, Ram, OPTIONS.batch_size(1));
        cluster.set_link(Link::default().round_trip(SECOND));
        (0..9).for_each(|_| _ = rig.send_at("readings", "20.5", cluster.timestamp() - age));
        let mut most = 0;
        rig.until(|rig| {
            most = most.max(rig.kafka.status().in_flight);
            rig.kafka.status().waiting() == 0
        });
        assert_eq!(most > 1, is_pipelined);
    }
}
