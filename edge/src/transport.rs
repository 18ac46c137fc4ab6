//! TCP and TLS for devices.
//!
//! `connect` has the trait for connectors, and `Tcp`. `embassy` is the connector for `embassy-net`. Both choose an address with
//! `dial`, and `tls` wraps either.

pub(crate) mod connect;
mod dial;
#[cfg(feature = "embassy-net")]
pub(crate) mod embassy;
#[cfg(feature = "tls")]
pub mod tls;
