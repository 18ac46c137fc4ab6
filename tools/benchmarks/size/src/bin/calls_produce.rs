//! The call `produce`.
#![no_std]
#![no_main]

mod calls;
mod guide;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    _ = core::hint::black_box(calls::produce());
}
