//! A download with `try_walk`.
#![no_std]
#![no_main]

mod guide;
#[path = "../../../released/download.rs"]
mod released;

use core::hint::black_box;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    guide::connected(|kafka| {
        released::download(kafka, guide::topic(), black_box(&mut 0), guide::program)
    });
}
