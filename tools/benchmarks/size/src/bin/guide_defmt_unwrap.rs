//! The call `produce` with `defmt::unwrap!`.
#![no_std]
#![no_main]

mod calls;
mod guide;

use core::hint::black_box;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    black_box(defmt::unwrap!(calls::produce()));
}

#[defmt::panic_handler]
fn halt() -> ! {
    loop {
        core::hint::spin_loop();
    }
}

#[defmt::global_logger]
struct Logger;

// SAFETY: The logger has no state.
unsafe impl defmt::Logger for Logger {
    fn acquire() {}
    unsafe fn flush() {}
    unsafe fn release() {}
    unsafe fn write(bytes: &[u8]) {
        black_box(bytes);
    }
}
