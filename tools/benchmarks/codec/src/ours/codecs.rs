//! Compression: both ways, with the formats that Kafka uses.

use super::CODEC;
use crate::case::{COMPRESS, Case, Cases, DECOMPRESS};
use crate::samples::{CONTENTS, compressed, compression_name, content};
use kafka_codec::record::{
    Compress, Decompress, GzipDecoder, GzipEncoder, Lz4, Snappy, ZstdDecoder, ZstdEncoder,
};
use std::hint::black_box;

/// Adds the cases that compress and decompress `len` bytes of each content.
pub fn add(all: &mut Vec<Case>, len: usize) {
    for name in CONTENTS {
        both(all, name, len, "gzip", GzipEncoder::small(), GzipDecoder::new());
        both(all, name, len, "snappy", Snappy::BARE, Snappy::BARE);
        both(all, name, len, "lz4", Lz4::STANDARD, Lz4::STANDARD);
        both(all, name, len, "zstd", ZstdEncoder::small(), ZstdDecoder::new());
    }
}

fn both(
    all: &mut Vec<Case>,
    name: &str,
    len: usize,
    format: &str,
    mut encoder: impl Compress + 'static,
    mut decoder: impl Decompress + 'static,
) {
    let input = &content(name)[..len];
    let packed = compressed(input, format);
    let message = compression_name(format, name, len);
    let mut cases = Cases { all, codec: CODEC, message, size: input.len() };
    let mut buffer = vec![0; 2 * input.len()];
    cases.add(COMPRESS, move || {
        let len = encoder.compress(black_box(input), black_box(&mut buffer));
        len.map_or(0, |len| len as u64)
    });
    let mut buffer = vec![0; input.len()];
    cases.add(DECOMPRESS, move || {
        let len = decoder.decompress(black_box(packed), black_box(&mut buffer));
        len.map_or(0, |len| len as u64)
    });
}
