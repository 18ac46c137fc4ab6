//! The guide's `upload`.
#![no_std]
#![no_main]

mod guide;

use core::hint::black_box;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let read = |position, chunk: &mut [u8]| -> guide::Result<usize> {
        guide::handle((position, &mut *chunk))?;
        Ok(if black_box(true) { chunk.len() } else { 0 })
    };
    _ = black_box(guide::upload::upload(guide::Socket, guide::topic(), black_box(0), read));
}
