//! Devices that read topics.

use super::*;
use test_support::items::Items;

/// Returns a cluster with one broker, and a device that sends records to a topic.
fn start(partitions: i32) -> (Cluster, Run) {
    let cluster = Cluster::new(Settings { brokers: 1, ..Settings::default() });
    cluster.create_topic("readings", partitions);
    let sender = Run::new(&cluster, OPTIONS);
    (cluster, sender)
}

#[test]
fn deleted_records() {
    let (cluster, mut sender) = start(1);
    let mut run = Run::new(&cluster, OPTIONS);
    run.subscribe("readings");
    sender.send("20.5");
    sender.work(SECOND);
    run.work(3 * SECOND);
    for value in ["20.6", "20.7", "20.8", "20.9", "21.0"] {
        sender.send(value);
        sender.work(SECOND);
    }
    cluster.delete_records("readings", 0, 5);
    run.note("- was busy");
    run.work(3 * SECOND);
    check("records_that_are_deleted_before_they_are_read", &[&run]);
}

#[test]
fn positions_in_the_store() {
    let (cluster, mut sender) = start(2);
    let mut run = Run::new(&cluster, OPTIONS);
    run.store = Some(Disk::default());
    run.subscribe("readings");
    for value in ["20.5", "20.6"] {
        sender.send(value);
        work(&mut [&mut sender, &mut run], 5 * SECOND);
    }
    let mut again = run.restart();
    again.subscribe("readings");
    again.work(65 * SECOND);
    let mut last = again.restart();
    last.subscribe("readings");
    last.work(SECOND);
    check("a_consumer_that_loses_its_power", &[&run, &again, &last]);
}

#[test]
fn a_topic_that_was_made_anew() {
    let (cluster, mut sender) = start(1);
    ["a", "b", "c"].iter().for_each(|value| sender.send(value));
    sender.work(SECOND);
    let mut run = Run::new(&cluster, OPTIONS);
    run.store = Some(Disk::default());
    run.subscribe("readings");
    run.work(SECOND);
    let (cluster, mut sender) = start(1);
    sender.send("d");
    sender.work(SECOND);
    let mut again = run.restart_in(&cluster);
    again.subscribe("readings");
    again.work(SECOND);
    check("a_topic_that_was_made_anew", &[&run, &again]);
}

#[test]
fn two_topics() {
    let (cluster, mut sender) = start(1);
    cluster.create_topic("commands", 2);
    let mut run = Run::new(&cluster, OPTIONS);
    run.subscribe("readings");
    run.subscribe("commands");
    run.work(2 * SECOND);
    sender.send("20.5");
    sender.send_to("commands", Record::new(b"on"));
    work(&mut [&mut sender, &mut run], 2 * SECOND);
    check("a_consumer_of_two_topics", &[&run]);
}

/// The program gets the record again after a loss of power, since it has not committed it.
#[test]
fn a_record_in_hand() {
    let (cluster, mut sender) = start(2);
    for (partition, value) in [(0, "20.5"), (0, "20.6"), (1, "22.5"), (1, "22.6")] {
        let record = Record { partition: Some(partition), ..Record::new(value.as_bytes()) };
        sender.send_to("readings", record);
    }
    sender.work(SECOND);
    let mut run = Run::new(&cluster, OPTIONS);
    run.store = Some(Disk::default());
    run.subscribe("readings");
    let mut consumer = run.consumers.pop().unwrap();
    for _ in 0..3 {
        while !consumer.poll_commit() {
            run.step(SECOND);
        }
        while consumer.try_record().is_none() {
            run.step(SECOND);
        }
    }
    run.note("- works on the third record for a minute");
    run.work(70 * SECOND);
    let mut again = run.restart();
    again.subscribe("readings");
    again.work(SECOND);
    check("a_record_that_takes_a_minute", &[&run, &again]);
}

/// Records that are read while the rest of their batch arrives, since the memory has no room for all of it.
#[test]
fn a_large_batch() {
    for (name, effect) in [
        ("a_large_batch", Effect::Lag),
        ("a_large_batch_that_breaks_off", Effect::CutResponse(1_800)),
        ("a_large_batch_that_is_damaged", Effect::Corrupt),
    ] {
        let (cluster, _) = start(1);
        let mut sender = Run::with_memory::<16_384, 1, 0>(&cluster, OPTIONS);
        (0..6).for_each(|number| sender.send(&format!("{number:0400}")));
        sender.work(SECOND);
        cluster.plan([Fault::at(ApiKey::FETCH, effect)]);
        let mut run = Run::new(&cluster, OPTIONS);
        run.subscribe("readings");
        run.work(3 * SECOND);
        check(name, &[&run]);
    }
}

