//! `PartitionReader::stream` reads a record at once if a chunk has all of it. The results must be those of the events.
//!
//! The input has the size of the buffer, flags, the first offset to read, a list of piece sizes, and the `records` field of a response.
//! With a flag, the last part is the recipe of a [`History`] instead, whose committed records have to be returned. The first byte is
//! then the size of the table for transactions, and the third decides at which records the program fails.
#![no_main]

use kafka_codec::Result;
use kafka_codec::record::{PartitionReader, StreamedRecord};
use kafka_codec_fuzz::fetch::{response, walk};
use kafka_codec_fuzz::history::{HANDLER_FAILED, History};
use kafka_codec_fuzz::{Owned, owned, take};
use libfuzzer_sys::fuzz_target;
use std::iter::repeat_n;

#[derive(Debug, PartialEq)]
enum Found {
    Whole(Owned),
    TooLarge { offset: i64, need: u32 },
}

fuzz_target!(|input: &[u8]| {
    let [room, flags, first, rest @ ..] = input else { return };
    let Some((sizes, log)) = take(rest) else { return };
    if flags & 8 != 0 {
        return consume(&History::new(log), (*room).into(), (*first).into(), sizes);
    }
    let body = response(log, flags & 1 != 0, flags & 2 != 0);
    let read = |sizes| stream(&body, usize::from(*room), (*first).into(), flags & 4 != 0, sizes);
    // No record fits into a chunk of one byte.
    assert_eq!(read(sizes), read(&[1]));
});

/// Reads a whole log with a program that fails once at each offset that is a multiple of `period`.
fn consume(history: &History, slots: usize, period: i64, sizes: &[u8]) {
    let fails_at = |offset: i64| offset.checked_rem(period) == Some(0);
    let copies = |offset| if fails_at(offset) { 2 } else { 1 };
    let mut expected = history.committed.iter().flat_map(|at| repeat_n(*at, copies(*at)));
    let mut last = None;
    history.consume(slots, |reader, table, body| {
        let mut buffer = [0xa5; 32];
        let mut records = reader.stream(&mut buffer).with_transactions(table);
        walk(body, sizes, |event| {
            while let Some(record) = records.next(event)? {
                let StreamedRecord::Whole(record) = record else { panic!("{record:?}") };
                assert_eq!(Some(record.offset), expected.next());
                if last.replace(record.offset) != Some(record.offset) && fails_at(record.offset) {
                    return Err(HANDLER_FAILED);
                }
            }
            Ok(())
        })
    });
    assert_eq!(expected.next(), None, "a record is missing");
}

/// Returns the records, the error and the offset to fetch next. With `skips`, that is after the last batch that was begun.
fn stream(
    body: &[u8],
    room: usize,
    first: i64,
    skips: bool,
    sizes: &[u8],
) -> (Vec<Found>, Result<()>, i64) {
    let (mut reader, mut buffer, mut found) =
        (PartitionReader::new(first), vec![0xa5; room], vec![]);
    let mut records = reader.stream(&mut buffer);
    let result = walk(body, sizes, |event| {
        while let Some(record) = records.next(event)? {
            found.push(match record {
                StreamedRecord::Whole(record) => Found::Whole(owned(&record)),
                StreamedRecord::TooLarge { offset, need } => Found::TooLarge { offset, need },
            });
        }
        Ok(())
    });
    if skips {
        records.skip_batch();
    }
    (found, result, reader.next_offset())
}
