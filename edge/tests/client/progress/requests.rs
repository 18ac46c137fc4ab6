//! A request carries all partitions and topics of its broker.

use super::*;
use kafka_codec::ApiKey;
use kafka_edge::{Compression, Outcome, Promise, Reason};
use kafka_sim::{Effect, Fault, Link};

const TOPICS: [&str; 4] = ["a", "b", "c", "d"];

/// Returns a collector with slots for the topics, which have this number of partitions each.
fn collector<const N: usize>(partitions: i32, options: Options<'_>, disk: Option<Disk>) -> Rig {
    let cluster = cluster(1);
    TOPICS.iter().for_each(|topic| cluster.create_topic(topic, partitions));
    cluster.set_link(Link::default().round_trip(SECOND / 10));
    restart::<N>(&cluster, options, disk)
}

fn restart<const N: usize>(cluster: &Cluster, options: Options<'_>, disk: Option<Disk>) -> Rig {
    let device =
        Device::new(cluster, Box::leak(Box::new(Memory::<N, 128, 0>::new())), options.seed(7));
    let mut rig = Rig { cluster: cluster.clone(), device, disk, flash: None };
    rig.within(SECOND, |_| true);
    rig
}

/// Sends a value to each partition, with the topics in turns.
fn send_everywhere(rig: &Rig, value: &str) {
    for partition in 0..rig.cluster.partitions("a") {
        TOPICS.iter().for_each(|topic| _ = rig.send_to(topic, partition, value));
    }
}

#[track_caller]
fn assert_everywhere(rig: &Rig, values: &str) {
    for (topic, partition) in TOPICS
        .iter()
        .flat_map(|topic| (0..rig.cluster.partitions(topic)).map(move |index| (topic, index)))
    {
        assert_eq!(log(&rig.cluster, topic, partition), values, "{topic} {partition}");
    }
    assert_ne!(rig.device.kafka.status().promise, Promise::AtLeastOnce);
}

#[test]
fn first_records_for_a_hundred_partitions_take_one_request_of_each_kind() {
    for disk in [None, Some(Disk::default())] {
        let locates = u64::from(disk.is_some());
        let mut rig = collector::<65_536>(25, OPTIONS, disk);
        send_everywhere(&rig, "20.5");
        rig.flush(SECOND);
        assert_everywhere(&rig, "20.5");
        let requests = [ApiKey::METADATA, ApiKey::LIST_OFFSETS, ApiKey::PRODUCE];
        assert_eq!(requests.map(|api| rig.cluster.requests(api)), [1, locates, 1]);
        assert_eq!(rig.cluster.complaints(), []);
    }
}

#[test]
fn a_hundred_batches_in_doubt_are_settled_in_one_round_trip() {
    for effect in [Effect::CutRequest, Effect::CutResponse(0)] {
        let mut rig = collector::<65_536>(25, OPTIONS, Some(Disk::default()));
        rig.cluster.plan([Fault::at(ApiKey::PRODUCE, effect)]);
        send_everywhere(&rig, "20.5");
        rig.flush(2 * SECOND);
        assert_everywhere(&rig, "20.5");
        let requests = [ApiKey::LIST_OFFSETS, ApiKey::DESCRIBE_PRODUCERS, ApiKey::FETCH];
        assert_eq!(requests.map(|api| rig.cluster.requests(api)), [4, 1, 0]);
    }
}

#[test]
fn a_response_that_breaks_off_anywhere_loses_and_doubles_nothing() {
    for api in [ApiKey::PRODUCE, ApiKey::METADATA, ApiKey::LIST_OFFSETS, ApiKey::DESCRIBE_PRODUCERS]
    {
        for (len, has_store) in (0..400).step_by(13).flat_map(|len| [(len, false), (len, true)]) {
            let mut rig = collector::<8_192>(2, OPTIONS, has_store.then(Disk::default));
            let doubt = Fault::at(ApiKey::PRODUCE, Effect::CutResponse(0));
            rig.cluster
                .plan([Fault { count: 2, ..Fault::at(api, Effect::CutResponse(len)) }, doubt]);
            for value in ["1", "2"] {
                send_everywhere(&rig, value);
                rig.work(SECOND / 2);
            }
            rig.flush(MINUTE);
            assert_everywhere(&rig, "1 2");
        }
    }
}

