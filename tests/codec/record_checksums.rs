//! Each way to read or copy records verifies their checksum, unless the program asks to salvage them.
#![cfg(all(feature = "gzip", feature = "snappy", feature = "lz4", feature = "zstd"))]

use crate::partition_reader::log::{CODECS, at, batch, legacy};
use kafka_codec::record::*;
use kafka_codec::{BatchFault, Error, ErrorKind, Result};

const WRONG_CRC: ErrorKind = ErrorKind::Batch(BatchFault::Crc);
/// The position of the checksum in a batch, and in a message of magic 0 or 1.
const BATCH_CRC: usize = 17;
const MESSAGE_CRC: usize = 12;

/// Returns the result of each way to read or copy a batch. `plain` are its decompressed records.
fn ways(batch: RecordBatch<'_>, plain: &[u8]) -> Vec<Result<()>> {
    let (codec, out) = (batch.compression(), &mut [0xa5; 1_000]);
    let mut results = vec![
        batch.records_in(plain).map(drop),
        batch.records_with(out).map(drop),
        batch.records_using(codec, out).map(drop),
        batch.decompress_into(out).map(drop),
        batch.decompress_using(codec, out).map(drop),
    ];
    if codec == Compression::None {
        results.push(batch.records().map(drop));
        results.push(batch.compress_into(Compression::Gzip, out).map(drop));
    }
    results
}

#[test]
fn a_damaged_batch_is_neither_read_nor_copied() {
    let plain = &batch(at(1), &[1, 2], 2, Compression::None)[BATCH_HEADER_LEN..];
    for codec in CODECS {
        let right = batch(at(1), &[1, 2], 2, *codec);
        assert!(ways(RecordBatch::decode(&right).unwrap(), plain).iter().all(Result::is_ok));
        for at in BATCH_CRC..right.len() {
            let mut bytes = right.clone();
            bytes[at] ^= 1 << (at % 8);
            for result in ways(RecordBatch::decode(&bytes).unwrap(), plain) {
                assert_eq!(result, Err(Error::new(WRONG_CRC, BATCH_CRC as u32)), "{codec}, {at}");
            }
        }
    }
}

#[test]
fn a_damaged_batch_can_be_salvaged() {
    let plain = &batch(at(1), &[1, 2], 2, Compression::None)[BATCH_HEADER_LEN..];
    for codec in CODECS {
        let mut bytes = batch(at(1), &[1, 2], 2, *codec);
        bytes[BATCH_CRC] ^= 1;
        let batch = RecordBatch::decode(&bytes).unwrap();
        let salvaged = batch.without_crc_checks();
        assert!(ways(salvaged, plain).iter().all(Result::is_ok), "{codec}");
        assert_eq!(salvaged.verify_crc().unwrap_err().kind, WRONG_CRC);
        assert_eq!(salvaged, batch);
    }
}

#[test]
fn the_decoder_ends_a_damaged_batch_with_an_error() {
    let verdicts = |mut decoder: RecordDecoder, bytes: &[u8], size| -> Result<Vec<bool>> {
        let mut verdicts = vec![];
        for mut chunk in bytes.chunks(size) {
            while let Some(event) = decoder.next(&mut chunk)? {
                if let RecordEvent::BatchEnd(verdict) = event {
                    verdicts.push(verdict.check().is_ok());
                }
            }
        }
        Ok(verdicts)
    };
    for (codec, size) in CODECS.iter().flat_map(|codec| [(*codec, 1), (*codec, 1_000)]) {
        let mut log = batch(at(1), &[1, 2], 2, codec).repeat(2);
        assert_eq!(verdicts(RecordDecoder::new(), &log, size), Ok(vec![true, true]));
        // This is a byte of the last value, or of the compressed records.
        let at = log.len() / 2 - 2;
        log[at] ^= 1;
        let error = Error::new(WRONG_CRC, BATCH_CRC as u32);
        assert_eq!(verdicts(RecordDecoder::new(), &log, size), Err(error));
        let salvaging = RecordDecoder::new().without_crc_checks();
        assert_eq!(verdicts(salvaging, &log, size), Ok(vec![false, true]));
    }
}

/// Returns the offsets of the messages, which `messages_with` and the way without a buffer agree on.
fn offsets(message: LegacyMessage<'_>) -> std::result::Result<Vec<i64>, ErrorKind> {
    let collect = |messages: Result<LegacyMessages<'_>>| -> Result<Vec<i64>> {
        messages?.map(|message| Ok(message?.offset)).collect()
    };
    let buffer = &mut [0xa5; 1_000];
    let offsets = collect(message.messages_with(buffer));
    let len = Batch::Legacy(message).decompress(buffer).unwrap();
    let other = match message.compression() {
        Compression::None => message.messages(),
        _ => message.messages_in(&buffer[..len]),
    };
    assert_eq!(collect(other), offsets);
    offsets.map_err(|error| error.kind)
}

#[test]
fn a_damaged_message_is_only_salvaged() {
    for (magic, codec) in [0, 1].into_iter().flat_map(|n| [(n, CODECS[0]), (n, CODECS[1])]) {
        let mut bytes = legacy(magic, &[5], codec);
        assert_eq!(offsets(LegacyMessage::decode_prefix(&bytes).unwrap().0), Ok(vec![5]));
        bytes[MESSAGE_CRC] ^= 1;
        let (message, _) = LegacyMessage::decode_prefix(&bytes).unwrap();
        assert_eq!(offsets(message), Err(WRONG_CRC));
        assert_eq!(offsets(message.without_crc_checks()), Ok(vec![5]));
        assert_eq!(message.without_crc_checks(), message);
    }
}

#[test]
fn a_new_wrapper_does_not_hide_a_damaged_message() {
    for magic in [0, 1] {
        let (mut set, mut bytes) = (legacy(magic, &[0, 1], Compression::None), [0xa5; 1_000]);
        *set.last_mut().unwrap() ^= 1;
        LegacyMessage::compress_messages(&set, 1, Compression::Gzip, &mut bytes).unwrap();
        let (wrapper, _) = LegacyMessage::decode_prefix(&bytes).unwrap();
        assert_eq!(offsets(wrapper), Err(WRONG_CRC));
        assert_eq!(offsets(wrapper.without_crc_checks()), Ok(vec![0, 1]));
    }
}
