//! Decompresses gzip.
#![no_std]
#![no_main]

use kafka_codec::record::GzipDecoder;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let mut codec = GzipDecoder::default();
    size::decompress(&mut codec);
}
