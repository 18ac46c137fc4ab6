//! A loop over `Gateway::advance` with all APIs.
#![no_std]
#![no_main]

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    size::network::run(kafka_codec::api::find_api);
}
