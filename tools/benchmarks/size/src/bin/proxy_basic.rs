//! A loop over `Gateway::advance` with the 17 APIs of producers, consumer groups and SASL.
#![no_std]
#![no_main]

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    size::network::run(size::proxy::find_basic_api);
}
