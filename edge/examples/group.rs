//! Gateways share a topic in a consumer group. If one of them fails, the others take over at its committed offsets.

mod network;

use embassy_executor::Spawner;
use kafka_edge::{Kafka, Memory, Next, Options, Ram, Start, Tcp};
use network::Network;
use static_cell::ConstStaticCell;

const OPTIONS: Options<'_> = Options::new("localhost:9092").group_id("gateways");
static MEMORY: ConstStaticCell<Memory<4096>> = ConstStaticCell::new(Memory::new());

#[embassy_executor::main]
async fn main(spawner: Spawner) {
    let (kafka, mut runner) = kafka_edge::with_options(MEMORY.take(), OPTIONS);
    spawner.spawn(work(kafka).unwrap());
    runner.run(Tcp::new(Network, Network), Ram).await
}

#[embassy_executor::task]
async fn work(kafka: Kafka<'static>) {
    let mut jobs = kafka.follow("jobs", Start::Oldest);
    let mut buffer = [0; 256];
    loop {
        match jobs.next(&mut buffer).await {
            Next::Record(job) => {
                println!("partition {}: {}", job.partition, job.value.escape_ascii())
            }
            Next::Long { length, .. } => eprintln!("a job of {length} bytes is left out"),
            Next::Missed { records } => eprintln!("{records} jobs are missing"),
        }
        // Commits the offset to the group. Without this, the client commits after the next heartbeat.
        jobs.done().await;
    }
}
