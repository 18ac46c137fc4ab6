//! `validate_into` with the caller's buffer and options. server/batches.rs compares its refusals with those of real brokers.
#![cfg(all(feature = "std", feature = "gzip"))]

use kafka_codec::api::produce::PartitionProduceData;
use kafka_codec::record::*;
use kafka_codec::{ErrorCode, Records, encode_to_vec};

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
            assert_eq!(result, Err(BatchRefusal::TooLarge { need }), "{codec}, {room}");
        }
        assert!(validate(&sent, OPTIONS, need).is_ok());
        assert_eq!(BatchRefusal::TooLarge { need }.code(), ErrorCode::MessageTooLarge);
    }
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
