//! The image `events_download`, with a login by PLAIN that negotiates versions.
#![no_std]
#![no_main]

mod guide;

use kafka_codec::session::sasl::Plain;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let (username, password) = core::hint::black_box(("", ""));
    let mut mechanism = Plain { username, password };
    guide::download_after(|kafka| kafka.login(&mut mechanism).map(drop));
}
