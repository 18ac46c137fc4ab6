//! Delivers readings through Mbed TLS on a Cortex-M4F, each in a new connection. Ends with the cause if a connection fails.
#![no_std]
#![no_main]

extern crate alloc;

mod board;
mod heap;

use alloc::string::ToString;
use core::{ops::Range, time::Duration};
use embassy_executor::Spawner;
use embassy_time::Timer;
use kafka_edge::{Activity, EmbassyTcp, Kafka, Memory, Options, Ram, Record};
use kafka_mbedtls::{MbedTls, Settings};
use static_cell::ConstStaticCell;
use tinyrlibc as _;

#[embassy_executor::main]
async fn main(spawner: Spawner) {
    static MEMORY: ConstStaticCell<Memory<4096>> = ConstStaticCell::new(Memory::new());
    static TCP_IN: ConstStaticCell<[u8; 4096]> = ConstStaticCell::new([0; _]);
    // A larger buffer lets smoltcp send packets that a path with an MTU of 1,280 drops, and repeat them for ever.
    static TCP_OUT: ConstStaticCell<[u8; 1240]> = ConstStaticCell::new([0; _]);

    heap::start();
    let (stack, random) = board::start(spawner);
    let (brokers, readings) = board::arguments();

    let library = mbedtls_rs::Tls::new(random).unwrap();
    // A device has these files in flash, from `include_str!`.
    let settings = Settings::new(library.reference(), &board::file(c"roots.pem")).unwrap();
    let settings = settings
        .client_certificate(&board::file(c"device.chain"), &board::file(c"device.key"))
        .unwrap();
    let tcp = EmbassyTcp::new(stack, TCP_IN.take(), TCP_OUT.take());

    // This forces a handshake for each reading, so that a leak shows. Leave it out on a device.
    let options = Options::new(brokers.leak()).connections_max_idle(Duration::from_millis(50));
    let (kafka, mut runner) = kafka_edge::with_options(MEMORY.take(), options);
    kafka.set_time(board::unix_ms());
    stack.wait_config_up().await;
    spawner.spawn(measure(kafka, readings).unwrap());
    runner.run(MbedTls::new(tcp, settings), Ram).await
}

#[embassy_executor::task]
async fn measure(kafka: Kafka<'static>, readings: Range<u32>) {
    for reading in readings {
        kafka.send("readings", Record::new(reading.to_string().as_bytes())).await.unwrap();
        let mut status = kafka.status();
        while status.waiting() > 0 {
            // A device would log the problem, and let the client try again.
            if let Some(problem) = kafka.problems().find(|it| it.activity() == Activity::Connection)
            {
                board::fail(problem);
            }
            status = kafka.status_changed(&status).await;
        }
        Timer::after_millis(100).await;
        board::print_memory();
    }
    board::power_off()
}
