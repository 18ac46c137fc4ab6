//! `kafka-sensor` on a Raspberry Pi Pico W, without TLS. It has been built, but not run on hardware.
//!
//! Fill in the four constants, and create the topic with `message.timestamp.type=LogAppendTime`, since the board has no clock.
//!
//! ```sh
//! cargo run --release --no-default-features --bin small
//! ```
#![no_std]
#![no_main]

use core::time::Duration;
use defmt::{Display2Format, info, warn};
use embassy_executor::Spawner;
use embassy_net::StackResources;
use embassy_rp::clocks::RoscRng;
use embassy_rp::flash::{Blocking, Flash};
use embassy_time::{Instant, Timer};
use kafka_sensor::{Config, EmbassyTcp, Sensor};
use pico_w::{FLASH_SIZE, SENSOR_STORE, run_wifi, start_wifi, stay_joined};
use static_cell::ConstStaticCell;

const WIFI_SSID: &str = "my network";
const WIFI_PASSWORD: &str = "my password";
const BROKERS: &str = "kafka.example.com:9092";
const TOPIC: &str = "readings";

#[embassy_executor::main]
async fn main(spawner: Spawner) {
    // DHCP, DNS and Kafka take a socket each.
    static SOCKETS: ConstStaticCell<StackResources<3>> =
        ConstStaticCell::new(StackResources::new());
    let chip = embassy_rp::init(Default::default());

    let pins = (chip.PIN_23, chip.PIN_24, chip.PIN_25, chip.PIN_29);
    let (driver, control) = start_wifi(spawner, pins, chip.PIO0, chip.DMA_CH0).await;
    let dhcp = embassy_net::Config::dhcpv4(Default::default());
    let (network, runner) = embassy_net::new(driver, dhcp, SOCKETS.take(), RoscRng.next_u64());
    spawner.spawn(run_wifi(runner).unwrap());
    spawner.spawn(stay_joined(control, network, WIFI_SSID, WIFI_PASSWORD).unwrap());

    // The key is also the device id, so it comes from the flash chip's unique id.
    let mut flash = Flash::<_, Blocking, FLASH_SIZE>::new_blocking(chip.FLASH);
    let mut id = [0; 8];
    flash.blocking_unique_id(&mut id).unwrap();
    let key = heapless::format!(23; "sensor-{:x}", u64::from_be_bytes(id)).unwrap();
    let config = Config::new(BROKERS, TOPIC, key.as_bytes());
    let mut sensor =
        Sensor::open(&config, flash, SENSOR_STORE).unwrap_or_else(|cause| panic!("{cause}"));

    let (mut incoming, mut outgoing) = ([0; 1_024], [0; 512]);
    let mut tcp = EmbassyTcp::new(network, &mut incoming, &mut outgoing);
    loop {
        // Replace the uptime with your measurement.
        let reading = heapless::format!(20; "{}", Instant::now().as_secs()).unwrap();
        if let Err(cause) = sensor.send(reading.as_bytes()) {
            warn!("the reading is not stored: {}", Display2Format(&cause));
        }
        match sensor.flush_async(&mut tcp, Duration::from_secs(60)).await {
            Ok(()) => info!("{}", sensor.status()),
            Err(cause) => warn!("readings wait: {}", Display2Format(&cause)),
        }
        // Each batch wears the flash. At this interval, 100,000 erase cycles last about 50 years.
        Timer::after_secs(600).await;
    }
}
