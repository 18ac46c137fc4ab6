//! The tests of the simulated cluster.

mod client;

mod admin;
mod changes;
mod cluster;
mod probes;
