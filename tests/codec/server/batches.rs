//! Batches with a right checksum and wrong contents. Real brokers, kafka-sim and the example `server` all take this test.

use kafka_codec::api::{fetch::*, produce::*};
use kafka_codec::record::{
    BATCH_HEADER_LEN, BatchHeader, BatchOptions, Compression, Record, RecordBatch, RecordBatchMut,
    TimestampType, encode_batch,
};
use kafka_codec::session::io::StdStream;
use kafka_codec::{Connection, ErrorCode, Pinned, Records, compose, encode_to_vec};
use std::net::TcpStream;

type Kafka<'b> = Connection<'b, StdStream<TcpStream>>;

/// Sends batches to the leader of an empty topic. `now` is the broker's time. `wrong_offset` is the expected result for an
/// uncompressed batch with a wrong offset, which Kafka stores.
pub(crate) fn assert_records_are_checked(
    address: &str,
    topic: &str,
    now: i64,
    wrong_offset: Result<(), ErrorCode>,
) {
    let [incoming, outgoing] = &mut [[0; 4_096]; 2];
    let socket = StdStream::new(TcpStream::connect(address).unwrap());
    let kafka = &mut Connection::new(socket, "tests", incoming, outgoing);
    let records = [now - 2, now, now - 1].map(|timestamp| Record {
        timestamp,
        value: Some(b"21.5"),
        ..Record::default()
    });
    let right = encode_to_vec(|out| encode_batch(BatchOptions::default(), records, out)).unwrap();

    let mut offset = 0;
    for codec in [Compression::None, Compression::Gzip] {
        for count in [2, 4] {
            let wrong = sealed(&right, codec, |batch| {
                _ = batch.set_record_count(count).set_last_offset_delta(count - 1)
            });
            assert_eq!(
                produce(kafka, topic, &wrong),
                Err(ErrorCode::InvalidRecord),
                "{codec}, {count} records"
            );
        }
        // The lengths of the first record and of its value. As a varint, 1 is 2.
        for (at, change) in [(0, -2), (0, 2), (5, -2), (5, 2)] {
            // Kafka overlooks a record's own length in a compressed batch. The others refuse that too.
            if at == 0 && codec != Compression::None {
                continue;
            }
            let mut wrong = right.clone();
            wrong[BATCH_HEADER_LEN + at] = wrong[BATCH_HEADER_LEN + at].wrapping_add_signed(change);
            let result = produce(kafka, topic, &sealed(&wrong, codec, |_| {}));
            assert_eq!(result, Err(ErrorCode::InvalidRecord), "{codec}, byte {at}, {change}");
        }
        for max_timestamp in [-1, 0, now + 1] {
            let batch = sealed(&right, codec, |batch| _ = batch.set_max_timestamp(max_timestamp));
            assert_eq!(produce(kafka, topic, &batch), Ok(offset));
            assert_eq!(
                stored_header(kafka, topic, offset).max_timestamp,
                now,
                "{codec}, {max_timestamp}"
            );
            offset += 3;
        }
        // The topic decides where timestamps come from, whatever the producer claims.
        let batch = sealed(&right, codec, |batch| {
            let attributes = batch.as_batch().unwrap().attributes();
            batch.set_attributes(attributes.with_timestamp_type(TimestampType::LogAppendTime));
        });
        assert_eq!(produce(kafka, topic, &batch), Ok(offset));
        assert_eq!(stored_header(kafka, topic, offset).log_append_time(), None, "{codec}");
        offset += 3;
    }

    // The first record has the offset 1.
    let mut wrong = right;
    wrong[BATCH_HEADER_LEN + 3] = 2;
    assert!(produce(kafka, topic, &sealed(&wrong, Compression::Gzip, |_| {})).is_err());
    let result = produce(kafka, topic, &sealed(&wrong, Compression::None, |_| {}));
    assert_eq!(result.map(drop), wrong_offset);
}

/// Compresses a batch, changes its header, and corrects its checksum.
fn sealed(
    plain: &[u8],
    codec: Compression,
    change: impl FnOnce(&mut RecordBatchMut<'_>),
) -> Vec<u8> {
    let mut bytes = match codec {
        Compression::None => plain.to_vec(),
        _ => encode_to_vec(|out| RecordBatch::decode(plain)?.compress_into(codec, out)).unwrap(),
    };
    let mut batch = RecordBatchMut::decode(&mut bytes).unwrap();
    change(&mut batch);
    batch.update_crc();
    bytes
}

fn produce(kafka: &mut Kafka<'_>, name: &str, batch: &[u8]) -> Result<i64, ErrorCode> {
    let partition_data = [compose!(PartitionProduceData { records: Some(Records(batch)) })];
    let topic_data = [compose!(TopicProduceData { name, partition_data })];
    let request = compose!(ProduceRequest { acks: -1, timeout_ms: 5_000, topic_data });
    let sent = kafka.send_pinned(Pinned::<ProduceRequest<'_>, 7>::NEWEST, request).unwrap();
    let topic = kafka.receive(sent).unwrap().responses.get(0).unwrap();
    let partition = topic.partition_responses.get(0).unwrap();
    ErrorCode::check(partition.error_code).map(|()| partition.base_offset)
}

fn stored_header(kafka: &mut Kafka<'_>, topic: &str, offset: i64) -> BatchHeader {
    let topics = [compose!(FetchTopic { topic, partitions: [FetchPartition::new(0, offset)] })];
    let sent = kafka
        .send_pinned(Pinned::<FetchRequest<'_>, 6>::NEWEST, compose!(FetchRequest { topics }))
        .unwrap();
    let topic = kafka.receive(sent).unwrap().responses.get(0).unwrap();
    let batch = RecordBatch::decode(topic.partitions.get(0).unwrap().records.unwrap().0).unwrap();
    batch.verify_crc().unwrap();
    batch.header()
}
