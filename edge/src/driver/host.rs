//! The driver for programs with an operating system.
//!
//! `builder` divides the memory by `limits`, and starts the threads. Each `connection` runs one session over a `socket` from
//! `dialer`, and `storing` runs the store through `worker`. `threads` has the lock. The client only records events under it, and
//! `waiters` are woken once it is free. The public calls are in `client`, `timeouts`, `futures`, `consumer` and `reading`, and `handle`
//! has the state of a consumer.

mod builder;
mod client;
mod connection;
mod consumer;
mod dialer;
mod futures;
pub(crate) mod handle;
mod limits;
pub(crate) mod reading;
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
pub use crate::driver::host::consumer::{AsyncConsumer, Consumer};
#[cfg(feature = "rustls")]
pub use crate::driver::host::tls::{Tls, TlsStream};
pub use crate::producer::host::receipts::Receipt;
/// The version of `rustls` whose types [`Tls`] takes.
#[cfg(feature = "rustls")]
pub use rustls;
