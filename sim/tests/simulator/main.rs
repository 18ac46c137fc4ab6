//! The tests of the simulated cluster.

#[path = "../client/mod.rs"]
mod client;

mod admin;
mod changes;
mod cluster;
mod probes;
