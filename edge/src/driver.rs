//! Drivers own the sockets, the clock and the buffers for requests, and do what the client's sessions say.
//!
//! A driver calls `Session::poll` for each connection, does the `Action` that it returns, and passes the bytes that arrive to
//! `Session::handle_input`. `runner` does that on an executor, `steps` without one, `poller` for the C library, and `host` with
//! threads. `memory` has the memory of a device, and `arena` that of a client whose capacities are chosen at run time.

pub(crate) mod arena;
#[cfg(feature = "std")]
pub(crate) mod host;
pub(crate) mod memory;
pub(crate) mod poller;
pub(crate) mod runner;
pub(crate) mod steps;
