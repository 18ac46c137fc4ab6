//! The example's checks of sequence numbers, and its limits on what a client can make it do.

use super::{Server, frame_of};
use kafka_codec::api::produce::*;
use kafka_codec::api::{fetch::*, list_offsets::*, metadata::*, offset_commit::*, offset_fetch::*};
use kafka_codec::record::{BatchOptions, Compression, Record, RecordBatch, encode_batch};
use kafka_codec::{Array, ErrorCode, Message, Records, encode_to_vec};

/// Returns a batch with `count` records, each of which has a value of `len` bytes.
fn batch(options: BatchOptions, count: usize, len: usize) -> Vec<u8> {
    let value = vec![0; len];
    let records = vec![Record { timestamp: 1, value: Some(&value), ..Record::default() }; count];
    encode_to_vec(|out| encode_batch(options, records.iter().copied(), out)).unwrap()
}

fn produce(server: &Server, name: &str, batch: &[u8]) -> Result<i64, ErrorCode> {
    let partitions = [PartitionProduceData { records: Some(Records(batch)), ..Default::default() }];
    let topics =
        [TopicProduceData { name, partition_data: (&partitions).into(), ..Default::default() }];
    let request = ProduceRequest { acks: -1, topic_data: (&topics).into(), ..Default::default() };
    let body = server.call(7, &request);
    ProduceResponse::decode(7, &body).unwrap().only().map(|partition| partition.base_offset)
}

#[test]
fn sequence_numbers_are_checked_as_in_kafka() {
    let server = Server::start();
    let send = |topic, producer_id, producer_epoch, base_sequence, count| {
        let options =
            BatchOptions { producer_id, producer_epoch, base_sequence, ..Default::default() };
        produce(&server, topic, &batch(options, count, 1))
    };
    let out_of_order = Err(ErrorCode::OutOfOrderSequenceNumber);
    for round in 0..2 {
        for number in 0..5 {
            assert_eq!(send("t", 1, 0, 2 * number, 2), Ok(2 * i64::from(number)), "{round}");
        }
    }
    assert_eq!(send("t", 1, 0, 11, 2), out_of_order, "a gap");
    assert_eq!(send("t", 1, 0, 8, 1), out_of_order, "a part of a batch");
    assert_eq!(send("t", 1, 0, 10, 2), Ok(10));
    assert_eq!(send("t", 1, 0, 0, 2), out_of_order, "the sixth last batch");

    assert_eq!(send("t", 1, 1, 12, 1), out_of_order, "a new epoch begins with 0");
    assert_eq!(send("t", 1, 1, 0, 2), Ok(12));
    assert_eq!(send("t", 1, 0, 10, 2), Err(ErrorCode::InvalidProducerEpoch));

    assert_eq!(send("t", 2, 0, i32::MAX, 2), Ok(14), "an unknown producer begins anywhere");
    assert_eq!(send("t", 2, 0, 1, 1), Ok(16), "the numbers wrap");
    assert_eq!(send("other", 2, 0, 1, 1), Ok(0), "each partition has its own numbers");
    assert_eq!([17, 18].map(|_| send("t", -1, -1, -1, 1)), [Ok(17), Ok(18)]);
}

#[test]
fn a_batch_may_have_the_size_that_kafka_allows() {
    let server = Server::start();
    let largest = batch(BatchOptions::default(), 1, 1_048_516);
    assert_eq!(largest.len(), 1_048_588);
    assert_eq!(produce(&server, "t", &largest), Ok(0));
    let larger = batch(BatchOptions::default(), 1, 1_048_517);
    assert_eq!(produce(&server, "t", &larger), Err(ErrorCode::MessageTooLarge));
    // The limit is on the compressed size.
    let larger = RecordBatch::decode(&larger).unwrap();
    let compressed = encode_to_vec(|out| larger.compress_into(Compression::Gzip, out)).unwrap();
    assert_eq!(produce(&server, "t", &compressed), Ok(1));

    let partitions = vec![FetchPartition::default(); 100];
    let topics =
        [FetchTopic { topic: "t", partitions: partitions[..].into(), ..Default::default() }];
    let request =
        FetchRequest { max_bytes: i32::MAX, topics: (&topics).into(), ..Default::default() };
    assert_eq!(server.call(11, &request).len() >> 20, 54);
}

#[test]
fn a_request_with_too_many_partitions_closes_its_connection() {
    /// Returns the frame of a request with one topic, which has `$count` partitions.
    macro_rules! frame {
        ($version:literal, $count:ident, $request:ident.$topics:ident, $topic:ident.$partitions:ident) => {{
            let partitions = vec![Default::default(); $count];
            let topics = [$topic { $partitions: Array::Items(&partitions), ..Default::default() }];
            let request = $request { $topics: Array::Items(&topics).into(), ..Default::default() };
            frame_of($version, &request)
        }};
    }
    let server = Server::start();
    for (count, is_answered) in [(1_024, true), (1_025, false)] {
        let names = vec![MetadataRequestTopic { name: Some("t"), ..Default::default() }; count];
        let metadata = MetadataRequest { topics: Some(names[..].into()), ..Default::default() };
        let topics = vec![TopicProduceData::default(); count];
        let produce =
            ProduceRequest { acks: 1, topic_data: topics[..].into(), ..Default::default() };
        let frames = [
            frame_of(4, &metadata),
            frame_of(7, &produce),
            frame!(4, count, FetchRequest.topics, FetchTopic.partitions),
            frame!(12, count, FetchRequest.topics, FetchTopic.partitions),
            frame!(5, count, ListOffsetsRequest.topics, ListOffsetsTopic.partitions),
            frame!(6, count, OffsetCommitRequest.topics, OffsetCommitRequestTopic.partitions),
            frame!(5, count, OffsetFetchRequest.topics, OffsetFetchRequestTopic.partition_indexes),
        ];
        assert_eq!(frames.map(|frame| !server.exchange(&frame).is_empty()), [is_answered; 7]);
    }
}

#[test]
fn searches_by_time_end_when_a_request_has_used_up_its_time() {
    let server = Server::start();
    let plain = batch(BatchOptions::default(), 1, 8 << 20);
    let plain = RecordBatch::decode(&plain).unwrap();
    let mut compressed = vec![0; 1 << 20];
    let len = plain.compress_into(Compression::Gzip, &mut compressed).unwrap();
    assert_eq!(produce(&server, "t", &compressed[..len]), Ok(0));

    // All of these searches would decompress 8 GB.
    let partitions = vec![ListOffsetsPartition { timestamp: 0, ..Default::default() }; 1_024];
    let topics =
        [ListOffsetsTopic { name: "t", partitions: partitions[..].into(), ..Default::default() }];
    let body =
        server.call(5, &ListOffsetsRequest { topics: (&topics).into(), ..Default::default() });
    let found = ListOffsetsResponse::decode(5, &body).unwrap().topics.get(0).unwrap().partitions;
    let results = [0, 1_023].map(|index| found.get(index).map(|own| (own.error_code, own.offset)));
    assert_eq!(results, [Some((0, 0)), Some((ErrorCode::RequestTimedOut.code(), -1))]);
}
