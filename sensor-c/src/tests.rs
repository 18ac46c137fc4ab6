//! Calls the functions as C does, with a simulated cluster behind the callbacks.
#![allow(clippy::undocumented_unsafe_blocks, reason = "nearly each line is a call for C")]

mod commands;
mod header;
mod misuse;
mod producing;
mod rig;
