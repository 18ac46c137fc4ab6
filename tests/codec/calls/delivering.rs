//! `PartitionWriter` with `deliver` and `find_leader_for`. The guide's tests run them on a simulated cluster.

use super::*;
use kafka_codec::record::{RecordBatch, hash_key};

fn writer() -> PartitionWriter<'static> {
    PartitionWriter::new("t", 0, vec![0xa5; 1_000].leak())
}

fn deliver(
    kafka: &mut Kafka,
    writer: &mut PartitionWriter<'_>,
    value: &[u8],
) -> Result<i64, Error> {
    writer.push(reading(value)).unwrap();
    block_on(kafka.deliver(writer))
}

/// Sends a reading whose response is lost, and connects again.
fn leave_in_doubt(kafka: &mut Kafka, writer: &mut PartitionWriter<'_>, value: &[u8]) {
    kafka.io_mut().loses_acknowledgement = true;
    assert_eq!(deliver(kafka, writer, value), Err(Error::Io(Io::ConnectionReset)));
    reconnect(kafka);
}

fn reconnect(kafka: &mut Kafka) {
    let broker = kafka.restart(Broker::new());
    kafka.restart(Broker { outbox: [].into(), requests: vec![], ..broker });
}

fn values(kafka: &mut Kafka) -> String {
    let batches = kafka.io_mut().log.batches.iter().map(|batch| RecordBatch::decode(&batch.1));
    let records = batches.flat_map(|batch| batch.unwrap().records().unwrap());
    records.map(|record| str::from_utf8(record.unwrap().value.unwrap()).unwrap()).collect()
}

fn fault(result: kafka_codec::Result<()>) -> ErrorKind {
    result.unwrap_err().kind
}

#[test]
fn only_the_first_batch_of_a_connection_or_writer_takes_more_than_one_request() {
    use ApiKey as A;
    let (kafka, writer) = (&mut Broker::new().connect(8), &mut writer());
    assert_eq!((block_on(kafka.deliver(writer)), kafka.io_mut().writes), (Ok(-1), 0));
    writer.push(reading(b"a")).unwrap();
    assert_eq!((deliver(kafka, writer, b"b"), writer.is_empty()), (Ok(0), true));
    assert_eq!(deliver(kafka, writer, b"c"), Ok(2));
    assert_eq!(kafka.io_mut().requests, [A::METADATA, A::INIT_PRODUCER_ID, A::PRODUCE, A::PRODUCE]);
    reconnect(kafka);
    assert_eq!(deliver(kafka, writer, b"d"), Ok(3));
    assert_eq!(kafka.io_mut().requests, [A::METADATA, A::PRODUCE]);
    assert_eq!(values(kafka), "abcd");
}

#[test]
fn a_batch_takes_one_write_if_it_fits_and_needs_no_room_in_the_outgoing_buffer() {
    let (kafka, writer) = (&mut Broker::new().connect(8), &mut writer());
    deliver(kafka, writer, b"").unwrap();
    for len in 0..900 {
        let (value, before) = ("v".repeat(len), kafka.io_mut().writes);
        kafka.io_mut().log.batches.clear();
        deliver(kafka, writer, value.as_bytes()).unwrap();
        assert_eq!(values(kafka), value);
        // The flush counts too.
        assert!(kafka.io_mut().writes - before <= if len < 100 { 2 } else { 3 }, "{len}");
    }
}

#[test]
fn a_batch_whose_response_is_lost_cannot_change_and_is_stored_once() {
    let (kafka, writer) = (&mut Broker::new().connect(32), &mut writer());
    leave_in_doubt(kafka, writer, b"a");
    assert_eq!(fault(writer.push(reading(b"b"))), ErrorKind::Batch(BatchFault::Undelivered));
    assert_eq!(block_on(kafka.deliver(writer)), Ok(0));
    assert_eq!((deliver(kafka, writer, b"b"), values(kafka)), (Ok(1), "ab".into()));
}

#[test]
fn a_batch_that_the_broker_calls_a_duplicate_is_delivered() {
    let (kafka, writer) = (&mut Broker::new().connect(32), &mut writer());
    leave_in_doubt(kafka, writer, b"a");
    kafka.io_mut().refusals.push_back(ErrorCode::DuplicateSequenceNumber);
    assert_eq!((block_on(kafka.deliver(writer)), writer.is_empty()), (Ok(-1), true));
    assert_eq!((deliver(kafka, writer, b"b"), values(kafka)), (Ok(1), "ab".into()));
}

