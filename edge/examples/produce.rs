//! Sends each line of a file as a record.
//!
//! With a state file, the program can be killed at any time. Started again, it continues, and each line is in the topic
//! once. It fails if the cluster has refused lines.
//!
//! `produce --bootstrap HOST:PORT[,..] --topic T [--partition N] --input FILE [--state FILE]`
//!
//! A copy needs `pico-args` 0.5 for these arguments.

use kafka_edge::host::Client;
use kafka_edge::{FileStore, Options, Record, SendError};
use std::error::Error;
use std::fs::File;
use std::io::{BufRead, BufReader};
use std::process::ExitCode;
use std::time::Duration;

/// The time after which the program prints why it waits. It then waits on, since records never expire.
const PATIENCE: Duration = Duration::from_secs(5);

fn main() -> Result<ExitCode, Box<dyn Error>> {
    let mut arguments = pico_args::Arguments::from_env();
    let brokers: String = arguments.value_from_str("--bootstrap")?;
    let topic: String = arguments.value_from_str("--topic")?;
    let partition = arguments.opt_value_from_str("--partition")?;
    let input: String = arguments.value_from_str("--input")?;
    let state: Option<String> = arguments.opt_value_from_str("--state")?;

    let builder = Client::builder(Options::new(&brokers));
    let kafka = match state {
        Some(path) => builder.store(FileStore::open(path)?).start(),
        None => builder.start(),
    };
    let taken = kafka.resumed().taken as usize;
    for (number, line) in (1..).zip(BufReader::new(File::open(input)?).split(b'\n')).skip(taken) {
        let line = line?;
        let record = Record { partition, ..Record::new(&line) };
        while let Err(error) = kafka.send_timeout(&topic, record, PATIENCE) {
            if error == SendError::Full {
                eprintln!("waiting: {}", kafka.status());
                continue;
            }
            eprintln!("line {number}: {error}");
            return Ok(finish(&kafka, ExitCode::FAILURE));
        }
    }
    Ok(finish(&kafka, ExitCode::SUCCESS))
}

/// Waits for the lines that were taken. Returns `code`, unless some were refused.
fn finish(kafka: &Client, mut code: ExitCode) -> ExitCode {
    while kafka.flush_timeout(PATIENCE).is_none() {
        eprintln!("waiting: {}", kafka.status());
    }
    let status = kafka.status();
    println!("{} acknowledged", status.delivered);
    if status.refused > 0 {
        eprintln!("{} refused", status.refused);
        code = ExitCode::FAILURE;
    }
    if code == ExitCode::FAILURE {
        kafka.problems().for_each(|problem| eprintln!("{problem}"));
    }
    code
}
