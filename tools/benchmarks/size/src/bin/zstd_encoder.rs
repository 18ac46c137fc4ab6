//! Compresses to Zstandard.
#![no_std]
#![no_main]

use kafka_codec::record::ZstdEncoder;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let mut codec = ZstdEncoder::small();
    size::compress(&mut codec);
}
