//! The image `calls_produce`, with a login by PLAIN in pinned versions.
#![no_std]
#![no_main]

mod calls;
mod guide;

use core::hint::black_box;
use guide::{Result, Socket, topic};
use kafka_codec::Connection;
use kafka_codec::session::sasl::Plain;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    _ = black_box(log_in_and_produce());
}

fn log_in_and_produce() -> Result<i64> {
    let (username, password) = black_box(("", ""));
    let (mut incoming, mut outgoing) = ([0; 512], [0; 512]);
    let mut kafka = Connection::new(Socket, "boiler-7", &mut incoming, &mut outgoing);
    kafka.login_pinned(&mut Plain { username, password })?;
    kafka.produce(topic(), 0, [calls::record()])
}
