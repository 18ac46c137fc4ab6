//! Topics that are deleted, grow and lose records, and the records of other producers.

use super::*;
use kafka_codec::api::offset_for_leader_epoch::*;
use kafka_sim::Effect;

/// Returns the response of OffsetForLeaderEpoch: an epoch and its end offset.
fn end_of(
    kafka: &mut Kafka<'_>,
    leader_epoch: i32,
    current_leader_epoch: i32,
) -> Result<(i32, i64), ErrorCode> {
    let partitions =
        [OffsetForLeaderPartition { leader_epoch, current_leader_epoch, ..Default::default() }];
    let topics = [OffsetForLeaderTopic {
        topic: "t",
        partitions: (&partitions).into(),
        ..Default::default()
    }];
    let request = OffsetForLeaderEpochRequest { topics: (&topics).into(), ..Default::default() };
    let end = kafka.call(&request).unwrap().topics.get(0).unwrap().partitions.get(0).unwrap();
    check(end.error_code).map(|()| (end.leader_epoch, end.end_offset))
}

/// Returns a cluster that had three records in epoch 0, kept the first, and got three others in epoch 1.
fn truncated() -> Cluster {
    let cluster = cluster();
    for sequence in 0..3 {
        produce(&cluster, dial(&cluster, 1), sequence).unwrap();
    }
    cluster.elect_unclean("t", 0, 1);
    cluster.add_producers("t", 0, 3);
    cluster
}

#[test]
fn a_recreated_topic_has_a_new_id_and_no_past() {
    let cluster = truncated();
    with(dial(&cluster, 1), |kafka| {
        commit(kafka, 1).unwrap();
        let (old_id, _) = describe(kafka).unwrap();
        cluster.delete_topic("t");
        assert_eq!(describe(kafka), Err(ErrorCode::UnknownTopicOrPartition));
        assert_eq!((cluster.partitions("t"), cluster.leader("t", 0)), (0, None));
        cluster.create_topic("t", 1);
        assert_eq!(describe(kafka).unwrap().1, [0]);
        assert_eq!(fetch(kafka, old_id, FetchPartition::new(0, 0)), Err(ErrorCode::UnknownTopicId));
    });
    assert_eq!((cluster.end_offset("t", 0), cluster.committed_offset("g", "t", 0)), (0, None));
}

#[test]
fn a_grown_topic_keeps_its_id_and_epochs() {
    let cluster = truncated();
    with(dial(&cluster, 1), |kafka| {
        let (id, _) = describe(kafka).unwrap();
        cluster.add_partitions("t", 2);
        assert_eq!(describe(kafka), Ok((id, vec![1, 0, 0])));
    });
    assert_eq!(cluster.partitions("t"), 3);
}

#[test]
fn an_unclean_leader_forgets_records_and_their_sequence_numbers() {
    let cluster = truncated();
    assert_eq!(cluster.leader("t", 0), Some(2));
    assert_eq!(produce(&cluster, dial(&cluster, 2), 3), Err(ErrorCode::OutOfOrderSequenceNumber));
    assert_eq!(produce(&cluster, dial(&cluster, 2), 1), Ok(4));
    let epochs: Vec<_> = cluster.records("t", 0, 0).iter().map(|own| own.leader_epoch).collect();
    assert_eq!(epochs, [0, 1, 1, 1, 1]);
}

#[test]
fn offset_for_leader_epoch_reveals_a_truncation() {
    let cluster = truncated();
    with(dial(&cluster, 2), |kafka| {
        assert_eq!(end_of(kafka, 0, 1), Ok((0, 1)));
        assert_eq!(end_of(kafka, 1, 1), Ok((1, 4)));
        assert_eq!(end_of(kafka, 2, 1), Ok((-1, -1)));
        assert_eq!(end_of(kafka, 0, 0), Err(ErrorCode::FencedLeaderEpoch));
        assert_eq!(end_of(kafka, 0, 2), Err(ErrorCode::UnknownLeaderEpoch));
    });
    let at_follower = with(dial(&cluster, 1), |kafka| end_of(kafka, 0, 1));
    assert_eq!(at_follower, Err(ErrorCode::NotLeaderOrFollower));
}

