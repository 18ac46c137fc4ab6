//! Quotas on Fetch and Produce.

use super::*;
use kafka_codec::Records;
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};

/// Fetches up to `max_bytes` from the start of `t`. Returns the throttle time, and the size of the records if there is a partition.
fn download(kafka: &mut Kafka<'_>, max_bytes: i32) -> (i32, Option<usize>) {
    let (topic_id, _) = describe(kafka).unwrap();
    let partitions =
        [FetchPartition { partition_max_bytes: max_bytes, ..FetchPartition::new(0, 0) }];
    let partitions = (&partitions).into();
    let topics = [FetchTopic { topic: "t", topic_id, partitions, ..Default::default() }];
    let request = FetchRequest { topics: (&topics).into(), ..Default::default() };
    let response = kafka.call(&request).unwrap();
    let partition = response.responses.get(0).map(|topic| topic.partitions.get(0).unwrap());
    (response.throttle_time_ms, partition.map(|own| own.records.unwrap().0.len()))
}

/// Produces a record to `t`, and returns the throttle time.
fn upload(cluster: &Cluster, kafka: &mut Kafka<'_>) -> i32 {
    let (topic_id, _) = describe(kafka).unwrap();
    let batch = client::batch(BatchOptions::default(), cluster.timestamp(), "reading");
    let partitions =
        [PartitionProduceData { records: Some(Records(&batch)), ..Default::default() }];
    let partition_data = (&partitions).into();
    let topics = [TopicProduceData { name: "t", topic_id, partition_data, ..Default::default() }];
    let response = kafka.call(&ProduceRequest::new((&topics).into())).unwrap();
    response.only().unwrap();
    response.throttle_time_ms
}

/// Returns the time that a Metadata request takes.
fn delay(cluster: &Cluster, kafka: &mut Kafka<'_>) -> Duration {
    let start = cluster.now();
    describe(kafka).unwrap();
    cluster.now() - start
}

#[test]
fn a_throttled_fetch_has_no_partition_and_mutes_only_its_connection() {
    let cluster = cluster();
    cluster.append("t", 0, None, &[0; 600]);
    cluster.set_fetch_quota(Some(100));
    with(dial(&cluster, 1), |kafka| {
        assert!(matches!(download(kafka, 1), (0, Some(600..))));
        let (throttle, records) = download(kafka, 1);
        assert!(matches!((throttle, records), (4_000..6_000, None)), "{throttle}");
        assert!(with(dial(&cluster, 1), |other| delay(&cluster, other)) < SECOND);
        assert!(delay(&cluster, kafka) > SECOND * 3);
        cluster.advance(SECOND * 11);
        assert!(matches!(download(kafka, 1), (0, Some(600..))));
    });
}

#[test]
fn a_batch_larger_than_the_window_is_throttled_equally_until_the_quota_is_removed() {
    let cluster = cluster();
    cluster.append("t", 0, None, &[0; 2_000]);
    cluster.set_fetch_quota(Some(100));
    with(dial(&cluster, 1), |kafka| {
        let first = download(kafka, 1);
        assert!(matches!(first, (11_000..12_000, None)), "{first:?}");
        (0..5).for_each(|_| assert_eq!(download(kafka, 1), first));
        cluster.set_fetch_quota(None);
        assert!(matches!(download(kafka, 1), (0, Some(2_000..))));
    });
}

#[test]
fn a_throttled_fetch_does_not_use_up_the_quota() {
    let cluster = cluster();
    cluster.append("t", 0, None, b"small");
    cluster.append("t", 0, None, &[0; 2_000]);
    cluster.set_fetch_quota(Some(100));
    // The records are cut to the 1,000 bytes of the window, and the fields around them exceed it by less than a second.
    assert!(matches!(with(dial(&cluster, 1), |kafka| download(kafka, 4_000)), (1..1_000, None)));
    assert!(matches!(with(dial(&cluster, 1), |kafka| download(kafka, 1)), (0, Some(1..))));
}

#[test]
fn a_throttled_produce_is_stored_and_mutes_its_connection() {
    let cluster = cluster();
    cluster.set_produce_quota(Some(20));
    with(dial(&cluster, 1), |kafka| {
        assert_eq!(upload(&cluster, kafka), 0);
        let throttle = upload(&cluster, kafka);
        assert!(throttle > 1_000, "{throttle}");
        assert_eq!(cluster.end_offset("t", 0), 2);
        let throttle = Duration::from_millis(throttle as u64);
        assert!(delay(&cluster, kafka).abs_diff(throttle) < SECOND / 10);
        cluster.advance(SECOND * 11);
        assert_eq!(upload(&cluster, kafka), 0);
    });
}

#[test]
fn a_new_connection_has_the_same_produce_quota() {
    let cluster = cluster();
    cluster.set_produce_quota(Some(20));
    let throttles = [(); 3].map(|()| with(dial(&cluster, 1), |kafka| upload(&cluster, kafka)));
    assert!(matches!(throttles, [0, second, third] if 0 < second && second < third));
}
