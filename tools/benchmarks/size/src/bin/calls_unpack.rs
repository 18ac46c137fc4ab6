//! The call `fetch` with gzip, LZ4 and Snappy.
#![no_std]
#![no_main]

mod calls;
mod guide;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    calls::fetch_compressed();
}
