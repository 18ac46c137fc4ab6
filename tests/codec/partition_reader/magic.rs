//! The checksum of a batch does not cover its magic byte. With one damaged bit there, a partly read batch looks like a message
//! of magic 0 before the reader's position.

use super::streamed::{offsets, response_of, walk};
use super::*;
use kafka_codec::record::LegacyMessage;

const MAGIC: usize = 16;

/// Returns logs that begin with a batch of the offsets from 1 to at least 3, whose magic byte has a wrong bit.
fn damaged_logs() -> impl Iterator<Item = Vec<u8>> {
    // The first byte of the batch's checksum is in the place of a message's attributes, and differs with the last offset.
    (3..40).flat_map(|last| (0..8).map(move |bit| (last, bit))).flat_map(|(last, bit)| {
        let mut batch = plain(&[1, 2, 3], last);
        batch[MAGIC] ^= 1 << bit;
        [[batch.clone(), plain(&[50], 50)].concat(), batch]
    })
}

#[test]
fn read_fails_at_a_damaged_magic_byte() {
    for log in damaged_logs() {
        let mut reader = PartitionReader::new(2);
        assert!(read_bytes(&mut reader, &log).is_err());
        assert_eq!(reader.next_offset(), 2);
    }
}

/// The fields of a batch can happen to be valid lengths for the key and the value of a message.
#[test]
fn read_fails_if_the_damaged_batch_has_the_form_of_a_message() {
    let mut batch = plain(&[1, 2, 3], 3);
    let value_len = batch.len() as i32 - 26;
    batch[MAGIC..22].fill(0);
    batch[22..26].copy_from_slice(&value_len.to_be_bytes());
    LegacyMessage::decode_prefix(&batch).unwrap();
    for log in [[batch.clone(), plain(&[50], 50)].concat(), batch] {
        let (mut reader, partition) = (PartitionReader::new(2), partition(&log, &[]));
        let mut records = reader.read(&partition, &mut []).unwrap();
        assert_eq!(records.next().unwrap_err().kind, ErrorKind::Batch(BatchFault::Crc));
        records.skip_batch();
        assert_eq!(reader.next_offset(), 3);
    }
}

#[test]
fn stream_fails_at_a_damaged_magic_byte() {
    let readers = [PartitionReader::new(2), PartitionReader::new(2).without_crc_checks()];
    for log in damaged_logs() {
        let body = response_of(&[partition(&log, &[])]);
        for (mut reader, room) in readers.into_iter().flat_map(|own| [(own, 16), (own, 256)]) {
            let (mut buffer, mut found) = (vec![0; room], vec![]);
            let mut records = reader.stream(&mut buffer);
            assert!(offsets(&mut records, &body, 9, &mut found).is_err());
            records.skip_batch();
            assert_eq!((found, reader.next_offset()), (vec![], 3));
        }
    }
}

#[test]
fn chunks_fails_at_a_damaged_magic_byte() {
    for log in damaged_logs() {
        let (mut reader, mut page) = (PartitionReader::new(2), [0; 8]);
        let mut chunks = reader.chunks(&mut page);
        let result = walk(&response_of(&[partition(&log, &[])]), 9, |event| {
            assert_eq!(chunks.next(event)?, None);
            Ok(())
        });
        assert_eq!(result.unwrap_err().kind, ErrorKind::Batch(BatchFault::Magic));
        assert_eq!(reader.next_offset(), 2);
    }
}

#[test]
fn intact_messages_before_the_position_are_passed_over() {
    let old = [legacy(0, &[0], Compression::None), legacy(1, &[1, 2], Compression::Gzip)];
    let log = [old.concat(), plain(&[3], 3)].concat();
    assert_eq!(read_bytes(&mut PartitionReader::new(3), &log), Ok(vec![3]));
    let (body, mut found) = (response_of(&[partition(&log, &[])]), vec![]);
    offsets(&mut PartitionReader::new(3).stream(&mut [0; 256]), &body, 9, &mut found).unwrap();
    assert_eq!(found, [3]);
}
