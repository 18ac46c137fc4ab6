//! Compression: both ways, with the formats that Kafka uses.

use super::CODEC;
use crate::case::{COMPRESS, Case, Cases, DECOMPRESS};
use crate::samples::{CONTENTS, compressed, content};
use kafka_codec::record::{
    Compress, Decompress, GzipDecoder, GzipEncoder, Lz4, Snappy, ZstdDecoder, ZstdEncoder,
};
use std::hint::black_box;

/// Adds the cases that compress and decompress each content.
pub(super) fn add(all: &mut Vec<Case>) {
    for name in CONTENTS {
        both(all, name, "gzip", GzipEncoder::small(), GzipDecoder::new());
        both(all, name, "snappy", Snappy::BARE, Snappy::BARE);
        both(all, name, "lz4", Lz4::STANDARD, Lz4::STANDARD);
        both(all, name, "zstd", ZstdEncoder::small(), ZstdDecoder::new());
    }
}

fn both(
    all: &mut Vec<Case>,
    name: &str,
    format: &str,
    mut encoder: impl Compress + 'static,
    mut decoder: impl Decompress + 'static,
) {
    let input = content(name);
    let packed = compressed(input, format);
    let message = format!("{format}-{name}").leak();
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
