//! Compresses to gzip.
#![no_std]
#![no_main]

use kafka_codec::record::GzipEncoder;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let mut codec = GzipEncoder::small();
    size::compress(&mut codec);
}
