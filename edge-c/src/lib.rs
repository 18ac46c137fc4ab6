//! The C interface of `kafka-edge`. README.md is its guide, and the comments of public items become those of the header.
//!
//! Each function checks its arguments, and passes them to the client. The module `pointers` checks the caller's pointers.
#![cfg_attr(panic = "abort", no_std)]

// The header lists the items in this order.
mod code;

mod lifecycle;

mod transport;

mod options;

mod sasl;

mod store;

mod produce;

mod consume;

mod status;

mod arena;
mod cause;
mod client;
mod common;
#[cfg(panic = "abort")]
mod panic;
mod pointers;
#[cfg(test)]
mod tests;
