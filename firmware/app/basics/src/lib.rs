//! The time of day and the random numbers that TLS needs, for the sensor and the gateway.
#![no_std]

mod clock;
mod random;

pub use clock::keep_time;
pub use rand_chacha::rand_core::{RngCore, SeedableRng};
pub use random::{Random, random};
