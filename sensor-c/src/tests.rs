//! Calls the functions as C does, with callbacks that reach a simulated cluster.
#![allow(clippy::undocumented_unsafe_blocks, reason = "nearly each line is a call for C")]

mod commands;
mod header;
mod misuse;
mod producing;
mod rig;
