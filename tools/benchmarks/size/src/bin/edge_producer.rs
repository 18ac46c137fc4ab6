//! A device that sends readings with `kafka-edge`, without an executor.
#![no_std]
#![no_main]
#![expect(deprecated, reason = "the figures stay comparable with those of the releases")]

use kafka_edge::Config;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    size::run(Config::new("broker:9092"), |kafka, _| size::send(kafka));
}
