//! The log of the gateway. Clients retry many times a minute, so a line about them is repeated only after a minute.

use core::cell::RefCell;
use core::fmt::{self, Write};
use core::hash::Hasher;
use core::net::Ipv4Addr;
use embassy_sync::blocking_mutex::CriticalSectionMutex;
use embassy_time::Instant;
use embedded_io_async::{Error as _, ErrorKind as IoError};
use fnv::FnvHasher;
use heapless::Vec;
use kafka_codec::gateway::{End, Stop, StopReason};
use kafka_codec::schema::Role;
use kafka_codec::{Error, ErrorCode, ErrorKind, SessionFault};
use kafka_edge::{Cause, TlsFault};

/// The line about a client whose request may have made the broker close the connection. A broker's restart looks the same.
pub const OLDEST_REQUEST: &str = "the broker has closed the connection, on which this client's request was the oldest; \
    the broker may be restarting, or may not support that request";
/// The time for which a line is not repeated.
const QUIET_MS: u32 = 60_000;
/// The number of recent lines that are remembered.
const MEMORY: usize = 32;

#[derive(Clone, Copy)]
pub enum Level {
    Info,
    Warn,
}

/// A line that has been logged.
#[derive(Clone, Copy)]
struct Line {
    /// The hash of its text without the client.
    hash: u32,
    client: Option<Ipv4Addr>,
    /// The low bits of its time.
    at_ms: u32,
}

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
    once_a_minute(Level::Warn, Some(address), format_args!("{fault}"));
}

pub fn warn(line: fmt::Arguments<'_>) {
    once_a_minute(Level::Warn, None, line);
}

pub fn info(line: fmt::Arguments<'_>) {
    write(Level::Info, line);
}

/// Logs a line unless it has been logged within a minute. If the log is crowded, it is logged for only one client.
pub fn once_a_minute(level: Level, client: Option<Ipv4Addr>, text: fmt::Arguments<'_>) {
    static RECENT: CriticalSectionMutex<RefCell<Vec<Line, MEMORY>>> =
        CriticalSectionMutex::new(RefCell::new(Vec::new()));
    let new = Line { hash: hash(text), client, at_ms: Instant::now().as_millis() as u32 };
    let is_new = RECENT.lock(|recent| {
        let mut recent = recent.borrow_mut();
        recent.retain(|line| new.at_ms.wrapping_sub(line.at_ms) < QUIET_MS);
        let is_crowded = recent.len() >= MEMORY / 2;
        if recent.iter().any(|line| line.hash == new.hash && (line.client == client || is_crowded))
        {
            return false;
        }
        if recent.is_full() {
            recent.remove(0);
        }
        recent.push(new).is_ok()
    });
    match client {
        _ if !is_new => {}
        Some(address) => write(level, format_args!("client {address}: {text}")),
        None => write(level, text),
    }
}

fn write(level: Level, line: fmt::Arguments<'_>) {
    #[cfg(not(target_os = "none"))]
    match level {
        Level::Info => ::log::info!("{line}"),
        Level::Warn => ::log::warn!("{line}"),
    }
    #[cfg(target_os = "none")]
    match level {
        Level::Info => defmt::info!("{}", defmt::Display2Format(&line)),
        Level::Warn => defmt::warn!("{}", defmt::Display2Format(&line)),
    }
}

pub fn hash(text: fmt::Arguments<'_>) -> u32 {
    let mut hasher = Text(FnvHasher::default());
    _ = hasher.write_fmt(text);
    hasher.0.finish() as u32
}

/// Hashes the text that is written to it.
struct Text(FnvHasher);

impl Write for Text {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        self.0.write(text.as_bytes());
        Ok(())
    }
}
