//! Problems are reported for as long as they last, and no longer.

use embassy_futures::{block_on, poll_once};
use kafka_codec::{ApiKey, ErrorCode};
use kafka_edge::{Activity, Cause, Kafka, Limit, Memory, Options, Record, Start};
use kafka_sim::{Cluster, Effect, Fault, Release, Settings};
use std::time::Duration;
use test_support::device::Device;
use test_support::disk::Disk;

const SECOND: Duration = Duration::from_secs(1);
const OPTIONS: Options<'_> = Options::new("localhost:9092");

/// Returns the cause of the newest problem.
pub(crate) fn newest_cause(kafka: Kafka<'_>) -> Option<Cause> {
    kafka.problems().next().map(|problem| problem.cause())
}

fn start(brokers: u16, options: Options<'_>) -> (Cluster, Device<'static>) {
    let cluster = Cluster::new(Settings { brokers, creates_topics: false, ..Settings::default() });
    cluster.create_topic("readings", 1);
    let device = Device::new(&cluster, Box::leak(Box::new(Memory::<4096>::new())), options);
    (cluster, device)
}

fn work(cluster: &Cluster, device: &mut Device<'_>, time: Duration) {
    let end = cluster.now() + time;
    while cluster.now() < end {
        device.step(SECOND / 10);
    }
}

/// Delivers a reading, and returns the cause of the newest problem right after its acknowledgement.
fn deliver(cluster: &Cluster, device: &mut Device<'_>) -> Option<Cause> {
    let ticket = device.kafka.try_send("readings", Record::new(b"20.5")).unwrap();
    let end = cluster.now() + 60 * SECOND;
    while device.kafka.try_outcome(ticket).is_none() {
        device.step(SECOND / 10);
        assert!(cluster.now() < end, "{}", device.kafka.status());
    }
    newest_cause(device.kafka)
}

#[test]
fn a_missing_topic_is_reported_until_it_exists() {
    let (cluster, mut device) = start(1, OPTIONS);
    device.kafka.try_send("alarms", Record::new(b"hot")).unwrap();
    work(&cluster, &mut device, 600 * SECOND);
    assert_eq!(
        deliver(&cluster, &mut device),
        Some(Cause::Refused(ErrorCode::UnknownTopicOrPartition))
    );
    cluster.create_topic("alarms", 1);
    work(&cluster, &mut device, 20 * SECOND);
    assert_eq!(device.kafka.status().problem, None);
}

#[test]
fn an_acknowledgement_does_not_end_the_problems_of_a_consumer() {
    for (api, error) in [
        (ApiKey::FETCH, ErrorCode::TopicAuthorizationFailed),
        (ApiKey::OFFSET_COMMIT, ErrorCode::TopicAuthorizationFailed),
        (ApiKey::FIND_COORDINATOR, ErrorCode::GroupAuthorizationFailed),
    ] {
        let (cluster, mut device) = start(1, OPTIONS.group_id("heaters"));
        cluster.create_topic("commands", 1);
        cluster.plan([Fault { count: 12, ..Fault::at(api, Effect::Refuse(error)) }]);
        let _commands = device.kafka.subscribe("commands", Start::Oldest).unwrap();
        work(&cluster, &mut device, 10 * SECOND);
        assert_eq!(deliver(&cluster, &mut device), Some(Cause::Refused(error)), "{api:?}");
        work(&cluster, &mut device, 150 * SECOND);
        assert_eq!(device.kafka.status().problem, None, "{api:?}");
    }
}

#[test]
fn a_subscription_without_room_is_an_error_and_leaves_no_problem() {
    let (cluster, mut device) = start(1, OPTIONS);
    let refusal = device.kafka.subscribe(&"x".repeat(249), Start::Oldest).err();
    assert_eq!(refusal, Some(Cause::Limit(Limit::TopicNames)));
    assert_eq!(deliver(&cluster, &mut device), None);
}

#[test]
fn a_broker_is_no_longer_reported_once_others_have_taken_over() {
    for node in 1..=3 {
        let (cluster, mut device) = start(3, OPTIONS);
        deliver(&cluster, &mut device);
        cluster.strike(node, Effect::Crash, 3_600 * SECOND);
        assert_eq!(deliver(&cluster, &mut device), None);
    }
}

