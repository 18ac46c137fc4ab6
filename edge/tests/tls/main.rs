//! TLS on devices: against `rustls` in memory, and beside the client for hosts against a real broker.
#![cfg(feature = "rustls")]

mod client;
mod forgeries;
mod handshakes;
mod interruptions;
mod keys;
mod matrix;
mod openssl;
mod server;

use std::time::{SystemTime, UNIX_EPOCH};

fn unix_ms() -> i64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis() as i64
}
