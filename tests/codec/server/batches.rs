//! Batches with a right checksum and wrong contents. Real brokers, kafka-sim and the example `server` all take these tests.

use kafka_codec::api::{fetch::*, list_offsets::*, produce::*};
use kafka_codec::record::{
    Attributes, BATCH_HEADER_LEN, BatchHeader, BatchOptions, Compress, Compression, Record,
    RecordBatch, RecordBatchMut, TimestampType, encode_batch,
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
    let right = readings([now - 2, now, now - 1]);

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

/// Sends batches that this crate can read, and requests that are wrong around a right batch, to the leader of an empty topic.
/// `unreadable` is the expected error for a batch that Java cannot decompress.
pub(crate) fn assert_refusals_are_those_of_kafka(
    address: &str,
    topic: &str,
    now: i64,
    unreadable: ErrorCode,
) {
    let [incoming, outgoing] = &mut [[0; 4_096]; 2];
    let socket = StdStream::new(TcpStream::connect(address).unwrap());
    let kafka = &mut Connection::new(socket, "tests", incoming, outgoing);
    let right = &readings([now; 3]);
    let records = &right[BATCH_HEADER_LEN..];
    let (first, second) = records.split_at(5);

    // The bit 0x20 of the flags makes the blocks independent.
    let lz4 = |flags| with_body(right, Compression::Lz4, &lz4_frame(flags, &[stored(records)]));
    // The last record ends with 7 bytes that the one before also has, 11 bytes earlier.
    let lz4_match = |literals: usize| {
        let (front, last) = (&records[..records.len() - 7], &records[records.len() - literals..]);
        let token = [0xf0 | (7 - literals - 4) as u8, front.len() as u8 - 15];
        let block = [&token, front, &[11, 0, (literals as u8) << 4], last].concat();
        let block = [&(block.len() as u32).to_le_bytes(), &block[..]].concat();
        with_body(right, Compression::Lz4, &lz4_frame(0x60, &[block]))
    };
    let gzip = |checksum: &[u8]| {
        let plain = encode_to_vec(|out| Compression::Gzip.compress(records, out)).unwrap();
        let header = [0x1f, 0x8b, 8, 2, 0, 0, 0, 0, 0, 0xff];
        with_body(right, Compression::Gzip, &[&header, checksum, &plain[10..]].concat())
    };
    let value = Some(&[7; 400][..]);
    let large = [Record { timestamp: now, value, ..Record::default() }; 3];
    let large = encode_to_vec(|out| encode_batch(BatchOptions::default(), large, out)).unwrap();
    let large = with_body(&large, Compression::Zstd, &zstd_frame(0, &large[BATCH_HEADER_LEN..]));
    // The window has 2^(10 + exponent) bytes, plus `eighths` eighths of that.
    let window = |exponent: u8, eighths: u8| exponent << 3 | eighths;
    let zstd = |frames: &[Vec<u8>]| with_body(right, Compression::Zstd, &frames.concat());
    for (name, wrong) in [
        ("linked blocks", lz4(0x40)),
        ("a window of 144 MiB", zstd(&[zstd_frame(window(17, 1), records)])),
        ("a window of 2 GiB", zstd(&[zstd_frame(window(21, 0), records)])),
        ("a large second window", zstd(&[zstd_frame(0, first), zstd_frame(window(18, 0), second)])),
        ("a block above the window", large),
        ("no literal after a match", lz4_match(0)),
        ("three literals after a match", lz4_match(3)),
        ("a wrong checksum of the header", gzip(&[0, 0])),
    ] {
        let mut buffer = [0; 2_000];
        let read = RecordBatch::decode(&wrong).unwrap().records_with(&mut buffer).unwrap();
        assert_eq!(read.map(Result::unwrap).count(), 3, "{name}");
        assert_eq!(produce(kafka, topic, &wrong), Err(unreadable), "{name}");
    }

    let zstd = zstd(&[zstd_frame(window(17, 0), records)]);
    assert_eq!(send::<6>(kafka, -1, topic, &zstd), Err(ErrorCode::UnsupportedCompressionType));
    for acks in [2, -2] {
        assert_eq!(send::<7>(kafka, acks, topic, right), Err(ErrorCode::InvalidRequiredAcks));
    }
    let transactional = sealed(right, Compression::None, |batch| {
        batch.set_attributes(Attributes(0).with_transactional(true));
        batch.set_producer_id(0).set_producer_epoch(0).set_base_sequence(0);
    });
    let result = produce(kafka, topic, &transactional);
    assert_eq!(result, Err(ErrorCode::TransactionalIdAuthorizationFailed));

    // Nothing has been stored so far.
    assert_eq!(produce(kafka, topic, &zstd), Ok(0));
    assert_eq!(produce(kafka, topic, &lz4(0x60)), Ok(3));
    let own_epoch = sealed(right, Compression::None, |own| _ = own.set_partition_leader_epoch(77));
    assert_eq!(produce(kafka, topic, &own_epoch), Ok(6));
    let epochs = [0, 6].map(|offset| stored_header(kafka, topic, offset).partition_leader_epoch);
    assert!(epochs == [0, 0] || epochs == [-1, -1], "{epochs:?}");
    assert_eq!(produce(kafka, topic, &gzip(&[0x90, 0xc9])), Ok(9));
}

/// Stores records in an empty topic, and looks for them by their time.
pub(crate) fn assert_offsets_are_found_by_time(address: &str, name: &str, now: i64) {
    let [incoming, outgoing] = &mut [[0; 4_096]; 2];
    let socket = StdStream::new(TcpStream::connect(address).unwrap());
    let kafka = &mut Connection::new(socket, "tests", incoming, outgoing);
    for (codec, times) in [
        (Compression::None, [10, 30, 20]),
        (Compression::None, [5, 15, 25]),
        (Compression::Gzip, [28, 50, 60]),
    ] {
        let batch = sealed(&readings(times.map(|time| now + time)), codec, |_| {});
        produce(kafka, name, &batch).unwrap();
    }
    for (time, expected) in [
        (0, (0, now + 10)),
        (10, (0, now + 10)),
        (15, (1, now + 30)),
        (31, (7, now + 50)),
        (60, (8, now + 60)),
        (61, (-1, -1)),
    ] {
        let partitions = [compose!(ListOffsetsPartition { timestamp: now + time })];
        let topics = [compose!(ListOffsetsTopic { name, partitions })];
        let request = compose!(ListOffsetsRequest { replica_id: -1, topics });
        let sent = kafka.send_pinned(Pinned::<ListOffsetsRequest<'_>, 3>::NEWEST, request).unwrap();
        let found = kafka.receive(sent).unwrap().topics.get(0).unwrap().partitions.get(0).unwrap();
        assert_eq!((found.error_code, (found.offset, found.timestamp)), (0, expected), "{time}");
    }
}

fn readings(timestamps: [i64; 3]) -> Vec<u8> {
    let records =
        timestamps.map(|timestamp| Record { timestamp, value: Some(b"21.5"), ..Record::default() });
    encode_to_vec(|out| encode_batch(BatchOptions::default(), records, out)).unwrap()
}

fn lz4_frame(flags: u8, blocks: &[Vec<u8>]) -> Vec<u8> {
    let header_checksum = if flags == 0x60 { 0x82 } else { 0xc0 };
    [&[4, 0x22, 0x4d, 0x18, flags, 0x40, header_checksum], &blocks.concat()[..], &[0; 4]].concat()
}

/// Returns an LZ4 block that is not compressed.
fn stored(content: &[u8]) -> Vec<u8> {
    [&(content.len() as u32 | 1 << 31).to_le_bytes(), content].concat()
}

/// Returns a frame with one stored block, and without the size of its content.
fn zstd_frame(window: u8, content: &[u8]) -> Vec<u8> {
    let block = (content.len() << 3 | 1).to_le_bytes();
    [&[0x28, 0xb5, 0x2f, 0xfd, 0, window], &block[..3], content].concat()
}

/// Returns a batch with the header of `plain`, and a body that is already compressed.
fn with_body(plain: &[u8], codec: Compression, body: &[u8]) -> Vec<u8> {
    let mut header = RecordBatch::decode(plain).unwrap().header();
    header.attributes = header.attributes.with_compression(codec);
    header.batch_length += body.len() as i32 - (plain.len() - BATCH_HEADER_LEN) as i32;
    let mut front = [0; BATCH_HEADER_LEN];
    header.write(&mut front);
    sealed(&[&front, body].concat(), Compression::None, |_| {})
}

/// Compresses a batch, changes its header, and corrects its checksum.
fn sealed(
    plain: &[u8],
    codec: Compression,
    change: impl FnOnce(&mut RecordBatchMut<'_>),
) -> Vec<u8> {
    let mut bytes = match codec {
        Compression::None => plain.to_vec(),
        _ => {
            let plain = RecordBatch::decode(plain).unwrap().without_crc_checks();
            encode_to_vec(|out| plain.compress_into(codec, out)).unwrap()
        }
    };
    let mut batch = RecordBatchMut::decode(&mut bytes).unwrap();
    change(&mut batch);
    batch.update_crc();
    bytes
}

fn produce(kafka: &mut Kafka<'_>, name: &str, batch: &[u8]) -> Result<i64, ErrorCode> {
    send::<7>(kafka, -1, name, batch)
}

fn send<const VERSION: u8>(
    kafka: &mut Kafka<'_>,
    acks: i16,
    name: &str,
    batch: &[u8],
) -> Result<i64, ErrorCode> {
    let partition_data = [compose!(PartitionProduceData { records: Some(Records(batch)) })];
    let topic_data = [compose!(TopicProduceData { name, partition_data })];
    let request = compose!(ProduceRequest { acks, timeout_ms: 5_000, topic_data });
    let sent = kafka.send_pinned(Pinned::<ProduceRequest<'_>, VERSION>::NEWEST, request).unwrap();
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
    let records = topic.partitions.get(0).unwrap().records.unwrap();
    let (batch, _) = RecordBatch::decode_prefix(records.0).unwrap();
    batch.verify_crc().unwrap();
    batch.header()
}
