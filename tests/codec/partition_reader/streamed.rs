//! A response that is read in pieces gives the same records as one that is read as a whole.

use super::*;
use kafka_codec::api::fetch::{FetchResponse, FetchableTopicResponse};
use kafka_codec::record::{
    Attributes, Headers, LegacyBuilder, LegacyOptions, RecordBatch, RecordHeader, StreamedRecord,
    StreamedRecords, Unpacker,
};
use kafka_codec::{Array, Decoder, Event, Message};

const VERSION: i16 = 12;

/// Returns the body of a Fetch response.
fn response(response: &FetchResponse<'_>) -> Vec<u8> {
    let mut body = vec![0xa5; response.encoded_len(VERSION).unwrap()];
    response.encode(VERSION, &mut body).unwrap();
    body
}

pub(super) fn response_of(partitions: &[PartitionData<'_>]) -> Vec<u8> {
    let partitions = Array::Items(partitions);
    let topics = [FetchableTopicResponse { topic: "t", partitions, ..Default::default() }];
    response(&FetchResponse { responses: Array::Items(&topics), ..Default::default() })
}

/// Calls `on_event` with the events of a response that comes in pieces of `size` bytes.
pub(super) fn walk(
    body: &[u8],
    size: usize,
    mut on_event: impl FnMut(&Event<'_, '_>) -> Result<(), Error>,
) -> Result<(), Error> {
    let mut decoder = Decoder::new(&FetchResponse::SCHEMA, VERSION, body.len()).unwrap();
    for mut piece in body.chunks(size) {
        while let Some(event) = decoder.next(&mut piece).unwrap() {
            on_event(&event)?;
        }
    }
    assert!(decoder.is_done());
    Ok(())
}

/// Adds the offsets of the records to `offsets`. Their values must match the offsets.
pub(super) fn collect(
    records: &mut StreamedRecords<'_>,
    body: &[u8],
    size: usize,
    offsets: &mut Vec<i64>,
) -> Result<(), Error> {
    walk(body, size, |event| {
        while let Some(record) = records.next(event)? {
            let StreamedRecord::Whole(record) = record else { panic!("{record:?}") };
            let value = record.offset.to_string().repeat(3);
            assert_eq!(record.value, Some(value.as_bytes()));
            offsets.push(record.offset);
        }
        Ok(())
    })
}

/// Adds the offsets of the records to `offsets`, also of those that are too large.
pub(super) fn offsets(
    records: &mut StreamedRecords<'_>,
    body: &[u8],
    size: usize,
    offsets: &mut Vec<i64>,
) -> Result<(), Error> {
    walk(body, size, |event| {
        while let Some(record) = records.next(event)? {
            offsets.push(match record {
                StreamedRecord::Whole(record) => record.offset,
                StreamedRecord::TooLarge { offset, .. } => offset,
            });
        }
        Ok(())
    })
}

/// Returns the offsets of the records in one response, and the error at its end. Decompresses gzip and LZ4.
fn stream(
    reader: &mut PartitionReader,
    partition: &PartitionData<'_>,
    size: usize,
) -> (Vec<i64>, Option<Error>) {
    let (mut buffer, mut window, mut offsets) = ([0xa5; 128], [0xa5; 2_000], vec![]);
    let body = response_of(std::slice::from_ref(partition));
    let mut unpacker = Unpacker::new(&mut window);
    let mut records = reader.stream(&mut buffer).with_unpacker(&mut unpacker);
    let result = collect(&mut records, &body, size, &mut offsets);
    (offsets, result.err())
}

const SIZES: [usize; 5] = [1, 2, 7, 64, usize::MAX];

#[test]
fn a_record_that_is_too_large_is_reported() {
    let value = [7; 300];
    let mut log = [0xa5; 1_024];
    let mut builder = BatchBuilder::new(&mut log, at(5)).unwrap();
    for value in [&value[..1], &value, &value[..2]] {
        builder.append(&Record { value: Some(value), ..Record::default() }).unwrap();
    }
    let len = builder.finish();
    let messages = {
        let mut buffer = [0xa5; 1_024];
        let mut builder = LegacyBuilder::new(&mut buffer, LegacyOptions::default()).unwrap();
        for (offset, value) in [(5, &value[..1]), (6, &value), (7, &value[..2])] {
            let record = Record { offset, value: Some(value), ..Record::default() };
            builder.append_with_offset(&record).unwrap();
        }
        let len = builder.finish();
        buffer[..len].to_vec()
    };
    for (log, size) in [&log[..len], &messages].into_iter().flat_map(|log| SIZES.map(|n| (log, n)))
    {
        let (mut reader, body) = (PartitionReader::new(5), response_of(&[partition(log, &[])]));
        let (mut lengths, mut needed) = (vec![], 0);
        let mut buffer = [0xa5; 64];
        let mut records = reader.stream(&mut buffer);
        walk(&body, size, |event| {
            while let Some(record) = records.next(event)? {
                lengths.push(match record {
                    StreamedRecord::Whole(record) => record.value.unwrap().len(),
                    StreamedRecord::TooLarge { offset, need } => {
                        assert_eq!(offset, 6);
                        needed = need as usize;
                        0
                    }
                });
            }
            Ok(())
        })
        .unwrap();
        assert_eq!(lengths, [1, 0, 2]);
        assert_eq!(reader.next_offset(), 8);

        // It can be read with a buffer of the reported size, but not with a smaller one.
        for (missing, is_whole) in [(0, true), (1, false)] {
            reader.seek(6);
            let mut buffer = vec![0xa5; needed - missing];
            let (mut records, mut found) = (reader.stream(&mut buffer), vec![]);
            walk(&body, size, |event| {
                while let Some(record) = records.next(event)? {
                    found.push(matches!(record, StreamedRecord::Whole(_)));
                }
                Ok(())
            })
            .unwrap();
            assert_eq!(found, [is_whole, true]);
        }
    }
}

#[test]
fn a_batch_that_is_cut_off_is_for_the_next_request() {
    for first in [plain(&[0, 1], 1), legacy(1, &[0], Compression::None)] {
        let log = [&first[..], &plain(&[2], 2)].concat();
        for (cut, size) in (1..log.len()).flat_map(|cut| [(cut, 1), (cut, 50)]) {
            let partition = partition(&log[..cut], &[]);
            let (mut whole, mut pieces) = (PartitionReader::new(0), PartitionReader::new(0));
            let expected = read(&mut whole, &partition);
            let (offsets, error) = stream(&mut pieces, &partition, size);
            assert_eq!(error.map_or(Ok(offsets), Err), expected, "{cut}");
            assert_eq!(pieces, whole, "{cut}");
        }
    }
}

#[test]
fn a_damaged_batch_stays_until_it_is_skipped() {
    let (first, last) = (plain(&[0], 0), plain(&[6], 6));
    let mut log = [&first[..], &plain(&[1, 2], 2), &last].concat();
    // Changes the attributes of a record, so that only the checksum can detect it.
    log[first.len() + 62] ^= 1;
    for size in SIZES {
        let (mut reader, body) = (PartitionReader::new(0), response_of(&[partition(&log, &[])]));
        let (mut buffer, mut offsets) = ([0xa5; 64], vec![]);
        let mut records = reader.stream(&mut buffer);
        for _ in 0..2 {
            let error = collect(&mut records, &body, size, &mut offsets).unwrap_err();
            assert_eq!(error.kind, ErrorKind::Batch(BatchFault::Crc));
            assert_eq!(error.offset as usize, first.len() + 17);
        }
        // The records come before the checksum is known.
        assert_eq!(offsets, [0, 1, 2]);
        records.skip_batch();
        assert_eq!(reader.next_offset(), 3);
        // Without `skip_batch`, the batch would be read again.
        reader.seek(0);
        assert!(stream(&mut reader, &partition(&log, &[]), size).1.is_some());
        assert_eq!(reader.next_offset(), 1);
        let mut reader = PartitionReader::new(0).without_crc_checks();
        assert_eq!(stream(&mut reader, &partition(&log, &[]), size), (vec![0, 1, 2, 6], None));
    }
}

/// If the header is damaged, the end of the batch is unknown.
#[test]
fn a_damaged_header_loses_only_its_batch() {
    for delta in [-1, 0, 2, 1 << 30, i32::MIN] {
        let mut damaged = plain(&[10, 11, 12, 13], 13);
        RecordBatchMut::decode(&mut damaged).unwrap().set_last_offset_delta(delta);
        let log = [damaged, plain(&[14, 15], 15)].concat();
        let (mut reader, body) = (PartitionReader::new(10), response_of(&[partition(&log, &[])]));
        let mut steps = 0;
        while reader.next_offset() < 14 {
            let mut buffer = [0xa5; 64];
            let mut records = reader.stream(&mut buffer);
            let error = collect(&mut records, &body, 50, &mut vec![]).unwrap_err();
            assert_eq!(error.kind, ErrorKind::Batch(BatchFault::Crc));
            records.skip_batch();
            steps += 1;
        }
        assert!(steps <= 4, "{delta}");
        assert_eq!(reader.next_offset(), 14, "{delta}");
    }
}

#[test]
fn a_record_comes_again_after_the_loop_over_its_event_is_left() {
    let log = [plain(&[0, 1, 2], 2), plain(&[3, 4], 6)].concat();
    let body = response_of(&[partition(&log, &[])]);
    for size in 1..=body.len() {
        let (mut reader, mut offsets) = (PartitionReader::new(0), vec![]);
        for _ in 0..6 {
            let mut buffer = [0xa5; 64];
            let mut records = reader.stream(&mut buffer);
            walk(&body, size, |event| {
                while let Some(StreamedRecord::Whole(record)) = records.next(event)? {
                    let is_first_attempt = offsets.last() != Some(&record.offset);
                    offsets.push(record.offset);
                    if is_first_attempt {
                        break;
                    }
                }
                Ok(())
            })
            .unwrap();
        }
        assert_eq!(offsets, [0, 0, 1, 1, 2, 2, 3, 3, 4, 4], "{size}");
        assert_eq!(reader.next_offset(), 7, "{size}");
    }
}

#[test]
fn error_codes_are_not_overlooked() {
    let error_code = ErrorCode::OffsetOutOfRange.code();
    let of_partition = response_of(&[PartitionData { error_code, ..Default::default() }]);
    let of_request = response(&FetchResponse { error_code, ..Default::default() });
    for body in [of_partition, of_request] {
        let mut reader = PartitionReader::new(3);
        let error = collect(&mut reader.stream(&mut []), &body, 5, &mut vec![]).unwrap_err();
        let refused = SessionFault::Refused(ErrorCode::OffsetOutOfRange);
        assert_eq!(error.kind, ErrorKind::Session(refused));
        assert_eq!(reader.next_offset(), 3);
    }
}

#[test]
fn several_partitions_need_several_readers() {
    let logs = [plain(&[0, 1], 1), plain(&[7, 8], 8)];
    let [one, two] = [0, 1].map(|partition_index| PartitionData {
        partition_index,
        ..partition(&logs[partition_index as usize], &[])
    });
    let body = response_of(&[one, two]);
    let several = ErrorKind::Batch(BatchFault::Partitions);
    let (mut reader, mut offsets) = (PartitionReader::new(0), vec![]);
    let error = collect(&mut reader.stream(&mut [0; 64]), &body, 9, &mut offsets).unwrap_err();
    assert_eq!((error.kind, offsets), (several, vec![]));

    let mut readers = [PartitionReader::new(0), PartitionReader::new(8)];
    let [a, b] = &mut readers;
    let (mut buffers, mut offsets) = ([[0; 64]; 2], [0, 1].map(|_| vec![]));
    let [buffer_a, buffer_b] = &mut buffers;
    let mut records = [a.stream(buffer_a), b.stream(buffer_b)];
    let mut current = 0;
    walk(&body, 9, |event| {
        if let Some(index) = event.get(PartitionData::partition_index) {
            current = index as usize;
        }
        // Only events of a partition.
        while event.index_at(1).is_some()
            && let Some(record) = records[current].next(event)?
        {
            let StreamedRecord::Whole(record) = record else { panic!("{record:?}") };
            offsets[current].push(record.offset);
        }
        Ok(())
    })
    .unwrap();
    assert_eq!(offsets, [vec![0, 1], vec![8]]);

    // A reader must not continue with another partition.
    let mut reader = PartitionReader::new(0);
    let mut buffer = [0; 64];
    let mut records = reader.stream(&mut buffer);
    let result = walk(&body, 9, |event| {
        while event.index_at(1).is_some() && records.next(event)?.is_some() {}
        Ok(())
    });
    assert_eq!(result.unwrap_err().kind, several);
    assert_eq!(reader.next_offset(), 2);
}

#[test]
fn a_compressed_batch_is_an_error_until_it_is_skipped() {
    let mut packed = plain(&[1, 2], 4);
    // The contents do not matter, since they are not decompressed.
    let attributes = Attributes::default().with_compression(Compression::Zstd);
    RecordBatchMut::decode(&mut packed).unwrap().set_attributes(attributes).update_crc();
    let log = [plain(&[0], 0), packed.clone(), plain(&[5], 5)].concat();
    let (mut reader, body) = (PartitionReader::new(0), response_of(&[partition(&log, &[])]));
    let (mut buffer, mut offsets) = ([0; 64], vec![]);
    for _ in 0..2 {
        let result = collect(&mut reader.stream(&mut buffer), &body, 9, &mut offsets);
        let size = packed.len() as u32;
        assert_eq!(
            result.unwrap_err().kind,
            ErrorKind::CompressedBatch { codec: Compression::Zstd, size }
        );
        assert_eq!(reader.next_offset(), 1);
    }
    let mut records = reader.stream(&mut buffer);
    collect(&mut records, &body, 9, &mut offsets).unwrap_err();
    records.skip_batch();
    assert_eq!(reader.next_offset(), 5);
    collect(&mut reader.stream(&mut buffer), &body, 9, &mut offsets).unwrap();
    assert_eq!(offsets, [0, 5]);
}

/// The checksum of a batch does not cover its magic byte, but that of a message does.
#[test]
fn a_batch_whose_magic_is_damaged_is_not_taken_for_an_old_message() {
    const MAGIC: usize = 16;
    // The first byte of the batch's checksum is in the place of a message's attributes, and differs with the last offset.
    for (last_offset, magic) in (3..40).flat_map(|last| [(last, 0), (last, 1)]) {
        let mut log = [plain(&[1, 2, 3], last_offset), plain(&[50], 50)].concat();
        log[MAGIC] = magic;
        let body = response_of(&[partition(&log, &[])]);
        for room in [16, 256] {
            let (mut reader, mut found) = (PartitionReader::new(1), vec![]);
            let result = offsets(&mut reader.stream(&mut vec![0; room]), &body, 9, &mut found);
            assert_eq!(result.unwrap_err().kind, ErrorKind::Batch(BatchFault::Crc));
            assert_eq!((found, reader.next_offset()), (vec![], 1));
        }
    }
}

#[test]
fn a_marker_ends_only_the_transaction_before_it() {
    let of = |producer_id, offset| {
        let options = BatchOptions { producer_id, transactional: true, ..at(offset) };
        batch(options, &[offset], offset, Compression::None)
    };
    let log = [
        of(7, 0),
        of(8, 1),
        marker(2, 7, ControlType::Abort),
        of(7, 3),
        marker(4, 7, ControlType::Commit),
        of(8, 5),
        marker(6, 8, ControlType::Abort),
        of(7, 7),
        marker(8, 7, ControlType::Abort),
        of(7, 9),
        marker(10, 7, ControlType::Commit),
    ]
    .concat();
    let aborted = [(7, 0), (8, 1), (7, 7)].map(|(producer_id, first_offset)| AbortedTransaction {
        producer_id,
        first_offset,
        ..Default::default()
    });
    for size in SIZES {
        let mut reader = PartitionReader::new(0);
        let found = stream(&mut reader, &partition(&log, &aborted), size);
        assert_eq!(found, (vec![3, 9], None));
        assert_eq!(reader.next_offset(), 11);
    }
}

/// Returns a log in which `producers` transactions begin one after another. Then all of them are aborted.
fn overlapping(producers: i64) -> Log {
    let mut log = Log::default();
    let add = |log: &mut Log, bytes| {
        log.end += 1;
        log.batches.push((log.end, bytes));
    };
    for producer_id in 0..producers {
        let offset = log.end;
        let options = BatchOptions { producer_id, transactional: true, ..at(offset) };
        add(&mut log, batch(options, &[offset], offset, Compression::None));
        log.aborted.push((producer_id, offset, 2 * producers + producer_id));
    }
    for _ in 0..producers {
        let offset = log.end;
        add(&mut log, plain(&[offset], offset));
        log.expected.push(offset);
    }
    for producer_id in 0..producers {
        let offset = log.end;
        add(&mut log, marker(offset, producer_id, ControlType::Abort));
    }
    log
}

#[test]
fn plain_batches_among_overlapping_transactions_arrive() {
    for producers in [1, 8, 9, 20] {
        let (log, mut reader) = (overlapping(producers), PartitionReader::new(0));
        let (mut offsets, mut error) = (vec![], None);
        while error.is_none() && reader.next_offset() < log.end {
            let (bytes, aborted) = log.fetch(reader.next_offset(), usize::MAX);
            let (more, fault) = stream(&mut reader, &partition(&bytes, &aborted), 50);
            offsets.extend(more);
            error = fault;
        }
        assert_eq!((&offsets, error), (&log.expected, None));
        // With isolation level 0, the broker sends no list.
        reader.seek(0);
        let (bytes, _) = log.fetch(0, usize::MAX);
        let (offsets, error) = stream(&mut reader, &partition(&bytes, &[]), 50);
        assert!(error.is_none() && offsets.into_iter().eq(0..2 * producers));
    }
}

/// A long list is no obstacle if its transactions do not overlap.
#[test]
fn many_aborted_transactions_are_left_out() {
    let (mut log, mut expected) = (Log::default(), vec![]);
    for producer_id in 0..50 {
        let begin = log.end;
        let options = BatchOptions { producer_id, transactional: true, ..at(begin) };
        log.batches.push((begin + 1, batch(options, &[begin], begin, Compression::None)));
        log.batches.push((begin + 2, marker(begin + 1, producer_id, ControlType::Abort)));
        log.batches.push((begin + 3, plain(&[begin + 2], begin + 2)));
        log.aborted.push((producer_id, begin, begin + 1));
        log.end = begin + 3;
        expected.push(begin + 2);
    }
    for reverses in [false, true] {
        let (mut reader, mut offsets, mut requests) = (PartitionReader::new(0), vec![], 0);
        while reader.next_offset() < log.end {
            let (bytes, mut aborted) = log.fetch(reader.next_offset(), usize::MAX);
            if reverses {
                aborted.reverse();
            }
            let (more, error) = stream(&mut reader, &partition(&bytes, &aborted), 50);
            assert_eq!(error, None);
            offsets.extend(more);
            requests += 1;
        }
        assert_eq!((&offsets, requests), (&expected, 7));
    }
}

/// Returns the parts of a record: its key, its value, and its headers.
pub(super) fn parts() -> impl Strategy<Value = RecordParts> {
    let bytes = || vec(any::<u8>(), 0..90);
    let optional = move || proptest::option::of(bytes());
    (optional(), optional(), vec((bytes(), optional()), 0..4))
}

pub(super) type RecordParts = (Option<Vec<u8>>, Option<Vec<u8>>, Vec<(Vec<u8>, Option<Vec<u8>>)>);

proptest! {
    #![proptest_config(ProptestConfig::with_cases(1_000))]

    #[test]
    fn pieces_have_the_records_of_the_whole(
        parts in vec((part(), any::<u8>()), 1..12),
        max in 0usize..1_500,
        start in 0i64..20,
        size in 1usize..300,
    ) {
        let log = Log::new(&parts);
        let mut reader = PartitionReader::new(start);
        let mut offsets = vec![];
        while reader.next_offset() < log.end {
            let before = reader;
            let (bytes, aborted) = log.fetch(reader.next_offset(), max);
            let partition = partition(&bytes, &aborted);
            let (found, error) = stream(&mut reader, &partition, size);
            let mut whole = before;
            let expected = read(&mut whole, &partition).unwrap();
            if let Some(error) = error {
                // Only Snappy, Zstandard and compressed messages are different. They have to be read as a whole.
                prop_assert!(matches!(error.kind, ErrorKind::CompressedBatch { .. }), "{error}");
                prop_assert!(expected.starts_with(&found));
                offsets.extend(found);
                offsets.extend(read(&mut reader, &partition).unwrap());
            } else {
                prop_assert_eq!(&found, &expected);
                offsets.extend(found);
            }
            prop_assert_eq!(reader, whole);
            prop_assert!(reader.next_offset() > before.next_offset());
        }
        let expected: Vec<i64> =
            log.expected.into_iter().filter(|offset| *offset >= start).collect();
        prop_assert_eq!(offsets, expected);
    }

    #[test]
    fn records_from_pieces_are_complete(
        records in vec(parts(), 1..6),
        timestamp in any::<i64>(),
        size in 1usize..300,
    ) {
        let mut log = vec![0xa5; 8_192];
        let mut builder = BatchBuilder::new(&mut log, at(3)).unwrap();
        for (key, value, headers) in &records {
            let headers: Vec<_> = headers
                .iter()
                .map(|(key, value)| RecordHeader { key, value: value.as_deref() })
                .collect();
            let (key, value) = (key.as_deref(), value.as_deref());
            let headers = Headers::from(&headers[..]);
            builder.append(&Record { timestamp, key, value, headers, ..Record::default() }).unwrap();
        }
        let len = builder.finish();
        let mut expected = RecordBatch::decode(&log[..len]).unwrap().records().unwrap();
        let mut reader = PartitionReader::new(3);
        let mut buffer = [0xa5; 1_024];
        let mut streamed = reader.stream(&mut buffer);
        walk(&response_of(&[partition(&log[..len], &[])]), size, |event| {
            while let Some(record) = streamed.next(event)? {
                assert_eq!(record, StreamedRecord::Whole(expected.next().unwrap()?));
            }
            Ok(())
        })
        .unwrap();
        prop_assert!(expected.next().is_none());
    }

    /// Most checksums are valid, since a hostile broker can compute them.
    #[test]
    fn hostile_bytes_in_pieces_do_not_move_the_position_back(
        parts in vec((part(), any::<u8>()), 1..6),
        changes in vec((any::<Index>(), any::<Index>(), any::<u8>()), 1..4),
        start in prop_oneof![Just(0i64), Just(i64::MIN), Just(i64::MAX), any::<i64>()],
        checks_crcs in any::<bool>(),
        size in 1usize..300,
    ) {
        let log = Log::new(&parts);
        if log.batches.is_empty() {
            return Ok(());
        }
        let (bytes, aborted) = (log.damaged(changes), log.fetch(0, 0).1);
        let body = response_of(&[partition(&bytes, &aborted)]);
        let mut reader = PartitionReader::new(start);
        if !checks_crcs {
            reader = reader.without_crc_checks();
        }
        for _ in 0..10 {
            let (before, mut again) = (reader, reader);
            let (mut buffer, mut window, mut found) = ([0xa5; 4_096], [0xa5; 2_000], vec![]);
            let mut unpacker = Unpacker::new(&mut window);
            let mut records = reader.stream(&mut buffer).with_unpacker(&mut unpacker);
            let result = offsets(&mut records, &body, size, &mut found);
            prop_assert!(found.len() < 100);

            // The sizes of the pieces make no difference.
            let (mut buffer, mut window) = ([0xa5; 4_096], [0xa5; 2_000]);
            let (mut unpacker, mut found_again) = (Unpacker::new(&mut window), vec![]);
            let mut records_again = again.stream(&mut buffer).with_unpacker(&mut unpacker);
            let result_again = offsets(&mut records_again, &body, usize::MAX, &mut found_again);
            prop_assert_eq!((result, &found), (result_again, &found_again));

            // Both ways to read ignore some faults in batches that have no records for the application, but not
            // the same ones.
            let (mut whole, mut expected) = (before, vec![]);
            let (partition, mut buffer) = (partition(&bytes, &aborted), [0xa5; 4_096]);
            let mut whole = whole.read(&partition, &mut buffer).unwrap();
            while let Ok(Some(record)) = whole.next() {
                expected.push(record.offset);
            }
            if result.is_ok() && whole.next().is_ok() {
                prop_assert_eq!(found, expected);
            }

            records.skip_batch();
            records_again.skip_batch();
            prop_assert_eq!(reader, again);
            // The position moves after each error, so no error can come for ever.
            let least = before.next_offset().saturating_add(i64::from(result.is_err()));
            prop_assert!(reader.next_offset() >= least, "{result:?}");
        }
    }
}
