//! The call `deliver`.
#![no_std]
#![no_main]

mod calls;
mod guide;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    calls::deliver();
}
