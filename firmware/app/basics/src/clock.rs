//! The time of day, by SNTP. TLS checks certificates against it, and records get it as their timestamp.
//!
//! SNTP is not authenticated, so an attacker on the network can make an expired certificate pass, but not an untrusted
//! one.

use core::net::SocketAddr;
use defmt::{info, warn};
use embassy_net::Stack;
use embassy_net::dns::DnsQueryType;
use embassy_net::udp::{PacketMetadata, UdpSocket};
use embassy_time::{Duration, Instant, Timer, WithTimeout};
use sntpc::{NtpContext, NtpTimestampGenerator};
use sntpc_net_embassy::UdpSocketWrapper;

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(3);
const FIRST_BACKOFF: Duration = Duration::from_secs(1);
const MAX_BACKOFF: Duration = Duration::from_secs(64);
/// A crystal drifts by a fraction of a second in this time.
const RESYNC_INTERVAL: Duration = Duration::from_secs(3_600);

/// Passes the milliseconds since 1970 to `set_time` as soon as the network is up, and corrects them from then on.
/// `host` and `port` are those of an SNTP server.
pub async fn keep_time(network: Stack<'_>, host: &str, port: u16, set_time: impl Fn(i64)) -> ! {
    let mut backoff = FIRST_BACKOFF;
    loop {
        // `wait_config_up` has room for one task. A second one, such as the board's, would keep both spinning.
        while !network.is_config_up() {
            Timer::after_millis(100).await;
        }
        match query(network, host, port).await {
            Ok(unix_ms) => {
                set_time(unix_ms);
                info!("the time is {=u64:iso8601ms}", unix_ms.cast_unsigned());
                backoff = FIRST_BACKOFF;
                Timer::after(RESYNC_INTERVAL).await;
            }
            Err(error) => {
                warn!("no time from {}: {}", host, error.text());
                if let Error::KissOfDeath = error {
                    // The server asks for fewer requests.
                    backoff = MAX_BACKOFF;
                }
                Timer::after(backoff).await;
                backoff = MAX_BACKOFF.min(backoff * 2);
            }
        }
    }
}

enum Error {
    Dns,
    Network,
    Timeout,
    KissOfDeath,
    InvalidResponse,
}

impl Error {
    // `Debug` would take more than 1 KB of flash.
    fn text(&self) -> &'static str {
        match self {
            Self::Dns => "DNS has no address for it",
            Self::Network => "the request cannot be sent",
            Self::Timeout => "it does not respond",
            Self::KissOfDeath => "it refuses the request",
            Self::InvalidResponse => "its response is invalid",
        }
    }
}

/// Returns the server's time, in milliseconds since 1970.
async fn query(network: Stack<'_>, host: &str, port: u16) -> Result<i64, Error> {
    // A pool's name resolves to other servers over time, so each query resolves it again.
    let addresses = network.dns_query(host, DnsQueryType::A).await.map_err(|_| Error::Dns)?;
    let address = *addresses.first().ok_or(Error::Dns)?;

    // Each query has a new port, which late responses to earlier ones do not reach.
    let (mut received, mut sent) = ([PacketMetadata::EMPTY; 1], [PacketMetadata::EMPTY; 1]);
    let (mut incoming, mut outgoing) = ([0; 128], [0; 128]);
    let mut socket =
        UdpSocket::new(network, &mut received, &mut incoming, &mut sent, &mut outgoing);
    socket.bind(0).map_err(|_| Error::Network)?;

    let server = SocketAddr::new(address.into(), port);
    let time = sntpc::get_time(server, &UdpSocketWrapper::new(socket), NtpContext::new(Uptime(0)))
        .with_timeout(RESPONSE_TIMEOUT)
        .await
        .map_err(|_| Error::Timeout)?
        .map_err(|error| match error {
            sntpc::Error::Network => Error::Network,
            sntpc::Error::KissOfDeath(_) => Error::KissOfDeath,
            _ => Error::InvalidResponse,
        })?;
    let fraction = sntpc::fraction_to_milliseconds(time.sec_fraction());
    Ok(time.sec().cast_signed() * 1_000 + i64::from(fraction))
}

/// The local clock for SNTP, in microseconds since the start.
#[derive(Clone, Copy)]
struct Uptime(u64);

impl NtpTimestampGenerator for Uptime {
    fn init(&mut self) {
        self.0 = Instant::now().as_micros();
    }

    fn timestamp_sec(&self) -> u64 {
        // NTP's seconds wrap around in 2036, and the client takes the era that is nearest to the local clock.
        const JANUARY_2026: u64 = 1_767_225_600;
        JANUARY_2026 + self.0 / 1_000_000
    }

    fn timestamp_subsec_micros(&self) -> u32 {
        (self.0 % 1_000_000) as u32
    }
}
