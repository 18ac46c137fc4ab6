//! Subscribes to a topic and prints its values, a line each.
//!
//! It begins at the end of the topic, or with its oldest record. With a state file, it continues where it stopped. Members of
//! a consumer group share the partitions, and continue where others have stopped. If a program was killed, some values can be printed
//! again. Problems go to the standard error. With a count, it fails at the end if records were missing or left out.
//!
//! `consume --bootstrap HOST:PORT[,..] --topic T [--group G] [--from-beginning] [--count N] [--state FILE]`

use kafka_edge::host::{Client, Consumer};
use kafka_edge::{Cause, Event, FileStore, Options, Start};
use std::error::Error;
use std::io::Write;
use std::process::ExitCode;
use std::time::{Duration, Instant};

const SECOND: Duration = Duration::from_secs(1);

fn main() -> Result<ExitCode, Box<dyn Error>> {
    let mut arguments = pico_args::Arguments::from_env();
    let brokers: String = arguments.value_from_str("--bootstrap")?;
    let topic: String = arguments.value_from_str("--topic")?;
    let group: Option<String> = arguments.opt_value_from_str("--group")?;
    let start = if arguments.contains("--from-beginning") { Start::Oldest } else { Start::Newest };
    let mut count = arguments.opt_value_from_str("--count")?.unwrap_or(u64::MAX);
    let state: Option<String> = arguments.opt_value_from_str("--state")?;

    let mut options = Options::new(&brokers);
    if let Some(group) = &group {
        options = options.group_id(group);
    }
    let kafka = match state {
        Some(path) => Client::builder(options).store(FileStore::open(path)?).start(),
        None => Client::builder(options).start(),
    };
    let mut records = kafka.subscribe(&topic, start)?;
    let mut committed_at = Instant::now();
    let (mut line, mut problem, mut code) = (Vec::new(), None, ExitCode::SUCCESS);
    while count > 0 {
        if committed_at.elapsed() >= SECOND {
            commit(&mut records);
            committed_at = Instant::now();
        }
        let Some(event) = records.poll_timeout(SECOND) else {
            let newest = kafka.problems().next();
            if newest != problem {
                problem = newest.inspect(|problem| eprintln!("{problem}"));
            }
            continue;
        };
        match event {
            Event::Record(record) => {
                // In one write, so that a kill does not cut it.
                line.clear();
                line.extend_from_slice(record.value);
                line.push(b'\n');
                std::io::stdout().write_all(&line)?;
                count -= 1;
            }
            Event::Long { head, value_len } => {
                eprintln!("offset {} is left out, since it has {value_len} bytes", head.offset);
                records.skip_rest();
                code = ExitCode::FAILURE;
            }
            Event::Missed { records } => {
                eprintln!("{records} records are missing");
                code = ExitCode::FAILURE;
            }
            Event::Revoked { .. } => commit(&mut records),
            Event::Error(cause) => return Err(cause.into()),
            _ => {}
        }
    }
    commit(&mut records);
    Ok(code)
}

fn commit(records: &mut Consumer<'_>) {
    match records.commit_timeout(30 * SECOND) {
        Ok(()) | Err(Cause::NoOffsetStore) => {}
        Err(cause) => eprintln!("values may be printed again: {cause}"),
    }
}
