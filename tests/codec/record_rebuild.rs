//! A rebuilt batch keeps the header values that outlive its records.
#![allow(clippy::unwrap_used, clippy::indexing_slicing)]

use kafka_codec::record::*;
use kafka_codec::{BatchFault, ErrorKind};

/// The offsets and timestamps of the records before compaction. The last one is the newest.
const RECORDS: [(i64, i64); 4] = [(100, 5_000), (101, 4_000), (102, 6_000), (103, 9_000)];

const IDEMPOTENT: BatchOptions = BatchOptions {
    base_offset: 100,
    partition_leader_epoch: 3,
    base_sequence: 40,
    ..BatchOptions::idempotent(7, 2)
};

const KINDS: [BatchOptions; 6] = [
    IDEMPOTENT,
    BatchOptions { producer_id: -1, producer_epoch: -1, base_sequence: -1, ..IDEMPOTENT },
    BatchOptions { transactional: true, ..IDEMPOTENT },
    BatchOptions { transactional: true, control: true, base_sequence: -1, ..IDEMPOTENT },
    BatchOptions { log_append_time: Some(7_777), ..IDEMPOTENT },
    BatchOptions { delete_horizon: Some(86_400_000), ..IDEMPOTENT },
];

fn record<'a>((offset, timestamp): (i64, i64)) -> Record<'a> {
    Record { offset, timestamp, key: Some(b"key"), value: Some(b"value"), ..Record::default() }
}

/// Returns a batch of `RECORDS` in which Kafka's log cleaner has left only the offsets in `kept`.
fn compacted(options: BatchOptions, kept: &[i64]) -> Vec<u8> {
    let delete_horizon = options.delete_horizon.filter(|_| !kept.is_empty());
    let mut bytes = vec![0xa5; 256];
    let mut builder =
        BatchBuilder::new(&mut bytes, BatchOptions { delete_horizon, ..options }).unwrap();
    for numbers in RECORDS.into_iter().filter(|(offset, _)| kept.contains(offset)) {
        builder.append_with_offset(&record(numbers)).unwrap();
    }
    let len = builder.finish();
    bytes.truncate(len);
    let mut batch = RecordBatchMut::decode(&mut bytes).unwrap();
    if kept.is_empty() {
        batch.set_max_timestamp(options.log_append_time.unwrap_or(9_000));
    }
    batch.set_last_offset_delta(3).update_crc();
    bytes
}

/// Returns all subsets of the offsets of `RECORDS`.
fn subsets() -> impl Iterator<Item = Vec<i64>> {
    (0..16).map(|bits| (100..104).filter(|offset| bits >> (offset - 100) & 1 == 1).collect())
}

/// Rebuilds a batch with those of its records for which `is_kept` returns `true`.
fn rebuild(bytes: &[u8], is_kept: impl Fn(i64) -> bool) -> Vec<u8> {
    let batch = RecordBatch::decode(bytes).unwrap();
    let (mut plain, mut out) = ([0; 256], vec![0xa5; 256]);
    let mut builder = BatchRebuilder::new(&mut out, &batch.header()).unwrap();
    for record in batch.records_with(&mut plain).unwrap().with_own_timestamps() {
        let record = record.unwrap();
        if is_kept(record.offset) {
            builder.append(&record).unwrap();
        }
    }
    let len = builder.finish();
    assert!(out.drain(len..).all(|byte| byte == 0xa5));
    RecordBatch::decode(&out).unwrap().verify_crc().unwrap();
    out
}

fn header(bytes: &[u8]) -> BatchHeader {
    RecordBatch::decode(bytes).unwrap().header()
}

#[test]
fn batch_without_its_last_record_ends_at_the_same_offset_and_sequence() {
    let bytes = rebuild(&compacted(IDEMPOTENT, &[100, 101]), |_| true);
    let batch = RecordBatch::decode(&bytes).unwrap();
    assert_eq!((batch.next_offset(), batch.last_sequence()), (104, 43));
}

#[test]
fn batch_without_records_keeps_its_end_and_its_max_timestamp() {
    let bytes = rebuild(&compacted(IDEMPOTENT, &[]), |_| true);
    let batch = RecordBatch::decode(&bytes).unwrap();
    assert_eq!((batch.next_offset(), batch.last_sequence()), (104, 43));
    assert_eq!((batch.base_timestamp(), batch.max_timestamp()), (-1, 9_000));
}

