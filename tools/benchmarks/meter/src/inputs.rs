//! The data that the images read.

use crate::interface::{FIRST_TIMESTAMP, KEY, READING};
use fastrand::Rng;
use kafka_codec::record::{
    BatchOptions, Compress, Compression, Record, RecordBatch, RecordHeader, encode_batch,
};
use lz4_flex::frame::{BlockSize, FrameEncoder, FrameInfo};
use std::io::Write;

/// Returns `len` bytes that imitate machine code: common instructions, rare ones, and short repeated runs. The images
/// themselves would not do, since they change with the code that is measured.
pub(crate) fn machine_code(len: usize) -> Vec<u8> {
    let mut random = Rng::with_seed(7);
    let common: Vec<u16> = (0..256).map(|_| random.u16(..)).collect();
    let mut words = common.clone();
    while words.len() < len / 2 {
        match random.u8(..10) {
            0..3 => {
                let start = words.len() - random.usize(8..words.len().min(1_024));
                words.extend_from_within(start..start + random.usize(2..5));
            }
            3..8 => words.push(common[random.usize(..16) * random.usize(..16)]),
            _ => words.push(random.u16(..)),
        }
    }
    words.iter().flat_map(|word| word.to_le_bytes()).take(len).collect()
}

/// Returns a batch of `count` small records with these headers.
pub(crate) fn readings(count: usize, headers: &[RecordHeader<'_>]) -> Vec<u8> {
    let records = Vec::from_iter((0..count as i64).map(|index| Record {
        timestamp: FIRST_TIMESTAMP + index * 1_000,
        key: Some(KEY),
        value: Some(READING),
        headers: headers.into(),
        ..Record::default()
    }));
    batch(&records, Compression::None)
}

/// Returns a batch of these records.
pub(crate) fn batch(records: &[Record<'_>], compression: Compression) -> Vec<u8> {
    let mut bytes = vec![0; 1 << 20];
    let mut len = encode_batch(BatchOptions::default(), records.to_vec(), &mut bytes).unwrap();
    if compression != Compression::None {
        let plain = bytes[..len].to_vec();
        let plain = RecordBatch::decode(&plain).unwrap();
        len = plain.compress_into(Stock(compression), &mut bytes).unwrap();
    }
    bytes.truncate(len);
    bytes
}

/// Compresses with the usual crate for gzip or LZ4.
struct Stock(Compression);

impl Compress for Stock {
    fn compression(&self) -> Compression {
        self.0
    }

    fn compress(&mut self, input: &[u8], output: &mut [u8]) -> kafka_codec::Result<usize> {
        let room = output.len();
        let rest = if self.0 == Compression::Gzip {
            let mut gzip = flate2::write::GzEncoder::new(output, flate2::Compression::default());
            gzip.write_all(input).unwrap();
            gzip.finish().unwrap()
        } else {
            let frame = FrameInfo::new().block_size(BlockSize::Max64KB);
            let mut lz4 = FrameEncoder::with_frame_info(frame, output);
            lz4.write_all(input).unwrap();
            lz4.finish().unwrap()
        };
        Ok(room - rest.len())
    }
}
