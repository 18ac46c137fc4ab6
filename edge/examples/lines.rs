//! Sends the lines of the standard input.

use kafka_edge::{Record, host::Client};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let kafka = Client::new("localhost:9092");
    for line in std::io::stdin().lines() {
        kafka.send("lines", Record::new(line?.as_bytes()))?;
    }
    kafka.flush();
    let status = kafka.status();
    println!("{status}");
    if status.refused > 0 {
        return Err(status.to_string().into());
    }
    Ok(())
}
