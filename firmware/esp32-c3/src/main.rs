//! The sensor on an ESP32-C3. It has been built, but not run on hardware.
//!
//! It needs 4 MB of flash, and an open or WPA2 network on 2.4 GHz. The store is the partition `readings` in
//! `partitions.csv`, which flash encryption does not cover. To discard the stored readings, run `espflash erase-parts
//! --partition-table partitions.csv readings`.
#![no_std]
#![no_main]

use core::ops::Range;
use core::panic::PanicInfo;
use defmt::{Debug2Format, Display2Format, error, info, warn};
use embassy_embedded_hal::adapter::{BlockingAsync, YieldingAsync};
use embassy_executor::Spawner;
use embassy_time::Timer;
use esp_bootloader_esp_idf::partitions::{PARTITION_TABLE_MAX_LEN, read_partition_table};
use esp_hal::clock::CpuClock;
use esp_hal::delay::Delay;
use esp_hal::rng::{Trng, TrngSource};
use esp_hal::timer::timg::TimerGroup;
use esp_println as _;
use esp_radio::wifi::sta::StationConfig;
use esp_radio::wifi::{AuthenticationMethodConfig, Config, Interface, WifiController};
use esp_storage::FlashStorage;
use sensor::{Board, WIFI_PASSWORD, WIFI_SSID};

esp_bootloader_esp_idf::esp_app_desc!();

#[esp_rtos::main]
async fn main(spawner: Spawner) {
    let chip = esp_hal::init(esp_hal::Config::default().with_cpu_clock(CpuClock::max()));
    // Only the radio's driver allocates.
    esp_alloc::heap_allocator!(#[esp_hal::ram(reclaimed)] size: 64 * 1024);
    esp_alloc::heap_allocator!(size: 36 * 1024);

    // The generator is truly random only while the radio or the ADC feeds it noise. The radio can sleep, so this uses
    // the ADC, and releases it before the radio starts.
    let mut random = {
        let _noise = TrngSource::new(chip.RNG, chip.ADC1);
        let generator = Trng::try_new().unwrap();
        sensor::random(|bytes| generator.read(bytes))
    };

    // The scheduler lets the radio's threads preempt this one, also during a handshake.
    esp_rtos::start(TimerGroup::new(chip.TIMG0).timer0, chip.FROM_CPU_INTR0);
    spawner
        .spawn(stay_joined(WifiController::new(chip.WIFI, Default::default()).unwrap()).unwrap());
    let (network, runner) = sensor::network(Interface::station(), &mut random);
    spawner.spawn(run_network(runner).unwrap());

    let mut flash = FlashStorage::new(chip.FLASH);
    let store = partition(&mut flash, "readings");
    // The driver blocks, with interrupts off. Other tasks run between its operations.
    let flash = YieldingAsync::new(BlockingAsync::new(flash));

    let mac = esp_hal::efuse::base_mac_address();
    let id = mac.as_bytes().iter().fold(0, |id, &byte| id << 8 | u64::from(byte));
    sensor::run(spawner, Board { id, network, random, flash, store }).await
}

/// Returns the range of a partition in the table that is in flash.
fn partition(flash: &mut FlashStorage<'_>, label: &str) -> Range<u32> {
    let mut buffer = [0; PARTITION_TABLE_MAX_LEN];
    let table = read_partition_table(flash, &mut buffer).unwrap();
    let Some(entry) = table.iter().find(|entry| entry.label_as_str() == label) else {
        panic!("there is no partition {label}; flash with --partition-table partitions.csv");
    };
    entry.offset()..entry.offset() + entry.len()
}

/// Joins the Wi-Fi network, and joins it again whenever the link is lost.
#[embassy_executor::task]
async fn stay_joined(mut wifi: WifiController<'static>) {
    let authentication = match WIFI_PASSWORD {
        "" => AuthenticationMethodConfig::Open,
        password => AuthenticationMethodConfig::Wpa2Personal(password.try_into().unwrap()),
    };
    let station = StationConfig::default()
        .with_ssid(WIFI_SSID.try_into().unwrap())
        .with_authentication(authentication);
    wifi.set_config(&Config::Station(station)).unwrap();
    loop {
        match wifi.connect_async().await {
            Ok(_) => {
                info!("joined {}", WIFI_SSID);
                let reason = wifi.wait_for_disconnect_async().await;
                warn!("lost {}: {}", WIFI_SSID, Debug2Format(&reason));
            }
            Err(cause) => warn!("cannot join {}: {}", WIFI_SSID, Debug2Format(&cause)),
        }
        Timer::after_secs(5).await;
    }
}

#[embassy_executor::task]
async fn run_network(mut runner: embassy_net::Runner<'static, Interface>) -> ! {
    runner.run().await
}

/// Logs the panic and restarts. Stored readings survive that.
#[panic_handler]
fn panic(panic: &PanicInfo) -> ! {
    error!("{}", Display2Format(panic));
    Delay::new().delay_millis(5_000);
    esp_hal::system::software_reset()
}
