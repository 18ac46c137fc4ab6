//! The client on an executor, with TLS, certificates with P-256, and a client certificate whose key is in memory.
#![no_std]
#![no_main]

use kafka_edge::tls::{P256, PrivateKey, Settings};

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let roots = [size::input()];
    if let (Ok(settings), Ok(mut key)) =
        (Settings::new(&roots, &[P256]), PrivateKey::from_der(size::input()))
    {
        size::executor::run_with(settings.client_certificate(size::input(), &mut key));
    }
}
