//! TLS 1.2 and 1.3 for `kafka-edge`, by `mbedtls-rs`.
//!
//! [`MbedTls`] adds TLS to any connector. Programs with [`Steps`](kafka_edge::Steps) use a [`Tunnel`], which does no I/O.
//! Both check the broker's chain, host name and dates, and refuse to connect while the time is unknown.
//!
//! A client's chain can have up to 4,096 bytes. A longer one is reported as `BufferTooSmall`, and needs a larger
//! `ssl-out-content-len` feature of `mbedtls-rs`. After `UnsupportedAlgorithm`, enable the feature that the broker
//! needs, such as `alg-chachapoly`.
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
