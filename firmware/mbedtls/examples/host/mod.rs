//! What a board has in its firmware and hardware: settings, random numbers and the time.

use getrandom::{SysRng, rand_core::UnwrapErr};
use kafka_mbedtls::Settings;
use mbedtls_rs::Tls;
use std::{env, error::Error, fs, time::UNIX_EPOCH};

pub type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// Starts Mbed TLS, which a program does once. On a board, pass its hardware generator.
pub fn library() -> Tls<'static> {
    Tls::new(Box::leak(Box::new(UnwrapErr(SysRng)))).expect("the only instance")
}

/// Returns the bootstrap list and the settings that the command line names.
pub fn arguments<'d>(library: &'d Tls<'_>) -> Result<(String, Settings<'d>)> {
    let read = |path| fs::read_to_string(path).map_err(|error| format!("{path}: {error}"));
    let arguments: Vec<String> = env::args().skip(1).collect();
    let [brokers, roots, identity @ ..] = &arguments[..] else { return Err(USAGE.into()) };
    let settings = Settings::new(library.reference(), &read(roots)?)?;
    match identity {
        [] => Ok((brokers.clone(), settings)),
        [chain, key] => {
            Ok((brokers.clone(), settings.client_certificate(&read(chain)?, &read(key)?)?))
        }
        _ => Err(USAGE.into()),
    }
}

const USAGE: &str = "arguments: BROKERS ROOTS.pem [CHAIN.pem KEY.pem]";

/// Returns the time in milliseconds since 1970. A board gets it by SNTP, or from its modem.
pub fn unix_ms() -> i64 {
    UNIX_EPOCH.elapsed().map_or(0, |time| time.as_millis() as i64)
}
