//! The iterator and the decoder must return the same records of a batch, whatever the pieces in
//! which its bytes come. If a server stores the batch, consumers must be able to read it.
//!
//! The first byte of the input selects whether to correct length, magic byte and checksum, so that
//! more than the header is tested. A list of piece sizes with its length comes next, and then the
//! batch.
#![no_main]

use kafka_codec::Records;
use kafka_codec::api::produce::PartitionProduceData;
use kafka_codec::record::{Compression, RecordBatch, RecordBatchMut, ValidationOptions};
use kafka_codec_fuzz::{in_pieces, owned, take};
use libfuzzer_sys::fuzz_target;

fuzz_target!(|input: &[u8]| {
    let [mend, rest @ ..] = input else { return };
    let Some((sizes, bytes)) = take(rest) else { return };
    let mut bytes = bytes.to_vec();
    if mend % 2 == 0 {
        mended(&mut bytes);
    }
    check_stored(&bytes);
    let whole = in_pieces(&bytes, &[]);
    assert_eq!(whole, in_pieces(&bytes, sizes), "in pieces");
    let Ok((batch, rest)) = RecordBatch::decode_prefix(&bytes) else {
        assert!(whole.fault.is_some() || whole.missing > 0 || bytes.is_empty());
        return;
    };
    // Only the decoder has also read the bytes after the first batch.
    let streamed = if rest.is_empty() { whole } else { in_pieces(batch.bytes(), sizes) };
    if let [verdict] = streamed.verdicts[..] {
        assert_eq!((verdict.expected, verdict.computed), (batch.crc(), batch.computed_crc()));
    }
    if batch.compression() != Compression::None {
        assert_eq!(streamed.compressed, batch.body());
        return;
    }
    assert!(batch.verify_crc().is_ok() || batch.records().is_err(), "damaged records are returned");
    let Ok(records) = batch.without_crc_checks().records() else {
        assert!(streamed.fault.is_some(), "the header is good for the decoder alone");
        return;
    };
    let mut fault = None;
    let records: Vec<_> = records
        .map_while(|record| record.map_err(|error| fault = Some(error)).ok())
        .map(|record| owned(&record))
        .collect();
    assert_eq!(records, streamed.records);
    assert_eq!(fault.is_some(), streamed.fault.is_some(), "{fault:?} {:?}", streamed.fault);
});

fn check_stored(bytes: &[u8]) {
    let partition = PartitionProduceData { records: Some(Records(bytes)), ..Default::default() };
    let mut buffer = vec![0; 1 << 16];
    let Ok(stored) = partition.validate_into(ValidationOptions::new(7, 40), &mut buffer) else {
        return;
    };
    assert_eq!(stored.verify_crc(), Ok(()));
    let mut unpacked = vec![0; 1 << 16];
    let records = stored.records_with(&mut unpacked).expect("decompresses");
    let offsets = records.map(|record| record.expect("is valid").offset);
    assert!(offsets.eq(40..stored.next_offset()));
}

fn mended(bytes: &mut [u8]) {
    let length = (bytes.len() as u32).saturating_sub(12).to_be_bytes();
    if let Some(at) = bytes.get_mut(8..12) {
        at.copy_from_slice(&length);
    }
    if let Some(magic) = bytes.get_mut(16) {
        *magic = 2;
    }
    if let Ok(mut batch) = RecordBatchMut::decode(bytes) {
        batch.update_crc();
    }
}
