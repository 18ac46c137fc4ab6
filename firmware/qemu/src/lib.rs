//! The board: QEMU's mps2-an386, with a Cortex-M4F, Ethernet and, emulated here, flash for data.
#![no_std]

mod clock;
mod ethernet;
mod flash;
pub mod stack;
mod watchdog;

#[cfg(feature = "sensor")]
use defmt_semihosting as _;
use embassy_net::Runner;
pub use ethernet::Ethernet;
pub use flash::Flash;
pub use watchdog::Watchdog;

/// Starts the clock and the network. The random numbers come from the host.
///
/// # Panics
/// Panics if it is called twice.
#[cfg(feature = "sensor")]
pub fn start(spawner: embassy_executor::Spawner) -> (embassy_net::Stack<'static>, sensor::Random) {
    let ethernet = start_hardware();
    let mut random = sensor::random(fill_random);
    let (network, runner) = sensor::network(ethernet, &mut random);
    spawner.spawn(run_network(runner).unwrap());
    (network, random)
}

/// Starts the stack's guard, the clock and the Ethernet chip, for a program that sets up its own network stack.
///
/// # Panics
/// Panics if it is called twice.
pub fn start_hardware() -> Ethernet {
    let processor = cortex_m::Peripherals::take().unwrap();
    stack::guard(processor.MPU);
    clock::start(processor.SYST);
    Ethernet::start()
}

/// Fills `bytes` with random numbers from the host.
pub fn fill_random(bytes: &mut [u8]) {
    semihosting::experimental::random::fill_bytes(bytes).unwrap();
}

/// Runs the network stack.
#[embassy_executor::task]
pub async fn run_network(mut runner: Runner<'static, Ethernet>) -> ! {
    runner.run().await
}
