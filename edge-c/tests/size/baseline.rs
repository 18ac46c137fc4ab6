//! The producer of program.c in Rust. The compiler does not know what the program sends and receives.
#![no_std]
#![no_main]

use core::hint::black_box;
use core::time::Duration;
use kafka_edge::{Memory, Options, Record};

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let mut memory = Memory::<4096>::new();
    let (kafka, runner) = kafka_edge::with_options(&mut memory, Options::new("broker:9092"));
    let (mut steps, mut outgoing) = (runner.into_steps(), [0; 256]);
    loop {
        let (now, bytes) = black_box((Duration::ZERO, [].as_slice()));
        let (topic, record, timestamp) = black_box(("readings", Record::new(bytes), 0));
        let _ = black_box(kafka.try_send_at(topic, record, timestamp));
        steps.connected(now, black_box(true));
        black_box(steps.poll(now, bytes, &mut outgoing));
        black_box(&outgoing);
    }
}

#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    loop {}
}
