//! The image `events_download`, with a login by SCRAM-SHA-256 in pinned versions.
#![no_std]
#![no_main]

mod guide;

use kafka_codec::session::sasl::{Scram, Sha256};

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let (username, password) = core::hint::black_box(("", ""));
    let mut mechanism = Scram::<Sha256>::new(username, password, core::hint::black_box([0; 15]));
    guide::download_after(|kafka| kafka.login_pinned(&mut mechanism).map(drop));
}