#[test]
fn fetch_reveals_a_truncation_given_the_last_epoch() {
    with(dial_leader(&truncated()), |kafka| {
        let (id, _) = describe(kafka).unwrap();
        let at = |offset, last_fetched_epoch| FetchPartition {
            last_fetched_epoch,
            ..FetchPartition::new(0, offset)
        };
        assert_eq!(fetch(kafka, id, at(3, 0)), Ok((0, 1)));
        assert_eq!(fetch(kafka, id, at(1, 0)), Ok((-1, -1)));
        assert_eq!(fetch(kafka, id, at(3, -1)), Ok((-1, -1)));
    });
}

#[test]
fn an_appended_record_is_visible_once_it_is_replicated() {
    let cluster = cluster();
    cluster.append("t", 0, None, b"first");
    cluster.strike(1, Effect::Lag, SECOND);
    let timestamp = cluster.timestamp();
    cluster.append("t", 0, Some(b"key"), b"second");
    assert_eq!((cluster.end_offset("t", 0), cluster.records("t", 0, 1)), (1, vec![]));
    cluster.advance(SECOND);
    let [record] = &cluster.records("t", 0, 1)[..] else { panic!("not one record") };
    assert_eq!((record.offset, record.timestamp, record.producer_id), (1, timestamp, -1));
    assert_eq!((record.key.as_deref(), &record.value[..]), (Some(&b"key"[..]), &b"second"[..]));
}

#[test]
fn an_appended_batch_follows_the_earlier_records() {
    use kafka_codec::record::{BatchOptions, Record, RecordBatch, encode_batch};
    let (cluster, mut bytes) = (cluster(), [0; 100]);
    cluster.append("t", 0, None, b"a");
    let records = [b"b", b"c"].map(|value| Record { value: Some(value), ..Record::default() });
    let len = encode_batch(BatchOptions::default(), records, &mut bytes).unwrap();
    assert_eq!(cluster.append_batch("t", 0, &RecordBatch::decode(&bytes[..len]).unwrap()), 1);
    assert_eq!(cluster.values("t", 0), [b"a", b"b", b"c"]);
}

#[test]
fn other_producers_have_distinct_ids() {
    let cluster = cluster();
    cluster.add_producers("t", 0, 3);
    let ids: Vec<_> = cluster.records("t", 0, 0).iter().map(|own| own.producer_id).collect();
    assert!(matches!(ids[..], [a, b, c] if 0 <= a && a < b && b < c), "{ids:?}");
}

#[test]
fn the_first_metadata_for_a_topic_that_it_creates_has_an_error() {
    let cluster = Cluster::default();
    with(dial(&cluster, 1), |kafka| {
        assert_eq!(describe(kafka), Err(ErrorCode::UnknownTopicOrPartition));
        assert_eq!(describe(kafka).unwrap().1, [0]);
    });
}

#[test]
fn a_topic_limits_timestamps_in_both_directions_but_accepts_none() {
    const HOUR: i64 = 3_600_000;
    let cluster = cluster();
    let send = |timestamp| produce_at(&cluster, BatchOptions::default(), timestamp).map(drop);
    let (now, refused) = (cluster.timestamp(), Err(ErrorCode::InvalidTimestamp));
    assert_eq!([0, now + HOUR, now + 2 * HOUR].map(send), [Ok(()), Ok(()), refused]);
    cluster.configure_topic("t", "message.timestamp.before.max.ms", "7200000");
    cluster.configure_topic("t", "message.timestamp.after.max.ms", "10800000");
    assert_eq!([-1, now - HOUR, now + 2 * HOUR].map(send), [Ok(()); 3]);
    assert_eq!([0, now - 3 * HOUR, now + 4 * HOUR].map(send), [refused; 3]);
    cluster.configure_topic("t", "message.timestamp.type", "LogAppendTime");
    assert_eq!([0, now + 4 * HOUR].map(send), [Ok(()); 2]);
}
