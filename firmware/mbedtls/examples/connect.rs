//! Delivers a record through Mbed TLS, with the asynchronous runner. Ends with the cause if TLS fails.

mod host;
#[path = "../../../edge/examples/network/mod.rs"]
mod network;

use futures_lite::future::block_on;
use kafka_edge::{Cause, Kafka, Memory, Options, Ram, Record, Tcp};
use kafka_mbedtls::MbedTls;
use network::Network;

fn main() -> host::Result<()> {
    let library = host::library();
    let (brokers, settings) = host::arguments(&library)?;
    let network = MbedTls::new(Tcp::new(Network, Network), settings);

    let mut memory: Memory<4096> = Memory::new();
    let (kafka, mut runner) = kafka_edge::with_options(&mut memory, Options::new(&brokers));
    kafka.set_time(host::unix_ms());
    block_on(runner.run_until(network, Ram, deliver(kafka)))
}

async fn deliver(kafka: Kafka<'_>) -> host::Result<()> {
    kafka.send("readings", Record::new(b"21.5")).await?;
    let mut status = kafka.status();
    while status.waiting() > 0 {
        // A device would log the problem, and let the client try again.
        if let Some(problem) = kafka.problems().find(|it| matches!(it.cause(), Cause::Tls(..))) {
            return Err(problem.to_string().into());
        }
        status = kafka.status_changed(&status).await;
    }
    println!("{status}");
    Ok(())
}