#[test]
fn a_refused_record_is_reported_for_five_minutes() {
    let (cluster, mut device) = start(1, OPTIONS);
    cluster.create_topic("images", 1);
    cluster.configure_topic("images", "max.message.bytes", "100");
    device.kafka.try_send("images", Record::new(&[0; 200])).unwrap();
    work(&cluster, &mut device, 290 * SECOND);
    assert_eq!(deliver(&cluster, &mut device), Some(Cause::Refused(ErrorCode::MessageTooLarge)));
    work(&cluster, &mut device, 20 * SECOND);
    assert_eq!(deliver(&cluster, &mut device), None);
}

#[test]
fn a_refused_record_stays_reported_while_its_partition_takes_others() {
    for error in [ErrorCode::InvalidTimestamp, ErrorCode::MessageTooLarge] {
        let (cluster, mut device) = start(1, OPTIONS);
        cluster.configure_topic("readings", "max.message.bytes", "200");
        let (value, timestamp) = match error {
            ErrorCode::InvalidTimestamp => (&[0; 1][..], cluster.timestamp() * 1_000),
            _ => (&[0; 300][..], cluster.timestamp()),
        };
        device.kafka.try_send_at("readings", Record::new(value), timestamp).unwrap();
        assert_eq!(deliver(&cluster, &mut device), Some(Cause::Refused(error)));
        work(&cluster, &mut device, 290 * SECOND);
        assert_eq!(deliver(&cluster, &mut device), Some(Cause::Refused(error)));
        assert_eq!(problems(&device).len(), 1);
        work(&cluster, &mut device, 20 * SECOND);
        assert_eq!(deliver(&cluster, &mut device), None);
    }
}

#[test]
fn a_store_is_reported_until_it_works_again() {
    let ((_, mut device), mut disk) = (start(1, OPTIONS), Disk::default());
    for (calls, cause) in [(0, Some(Cause::StoreFailed)), (u32::MAX, None)] {
        disk.power.set(calls);
        block_on(device.steps.keep(&mut disk));
        assert_eq!(newest_cause(device.kafka), cause);
    }
}

/// The failure meets each call that drains a full store in turn.
#[test]
fn an_operation_that_failed_is_repeated() {
    for calls in 0..40 {
        let ((cluster, mut device), mut disk) = (start(1, OPTIONS), Disk::default());
        for _ in 0..110 {
            device.kafka.try_send("readings", Record::new(b"")).unwrap();
            block_on(device.steps.keep(&mut disk));
        }
        disk.power.set(calls);
        while device.kafka.status().waiting() > 0 {
            block_on(device.steps.keep(&mut disk));
            if disk.power.get() == 0 {
                disk.power.set(u32::MAX);
            }
            device.step(SECOND / 10);
            assert!(cluster.now() < 60 * SECOND, "{calls}: {}", device.kafka.status());
        }
        assert_eq!(cluster.values("readings", 0).len(), 110);
    }
}

fn problems(device: &Device<'_>) -> Vec<String> {
    let status = device.kafka.status();
    assert_eq!(status.problem, device.kafka.problems().next());
    let mut problems: Vec<_> = device.kafka.problems().map(|problem| problem.to_string()).collect();
    problems.sort();
    problems
}

#[test]
fn problems_name_their_topics_partitions_and_limits() {
    let (cluster, mut device) = start(1, OPTIONS);
    cluster.create_topic("commands", 9);
    let _commands = device.kafka.subscribe("commands", Start::Oldest).unwrap();
    device.kafka.try_send("alarms", Record::new(b"hot")).unwrap();
    device
        .kafka
        .try_send("readings", Record { partition: Some(4), ..Record::new(b"20.5") })
        .unwrap();
    work(&cluster, &mut device, 10 * SECOND);
    let expected = [
        "consume, topic commands: not enough slots for partitions to consume",
        "metadata, topic alarms: UNKNOWN_TOPIC_OR_PARTITION (3)",
        "produce, topic readings, partition 4: UNKNOWN_TOPIC_OR_PARTITION (3)",
    ];
    assert_eq!(problems(&device), expected);
}

