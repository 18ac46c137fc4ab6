//! The call `produce` with `unwrap`, and a panic handler that prints.
#![no_std]
#![no_main]

mod calls;
mod guide;

use core::hint::black_box;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    black_box(calls::produce().unwrap());
}
