//! The image `calls_produce`, with a login by PLAIN in pinned versions.
#![no_std]
#![no_main]

mod calls;
mod guide;

use core::hint::black_box;
use kafka_codec::session::sasl::Plain;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let (username, password) = black_box(("", ""));
    let mut mechanism = Plain { username, password };
    _ = black_box(calls::produce_after(|kafka| kafka.login_pinned(&mut mechanism).map(drop)));
}
