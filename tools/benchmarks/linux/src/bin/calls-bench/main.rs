//! Measures the codec's `produce`, `deliver` and `fetch` beside rskafka and librdkafka on a real broker, and prints a table.
//!
//! The script `run` starts it. `README.md` has the method, and the module `cases` the workloads.

mod cases;
mod child;
mod clients;
mod input;
mod table;
mod trial;

use linux_bench::Result;
use linux_bench::broker::Broker;
use std::process::ExitCode;
use std::time::Instant;

const USAGE: &str = "\
calls-bench --broker ADDRESS [OPTION]... [CASE]...

A CASE is the start of names, such as `fetch` or `produce-1x`. Defaults to all cases.

  --broker ADDRESS    a single broker on this machine, as it advertises itself
  --list              prints the names of the cases
  --only CLIENT       runs only codec, rskafka or librdkafka
  --turns N           the runs of each client, of which the median counts; defaults to 5, or 3 on the slow link
  --wrap COMMAND      runs each client under this command, such as 'perf record -g'; it is split at spaces

Fails if a client fails, or if it writes or reads other records than it should. The figures have no limits.";

/// The options of the command line.
struct Settings {
    broker: String,
    only: Option<clients::Client>,
    turns: Option<usize>,
    wrap: String,
}

fn main() -> ExitCode {
    match run() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("calls-bench: {error}");
            ExitCode::FAILURE
        }
    }
}

fn run() -> Result<()> {
    let mut arguments = pico_args::Arguments::from_env();
    if let Some(job) = arguments.opt_value_from_str::<_, String>("--job")? {
        child::run(&serde_json::from_str(&job)?);
    }
    if arguments.contains(["-h", "--help"]) {
        println!("{USAGE}");
        return Ok(());
    }
    if arguments.contains("--list") {
        cases::all().iter().for_each(|case| println!("{}", case.name()));
        return Ok(());
    }
    let settings = Settings {
        broker: arguments.value_from_str("--broker")?,
        only: arguments.opt_value_from_str("--only")?,
        turns: arguments.opt_value_from_str("--turns")?,
        wrap: arguments.opt_value_from_str("--wrap")?.unwrap_or_default(),
    };
    if settings.turns == Some(0) {
        return Err("--turns has to be at least 1".into());
    }
    let names: Vec<String> =
        arguments.finish().iter().map(|name| name.to_string_lossy().into()).collect();
    let cases = cases::select(&names)?;

    let (broker, start) = (Broker::connect(&settings.broker)?, Instant::now());
    let mut results = Vec::new();
    for case in cases {
        eprintln!("{} ({} s)", case.name(), start.elapsed().as_secs());
        results.push((case, trial::run(case, &settings, &broker)?));
    }
    table::print(&results);
    Ok(())
}
