//! No checksum covers the first offset of a batch, so no reader believes one that leads beyond the partition's end.

use super::streamed::{offsets, response_of, walk};
use super::*;
use kafka_codec::record::RecordEvent;

/// Returns the offsets that `read` and `stream` return from `start`, and the position at which they end. `chunks` has to agree,
/// unless the log has older messages.
#[track_caller]
fn read_each_way(start: i64, log: &[u8], high_watermark: i64) -> Result<(Vec<i64>, i64), Error> {
    let partition = PartitionData { high_watermark, ..partition(log, &[]) };
    let (body, buffer) = (response_of(&[partition]), &mut [0; 128]);
    let (mut reader, mut got) = (PartitionReader::new(start), vec![]);
    let result = reader.read(&partition, &mut []).and_then(|mut records| {
        while let Some(record) = records.next()? {
            got.push(record.offset);
        }
        Ok(())
    });
    let whole = result.map(|()| (got, reader.next_offset()));
    for size in [1, 50, usize::MAX] {
        let (mut reader, mut got) = (PartitionReader::new(start), vec![]);
        let result = offsets(&mut reader.stream(buffer), &body, size, &mut got);
        assert_eq!(result.map(|()| (got, reader.next_offset())), whole);

        let (mut reader, mut got) = (PartitionReader::new(start), vec![]);
        let mut chunks = reader.chunks(buffer);
        let result = walk(&body, size, |event| {
            while let Some(part) = chunks.next(event)? {
                if let RecordEvent::Record(record) = part {
                    got.push(record.offset);
                }
            }
            Ok(())
        });
        if result.map_err(|error| error.kind) != Err(ErrorKind::Batch(BatchFault::Magic)) {
            assert_eq!(result.map(|()| (got, reader.next_offset())), whole);
        }
    }
    whole
}

fn flipped(mut batch: Vec<u8>, bit: usize) -> Vec<u8> {
    batch[7 - bit / 8] ^= 1 << (bit % 8);
    batch
}

#[test]
fn a_batch_beyond_the_end_is_left_to_the_next_response() {
    for bit in 0..63 {
        let first = flipped(plain(&[0, 1], 1), bit);
        assert_eq!(read_each_way(0, &first, 2), Ok((vec![], 0)), "{bit}");
        let marker = flipped(marker(0, 7, ControlType::Commit), bit);
        assert_eq!(read_each_way(0, &marker, 1), Ok((vec![], 0)), "{bit}");
        let message = flipped(legacy(1, &[0], Compression::None), bit);
        assert_eq!(read_each_way(0, &message, 1), Ok((vec![], 0)), "{bit}");
    }
    for bit in 2..63 {
        // The batch after the doubtful one must not be returned either, or the reader would skip that.
        let log = [plain(&[0], 0), flipped(plain(&[1], 1), bit), plain(&[2], 2)].concat();
        assert_eq!(read_each_way(0, &log, 3), Ok((vec![0], 1)), "{bit}");
    }
}

#[test]
fn a_reader_within_a_batch_is_not_moved_beyond_the_end() {
    assert_eq!(read_each_way(3, &flipped(plain(&[0, 1, 2, 3], 3), 0), 4), Ok((vec![], 3)));
}

#[test]
fn gaps_before_the_end_and_batches_that_are_newer_than_it_are_read() {
    assert_eq!(read_each_way(0, &plain(&[90, 99], 99), 100), Ok((vec![90, 99], 100)));
    // A broker can note the end before it reads the records.
    let log = [plain(&[4, 5], 5), plain(&[6], 6)].concat();
    for end in [-1, 0, 4, 5, 6] {
        assert_eq!(read_each_way(4, &log, end), Ok((vec![4, 5, 6], 7)), "{end}");
    }
    assert_eq!(read_each_way(5, &log, 4), Ok((vec![5, 6], 7)));
}

#[test]
fn a_damaged_last_offset_is_an_error_even_if_it_is_beyond_the_end() {
    const LAST_OFFSET_DELTA: usize = 23;
    let mut log = plain(&[5, 6], 6);
    log[LAST_OFFSET_DELTA] ^= 1;
    for start in [0, 5, 6] {
        let error = read_each_way(start, &log, 7).unwrap_err();
        assert_eq!(error.kind, ErrorKind::Batch(BatchFault::Crc));
    }
}

#[test]
fn skipping_a_batch_with_two_faults_does_not_lead_beyond_the_end() {
    let mut log = flipped(plain(&[0, 1], 1), 24);
    *log.last_mut().unwrap() ^= 2;
    let partition = PartitionData { high_watermark: 2, ..partition(&log, &[]) };
    let (mut reader, buffer) = (PartitionReader::new(0), &mut [0; 128]);
    let mut records = reader.read(&partition, buffer).unwrap();
    records.next().unwrap_err();
    records.skip_batch();
    assert_eq!(reader.next_offset(), 1);
    let mut records = reader.stream(buffer);
    offsets(&mut records, &response_of(&[partition]), 50, &mut vec![]).unwrap_err();
    records.skip_batch();
    assert_eq!(reader.next_offset(), 2);
}
