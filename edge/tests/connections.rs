//! When the client opens and closes its connection.

mod device;

use device::{Device, UPTIME};
use kafka_codec::api::api_versions::ApiVersionsResponse;
use kafka_codec::api::produce::ProduceResponse;
use kafka_codec::frame::{self, ResponseHeader};
use kafka_edge::{Config, Group, Line, Memory, Record, Start, Trouble};
use kafka_sim::{Cluster, Release, Settings};
use std::time::Duration;

const SECOND: Duration = Duration::from_secs(1);
const CONFIG: Config<'_> = Config::new("localhost:9092");

fn device(cluster: &Cluster, config: Config<'_>) -> Device<'static> {
    Device::new(cluster, Box::leak(Box::new(Memory::<4096>::new())), config)
}

fn work(cluster: &Cluster, device: &mut Device<'_>, time: Duration) {
    let end = cluster.now() + time;
    while cluster.now() < end {
        device.step((end - cluster.now()).min(SECOND));
    }
}

#[test]
fn an_unsolicited_response_closes_the_connection() {
    for batches in 1..20 {
        let cluster = Cluster::new(Settings { brokers: 1, ..Settings::default() });
        cluster.create_topic("readings", 1);
        let mut device = device(&cluster, CONFIG);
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
        assert_eq!(device.kafka.report().trouble, Some(Trouble::Disconnected));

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
    let config = Config { group: Group::new("heaters"), ..CONFIG };
    let mut silent = device(&cluster, config);
    silent.kafka.follow("commands", Start::Oldest);
    silent.kafka.try_send("commands", Record::new(b"open")).unwrap();
    work(&cluster, &mut silent, SECOND);

    // The coordinator holds the response until the session of the first member has timed out.
    let mut joining = device(&cluster, config);
    let mut commands = joining.kafka.follow("commands", Start::Oldest);
    while commands.try_next(&mut [0; 100]).is_none() {
        joining.step(SECOND);
        assert_ne!(joining.kafka.report().trouble, Some(Trouble::NoAnswer), "{:?}", cluster.now());
        assert!(cluster.now() < 60 * SECOND);
    }
    assert!(cluster.now() > 40 * SECOND);
    assert_eq!(joining.opened, 1);
}
