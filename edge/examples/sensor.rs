//! A sensor sends a reading each second, also while the network is down. Readings that the cluster does not
//! have yet survive a loss of power.

mod flash;
mod network;

use core::ops::Range;
use embassy_executor::Spawner;
use embassy_time::{Duration, Ticker, WithTimeout};
use flash::Flash;
use kafka_edge::{FlashStore, Kafka, Memory, Options, Record, Tcp};
use network::Network;
use static_cell::ConstStaticCell;

/// The region of the store. A device has to reserve one that its firmware does not use.
const STORE: Range<u32> = 0..0x10000;
static MEMORY: ConstStaticCell<Memory<4096>> = ConstStaticCell::new(Memory::new());

#[embassy_executor::main]
async fn main(spawner: Spawner) {
    let options = Options::new("localhost:9092");
    let (kafka, mut runner) = kafka_edge::with_options(MEMORY.take(), options);
    spawner.spawn(measure(kafka).unwrap());
    // On a device, pass the driver of its flash, and an `EmbassyTcp`.
    let store = FlashStore::<_, 128>::new(Flash::open("sensor.flash"), STORE);
    runner.run(Tcp::new(Network, Network), store).await
}

#[embassy_executor::task]
async fn measure(kafka: Kafka<'static>) {
    let mut second = Ticker::every(Duration::from_secs(1));
    for reading in 0_u32.. {
        let value = heapless::format!(10; "{reading}").unwrap();
        let sent = kafka.send("readings", Record::new(value.as_bytes()));
        // There is room for half an hour without a network. After that, readings are left out.
        if sent.with_timeout(Duration::from_millis(500)).await.is_err() {
            println!("no room for reading {reading}");
        }
        println!("{}", kafka.status());
        second.next().await;
    }
}
