//! A device measures the temperature and consumes commands, while its network goes away and comes back.
//!
//! It uses a simulated cluster, or a real one if it gets the address of a broker, such as `localhost:9092`.

mod network;

use embassy_executor::Spawner;
use embassy_time::{Instant, Timer};
use kafka_edge::host::Client;
use kafka_edge::{Event, Kafka, Memory, Options, Ram, Record, Start, Tcp};
use kafka_sim::{Settings, serve};
use network::Network;
use static_cell::ConstStaticCell;
use std::time::Duration;
use std::{env, process, thread};

static MEMORY: ConstStaticCell<Memory<4096>> = ConstStaticCell::new(Memory::new());

#[embassy_executor::main]
async fn main(spawner: Spawner) {
    let broker = env::args().nth(1).unwrap_or_else(simulate).leak();
    thread::spawn(|| command(broker));

    let (kafka, mut runner) = kafka_edge::with_options(MEMORY.take(), Options::new(broker));
    spawner.spawn(measure(kafka).unwrap());
    spawner.spawn(obey(kafka).unwrap());
    runner.run_until(Tcp::new(Network, Network), Ram, Timer::after_secs(4)).await;
    say("the network goes away");
    Timer::after_secs(4).await;
    say("the network comes back");
    runner.run_until(Tcp::new(Network, Network), Ram, Timer::after_secs(3)).await;
    process::exit(0);
}

/// Starts a cluster, and returns the address of a broker.
fn simulate() -> String {
    let settings = Settings { brokers: 1, port: 19_092, ..Settings::default() };
    thread::spawn(|| serve(settings).expect("the port is free"));
    "localhost:19092".into()
}

/// Sends commands to the device from elsewhere.
fn command(broker: &str) {
    let kafka = Client::new(broker);
    for command in ["heat", "cool"] {
        thread::sleep(Duration::from_secs(3));
        say(&format!("somebody sends the command \"{command}\""));
        kafka.send("demo-commands", Record::new(command.as_bytes())).unwrap();
    }
}

#[embassy_executor::task]
async fn obey(kafka: Kafka<'static>) {
    let mut commands = kafka.subscribe("demo-commands", Start::Newest).unwrap();
    let mut buffer = [0; 64];
    loop {
        if let Event::Record(command) = commands.poll(&mut buffer).await {
            say(&format!("the device obeys \"{}\"", command.value.escape_ascii()));
        }
    }
}

#[embassy_executor::task]
async fn measure(kafka: Kafka<'static>) {
    for number in 1.. {
        let reading = format!("{}.{} degrees", 20 + number / 10 % 5, number % 10);
        kafka.send("demo-readings", Record::new(reading.as_bytes())).await.unwrap();
        if number % 10 == 0 {
            say(&format!("readings: {}", kafka.status()));
        }
        Timer::after_millis(100).await;
    }
}

fn say(text: &str) {
    println!("{:4.1} s  {text}", Instant::now().as_millis() as f64 / 1000.0);
}
