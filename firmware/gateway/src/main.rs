//! The gateway on QEMU's Cortex-M4. The board supplies its driver, its random numbers and its watchdog, and `app` the rest.
#![no_std]
#![no_main]

use core::panic::PanicInfo;
use core::sync::atomic::{AtomicBool, Ordering};
use defmt_semihosting as _;
use embassy_executor::Spawner;
use embassy_time::Timer;
use gateway::Gateway;

#[embassy_executor::main]
async fn main(spawner: Spawner) {
    let mut watchdog = qemu::Watchdog::start();
    spawner.spawn(report_stack().unwrap());
    Gateway::new(qemu::start_hardware(), qemu::fill_random).run(spawner, || watchdog.feed()).await
}

/// Logs each new high-water mark of the stack.
#[embassy_executor::task]
async fn report_stack() {
    let mut logged = 0;
    loop {
        let used = qemu::stack::high_water_mark();
        if used > logged {
            defmt::info!("stack: {} bytes", used);
            logged = used;
        }
        Timer::after_secs(1).await;
    }
}

/// Restarts after a panic, since nobody is at the site.
#[panic_handler]
fn restart(panic: &PanicInfo<'_>) -> ! {
    // The log panics too if it was in use.
    static IS_FIRST: AtomicBool = AtomicBool::new(true);
    if IS_FIRST.swap(false, Ordering::Relaxed) {
        if cfg!(feature = "panic-messages") {
            defmt::error!("{}", defmt::Display2Format(panic));
        }
        defmt::error!("restarting after a panic");
    }
    cortex_m::peripheral::SCB::sys_reset()
}
