//! The sensor on a board that QEMU emulates, and that often loses its power.
//!
//! For another board, start with this file, and replace the other files in `src` with the drivers of that board.
#![no_std]
#![no_main]

use core::ops::Range;
use embassy_executor::Spawner;
use embassy_time::Timer;
use qemu_board::{Flash, stack};
use sensor::Board;

/// The region of the store, in a flash that has no firmware. A real board has to reserve one.
const STORE: Range<u32> = 0..0x10000;

#[embassy_executor::main]
async fn main(spawner: Spawner) {
    let (network, random) = qemu_board::start(spawner);
    spawner.spawn(log_stack().unwrap());
    let board = Board { id: 1, network, random, flash: Flash::open(), store: STORE };
    sensor::run(spawner, board).await
}

#[embassy_executor::task]
async fn log_stack() {
    let mut logged = 0;
    loop {
        let used = stack::high_water_mark();
        if used > logged {
            defmt::info!("stack: {} bytes", used);
            logged = used;
        }
        Timer::after_millis(100).await;
    }
}