#[test]
fn another_cluster_that_has_given_the_id_away_stores_the_records() {
    let other = || {
        let mut kafka = Broker { cluster_id: "other", ..Broker::new() }.connect(32);
        let theirs = &mut writer();
        [b"x", b"y"].iter().for_each(|value| _ = deliver(&mut kafka, theirs, *value).unwrap());
        reconnect(&mut kafka);
        kafka.into_parts().0
    };
    let (kafka, idle) = (&mut Broker::new().connect(3), &mut writer());
    deliver(kafka, idle, b"a").unwrap();
    kafka.restart(other());
    assert_eq!((deliver(kafka, idle, b"b"), values(kafka)), (Ok(2), "xyb".into()));

    let (kafka, in_doubt) = (&mut Broker::new().connect(3), &mut writer());
    leave_in_doubt(kafka, in_doubt, b"a");
    kafka.restart(other());
    assert_eq!(block_on(kafka.deliver(in_doubt)).unwrap_err().remedy(), Remedy::Settle);
    assert_eq!((block_on(kafka.deliver(in_doubt)), values(kafka)), (Ok(2), "xya".into()));
}

#[test]
fn a_failed_metadata_request_is_not_taken_for_another_cluster() {
    let (kafka, writer) =
        (&mut Broker { cluster_id: "same", ..Broker::new() }.connect(32), &mut writer());
    leave_in_doubt(kafka, writer, b"a");
    let working = kafka.restart(Broker { hosts: vec![], ..Broker::new() });
    assert_eq!(block_on(kafka.deliver(writer)).unwrap_err().remedy(), Remedy::Locate);
    kafka.restart(working);
    assert_eq!((block_on(kafka.deliver(writer)), values(kafka)), (Ok(0), "a".into()));
}

#[test]
fn a_refused_id_fails_once_and_is_replaced() {
    for code in [45, 47, 49, 59].map(ErrorCode::from_code) {
        let (kafka, writer) = (&mut Broker::new().connect(32), &mut writer());
        deliver(kafka, writer, b"a").unwrap();
        kafka.io_mut().refusals.push_back(code);
        let error = deliver(kafka, writer, b"b").unwrap_err();
        assert_eq!((error, error.remedy()), (code.into(), Remedy::Settle));
        assert_eq!((block_on(kafka.deliver(writer)), values(kafka)), (Ok(1), "ab".into()));
        assert_eq!(kafka.io_mut().producers.len(), 2);
    }
}

#[test]
fn any_other_refusal_keeps_the_id() {
    for code in [-1, 2, 3, 6, 7, 10, 19, 20, 29, 44, 56, 84].map(ErrorCode::from_code) {
        let (kafka, writer) = (&mut Broker::new().connect(32), &mut writer());
        leave_in_doubt(kafka, writer, b"a");
        kafka.io_mut().refusals.push_back(code);
        assert!(block_on(kafka.deliver(writer)).is_err(), "{code}");
        assert_eq!((block_on(kafka.deliver(writer)), values(kafka)), (Ok(0), "a".into()));
    }
}

#[test]
fn the_batch_after_clear_is_not_taken_for_a_repetition() {
    let (kafka, writer) = (&mut Broker::new().connect(32), &mut writer());
    leave_in_doubt(kafka, writer, b"a");
    writer.clear();
    assert!(writer.is_empty());
    assert_eq!(deliver(kafka, writer, b"b"), Ok(1));
    // Records that were never sent cost no id.
    writer.push(reading(b"unsent")).unwrap();
    writer.clear();
    assert_eq!((deliver(kafka, writer, b"c"), values(kafka)), (Ok(2), "abc".into()));
    assert_eq!(kafka.io_mut().producers.len(), 2);
}

