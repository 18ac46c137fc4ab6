//! A producer with `receive`, and the guide's `leader` and `fetch`.
#![no_std]
#![no_main]

mod guide;
#[path = "../../../released/produce.rs"]
mod released;

use core::hint::black_box;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    _ = black_box(released::produce(guide::Socket, guide::topic(), size::input()));
    guide::consume();
}
