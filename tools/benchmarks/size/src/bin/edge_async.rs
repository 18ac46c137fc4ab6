//! A device that sends readings with `kafka-edge` on an executor.
#![no_std]
#![no_main]

use size::executor::{Network, run};

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    run(Network);
}
