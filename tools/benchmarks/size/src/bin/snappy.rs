//! Compresses and decompresses Snappy.
#![no_std]
#![no_main]

use kafka_codec::record::Snappy;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let mut codec = Snappy::FRAMED;
    size::compress(&mut codec);
    size::decompress(&mut codec);
}
