//! A download with `send_pinned`, `events` and `chunks` in place of the call.
#![no_std]
#![no_main]

mod guide;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    guide::download_after(|_| Ok(()));
}
