//! Numbers at their limits: sequences that begin again, batches of 2 GB, and batches without records.
#![allow(clippy::unwrap_used, clippy::indexing_slicing)]

use kafka_codec::record::*;
use kafka_codec::{BatchFault, Error, ErrorKind};

/// Returns a batch of this number of empty records.
fn batch(options: BatchOptions, count: usize, buffer: &mut [u8]) -> RecordBatch<'_> {
    let mut builder = BatchBuilder::new(buffer, options).unwrap();
    for _ in 0..count {
        builder.append(&Record::default()).unwrap();
    }
    let len = builder.finish();
    RecordBatch::decode(&buffer[..len]).unwrap()
}

#[test]
fn the_sequence_after_the_highest_is_0() {
    let first = BatchOptions::idempotent(9, 4);
    assert_eq!((first.producer_id, first.producer_epoch, first.base_sequence), (9, 4, 0));
    for (base_sequence, last, next) in
        [(-1, -1, -1), (0, 2, 3), (i32::MAX - 2, i32::MAX, 0), (i32::MAX, 1, 2)]
    {
        let options = BatchOptions { base_sequence, ..first };
        assert_eq!(batch(options, 3, &mut [0; 200]).last_sequence(), last);
        assert_eq!(options.after(3).base_sequence, next);
    }
}

/// Nothing this large is in memory: the headers share their bytes, and only the size is computed.
#[test]
fn a_batch_has_at_most_2_gb() {
    let bytes = vec![0; 1 << 20];
    let headers = vec![RecordHeader { key: b"", value: Some(&bytes) }; 2_047];
    let record = |len: usize| Record {
        key: Some(&bytes[..len]),
        headers: headers[..].into(),
        ..Record::default()
    };
    let mut buffer = [0; 100];
    let mut builder = BatchBuilder::new(&mut buffer, BatchOptions::default()).unwrap();
    builder.append(&Record::default()).unwrap();
    // The length of a batch does not count the offset and itself, which take 12 bytes.
    let most = 12 + i32::MAX as usize - builder.len();
    let size = builder.record_len(&record(1 << 19)).unwrap();
    let len = (1 << 19) + most - size;
    assert_eq!(builder.record_len(&record(len)), Ok(most));
    let error = builder.record_len(&record(len + 1)).unwrap_err();
    assert_eq!(error.kind, ErrorKind::TooLong { length: most as u32 + 1 });
}

#[test]
fn a_builder_tells_how_much_room_is_left() {
    let mut buffer = [0; 100];
    let mut builder = BatchBuilder::new(&mut buffer, BatchOptions::default()).unwrap();
    assert!(builder.is_empty());
    assert_eq!((builder.len(), builder.remaining(), builder.record_count()), (61, 39, 0));
    let value = [7; 100];
    let rest = Record { value: Some(&value[..32]), ..Record::default() };
    assert_eq!(builder.record_len(&rest), Ok(39));
    builder.append(&rest).unwrap();
    assert!(!builder.is_empty());
    assert_eq!((builder.len(), builder.remaining(), builder.record_count()), (100, 0, 1));
}

/// Compaction can leave batches without records.
#[test]
fn batches_without_records_are_empty_in_every_compression() {
    let mut buffer = [0; 100];
    let header = batch(BatchOptions::default(), 0, &mut buffer).header();
    assert_eq!((header.base_timestamp, header.max_timestamp), (-1, -1));
    assert_eq!((header.last_offset_delta, header.record_count), (-1, 0));
    for id in 0..5 {
        let compression = Compression::from_id(id);
        let mut batch = RecordBatchMut::decode(&mut buffer[..61]).unwrap();
        batch.set_attributes(header.attributes.with_compression(compression)).update_crc();
        let batch = batch.as_batch().unwrap();
        assert_eq!(batch.records_with(&mut []).unwrap().count(), 0, "{compression}");
    }
}

#[test]
fn iterators_tell_how_much_is_left() {
    let mut buffer = [0; 100];
    let mut records = batch(BatchOptions::default(), 3, &mut buffer).records().unwrap();
    for left in (0..=3).rev() {
        // After the records, there may be an error.
        assert_eq!(records.size_hint(), (0, Some(left + 1)));
        assert_eq!(records.next().is_some(), left > 0);
    }

    let given = [b"a", b"b", b"a"].map(|key| RecordHeader { key, value: Some(&key[..]) });
    let given = [RecordHeader { value: None, ..given[0] }, given[1], given[2]];
    let mut builder = BatchBuilder::new(&mut buffer, BatchOptions::default()).unwrap();
    builder.append(&Record { headers: (&given).into(), ..Record::default() }).unwrap();
    let len = builder.finish();
    let batch = RecordBatch::decode(&buffer[..len]).unwrap();
    let read = batch.records().unwrap().next().unwrap().unwrap().headers;
    for headers in [Headers::from(&given), read] {
        assert_eq!(headers, Headers::from(&given));
        assert_ne!(headers, Headers::from(&given[..2]));
        assert_eq!(headers.last(b"a"), Some(given[2]));
        assert_eq!(headers.last(b"c"), None);
        let mut headers = headers.iter();
        for left in (0..=3).rev() {
            assert_eq!(headers.size_hint(), (left, Some(left)));
            headers.next();
        }
    }
}

