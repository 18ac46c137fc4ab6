//! A gateway shares the work in a topic with others. If one of them fails, the others take over where it stopped.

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
        // The group learns that this job is done. Without this, it learns it after some seconds.
        jobs.done().await;
    }
}
