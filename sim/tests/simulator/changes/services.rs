//! Limited API versions, and imitated services.

use super::*;
use kafka_codec::api::api_versions::ApiVersionsRequest;
use kafka_codec::api::list_offsets::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic};
use kafka_codec::{ApiKey, Message};
use kafka_sim::{Effect, Reason, Service};
use std::io::{Read, Write};
use std::ops::RangeInclusive;

fn imitating(service: Service) -> Cluster {
    let cluster = cluster();
    cluster.imitate(service);
    cluster
}

fn versions(cluster: &Cluster, api: ApiKey) -> Option<RangeInclusive<i16>> {
    with(dial(cluster, 1), |kafka| {
        let request = ApiVersionsRequest {
            client_software_name: "test",
            client_software_version: "1",
            ..Default::default()
        };
        let found = kafka.call(&request).unwrap().api_keys.iter().find(|own| own.api_key == api.0);
        found.map(|own| own.min_version..=own.max_version)
    })
}

#[test]
fn a_limit_narrows_the_versions_and_replaces_an_earlier_one() {
    let cluster = cluster();
    for (limit, listed) in [(0..=6, Some(4..=6)), (0..=3, None), (12..=99, Some(12..=18))] {
        cluster.limit_api(ApiKey::FETCH, limit);
        assert_eq!(versions(&cluster, ApiKey::FETCH), listed);
    }
}

#[test]
fn a_request_beyond_a_limit_closes_the_connection() {
    let cluster = cluster();
    with(dial(&cluster, 1), |kafka| {
        cluster.limit_api(ApiKey::METADATA, 0..=5);
        assert!(kafka.call(&MetadataRequest::default()).is_err());
    });
    let reasons: Vec<_> = cluster.complaints().into_iter().map(|own| own.reason).collect();
    assert_eq!(
        reasons,
        [Reason::Version(ApiKey::METADATA, MetadataRequest::SCHEMA.latest_stable())]
    );
}

#[test]
fn services_offer_their_own_versions_and_take_records() {
    for (service, fetch, describes_producers) in [
        (Service::EventHubs, 4..=6, false),
        (Service::Redpanda, 4..=13, true),
        (Service::WarpStream, 4..=18, false),
        (Service::Kafka2_1, 4..=10, false),
    ] {
        let cluster = imitating(service);
        assert_eq!(versions(&cluster, ApiKey::FETCH), Some(fetch), "{service:?}");
        assert_eq!(versions(&cluster, ApiKey::DESCRIBE_PRODUCERS).is_some(), describes_producers);
        assert_eq!(versions(&cluster, ApiKey::CONSUMER_GROUP_HEARTBEAT), None);
        assert_eq!(produce(&cluster, dial(&cluster, 1), 0), Ok(0));
    }
}

#[test]
fn event_hubs_closes_idle_connections_and_those_with_large_requests() {
    let cluster = imitating(Service::EventHubs);
    let [mut fitting, mut large] = [dial(&cluster, 1), dial(&cluster, 1)];
    fitting.write_all(&1_046_528_u32.to_be_bytes()).unwrap();
    large.write_all(&1_046_529_u32.to_be_bytes()).unwrap();
    assert_eq!(large.read(&mut [0]).unwrap(), 0);
    fitting.set_read_timeout(DAY);
    assert_eq!(fitting.read(&mut [0]).unwrap(), 0);
    assert_eq!(cluster.now().as_secs(), 240);
}

#[test]
fn redpanda_remembers_producers_for_a_week() {
    let cluster = imitating(Service::Redpanda);
    let offsets = [0, 6, 2].map(|days| {
        cluster.advance(days * DAY);
        produce(&cluster, dial(&cluster, 1), 0).unwrap()
    });
    assert_eq!(offsets, [0, 0, 1]);
}

#[test]
fn redpanda_hides_the_end_of_the_log_from_debuggers() {
    let ends = [cluster(), imitating(Service::Redpanda)].map(|cluster| {
        cluster.strike(1, Effect::Lag, DAY);
        cluster.append("t", 0, None, b"not replicated");
        let partitions = [ListOffsetsPartition::latest(0)];
        let topics = [ListOffsetsTopic {
            name: "t",
            partitions: (&partitions).into(),
            ..Default::default()
        }];
        let request =
            ListOffsetsRequest { replica_id: -2, ..ListOffsetsRequest::new((&topics).into()) };
        with(dial(&cluster, 1), |kafka| {
            kafka.call(&request).unwrap().topics.get(0).unwrap().partitions.get(0).unwrap().offset
        })
    });
    assert_eq!(ends, [1, 0]);
}

#[test]
fn followers_of_redpanda_serve_only_consumers_with_a_rack_id() {
    let fetch = |cluster: &Cluster, node, rack_id| {
        let partitions = [FetchPartition::default()];
        let topics =
            [FetchTopic { topic: "t", partitions: (&partitions).into(), ..Default::default() }];
        let request = FetchRequest { topics: (&topics).into(), rack_id, ..Default::default() };
        with(dial(cluster, node), |kafka| {
            let topic = kafka.call(&request).unwrap().responses.get(0).unwrap();
            check(topic.partitions.get(0).unwrap().error_code)
        })
    };
    let (kafka, redpanda) = (cluster(), imitating(Service::Redpanda));
    kafka.limit_api(ApiKey::FETCH, 4..=11);
    assert_eq!(fetch(&kafka, 2, ""), Ok(()));
    assert_eq!(fetch(&redpanda, 1, ""), Ok(()));
    assert_eq!(fetch(&redpanda, 2, ""), Err(ErrorCode::NotLeaderOrFollower));
    assert_eq!(fetch(&redpanda, 2, "west"), Ok(()));
}

#[test]
fn event_hubs_serves_the_record_at_its_last_stable_offset() {
    let cluster = imitating(Service::EventHubs);
    cluster.append("t", 0, None, b"newest");
    cluster.advance(DAY);
    let partitions = [FetchPartition { partition_max_bytes: 1_000, ..Default::default() }];
    let topics =
        [FetchTopic { topic: "t", partitions: (&partitions).into(), ..Default::default() }];
    let request = FetchRequest { topics: (&topics).into(), ..Default::default() };
    with(dial(&cluster, 1), |kafka| {
        let topic = kafka.call(&request).unwrap().responses.get(0).unwrap();
        let partition = topic.partitions.get(0).unwrap();
        assert_eq!((partition.high_watermark, partition.last_stable_offset), (1, 0));
        assert!(!partition.records.unwrap().0.is_empty());
    });
}
