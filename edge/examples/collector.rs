//! A collector forwards what many sensors measure: to a topic for each quantity, keyed by sensor, in compressed batches.

mod network;

use embassy_executor::Spawner;
use embassy_futures::join::join;
use embassy_time::Timer;
use kafka_edge::{Compression, Kafka, Memory, Options, Ram, Record, Tcp};
use network::Network;
use static_cell::ConstStaticCell;
use std::time::Duration;

const OPTIONS: Options<'_> =
    Options::new("localhost:9092").compression(Compression::LZ4).linger(Duration::from_secs(1));
static MEMORY: ConstStaticCell<Memory<32_768>> = ConstStaticCell::new(Memory::new());

#[embassy_executor::main]
async fn main(spawner: Spawner) {
    let (kafka, mut runner) = kafka_edge::with_options(MEMORY.take(), OPTIONS);
    for sensor in 0..20 {
        spawner.spawn(forward(kafka, sensor).unwrap());
    }
    // Two connections, as the topics can have leaders on several brokers.
    let networks = [Tcp::new(Network, Network), Tcp::new(Network, Network)];
    join(runner.run_on(networks, Ram), watch(kafka)).await;
}

/// Forwards the readings of a sensor. While the memory is full, `send` waits, and so does the sensor.
#[embassy_executor::task(pool_size = 20)]
async fn forward(kafka: Kafka<'static>, sensor: u8) {
    let key = heapless::format!(16; "sensor-{sensor}").unwrap();
    loop {
        kafka.send("temperature", Record::keyed(key.as_bytes(), b"20.5")).await.unwrap();
        kafka.send("humidity", Record::keyed(key.as_bytes(), b"41")).await.unwrap();
        Timer::after_millis(1).await;
    }
}

async fn watch(kafka: Kafka<'_>) {
    loop {
        println!("{}", kafka.status());
        Timer::after_secs(1).await;
    }
}
