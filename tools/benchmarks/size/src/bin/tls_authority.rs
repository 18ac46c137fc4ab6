//! The client on an executor, with `Tls::with_authority`.
#![no_std]
#![no_main]

use kafka_edge::Tls;
use size::executor::{Network, Random, run};

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    run(Tls::with_authority(Network, size::input(), Random, &mut [0; 2_304], &mut [0; 1_024]));
}