#[test]
fn problems_name_their_brokers() {
    let (cluster, mut device) = start(1, Options::new("nowhere:1,localhost:port"));
    device.kafka.try_send("readings", Record::new(b"20.5")).unwrap();
    work(&cluster, &mut device, SECOND);
    let expected = [
        "connection, address localhost:port: the address is not a host of up to 253 bytes and a port, such as kafka-1:9092",
        "connection, address nowhere:1: no connection (NotConnected)",
    ];
    assert_eq!(problems(&device), expected);

    // The broker responds to everything else.
    let (cluster, mut device) = start(1, OPTIONS);
    cluster.plan([Fault { count: 3, ..Fault::at(ApiKey::PRODUCE, Effect::Silence) }]);
    device.kafka.try_send("readings", Record::new(b"20.5")).unwrap();
    work(&cluster, &mut device, 40 * SECOND);
    let status = device.kafka.status();
    let expected = "1 taken, 0 delivered; connection, broker 1, address localhost:9092, API Produce: timed out";
    assert_eq!(status.to_string(), expected);
    assert!(poll_once(device.kafka.status_changed(&status)).is_pending());
    // The third timeout takes a minute.
    work(&cluster, &mut device, 60 * SECOND);
    assert_eq!(deliver(&cluster, &mut device), None);
    assert!(poll_once(device.kafka.status_changed(&status)).is_ready());
}

/// A firmware update has made the memory smaller.
#[test]
fn a_stored_record_that_fits_no_request_is_reported_and_kept() {
    let ((cluster, mut before), mut disk) = (start(1, OPTIONS), Disk::default());
    before.kafka.try_send("readings", Record::new(&[7; 450])).unwrap();
    block_on(before.steps.keep(&mut disk));
    let mut run = |mut device: Device<'_>| {
        for _ in 0..100 {
            block_on(device.steps.keep(&mut disk));
            device.step(SECOND);
        }
        device.kafka.status()
    };
    let problem = run(Device::new(&cluster, &mut Memory::<2048>::new(), OPTIONS)).problem.unwrap();
    assert_eq!(
        (problem.activity(), problem.cause()),
        (Activity::Produce, Cause::Limit(Limit::RequestBuffer))
    );
    assert_eq!(run(Device::new(&cluster, &mut Memory::<4096>::new(), OPTIONS)).waiting(), 0);
    assert_eq!(cluster.values("readings", 0), [[7; 450]]);
}

#[test]
fn heartbeats_do_not_hide_requests_that_always_time_out() {
    for api in [
        ApiKey::PRODUCE,
        ApiKey::FETCH,
        ApiKey::LIST_OFFSETS,
        ApiKey::OFFSET_FETCH,
        ApiKey::INIT_PRODUCER_ID,
    ] {
        // The program does not poll.
        let options = OPTIONS.group_id("heaters").max_poll_interval(3_600 * SECOND);
        let (cluster, mut device) = start(1, options);
        cluster.plan([Fault { count: 5, ..Fault::at(api, Effect::Silence) }]);
        let _readings = device.kafka.subscribe("readings", Start::Oldest).unwrap();
        device.kafka.try_send("readings", Record::new(b"20.5")).unwrap();
        work(&cluster, &mut device, 50 * SECOND);
        let problem = device.kafka.status().problem.map(|problem| (problem.api(), problem.cause()));
        assert_eq!(problem, Some((Some(api), Cause::TimedOut)));
        // The timeout doubles each time.
        work(&cluster, &mut device, 500 * SECOND);
        assert_eq!(device.kafka.status().problem, None);
    }
}

#[test]
fn the_fallback_to_the_classic_protocol_is_no_problem_during_the_join() {
    let cluster = Cluster::new(Settings { release: Release::V3_9, ..Settings::default() });
    cluster.create_topic("commands", 1);
    cluster.plan([Fault { skip: 1, ..Fault::at(ApiKey::JOIN_GROUP, Effect::Delay) }]);
    let mut memory: Memory<4096> = Memory::new();
    let mut device = Device::new(&cluster, &mut memory, OPTIONS.group_id("heaters"));
    let _commands = device.kafka.subscribe("commands", Start::Oldest).unwrap();
    work(&cluster, &mut device, 5 * SECOND);
    assert_eq!((cluster.faults()[0].count, device.kafka.status().problem), (0, None));
}
