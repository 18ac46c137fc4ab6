//! The board: QEMU's mps2-an386, with a Cortex-M4F, Ethernet and, emulated here, flash for data.
#![no_std]

mod clock;
mod ethernet;
mod flash;
pub mod stack;

use defmt_semihosting as _;
use embassy_executor::Spawner;
use embassy_net::{Runner, Stack};
use ethernet::Ethernet;
pub use flash::Flash;
use semihosting::experimental::random::fill_bytes;
use sensor::Random;

/// Starts the clock and the network. The random numbers come from the host.
///
/// # Panics
/// Panics if it is called twice.
pub fn start(spawner: Spawner) -> (Stack<'static>, Random) {
    let processor = cortex_m::Peripherals::take().unwrap();
    stack::guard(processor.MPU);
    clock::start(processor.SYST);
    let mut random = sensor::random(|bytes| fill_bytes(bytes).unwrap());
    let (network, runner) = sensor::network(Ethernet::start(), &mut random);
    spawner.spawn(run_network(runner).unwrap());
    (network, random)
}

#[embassy_executor::task]
async fn run_network(mut runner: Runner<'static, Ethernet>) -> ! {
    runner.run().await
}
