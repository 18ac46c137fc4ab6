//! The guide's `produce`, `leader` and `fetch`.
#![no_std]
#![no_main]

mod guide;

use core::hint::black_box;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    _ = black_box(guide::produce());
    guide::consume();
}