#[test]
fn every_compacted_batch_is_rebuilt_to_the_same_bytes() {
    for options in KINDS {
        for kept in subsets() {
            let bytes = compacted(options, &kept);
            assert_eq!(rebuild(&bytes, |_| true), bytes, "{options:?} {kept:?}");
        }
    }
}

#[test]
fn removing_records_changes_only_the_count_and_the_max_timestamp() {
    for options in KINDS {
        let whole = compacted(options, &[100, 101, 102, 103]);
        for kept in subsets() {
            let bytes = rebuild(&whole, |offset| kept.contains(&offset));
            let (rebuilt, cleaned) = (header(&bytes), header(&compacted(options, &kept)));
            let expected = BatchHeader {
                record_count: cleaned.record_count,
                max_timestamp: cleaned.max_timestamp,
                batch_length: rebuilt.batch_length,
                crc: rebuilt.crc,
                ..header(&whole)
            };
            assert_eq!(rebuilt, expected, "{options:?} {kept:?}");

            let records = RecordBatch::decode(&bytes).unwrap().records().unwrap();
            let records = records.with_own_timestamps().map(Result::unwrap);
            let expected = RECORDS.into_iter().filter(|(offset, _)| kept.contains(offset));
            assert!(records.eq(expected.map(record)), "{options:?} {kept:?}");
        }
    }
}

#[test]
fn base_timestamp_that_no_record_has_is_kept() {
    // The first record has the timestamp delta -1,000.
    let mut bytes = compacted(BatchOptions { delete_horizon: Some(5_000), ..IDEMPOTENT }, &[101]);
    RecordBatchMut::decode(&mut bytes).unwrap().set_attributes(Attributes(0)).update_crc();
    assert_eq!(rebuild(&bytes, |_| true), bytes);
}

#[test]
fn undefined_attribute_bits_are_kept() {
    let mut bytes = compacted(IDEMPOTENT, &[100, 103]);
    RecordBatchMut::decode(&mut bytes).unwrap().set_attributes(Attributes(!0x7f)).update_crc();
    assert_eq!(rebuild(&bytes, |_| true), bytes);
}

#[test]
#[cfg(feature = "lz4")]
fn compressed_batch_is_rebuilt_without_compression() {
    for kept in subsets() {
        let (plain, mut packed) = (compacted(IDEMPOTENT, &kept), [0; 256]);
        let batch = RecordBatch::decode(&plain).unwrap();
        let len = batch.compress_into(Compression::Lz4, &mut packed).unwrap();
        assert_eq!(rebuild(&packed[..len], |_| true), plain, "{kept:?}");
    }
}

#[test]
fn offsets_outside_the_batch_or_out_of_order_are_refused() {
    let (bytes, mut out) = (compacted(IDEMPOTENT, &[101]), [0xa5; 256]);
    let mut builder = BatchRebuilder::new(&mut out, &header(&bytes)).unwrap();
    let mut append = |numbers| builder.append(&record(numbers)).map_err(|error| error.kind);
    let refused = Err(ErrorKind::Batch(BatchFault::Delta));
    for offset in [i64::MIN, 99, 104, i64::MAX] {
        assert_eq!(append((offset, 4_000)), refused, "{offset}");
    }
    assert_eq!(append(RECORDS[1]), Ok(()));
    assert_eq!([append(RECORDS[1]), append(RECORDS[0])], [refused; 2]);
    let len = builder.finish();
    assert_eq!(out[..len], bytes);
}

#[test]
fn buffer_that_is_too_small_gives_the_size_needed() {
    let bytes = compacted(IDEMPOTENT, &[100]);
    for room in 0..bytes.len() {
        let mut out = vec![0xa5; room];
        let result = BatchRebuilder::new(&mut out, &header(&bytes))
            .and_then(|mut builder| builder.append(&record(RECORDS[0])));
        let needed = if room < BATCH_HEADER_LEN { BATCH_HEADER_LEN } else { bytes.len() };
        assert_eq!(result.unwrap_err().needed(), Some(needed));
    }
}

#[test]
fn new_batch_with_a_base_offset_ends_at_its_last_record() {
    for count in [1, 6] {
        let mut out = [0xa5; 256];
        let len = encode_batch(IDEMPOTENT, vec![record((0, 1)); count], &mut out).unwrap();
        assert_eq!(header(&out[..len]).last_offset(), 99 + count as i64);
    }
}
