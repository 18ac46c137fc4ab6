//! The image `events_download`, with a login by PLAIN in pinned versions.
#![no_std]
#![no_main]

mod guide;

use kafka_codec::session::sasl::Plain;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let (username, password) = core::hint::black_box(("", ""));
    let mut mechanism = Plain { username, password };
    guide::download_after(|kafka| kafka.login_pinned(&mut mechanism).map(drop));
}
