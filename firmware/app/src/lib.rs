//! A sensor that sends its readings to Kafka over TLS, each once and in order. They wait in flash until the cluster has them.
//!
//! This is the application of all images. A board sets up its hardware, and calls [`run`].
#![no_std]

mod readings;
mod settings {
    use kafka_edge::{Login, tls};
    include!(concat!(env!("OUT_DIR"), "/settings.rs"));
}

pub use firmware_basics::{Random, random};
#[cfg(feature = "wifi")]
pub use settings::{WIFI_PASSWORD, WIFI_SSID};

use core::ops::Range;
use defmt::{Display2Format, info, warn};
use embassy_executor::Spawner;
use embassy_net::driver::Driver;
use embassy_net::{Runner, Stack, StackResources};
use embedded_storage_async::nor_flash::NorFlash;
use firmware_basics::RngCore;
use kafka_edge::tls::{self, PrivateKey, Settings};
use kafka_edge::{EmbassyTcp, FlashStore, Kafka, Memory, Options, Tls};
use static_cell::ConstStaticCell;

/// The hardware that the sensor needs.
pub struct Board<F> {
    /// A number that no other device has. It is the key of the records, and binds the store to the device.
    pub id: u64,
    /// The stack from [`network`]. It does not have to be up.
    pub network: Stack<'static>,
    /// The generator from [`random()`].
    pub random: Random,
    /// The flash driver.
    pub flash: F,
    /// The bytes of `flash` that are reserved for the store: at least four whole pages.
    pub store: Range<u32>,
}

/// Returns a network stack that gets its address by DHCP, and the runner that the board runs in a task.
///
/// # Panics
/// Panics if it is called twice.
pub fn network<D: Driver>(driver: D, random: &mut Random) -> (Stack<'static>, Runner<'static, D>) {
    // DHCP, DNS, SNTP and Kafka take a socket each.
    static SOCKETS: ConstStaticCell<StackResources<4>> =
        ConstStaticCell::new(StackResources::new());
    let dhcp = embassy_net::Config::dhcpv4(Default::default());
    embassy_net::new(driver, dhcp, SOCKETS.take(), random.next_u64())
}

/// Takes readings, stores them and delivers them.
///
/// # Panics
/// Panics if it is called twice, or if TLS cannot use a certificate of the settings.
pub async fn run(spawner: Spawner, mut board: Board<impl NorFlash>) -> ! {
    static MEMORY: ConstStaticCell<Memory<8192>> = ConstStaticCell::new(Memory::new());
    static TCP_IN: ConstStaticCell<[u8; 4096]> = ConstStaticCell::new([0; _]);
    // A larger buffer lets smoltcp send packets that a path with an MTU of 1,280 drops, and repeat them for ever.
    static TCP_OUT: ConstStaticCell<[u8; 1240]> = ConstStaticCell::new([0; _]);
    static TLS_IN: ConstStaticCell<[u8; tls::MAX_RECORD_LEN]> = ConstStaticCell::new([0; _]);
    static TLS_OUT: ConstStaticCell<[u8; 4096]> = ConstStaticCell::new([0; _]);

    let name = heapless::format!(23; "sensor-{:x}", board.id).unwrap();
    info!("{} sends to {} at {}", name.as_str(), settings::TOPIC, settings::BROKERS);
    let mut nonce = [0; 16];
    board.random.fill_bytes(&mut nonce);
    let options = Options::new(settings::BROKERS)
        .client_id(&name)
        .device_id(name.as_bytes())
        .sasl(settings::login(nonce));
    let (kafka, mut runner) = kafka_edge::with_options(MEMORY.take(), options);
    spawner.spawn(readings::measure(kafka, name.clone()).unwrap());
    spawner.spawn(keep_time(kafka, board.network).unwrap());
    spawner.spawn(log_problems(kafka).unwrap());

    let mut trust = Settings::new(settings::ROOTS, settings::ALGORITHMS).expect("tls.ca");
    let mut key;
    if let Some((certificate, der)) = settings::CERTIFICATE_AND_KEY {
        key = PrivateKey::from_der(der).expect("tls.key");
        trust = trust.client_certificate(certificate, &mut key).expect("tls.certificate");
    }
    let tcp = EmbassyTcp::new(board.network, TCP_IN.take(), TCP_OUT.take());
    let network = Tls::with_settings(tcp, trust, board.random, TLS_IN.take(), TLS_OUT.take());
    // The store's buffer has room for the longest host name, so that the client remembers its leader.
    runner.run(network, FlashStore::<_, 384>::new(board.flash, board.store)).await
}

#[embassy_executor::task]
async fn keep_time(kafka: Kafka<'static>, network: Stack<'static>) {
    let set = |unix_ms| kafka.set_time(unix_ms);
    firmware_basics::keep_time(network, settings::TIME_SERVER, settings::TIME_PORT, set).await
}

/// Logs the client's status in words whenever its newest problem changes.
#[embassy_executor::task]
async fn log_problems(kafka: Kafka<'static>) {
    let mut seen = kafka.status();
    if seen.problem.is_some() {
        warn!("{}", Display2Format(&seen));
    }
    loop {
        let status = kafka.status_changed(&seen).await;
        match &status.problem {
            problem if *problem == seen.problem => {}
            Some(_) => warn!("{}", Display2Format(&status)),
            None => info!("{}; no problems", Display2Format(&status)),
        }
        seen = status;
    }
}
