//! Calls the functions as C does, against a simulated cluster.
#![allow(
    clippy::undocumented_unsafe_blocks,
    reason = "the tests pass what the header allows, or what it says is checked"
)]

mod clocks;
mod committing;
mod consuming;
mod header;
mod lives;
mod misuse;
mod producing;
mod rig;
mod settings;
mod stores;
mod transports;
