//! The opening and closing of connections.

use crate::status::newest_cause;
use embassy_futures::{block_on, poll_once};
use kafka_codec::api::api_versions::ApiVersionsResponse;
use kafka_codec::api::produce::ProduceResponse;
use kafka_codec::frame::{self, ResponseHeader};
use kafka_edge::{Cause, Line, Memory, Options, Ram, Record, Start, Store};
use kafka_sim::{Cluster, Release, Settings};
use std::time::Duration;
use test_support::device::{Device, UPTIME};
use test_support::disk::Disk;
use test_support::items::Items;

const SECOND: Duration = Duration::from_secs(1);
const OPTIONS: Options<'_> = Options::new("localhost:9092");

fn device(cluster: &Cluster, options: Options<'_>) -> Device<'static> {
    Device::new(cluster, Box::leak(Box::new(Memory::<4096>::new())), options)
}

fn work(cluster: &Cluster, device: &mut Device<'_>, time: Duration) {
    work_with(cluster, device, &mut Ram, time);
}

fn work_with(cluster: &Cluster, device: &mut Device<'_>, store: &mut impl Store, time: Duration) {
    let end = cluster.now() + time;
    while cluster.now() < end {
        block_on(device.steps.keep(store));
        device.step((end - cluster.now()).min(SECOND));
    }
}

#[test]
fn an_unsolicited_response_closes_the_connection() {
    for batches in 1..20 {
        let cluster = Cluster::new(Settings { brokers: 1, ..Settings::default() });
        cluster.create_topic("readings", 1);
        let mut device = device(&cluster, OPTIONS);
        for _ in 0..batches {
            device.kafka.try_send("readings", Record::new(b"20.5")).unwrap();
            work(&cluster, &mut device, SECOND / 10);
        }
        // The id of the next request. ApiVersions, Metadata and InitProducerId came before the batches.
        let header = ResponseHeader { correlation_id: 3 + batches, ..Default::default() };
        let mut out = [0; 100];
        // It looks like the response to the request eight before.
        let response = match header.correlation_id {
            8 => frame::encode_response(0, &header, &ApiVersionsResponse::default(), &mut out),
            _ => frame::encode_response(8, &header, &ProduceResponse::default(), &mut out),
        };
        let step = device.steps.poll(UPTIME + cluster.now(), response.unwrap(), &mut [0; 100]);
        assert_eq!(step.line, Line::Close, "after {batches} batches");
        assert_eq!(newest_cause(device.kafka), Some(Cause::Disconnected));

        device.kafka.try_send("readings", Record::new(b"20.6")).unwrap();
        work(&cluster, &mut device, SECOND);
        assert_eq!(cluster.values("readings", 0).len(), batches as usize + 1);
    }
}

#[test]
fn a_join_outlasts_a_slow_rebalance() {
    let cluster =
        Cluster::new(Settings { brokers: 1, release: Release::V3_9, ..Settings::default() });
    cluster.create_topic("commands", 1);
    let options = OPTIONS.group_id("heaters");
    let mut silent = device(&cluster, options);
    let _silent_commands = silent.kafka.subscribe("commands", Start::Oldest).unwrap();
    silent.kafka.try_send("commands", Record::new(b"open")).unwrap();
    work(&cluster, &mut silent, SECOND);

    // The coordinator holds the response until the session of the first member has timed out.
    let mut joining = device(&cluster, options);
    let mut commands = joining.kafka.subscribe("commands", Start::Oldest).unwrap();
    while commands.try_record().is_none() {
        joining.step(SECOND);
        assert_ne!(newest_cause(joining.kafka), Some(Cause::TimedOut), "{:?}", cluster.now());
        assert!(cluster.now() < 60 * SECOND);
    }
    assert!(cluster.now() > 40 * SECOND);
    assert_eq!(joining.opened, 1);
}

#[test]
fn a_closed_connection_opens_only_when_a_batch_is_due() {
    check_linger(&mut Ram);
    check_linger(&mut Disk::default());
}

fn check_linger(store: &mut impl Store) {
    let cluster = Cluster::new(Settings { brokers: 1, ..Settings::default() });
    cluster.create_topic("readings", 1);
    let mut device = device(&cluster, OPTIONS.linger(600 * SECOND).batch_size(200));
    let kafka = device.kafka;
    let send = |value: &[u8]| kafka.try_send("readings", Record::new(value)).unwrap();
    // Returns the number of connections and of deliveries in this time.
    let mut during = |seconds: u32| {
        let (opened, delivered) = (device.opened, kafka.status().delivered);
        work_with(&cluster, &mut device, store, seconds * SECOND);
        (device.opened - opened, kafka.status().delivered - delivered)
    };
    send(b"needs metadata");
    during(1_000);

    send(b"lingers");
    assert_eq!(during(300), (0, 0));
    send(b"joins the batch");
    assert_eq!([during(299), during(5), during(400)], [(0, 0), (1, 2), (0, 0)]);

    send(b"is flushed");
    assert_eq!(during(10), (0, 0));
    while poll_once(kafka.flush()).is_pending() {
        during(1);
        assert!(cluster.now() < 2_020 * SECOND);
    }
    during(400);

    send(&[b'x'; 200]);
    assert_eq!(during(2), (1, 1), "a full batch");
}

#[test]
fn one_connection_visits_a_leader_only_when_its_batch_is_due() {
    let cluster = Cluster::default();
    cluster.create_topic("readings", 3);
    let (mut device, mut steps) = (device(&cluster, OPTIONS.linger(100 * SECOND)), 0);
    for number in 0..120 {
        let record = Record { partition: Some(2 - number % 3), ..Record::new(b"20.5") };
        device.kafka.try_send("readings", record).unwrap();
        let end = cluster.now() + 10 * SECOND;
        while cluster.now() < end {
            device.step(end - cluster.now());
            steps += 1;
        }
    }
    // Each partition has ten batches.
    assert!(device.kafka.status().delivered > 100);
    assert!(device.opened <= 32 && steps < 1_000, "{} connections, {steps} steps", device.opened);
}
