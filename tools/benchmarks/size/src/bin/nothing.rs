//! An image without the codec, whose size is subtracted from that of the others.
#![no_std]
#![no_main]

use core::hint::black_box;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    black_box((size::input(), size::version()));
}