#[test]
#[cfg(feature = "gzip")]
fn a_damaged_wrapper_has_its_error_after_the_front_of_the_message() {
    let (mut set, mut wrapped) = ([0; 200], [0; 200]);
    for magic in [0, 1] {
        let options = LegacyOptions { magic, ..LegacyOptions::default() };
        let mut builder = LegacyBuilder::new(&mut set, options).unwrap();
        assert!(builder.is_empty());
        builder.append(&Record::default()).unwrap();
        assert!(!builder.is_empty());
        let len = builder.finish();
        let codec = Compression::Gzip;
        let len = LegacyMessage::compress_messages(&set[..len], 0, codec, &mut wrapped).unwrap();
        // Magic 0 has no timestamp.
        let value_at = 26 + 8 * magic as usize;
        wrapped[value_at] ^= 1;
        let (wrapper, _) = LegacyMessage::decode_prefix(&wrapped[..len]).unwrap();
        let error = wrapper.messages_with(&mut [0; 200]).unwrap_err();
        assert_eq!(error.kind, ErrorKind::Batch(BatchFault::Crc));
        let error = wrapper.without_crc_checks().messages_with(&mut [0; 200]).unwrap_err();
        assert_eq!(error.kind, ErrorKind::Batch(BatchFault::Compressed));
        assert_eq!(error.offset as usize, value_at);
    }
}

#[test]
fn messages_of_two_formats_cannot_be_wrapped_together() {
    let mut set = [0; 200];
    let mut len = 0;
    for magic in [0, 1] {
        let options = LegacyOptions { magic, ..LegacyOptions::default() };
        let mut builder = LegacyBuilder::new(&mut set[len..], options).unwrap();
        builder.append(&Record::default()).unwrap();
        len += builder.finish();
    }
    let error = LegacyMessage::compress_messages(&set[..len], 1, Compression::Gzip, &mut [0; 200]);
    assert_eq!(error.unwrap_err().kind, ErrorKind::Batch(BatchFault::Magic));
}

#[test]
fn only_two_types_of_control_records_end_transactions() {
    for (control_type, ends) in [
        (ControlType::Abort, true),
        (ControlType::Commit, true),
        (ControlType::LeaderChange, false),
        (ControlType::Unknown(77), false),
    ] {
        assert_eq!(control_type.is_end_of_transaction(), ends);
    }
}

/// Magic 0 has no timestamps. Bits that later versions use for them mean nothing there.
#[test]
fn messages_of_magic_0_have_no_time() {
    let mut set = [0; 100];
    let timestamp_type = TimestampType::LogAppendTime;
    for (magic, attributes, time) in [(0, 0, None), (1, 8, Some(5))] {
        let options = LegacyOptions { magic, timestamp_type, ..LegacyOptions::default() };
        let mut builder = LegacyBuilder::new(&mut set, options).unwrap();
        builder.append(&Record { timestamp: 5, ..Record::default() }).unwrap();
        let len = builder.finish();
        // The attributes follow the magic byte.
        assert_eq!(set[16..18], [magic as u8, attributes]);
        set[17] = 8;
        let (message, _) = LegacyMessage::decode_prefix(&set[..len]).unwrap();
        assert_eq!((message.timestamp, message.log_append_time()), (time.unwrap_or(-1), time));
    }
}

/// A program can read this number of bytes without reading into the next batch.
#[test]
fn the_number_of_missing_bytes_does_not_depend_on_the_last_batch() {
    let mut buffer = [0; 200];
    let first = batch(BatchOptions::default(), 10, &mut buffer).bytes();
    let mut decoder = RecordDecoder::new();
    let mut input = first;
    while decoder.next(&mut input).unwrap().is_some() {}
    assert_eq!((input.len(), decoder.missing()), (0, 0));
    for (present, missing) in [(5, 56), (11, 50), (12, first.len() - 12), (61, first.len() - 61)] {
        let mut decoder = decoder.clone();
        let mut input = &first[..present];
        while decoder.next(&mut input).unwrap().is_some() {}
        assert_eq!(decoder.missing(), missing, "{present}");
    }
}

#[test]
fn a_buffer_of_exactly_the_right_size_is_enough() {
    let encode =
        |room| encode_batch(BatchOptions::default(), [Record::default()], &mut vec![0; room]);
    assert_eq!(encode(68), Ok(68));
    assert_eq!(encode(67).unwrap_err().needed(), Some(68));
}

#[test]
fn a_length_that_is_too_small_is_found_before_the_batch_is_complete() {
    // The length is after the offset. A message has at least 14 bytes after it.
    let bytes = |length| [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, length];
    let error = Error::new(ErrorKind::Batch(BatchFault::Length), 8);
    assert_eq!(Batches::new(&bytes(13)).next().unwrap().unwrap_err(), error);
    let Batch::Incomplete(incomplete) = Batches::new(&bytes(14)).next().unwrap().unwrap() else {
        panic!("is not complete")
    };
    assert_eq!(incomplete.missing, 14);
}

#[test]
fn a_damaged_message_is_located_in_its_wrapper() {
    let mut set = [0; 100];
    for magic in [0, 1] {
        let options = LegacyOptions { magic, ..LegacyOptions::default() };
        let mut builder = LegacyBuilder::new(&mut set, options).unwrap();
        builder.append(&Record::default()).unwrap();
        let second = builder.len();
        builder.append(&Record::default()).unwrap();
        let len = builder.finish();
        let mut damaged = set;
        damaged[second + 11] = 13;
        let (wrapper, _) = LegacyMessage::decode_prefix(&set[..len]).unwrap();
        let messages = wrapper.messages_in(&damaged[..len]);
        // In magic 1, the offset of the last message is needed first.
        assert_eq!(messages.is_ok(), magic == 0);
        let read = messages.and_then(|mut messages| messages.try_for_each(|one| one.map(drop)));
        let error = Error::new(ErrorKind::Batch(BatchFault::Length), second as u32 + 8);
        assert_eq!(read, Err(error));
    }
}
