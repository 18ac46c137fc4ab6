//! Forwards the lines of the standard input to a topic, through outages and restarts.
//!
//! `journalctl -f | forward --bootstrap HOST:PORT[,..] --topic T --state FILE [--key K]`
//!
//! A line that is in the state file reaches the topic once, whatever happens to the link or the process. A pipe cannot be read
//! twice, so SIGKILL or a loss of power takes away the lines that were read and not stored yet: those since the last sync, up to
//! a second ago, or, while the disk is full or too slow, up to the client's memory. If the pipe outlives the process, the next
//! run can begin in the middle of a line. For a file, use `produce`, which continues where it stopped.
//!
//! - At the end of the input, it waits until all lines are delivered, including those of earlier runs.
//! - At SIGINT or SIGTERM, it goes on for up to two seconds, since the writer may be stopping too. It stores the lines that it has
//!   taken, and leaves them to the next run. If the input has not ended by then, up to 8 KiB and a line that were read are lost.
//! - A line ends with LF or CRLF, or with the input. It is sent as it is, also if it is empty or no UTF-8. With a key, lines stay in
//!   order. A line that is too long for a record is left out.
//! - Problems go to the standard error as they come and go. It fails at the end if lines were left out, refused or not stored.
//!
//! A copy needs `pico-args` 0.5, and `ctrlc` 3 with its feature `termination`.

use kafka_edge::host::Client;
use kafka_edge::{FileStore, Options, Problem, Record};
use std::error::Error;
use std::io::{self, BufRead, Read};
use std::process::ExitCode;
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::{Duration, Instant};

/// The size of the longest line. With its key, it fits into the batches that brokers accept by default.
const MAX_LINE: usize = 1_000_000;
const TICK: Duration = Duration::from_millis(100);
/// The time that the input and the cluster get after a signal, and then the store.
const GRACE: Duration = Duration::from_secs(2);

static SIGNALLED_AT: OnceLock<Instant> = OnceLock::new();
static HAS_LEFT_OUT: OnceLock<()> = OnceLock::new();

fn main() -> Result<ExitCode, Box<dyn Error>> {
    let mut arguments = pico_args::Arguments::from_env();
    let brokers: String = arguments.value_from_str("--bootstrap")?;
    let topic: String = arguments.value_from_str("--topic")?;
    let state: String = arguments.value_from_str("--state")?;
    let key: Option<String> = arguments.opt_value_from_str("--key")?;
    if let Some(unknown) = arguments.finish().first() {
        return Err(format!("unknown argument {}", unknown.display()).into());
    }

    let store = FileStore::open(state)?;
    let kafka = Arc::new(Client::builder(Options::new(&brokers)).store(store).try_start()?);
    let before = kafka
        .resumed_timeout(Duration::from_secs(600))
        .ok_or_else(|| kafka.status().to_string())?;
    ctrlc::set_handler(|| _ = SIGNALLED_AT.set(Instant::now()))?;
    let sender = kafka.clone();
    let reader = thread::spawn(move || forward(&sender, &topic, key.as_deref().map(str::as_bytes)));

    let mut monitor = Monitor::default();
    while SIGNALLED_AT.get().is_none_or(|time| time.elapsed() < GRACE) {
        monitor.update(&kafka);
        if !reader.is_finished() {
            thread::sleep(TICK);
        } else if kafka.flush_timeout(TICK).is_some() {
            break;
        }
    }
    let (taken, stopped_at) = (kafka.status().taken, Instant::now());
    while kafka.status().stored < taken && stopped_at.elapsed() < GRACE {
        thread::sleep(TICK);
    }

    monitor.update(&kafka);
    let status = kafka.status();
    let (unstored, refused) =
        (taken.saturating_sub(status.stored), status.refused - before.refused);
    eprintln!(
        "{} lines wait for the next run, {refused} were refused, {unstored} not stored",
        status.waiting().saturating_sub(unstored)
    );
    if reader.is_finished() {
        reader.join().map_err(|_| "the reader has panicked")?.map_err(|error| error.to_string())?;
    }
    let is_complete = unstored + refused == 0 && HAS_LEFT_OUT.get().is_none();
    Ok(if is_complete { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Sends lines until the input ends. While the disk is full, this waits, and so does the writer.
fn forward(kafka: &Client, topic: &str, key: Option<&[u8]>) -> io::Result<()> {
    let (mut input, mut line) = (io::stdin().lock(), Vec::new());
    for number in 1_u64.. {
        line.clear();
        if input.by_ref().take(MAX_LINE as u64 + 2).read_until(b'\n', &mut line)? == 0 {
            break;
        }
        let value = line.strip_suffix(b"\r\n").or(line.strip_suffix(b"\n")).unwrap_or(&line);
        if value.len() <= MAX_LINE {
            kafka.send(topic, Record { key, ..Record::new(value) }).map_err(io::Error::other)?;
            continue;
        }
        eprintln!("line {number} is left out, since it has more than {MAX_LINE} bytes");
        _ = HAS_LEFT_OUT.set(());
        if !line.ends_with(b"\n") {
            input.skip_until(b'\n')?;
        }
    }
    Ok(())
}

/// The problems that were printed last.
#[derive(Default)]
struct Monitor {
    problems: Vec<Problem>,
    is_store_full: bool,
}

impl Monitor {
    fn update(&mut self, kafka: &Client) {
        let problems: Vec<_> = kafka.problems().collect();
        for problem in problems.iter().filter(|problem| !self.problems.contains(problem)) {
            eprintln!("problem: {problem}");
        }
        for problem in self.problems.iter().filter(|problem| !problems.contains(problem)) {
            eprintln!("over: {problem}");
        }
        let is_store_full = kafka.status().is_store_full;
        if is_store_full != self.is_store_full {
            eprintln!("{}: the store is full", if is_store_full { "problem" } else { "over" });
        }
        *self = Self { problems, is_store_full };
    }
}