#[test]
fn a_topic_that_grows() {
    let (cluster, mut sender) = start(1);
    let mut run = Run::new(&cluster, OPTIONS);
    run.subscribe("readings");
    run.work(SECOND);
    cluster.add_partitions("readings", 1);
    sender.send_to("readings", Record { partition: Some(1), ..Record::new(b"20.5") });
    run.device.traffic.is_wanted = false;
    run.work(300 * SECOND);
    run.device.traffic.is_wanted = true;
    run.note("- has worked for 5 minutes");
    work(&mut [&mut sender, &mut run], 20 * SECOND);
    check("a_topic_that_grows", &[&run]);
}

#[test]
fn more_partitions_than_a_request_has() {
    let (cluster, mut sender) = start(10);
    sender.send_to("readings", Record { partition: Some(9), ..Record::new(b"20.5") });
    let mut run = Run::with_memory::<4096, 1, 10>(&cluster, OPTIONS);
    run.subscribe("readings");
    work(&mut [&mut sender, &mut run], 4 * SECOND);
    check("a_consumer_of_ten_partitions", &[&run]);
}

#[test]
fn new_records_only() {
    let (cluster, mut sender) = start(1);
    sender.send("20.5");
    sender.work(SECOND);
    let mut run = Run::new(&cluster, OPTIONS);
    run.work(SECOND);
    run.consumers.push(run.device.kafka.subscribe("readings", Start::Newest).unwrap());
    run.work(SECOND);
    sender.send("20.6");
    work(&mut [&mut sender, &mut run], SECOND);
    check("a_consumer_of_new_records", &[&run]);
}

#[test]
fn a_busy_program() {
    let (cluster, _) = start(1);
    let mut sender = Run::with_memory::<16_384, 1, 0>(&cluster, OPTIONS);
    (0..6).for_each(|number| sender.send(&format!("{number:0400}")));
    sender.work(SECOND);
    let mut run = Run::new(&cluster, OPTIONS);
    run.subscribe("readings");
    let consumer = run.consumers.pop().unwrap();
    run.work(70 * SECOND);
    run.consumers.push(consumer);
    run.note("- was busy");
    run.work(SECOND);
    check("a_program_that_is_busy_for_a_minute", &[&run]);
}

/// A record that is larger than the memory, while the connection breaks.
#[test]
fn a_long_record() {
    let (cluster, _) = start(1);
    let mut sender = Run::with_memory::<16_384, 1, 0>(&cluster, OPTIONS);
    ["20.5", &"x".repeat(3_000), "20.6"].iter().for_each(|value| sender.send(value));
    sender.work(SECOND);
    cluster.plan([Fault::at(ApiKey::FETCH, Effect::CutResponse(1_800))]);
    let mut run = Run::new(&cluster, OPTIONS);
    run.subscribe("readings");
    let mut consumer = run.consumers.pop().unwrap();
    let end = cluster.now() + SECOND;
    while cluster.now() < end {
        let mut buffer = [0; 700];
        let text = match consumer.try_rest(&mut buffer) {
            Some(Ok(0)) => consumer.try_poll(&mut buffer).as_ref().map(describe),
            rest => rest.map(|len| format!("- reads {} more bytes", len.unwrap())),
        };
        match text {
            Some(text) => run.note(&text),
            None => run.step(SECOND / 10),
        }
    }
    check("a_long_record_that_breaks_off", &[&run]);
}

#[test]
fn faults() {
    for (name, fault) in [
        ("a_damaged_batch", Fault::at(ApiKey::FETCH, Effect::Corrupt)),
        (
            "a_broker_that_is_mistaken_about_offsets",
            Fault {
                skip: 1,
                ..Fault::at(ApiKey::FETCH, Effect::Refuse(ErrorCode::OffsetOutOfRange))
            },
        ),
        ("an_answer_that_breaks_off", Fault::at(ApiKey::FETCH, Effect::CutResponse(150))),
        (
            "a_consumer_without_permission",
            Fault {
                count: 4,
                ..Fault::at(ApiKey::FETCH, Effect::Refuse(ErrorCode::TopicAuthorizationFailed))
            },
        ),
    ] {
        let (cluster, mut sender) = start(1);
        ["20.5", "20.6"].iter().for_each(|value| sender.send(value));
        sender.work(SECOND);
        cluster.plan([fault]);
        let mut run = Run::new(&cluster, OPTIONS);
        run.subscribe("readings");
        run.work(3 * SECOND);
        check(name, &[&run]);
    }
}
