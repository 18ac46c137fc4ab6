//! TCP and TLS for devices.

pub(crate) mod connect;
#[cfg(feature = "tls")]
pub mod tls;
