//! A client for programs with an operating system. Threads do its work, and its calls block or return futures.

mod builder;
mod client;
mod connection;
mod dialer;
mod follower;
mod futures;
mod limits;
mod refusal;
mod socket;
mod storing;
mod threads;
mod timeouts;
#[cfg(feature = "rustls")]
mod tls;
mod waiters;
mod worker;

pub use crate::driver::host::builder::Builder;
pub use crate::driver::host::client::Client;
pub use crate::driver::host::follower::Follower;
pub use crate::driver::host::futures::AsyncFollower;
#[cfg(feature = "rustls")]
pub use crate::driver::host::tls::{Tls, TlsStream};
pub use crate::producer::receipts::Receipt;
/// The version of `rustls` whose types [`Tls`] takes.
#[cfg(feature = "rustls")]
pub use rustls;
