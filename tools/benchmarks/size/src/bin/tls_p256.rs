//! The client on an executor, with TLS and certificates with P-256.
#![no_std]
#![no_main]

use kafka_edge::tls::{P256, Settings};

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    size::executor::run_with(Settings::new(&[size::input()], &[P256]));
}
