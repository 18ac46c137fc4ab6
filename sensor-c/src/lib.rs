//! The C interface of `kafka-sensor`. README.md is its guide, and the comments of public items become those of the header.
//!
//! Each function checks its arguments, and passes them to the sensor. The module `pointers` checks the caller's pointers.
#![cfg_attr(panic = "abort", no_std)]

// The header lists the items in this order.
mod code;

mod open;

mod flash;

mod sasl;

mod produce;

mod modem;

#[allow(dead_code, reason = "only C uses the constants that number the variants of an enum")]
mod commands;

#[allow(dead_code, reason = "only C uses the constants that number the variants of an enum")]
mod status;

#[path = "../../edge-c/src/common.rs"]
mod common;
mod handle;
#[cfg(panic = "abort")]
#[path = "../../edge-c/src/panic.rs"]
mod panic;
#[expect(dead_code, reason = "only edge-c has nullable fields and borrowed buffers")]
#[path = "../../edge-c/src/pointers.rs"]
mod pointers;
#[cfg(test)]
mod tests;
