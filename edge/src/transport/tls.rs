//! TLS 1.3 for devices, by `embedded-tls` and `rustls-webpki`, without an allocator.
//!
//! [`Tls`] wraps another connector. Its [`Settings`] name the trusted CAs, the algorithms and the client certificate.
//! `docs/clients/connecting.md` in the repository has the costs and the limits. Each [`TlsFault`](crate::TlsFault) says what to do about
//! it.

// A handshake starts in `connector`. `records` checks the header of each record before `embedded-tls` reads it, and `provider`
// gives that library random numbers, the client certificate with its `signer`, and the `verifier`, which checks the broker with
// `algorithm` and `rsa`, at the time of `clock`. `connection` and `fault` turn errors into causes. `authority` is
// `Tls::with_authority`, which has another verifier.
mod algorithm;
mod authority;
mod clock;
mod connection;
mod connector;
mod error;
mod fault;
mod provider;
mod records;
#[cfg(feature = "tls-rsa")]
mod rsa;
mod settings;
mod signer;
mod verifier;

#[cfg(feature = "tls-p384")]
pub use crate::transport::tls::algorithm::P384;
pub use crate::transport::tls::algorithm::{Algorithm, P256};
pub use crate::transport::tls::authority::Authority;
pub use crate::transport::tls::connection::Connection;
pub use crate::transport::tls::connector::{MAX_RECORD_LEN, Tls};
pub use crate::transport::tls::error::SettingsError;
#[cfg(feature = "tls-rsa")]
pub use crate::transport::tls::rsa::RSA;
pub use crate::transport::tls::settings::Settings;
pub use crate::transport::tls::signer::{PrivateKey, Signer};
pub use embedded_tls::CryptoRngCore;
