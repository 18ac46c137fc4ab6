//! The image `login_scram`, with a kept key.
#![no_std]
#![no_main]

mod guide;

use kafka_codec::session::sasl::{Scram, ScramKey, Sha256};

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let (username, password) = core::hint::black_box(("", ""));
    let key = core::cell::Cell::new(ScramKey::NONE);
    let mut mechanism = Scram::<Sha256>::new(username, password, core::hint::black_box([0; 15]))
        .keeping(core::hint::black_box(&key));
    guide::download_after(|kafka| kafka.login_pinned(&mut mechanism).map(drop));
}