#[test]
fn partitions_that_do_not_fit_into_a_request_get_the_next() {
    for (compression, has_store) in [Compression::NONE, Compression::LZ4]
        .into_iter()
        .flat_map(|codec| [(codec, false), (codec, true)])
    {
        let mut rig =
            collector::<6_144>(25, OPTIONS.compression(compression), has_store.then(Disk::default));
        rig.cluster.plan([Fault {
            skip: 2,
            count: 3,
            ..Fault::at(ApiKey::PRODUCE, Effect::CutResponse(0))
        }]);
        send_everywhere(&rig, "1");
        rig.flush(MINUTE);
        assert_everywhere(&rig, "1");
        assert!((6..30).contains(&rig.cluster.requests(ApiKey::PRODUCE)));
    }
}

#[test]
fn a_refused_batch_does_not_affect_the_others_in_its_request() {
    for disk in [None, Some(Disk::default())] {
        let mut rig = collector::<8_192>(1, OPTIONS, disk);
        rig.cluster.configure_topic("b", "max.message.bytes", "100");
        rig.cluster.set_writable("c", false);
        let tickets = TOPICS.map(|topic| rig.send(topic, &"x".repeat(100)));
        rig.work(5 * SECOND);
        let (delivered, refused) =
            (Some(Outcome::Delivered), Some(Outcome::Refused(Reason::TooLarge)));
        assert_eq!(
            tickets.map(|ticket| rig.device.kafka.try_outcome(ticket)),
            [delivered, refused, None, delivered]
        );
        assert_eq!(TOPICS.map(|topic| rig.cluster.end_offset(topic, 0)), [1, 0, 0, 1]);
    }
}

#[test]
fn records_without_a_key_can_be_spread_evenly() {
    for has_store in [false, true] {
        let options = OPTIONS.spread_keyless(true);
        let mut rig = collector::<65_536>(6, options, has_store.then(Disk::default));
        for _ in 0..18 {
            TOPICS.iter().for_each(|topic| _ = rig.send(topic, "x"));
        }
        if has_store {
            // The store keeps the choice, also for a program that does not spread.
            rig.within(SECOND, |_| true);
            rig = restart::<65_536>(&rig.cluster.clone(), OPTIONS, rig.disk.take());
        }
        rig.flush(MINUTE);
        assert_everywhere(&rig, "x x x");
    }
}

#[test]
fn new_topics_share_their_syncs_and_requests() {
    let costs = |topics: usize| {
        let cluster = Cluster::new(Settings::default());
        let mut rig = restart::<65_536>(&cluster, OPTIONS, Some(Disk::default()));
        (0..topics).for_each(|topic| _ = rig.send(&format!("t{topic}"), "20.5"));
        assert!(rig.within(SECOND, |rig| rig.device.kafka.status().stored == topics as u64));
        let syncs = rig.disk.as_ref().unwrap().syncs;
        rig.flush(MINUTE);
        (syncs, cluster.requests(ApiKey::METADATA), cluster.requests(ApiKey::PRODUCE))
    };
    assert_eq!(costs(100), costs(2));
}

/// A request of 256 KiB would take longer than the link lasts.
#[test]
fn requests_shrink_to_what_a_slow_link_carries_between_its_cuts() {
    // The memory is built on the stack.
    std::thread::Builder::new()
        .stack_size(32 << 20)
        .spawn(drain_through_cuts)
        .unwrap()
        .join()
        .unwrap();
}

fn drain_through_cuts() {
    for (partitions, has_store) in [(1, false), (1, true), (25, false), (25, true)] {
        let mut rig = collector::<{ 1 << 20 }>(partitions, OPTIONS, has_store.then(Disk::default));
        rig.disk.iter_mut().for_each(|disk| disk.room = usize::MAX);
        rig.cluster.set_link(Link::default().round_trip(SECOND / 2).bandwidth(6_000));
        let value = "x".repeat(100);
        for number in 0..2_500 {
            rig.send_to("a", number % partitions, &value);
            rig.within(SECOND, |_| true);
        }
        let is_done = (0..10).any(|_| {
            let is_done = rig.within(30 * SECOND, |rig| rig.device.kafka.status().waiting() == 0);
            rig.cluster.strike(rig.cluster.brokers()[0].0, Effect::Crash, SECOND);
            is_done
        });
        assert!(is_done, "{partitions} {has_store}: {}", rig.device.kafka.status());
        assert_eq!(
            (0..partitions).map(|index| rig.cluster.end_offset("a", index)).sum::<i64>(),
            2_500
        );
    }
}
