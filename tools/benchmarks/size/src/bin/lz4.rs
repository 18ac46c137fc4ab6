//! Compresses and decompresses LZ4.
#![no_std]
#![no_main]

use kafka_codec::record::Lz4;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let mut codec = Lz4::STANDARD;
    size::compress(&mut codec);
    size::decompress(&mut codec);
}
