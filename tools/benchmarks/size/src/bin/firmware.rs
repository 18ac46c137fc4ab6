//! The example `firmware` as a whole image, with a UART and a logger. The report builds it with all of its logging.
#![no_std]
#![no_main]

#[cfg(not(feature = "negotiated"))]
#[path = "../../../../../examples/firmware/topic_admin.rs"]
mod topic_admin;
#[cfg(feature = "negotiated")]
#[expect(dead_code, reason = "the pinned versions are left over")]
mod topic_admin {
    include!(concat!(env!("OUT_DIR"), "/negotiated.rs"));
}

use core::convert::Infallible;
use core::hint::black_box;
use embedded_io::{ErrorType, Read, Write};
use kafka_codec::Connection;
// For its panic handler.
use size as _;

/// The data register of a UART.
const UART: *mut u8 = 0x4000_4000 as _;

struct Uart;

impl ErrorType for Uart {
    type Error = Infallible;
}

impl Read for Uart {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize, Infallible> {
        // SAFETY: The image is only measured, and never runs.
        buffer.fill_with(|| unsafe { UART.read_volatile() });
        Ok(buffer.len())
    }
}

impl Write for Uart {
    fn write(&mut self, bytes: &[u8]) -> Result<usize, Infallible> {
        // SAFETY: The image is only measured, and never runs.
        bytes.iter().for_each(|byte| unsafe { UART.write_volatile(*byte) });
        Ok(bytes.len())
    }

    fn flush(&mut self) -> Result<(), Infallible> {
        Ok(())
    }
}

#[defmt::global_logger]
struct Logger;

// SAFETY: The image has one thread and no interrupts.
unsafe impl defmt::Logger for Logger {
    fn acquire() {}
    unsafe fn flush() {}
    unsafe fn release() {}
    unsafe fn write(bytes: &[u8]) {
        _ = Uart.write(bytes);
    }
}

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let (mut incoming, mut outgoing, mut admin) =
        ([0; 64], [0; 256], topic_admin::TopicAdmin::default());
    let mut kafka = Connection::new(Uart, "admin", &mut incoming, &mut outgoing);
    loop {
        let admin = black_box(&mut admin);
        let configs =
            admin.alter_configs(&mut kafka, |verdict| defmt::info!("{}", black_box(verdict)));
        let result = configs.and_then(|()| {
            admin.alter_partitions(&mut kafka, |topic, partition, broker| {
                black_box((topic, partition, broker));
            })
        });
        if let Err(error) = result {
            defmt::warn!("{}", error);
        }
    }
}
