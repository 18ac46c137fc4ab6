//! Drivers own the sockets, the clock and the buffers for requests, and do what the client's sessions say.

pub(crate) mod arena;
#[cfg(feature = "std")]
pub mod host;
pub(crate) mod memory;
pub(crate) mod poller;
pub(crate) mod runner;
pub(crate) mod steps;
