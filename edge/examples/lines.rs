//! Sends the lines of the standard input.

use kafka_edge::{Record, host::Client};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let kafka = Client::new("localhost:9092");
    for line in std::io::stdin().lines() {
        kafka.send("lines", Record::new(line?.as_bytes()))?;
    }
    let report = kafka.flush();
    println!("{report}");
    if report.refused > 0 {
        return Err(kafka.status().to_string().into());
    }
    Ok(())
}
