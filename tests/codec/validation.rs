//! `validate_into` with the caller's buffer and options. server/batches.rs compares its refusals with those of real brokers.
#![cfg(all(
    feature = "std",
    feature = "gzip",
    feature = "snappy",
    feature = "lz4",
    feature = "zstd"
))]

use kafka_codec::api::produce::PartitionProduceData;
use kafka_codec::record::*;
use kafka_codec::{ErrorCode, Records, encode_to_vec};
use std::io::Write;

#[path = "partition_reader/endings/cases.rs"]
#[allow(clippy::duplicate_mod, reason = "the module `partition_reader` has other features")]
mod endings;

const OPTIONS: ValidationOptions = ValidationOptions::new(7, 40);

fn batch(options: BatchOptions, codec: Compression, value_len: usize) -> Vec<u8> {
    let value = vec![7; value_len];
    let records = [20, 30, 10].map(|timestamp| Record {
        timestamp,
        value: Some(&value),
        ..Record::default()
    });
    let plain = encode_to_vec(|out| encode_batch(options, records, out)).unwrap();
    encode_to_vec(|out| RecordBatch::decode(&plain)?.compress_into(codec, out)).unwrap()
}

fn validate(sent: &[u8], options: ValidationOptions, room: usize) -> Result<Vec<u8>, BatchRefusal> {
    let partition = PartitionProduceData { records: Some(Records(sent)), ..Default::default() };
    partition.validate_into(options, &mut vec![0xa5; room]).map(|batch| batch.bytes().to_vec())
}

#[test]
fn the_broker_decides_the_offset_the_epoch_and_the_time() {
    let producer = BatchOptions::idempotent(5, 1);
    let claims = BatchOptions { partition_leader_epoch: 77, log_append_time: Some(99), ..producer };
    let stored = BatchOptions { base_offset: 40, partition_leader_epoch: 3, ..producer };
    for codec in [Compression::None, Compression::Gzip] {
        let result = validate(&batch(claims, codec, 4), OPTIONS.with_leader_epoch(3), 200);
        assert_eq!(result, Ok(batch(stored, codec, 4)), "{codec}");
    }
}

#[test]
fn a_small_buffer_is_told_the_exact_size() {
    let options = BatchOptions::default();
    for (codec, value_len) in
        [(Compression::None, 100), (Compression::Gzip, 1), (Compression::Gzip, 100)]
    {
        let sent = batch(options, codec, value_len);
        let records = batch(options, Compression::None, value_len).len() - BATCH_HEADER_LEN;
        let need = sent.len().max(records);
        for room in 0..need {
            let result = validate(&sent, OPTIONS, room);
            let need = if room < sent.len() { sent.len() } else { need };
            assert_eq!(result, Err(BatchRefusal::TooLarge { need }), "{codec}, {room}");
        }
        assert!(validate(&sent, OPTIONS, need).is_ok());
        assert_eq!(BatchRefusal::TooLarge { need }.code(), ErrorCode::MessageTooLarge);
    }
}

#[test]
fn a_batch_that_is_too_large_is_not_decompressed() {
    let mut sent = batch(BatchOptions::default(), Compression::Gzip, 1);
    sent[BATCH_HEADER_LEN] ^= 1;
    RecordBatchMut::decode(&mut sent).unwrap().update_crc();
    let need = sent.len();
    assert_eq!(validate(&sent, OPTIONS, need), Err(BatchRefusal::MalformedCompression));
    assert_eq!(validate(&sent, OPTIONS, need - 1), Err(BatchRefusal::TooLarge { need }));
}

#[test]
fn only_a_batch_that_consumers_can_read_survives_a_changed_byte() {
    for codec in [Compression::None, Compression::Gzip] {
        let right = batch(BatchOptions::default(), codec, 4);
        for len in 0..right.len() {
            assert_eq!(validate(&right[..len], OPTIONS, 200), Err(BatchRefusal::NotOneBatch));
        }
        for (at, bit) in (0..right.len()).flat_map(|at| (0..8).map(move |bit| (at, bit))) {
            let mut sent = right.clone();
            sent[at] ^= 1 << bit;
            _ = RecordBatchMut::decode(&mut sent).map(|mut batch| _ = batch.update_crc());
            let Ok(stored) = validate(&sent, OPTIONS, 200) else { continue };
            let (stored, mut buffer) = (RecordBatch::decode(&stored).unwrap(), [0; 200]);
            stored.verify_crc().unwrap();
            let records = stored.records_with(&mut buffer).unwrap();
            let offsets: Vec<_> = records.map(|record| record.unwrap().offset).collect();
            assert_eq!((offsets, stored.next_offset()), (vec![40, 41, 42], 43), "{at}, {bit}");
        }
    }
}

