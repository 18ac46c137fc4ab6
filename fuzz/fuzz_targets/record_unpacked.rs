//! A compressed batch that is read in pieces must have the same records as one that is read as a whole.
//!
//! The first byte of the input selects the codec, and whether the rest are records to compress or compressed bytes. Then
//! come the number of records and a list of piece sizes.
#![no_main]

use kafka_codec::api::fetch::{FetchResponse, FetchableTopicResponse, PartitionData};
use kafka_codec::record::{
    Attributes, BATCH_HEADER_LEN, BatchHeader, Compress, Compression, PartitionReader,
    RecordBatchMut, StreamedRecord, Unpacker,
};
use kafka_codec::{Array, Decoder, Error, Message, Records};
use kafka_codec_fuzz::{Owned, owned, take};
use libfuzzer_sys::fuzz_target;

const VERSION: i16 = 12;
const LIMIT: usize = 1 << 16;

fuzz_target!(|input: &[u8]| {
    let [kind, count, rest @ ..] = input else { return };
    let Some((sizes, body)) = take(rest) else { return };
    let mut codec = [Compression::Gzip, Compression::Lz4, Compression::Snappy, Compression::Zstd]
        [usize::from(kind % 4)];
    let mut packed = vec![0; 2 * body.len() + 100];
    let body = match kind / 4 % 2 {
        0 => body,
        _ => {
            let len = codec.compress(body, &mut packed).expect("room");
            &packed[..len]
        }
    };
    let batch = batch(codec, (*count).into(), body);
    let partition = PartitionData { records: Some(Records(&batch)), ..Default::default() };
    let (whole, error) = at_once(&partition);
    let pieces = in_pieces(&partition, sizes);
    assert_eq!(pieces, in_pieces(&partition, &[]), "in other pieces");
    if error.is_none() {
        assert_eq!(pieces, (whole, None));
    }
});

fn batch(codec: Compression, record_count: i32, body: &[u8]) -> Vec<u8> {
    let mut batch = vec![0; BATCH_HEADER_LEN];
    let header = BatchHeader {
        base_offset: 0,
        batch_length: (BATCH_HEADER_LEN - 12 + body.len()) as i32,
        partition_leader_epoch: 0,
        magic: 2,
        crc: 0,
        attributes: Attributes::default().with_compression(codec),
        last_offset_delta: i32::MAX - 1,
        base_timestamp: 0,
        max_timestamp: 0,
        producer_id: -1,
        producer_epoch: -1,
        base_sequence: -1,
        record_count,
    };
    header.write(batch.first_chunk_mut().expect("a header"));
    batch.extend(body);
    RecordBatchMut::decode(&mut batch).expect("a batch").update_crc();
    batch
}

fn at_once(partition: &PartitionData<'_>) -> (Vec<Owned>, Option<Error>) {
    let (mut reader, mut buffer) = (PartitionReader::new(0), vec![0xa5; LIMIT]);
    let (mut found, mut records) = (vec![], reader.read(partition, &mut buffer).expect("no error"));
    loop {
        match records.next() {
            Ok(Some(record)) => found.push(owned(&record)),
            Ok(None) => return (found, None),
            Err(error) => return (found, Some(error)),
        }
    }
}

fn in_pieces(partition: &PartitionData<'_>, sizes: &[u8]) -> (Vec<Owned>, Option<Error>) {
    let partitions = Array::Items(std::slice::from_ref(partition));
    let topics = [FetchableTopicResponse { topic: "t", partitions, ..Default::default() }];
    let response = FetchResponse { responses: Array::Items(&topics), ..Default::default() };
    let mut body = vec![0; response.encoded_len(VERSION).expect("a size")];
    response.encode(VERSION, &mut body).expect("room");

    // Snappy and Zstandard also keep the compressed bytes in the window.
    let (mut buffer, mut window) = (vec![0xa5; LIMIT], vec![0xa5; LIMIT + body.len()]);
    let (mut reader, mut unpacker) = (PartitionReader::new(0), Unpacker::new(&mut window));
    let mut records = reader.stream(&mut buffer).with_unpacker(&mut unpacker);
    let mut decoder = Decoder::new(&FetchResponse::SCHEMA, VERSION, body.len()).expect("a message");
    let (mut found, mut rest, mut sizes) = (vec![], &body[..], sizes.iter().cycle());
    while !rest.is_empty() {
        let size = sizes.next().map_or(rest.len(), |size| usize::from(*size).min(rest.len()));
        let (mut piece, after) = rest.split_at(size);
        rest = after;
        while let Some(event) = decoder.next(&mut piece).expect("a message") {
            loop {
                match records.next(&event) {
                    Ok(Some(StreamedRecord::Whole(record))) => found.push(owned(&record)),
                    Ok(Some(StreamedRecord::TooLarge { .. })) => found.push(Owned::default()),
                    Ok(None) => break,
                    Err(error) => return (found, Some(error)),
                }
            }
        }
    }
    (found, None)
}
