//! Bytes for which a codec without limits takes more time than their size suggests.

use super::CODEC;
use crate::case::{Case, Cases};
use kafka_codec::Result;
use kafka_codec::record::{
    BatchBuilder, BatchOptions, Compress, Compression, Decompress, Record, RecordBatch,
    RecordDecoder, RecordHeader,
};
use std::hint::black_box;

/// Adds the cases of three sizes.
pub(super) fn add(all: &mut Vec<Case>) {
    for (message, size) in
        [("hostile-1k", 1 << 10), ("hostile-8k", 8 << 10), ("hostile-64k", 64 << 10)]
    {
        codecs(all, message, size);
        let records = vec![Record::default(); size / 7];
        batch(&mut Cases { all, codec: CODEC, message, size }, "records", &records);
        let headers = vec![RecordHeader { key: b"", value: None }; size / 2];
        let record = Record { headers: headers.as_slice().into(), ..Record::default() };
        batch(&mut Cases { all, codec: CODEC, message, size }, "headers", &[record]);
    }
}

/// Content that compressors look through for a long time, or that becomes much smaller.
const CONTENTS: [(&str, fn(usize) -> u8); 4] = [
    ("zeros", |_| 0),
    ("noise", |index| noise(index) as u8),
    ("two letters", |index| b'a' + noise(index) as u8 % 2),
    // Each repetition ends before the length at which compressors stop looking for a longer one.
    (
        "short repetitions",
        |index| if index % 31 == 0 { noise(index) as u8 } else { (index % 31) as u8 },
    ),
];

/// Returns a number in which each bit depends on the whole index.
const fn noise(index: usize) -> u64 {
    let mixed = (index as u64 + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    (mixed ^ (mixed >> 29)).wrapping_mul(0xbf58_476d_1ce4_e5b9) >> 40
}

fn codecs(all: &mut Vec<Case>, message: &'static str, size: usize) {
    let mut cases = Cases { all, codec: CODEC, message, size };
    for codec in [Compression::Gzip, Compression::Snappy, Compression::Lz4, Compression::Zstd] {
        for (name, byte) in CONTENTS {
            let content: Vec<u8> = (0..size).map(byte).collect();
            let (mut packed, mut unpacked) = (vec![0; 2 * size + 1_000], vec![0; size]);
            let mut codec = codec;
            let work = format!("{codec:?}, {name}").leak();
            cases.add(work, move || {
                let packed_len = codec.compress(black_box(&content), &mut packed).unwrap_or(0);
                let packed = packed.get(..packed_len).unwrap_or_default();
                codec.decompress(packed, &mut unpacked).map_or(0, |len| len as u64)
            });
        }
    }
}

/// Adds reading a batch at once, and byte by byte.
fn batch(cases: &mut Cases<'_>, work: &'static str, records: &[Record<'_>]) {
    let mut bytes = vec![0; 2 * cases.size + 100];
    let mut builder = BatchBuilder::new(&mut bytes, BatchOptions::default()).expect("room");
    records.iter().for_each(|record| builder.append(record).expect("room"));
    let len = builder.finish();
    bytes.truncate(len);
    let bytes: &'static [u8] = bytes.leak();
    cases.add(work, move || read(black_box(bytes)).unwrap_or(0));
    cases.add(format!("{work} byte by byte").leak(), move || {
        in_pieces(black_box(bytes)).unwrap_or(0)
    });
}

/// Returns the number of records and headers.
fn read(bytes: &[u8]) -> Result<u64> {
    let mut count = 0;
    for record in RecordBatch::decode(bytes)?.without_crc_checks().records()? {
        count += 1 + record?.headers.iter().count() as u64;
    }
    Ok(count)
}

/// Returns the number of events.
fn in_pieces(bytes: &[u8]) -> Result<u64> {
    let (mut decoder, mut count) = (RecordDecoder::new(), 0);
    for mut piece in bytes.chunks(1) {
        while decoder.next(&mut piece)?.is_some() {
            count += 1;
        }
    }
    Ok(count)
}
