//! A sensor that often loses its power. Each of its readings reaches the cluster once, and in order.
#![no_std]
#![no_main]

mod board;

use board::Board;
use defmt::info;
use defmt_semihosting as _;
use embassy_executor::Spawner;
use embassy_time::Timer;
use kafka_edge::{Config, EmbassyTcp, FlashStore, Kafka, Memory, Record, Report};
use static_cell::ConstStaticCell;

static MEMORY: ConstStaticCell<Memory<4096>> = ConstStaticCell::new(Memory::new());

#[embassy_executor::main]
async fn main(spawner: Spawner) {
    let board = Board::start(spawner);
    let (kafka, mut runner) = kafka_edge::new(MEMORY.take(), Config::new(board.broker));
    spawner.spawn(measure(kafka).unwrap());

    let (mut incoming, mut outgoing) = ([0; 1024], [0; 512]);
    let network = EmbassyTcp::new(board.network, &mut incoming, &mut outgoing);
    let store = FlashStore::<_, 128>::new(board.flash, 0..0x10000);
    runner.run(network, store).await
}

#[embassy_executor::task]
async fn measure(kafka: Kafka<'static>) {
    // The readings are numbers in a row, so that a missing one can be noticed.
    let mut reading = kafka.resumed().await.taken;
    loop {
        kafka.send("readings", Record::new(&reading.to_be_bytes())).await.unwrap();
        reading += 1;
        let Report { taken, stored, delivered, .. } = kafka.report();
        info!("readings: {} taken, {} stored, {} delivered", taken, stored, delivered);
        Timer::after_millis(10).await;
    }
}
