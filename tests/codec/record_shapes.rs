//! Records with any combination of key, value, headers and timestamp are built and read back, at the sizes where
//! their numbers take another byte.
#![allow(clippy::unwrap_used, clippy::indexing_slicing)]

use kafka_codec::record::*;
use kafka_codec::{BatchFault, ErrorKind};

const HEADERS: [RecordHeader<'_>; 8] = [
    RecordHeader { key: b"", value: None },
    RecordHeader { key: b"trace-id", value: Some(b"4bf92f3577b34da6") },
    RecordHeader { key: b"a", value: Some(b"") },
    RecordHeader { key: b"content-type", value: Some(b"application/vnd.apache.avro+json") },
    RecordHeader { key: &[b'k'; 63], value: Some(&[7; 64]) },
    RecordHeader { key: &[b'k'; 64], value: Some(&[7; 63]) },
    RecordHeader { key: b"b", value: Some(&[7; 200]) },
    RecordHeader { key: b"trace-id", value: None },
];

/// Returns records in many shapes. The timestamp is the distance from the first record.
fn shapes() -> impl Iterator<Item = Record<'static>> {
    static DATA: [u8; 9_000] = [b'v'; 9_000];
    let sizes = (0..70).chain(4_092..4_098).chain((8_120..8_200).step_by(3));
    let values = sizes.map(|size| Some(&DATA[..size])).chain([None]);
    let keys = [None, Some(&b""[..]), Some(b"k"), Some(b"sensor-000000001"), Some(&DATA[..64])];
    let timestamps = [0, -1, 63, 64, -64, -65, 8_191, 8_192, 1 << 20, 1 << 33, 1 << 34, 1 << 62];
    values.enumerate().flat_map(move |(at, value)| {
        keys.into_iter().enumerate().flat_map(move |(nth, key)| {
            [0, 1, 2, 8].map(|count| Record {
                attributes: at as i8,
                timestamp: timestamps[(at + nth + count) % timestamps.len()],
                key,
                value,
                headers: Headers::Items(&HEADERS[..count]),
                ..Record::default()
            })
        })
    })
}

/// Builds a batch of two records, of which the second has the timestamp relative to the first.
fn build(record: &Record<'_>, buffer: &mut [u8]) -> kafka_codec::Result<usize> {
    let mut builder = BatchBuilder::new(buffer, BatchOptions::default())?;
    builder.append(&Record { timestamp: 0, ..*record })?;
    let (before, size) = (builder.len(), builder.record_len(record)?);
    builder.append(record)?;
    assert_eq!(builder.len() - before, size);
    Ok(builder.finish())
}

#[test]
fn every_shape_is_read_back() {
    for record in shapes() {
        let mut buffer = vec![0xa5; 18_000];
        let len = build(&record, &mut buffer).unwrap();
        assert!(buffer[len..].iter().all(|byte| *byte == 0xa5), "{record:?}");
        let batch = RecordBatch::decode(&buffer[..len]).unwrap();
        let read: Vec<_> = batch.records().unwrap().map(Result::unwrap).collect();
        let expected = [Record { timestamp: 0, ..record }, Record { offset: 1, ..record }];
        assert_eq!(read, expected);
        // Decoded headers are encoded again without a change, here in a buffer that is just large enough.
        let mut again = vec![0xa5; len];
        build(&read[1], &mut again).unwrap();
        assert_eq!(again, &buffer[..len]);
        let error = build(&record, &mut again[..len - 1]).unwrap_err();
        assert_eq!(error.needed(), Some(len));
    }
}

#[test]
fn truncated_records_are_errors() {
    for record in shapes().step_by(7).filter(|record| record.value.is_none_or(|v| v.len() < 70)) {
        let mut buffer = vec![0; 18_000];
        let len = build(&record, &mut buffer).unwrap();
        let batch = RecordBatch::decode(&buffer[..len]).unwrap();
        let whole: Vec<_> = batch.records().unwrap().map(Result::unwrap).collect();
        // The lengths of headers are checked at the first 300 bytes.
        for cut in (0..batch.body().len()).take(300) {
            let Ok(records) = batch.records_in(&batch.body()[..cut]) else { continue };
            let read: Vec<_> = records.collect();
            let (last, before) = read.split_last().unwrap();
            assert!(last.is_err(), "{cut} {record:?}");
            assert!(before.iter().zip(&whole).all(|(read, whole)| read.as_ref() == Ok(whole)));
        }
    }
}

#[test]
fn offsets_beyond_32_bits_are_refused() {
    let mut buffer = [0; 300];
    let mut builder = BatchBuilder::new(&mut buffer, BatchOptions::default()).unwrap();
    let record = |offset| Record { offset, value: Some(&[7; 100]), ..Record::default() };
    for offset in [1 << 31, 1 << 33, i64::MAX] {
        let error = builder.append_with_offset(&record(offset)).unwrap_err();
        assert_eq!(error.kind, ErrorKind::Batch(BatchFault::Delta));
    }
    builder.append_with_offset(&record(i64::from(i32::MAX))).unwrap();
    let len = builder.finish();
    let batch = RecordBatch::decode(&buffer[..len]).unwrap();
    assert_eq!(batch.records().unwrap().next().unwrap().unwrap().offset, i64::from(i32::MAX));
}
