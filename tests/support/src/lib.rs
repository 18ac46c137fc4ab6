//! What the tests and simulations of the clients share.
//!
//! The codec's tests do not use this crate, so that a change to a client does not build them again. Nor do the examples, which
//! have to be complete, or the generators of released stores, which are built against the source of old releases.

pub mod blocking;
pub mod chip;
pub mod device;
pub mod disk;
#[cfg(feature = "embassy-net")]
pub mod embassy_link;
pub mod items;
#[expect(unsafe_code, reason = "a waker with its own vtable needs it")]
pub mod lent_waker;
#[cfg(feature = "std")]
#[path = "../../../edge/examples/network/mod.rs"]
pub mod network;
pub mod refusals;
pub mod seeds;
pub mod woken;
