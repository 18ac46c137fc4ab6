//! A gate subscribes to a topic of commands. After a loss of power, it continues at the last committed offset.

mod flash;
mod network;

use core::ops::Range;
use embassy_executor::Spawner;
use flash::Flash;
use kafka_edge::{Event, FlashStore, Kafka, Memory, Options, Start, Tcp};
use network::Network;
use static_cell::ConstStaticCell;

/// The region of the store. A device has to reserve one that its firmware does not use.
const STORE: Range<u32> = 0..0x4000;
static MEMORY: ConstStaticCell<Memory<4096>> = ConstStaticCell::new(Memory::new());

#[embassy_executor::main]
async fn main(spawner: Spawner) {
    let options = Options::new("localhost:9092");
    let (kafka, mut runner) = kafka_edge::with_options(MEMORY.take(), options);
    spawner.spawn(obey(kafka).unwrap());
    let store = FlashStore::<_, 128>::new(Flash::open("gate.flash"), STORE);
    runner.run(Tcp::new(Network, Network), store).await
}

#[embassy_executor::task]
async fn obey(kafka: Kafka<'static>) {
    let mut commands = kafka.subscribe("commands", Start::Newest).unwrap();
    let mut buffer = [0; 256];
    loop {
        match commands.poll(&mut buffer).await {
            Event::Record(command) if command.value == b"open" => println!("the gate opens"),
            Event::Record(command) if command.value == b"close" => println!("the gate closes"),
            Event::Record(command) => println!("what does {} mean?", command.value.escape_ascii()),
            Event::Long { value_len, .. } => {
                println!("no command has {value_len} bytes");
                commands.skip_rest();
            }
            Event::Missed { records } => println!("{records} commands are gone"),
            Event::Error(cause) | Event::Problem(cause) => {
                println!("commands cannot be read: {cause}")
            }
            _ => continue,
        }
        if let Err(cause) = commands.commit().await {
            println!("the command may come again: {cause}");
        }
    }
}
