//! The sensor on a Raspberry Pi Pico W. It has been built, but not run on hardware.
//!
//! It needs an open, WPA2 or WPA3 network on 2.4 GHz. Without a debug probe, choose the runner `picotool` in
//! `.cargo/config.toml`, which shows no log. Expect a TLS handshake to take several seconds, since a Cortex-M0+ has no
//! long multiplication.
#![no_std]
#![no_main]

use core::ops::Range;
use core::panic::PanicInfo;
use cortex_m::peripheral::SCB;
use cyw43::{Control, JoinOptions, NetDriver, SpiBus};
use cyw43_pio::{DEFAULT_CLOCK_DIVIDER, PioSpi};
use cyw43_setup::{CLM, FW, NVRAM};
use defmt::{Debug2Format, Display2Format, error, info, warn};
use defmt_rtt as _;
use embassy_embedded_hal::adapter::{BlockingAsync, YieldingAsync};
use embassy_executor::Spawner;
use embassy_net::Stack;
use embassy_rp::clocks::RoscRng;
use embassy_rp::flash::{Blocking, Flash};
use embassy_rp::gpio::{Level, Output};
use embassy_rp::peripherals::{DMA_CH0, PIO0};
use embassy_rp::{dma, pio};
use embassy_time::{Duration, Timer, WithTimeout, block_for};
use sensor::{Board, WIFI_PASSWORD, WIFI_SSID};
use static_cell::StaticCell;

const FLASH_SIZE: usize = 2 << 20;
const STORE: Range<u32> = include!(concat!(env!("OUT_DIR"), "/store.rs"));

embassy_rp::bind_interrupts!(struct Irqs {
    PIO0_IRQ_0 => pio::InterruptHandler<PIO0>;
    DMA_IRQ_0 => dma::InterruptHandler<DMA_CH0>;
});

#[embassy_executor::main]
async fn main(spawner: Spawner) {
    static RADIO: StaticCell<cyw43::State> = StaticCell::new();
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

    // The radio has its own processor, which keeps the link up while this one writes to flash or computes a handshake.
    let power = Output::new(chip.PIN_23, Level::Low);
    let mut pio = pio::Pio::new(chip.PIO0, Irqs);
    let spi = PioSpi::new(
        &mut pio.common,
        pio.sm0,
        DEFAULT_CLOCK_DIVIDER,
        pio.irq0,
        Output::new(chip.PIN_25, Level::High),
        chip.PIN_24,
        chip.PIN_29,
        dma::Channel::new(chip.DMA_CH0, Irqs),
    );
    let state = RADIO.init_with(cyw43::State::new);
    let (driver, mut control, radio) = cyw43::new(state, power, spi, &FW, &NVRAM).await;
    spawner.spawn(run_radio(radio).unwrap());
    control.init(CLM).await;

    let (network, runner) = sensor::network(driver, &mut random);
    spawner.spawn(run_network(runner).unwrap());
    spawner.spawn(stay_joined(control, network).unwrap());

    let id = u64::from_be_bytes(id);
    sensor::run(spawner, Board { id, network, random, flash, store: STORE }).await
}

/// Joins the Wi-Fi network, and joins it again whenever the link is lost.
#[embassy_executor::task]
async fn stay_joined(mut control: Control<'static>, network: Stack<'static>) {
    loop {
        let options = match WIFI_PASSWORD {
            "" => JoinOptions::new_open(),
            password => JoinOptions::new(password.as_bytes()),
        };
        // The driver waits for events of the radio without a timeout of its own.
        let join = async {
            control.join(WIFI_SSID, options).await?;
            network.wait_link_up().await;
            Ok::<_, cyw43::JoinError>(())
        };
        match join.with_timeout(Duration::from_secs(30)).await {
            Ok(Ok(())) => {
                info!("joined {}", WIFI_SSID);
                network.wait_link_down().await;
                warn!("lost {}", WIFI_SSID);
            }
            Ok(Err(cause)) => warn!("cannot join {}: {}", WIFI_SSID, Debug2Format(&cause)),
            Err(_) => warn!("cannot join {}: timeout", WIFI_SSID),
        }
        Timer::after_secs(5).await;
    }
}

#[embassy_executor::task]
async fn run_radio(
    radio: cyw43::Runner<'static, SpiBus<Output<'static>, PioSpi<'static, PIO0, 0>>>,
) -> ! {
    radio.run().await
}

#[embassy_executor::task]
async fn run_network(mut runner: embassy_net::Runner<'static, NetDriver<'static>>) -> ! {
    runner.run().await
}

/// Logs the panic and restarts. Stored readings survive that.
#[panic_handler]
fn panic(panic: &PanicInfo) -> ! {
    error!("{}", Display2Format(panic));
    block_for(Duration::from_secs(5));
    SCB::sys_reset()
}
