//! TLS towards the brokers, and the time against which it checks their certificates.

use crate::Shared;
use crate::settings::{ALGORITHMS, CERTIFICATE_AND_KEY, ROOTS, TIME_PORT, TIME_SERVER};
use core::cell::Cell;
use embassy_net::Stack;
use embassy_sync::blocking_mutex::CriticalSectionMutex;
use embassy_time::{Instant, Timer};
use firmware_basics::{Random, SeedableRng};
use kafka_edge::Connect;
use kafka_edge::tls::{MAX_RECORD_LEN, PrivateKey, Settings};

pub type Tls<'m, C> = kafka_edge::Tls<'m, C, Random, Settings<'m>>;

/// The size of the records that are sent. The handshake needs room for the client certificate.
const OUTGOING: usize = match CERTIFICATE_AND_KEY {
    Some((certificate, _)) => 1_024 + certificate.len(),
    None => 1_024,
};

/// The Unix time of the boot in milliseconds, once SNTP has told it.
static BOOT_TIME: CriticalSectionMutex<Cell<Option<i64>>> =
    CriticalSectionMutex::new(Cell::new(None));

pub struct Memory {
    incoming: [u8; MAX_RECORD_LEN],
    outgoing: [u8; OUTGOING],
    key: Option<PrivateKey>,
}

impl Memory {
    pub const EMPTY: Self = Self { incoming: [0; _], outgoing: [0; _], key: None };
}

/// Returns a connector that encrypts the connections of `tcp`.
pub fn around<'m, C: Connect>(tcp: C, shared: &Shared, memory: &'m mut Memory) -> Tls<'m, C> {
    let mut settings = Settings::new(ROOTS, ALGORITHMS).expect("tls.ca");
    if let Some((certificate, key)) = CERTIFICATE_AND_KEY {
        let key = memory.key.insert(PrivateKey::from_der(key).expect("tls.key"));
        settings = settings.client_certificate(certificate, key).expect("tls.certificate");
    }
    let random = Random::from_seed(shared.random());
    Tls::with_settings(tcp, settings, random, &mut memory.incoming, &mut memory.outgoing)
}

/// Tells a connector the time, if it is known.
pub fn set_time(connector: &mut impl Connect) {
    if let Some(boot_time) = BOOT_TIME.lock(Cell::get) {
        connector.set_unix_time(boot_time + uptime_ms());
    }
}

/// Gives SNTP a few seconds after the boot, since the clients that come back at once would otherwise be turned away.
pub async fn wait_for_time() {
    while BOOT_TIME.lock(Cell::get).is_none() && uptime_ms() < 5_000 {
        Timer::after_millis(50).await;
    }
}

#[embassy_executor::task]
pub async fn keep_time(network: Stack<'static>) {
    let set = |unix_ms| BOOT_TIME.lock(|time| time.set(Some(unix_ms - uptime_ms())));
    firmware_basics::keep_time(network, TIME_SERVER, TIME_PORT, set).await
}

fn uptime_ms() -> i64 {
    Instant::now().as_millis().cast_signed()
}
