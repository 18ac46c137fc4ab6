//! TCP and TLS for devices.

pub(crate) mod connect;
mod dial;
#[cfg(feature = "embassy-net")]
pub(crate) mod embassy;
#[cfg(feature = "tls")]
pub mod tls;
