//! A sensor with a battery. Each run is one wake: it delivers a reading, consumes its commands, and switches itself off. From the
//! second wake on, the network part takes one round trip.

mod flash;
mod network;

use core::ops::Range;
use embassy_executor::Spawner;
use embassy_time::{Duration, WithTimeout};
use flash::Flash;
use kafka_edge::{Cause, Event, FlashStore, Memory, Options, Record, Selection, Tcp};
use network::Network;
use static_cell::ConstStaticCell;
use std::time::UNIX_EPOCH;

/// Each device needs its own id, such as the serial number of its chip.
const ID: &[u8] = b"sensor-7";
/// The region of the store. A device has to reserve one that its firmware does not use.
const STORE: Range<u32> = 0..0x10000;
static MEMORY: ConstStaticCell<Memory<4096, 2, 1>> = ConstStaticCell::new(Memory::new());

#[embassy_executor::main]
async fn main(_spawner: Spawner) {
    let options = Options::new("localhost:9092").device_id(ID);
    let (kafka, mut runner) = kafka_edge::with_options(MEMORY.take(), options);
    let now = UNIX_EPOCH.elapsed().unwrap().as_millis() as i64; // On a device, from its real-time clock.
    kafka.set_time(now);

    let work = async {
        kafka.send_at("readings", Record::keyed(ID, b"20.5"), now).await.unwrap();
        let mut commands = kafka.subscribe("commands", Selection::new().key(ID))?;
        let mut buffer = [0; 128];
        while let Some(event) = commands.poll_until_caught_up(&mut buffer).await {
            match event {
                Event::Record(command) if command.key == Some(ID) => {
                    println!("obeys {}", command.value.escape_ascii())
                }
                Event::Missed { .. } => println!("may have missed a command"),
                Event::Long { head, .. } => {
                    if head.key == Some(ID) {
                        println!("command too long");
                    }
                    commands.skip_rest();
                }
                Event::Revoked { .. } => commands.commit().await?, // The topic has grown.
                _ => {} // Other devices share the partition.
            }
        }
        commands.commit().await?;
        Ok::<_, Cause>(kafka.finish().await)
    };
    // Without a network, the reading waits in flash for a later wake.
    let store = FlashStore::<_, 256>::new(Flash::open("deep_sleep.flash"), STORE);
    let _ = runner
        .run_until(Tcp::new(Network, Network), store, work.with_timeout(Duration::from_secs(20)))
        .await;

    println!("{}", kafka.status());
    std::process::exit(0); // On a device, enter deep sleep.
}
