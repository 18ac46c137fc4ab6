//! The application with `kafka-edge` on a Raspberry Pi Pico W. It has been built, but not run on hardware.
//!
//! Expect a TLS handshake to take several seconds, since a Cortex-M0+ has no long multiplication.
#![no_std]
#![no_main]

use embassy_embedded_hal::adapter::{BlockingAsync, YieldingAsync};
use embassy_executor::Spawner;
use embassy_rp::clocks::RoscRng;
use embassy_rp::flash::{Blocking, Flash};
use embassy_time::{Duration, block_for};
use pico_w::{EDGE_STORE, FLASH_SIZE, run_wifi, start_wifi, stay_joined};
use sensor::{Board, WIFI_PASSWORD, WIFI_SSID};

#[embassy_executor::main]
async fn main(spawner: Spawner) {
    let chip = embassy_rp::init(Default::default());

    // The only noise is the jitter of the ring oscillator, which is independent of the system clock as long as that runs
    // from the crystal. Bits that are read in quick succession are correlated, so the pause lets jitter build up.
    let mut random = sensor::random(|bytes| {
        bytes.fill_with(|| {
            block_for(Duration::from_micros(50));
            RoscRng::next_u8()
        });
    });

    let mut flash = Flash::<_, Blocking, FLASH_SIZE>::new_blocking(chip.FLASH);
    let mut id = [0; 8];
    flash.blocking_unique_id(&mut id).unwrap();
    // The driver blocks, with interrupts off. Other tasks run between its operations.
    let flash = YieldingAsync::new(BlockingAsync::new(flash));

    let pins = (chip.PIN_23, chip.PIN_24, chip.PIN_25, chip.PIN_29);
    let (driver, control) = start_wifi(spawner, pins, chip.PIO0, chip.DMA_CH0).await;
    let (network, runner) = sensor::network(driver, &mut random);
    spawner.spawn(run_wifi(runner).unwrap());
    spawner.spawn(stay_joined(control, network, WIFI_SSID, WIFI_PASSWORD).unwrap());

    let id = u64::from_be_bytes(id);
    sensor::run(spawner, Board { id, network, random, flash, store: EDGE_STORE }).await
}
