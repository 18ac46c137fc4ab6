//! The image `download`, with a login by PLAIN that negotiates versions.
#![no_std]
#![no_main]

mod updater;
mod wire;

use kafka_codec::session::sasl::Plain;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let (username, password) = core::hint::black_box(("", ""));
    let mut mechanism = Plain { username, password };
    updater::run(|kafka| kafka.login(&mut mechanism).map(drop));
}
