//! The device of the example `settings` as a whole image, with its buffers.
#![no_std]
#![no_main]

#[path = "../../../../../examples/settings/device.rs"]
mod device;

use core::hint::black_box;
use device::{BUFFER_LEN, Device};
use kafka_codec::frame;
// For its panic handler.
use size as _;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let (mut incoming, mut outgoing, mut device) =
        ([0; BUFFER_LEN], [0; BUFFER_LEN], Device::default());
    let mut unread = &*black_box(incoming.as_mut_slice());
    while let Ok(Some(request)) = frame::next(&mut unread, BUFFER_LEN as u32) {
        _ = black_box(black_box(&mut device).respond(request, &mut outgoing));
    }
}
