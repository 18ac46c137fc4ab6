//! Decompresses Zstandard.
#![no_std]
#![no_main]

use kafka_codec::record::ZstdDecoder;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let mut codec = ZstdDecoder::new();
    size::decompress(&mut codec);
}
