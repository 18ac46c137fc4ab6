//! The gateway on a Raspberry Pi Pico W. It has been built, but not run on hardware.
#![no_std]
#![no_main]

use core::sync::atomic::{AtomicU8, Ordering::Relaxed};
use embassy_executor::Spawner;
use embassy_rp::multicore::{Stack, spawn_core1};
use embassy_rp::{clocks::RoscRng, watchdog::Watchdog};
use embassy_time::{Duration, block_for};
use gateway::{Gateway, WIFI_PASSWORD, WIFI_SSID};
use pico_w::{start_wifi, stay_joined};
use static_cell::StaticCell;

/// The stack that the gateway needs here. This board and its radio's driver take about 3.7 KB more than it states.
const STACK_SIZE: usize = gateway::STACK_SIZE + 5_000;
const _: () = assert!(
    matches!(usize::from_str_radix(env!("PICO_W_STACK"), 10), Ok(STACK_SIZE..)),
    "the stack is too small: set `algorithms = [\"P256\"]`, or `connections = 3` and PICO_W_STACK=73728"
);

static SECONDS_UNFED: AtomicU8 = AtomicU8::new(0);

#[embassy_executor::main]
async fn main(spawner: Spawner) {
    static STACK: StaticCell<Stack<1_024>> = StaticCell::new();
    let chip = embassy_rp::init(Default::default());
    let watchdog = Watchdog::new(chip.WATCHDOG);
    spawn_core1(chip.CORE1, STACK.init_with(Stack::new), || prolong(watchdog));

    let pins = (chip.PIN_23, chip.PIN_24, chip.PIN_25, chip.PIN_29);
    let (driver, control) = start_wifi(spawner, pins, chip.PIO0, chip.DMA_CH0).await;
    let gateway = Gateway::new(driver, |bytes| bytes.fill_with(noise));
    spawner.spawn(stay_joined(control, gateway.network(), WIFI_SSID, WIFI_PASSWORD).unwrap());
    gateway.run(spawner, || SECONDS_UNFED.store(0, Relaxed)).await
}

/// Returns a byte from the ring oscillator, after a pause in which its jitter builds up.
fn noise() -> u8 {
    block_for(Duration::from_micros(50));
    RoscRng::next_u8()
}

/// Lets the watchdog wait a minute. The chip allows only 8 seconds, and a TLS handshake can take longer.
fn prolong(mut watchdog: Watchdog) -> ! {
    watchdog.start(Duration::from_secs(8));
    loop {
        block_for(Duration::from_secs(1));
        if let seconds @ ..60 = SECONDS_UNFED.load(Relaxed) {
            SECONDS_UNFED.store(seconds + 1, Relaxed);
            watchdog.feed(Duration::from_secs(8));
        }
    }
}
