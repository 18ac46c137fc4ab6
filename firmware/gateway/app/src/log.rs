//! The log of the gateway. Clients retry many times a minute, so a warning is repeated only after a minute.

use core::cell::RefCell;
use core::fmt::{self, Write};
use core::hash::Hasher;
use core::net::Ipv4Addr;
use embassy_sync::blocking_mutex::CriticalSectionMutex;
use embassy_time::{Duration, Instant};
use embedded_io_async::{Error as _, ErrorKind as IoError};
use fnv::FnvHasher;
use heapless::HistoryBuf;
use kafka_codec::gateway::{End, Stop, StopReason};
use kafka_codec::schema::Role;
use kafka_codec::{Error, ErrorCode, ErrorKind, SessionFault};
use kafka_edge::{Cause, TlsFault};

/// The time for which a warning is not repeated.
const QUIET: Duration = Duration::from_secs(60);

/// Logs the end of a connection to a broker, unless it is normal or its cause already has a warning.
pub fn end(end: End) {
    const WRONG_PASSWORD: ErrorKind =
        ErrorKind::Session(SessionFault::Refused(ErrorCode::SaslAuthenticationFailed));
    match end {
        End::Closed | End::Idle | End::Unreachable(_) | End::LoginBackoff => {}
        End::Login(Error { kind: WRONG_PASSWORD, .. }) => {
            warn(format_args!("the broker refuses the gateway's user name or password"))
        }
        // In TLS 1.3, the verdict on the client certificate comes after the handshake.
        End::Broker(IoError::InvalidData) => warn(format_args!(
            "TLS has failed; the broker may want a client certificate, or another one"
        )),
        End::Stopped(Stop { role: Role::Response, reason: StopReason::Tls, .. }) => {
            warn(format_args!("the broker expects TLS, but the settings have no [tls]"))
        }
        End::TooManyBrokers(_) => warn(format_args!("{end}; raise `max_brokers`")),
        _ => warn(format_args!("{end}")),
    }
}

/// Logs a failed attempt to connect to a broker.
pub fn unreachable(host: &str, port: u16, cause: Cause) {
    // The cause's own text would link those of all the client's problems.
    let text: &dyn fmt::Display = match &cause {
        Cause::Tls(TlsFault::NoHandshake, _) | Cause::Disconnected => {
            &"it does not complete TLS's handshake; it may be restarting, or the port may be plaintext"
        }
        #[cfg(tls)]
        Cause::Tls(fault, _) => fault,
        Cause::Unreachable(IoError::AddrNotAvailable) => &"DNS has no address for it",
        Cause::Unreachable(IoError::ConnectionRefused) => &"it refuses the connection",
        Cause::Unreachable(IoError::NotConnected) => &"the gateway has no route to it",
        Cause::TimedOut => &"it does not respond; it or the uplink may be down",
        _ => &cause.kind(),
    };
    warn(format_args!("cannot connect to {host}:{port}: {text}"));
}

/// Logs the fault of a client.
pub fn client(address: Ipv4Addr, fault: &dyn fmt::Display) {
    warn(format_args!("client {address}: {fault}"));
}

pub fn info(line: fmt::Arguments<'_>) {
    #[cfg(not(target_os = "none"))]
    ::log::info!("{line}");
    #[cfg(target_os = "none")]
    defmt::info!("{}", defmt::Display2Format(&line));
}

pub fn warn(line: fmt::Arguments<'_>) {
    /// The hashes and times of the last lines.
    static RECENT: CriticalSectionMutex<RefCell<HistoryBuf<(u64, Instant), 16>>> =
        CriticalSectionMutex::new(RefCell::new(HistoryBuf::new()));
    let mut text = Text(FnvHasher::default());
    _ = text.write_fmt(line);
    let hash = text.0.finish();
    RECENT.lock(|recent| {
        let mut recent = recent.borrow_mut();
        if !recent.iter().any(|(other, time)| *other == hash && time.elapsed() < QUIET) {
            recent.write((hash, Instant::now()));
            #[cfg(not(target_os = "none"))]
            ::log::warn!("{line}");
            #[cfg(target_os = "none")]
            defmt::warn!("{}", defmt::Display2Format(&line));
        }
    });
}

/// Hashes the text that is written to it.
struct Text(FnvHasher);

impl Write for Text {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.0.write(text.as_bytes());
        Ok(())
    }
}