/// Returns a batch with one record, whose value has random letters and repeats after `period` bytes.
fn letters(seed: u64, period: usize, len: usize) -> Vec<u8> {
    let mut random = fastrand::Rng::with_seed(seed);
    let letters: Vec<_> =
        (0..period).map(|_| random.u8(..=[3, 30, 255][seed as usize % 3])).collect();
    let value: Vec<_> = letters.into_iter().cycle().take(len).collect();
    let records = [Record { value: Some(&value), ..Record::default() }];
    encode_to_vec(|out| encode_batch(BatchOptions::default(), records, out)).unwrap()
}

fn validate_compressed(plain: &[u8], codec: impl Compress) -> Result<(), BatchRefusal> {
    let mut sent = vec![0; 3 * plain.len() + 200];
    let len = RecordBatch::decode(plain).unwrap().compress_into(codec, &mut sent).unwrap();
    validate(&sent[..len], OPTIONS, sent.len()).map(drop)
}

#[test]
fn what_java_reads_is_stored() {
    for ending in endings::ENDINGS {
        assert_eq!(validate_compressed(&letters(0, 10, 100), ending), Ok(()), "{}", ending.name);
    }
    // The sizes around 64 KB end a block of LZ4 in each way.
    for (seed, len) in (0..).zip((0..40).chain(65_510..65_545).chain([300_000; 3])) {
        let plain = letters(seed, 1 + len / (1 + seed as usize % 4), len);
        for codec in [Compression::Gzip, Compression::Snappy, Compression::Lz4, Compression::Zstd] {
            assert_eq!(validate_compressed(&plain, codec), Ok(()), "{codec}, {len}");
        }
    }
}

/// The client of Kafka 4.4 stops at an empty block. Its brokers refuse these batches, but those of Kafka 3.9 do not refuse both.
#[test]
fn an_empty_lz4_block_before_the_records_is_refused() {
    // The header of the frame has 7 bytes.
    let stored = |frame: &[u8]| [&frame[..7], endings::LZ4_EMPTY_BLOCK, &frame[7..]].concat();
    let compressed = |frame: &[u8]| [&frame[..7], &[1, 0, 0, 0, 0], &frame[7..]].concat();
    for wrong in [endings::lz4("stored", stored), endings::lz4("compressed", compressed)] {
        let result = validate_compressed(&letters(0, 10, 100), wrong);
        assert_eq!(result, Err(BatchRefusal::MalformedCompression), "{}", wrong.name);
    }
}

/// The reference implementation of Zstandard, with the binary logarithms of the window that it uses and of the one that it declares.
struct Reference(u8, u8);

impl Compress for Reference {
    fn compression(&self) -> Compression {
        Compression::Zstd
    }

    fn compress(&mut self, input: &[u8], output: &mut [u8]) -> kafka_codec::Result<usize> {
        let mut encoder = zstd::Encoder::new(Vec::new(), 9).unwrap();
        encoder.window_log(self.0.into()).unwrap();
        encoder.write_all(input).unwrap();
        let mut frame = encoder.finish().unwrap();
        frame[5] = (self.1 - 10) << 3;
        Compression::None.compress(&frame, output)
    }
}

#[test]
fn zstandard_has_to_stay_within_its_window() {
    // With the few letters of seed 0, the compressor finds only near matches.
    for seed in 1..3 {
        let plain = letters(seed, 200_000, 400_000);
        for window in [10, 13, 17, 18, 20] {
            assert_eq!(validate_compressed(&plain, Reference(window, window)), Ok(()), "{window}");
        }
        // A block has up to 2^17 bytes, so the first exceeds the window with its distances, and the second with its blocks.
        for wrong in [Reference(20, 17), Reference(17, 16)] {
            let result = validate_compressed(&plain, wrong);
            assert_eq!(result, Err(BatchRefusal::MalformedCompression), "{seed}");
        }
    }
}
