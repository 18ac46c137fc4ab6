//! `Gateway::serve` with a login by PLAIN.
#![no_std]
#![no_main]

use core::hint::black_box;
use kafka_codec::session::sasl::{Mechanism, Plain};

size::site! {
    fn login(&self) -> Option<impl Mechanism> {
        Some(Plain { username: black_box("gateway"), password: black_box("secret") })
    }
}
