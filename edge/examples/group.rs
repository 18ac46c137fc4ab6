//! Devices share a topic in a consumer group. If one of them fails, the others take over at its committed offsets.

mod network;

use embassy_executor::Spawner;
use kafka_edge::{Event, Kafka, Memory, Options, Ram, Start, Tcp};
use network::Network;
use static_cell::ConstStaticCell;

const OPTIONS: Options<'_> = Options::new("localhost:9092").group_id("workers");
static MEMORY: ConstStaticCell<Memory<4096>> = ConstStaticCell::new(Memory::new());

#[embassy_executor::main]
async fn main(spawner: Spawner) {
    let (kafka, mut runner) = kafka_edge::with_options(MEMORY.take(), OPTIONS);
    spawner.spawn(work(kafka).unwrap());
    runner.run(Tcp::new(Network, Network), Ram).await
}

#[embassy_executor::task]
async fn work(kafka: Kafka<'static>) {
    let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
    let mut buffer = [0; 256];
    loop {
        match jobs.poll(&mut buffer).await {
            Event::Record(job) => {
                println!("partition {}: {}", job.partition, job.value.escape_ascii())
            }
            Event::Long { value_len, .. } => {
                eprintln!("a job of {value_len} bytes is left out");
                jobs.skip_rest();
            }
            Event::Missed { records } => eprintln!("{records} jobs are missing"),
            change => eprintln!("{change:?}"),
        }
        if let Err(cause) = jobs.commit().await {
            eprintln!("the job may run again: {cause}");
        }
    }
}
