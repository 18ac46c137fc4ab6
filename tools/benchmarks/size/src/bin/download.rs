//! A device that only downloads a record of any size.
#![no_std]
#![no_main]

mod updater;
mod wire;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    updater::run(|_| Ok(()));
}
