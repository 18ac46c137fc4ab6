//! `PartitionReader::chunks` must fill its buffer, and verify only the records that `stream` returns.
//!
//! The input has the size of the buffer, flags, a list of piece sizes, and the `records` field of a response. With a flag, the
//! last part is the recipe of a [`History`] instead, whose committed records have to be verified. The first byte is then the size of
//! the table for transactions.
#![no_main]

use kafka_codec::record::{PartitionReader, RecordEvent, StreamedRecord, Unpacker};
use kafka_codec::{BatchFault, ErrorKind, Result};
use kafka_codec_fuzz::fetch::{response, walk};
use kafka_codec_fuzz::history::History;
use kafka_codec_fuzz::{Owned, Streamed, owned, take};
use libfuzzer_sys::fuzz_target;

const LIMIT: usize = 1 << 16;

/// The records of a response, the offset to fetch next, and the error.
type Outcome<R> = (Vec<R>, i64, Result<()>);

fuzz_target!(|input: &[u8]| {
    let [page, flags, rest @ ..] = input else { return };
    let Some((sizes, log)) = take(rest) else { return };
    if flags & 8 != 0 {
        return consume(&History::new(log), (*page).into(), sizes);
    }
    let body = response(log, flags & 1 != 0, flags & 2 != 0);
    let outcome = chunks(&body, usize::from(*page) + 1, sizes);
    assert_eq!(outcome, chunks(&body, LIMIT, &[]), "in other chunks");

    let (verified, offset, result) = outcome;
    let ((expected, stream_offset, stream_result), last_offset) = stream(&body);
    // Only `stream` reads messages of magic 0 and 1.
    if !result.is_err_and(|error| error.kind == ErrorKind::Batch(BatchFault::Magic)) {
        assert_eq!(result, stream_result);
        // If a batch with the right checksum cannot be read to its end, `stream` stays after the records that it has returned.
        if offset != stream_offset {
            assert_ne!(result.expect_err("they differ").kind, ErrorKind::Batch(BatchFault::Crc));
            assert!(verified.len() < expected.len() && offset < stream_offset);
            assert!(
                stream_offset - 1 <= last_offset,
                "has passed a record that it has not returned"
            );
        }
    }
    assert!(verified.len() == expected.len() || result.is_err() && verified.len() < expected.len());
    for (record, expected) in verified.into_iter().zip(expected) {
        assert!(expected.is_none_or(|expected| expected == record));
    }
});

/// Reads a whole log, each committed record of which has to be verified once.
fn consume(history: &History, slots: usize, sizes: &[u8]) {
    let (mut verified, mut unverified) = (vec![], vec![]);
    history.consume(slots, |reader, table, body| {
        let mut page = [0xa5; 3];
        let mut chunks = reader.chunks(&mut page).with_transactions(table);
        let result = walk(body, sizes, |event| {
            while let Some(part) = chunks.next(event)? {
                match part {
                    RecordEvent::Record(record) => unverified.push(record.offset),
                    RecordEvent::BatchEnd(_) => verified.append(&mut unverified),
                    _ => {}
                }
            }
            Ok(())
        });
        assert_eq!(unverified, [], "an intact batch has no end");
        result
    });
    assert_eq!(verified, history.committed);
}

/// Returns the verified records.
fn chunks(body: &[u8], page: usize, sizes: &[u8]) -> Outcome<Owned> {
    use RecordEvent::*;
    let (mut buffer, mut window) = (vec![0xa5; page], vec![0xa5; LIMIT]);
    let (mut reader, mut unpacker) = (PartitionReader::new(0), Unpacker::new(&mut window));
    let mut chunks = reader.chunks(&mut buffer).with_unpacker(&mut unpacker);
    let (mut verified, mut unverified) = (vec![], vec![]);
    let result = walk(body, sizes, |event| {
        while let Some(part) = chunks.next(event)? {
            if let Key(Some(chunk))
            | Value(Some(chunk))
            | HeaderKey(chunk)
            | HeaderValue(Some(chunk)) = part
            {
                assert_eq!(chunk.bytes.len(), page.min(chunk.total() as usize));
            }
            if let Record(_) = part {
                unverified.push(Owned::default());
            }
            Streamed::default().add(part, unverified.last_mut().expect("a record has begun"));
            if let BatchEnd(verdict) = part {
                assert_eq!(verdict.check(), Ok(()));
                verified.append(&mut unverified);
            }
        }
        Ok(())
    });
    (verified, reader.next_offset(), result)
}

/// Returns `None` for each record that is too large, and also the highest offset of the records.
fn stream(body: &[u8]) -> (Outcome<Option<Owned>>, i64) {
    let mut last_offset = -1;
    let (mut buffer, mut window, mut found) = (vec![0xa5; LIMIT], vec![0xa5; LIMIT], vec![]);
    let (mut reader, mut unpacker) = (PartitionReader::new(0), Unpacker::new(&mut window));
    let mut records = reader.stream(&mut buffer).with_unpacker(&mut unpacker);
    let result = walk(body, &[], |event| {
        while let Some(record) = records.next(event)? {
            let (offset, record) = match record {
                StreamedRecord::Whole(record) => (record.offset, Some(owned(&record))),
                StreamedRecord::TooLarge { offset, .. } => (offset, None),
            };
            last_offset = last_offset.max(offset);
            found.push(record);
        }
        Ok(())
    });
    ((found, reader.next_offset(), result), last_offset)
}
