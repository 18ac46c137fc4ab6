//! Measures `kafka-edge` beside librdkafka on a real broker, and prints a table. The script `run` starts it.
//!
//! `README.md` has the method, and the module `cases` the workloads. The measurements have these bounds:
//!
//! - A producer first delivers a record to another topic, so it starts connected and with a producer id, but without
//!   the metadata of the measured topics. Its time ends with the last acknowledgement. Consumers and backlogs are
//!   measured from the creation of the client.
//! - librdkafka's consumer is given its partitions and offsets, whereas `kafka-edge` looks up both.
//! - A producer's delay runs from when a record is due until the broker appends it, in whole milliseconds. A consumer's
//!   delay runs from when another process sends the record.
//! - The bytes that a process writes can be several times too high, since Linux counts a whole folio of the page cache
//!   for each changed block. Those of the block device include its journal, but also all other processes.

mod cases;
mod child;
mod edge;
mod job;
mod limits;
mod table;
mod trial;

use crate::cases::Case;
use crate::job::Client;
use crate::trial::{Trial, Turns};
use linux_bench::Result;
use linux_bench::broker::Broker;
use std::process::ExitCode;
use std::time::Instant;

const USAGE: &str = "\
linux-bench --broker ADDRESS [OPTION]... [CASE]...

A CASE is a name, the first words of names (such as `store` or `catch-up`), or `growth`. Defaults to all cases.

  --broker ADDRESS  a single broker on this machine, as it advertises itself
  --list            prints the names of the cases
  --only CLIENT     runs only kafka-edge or librdkafka
  --turns N         the runs of each client, of which the median counts; defaults to 1, 3 or 5, by case
  --records N       replaces the number of records
  --timeout SECONDS replaces the time after which a run counts as not finished
  --wrap COMMAND    runs each client under this command, such as 'perf record -g'; it is split at spaces
  -X KEY=VALUE      a setting of the measured librdkafka; can be repeated

Exits with 1 if a limit is exceeded or a run fails, and with 2 if it cannot measure.";

/// The options of the command line.
struct Settings {
    broker: String,
    only: Option<Client>,
    turns: Option<usize>,
    records: Option<usize>,
    timeout: Option<u64>,
    wrap: String,
    librdkafka: Vec<(String, String)>,
}

fn main() -> ExitCode {
    match run() {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("linux-bench: {error}");
            ExitCode::from(2)
        }
    }
}

/// Returns `true` if no limit is exceeded and no run fails.
fn run() -> Result<bool> {
    let mut arguments = pico_args::Arguments::from_env();
    if let Some(job) = arguments.opt_value_from_str::<_, String>("--job")? {
        child::run(serde_json::from_str(&job)?)?;
        return Ok(true);
    }
    if arguments.contains(["-h", "--help"]) {
        println!("{USAGE}");
        return Ok(true);
    }
    if arguments.contains("--list") {
        cases::all().iter().for_each(|case| println!("{:26}{case}", case.name));
        return Ok(true);
    }
    let settings = Settings {
        broker: arguments.value_from_str("--broker")?,
        only: arguments.opt_value_from_str("--only")?,
        turns: arguments.opt_value_from_str("--turns")?,
        records: arguments.opt_value_from_str("--records")?,
        timeout: arguments.opt_value_from_str("--timeout")?,
        wrap: arguments.opt_value_from_str("--wrap")?.unwrap_or_default(),
        librdkafka: arguments.values_from_fn("-X", |setting| {
            let pair = setting.split_once('=').map(|(key, value)| (key.into(), value.into()));
            pair.ok_or("expected KEY=VALUE")
        })?,
    };
    if settings.turns == Some(0) || settings.records == Some(0) {
        return Err("--turns and --records have to be at least 1".into());
    }
    let names: Vec<String> =
        arguments.finish().iter().map(|name| name.to_string_lossy().into()).collect();
    let cases = cases::select(&names)?;
    Ok(table::print(&measure(cases, &settings)?))
}

fn measure(cases: Vec<Case>, settings: &Settings) -> Result<Vec<(Case, Turns)>> {
    let broker = Broker::connect(&settings.broker)?;
    let start = Instant::now();
    let mut results = Vec::new();
    for mut case in cases {
        case.records = settings.records.unwrap_or(case.records);
        case.turns = settings.turns.unwrap_or(case.turns);
        case.timeout = settings.timeout.unwrap_or(case.timeout);
        eprintln!("{} ({} s)", case.name, start.elapsed().as_secs());
        let turns = Trial::prepare(&case, settings, &broker)?.run()?;
        results.push((case, turns));
    }
    Ok(results)
}