#[test]
fn a_key_chooses_the_partition_unless_the_batch_has_been_sent_to_one_that_exists() {
    const KEY: &[u8] = b"boiler-7";
    let (kafka, buffer) = (&mut Broker::new().connect(32), &mut [0; 200]);
    let writer = &mut PartitionWriter::for_key("t", KEY, buffer);
    let locate = |kafka: &mut Kafka, writer: &mut PartitionWriter<'_>, count, expected| {
        // No other partition has a leader.
        kafka.io_mut().leaders =
            (0..count).map(|index| if index == expected { 1 } else { -1 }).collect();
        let leader = block_on(kafka.find_leader_for(writer)).unwrap();
        assert_eq!(
            (leader.partition, leader.partitions, &*leader.host),
            (expected, count, "broker-1")
        );
    };
    let of = |count| hash_key(KEY) % count;
    assert!(of(100) >= 3 && of(100) != of(101));

    assert_eq!(deliver(kafka, writer, b"a").unwrap_err().remedy(), Remedy::Locate);
    locate(kafka, writer, 3, of(3));
    block_on(kafka.deliver(writer)).unwrap();
    locate(kafka, writer, 100, of(100));
    leave_in_doubt(kafka, writer, b"b");
    locate(kafka, writer, 101, of(100));
    assert_eq!(block_on(kafka.deliver(writer)), Ok(1));
    locate(kafka, writer, 100, of(100));
    leave_in_doubt(kafka, writer, b"c");
    // Outdated metadata can lack a partition that has the batch, so moving it may store it twice.
    locate(kafka, writer, 3, of(3));
    assert_eq!(block_on(kafka.deliver(writer)).unwrap_err().remedy(), Remedy::Settle);
    block_on(kafka.deliver(writer)).unwrap();
    assert_eq!(kafka.io_mut().written_partitions, [of(3), of(100), of(100), of(3)]);
}

#[test]
fn a_writer_for_a_key_asks_for_its_leader_first() {
    let (kafka, buffer) = (&mut Broker::new().connect(32), &mut [0; 200]);
    let writer = &mut PartitionWriter::for_key("t", b"key", buffer);
    writer.push(reading(b"a")).unwrap();
    let error = block_on(kafka.deliver(writer)).unwrap_err();
    assert!(error.to_string().contains("call find_leader_for"), "{error}");
    assert_eq!((error.remedy(), kafka.io_mut().requests.len()), (Remedy::Locate, 0));
}

#[test]
fn a_fixed_partition_that_is_gone_is_an_error() {
    let (kafka, buffer) = (&mut Broker::new().connect(32), &mut [0; 200]);
    let result = block_on(kafka.find_leader_for(&mut PartitionWriter::new("t", 1, buffer)));
    assert_eq!(result, Err(ErrorCode::UnknownTopicOrPartition.into()));
}

#[test]
fn a_timestamp_that_is_no_date_is_refused() {
    let refused = ErrorKind::Batch(BatchFault::Timestamp);
    let at = |timestamp| Record { timestamp, ..reading(b"a") };
    for timestamp in [i64::MIN, -2, 0, 86_400_000, 1_800_000_000] {
        assert_eq!(fault(writer().push(at(timestamp))), refused);
        assert_eq!(fault(writer().without_clock().push(at(timestamp))), refused);
    }
    assert_eq!(fault(writer().push(at(-1))), refused);
    let writer = &mut writer().without_clock();
    assert_eq!((writer.push(at(-1)), writer.push(reading(b"b"))), (Ok(()), Ok(())));
}

#[test]
fn a_record_that_does_not_fit_leaves_the_batch_as_it_is() {
    for len in 0..200 {
        let (kafka, buffer) = (&mut Broker::new().connect(32), &mut vec![0xa5; len]);
        let writer = &mut PartitionWriter::new("t", 0, buffer);
        let count = (0..).take_while(|_| writer.push(reading(b"0123456789")).is_ok()).count();
        match fault(writer.push(reading(b"0123456789"))) {
            ErrorKind::BufferTooSmall { need } => assert_eq!((count, need), (0, 78)),
            kind => assert_eq!(
                (kind, count),
                (ErrorKind::Batch(BatchFault::Undelivered), (len - 61) / 17)
            ),
        }
        block_on(kafka.deliver(writer)).unwrap();
        assert_eq!(values(kafka), "0123456789".repeat(count));
    }
}

#[test]
fn debug_shows_no_value() {
    let mut writer = writer();
    writer.push(reading(b"secret")).unwrap();
    let expected =
        r#"PartitionWriter { topic: "t", partition: 0, records: 1, is_in_doubt: false, .. }"#;
    assert_eq!(format!("{writer:?}"), expected);
}
