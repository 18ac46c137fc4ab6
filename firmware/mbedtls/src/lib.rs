//! TLS 1.2 and 1.3 for `kafka-edge`, by `mbedtls-rs`.
//!
//! [`MbedTls`] adds TLS to any connector. Programs with [`Steps`](kafka_edge::Steps) use a [`Tunnel`], which does no I/O.
//! Both check the broker's chain, host name and dates, and refuse to connect while the time is unknown.
#![no_std]

extern crate alloc;

mod clock;
mod connector;
mod fault;
mod settings;
mod tunnel;

pub use connector::{Connection, Error, MbedTls};
pub use settings::{Settings, SettingsError};
pub use tunnel::Tunnel;
