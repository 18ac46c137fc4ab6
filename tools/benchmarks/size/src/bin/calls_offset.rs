//! The call `find_offset`.
#![no_std]
#![no_main]

mod calls;
mod guide;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    guide::connected(|kafka| kafka.find_offset(guide::topic(), 0, core::hint::black_box(0)));
}
