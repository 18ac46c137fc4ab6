//! Compressed batches that are larger than all buffers are read record by record.

use super::streamed::{offsets, response_of, walk};
use super::*;
use kafka_codec::record::{
    Attributes, BATCH_HEADER_LEN, Headers, RecordBatch, RecordHeader, StreamedRecord, Unpacker,
    encode_batch,
};

const HEADERS: [RecordHeader<'_>; 1] = [RecordHeader { key: b"unit", value: Some(b"celsius") }];
const LARGEST: usize = 300;

/// Returns a batch of about 200 KB before it is compressed, and the same batch without compression. A few values
/// are larger than the others.
fn large(codec: Compression) -> (Vec<u8>, Vec<u8>) {
    let values: Vec<String> = (0..3_000u32)
        .map(|index| {
            let value = index.wrapping_mul(2_654_435_761) >> 20;
            let note = "x".repeat(if index % 500 == 7 { 250 } else { 0 });
            format!("{{\"sensor\": {}, \"value\": {value}{note}}}", index % 40)
        })
        .collect();
    let records = values.iter().zip(0..).map(|(value, index)| Record {
        timestamp: 1_700_000_000_000 + index * 70,
        key: (index % 3 == 0).then_some(&b"cellar"[..]),
        value: Some(value.as_bytes()),
        headers: if index % 2 == 0 { (&HEADERS).into() } else { Headers::NONE },
        ..Record::default()
    });
    let mut plain = vec![0xa5; 300_000];
    let len = encode_batch(at(5), records, &mut plain).unwrap();
    plain.truncate(len);
    let mut packed = vec![0xa5; 300_000];
    let len = RecordBatch::decode(&plain).unwrap().compress_into(codec, &mut packed).unwrap();
    packed.truncate(len);
    assert!(packed.len() > 20_000);
    (packed, plain)
}

/// Reads a log with a window of `size` bytes in pieces of `piece` bytes, and compares the records with those of the first
/// batch from the reader's position on. Returns their number and the error.
fn compare(
    reader: &mut PartitionReader,
    log: &[u8],
    expected: &[u8],
    size: usize,
    piece: usize,
) -> (usize, Option<Error>) {
    let (mut buffer, mut window) = ([0xa5; LARGEST], vec![0xa5; size]);
    let mut unpacker = Unpacker::new(&mut window);
    let (expected, _) = RecordBatch::decode_prefix(expected).unwrap();
    let (start, mut count) = (reader.next_offset(), 0);
    let mut expected = expected.records().unwrap().skip_while(|it| it.unwrap().offset < start);
    let mut records = reader.stream(&mut buffer).with_unpacker(&mut unpacker);
    let result = walk(&response_of(&[partition(log, &[])]), piece, |event| {
        while let Some(record) = records.next(event)? {
            assert_eq!(record, StreamedRecord::Whole(expected.next().unwrap().unwrap()));
            count += 1;
        }
        Ok(())
    });
    (count, result.err())
}

#[test]
fn a_batch_that_is_larger_than_all_buffers_is_read_in_pieces() {
    for (codec, window) in [(Compression::Gzip, 32_768), (Compression::Lz4, 65_536)] {
        let (packed, plain) = large(codec);
        for piece in [1, 100, 4_096, usize::MAX] {
            let mut reader = PartitionReader::new(0);
            assert_eq!(compare(&mut reader, &packed, &plain, window, piece), (3_000, None));
            assert_eq!(reader.next_offset(), 3_005);
        }
    }
}

#[test]
fn the_window_can_end_anywhere_in_a_record() {
    let (packed, plain) = large(Compression::Gzip);
    for window in 32_768..32_776 {
        let mut reader = PartitionReader::new(0);
        assert_eq!(compare(&mut reader, &packed, &plain, window, usize::MAX), (3_000, None));
    }
}

#[test]
fn the_error_says_how_large_the_window_must_be() {
    for (codec, need) in [(Compression::Gzip, 32_768), (Compression::Lz4, 65_536)] {
        let (packed, plain) = large(codec);
        for window in [0, 257, 258, 1_000, 20_000] {
            let mut reader = PartitionReader::new(5);
            let (first, error) = compare(&mut reader, &packed, &plain, window, 500);
            assert_eq!(error.unwrap().kind, ErrorKind::BufferTooSmall { need }, "{codec} {window}");
            // A larger window gets the rest of the batch, and nothing twice.
            assert_eq!(reader.next_offset(), 5 + first as i64);
            let (count, error) = compare(&mut reader, &packed, &plain, need as usize, 500);
            assert_eq!((first + count, error), (3_000, None));
        }
    }
}

#[test]
fn snappy_and_zstandard_need_a_window_for_both_forms_of_a_batch() {
    for codec in [Compression::Snappy, Compression::Zstd] {
        let (packed, plain) = large(codec);
        let need = packed.len() + plain.len() - 2 * BATCH_HEADER_LEN;
        for window in [packed.len() - BATCH_HEADER_LEN, packed.len() + 1_000, need - 1] {
            let (count, error) =
                compare(&mut PartitionReader::new(0), &packed, &plain, window, 500);
            assert_eq!((count, error.unwrap().needed()), (0, Some(need)), "{codec} {window}");
        }
        for piece in [1, 100, usize::MAX] {
            let mut reader = PartitionReader::new(0);
            assert_eq!(compare(&mut reader, &packed, &plain, need, piece), (3_000, None));
            assert_eq!(reader.next_offset(), 3_005);
        }
    }
}

#[test]
fn a_batch_that_the_window_cannot_gather_is_an_error_until_it_is_skipped() {
    let next = batch(at(3_005), &[3_005], 3_005, Compression::Lz4);
    for codec in [Compression::Snappy, Compression::Zstd] {
        let (packed, plain) = large(codec);
        let log = [&packed[..], &next].concat();
        let mut reader = PartitionReader::new(0);
        let (count, error) = compare(&mut reader, &log, &plain, 1_000, 500);
        let size = packed.len() as u32;
        assert_eq!((count, error.unwrap().kind), (0, ErrorKind::CompressedBatch { codec, size }));

        let (mut buffer, mut window, mut offsets) = ([0; 100], [0; 1_000], vec![]);
        let mut unpacker = Unpacker::new(&mut window);
        let body = response_of(&[partition(&log, &[])]);
        for _ in 0..2 {
            let mut records = reader.stream(&mut buffer).with_unpacker(&mut unpacker);
            let result = streamed::collect(&mut records, &body, 500, &mut offsets);
            if result.is_err() {
                records.skip_batch();
            }
        }
        assert_eq!(offsets, [3_005]);
    }
}

/// A connection can fail anywhere. The next response then begins with the same batch.
#[test]
fn an_unpacker_begins_each_response_anew() {
    let (packed, plain) = large(Compression::Gzip);
    let body = response_of(&[partition(&packed, &[])]);
    let (mut buffer, mut window) = ([0xa5; LARGEST], [0xa5; 32_768]);
    let (mut unpacker, mut reader) = (Unpacker::new(&mut window), PartitionReader::new(0));
    let mut expected = RecordBatch::decode(&plain).unwrap().records().unwrap();
    let mut events = 0;
    let lost = Error::new(ErrorKind::Truncated { need: 1, remaining: 0 }, 0);
    for limit in [10, 25, 60, usize::MAX] {
        events = 0;
        let mut records = reader.stream(&mut buffer).with_unpacker(&mut unpacker);
        let result = walk(&body, 500, |event| {
            events += 1;
            while let Some(record) = records.next(event)? {
                assert_eq!(record, StreamedRecord::Whole(expected.next().unwrap().unwrap()));
            }
            if events < limit { Ok(()) } else { Err(lost) }
        });
        assert_eq!(result.is_err(), limit != usize::MAX);
    }
    assert!(events > 60 && expected.next().is_none());
}

/// Returns the fault of a batch that is read in pieces.
fn fault(batch: &[u8]) -> Option<ErrorKind> {
    fault_with(batch, 1_000)
}

/// Returns the fault of a batch that is read in pieces with a window of `size` bytes.
fn fault_with(batch: &[u8], size: usize) -> Option<ErrorKind> {
    let (mut buffer, mut window) = ([0xa5; LARGEST], vec![0xa5; size]);
    let (mut unpacker, mut reader) = (Unpacker::new(&mut window), PartitionReader::new(0));
    let mut records = reader.stream(&mut buffer).with_unpacker(&mut unpacker);
    let body = response_of(&[partition(batch, &[])]);
    streamed::offsets(&mut records, &body, 9, &mut vec![]).err().map(|error| error.kind)
}

#[test]
fn the_smallest_window_has_258_bytes() {
    for codec in [Compression::Gzip, Compression::Lz4] {
        let batch = batch(at(0), &[0, 1, 2], 2, codec);
        assert_eq!(fault_with(&batch, 258), None, "{codec}");
        assert!(fault_with(&batch, 257).is_some(), "{codec}");
    }
}

#[test]
fn damaged_compressed_batches_are_errors() {
    let offsets: Vec<i64> = (0..20).collect();
    for codec in [Compression::Gzip, Compression::Lz4] {
        let good = batch(at(0), &offsets, 19, codec);
        assert_eq!(fault(&good), None);
        for at in BATCH_HEADER_LEN..good.len() {
            let mut damaged = good.clone();
            damaged[at] ^= 4;
            assert_eq!(fault(&damaged), Some(ErrorKind::Batch(BatchFault::Crc)));
        }
        for count in [1, 19, 21, i32::MAX, -1] {
            let mut wrong = good.clone();
            RecordBatchMut::decode(&mut wrong).unwrap().set_record_count(count).update_crc();
            assert_eq!(fault(&wrong), Some(ErrorKind::Batch(BatchFault::RecordCount)), "{count}");
        }
    }
}

/// gzip contains a checksum of its own. It is compared too, since a producer can have compressed damaged memory.
#[test]
fn the_checksum_of_gzip_is_compared() {
    let value = "20.5".repeat(10);
    let record = Record { value: Some(value.as_bytes()), ..Record::default() };
    let (mut plain, mut packed) = ([0xa5; 500], [0xa5; 500]);
    let len = encode_batch(at(0), [record; 5], &mut plain).unwrap();
    let batch = RecordBatch::decode(&plain[..len]).unwrap();
    let len = batch.compress_into(Compression::Gzip, &mut packed).unwrap();
    for back in 1..=8 {
        let mut damaged = packed[..len].to_vec();
        damaged[len - back] ^= 1;
        RecordBatchMut::decode(&mut damaged).unwrap().update_crc();
        let (count, error) = compare(&mut PartitionReader::new(0), &damaged, &plain, 1_000, 9);
        assert_eq!((count, error.unwrap().kind), (5, ErrorKind::Batch(BatchFault::Compressed)));
    }
}

#[test]
fn batches_without_records_need_no_codec() {
    let mut empty = batch(at(0), &[], 3, Compression::None);
    let attributes = Attributes(0).with_compression(Compression::Zstd);
    RecordBatchMut::decode(&mut empty).unwrap().set_attributes(attributes).update_crc();
    let body = response_of(&[partition(&empty, &[])]);
    let (mut reader, mut buffer, mut found) = (PartitionReader::new(0), [0xa5; 64], vec![]);
    offsets(&mut reader.stream(&mut buffer), &body, 50, &mut found).unwrap();
    assert_eq!((found, reader.next_offset()), (vec![], 4));
}
